package typing

import (
	"cmp"
	"slices"
	"strings"

	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

// Function is a function of single values: how many arguments it takes, and an example of it.
type Function struct {
	Fn       plan.Fn
	Takes    plan.Argument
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

// Formula is a function that is computed from others.
type Formula struct {
	Arguments [4]plan.Argument
	Usage     string
}

// Takes returns what an argument is, counted from 0.
func (f Formula) Takes(argument int) plan.Argument {
	if argument >= len(f.Arguments) {
		return plan.NoArgument
	}
	return f.Arguments[argument]
}

// Formulas are those functions by their names. They come from [plan.Functions].
var Formulas = func() map[string]Formula {
	byName := map[string]Formula{}
	for _, f := range plan.Functions {
		if f.Class == plan.Formula {
			byName[f.Name] = Formula{f.Arguments, f.Syntax}
		}
	}
	return byName
}()

// RowNumber is row_number(), which is not among Functions because only the list of COPY has it.
var RowNumber = Function{plan.FnRowNumber, plan.NoArgument, 0, 0, "row_number()"}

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

// Foreign is what to write for the functions of other databases that have no exact equal here. It is also the advice for some Formulas with other arguments.
var Foreign = func() map[string]string {
	byName := map[string]string{}
	for names, instead := range foreign {
		for _, name := range strings.Fields(names) {
			byName[name] = instead
		}
	}
	return byName
}()

var foreign = map[string]string{
	"average mean": "avg(purchase.amount), or POPULATION(avg, ltv) for all contacts",
	"percentile quantile approx_quantile approx_percentile": "p90(amount) over the rows of a statement, or POPULATION(p90, ltv) in a condition",
	"stdev std":                           "stddev_samp(amount) for a sample, or stddev(amount) for a whole population",
	"var":                                 "variance(amount) for a sample, or var_pop(amount) for a whole population",
	"covar_samp covar_pop":                "corr(x, y) * stddev_samp(x) * stddev_samp(y)",
	"uniq":                                "count(DISTINCT x)",
	"arg_max argmax max_by":               "last(purchase).category for a contact's latest event; the best of some groups is left by QUALIFY rank() OVER (ORDER BY count(*) DESC) = 1",
	"arg_min argmin min_by":               "first(purchase).category for a contact's earliest event; the least of some groups is left by QUALIFY rank() OVER (ORDER BY count(*)) = 1",
	"any_value":                           "min(x)",
	"random rand hashtext":                "bucket('sample'), which is a contact's fixed number from 0 to 9999",
	"rank dense_rank":                     "rank() OVER (ORDER BY count(*) DESC) over groups, or IN TOP 10 BY ltv for contacts",
	"percent_rank cume_dist":              "percent_rank() OVER (ORDER BY ltv), or IN TOP 10 PERCENT BY ltv",
	"lag lead":                            "lag(count(*)) OVER (ORDER BY country) over groups, or DID SEQUENCE (a THEN NEXT b) for events",
	"nth_value":                           "largest(purchase.amount, 3)",
	"age":                                 "years_since(birthday) for whole years, extract(month FROM age(a, b)) for a part, or a - b for the time between two",
	"timestamp":                           "CAST(x AS TIMESTAMP)",
	"date to_date":                        "CAST(x AS DATE), or parse_date(x, 'DD.MM.YYYY')",
	"from_unixtime timestamp_seconds":     "to_timestamp(seconds)",
	"timestamp_millis epoch_ms":           "to_timestamp(ms / 1000)",
	"datediff days_between timestampdiff": "datediff('day', b, a) with year, quarter, month, week, day, hour or minute, or (a - b) / 1s for seconds",
	"dateadd date_add adddate add_months": "x + 30d, or x + 3mo",
	"date_sub subdate":                    "x - 30d, or x - 3mo",
	"dayofweek":                           "extract(dow FROM x), which is 0 on Sunday, or weekday(x), which is 1 on Monday and 7 on Sunday",
	"last_day":                            "date_trunc('month', x) + 1mo - 1d",
	"to_char strftime date_format":        "to_char(x, 'YYYY-MM-DD HH24:MI') with these fields or Q, IW, Day, Dy, Month and Mon; a number is round(x, 2)",
	"strptime":                            "parse_date(x, 'DD.MM.YYYY')",
	"to_number":                           "parse_number(x, ',')",
	"log2":                                "log(2, x)",
	"trunc truncate":                      "trunc(x, 2) for two decimals",
	"safe_divide div0":                    "a / b, which is null where b is 0",
	"isnull":                              "coalesce(a, b), or x IS NULL",
	"concat_ws":                           "concat(a, ' ', b)",
	"mid":                                 "substring(x, 1, 2)",
	"position contains":                   "x CONTAINS 'part', or position('part' IN x)",
	"regexp_matches":                      "x MATCHES 'pattern', with (?i) before the pattern if the case does not count",
	"regexp_substr":                       "regexp_extract(x, 'pattern')",
	"string_split string_to_array":        "split(x, ',')",
	"array_length array_size":             "size(x)",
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
