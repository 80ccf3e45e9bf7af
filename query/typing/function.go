package typing

import (
	"slices"

	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

// Argument says what a function takes.
type Argument uint8

// What functions take. AnyValues are of one type, ANumber stands for several too.
const (
	NoArgument Argument = iota
	AnyValues
	AText
	ANumber
	ATime // DATE or TIMESTAMP
	AnInstant
	ASet
	ASalt // a constant text
	AUnit // a unit of date_trunc, then a time
	ATextToMend
)

// Function is a function of single values: how many arguments it takes, and an example of it.
type Function struct {
	Fn       plan.Fn
	Takes    Argument
	Min, Max int
	Usage    string
}

const manyArguments = 100

// Functions are the functions by their names, which are lower case.
var Functions = map[string]Function{
	"coalesce":       {plan.FnCoalesce, AnyValues, 1, manyArguments, "coalesce(a, b)"},
	"least":          {plan.FnLeast, AnyValues, 1, manyArguments, "least(a, b)"},
	"greatest":       {plan.FnGreatest, AnyValues, 1, manyArguments, "greatest(a, b)"},
	"abs":            {plan.FnAbs, ANumber, 1, 1, "abs(x)"},
	"round":          {plan.FnRound, ANumber, 1, 2, "round(x) or round(x, 2)"},
	"lower":          {plan.FnLower, AText, 1, 1, "lower(name)"},
	"upper":          {plan.FnUpper, AText, 1, 1, "upper(name)"},
	"length":         {plan.FnLength, AText, 1, 1, "length(name)"},
	"domain":         {plan.FnDomain, AText, 1, 1, "domain(email)"},
	"date_trunc":     {plan.FnDateTrunc, AUnit, 2, 2, "date_trunc('month', x)"},
	"hour":           {plan.FnHour, AnInstant, 1, 1, "hour(x)"},
	"weekday":        {plan.FnWeekday, ATime, 1, 1, "weekday(x)"},
	"day":            {plan.FnDay, ATime, 1, 1, "day(x)"},
	"month":          {plan.FnMonth, ATime, 1, 1, "month(x)"},
	"year":           {plan.FnYear, ATime, 1, 1, "year(x)"},
	"years_since":    {plan.FnYearsSince, ATime, 1, 1, "years_since(birthday)"},
	"bucket":         {plan.FnBucket, ASalt, 1, 1, "bucket('experiment-42')"},
	"size":           {plan.FnSize, ASet, 1, 1, "size(tags)"},
	"distance_km":    {plan.FnDistanceKM, ANumber, 4, 4, "distance_km(lat, lon, 52.23, 21.01)"},
	"local_hour":     {plan.FnLocalHour, AText, 1, 1, "local_hour(timezone) = 9"},
	"trim":           {plan.FnTrim, ATextToMend, 1, 2, "trim(name)"},
	"concat":         {plan.FnConcat, ATextToMend, 1, manyArguments, "concat(first_name, ' ', last_name)"},
	"replace":        {plan.FnReplace, ATextToMend, 3, 3, "replace(phone, ' ', '')"},
	"substring":      {plan.FnSubstring, ATextToMend, 2, 3, "substring(zip, 1, 2)"},
	"regexp_replace": {plan.FnRegexpReplace, ATextToMend, 3, 3, "regexp_replace(phone, '[^0-9]', '')"},
	"split":          {plan.FnSplit, ATextToMend, 2, 3, "split(tags, ',') for a SET, or split(name, ' ', 1) for a part"},
	"parse_date":     {plan.FnParseDate, ATextToMend, 2, 2, "parse_date(born, 'DD.MM.YYYY')"},
	"parse_number":   {plan.FnParseNumber, ATextToMend, 1, 2, "parse_number(price, ',')"},
	"set":            {plan.FnSet, ATextToMend, 0, schema.MaxSetValues, "set('a', 'b')"},
	"to_timestamp":   {plan.FnToTimestamp, ANumber, 1, 1, "to_timestamp(seconds), or parse_date(text, 'DD.MM.YYYY HH:mm') for a text"},
	"now":            {0, NoArgument, 0, 0, "now()"},
	"today":          {0, NoArgument, 0, 0, "today()"},
}

// RowNumber is row_number(), which is not among Functions because only the list of COPY has it.
var RowNumber = Function{plan.FnRowNumber, NoArgument, 0, 0, "row_number()"}

// FunctionNames returns the names of all functions, aggregates too, sorted.
func FunctionNames() []string {
	out := []string{"version", "anniversary", "count", "sum", "avg", "min", "max", "distinct", "days", "first", "last", "recency",
		"median", "mode", "largest", "smallest", "share", "gap", "stddev", "p95"}
	for n := range Functions {
		out = append(out, n)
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
	case f.Max == manyArguments:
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
