package bind

import (
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

// overlap binds OVERLAP as a GROUP BY on the membership of each segment. It counts the contacts of each combination, largest
// first, and omits those in no segment.
func (b *binder) overlap(q *plan.Query, s *ast.Overlap) error {
	if err := b.overlapNames(s); err != nil {
		return err
	}
	if err := b.asOfAndWhere(q, nil, s.AsOf); err != nil {
		return err
	}
	q.Grouped = true
	q.Totals = []plan.Total{{Fn: plan.TotalRows, T: plan.Of(schema.KindInt)}}
	inAny := &plan.Or{}
	for i, n := range s.Names {
		set, err := b.membership(n)
		if err != nil {
			return err
		}
		ref := &plan.GroupRef{Index: i, T: plan.Of(schema.KindBool)}
		q.Group = append(q.Group, set)
		inAny.Terms = append(inAny.Terms, ref)
		q.Items = append(q.Items, plan.Item{Name: setName(n), X: ref})
	}
	q.Having = inAny
	q.Items = append(q.Items, plan.Item{Name: countName(q.Items), X: &plan.TotalRef{T: plan.Of(schema.KindInt)}})
	q.Visible = len(q.Items)
	q.Order = []plan.Order{{Item: len(s.Names), Desc: true}}
	for i := range s.Names {
		q.Order = append(q.Order, plan.Order{Item: i, Desc: true})
	}
	return nil
}

// countName returns a name for the count column that no segment column has.
func countName(items []plan.Item) string {
	for _, i := range items {
		if i.Name == ContactsTable {
			return "count(*)"
		}
	}
	return ContactsTable
}

func (b *binder) overlapNames(s *ast.Overlap) error {
	switch n := len(s.Names); {
	case n == 0:
		return diag.New(diag.Invalid, diag.Span{}, "OVERLAP takes segments").WithHint("write OVERLAP a, b")
	case n == 1:
		return diag.New(diag.Invalid, s.Names[0].Name.At, "OVERLAP compares segments, at least two").
			WithHint("write COUNT IN SEGMENT %s, or name another segment", segmentText(s.Names[0]))
	case n > schema.MaxOverlap:
		return diag.New(diag.Limit, s.Names[schema.MaxOverlap].Name.At, "OVERLAP takes at most %d segments, not %d", schema.MaxOverlap, n).
			WithHint("GROUP BY SEGMENT (a, b, …) counts more of them, each by itself")
	}
	return namedOnce(s.Names)
}

// namedOnce rejects a segment that is named twice.
func namedOnce(ns []ast.SegmentName) error {
	seen := make(map[string]bool, len(ns))
	for _, n := range ns {
		name := setName(n)
		if seen[name] {
			return diag.New(diag.Invalid, spanOf(n), "%s is named twice", phrase.Name(name)).WithHint("leave one of them out")
		}
		seen[name] = true
	}
	return nil
}
