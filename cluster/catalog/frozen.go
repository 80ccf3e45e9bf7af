package catalog

import (
	"slices"

	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/storage/schema"
)

// A frozen base is read-only, so that a backup of it stays complete until the base has moved. The catalog refuses changes of its
// definitions and pauses its sources. Its shards refuse rows once they have the frozen schema, and its senders are on hold.

// ErrFrozen refuses a change of a frozen base.
var ErrFrozen = diag.New(diag.Unavailable, diag.Span{}, "the base is frozen, so it takes no changes").
	WithHint("try again later; an administrator thaws it with ALTER BASE … WITH (frozen = false)").Because(diag.Frozen)

// PausedByFreeze is the Reason of the sources that a thaw resumes. They are paused ahead of the freeze, so that consumers can finish
// their blocks. Triggers have this reason only before versionOfHolds.
const PausedByFreeze = "the base is frozen; ALTER BASE … WITH (frozen = false) thaws it"

// opsWhileFrozen record what has happened before the freeze, or concern the base as a whole.
var opsWhileFrozen = []Op{
	OpAdvanceTrigger, OpAdvanceSource, OpEndMerge, OpSetStalls, OpEraseTransitions, OpDropVersions, OpDropBase, OpRenameBase, OpAdoptBase,
	OpKeepProtection, OpChangeRecord,
}

// Stops says whether the command is a PAUSE or a CANCEL.
func (c *Command) Stops() bool {
	if ch := c.Campaign; ch != nil {
		return ch.Control == OpPauseTrigger && len(ch.Triggers) == 0
	}
	return c.Op == OpPauseTrigger || c.Op == OpPauseSource
}

// IsStopped says whether the trigger is paused, and would stay so after a thaw.
func (t *Trigger) IsStopped() bool { return t.Paused && t.Reason != PausedByFreeze }

// IsStopped says whether the source is paused, and would stay so after a thaw.
func (s *Source) IsStopped() bool { return s.Paused && s.Reason != PausedByFreeze }

// refuseFrozen returns ErrFrozen for a command that would change a frozen base.
func (c *Catalog) refuseFrozen(in *Command) error {
	base := in.Base
	if in.Op == OpSetSchema && in.Schema != nil {
		base = in.Schema.Base
	}
	if in.Op == OpOpenLoad && in.Load != nil { // its blocks would be in doubt, which rules out another spread
		base = in.Load.Base
	}
	sch := c.BaseByID(base)
	switch {
	case sch == nil || !sch.Options.Frozen:
	case slices.Contains(opsWhileFrozen, in.Op):
	case in.Stops() && c.ClusterVersion() >= versionOfHolds:
	case in.Erasure != nil && len(in.Erasure.Begun) == 0:
	case in.Suppression != nil && in.Suppression.Key != "": // a restore repeats them
	case in.Op == OpSetSchema && in.Schema != nil && in.Schema.Options != sch.Options: // ALTER BASE
	default:
		return ErrFrozen
	}
	return nil
}

// followFrozen brings the system base, the triggers and the sources in line with a base that was just frozen or thawed.
func (c *Catalog) followFrozen(sch *schema.Schema) {
	frozen := sch.Options.Frozen
	if c.st.Bases[annexName(sch.Base)] != nil {
		c.nextAnnex(sch).Options.Frozen = frozen
	}
	// What was paused before the freeze stays so after the thaw.
	follow := func(paused *bool, reason *string) {
		if frozen && !*paused {
			*paused, *reason = true, PausedByFreeze
		} else if !frozen && *reason == PausedByFreeze {
			*paused, *reason = false, ""
		}
	}
	for i, t := range c.st.Triggers[sch.Base] {
		next := *t
		if c.st.Cluster < versionOfHolds {
			follow(&next.Paused, &next.Reason)
			next.Resend = false
		}
		next.Revision++ // its sender saves its position, and the next one asks whether the base may send
		c.st.Triggers[sch.Base][i] = &next
	}
	for i, s := range c.st.Sources[sch.Base] {
		next := *s
		follow(&next.Paused, &next.Reason)
		next.Revision++
		c.st.Sources[sch.Base][i] = &next
	}
	c.signalRevised(sch.Base)
	c.signalSourcesRevised()
	c.signalCampaignsChanged()
}

// IsActive says whether background work may write to a base, which may be nil.
func IsActive(sch *schema.Schema) bool {
	return sch != nil && !sch.Options.Frozen && !IsHidden(sch.Name)
}
