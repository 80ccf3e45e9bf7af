package bind

import (
	"slices"
	"strconv"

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
	target, assigns := assignments(stmt)
	in := &inference{
		sch: sch, target: target, bound: bound, params: map[string]schema.Type{},
		derived: map[ast.Expr]schema.Type{}, operands: map[ast.Expr][]ast.Expr{}, spans: map[ast.Expr]ast.Span{},
	}
	// Branches come first, so that any other place overrules them.
	for _, visit := range []func(ast.Expr){in.fromBranches, in.fromOperands} {
		for _, x := range ast.Expressions(stmt) {
			ast.Walk(x, func(x ast.Expr) bool {
				visit(x)
				return true
			})
		}
	}
	if s, ok := stmt.(*ast.Insert); ok {
		in.fromInsertedColumns(s)
	}
	for _, a := range assigns {
		t := columnType(sch, target, ast.Dotted(a.Name.Parts))
		in.fromColumn(t, a.X)
		if sum, ok := a.X.(*ast.Binary); ok && t.Numeric() {
			in.infer(t, sum.X, sum.Y)
		}
		if call, ok := ast.Bare(a.X).(*ast.Call); ok && t.Kind == schema.KindSet && (call.Fn.Name == "textcat" || call.Fn.Name == "array_cat") {
			in.infer(t, call.Args...)
		}
	}
	return in.params
}

// inference finds the types of the parameters of one statement.
type inference struct {
	sch    *schema.Schema
	target string // the table that is assigned to, if any
	bound  map[ast.Span]plan.Type
	params map[string]schema.Type

	// These remember results, each of which would else walk all of a long sum again.
	derived  map[ast.Expr]schema.Type
	operands map[ast.Expr][]ast.Expr
	spans    map[ast.Expr]ast.Span
}

func (in *inference) spanOf(x ast.Expr) ast.Span {
	binary, ok := x.(*ast.Binary)
	if !ok {
		return x.Span()
	}
	span, known := in.spans[x]
	if !known {
		span = in.spanOf(binary.X).To(in.spanOf(binary.Y))
		in.spans[x] = span
	}
	return span
}

// infer gives a type to those of some expressions that are parameters.
func (in *inference) infer(t schema.Type, xs ...ast.Expr) {
	for _, x := range xs {
		if name, ok := ast.ParamName(ast.Bare(x)); ok && t.Kind != schema.KindNull {
			in.params[name] = keepingDecimals(in.params[name], t)
		}
	}
}

// keepingDecimals returns the later of two types, unless it is a number with fewer decimals. Drivers cut a value to its announced type.
func keepingDecimals(earlier, later schema.Type) schema.Type {
	if earlier.Numeric() && later.Kind == schema.KindInt || earlier.Kind == later.Kind && earlier.Scale > later.Scale {
		return earlier
	}
	return later
}

// typeOf returns the type of an expression. Of one that was not bound, such as an inserted value, it knows only types that take no text.
func (in *inference) typeOf(x ast.Expr) schema.Type {
	if t := in.bound[in.spanOf(x)]; t.Kind != schema.KindNull {
		return t.Type
	}
	t, known := in.derived[x]
	if !known {
		t = in.derive(x)
		in.derived[x] = t
	}
	if !takesNoText(t) {
		return schema.Type{}
	}
	return t
}

func (in *inference) derive(x ast.Expr) schema.Type {
	switch x := ast.Bare(x).(type) {
	case *ast.Name:
		t := columnType(in.sch, in.target, ast.Dotted(x.Parts))
		if t.Kind == schema.KindNull && len(x.Parts) > 1 { // after the table, its alias, or excluded
			return columnType(in.sch, in.target, ast.Dotted(x.Parts[1:]))
		}
		return t
	case *ast.Literal:
		if x.Kind == ast.LitParam {
			break
		}
		if e, err := typing.Literal(x, ""); err == nil {
			return e.Type().Type
		}
	case *ast.TryCast:
		t, _ := typing.TypeOf(x.Type) // an unknown type tells nothing
		return t
	case *ast.Call:
		if len(x.Args) > 0 && slices.Contains([]string{"abs", "round", "floor", "ceil"}, x.Fn.Name) {
			return in.typeOf(x.Args[0])
		}
	}
	return in.widest(slices.Concat(in.numericOperands(x), branchesOf(ast.Bare(x)))...)
}

