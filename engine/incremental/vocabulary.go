package incremental

import (
	"maps"
	"slices"

	"github.com/musterdb/muster/engine/incremental/internal/eventcache"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

// vocabulary is the compiled terms of a network, which are most of the work of linking. Linking only appends to it, so a network
// with more segments can begin with a copy.
type vocabulary struct {
	conds    []plan.Expr // whose terms it has
	layout   eventcache.Layout
	terms    []term
	measures []*measure
	attrs    []schema.AttrID // that terms read
	byType   [][]*selector   // by slot: the selectors that take such events
	texts    []source        // of each sheet
	widths   []int           // of each sheet: its tables
	listed   []int32         // the numbers of the texts of all text tests

	// What engine/scalar asks a contact for, by the node that it asks with.
	tests  map[plan.Expr]test
	values map[*plan.Agg]aggregate
	props  map[*plan.Prop]property

	termByNode    map[plan.Expr]int32
	termByKey     map[string]int32
	selectorByKey map[string]*selector
	measureByKey  map[string]*measure
	numberByText  map[namedText]int32

	termsByAttr, termsBySelector [][]int32
	termsByEdge                  map[edge][]int32
}

// spareTerms is room for those of one more segment.
const spareTerms = 16

// vocabularyFor returns what linking conditions begins with. That is the vocabulary of an older network if the conditions begin with
// its own, and types and properties have the same places.
func vocabularyFor(sch *schema.Schema, conds []plan.Expr, older *network) vocabulary {
	if older != nil && len(older.conds) <= len(conds) && slices.Equal(older.conds, conds[:len(older.conds)]) {
		layout := layoutOf(sch, conds[len(older.conds):], older.layout)
		if slices.EqualFunc(older.layout, layout, func(a, b eventcache.Type) bool { return a.Event == b.Event && slices.Equal(a.Props, b.Props) }) {
			return older.copyFor(conds, layout)
		}
	}
	layout := layoutOf(sch, conds, nil)
	return vocabulary{
		conds: conds, layout: layout, byType: make([][]*selector, len(layout)),
		tests: map[plan.Expr]test{}, values: map[*plan.Agg]aggregate{}, props: map[*plan.Prop]property{},
		termByNode: map[plan.Expr]int32{}, termByKey: map[string]int32{},
		selectorByKey: map[string]*selector{}, measureByKey: map[string]*measure{}, termsByEdge: map[edge][]int32{},
		numberByText: map[namedText]int32{},
	}
}

// copyFor returns a copy that can be appended to while shards use v.
func (v *vocabulary) copyFor(conds []plan.Expr, layout eventcache.Layout) vocabulary {
	c := vocabulary{
		conds: conds, layout: layout, terms: append(make([]term, 0, len(v.terms)+spareTerms), v.terms...),
		measures: slices.Clip(v.measures), attrs: slices.Clip(v.attrs), byType: clipEach(v.byType),
		texts: slices.Clip(v.texts), widths: slices.Clone(v.widths), listed: slices.Clip(v.listed), numberByText: maps.Clone(v.numberByText),
		tests: maps.Clone(v.tests), values: maps.Clone(v.values), props: maps.Clone(v.props),
		termByNode: maps.Clone(v.termByNode), termByKey: maps.Clone(v.termByKey),
		selectorByKey: maps.Clone(v.selectorByKey), measureByKey: maps.Clone(v.measureByKey),
		termsByAttr: clipEach(v.termsByAttr), termsBySelector: clipEach(v.termsBySelector), termsByEdge: map[edge][]int32{},
	}
	for e, terms := range v.termsByEdge {
		c.termsByEdge[e] = slices.Clip(terms)
	}
	return c
}

func clipEach[T any](lists [][]T) [][]T {
	out := make([][]T, len(lists))
	for i, list := range lists {
		out[i] = slices.Clip(list)
	}
	return out
}
