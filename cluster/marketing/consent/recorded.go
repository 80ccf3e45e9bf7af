package consent

import (
	"slices"

	"github.com/musterdb/muster/cluster/catalog/tables"
	"github.com/musterdb/muster/engine/scalar"
)

// The time of recording tells a choice from others that say the same, so that it can be taken back alone.

// recordedAt gives a new choice about some recipients its time of recording.
func (e *edit) recordedAt(clock int64, c tables.Choice, recipients []scalar.Recipient) tables.Choice {
	c.Recorded = clock
	// It must not pass for one that was taken back, whatever the clocks say.
	for _, r := range recipients {
		for _, tombstone := range slices.Concat(e.choices(r.Person).TakenBack, e.choices(r.Address.Key).TakenBack) {
			c.Recorded = max(c.Recorded, tombstone.Recorded+1)
		}
	}
	return c
}

// recordedOnce is recordedAt for the choice of a dated report. A message or an event that comes again is the same choice. A statement
// is a new one, since it may be the right file after a wrong one, until a folded choice stands for its repetitions.
func (e *edit) recordedOnce(report *Report, c tables.Choice, recipients []scalar.Recipient) tables.Choice {
	if c.Recorded != 0 {
		return c
	}
	for _, key := range []int64{recipients[0].Person, report.At.Key} {
		for _, stored := range e.choices(key).All {
			if c.Repeats(stored) && (!report.IsStatement || stored.SpansRecordings()) {
				c.Recorded = stored.Recorded
				c.FoldedSince = stored.FoldedSince
				return c
			}
		}
	}
	return e.recordedAt(report.arrived, c, recipients)
}
