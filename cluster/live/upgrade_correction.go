package live

import (
	"errors"
	"maps"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/engine/incremental"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/names"
	"github.com/musterdb/muster/query/parse"
	"github.com/musterdb/muster/storage/schema"
)

// A correction brings definitions to a derivation under which the same conditions have other members. Nobody has done anything to
// enter or leave by that, so its transitions are silent: they are recorded, and fire no trigger. It is an update of its own, or it
// would silence the transitions of whatever else the update brings.

// DerivationOfRounding is the first derivation under which a DECIMAL that is compared with a FLOAT is rounded to the nearest FLOAT.
const DerivationOfRounding = 4

// DerivationOfMails is the first derivation under which ANY EVENT leaves out what campaigns record, and the server owns some properties
// of recorded mails.
const DerivationOfMails = 6

// DerivationOfSpellings is the first derivation under which an INT finds a key of a look-up such as 1.0, and aggregates take quotients
// without rounding them.
const DerivationOfSpellings = 7

// DerivationOfSafeDefaults is the first derivation under which ANY EVENT leaves out all passive events, and a birthday without a year
// has no age.
const DerivationOfSafeDefaults = incremental.DerivationOfLeaps

var corrections = [...]int{DerivationOfRounding, DerivationOfMails, DerivationOfSpellings, DerivationOfSafeDefaults}

// Corrections is how many there have been.
const Corrections = len(corrections)

// nextCorrection returns the next derivation that the definitions reach only by a correction, or 0.
func (d *Definitions) nextCorrection() int {
	for _, derivation := range corrections {
		if len(d.orNone().items) > 0 && d.Derivation() < derivation {
			return derivation
		}
	}
	return 0
}

// Uncorrected says whether a correction is due, given the newest derivation that the cluster knows.
func (d *Definitions) Uncorrected(newest int) bool { return d.NextDerivation(newest) < newest }

// NextDerivation returns the derivation of a draft that follows d, given the newest that the cluster knows.
func (d *Definitions) NextDerivation(newest int) int {
	if next := d.nextCorrection(); next != 0 {
		return min(newest, next-1)
	}
	return newest
}

// changesRules says whether an update makes a correction, or takes one back.
func changesRules(from, to *Definitions) bool {
	if from.Uncorrected(DerivationOfRounding) != to.Uncorrected(DerivationOfRounding) {
		return true
	}
	before, after := from.names(), to.names()
	if before == nil || after == nil {
		return false
	}
	if from.nextCorrection() != to.nextCorrection() {
		return true
	}
	if to.Derivation() >= DerivationOfSafeDefaults {
		return before != after && changesPassiveEvents(before, after)
	}
	// A base's first campaign takes the mails that triggers have recorded out of ANY EVENT.
	was, existed := before.Event(names.MailEvent)
	is, exists := after.Event(names.MailEvent)
	return to.Derivation() >= DerivationOfMails && existed && exists && names.IsOfCampaigns(was, before) != names.IsOfCampaigns(is, after)
}

// changesPassiveEvents says whether ANY EVENT has other stored events under one schema than under another.
func changesPassiveEvents(before, after *schema.Schema) bool {
	for i := range after.Events {
		is := &after.Events[i]
		was, existed := before.EventByID(is.ID)
		if existed && was.Meaning != is.Meaning && !names.PassiveOf(was).Equal(names.PassiveOf(is)) {
			return true
		}
	}
	return false
}

// Correct prepares the correction of Uncorrected definitions, which Cache.With installs unless they have changed meanwhile. It finds
// the boundaries of the segments that it concerns, since their next refresh would not be silent.
func (d *Definitions) Correct(src *Source) (Renewal, error) {
	all := maps.Clone(d.items)
	all[key{kind: derivationKind}] = newItem([]byte{byte(d.nextCorrection())})
	for _, seg := range d.relative {
		if !all.isCorrected(seg, src.Clock) {
			continue
		}
		// A segment that cannot be evaluated stalls at its refresh, and must not keep the others from being corrected.
		err := all.renew(seg, src)
		if err != nil && !isOfCondition(err) {
			return Renewal{}, failure(seg, err)
		}
	}
	return Renewal{needs: all, corrects: d}, nil
}

// isOfCondition says whether an evaluation would fail in the same way if it were tried again.
func isOfCondition(err error) bool {
	d, ok := errors.AsType[*diag.Error](err)
	return ok && (d.Code == diag.Overflow || d.Code == diag.Limit || d.Code == diag.Invalid || d.Code == diag.Type)
}

// isCorrected says whether a segment, or one that it refers to, depends on a rule that a correction changes.
func (all items) isCorrected(seg *schema.Segment, clock int64) bool {
	sch, rows := all.dependencies(seg.ID).schema()
	probe := &ruleProbe{Tables: rows}
	cond, err := parse.Condition(seg.Text)
	if err == nil {
		_, err = bind.Query(&ast.Count{Where: cond}, sch, bind.Options{Clock: clock, Tables: probe, PastRetention: true, Segment: seg})
	}
	return err == nil && probe.asked
}

// ruleProbe notes that the binder has asked for such a rule.
type ruleProbe struct {
	catalog.Tables
	asked bool
}

// ExactBesideFloat implements bind.OlderRules.
func (p *ruleProbe) ExactBesideFloat() bool {
	p.asked = true
	return p.Tables.ExactBesideFloat()
}

// AnyEventHasMails is asked by the binder too.
func (p *ruleProbe) AnyEventHasMails() bool {
	p.asked = true
	return p.Tables.AnyEventHasMails()
}

// OnlyPlainIntegers is asked by the binder too.
func (p *ruleProbe) OnlyPlainIntegers() bool {
	p.asked = true
	return p.Tables.OnlyPlainIntegers()
}

// RoundsAddends is asked by the binder too.
func (p *ruleProbe) RoundsAddends() bool {
	p.asked = true
	return p.Tables.RoundsAddends()
}

// HasOlderDefaults is asked by the binder too.
func (p *ruleProbe) HasOlderDefaults() bool {
	p.asked = true
	return p.Tables.HasOlderDefaults()
}
