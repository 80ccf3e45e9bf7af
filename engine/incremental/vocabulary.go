package incremental

import (
	"maps"
	"slices"

	"github.com/musterdb/muster/engine/incremental/internal/eventcache"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

// vocabulary holds the compiled terms of a network, which are most of the work of linking. Linking only appends, so a
// network with more segments can start from a copy.
type vocabulary struct {
	conds    []plan.Expr // the conditions that it was compiled from
	layout   eventcache.Layout
	terms    []term
	measures []*measure
	attrs    []schema.AttrID // that terms read
	byType   [][]*selector   // by slot: the selectors that take such events
	texts    []source        // the column of each truth table
	widths   []int           // the number of tests in each truth table
	listed   []int32         // the text ids of all text tests

	// The callbacks for package scalar, by plan node.
	tests  map[plan.Expr]test
	values map[*plan.Agg]aggregate
	props  map[*plan.Prop]property

	termByNode    map[plan.Expr]int32
	termByKey     map[string]int32
	selectorByKey map[string]*selector
	measureByKey  map[string]*measure
	textIDByText  map[namedText]int32

	termsByAttr, termsBySelector [][]int32
	termsByEdge                  map[edge][]int32
}

// spareTerms is spare capacity for the terms of one more segment.
const spareTerms = 16

// vocabularyFor returns the starting point for linking conds. It copies the older network's vocabulary if its conditions are
// a prefix of conds and the event layout has the same slots.
func vocabularyFor(sch *schema.Schema, conds []plan.Expr, older *network) vocabulary {
	if older != nil && len(older.conds) <= len(conds) && slices.Equal(older.conds, conds[:len(older.conds)]) {
		layout := layoutOf(sch, conds[len(older.conds):], older.layout)
		if slices.EqualFunc(older.layout, layout, func(a, b eventcache.Type) bool { return a.Event == b.Event && slices.Equal(a.Props, b.Props) }) {
			return older.copyFor(conds, layout)
		}
	}
	layout := layoutOf(sch, conds, nil)
	return vocabulary{
		conds:         conds,
		layout:        layout,
		byType:        make([][]*selector, len(layout)),
		tests:         map[plan.Expr]test{},
		values:        map[*plan.Agg]aggregate{},
		props:         map[*plan.Prop]property{},
		termByNode:    map[plan.Expr]int32{},
		termByKey:     map[string]int32{},
		selectorByKey: map[string]*selector{},
		measureByKey:  map[string]*measure{},
		termsByEdge:   map[edge][]int32{},
		textIDByText:  map[namedText]int32{},
	}
}

// copyFor returns a copy that can be appended to while shards use v.
func (v *vocabulary) copyFor(conds []plan.Expr, layout eventcache.Layout) vocabulary {
	c := vocabulary{
		conds:           conds,
		layout:          layout,
		terms:           append(make([]term, 0, len(v.terms)+spareTerms), v.terms...),
		measures:        slices.Clip(v.measures),
		attrs:           slices.Clip(v.attrs),
		byType:          clipEach(v.byType),
		texts:           slices.Clip(v.texts),
		widths:          slices.Clone(v.widths),
		listed:          slices.Clip(v.listed),
		textIDByText:    maps.Clone(v.textIDByText),
		tests:           maps.Clone(v.tests),
		values:          maps.Clone(v.values),
		props:           maps.Clone(v.props),
		termByNode:      maps.Clone(v.termByNode),
		termByKey:       maps.Clone(v.termByKey),
		selectorByKey:   maps.Clone(v.selectorByKey),
		measureByKey:    maps.Clone(v.measureByKey),
		termsByAttr:     clipEach(v.termsByAttr),
		termsBySelector: clipEach(v.termsBySelector),
		termsByEdge:     map[edge][]int32{},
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
