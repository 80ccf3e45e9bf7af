package english

import (
	"fmt"
	"slices"
	"strings"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/print"
)

func (w *writer) values(xs []ast.Expr) []string {
	out := make([]string, len(xs))
	for i, x := range xs {
		out[i] = w.value(x)
	}
	return out
}

// value writes what an expression is: aggregates in words, the rest as the language writes it.
func (w *writer) value(x ast.Expr) string {
	if w.depth++; w.depth > maxDepth {
		return print.Expr(x)
	}
	defer func() { w.depth-- }()
	switch x := x.(type) {
	case *ast.Paren:
		return "(" + w.value(x.X) + ")"
	case *ast.Literal:
		return w.literal(x)
	case *ast.Name:
		return w.name(x)
	case *ast.Binary:
		if x.Op >= ast.OpAdd {
			return w.calculation(x)
		}
		return "whether " + w.clause(x)
	case *ast.Aggregate:
		return w.aggregate(x)
	case *ast.Filtered:
		return "(" + w.value(x.X) + " for which " + w.inner(x.Where) + ")"
	case *ast.Over:
		return w.over(x)
	case *ast.EventProp:
		return w.property(x.Sel, ast.Dotted(x.Prop)) + " of " + w.selector(x.Sel)
	case *ast.LookupValue:
		return ast.Dotted(x.Column) + " of the " + x.Lookup.Name + " whose key is " + w.value(x.Key)
	case *ast.Case:
		return w.caseOf(x)
	case *ast.Call:
		return w.call(x)
	}
	return w.relative(x)
}

// calculation writes a chain of operators from left to right, so that its beginning is not copied for each of them.
func (w *writer) calculation(x *ast.Binary) string {
	var words []string
	var left ast.Expr = x
	for b := x; b != nil && b.Op >= ast.OpAdd; b, _ = left.(*ast.Binary) {
		words, left = append(words, w.value(b.Y), b.Op.String()), b.X
	}
	words = append(words, w.value(left))
	slices.Reverse(words)
	return strings.Join(words, " ")
}

func (w *writer) name(x *ast.Name) string {
	if len(x.Parts) == 2 && x.Parts[0].Name == "contact" {
		return "the contact's " + w.attribute(x.Parts[1].Name)
	}
	if w.within != nil {
		return w.property(w.within, ast.Dotted(x.Parts))
	}
	return w.attribute(ast.Dotted(x.Parts))
}

func (w *writer) literal(x *ast.Literal) string {
	switch x.Kind {
	case ast.LitDuration:
		return duration(x)
	case ast.LitPercent:
		return x.Text + " percent"
	case ast.LitNull:
		return "nothing"
	}
	return strings.ReplaceAll(print.Expr(x), "TRUE", "true")
}

// functions has the words for functions of one value.
var functions = map[string]string{
	"anniversary": "the anniversary of %s", "years_since": "the number of years since %s", "year": "the year of %s", "month": "the month of %s",
	"weekday": "the weekday of %s", "hour": "the hour of %s", "domain": "the mail domain of %s", "lower": "%s in lower case",
	"upper": "%s in upper case", "local_hour": "the hour in the time zone %s", "size": "the number of values of %s",
}

func (w *writer) call(x *ast.Call) string {
	switch x.Fn.Name {
	case "now":
		return "now"
	case "today":
		return "today"
	}
	args := w.values(x.Args)
	if x.Fn.Name == ast.ValueAsOf && len(args) == 2 {
		return args[0] + " as of " + args[1]
	}
	if x.Fn.Name == "extract" && len(args) == 2 {
		return "the " + strings.Trim(args[0], "'") + " of " + args[1]
	}
	if x.Fn.Name == "distance_km" && len(args) == 4 {
		return fmt.Sprintf("the distance in km from (%s, %s) to (%s, %s)", args[0], args[1], args[2], args[3])
	}
	if form, ok := functions[x.Fn.Name]; ok && len(args) == 1 {
		return fmt.Sprintf(form, args[0])
	}
	if x.Distinct && len(args) > 0 {
		args[0] = "the different " + args[0]
	}
	out := x.Fn.Name + "(" + strings.Join(args, ", ") + ")"
	if x.OrdersWithinGroup() && len(x.Order) == 1 && !x.Order[0].Desc {
		return out + " of " + w.value(x.Order[0].X)
	}
	return out + order(x.Order)
}

func (w *writer) caseOf(x *ast.Case) string {
	var out []string
	for _, arm := range x.Whens {
		out = append(out, fmt.Sprintf("%s if %s", w.value(arm.Then), w.inner(arm.Cond)))
	}
	if x.Else != nil {
		out = append(out, w.value(x.Else))
	} else {
		out = append(out, "nothing")
	}
	return strings.Join(out, ", else ")
}

