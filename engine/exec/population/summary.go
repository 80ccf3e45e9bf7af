package population

import (
	"context"
	"errors"
	"math"

	"github.com/musterdb/muster/engine/exec/answer"
	"github.com/musterdb/muster/engine/exec/eval"
	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

// Summary is what a relative came to, told by values instead of rows, so that one contact can be tested against it on any
// shard and at a later time. It shares no memory with the views.
type Summary struct {
	Empty bool         // of Top and Ntile: the population has nobody
	Cuts  []Cut        // of Top its last member, of Ntile the last member of each part but the last
	Value scalar.Value // of Overall
	// Counts are, of Same, the values of the contacts that satisfy the condition (for SameAll: that do not); of History, the
	// ids of the contacts for which it is true. They are in no order.
	Counts []Count
}

// Cut is the contact behind which a population in order is cut.
type Cut struct {
	Value scalar.Value
	ID    string
}

// Count is how many contacts have a value.
type Count struct {
	Value    schema.Value
	Contacts uint32
}

// ErrTooManyValues says that summaries would have more Counts than they may.
var ErrTooManyValues = errors.New("too many values")

// Summarise returns a summary of each relative of a statement, with at most maxValues Counts in all. A relative that fails, but that no
// contact reads, has the summary of an empty population.
func Summarise(ctx context.Context, base Base, q *plan.Query, maxValues int) ([]Summary, error) {
	r := newRun(ctx, base, q)
	nested := nestedIn(q.Relatives)
	out := make([]Summary, len(q.Relatives))
	anyFailed := false
	for i, x := range q.Relatives {
		took := r.used.Load()
		var err error
		out[i], err = r.summary(x, maxValues)
		switch {
		case errors.Is(err, ErrTooManyValues):
			return nil, err
		case failureOfValue(err) != nil:
			out[i], anyFailed = Summary{Empty: true}, true
		case err != nil:
			return nil, answer.Failure(err)
		}
		maxValues -= len(out[i].Counts)
		r.used.Store(took)
		if !nested[i] {
			r.know(make([]eval.Relative, len(r.views)))
		} else if err := r.resolve(x); err != nil {
			return nil, err
		}
	}
	if anyFailed {
		return out, checkUnread(r, base)
	}
	return out, nil
}

// nestedIn says which relatives others refer to.
func nestedIn(relatives []plan.Relative) []bool {
	nested := make([]bool, len(relatives))
	var visit func(*plan.Expr)
	visit = func(x *plan.Expr) {
		if ref, ok := (*x).(*plan.RelRef); ok {
			nested[ref.Index] = true
		}
		plan.Parts(*x, visit)
	}
	for _, r := range relatives {
		plan.RelativeParts(r, visit)
	}
	return nested
}

func (r *run) summary(x plan.Relative, maxValues int) (Summary, error) {
	switch x := x.(type) {
	case *plan.Top:
		return r.cutAt(&x.Ranked, !x.Bottom, func(contacts uint64) ([]uint64, error) {
			n, err := members(x, contacts)
			return []uint64{min(n, contacts)}, err
		})
	case *plan.Ntile:
		return r.cutAt(&x.Ranked, x.Desc, func(contacts uint64) ([]uint64, error) { return partEnds(contacts, x.N), nil })
	case *plan.Overall:
		v, err := r.valueOfAll(x)
		return Summary{Value: v}, err
	case *plan.Same:
		return r.decisiveValues(x, maxValues)
	case *plan.History:
		return r.recordedIDs(x, maxValues)
	}
	return Summary{}, unknown(x)
}

// cutAt finds the contacts at some ranks, which count from 1 and ascend.
func (r *run) cutAt(of *plan.Ranked, desc bool, ranks func(contacts uint64) ([]uint64, error)) (Summary, error) {
	p, err := r.load(of)
	if err != nil || p.n == 0 {
		return Summary{Empty: true}, err
	}
	before, err := ranks(p.n)
	if err != nil {
		return Summary{}, err
	}
	for i := range before {
		before[i]--
	}
	o := p.ordered(desc)
	o.seek = theContact
	found, err := o.cuts(before)
	if err != nil {
		return Summary{}, err
	}
	cuts, err := p.contactsAt(found)
	return Summary{Cuts: cuts}, err
}

func (r *run) decisiveValues(x *plan.Same, maxValues int) (Summary, error) {
	g, err := r.newSame(x)
	if err == nil {
		err = g.fillAll()
	}
	if err != nil {
		return Summary{}, err
	}
	var out []Count
	for i := range g.countTable.stripes {
		s := &g.countTable.stripes[i]
		if len(out)+len(s.word) > maxValues {
			return Summary{}, ErrTooManyValues
		}
		for k, word := range s.word {
			v := schema.Value{Kind: g.kind, Scale: x.Attr.T.Scale}
			switch g.kind {
			case schema.KindText:
				v.S = string(s.at(uint32(k)))
			case schema.KindFloat:
				v.F = math.Float64frombits(word)
			default:
				v.I = int64(word)
			}
			out = append(out, Count{v, s.n[k]})
		}
	}
	return Summary{Counts: out}, nil
}

func (r *run) recordedIDs(x *plan.History, maxValues int) (Summary, error) {
	shards, err := r.recorded(x)
	if err != nil {
		return Summary{}, err
	}
	var out []Count
	var id []byte
	for i, shard := range shards {
		for k, rows := range shard.Bits {
			err := eachBit(rows, func(row int) error {
				if len(out) == maxValues {
					return ErrTooManyValues
				}
				id = r.views[i].IDColumn(k).Append(id[:0], row)
				out = append(out, Count{schema.Value{Kind: schema.KindText, S: string(id)}, 1})
				return nil
			})
			if err != nil {
				return Summary{}, err
			}
		}
	}
	out, err = r.joinIDs(out, maxValues)
	return Summary{Counts: out}, err
}
