package catalog

import (
	"maps"
	"reflect"
	"slices"

	"github.com/musterdb/muster/storage/schema"
)

// The ledger has an opt-out in a consent only if a shard has seen that consent turn false. A gap says that some may have passed unseen.
// A restore that cannot read them in the base that it replaces then closes the channel.

// Gap is the ID of a GapSubject, whose Name is a channel, or empty for all.
type Gap uint64

// The gaps. The values are stored.
const (
	// GapOfDefinition says that a channel was created or dropped, or has got another consent.
	GapOfDefinition Gap = iota + 1
	// GapOfTable says that a list or a look-up has changed which a channel reads.
	GapOfTable
	// GapOfThaw says that a base has taken writes again, so a backup that has it frozen is not its last state.
	GapOfThaw
	// GapOfOlderRelease says that a base has been upgraded to VersionOfSafeDefaults. Before that, no gap was logged, and only attributes
	// were watched.
	GapOfOlderRelease
	// GapOfErasedSuccessor is never logged. The erasure of a successor deletes its opt-outs from the ledger.
	GapOfErasedSuccessor
	// GapOfOlderBackup is never logged either. The backup is from before VersionOfSafeDefaults, and may be the base's last state.
	GapOfOlderBackup
)

// On returns the protection of a gap.
func (g Gap) On(channel string) Protection {
	return Protection{Subject: Subject{Kind: GapSubject, Name: channel, ID: uint64(g)}}
}

// gapsBetween compares the protections of a base before and after a command.
func gapsBetween(before, after []Protection) (gaps []Protection) {
	earlier, later := BySubject(before), BySubject(after)
	for _, p := range slices.Concat(before, after) {
		if p.Kind != ChannelSubject {
			continue
		}
		was, is := earlier[p.Subject], later[p.Subject]
		isSame := was.Definition != nil && is.Definition != nil && was.Definition.Text == is.Definition.Text && reflect.DeepEqual(was.Reads, is.Reads)
		isLogged := slices.ContainsFunc(gaps, func(gap Protection) bool { return gap.Name == p.Name })
		if !isSame && !isLogged {
			gaps = append(gaps, GapOfDefinition.On(p.Name))
		}
	}
	return gaps
}

// logGaps follows a command that may protect. was is the base before it, and is nil for one that a restore has added.
func (c *Catalog) logGaps(in *Command, was, sch *schema.Schema, before, after []Protection) {
	switch {
	case sch == nil || c.st.Cluster < VersionOfSafeDefaults:
	case in.Op == OpPublishRestore, was != nil && was.Options.Frozen && !sch.Options.Frozen:
		c.logProtections(in.stamp, sch, GapOfThaw.On(""))
	case in.Op != OpRewrite: // a rewrite keeps the meaning
		c.logProtections(in.stamp, sch, gapsBetween(before, after)...)
	}
}

// logUpgradeGaps follows the raise to VersionOfSafeDefaults.
func (c *Catalog) logUpgradeGaps(stamp int64) {
	for _, name := range slices.Sorted(maps.Keys(c.st.Bases)) {
		if sch := c.st.Bases[name]; len(sch.Channels) > 0 {
			c.logProtections(stamp, sch, GapOfOlderRelease.On(""))
		}
	}
}

// logChangedTable follows a change of the rows of a list or a look-up.
func (c *Catalog) logChangedTable(stamp int64, sch *schema.Schema, id schema.TableID) {
	if c.st.Cluster < VersionOfSafeDefaults || !c.logsProtections() {
		return
	}
	for i := range sch.Channels {
		if slices.ContainsFunc(sch.ReadBy(sch.Channels[i:i+1]), func(d *schema.Segment) bool { return slices.Contains(d.Tables, id) }) {
			c.logProtections(stamp, sch, GapOfTable.On(sch.Channels[i].Name))
		}
	}
}