var aggregates = map[string]string{
	"count": "the number of %s", "sum": "the total %s", "avg": "the average %s", "min": "the lowest %s", "max": "the highest %s",
	"distinct": "the number of different %s", "days": "the number of days with %s", "median": "the median %s",
	"mode": "the most frequent %s", "share": "the share of %s", "gap": "the mean time between %s", "recency": "the time since the last %s",
	"values": "the values of %s",
}

// aggregate writes an aggregate over a contact's events, or over rows.
func (w *writer) aggregate(x *ast.Aggregate) string {
	if x.Star {
		return "the number of rows"
	}
	form, ok := aggregates[x.Fn.Name]
	switch {
	case x.Fn.Name == "largest" || x.Fn.Name == "smallest":
		form = fmt.Sprintf("the %s %s of %%s", strings.Join(w.values(x.Options), ""), x.Fn.Name)
		if len(x.Options) > 0 {
			form = fmt.Sprintf("number %s of the %s %%s", w.value(x.Options[0]), x.Fn.Name)
		}
	case x.Fn.Name == "mode" && x.By != nil:
		form = "the %s"
	case len(x.Pick) > 0:
		form = "the " + strings.ReplaceAll(w.property(x.Sel, ast.Dotted(x.Pick)), "%", "%%") + " of their " + x.Fn.Name + " %s"
	case !ok:
		form = x.Fn.Name + " of %s"
	}
	out := fmt.Sprintf(form, w.argument(x))
	if x.Window != nil {
		out += " " + w.window(x.Window)
	}
	if x.Fn.Name == "mode" && len(x.Options) > 0 {
		return w.ranked(x, out)
	}
	return out
}

// ranked adds what stands behind the comma of a mode.
func (w *writer) ranked(x *ast.Aggregate, mode string) string {
	switch _, strict := x.Options[0].(*ast.Name); {
	case strict:
		return mode + " (none if several are as frequent)"
	case x.By != nil:
		return fmt.Sprintf("%s that is number %s by %s", mode, w.value(x.Options[0]), w.value(x.By))
	}
	return fmt.Sprintf("number %s of %s", w.value(x.Options[0]), mode)
}

func (w *writer) argument(x *ast.Aggregate) string {
	what := ""
	switch {
	case x.Sel != nil:
		what = w.selector(x.Sel)
	case x.Arg != nil:
		what = w.value(x.Arg)
		if _, isCall := x.Arg.(*ast.Call); isCall {
			what = strings.TrimPrefix(what, "the ") // the aggregate has the article
		}
	}
	if len(x.Prop) > 0 {
		what = w.property(x.Sel, ast.Dotted(x.Prop)) + " of " + what
	}
	if x.Distinct {
		what = "different " + what
	}
	return what
}

// relative writes a value that depends on other contacts.
func (w *writer) relative(x ast.Expr) string {
	switch x := x.(type) {
	case *ast.Ntile:
		way := "lowest"
		if x.Desc {
			way = "highest"
		}
		return fmt.Sprintf("the part, from 1 to %d, by %s with the %s first%s", x.N, w.value(x.X), way, w.among(x.Among))
	case *ast.Population:
		return fmt.Sprintf("the %s of %s over %s", populations(x.Fn.Name), w.value(x.X), w.population(x.Among))
	case *ast.Same:
		return fmt.Sprintf("the number of contacts with the same %s for whom %s", w.attribute(ast.Dotted(x.Attr.Parts)), w.inner(x.Cond))
	case *ast.GroupSets:
		if x.Waterfall != nil {
			return "part of the waterfall " + x.Waterfall.Name
		}
		return "segment of " + list(segmentNames(x.Segments), "and")
	}
	return print.Expr(x)
}

// populations names an aggregate over a population.
func populations(fn string) string {
	switch strings.ToLower(fn) {
	case "avg":
		return "average"
	case ast.SumOfEvents:
		return "sum of all terms"
	case ast.AvgOfEvents:
		return "average of all terms"
	case "stddev":
		return "standard deviation"
	case "min":
		return "lowest"
	case "max":
		return "highest"
	case "count":
		return "number of known values"
	}
	return strings.ToLower(fn)
}

func (w *writer) among(x ast.Expr) string {
	if x == nil {
		return ""
	}
	return ", among " + w.population(x)
}

func (w *writer) population(x ast.Expr) string {
	if x == nil {
		return "all contacts"
	}
	if b, ok := withoutNot(x).(*ast.Binary); ok && joins(b) {
		return "the contacts (" + w.whom(x) + ")"
	}
	return "the contacts " + w.whom(x)
}
