package typing

import (
	"cmp"
	"slices"

	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

// Argument says what a function takes.
type Argument = plan.Argument

// What functions take; see [plan.Argument].
const (
	NoArgument  = plan.NoArgument
	AnyValues   = plan.AnyValues
	AText       = plan.AText
	ANumber     = plan.ANumber
	ATime       = plan.ATime
	AnInstant   = plan.AnInstant
	ASet        = plan.ASet
	ASalt       = plan.ASalt
	AUnit       = plan.AUnit
	ATextToMend = plan.ATextToMend
)

// Function is a function of single values: how many arguments it takes, and an example of it.
type Function struct {
	Fn       plan.Fn
	Takes    Argument
	Min, Max int
	Usage    string
}

// Functions are the functions of single values by their names, which are lower case. They come from [plan.Functions].
var Functions = func() map[string]Function {
	byName := map[string]Function{}
	for _, f := range plan.Functions {
		if f.Class == plan.Scalar {
			byName[f.Name] = Function{f.Fn, f.Takes, f.Min, f.Max, cmp.Or(f.Usage, f.Syntax)}
		}
	}
	return byName
}()

// RowNumber is row_number(), which is not among Functions because only the list of COPY has it.
var RowNumber = Function{plan.FnRowNumber, NoArgument, 0, 0, "row_number()"}

// FunctionNames returns the names of all functions, aggregates too, sorted.
func FunctionNames() []string {
	var out []string
	for _, f := range plan.Functions {
		if f.Class.Listed() {
			out = append(out, f.Name)
		}
	}
	slices.Sort(out)
	return out
}

// ReadsDates are functions by which other databases make dates of texts; here a text is a date where one is needed.
var ReadsDates = map[string]bool{"date": true, "to_date": true, "timestamp": true, "datetime": true,
	"str_to_date": true, "parse_timestamp": true, "parse_datetime": true}

// Foreign are what other databases call the functions.
var Foreign = map[string]string{
	"average": "avg(purchase.amount), or POPULATION(avg, ltv) for all contacts", "mean": "avg(purchase.amount), or POPULATION(avg, ltv) for all contacts", "percentile": "p90(amount) over the rows of a statement, or POPULATION(p90, ltv) in a condition", "quantile": "p90(amount) over the rows of a statement, or POPULATION(p90, ltv) in a condition", "stdev": "stddev(amount)", "stddev_pop": "stddev(amount)", "std": "stddev(amount)",
	"dense_rank": "IN TOP 10 BY ltv, or ntile(10, ltv)", "percent_rank": "IN TOP 10 PERCENT BY ltv, or ntile(100, ltv)", "cume_dist": "IN TOP 10 PERCENT BY ltv, or ntile(100, ltv)",
	"age": "years_since(birthday)", "lag": "a sequence, DID SEQUENCE (a THEN NEXT b)", "lead": "a sequence, DID SEQUENCE (a THEN NEXT b)",
	"percentile_cont": "p90(amount) over the rows of a statement, or POPULATION(p90, ltv) in a condition", "percentile_disc": "p90(amount) over the rows of a statement, or POPULATION(p90, ltv) in a condition",
	"to_date": "parse_date(x, 'DD.MM.YYYY'), or TRY_CAST(x AS DATE) for 2026-04-01", "date": "TRY_CAST(x AS DATE)", "timestamp": "TRY_CAST(x AS TIMESTAMP)", "from_unixtime": "to_timestamp(seconds)", "timestamp_seconds": "to_timestamp(seconds)", "timestamp_millis": "to_timestamp(ms / 1000)", "epoch_ms": "to_timestamp(ms / 1000)", "nth_value": "largest(purchase.amount, 3)",
	"ifnull": "coalesce(a, b)", "nvl": "coalesce(a, b)", "len": "length(x)", "char_length": "length(x)", "current_date": "today()",
	"getdate": "now()", "current_timestamp": "now()", "datediff": "a - b", "date_diff": "a - b", "days_between": "a - b, which is compared with 30d", "timestampdiff": "a - b", "dateadd": "x + 30d", "dayofweek": "weekday(x)", "ceil": "round(x), which rounds to the nearest: 2.3 to 2",
	"floor": "round(x), which rounds to the nearest: 2.7 to 3", "cast": "TRY_CAST(x AS type)", "concat_ws": "concat(a, ' ', b)", "substr": "substring(x, 1, 2)", "left": "substring(x, 1, 2)", "right": "substring(x, -2)", "mid": "substring(x, 2, 3)",
	"split_part": "split(x, ',', 1)", "string_split": "split(x, ',')", "string_to_array": "split(x, ',')", "regexp_substr": "regexp_replace(x, '.*(pattern).*', '\\1')", "ltrim": "trim(x)", "rtrim": "trim(x)", "btrim": "trim(x)",
	"to_number": "parse_number(x, ',')", "strptime": "parse_date(x, 'DD.MM.YYYY')", "translate": "replace(x, 'a', 'b') for each character", "to_char": "date_trunc('month', x) or year(x)", "strftime": "date_trunc('month', x) or year(x)", "date_format": "date_trunc('month', x) or year(x)", "extract": "year(x), month(x), day(x), weekday(x) or hour(x)", "date_part": "year(x), month(x), day(x), weekday(x) or hour(x)", "array_length": "size(x)", "cardinality": "size(x)",
}

// Arity says how many arguments there are: "one argument".
func (f Function) Arity() string {
	switch {
	case f.Max == 0:
		return "no arguments"
	case f.Max == plan.ManyArguments:
		return "1 to 100 arguments"
	case f.Max == schema.MaxSetValues:
		return "at most 10,000 values"
	case f.Min == f.Max && f.Min == 1:
		return "one argument"
	case f.Min == f.Max && f.Min == 2:
		return "two arguments"
	case f.Min == 2:
		return "two or three arguments"
	case f.Min == f.Max:
		return string(rune('0'+f.Min)) + " arguments"
	}
	return "one or two arguments"
}
