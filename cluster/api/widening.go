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

// widening is the schema evolution of one write statement. If a value does not fit the inferred type of its attribute or property, that
// column gets a wider type, as it does in a load.
type widening struct {
	target string // contacts, an event type, a type of objects or a look-up
	set    []ast.Assign
	rounds int // calls of widen so far
}

// widen is called after a statement has failed to bind. It widens the types that are too narrow, and says whether the statement should be
// bound again. fits binds one of its assignments, and writes nothing.
func (r *widening) widen(ctx context.Context, x *execution, sch *schema.Schema, fits func(ast.Assign) error) (bool, error) {
	r.rounds++
	// The first round widens to the values' own types, and the second to TEXT, which holds everything.
	if r.rounds > 2 {
		return false, nil
	}
	var fields []write.Field
	for _, a := range r.set {
		f, ok := write.GivenTo(r.target, a, sch, x.bindOptions(sch))
		// A column that does not exist yet is added elsewhere, or refused.
		if _, known := sch.TypeOf(r.target, f.Name); !ok || !known || fits(a) == nil {
			continue
		}
		if r.rounds > 1 && f.Type.Kind != schema.KindSet {
			f.Type = schema.Type{Kind: schema.KindText}
		}
		// A type that must not widen fails the statement before any other type is changed.
		if why := write.Stays(sch, r.target, f, x.bindOptions(sch)); why != "" {
			return false, withWideningHint(fits(a), why, sch, r.target, f)
		}
		fields = append(fields, f)
	}
	if len(fields) == 0 {
		return false, nil
	}
	now, err := x.intake.Fit(ctx, sch.Name, r.target, fields)
	// If the schema has not changed, binding again would fail in the same way.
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

// withWideningHint adds to the error about a value why its column does not widen, and which statement would widen it.
func withWideningHint(err error, why string, sch *schema.Schema, target string, f write.Field) error {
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

func lookupValues(stmt *ast.UpsertLookup) (*ast.UpsertLookup, string, *[]ast.Assign) {
	copied := *stmt
	return &copied, stmt.Lookup.Name, &copied.Set
}

// unlessWidened wraps a binder for use as a check. A check changes no schema, so it ignores the values for which running the statement
// would widen a type.
func unlessWidened[S ast.Stmt, Plan any](binder func(S, *schema.Schema, bind.Options) (Plan, error), values assignmentsOf[S]) func(S, *schema.Schema, bind.Options) (Plan, error) {
	return func(stmt S, sch *schema.Schema, opt bind.Options) (Plan, error) {
		p, err := binder(stmt, sch, opt)
		if known, ok := errors.AsType[*diag.Error](err); !ok || known.Code != diag.Type {
			return p, err
		}
		// Bind again without those assignments, to find the errors in the others.
		rest, target, set := values(stmt)
		*set = slices.DeleteFunc(slices.Clone(*set), func(a ast.Assign) bool {
			f, ok := write.GivenTo(target, a, sch, opt)
			return ok && write.Widen(sch, target, []write.Field{f}, opt) != sch
		})
		opt.Params = bind.UsedParameters(rest, opt.Params)
		return binder(rest, sch, opt)
	}
}