// widest returns the common type of those of some expressions that take no text.
func (in *inference) widest(xs ...ast.Expr) (out schema.Type) {
	for _, x := range xs {
		if t := in.typeOf(x); takesNoText(t) && out.Kind != schema.KindFloat {
			out = keepingDecimals(out, t)
		}
	}
	return out
}

// numericOperands returns the operands of arithmetic on numbers and parameters, and nil for any other expression.
func (in *inference) numericOperands(x ast.Expr) []ast.Expr {
	operands, known := in.operands[x]
	if known {
		return operands
	}
	switch x := ast.Bare(x).(type) {
	case *ast.Unary:
		if x.Op == ast.OpNeg {
			operands = []ast.Expr{x.X}
		}
	case *ast.Binary:
		if x.Op >= ast.OpAdd {
			operands = []ast.Expr{x.X, x.Y}
		}
	}
	for _, operand := range operands {
		_, isParam := ast.Bare(operand).(*ast.Param)
		if !isParam && !in.typeOf(operand).Numeric() && in.numericOperands(operand) == nil {
			operands = nil
			break
		}
	}
	in.operands[x] = operands
	return operands
}

// fromBranches gives the $1 of coalesce($1, age) the type of age.
func (in *inference) fromBranches(x ast.Expr) {
	branches := branchesOf(x)
	in.infer(in.widest(branches...), branches...)
}

// fromOperands types the parameters that stand directly in an operator or a call.
func (in *inference) fromOperands(x ast.Expr) {
	switch x := x.(type) {
	case *ast.Binary:
		if x.Op >= ast.OpLike && x.Op <= ast.OpContains && in.typeOf(x.X).Kind == schema.KindInt { // the key of a look-up
			in.infer(textType.Type, x.Y)
			break
		}
		for _, pair := range [][2]ast.Expr{{x.X, x.Y}, {x.Y, x.X}} {
			_, ok := ast.Bare(pair[1]).(*ast.Param)
			if ok && (x.Op < ast.OpAdd || in.typeOf(pair[0]).Numeric()) {
				in.infer(in.typeOf(pair[0]), pair[1])
			}
		}
	case *ast.Call:
		if x.Fn.Name == "to_timestamp" && len(x.Args) == 1 {
			in.infer(schema.Type{Kind: schema.KindFloat}, x.Args...)
		}
		for i, arg := range x.Args {
			in.infer(schema.Type{Kind: kindsOfArguments[typing.Formulas[x.Fn.Name].Takes(i)]}, arg)
		}
	case *ast.Between:
		in.fromComparison(x.X, x.Lo, x.Hi)
	case *ast.IsDistinct:
		in.fromComparison(x.X, x.Y)
	case *ast.In:
		if len(x.Values) == 1 && x.Values[0].Span().End == x.At.End { // IN $list, without parentheses
			in.infer(schema.Type{Kind: schema.KindSet}, x.Values...)
		} else {
			in.fromComparison(x.X, x.Values...)
		}
	case *ast.Has:
		in.infer(schema.Type{Kind: schema.KindSet}, x.X)
		if !x.Bracketed && x.Mode != ast.HasOne {
			in.infer(schema.Type{Kind: schema.KindSet}, x.Values...)
		}
	}
}

func (in *inference) fromComparison(x ast.Expr, others ...ast.Expr) {
	in.infer(in.typeOf(x), others...)
	if _, isParam := ast.Bare(x).(*ast.Param); isParam && in.widest(others...).Numeric() {
		in.infer(in.widest(others...), x)
	}
}

func (in *inference) fromInsertedColumns(s *ast.Insert) {
	types := map[string]schema.Type{}
	for _, column := range s.Columns {
		types[column.Name] = columnType(in.sch, s.Table.Name, column.Name)
	}
	for _, item := range StoredColumns(s.Table.Name, in.sch) {
		types[item.Name] = item.X.Type().Type
	}
	for _, row := range s.Rows {
		for i, x := range row.Values[:min(len(row.Values), len(s.Columns))] {
			in.fromColumn(types[s.Columns[i].Name], x)
		}
	}
}

// fromColumn types the parameters that make up a value for a column of some type.
func (in *inference) fromColumn(t schema.Type, x ast.Expr) {
	in.infer(t, x)
	// In the dialect postgresql, a wider operand would change what a division of whole numbers means.
	if division, ok := ast.Bare(x).(*ast.Binary); !t.Numeric() || ok && division.Op == ast.OpDiv {
		return
	}
	for _, part := range slices.Concat(in.numericOperands(x), branchesOf(ast.Bare(x))) {
		in.fromColumn(keepingDecimals(in.typeOf(x), t), part)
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
