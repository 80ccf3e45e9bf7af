package api

import (
	"context"
	"errors"
	"slices"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/query/write"
	"github.com/musterdb/muster/storage/schema"
)

// widening fits types to the values of a statement: where one does not fit the inferred type of its attribute or property,
// that gets a wider one, as it does for rows that are loaded.
type widening struct {
	target string // contacts, an event type or a type of objects
	set    []ast.Assign
	rounds int
}

// done says whether a statement that failed is to be bound once more, because types are wider now. fits carries out one of
// its assignments up to the write.
func (r *widening) done(ctx context.Context, x *execution, sch *schema.Schema, fits func(ast.Assign) error) (bool, error) {
	r.rounds++
	if r.rounds > 2 { // for the values' own types, then for TEXT, which holds all
		return false, nil
	}
	var fields []write.Field
	for _, a := range r.set {
		f, ok := write.Given(a, sch, x.options(sch))
		if _, known := sch.TypeOf(r.target, f.Name); !ok || !known || fits(a) == nil { // what is not there yet is made elsewhere, or refused
			continue
		}
		if r.rounds > 1 && f.Type.Kind != schema.KindSet {
			f.Type = schema.Type{Kind: schema.KindText}
		}
		if why := write.Stays(sch, r.target, f, x.options(sch)); why != "" {
			return false, refusedWith(fits(a), why, sch, r.target, f)
		}
		fields = append(fields, f)
	}
	if len(fields) == 0 {
		return false, nil
	}
	now, err := x.intake.Fit(ctx, sch.Name, r.target, fields)
	if err != nil || now.Version == sch.Version {
		return false, err
	}
	for _, f := range fields {
		was, _ := sch.TypeOf(r.target, f.Name)
		if is, ok := now.TypeOf(r.target, f.Name); ok && is != was {
			x.widened = append(x.widened, phrase.Name(f.Name)+" is "+is.String()+" now")
		}
	}
	return true, nil
}

// refusedWith adds to the error of a value why its type does not widen, and how it would.
func refusedWith(err error, why string, sch *schema.Schema, target string, f write.Field) error {
	known, ok := errors.AsType[*diag.Error](err)
	if !ok {
		return err
	}
	have, _ := sch.TypeOf(target, f.Name)
	return known.WithHint("%s; %s would take the value", why, write.Retype(sch, target, f.Name, schema.Widen(have, f.Type)))
}

// assignmentsOf returns a copy of a statement, the table that it writes, and the copy's assignments.
type assignmentsOf[S ast.Stmt] func(S) (copied S, target string, set *[]ast.Assign)

func upsertValues(stmt *ast.Upsert) (*ast.Upsert, string, *[]ast.Assign) {
	copied := *stmt
	return &copied, bind.ContactsTable, &copied.Set
}

func trackValues(stmt *ast.Track) (*ast.Track, string, *[]ast.Assign) {
	copied := *stmt
	return &copied, stmt.Event.Name, &copied.Props
}

func objectValues(stmt *ast.UpsertObject) (*ast.UpsertObject, string, *[]ast.Assign) {
	copied := *stmt
	return &copied, stmt.Object.Name, &copied.Set
}

// unlessWidened makes a binder for checks, which change no schema. It passes over the values for which running the statement would
// widen a type.
func unlessWidened[S ast.Stmt, Plan any](binder func(S, *schema.Schema, bind.Options) (Plan, error), values assignmentsOf[S]) func(S, *schema.Schema, bind.Options) (Plan, error) {
	return func(stmt S, sch *schema.Schema, opt bind.Options) (Plan, error) {
		p, err := binder(stmt, sch, opt)
		if known, ok := errors.AsType[*diag.Error](err); !ok || known.Code != diag.Type {
			return p, err
		}
		rest, target, set := values(stmt)
		*set = slices.DeleteFunc(slices.Clone(*set), func(a ast.Assign) bool {
			f, ok := write.Given(a, sch, opt)
			return ok && write.Widen(sch, target, []write.Field{f}, opt) != sch
		})
		opt.Params = bind.UsedParameters(rest, opt.Params)
		return binder(rest, sch, opt)
	}
}
