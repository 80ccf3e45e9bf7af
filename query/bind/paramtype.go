package bind

import (
	"slices"
	"strconv"
	"strings"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/calendar"
	"github.com/musterdb/muster/query/names"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/query/typing"
	"github.com/musterdb/muster/storage/schema"
)

// Samples returns placeholder values with which a prepared statement is likely to bind: a number for LIMIT, durations and
// instants for windows, and null otherwise.
func Samples(stmt ast.Stmt, clock int64) map[string]schema.Value {
	out := map[string]schema.Value{}
	set := func(x ast.Expr, v schema.Value) {
		if name, ok := ast.ParamName(x); ok && out[name].Null() {
			out[name] = v
		}
	}
	instants := func(xs ...ast.Expr) {
		for i, x := range xs {
			set(x, schema.Value{Kind: schema.KindTimestamp, I: clock + int64(i)})
		}
	}
	limit, asOf := limitAndClock(stmt)
	if limit != nil {
		set(limit, schema.Value{Kind: schema.KindInt, I: 1})
	}
	for _, s := range ast.Selects(stmt) {
		if s.Limit != nil {
			set(s.Limit, schema.Value{Kind: schema.KindInt, I: 1})
		}
		if s.Offset != nil {
			set(s.Offset, schema.Value{Kind: schema.KindInt})
		}
	}
	instants(asOf)
	for _, x := range ast.Expressions(stmt) {
		ast.Walk(x, func(x ast.Expr) bool {
			if w := windowOf(x); w != nil && w.Period != nil {
				instants(w.Period.X, w.Period.Y)
			} else if w != nil {
				instants(w.X)
			}
			if c, ok := x.(*ast.Call); ok && c.Fn.Name == "to_timestamp" && len(c.Args) == 1 {
				set(c.Args[0], schema.Value{Kind: schema.KindInt, I: clock/calendar.Second + int64(len(out))})
			}
			if l, ok := x.(*ast.Literal); ok && l.Kind == ast.LitParam { // later ones are shorter, as BETWEEN … AGO needs
				set(x, schema.Value{Kind: schema.KindText, S: strconv.Itoa(max(1, 1000-len(out))) + "s"})
			}
			set(x, schema.Value{})
			return true
		})
	}
	return out
}

func limitAndClock(stmt ast.Stmt) (*ast.Literal, ast.Expr) {
	switch s := stmt.(type) {
	case *ast.Explain:
		return limitAndClock(s.Stmt)
	case *ast.Select:
		return s.Limit, s.AsOf
	case *ast.Affinity:
		return s.Limit, s.AsOf
	case *ast.CreateLookup:
		if s.Affinity != nil {
			return limitAndClock(s.Affinity)
		}
	case *ast.Funnel:
		return nil, s.AsOf
	case *ast.Count:
		return nil, s.AsOf
	case *ast.Track:
		return nil, s.Time
	case *ast.Subscription:
		return nil, s.Time
	case *ast.ControlTrigger:
		return nil, s.SkipBefore
	case *ast.ShowContact:
		return s.Limit, nil
	case *ast.ShowHistory:
		return s.Limit, nil
	}
	return nil, nil
}

func windowOf(x ast.Expr) *ast.Window {
	switch x := x.(type) {
	case *ast.Did:
		return x.Window
	case *ast.Aggregate:
		return x.Window
	case *ast.InWindow:
		return x.Window
	case *ast.Nth:
		return x.Window
	case *ast.Sequence:
		return x.Window
	case *ast.Transition:
		return x.Window
	}
	return nil
}

// kindsOfArguments are the types of parameters that are arguments of a formula, where a text would not do.
var kindsOfArguments = map[plan.Argument]schema.Kind{
	plan.ANumber: schema.KindDecimal, plan.AWholeNumber: schema.KindInt, plan.ACondition: schema.KindBool, plan.ASet: schema.KindSet,
}

