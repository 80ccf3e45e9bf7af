// Package boundary owns the form in which a live segment knows of other contacts. Ranks, populations, OF SAME and the history
// of other segments (plan.Query.Relatives) need all shards of a base, but transitions are derived in one. Find therefore turns
// each relative into a boundary: a few values that go through the groups' logs. Substitute turns a condition and its boundaries
// into a condition of one contact. On the state and under the clock where the boundaries were found, both conditions have the
// same members. The package does not decide when boundaries are renewed.
package boundary

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"

	"github.com/musterdb/muster/engine/exec/population"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

// The limits of one set, which every group of the base logs and keeps.
const (
	MaxValues = schema.MaxTableRows // listed values of OF SAME, and ids of ENTERED, LEFT and FOR
	MaxBytes  = 16 << 20            // encoded
	MaxTiles  = 1_000               // parts of an ntile
)

// Set is the boundaries of one condition, in the order of its relatives. It is immutable.
type Set struct {
	boundaries []boundary
	encoded    []byte
}

// boundary is what one relative came to.
type boundary struct {
	shape
	empty bool  // of ranks: nobody was in the population
	cuts  []cut // of ranks
	value value // of POPULATION
	// instant is, where value is a recency, the instant that lay so far back.
	instant int64
	listed  []schema.Value // of OF SAME and history: by their counts, then ascending
	counts  []count        // ascending; only COUNT OF SAME has several
	hash    uint64         // of the encoded boundary
}

// cut is the last contact before a place in the order.
type cut struct {
	value value
	id    string
}

// count says how many contacts have each of the listed values from the end of the count before up to end.
type count struct {
	contacts uint32
	end      int
}

// shape is what a relative and its boundary must agree in.
type shape struct {
	kind kind
	fn   uint8
	typ  plan.Type // of the boundary's values
}

type kind uint8

const (
	top kind = iota + 1
	ntile
	overall
	same
	history
)

func shapeOf(r plan.Relative) shape {
	switch r := r.(type) {
	case *plan.Top:
		return shape{kind: top, typ: r.By.Type()}
	case *plan.Ntile:
		return shape{kind: ntile, typ: r.By.Type()}
	case *plan.Overall:
		return shape{overall, uint8(r.Fn), r.T}
	case *plan.Same:
		return shape{same, uint8(r.Fn), r.Attr.T}
	case *plan.History:
		return shape{history, uint8(r.Fn), plan.Of(schema.KindText)}
	}
	return shape{}
}

// suits says whether a relative has the shape. It may have become a quotient at an upgrade, and a segment that cannot be evaluated then
// keeps its boundaries.
func (s shape) suits(r plan.Relative) bool {
	other := shapeOf(r)
	return s.kind == other.kind && s.fn == other.fn && s.typ.Type == other.typ.Type
}

// Find returns the boundaries of a statement's relatives, encoded. It does not change q.
func Find(ctx context.Context, base population.Base, q *plan.Query) ([]byte, error) {
	asked := *q
	asked.Relatives = make([]plan.Relative, len(q.Relatives))
	for i, r := range q.Relatives {
		if n, ok := r.(*plan.Ntile); ok && n.N > MaxTiles {
			return nil, diag.New(diag.Limit, diag.Span{}, "in a live segment ntile makes at most %d parts, not %d", MaxTiles, n.N).
				WithHint("write IN TOP n PERCENT BY …, which takes any part")
		}
		asked.Relatives[i] = steady(r)
	}
	summaries, err := population.Summarise(ctx, base, &asked, MaxValues)
	if errors.Is(err, population.ErrTooManyValues) {
		return nil, tooLarge()
	} else if err != nil {
		return nil, err
	}
	all := make([]boundary, len(summaries))
	for i, s := range summaries {
		all[i] = boundaryOf(asked.Relatives[i], s, q.Clock)
	}
	encoded := encode(all)
	if len(encoded) > MaxBytes {
		return nil, tooLarge()
	}
	return encoded, nil
}

func tooLarge() error {
	return diag.New(diag.Limit, diag.Span{}, "a live segment lists the values that OF SAME finds and the contacts that ENTERED, LEFT and FOR find, and these are more than %d or %d MiB", MaxValues, MaxBytes>>20).
		WithHint("narrow the condition of OF SAME or the window, or leave LIVE out: a plain segment has no such limit")
}

func boundaryOf(r plan.Relative, s population.Summary, clock int64) boundary {
	b := boundary{shape: shapeOf(r), empty: s.Empty}
	b.value = valueOf(s.Value, b.typ)
	if isTypicalRecency(r) && !s.Value.Null() {
		b.instant = clock - s.Value.I
	}
	for _, c := range s.Cuts {
		b.cuts = append(b.cuts, cut{valueOf(c.Value, b.typ), c.ID})
	}
	if !b.counted() { // a count that decides nothing must not make the boundary a new one
		for i := range s.Counts {
			s.Counts[i].Contacts = 1
		}
	}
	slices.SortFunc(s.Counts, func(x, y population.Count) int {
		return cmp.Or(cmp.Compare(x.Contacts, y.Contacts), cmp.Compare(x.Value.I, y.Value.I), cmp.Compare(x.Value.F, y.Value.F), strings.Compare(x.Value.S, y.Value.S))
	})
	b.listed = make([]schema.Value, len(s.Counts))
	for i, c := range s.Counts {
		b.listed[i] = c.Value
		if i+1 == len(s.Counts) || s.Counts[i+1].Contacts != c.Contacts {
			b.counts = append(b.counts, count{c.Contacts, i + 1})
		}
	}
	return b
}

// counted says whether the relative is COUNT OF SAME.
func (s shape) counted() bool { return s.kind == same && plan.SameFn(s.fn) == plan.SameCount }
