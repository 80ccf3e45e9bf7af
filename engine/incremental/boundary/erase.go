package boundary

import (
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

// None returns an encoded set that fits no condition with relatives.
func None() []byte { return encode(nil) }

// Finder returns the boundaries of one relative, encoded, or nil if they cannot be found now or later.
type Finder func(plan.Relative) ([]byte, error)

// standInMark ends a text that stands in for one of an erased contact: it is the next smaller text of any contact with this mark, so
// every contact that is left lies on the same side of both.
const standInMark = "\x00"

// Without returns the set, encoded, without the ids and texts of some deleted contacts. It is for when the boundaries of a statement
// cannot be found anew, and asks only what is far easier to find. No other contact enters or leaves by it.
func (s *Set) Without(ids []string, q *plan.Query, find Finder) ([]byte, error) {
	if !slices.EqualFunc(q.Relatives, s.boundaries, func(r plan.Relative, b boundary) bool { return b.suits(steady(r)) }) {
		return None(), nil
	}
	e, all := eraser{find: find, ids: map[string]bool{}}, slices.Clone(s.boundaries)
	for _, id := range ids {
		e.ids[id] = true
	}
	for i, r := range q.Relatives {
		switch r := r.(type) {
		case *plan.Top:
			e.fromCuts(&all[i], r.By)
		case *plan.Ntile:
			e.fromCuts(&all[i], r.By)
		case *plan.Overall:
			e.fromValue(&all[i].value, r.By)
		case *plan.Same:
			e.fromSame(&all[i], r.Attr)
		case *plan.History:
			all[i].retain(e.isOther)
		}
	}
	return encode(all), e.err
}

// eraser is one call of Without.
type eraser struct {
	find Finder
	ids  map[string]bool
	err  error // the first
}

func (e *eraser) isOther(v schema.Value) bool { return v.Kind != schema.KindText || !e.ids[v.S] }

// ask returns nil if there is no answer.
func (e *eraser) ask(r plan.Relative) *boundary {
	if e.err != nil || nestsRelative(r) {
		return nil
	}
	var encoded []byte
	if encoded, e.err = e.find(r); encoded == nil || e.err != nil {
		return nil
	}
	var found *Set
	if found, e.err = Decode(encoded); e.err != nil {
		return nil
	}
	return &found.boundaries[0]
}

func nestsRelative(r plan.Relative) (nests bool) {
	var visit func(*plan.Expr)
	seen := map[plan.Expr]bool{} // a node may stand in many places
	visit = func(x *plan.Expr) {
		if _, ok := (*x).(*plan.RelRef); ok {
			nests = true
		} else if !seen[*x] {
			seen[*x] = true
			plan.Parts(*x, visit)
		}
	}
	plan.RelativeParts(r, visit)
	return nests
}

// fromCuts also looks at the cuts that have stand-ins, which may be made of the contacts that are erased now.
func (e *eraser) fromCuts(b *boundary, by plan.Expr) {
	b.cuts = slices.Clone(b.cuts)
	for i := range b.cuts {
		c := &b.cuts[i]
		if !e.ids[c.id] && c.id != "" && !strings.HasSuffix(c.id, standInMark) {
			continue
		}
		c.id = e.standIn(c.id, contactID())
		c.id = c.id[:min(len(c.id), schema.MaxIDBytes)] // cuts off the mark at most, and the id before it cuts the same
		e.fromValue(&c.value, by)
	}
}

// fromValue leaves numbers and instants, which name nobody.
func (e *eraser) fromValue(v *value, of plan.Expr) {
	if v.Kind == schema.KindText {
		v.S = e.standIn(v.S, of)
	}
}

// standIn returns a text itself if it is still the value of x for some contact. Where that cannot be found, a letter is left of it.
func (e *eraser) standIn(text string, x plan.Expr) string {
	upTo := &plan.Cmp{Op: plan.Le, X: x, Y: plan.TextConst(text)}
	switch nearest := e.ask(&plan.Overall{Ranked: plan.Ranked{Among: upTo, By: x}, Fn: plan.OverallMax, T: x.Type()}); {
	case nearest == nil:
		_, letter := utf8.DecodeRuneInString(text)
		return text[:min(letter, max(0, len(text)-1))]
	case nearest.value.Null():
		return ""
	case nearest.value.S == text:
		return text
	default:
		return nearest.value.S + standInMark
	}
}

// fromSame keeps the values that some contact still has.
func (e *eraser) fromSame(b *boundary, attr *plan.Attr) {
	if len(b.listed) == 0 {
		return
	}
	held := e.ask(&plan.Same{Fn: plan.SameAny, Attr: attr, Cond: &plan.In{X: attr, Values: b.listed}})
	if held == nil {
		b.retain(e.isOther)
		return
	}
	type plain struct {
		i int64
		f float64
		s string
	}
	left := make(map[plain]bool, len(held.listed))
	for _, v := range held.listed {
		left[plain{v.I, v.F, v.S}] = true
	}
	b.retain(func(v schema.Value) bool { return left[plain{v.I, v.F, v.S}] })
}

// retain gives the boundary new lists with some of its values.
func (b *boundary) retain(keep func(schema.Value) bool) {
	listed, counts, from := b.listed, b.counts, 0
	b.listed, b.counts = nil, nil
	for _, c := range counts {
		before := len(b.listed)
		for ; from < c.end; from++ {
			if keep(listed[from]) {
				b.listed = append(b.listed, listed[from])
			}
		}
		if len(b.listed) > before {
			b.counts = append(b.counts, count{c.contacts, len(b.listed)})
		}
	}
}
