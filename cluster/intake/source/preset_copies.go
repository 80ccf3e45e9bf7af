package source

import (
	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/marketing/preset"
)

// Another contact at the address of a shop's opt-out may be a duplicate or another person, and the record does not say which. A channel
// blocks both while they have the address. A copy of the opt-out in their consent would also follow the other person to the next address,
// so it is made only where nothing else keeps mail from the address.

// leavesOthersToChannel says whether a known customer's opt-out is not copied.
func (w *presetWrite) leavesOthersToChannel() bool {
	// Triggers that rely on the copies are paused when the upgrade becomes final.
	mayRelyOnCopies := w.node.Catalog().ClusterVersion() < catalog.VersionOfSafeDefaults && w.src.Options[catalog.FormerOptionCopyOptOuts] == ""
	// With the option channel, the opt-out reaches the other channels, including later ones, only through the consents that they read.
	if mayRelyOnCopies || w.src.Options[optionChannel] != "" {
		return false
	}
	hasEmailChannel := false
	written := w.attributes(w.sch)
	for i := range w.sch.Channels {
		j := joining{src: w.src, ch: &w.sch.Channels[i], sch: w.sch, written: written}
		if !j.writesAny(j.addressAttributes(), preset.KeyEmail) {
			continue
		}
		// The opt-out is recorded under the shop's address, which need not be the one that such a channel makes of it.
		if _, isComputed := w.sch.Value(j.ch.Address); isComputed {
			return false
		}
		hasEmailChannel = true
	}
	return hasEmailChannel
}
