package api

import (
	"errors"

	"github.com/musterdb/muster/cluster/api/internal/policy"
	"github.com/musterdb/muster/cluster/auth"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/query/write"
	"github.com/musterdb/muster/storage/schema"
)

// A caller without the role read must not single out a contact: neither by a query, nor by defining a segment whose members SHOW counts.
// This file applies that rule to definitions.

// definedSegment binds CREATE SEGMENT, and checks that the caller may define it.
func (x *execution) definedSegment(stmt *ast.CreateSegment, sch *schema.Schema, opt bind.Options) (*schema.Segment, error) {
	seg, err := write.CreateSegment(stmt, sch, opt)
	switch {
	case err != nil:
		return nil, err
	case stmt.Kind != ast.SegmentStatic:
		return seg, x.checkDefinition(stmt, seg, sch, opt, stmt.Where)
	case stmt.Where != nil:
		// A static segment runs its condition now, so it is checked as a query.
		_, err = x.planMembers(stmt.Where, sch, x.optionsFor(sch, &ast.Count{Where: stmt.Where}))
	}
	return seg, err
}

// definedWaterfall is definedSegment for CREATE WATERFALL.
func (x *execution) definedWaterfall(stmt *ast.CreateWaterfall, sch *schema.Schema, opt bind.Options) (*schema.Segment, error) {
	seg, err := write.CreateWaterfall(stmt, sch, opt)
	if err != nil {
		return nil, err
	}
	var conditions []ast.Expr
	for _, part := range stmt.Parts {
		if part.Where != nil {
			conditions = append(conditions, part.Where)
		}
	}
	return seg, x.checkDefinition(stmt, seg, sch, opt, conditions...)
}

// checkDefinition refuses a stored condition that uses what is masked, or by which the caller could single out a contact.
func (x *execution) checkDefinition(stmt ast.Stmt, seg *schema.Segment, sch *schema.Schema, opt bind.Options, conditions ...ast.Expr) error {
	p := x.policy(sch)
	if err := p.Mask.CheckDefinition(seg); err != nil || p.Roles.Has(auth.Read) {
		return err
	}
	for _, where := range conditions {
		if err := x.checkSingling(where, sch, opt); err != nil {
			return x.blameSegment(err, stmt, sch, opt)
		}
	}
	return nil
}

// blameSegment improves a refusal that is caused by the condition of a segment which the statement only refers to. It names that segment.
func (s *Session) blameSegment(err error, stmt ast.Stmt, sch *schema.Schema, opt bind.Options) error {
	refusal, _ := errors.AsType[*diag.Error](err)
	if refusal != policy.ErrIDs && refusal != policy.ErrPopulation {
		return err
	}
	// The plan does not show which segment a part came from, so each is checked by itself to find the cause.
	for _, n := range segmentsNamed(stmt, sch) {
		if errors.Is(s.checkSingling(&ast.InSegment{Names: []ast.SegmentName{n}}, sch, opt), refusal) {
			return diag.New(refusal.Code, n.Name.At, "the condition of the segment %s is not allowed: %s", phrase.Name(n.Name.Name), refusal.Msg).
				WithHint("somebody who has the role can share its members with CREATE STATIC SEGMENT … AS IN SEGMENT …")
		}
	}
	return err
}

// segmentsNamed returns the segments that a statement refers to, each once. A waterfall is represented by its last part, which depends on
// all others.
func segmentsNamed(stmt ast.Stmt, sch *schema.Schema) (named []ast.SegmentName) {
	seen := map[string]bool{}
	add := func(names ...ast.SegmentName) {
		for _, n := range names {
			if seg, ok := sch.Segment(n.Name.Name); ok && !seen[seg.Name] {
				if seg.Waterfall() {
					n.Part = &ast.Ident{Name: seg.Parts[len(seg.Parts)-1].Name}
				}
				seen[seg.Name] = true
				named = append(named, n)
			}
		}
	}
	if overlap, ok := stmt.(*ast.Overlap); ok {
		add(overlap.Names...)
	}
	for _, root := range ast.Expressions(stmt) {
		ast.Walk(root, func(x ast.Expr) bool {
			switch x := x.(type) {
			case *ast.InSegment:
				add(x.Names...)
			case *ast.Call:
				if w, ok := x.Waterfall(); ok {
					add(ast.SegmentName{Name: w})
				}
			case *ast.GroupSets:
				add(x.Segments...)
				if x.Waterfall != nil {
					add(ast.SegmentName{Name: *x.Waterfall})
				}
			}
			return true
		})
	}
	return named
}

// membersText returns "3 members", or only "members" if the caller may not know the number.
func (s *Session) membersText(sch *schema.Schema, n uint64) string {
	if !s.policy(sch).MayKnow(int64(n)) {
		return "members"
	}
	return phrase.Counted(n, "member")
}
