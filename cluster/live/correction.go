package live

import (
	"errors"
	"maps"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/parse"
	"github.com/musterdb/muster/storage/schema"
)

// A correction brings definitions to a derivation under which the same conditions have other members. Nobody has done anything to
// enter or leave by that, so its transitions are silent: they are recorded, and fire no trigger. It is an update of its own, or it
// would silence the transitions of whatever else the update brings.

// DerivationOfRounding is the first derivation under which a DECIMAL that is compared with a FLOAT is rounded to the nearest FLOAT.
const DerivationOfRounding = 4

// Uncorrected says whether there are definitions, and they are from before DerivationOfRounding.
func (d *Definitions) Uncorrected() bool {
	return len(d.orNone().items) > 0 && d.Derivation() < DerivationOfRounding
}

// NextDerivation returns the derivation of a draft that follows d, given the newest that the cluster knows.
func (d *Definitions) NextDerivation(newest int) int {
	if d.Uncorrected() {
		return min(newest, DerivationOfRounding-1)
	}
	return newest
}

// Correct prepares the correction of Uncorrected definitions, which Cache.With installs unless they have changed meanwhile. It finds
// the boundaries of the segments that it concerns, since their next refresh would not be silent.
func (d *Definitions) Correct(src *Source) (Renewal, error) {
	all := maps.Clone(d.items)
	all[key{kind: derivationKind}] = newItem([]byte{DerivationOfRounding})
	for _, seg := range d.relative {
		if !all.rounds(seg, src.Clock) {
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

// rounds says whether a segment, or one that it refers to, compares a DECIMAL with a FLOAT.
func (all items) rounds(seg *schema.Segment, clock int64) bool {
	sch, rows := all.dependencies(seg.ID).schema()
	probe := &roundingProbe{Tables: rows}
	cond, err := parse.Condition(seg.Text)
	if err == nil {
		_, err = bind.Query(&ast.Count{Where: cond}, sch, bind.Options{Clock: clock, Tables: probe, PastRetention: true, Segment: seg})
	}
	return err == nil && probe.asked
}

// roundingProbe notes that the binder has compared a DECIMAL with a FLOAT.
type roundingProbe struct {
	catalog.Tables
	asked bool
}

// ExactBesideFloat implements bind.OlderRules.
func (p *roundingProbe) ExactBesideFloat() bool {
	p.asked = true
	return p.Tables.ExactBesideFloat()
}