// ParameterTypes infers the types of parameters from what they are compared with, computed with or assigned to. bound is
// Options.Types after binding the statement with its Samples.
func ParameterTypes(stmt ast.Stmt, sch *schema.Schema, bound map[ast.Span]plan.Type) map[string]schema.Type {
	out := map[string]schema.Type{}
	infer := func(t schema.Type, params ...ast.Expr) {
		for _, x := range params {
			if name, ok := ast.ParamName(ast.Bare(x)); ok && t.Kind != schema.KindNull {
				out[name] = t
			}
		}
	}
	typeOf := func(x ast.Expr) schema.Type { return bound[x.Span()].Type }
	target, assigns := assignments(stmt)
	// Assigned values are not bound here, so their columns are looked up.
	typeOfBranch := func(x ast.Expr) schema.Type {
		if n, isName := ast.Bare(x).(*ast.Name); isName && typeOf(x).Kind == schema.KindNull {
			return columnType(sch, target, strings.TrimPrefix(ast.Dotted(n.Parts), target+"."))
		}
		return typeOf(x)
	}
	inferFromBranches(stmt, typeOfBranch, infer) // first, so that any other place overrules it
	for _, x := range ast.Expressions(stmt) {
		ast.Walk(x, func(x ast.Expr) bool {
			switch x := x.(type) {
			case *ast.Binary:
				if x.Op >= ast.OpLike && x.Op <= ast.OpContains && typeOf(x.X).Kind == schema.KindInt { // the key of a look-up
					infer(textType.Type, x.Y)
					break
				}
				for _, pair := range [][2]ast.Expr{{x.X, x.Y}, {x.Y, x.X}} {
					_, ok := ast.Bare(pair[1]).(*ast.Param)
					if ok && (x.Op < ast.OpAdd || bound[pair[0].Span()].Numeric()) {
						infer(typeOf(pair[0]), pair[1])
					}
				}
			case *ast.Call:
				if x.Fn.Name == "to_timestamp" && len(x.Args) == 1 {
					infer(schema.Type{Kind: schema.KindFloat}, x.Args...)
				}
				for i, arg := range x.Args {
					infer(schema.Type{Kind: kindsOfArguments[typing.Formulas[x.Fn.Name].Takes(i)]}, arg)
				}
			case *ast.Between:
				infer(typeOf(x.X), x.Lo, x.Hi)
			case *ast.IsDistinct:
				infer(typeOf(x.X), x.Y)
			case *ast.In:
				if len(x.Values) == 1 && x.Values[0].Span().End == x.At.End { // IN $list, without parentheses
					infer(schema.Type{Kind: schema.KindSet}, x.Values...)
				} else {
					infer(typeOf(x.X), x.Values...)
				}
			case *ast.Has:
				infer(schema.Type{Kind: schema.KindSet}, x.X)
				if !x.Bracketed && x.Mode != ast.HasOne {
					infer(schema.Type{Kind: schema.KindSet}, x.Values...)
				}
			}
			return true
		})
	}
	if s, ok := stmt.(*ast.Insert); ok {
		types := map[string]schema.Type{}
		for _, column := range s.Columns {
			types[column.Name] = columnType(sch, s.Table.Name, column.Name)
		}
		for _, item := range StoredColumns(s.Table.Name, sch) {
			types[item.Name] = item.X.Type().Type
		}
		for _, row := range s.Rows {
			for i, x := range row.Values[:min(len(row.Values), len(s.Columns))] {
				infer(types[s.Columns[i].Name], x)
			}
		}
	}
	for _, a := range assigns {
		t := columnType(sch, target, ast.Dotted(a.Name.Parts))
		infer(t, a.X)
		if sum, ok := a.X.(*ast.Binary); ok && (plan.Type{Type: t}).Numeric() {
			infer(t, sum.X, sum.Y)
		}
		if call, ok := ast.Bare(a.X).(*ast.Call); ok && t.Kind == schema.KindSet && (call.Fn.Name == "textcat" || call.Fn.Name == "array_cat") {
			infer(t, call.Args...)
		}
	}
	return out
}

// inferFromBranches gives the $1 of coalesce($1, age) the type of age.
func inferFromBranches(stmt ast.Stmt, typeOf func(ast.Expr) schema.Type, infer func(schema.Type, ...ast.Expr)) {
	for _, x := range ast.Expressions(stmt) {
		ast.Walk(x, func(x ast.Expr) bool {
			branches := branchesOf(x)
			typed := slices.IndexFunc(branches, func(branch ast.Expr) bool { return takesNoText(typeOf(branch)) })
			if typed >= 0 {
				infer(typeOf(branches[typed]), branches...)
			}
			return true
		})
	}
}

// branchesOf returns the operands among which an expression chooses, and which so have one type.
func branchesOf(x ast.Expr) (out []ast.Expr) {
	switch x := x.(type) {
	case *ast.Call:
		if slices.Contains([]string{"coalesce", "greatest", "least", "nullif"}, x.Fn.Name) {
			return x.Args
		}
	case *ast.Case:
		for _, when := range x.Whens {
			out = append(out, when.Then)
		}
		if x.Else != nil {
			out = append(out, x.Else)
		}
	}
	return out
}

// takesNoText says whether a text cannot stand for a value of a type. It can for a time, and drivers rely on that.
func takesNoText(t schema.Type) bool {
	return t.Numeric() || t.Kind == schema.KindBool || t.Kind == schema.KindSet
}

// columnType is Schema.TypeOf for a table that may be a look-up.
func columnType(sch *schema.Schema, table, name string) schema.Type {
	if r, _ := names.FindRelation(sch, table); r.Kind == names.LookupRelation {
		for _, column := range r.Table.Columns {
			if column.Name == name {
				return column.Type
			}
		}
		return schema.Type{}
	}
	t, _ := sch.TypeOf(table, name)
	return t
}

func assignments(stmt ast.Stmt) (target string, _ []ast.Assign) {
	switch s := stmt.(type) {
	case *ast.Insert:
		if s.OnConflict != nil {
			return s.Table.Name, s.OnConflict.Set
		}
	case *ast.Upsert:
		return ContactsTable, s.Set
	case *ast.Update:
		return s.Table.Name, s.Set
	case *ast.Track:
		return s.Event.Name, s.Props
	case *ast.TrackContacts:
		return s.Event.Name, s.Props
	case *ast.UpsertObject:
		return s.Object.Name, s.Set
	case *ast.UpsertLookup:
		return s.Lookup.Name, s.Set
	}
	return "", nil
}
