package tree

import (
	"reflect"
	"strings"
	"unicode"

	"github.com/musterdb/muster/query/ast"
)

// kind is a type of node and its name.
type kind struct {
	name string
	typ  reflect.Type // the struct, not the pointer
}

func of[T any](name string) kind { return kind{name, reflect.TypeFor[T]()} }

// exprs are the expressions with a general form. Literals, names, AND, OR, NOT and operators have forms of their
// own (encode.go, decode.go).
var exprs = []kind{
	of[ast.Param]("param"), of[ast.Between]("between"), of[ast.In]("in"), of[ast.IsNull]("is_null"),
	of[ast.IsDistinct]("is_distinct"), of[ast.Has]("has"), of[ast.SubsetOf]("subset_of"), of[ast.InWindow]("in_window"),
	of[ast.Call]("call"), of[ast.Aggregate]("aggregate"), of[ast.Case]("case"), of[ast.TryCast]("try_cast"),
	of[ast.Did]("did"), of[ast.Nth]("nth"), of[ast.KnownFor]("known_for"), of[ast.InSegment]("in_segment"), of[ast.Reachable]("reachable"),
	of[ast.Sequence]("sequence"), of[ast.LastOf]("last_of"), of[ast.InTop]("in_top"), of[ast.Ntile]("ntile"),
	of[ast.Population]("population"), of[ast.Same]("same"), of[ast.HasObject]("has_object"),
	of[ast.Transition]("transition"), of[ast.GroupSets]("group_sets"),
	of[ast.Filtered]("filtered"), of[ast.Over]("over"),
	of[ast.EventProp]("event_prop"), of[ast.LookupValue]("lookup_value"),
	of[ast.Subquery]("subquery"), of[ast.Exists]("exists"), of[ast.InSubquery]("in_subquery"),
}

// stmts are the statements, under the names that the table of ast gives them.
var stmts = func() (all []kind) {
	for name, stmt := range ast.Statements() {
		all = append(all, kind{name, reflect.TypeOf(stmt).Elem()})
	}
	return all
}()

// Names of the kinds that have forms of their own.
const (
	typeAnd     = "and"
	typeOr      = "or"
	typeNot     = "not"
	typeNeg     = "negative"
	typeCompare = "compare"
	typeArith   = "arithmetic"
)

// ownTypes are all of them.
var ownTypes = []string{typeAnd, typeOr, typeNot, typeNeg, typeCompare, typeArith}

// literals are the kinds of literals that JSON has no value for: {"duration": "30d"}.
var literals = map[ast.LitKind]string{ast.LitDuration: "duration", ast.LitPercent: "percent"}

// words are the names of enumerations' values, by type.
var words = map[reflect.Type][]string{
	reflect.TypeFor[ast.HasMode]():      {"one", "any", "all", "none"},
	reflect.TypeFor[ast.Bound]():        {"at_least", "at_most", "exactly", "more_than", "fewer_than", "between"},
	reflect.TypeFor[ast.LastMode]():     {"any", "none", "all", "at_least"},
	reflect.TypeFor[ast.SameMode]():     {"any", "none", "all", "count"},
	reflect.TypeFor[ast.Unit]():         {"day", "week", "month", "quarter", "year"},
	reflect.TypeFor[ast.PeriodKind]():   {"today", "yesterday", "this", "last", "range"},
	reflect.TypeFor[ast.SegmentKind]():  {"plain", "static", "live"},
	reflect.TypeFor[ast.ExplainMode]():  {"plan", "analyze", "english", "json"},
	reflect.TypeFor[ast.DescribeKind](): {"any", "base", "attribute", "event", "segment", "object", "lookup", "list", "waterfall", "view"},
	reflect.TypeFor[ast.ObjectKind]():   {"base", "attribute", "event", "segment", "object", "lookup", "list", "waterfall"},
	reflect.TypeFor[ast.ShowKind]():     {"bases", "attributes", "events", "storage", "segments", "queries", "lists", "objects", "lookups", "waterfalls", "triggers", "tokens", "users", "grants", "nodes", "groups", "sources", "definitions", "usage", "views"},
	reflect.TypeFor[ast.WindowKind](): {
		"within", "within_after", "within_before", "within_next", "between_ago", "before_ago", "since", "before", "during", "each_of",
	},
	reflect.TypeFor[ast.JoinKind]():       {"inner", "left", "right", "full", "cross"},
	reflect.TypeFor[ast.SetOp]():          {"union", "intersect", "except"},
	reflect.TypeFor[ast.Direction]():      {"both", "entered", "left"},
	reflect.TypeFor[ast.TriggerAction]():  {"pause", "resume", "drop", "resend_parked", "drop_parked", "rotate_secret"},
	reflect.TypeFor[ast.SourceKind]():     {"tracking", "webhook", "kafka"},
	reflect.TypeFor[ast.SourceAction]():   {"pause", "resume", "drop", "drop_parked", "rotate_key", "resend_parked"},
	reflect.TypeFor[ast.CampaignAction](): {"pause", "resume", "cancel", "drop"},
	reflect.TypeFor[ast.ReportSplit]():    {"none", "variant", "channel", "step"},
	reflect.TypeFor[ast.PrincipalKind]():  {"token", "user"},
}

// fieldNames are the names of parts that are not the Go field's own in lower case.
var fieldNames = map[string]string{
	"Sel": "selector", "Filter": "where", "Freq": "frequency", "Cond": "condition", "Fn": "function", "Lo": "low", "Hi": "high",
	"D": "duration", "D2": "until", "Stmt": "statement", "Prop": "property", "Type": "data_type",
}

// skipped are fields that are no part of what a tree says.
func skipped(f reflect.StructField) bool {
	return f.Type == spanType || f.Tag.Get("ast") == "-"
}

// nameOf returns the JSON name of a field: AsOf is as_of.
func nameOf(f reflect.StructField) string {
	if n, ok := fieldNames[f.Name]; ok {
		return n
	}
	var b strings.Builder
	lower := false
	for _, r := range f.Name {
		if unicode.IsUpper(r) && lower {
			b.WriteByte('_')
		}
		lower = unicode.IsLower(r)
		b.WriteRune(unicode.ToLower(r))
	}
	return b.String()
}

var (
	spanType    = reflect.TypeFor[ast.Span]()
	identType   = reflect.TypeFor[ast.Ident]()
	nameType    = reflect.TypeFor[ast.Name]()
	literalType = reflect.TypeFor[ast.Literal]()
	exprType    = reflect.TypeFor[ast.Expr]()
	stmtType    = reflect.TypeFor[ast.Stmt]()
)

var (
	exprByName = byName(exprs)
	stmtByName = byName(stmts)
	nameByType = namesOf(exprs, stmts)
)

func byName(kinds []kind) map[string]reflect.Type {
	out := map[string]reflect.Type{}
	for _, k := range kinds {
		out[k.name] = k.typ
	}
	return out
}

func namesOf(lists ...[]kind) map[reflect.Type]string {
	out := map[reflect.Type]string{}
	for _, kinds := range lists {
		for _, k := range kinds {
			out[k.typ] = k.name
		}
	}
	return out
}
