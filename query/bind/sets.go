package bind

import (
	"slices"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

// segmentColumn is the name that represents the segment or part by which a statement groups.
const segmentColumn = "segment"

// groupSets returns the error for SEGMENT (…) and WATERFALL w anywhere but in GROUP BY, where setsTerm binds them.
func (b *binder) groupSets(x *ast.GroupSets) (plan.Expr, error) {
	return nil, diag.New(diag.Invalid, x.At, "SEGMENT (…) and WATERFALL … stand by themselves after GROUP BY").
		WithHint("the name of the group is segment: SELECT segment, count(*) FROM contacts GROUP BY SEGMENT (a, b)")
}

// setsTerm adds a term of GROUP BY by which a row counts in each of some segments, or in one part of a waterfall.
func (b *binder) setsTerm(g *grouping, x *ast.GroupSets) error {
	if g.sets != nil {
		return diag.New(diag.Invalid, x.At, "GROUP BY takes SEGMENT (…) or WATERFALL once").
			WithHint("add a condition as a term of its own: GROUP BY SEGMENT (a, b), (IN SEGMENT c)")
	}
	sets, texts, err := b.sets(x)
	if err != nil {
		return err
	}
	ref := &plan.GroupRef{Index: len(g.q.Group), T: sets.Type()}
	g.q.Group = append(g.q.Group, sets)
	g.add(x, plan.String(sets), ref)
	g.sets = &setsTerm{name: nameOfSet(ref, texts), aliases: []string{segmentColumn}}
	if x.Alias != nil {
		g.sets.aliases = []string{x.Alias.Name}
	} else if x.Waterfall != nil {
		g.sets.aliases = append(g.sets.aliases, x.Waterfall.Name)
	}
	return nil
}

// setsTerm is the SEGMENT (…) or WATERFALL term of a grouped statement.
type setsTerm struct {
	name    plan.Expr // TEXT: the group's name
	aliases []string  // the names that refer to it
}

// sets binds the conditions, and returns the names of the groups.
func (b *binder) sets(x *ast.GroupSets) (*plan.InSets, []string, error) {
	if x.Waterfall != nil {
		seg, err := b.scope.Segment(*x.Waterfall)
		if err != nil {
			return nil, nil, err
		}
		if !seg.Waterfall() {
			return nil, nil, diag.New(diag.Invalid, x.Waterfall.At, "%s is a segment, not a waterfall", phrase.Name(seg.Name)).
				WithHint("write GROUP BY SEGMENT (%s)", phrase.Name(seg.Name))
		}
		conds, err := b.parts(seg, x.Waterfall.At)
		return &plan.InSets{Conds: conds, First: true}, partNames(seg), err
	}
	if n := len(x.Segments); n == 0 || n > schema.MaxSets {
		return nil, nil, diag.New(diag.Limit, x.At, "GROUP BY SEGMENT takes 1 to %d segments, not %d", schema.MaxSets, n)
	}
	if err := namedOnce(x.Segments); err != nil {
		return nil, nil, err
	}
	out := &plan.InSets{}
	var texts []string
	for _, n := range x.Segments {
		e, err := b.membership(n)
		if err != nil {
			return nil, nil, err
		}
		out.Conds = append(out.Conds, e)
		texts = append(texts, setName(n))
	}
	return out, texts, nil
}

// membership binds membership of a segment or a waterfall part.
func (b *binder) membership(n ast.SegmentName) (plan.Expr, error) {
	return b.oneSegment(&ast.InSegment{Names: []ast.SegmentName{n}, At: spanOf(n)}, n)
}

// nameOfSet returns an expression that maps a set's number to its name.
func nameOfSet(ref *plan.GroupRef, names []string) plan.Expr {
	out := &plan.Case{Else: &plan.Const{}, T: plan.Of(schema.KindText)}
	for i, n := range names {
		number := plan.IntConst(schema.KindInt, int64(i+1))
		out.Whens = append(out.Whens, plan.When{Cond: &plan.Cmp{Op: plan.Eq, X: ref, Y: number}, Then: plan.TextConst(n)})
	}
	return out
}

// nameOfSets binds a name that refers to the segment or part of the current group. ok is false for any other name.
func (b *binder) nameOfSets(x *ast.Name) (e plan.Expr, ok bool, err error) {
	g := b.scope.group
	if g.sets == nil || len(x.Parts) != 1 {
		return nil, false, nil
	}
	name := x.Parts[0].Name
	if !slices.Contains(g.sets.aliases, name) {
		return nil, false, nil
	}
	if g.named[name] {
		return nil, true, diag.New(diag.Invalid, x.Span(), "%s could be the term of GROUP BY or the name of the segment", phrase.Name(name)).
			WithHint("give the group a name of its own: GROUP BY SEGMENT (a, b) AS audience")
	}
	return g.sets.name, true, nil
}
