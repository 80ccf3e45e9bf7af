package api

import (
	"context"
	"errors"
	"strconv"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/query/print"
	"github.com/musterdb/muster/query/relational"
	"github.com/musterdb/muster/query/views"
	"github.com/musterdb/muster/storage/schema"
)

// A condition that is stored must be one plan of the shards, while a static segment runs once and takes any. So the refusal of the first
// prints the second.

// offeringStatic adds that hint to a handler.
func offeringStatic[S ast.Stmt](h handler[S]) handler[S] {
	check, run := h.check, h.run
	if check != nil {
		h.check = func(x *execution, stmt S, sch *schema.Schema, opt bind.Options) error {
			return x.offerStatic(check(x, stmt, sch, opt), stmt)
		}
	}
	h.run = func(x *execution, ctx context.Context, stmt S) error { return x.offerStatic(run(x, ctx, stmt), stmt) }
	return h
}

// staticFormOf returns the condition of a statement, or nil. It also returns the beginning of a CREATE for it, and what to do afterwards.
func staticFormOf(stmt ast.Stmt, sch *schema.Schema) (condition ast.Expr, create, afterwards string) {
	var name string
	switch s := stmt.(type) {
	case *ast.CreateSegment:
		if s.Kind == ast.SegmentStatic {
			return nil, "", ""
		}
		create = "CREATE STATIC SEGMENT "
		if s.Replace {
			create = "CREATE OR REPLACE STATIC SEGMENT "
		} else if s.IfNotExists {
			create += "IF NOT EXISTS "
		}
		return s.Where, create + phrase.WholeName(s.Name.Name), ""
	case *ast.CreateCampaign:
		condition, name = s.Audience, s.Name.Name
	case *ast.AlterCampaign:
		condition, name = s.Audience, s.Name.Name
	case *ast.TrackContacts:
		condition, name = s.Where, s.Event.Name
	}
	// A segment of that name may be the audience of an earlier statement.
	free := name + "_audience"
	for n := 2; ; n++ {
		if _, isTaken := sch.Segment(free); !isTaken {
			break
		}
		free = name + "_audience_" + strconv.Itoa(n)
	}
	name = phrase.WholeName(free)
	return condition, "CREATE STATIC SEGMENT " + name, ", and use IN SEGMENT " + name + " here"
}

// offerStatic gives a refusal the hint, if the statement's condition is its cause and a static segment can take that.
func (x *execution) offerStatic(failure error, stmt ast.Stmt) error {
	refusal, isKnown := errors.AsType[*diag.Error](failure)
	if !isKnown || x.boundSchema == nil {
		return failure
	}
	condition, create, afterwards := staticFormOf(stmt, x.boundSchema)
	if condition == nil {
		return failure
	}
	at := condition.Span()
	if !views.Holds(refusal.Span) && (refusal.Span.Start < at.Start || refusal.Span.Start >= at.End) {
		return failure
	}
	count := &ast.Count{Where: condition}
	opt := x.optionsFor(x.boundSchema, count)
	opt.Differs, opt.Warn = nil, nil
	if planned, err := relational.PlanStatement(x.planning, count, count, x.boundSchema, opt); err != nil || planned.Tree == nil && !isLive(stmt) {
		return failure
	}
	text := print.Expr(condition)
	if x.tree.dialect != ast.Muster && at.End <= len(x.req.Text) {
		text = x.req.Text[at.Start:at.End]
	}
	hint := "keep the present members in a static segment" + afterwards + ": " + create + " AS " + text
	if isLive(stmt) && refusal.Reason != diag.NotOnePlan && refusal.Hint != "" {
		hint = refusal.Hint + ". Or " + hint
	}
	return new(*refusal).WithHint("%s", hint)
}

func isLive(stmt ast.Stmt) bool {
	s, isSegment := stmt.(*ast.CreateSegment)
	return isSegment && s.Kind == ast.SegmentLive
}
