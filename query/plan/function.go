package plan

import "github.com/musterdb/muster/storage/schema"

// Fn identifies a scalar function.
type Fn uint8

// The scalar functions. Their numbers are part of the wire format, so add a new one last, before fnCount. Each has an entry in
// Functions.
const (
	FnCoalesce Fn = iota
	FnAbs
	FnRound    // round(x [, decimals]): half away from zero
	FnLeast    // null if any argument is null
	FnGreatest // null if any argument is null
	FnLower    // Unicode, by embedded tables
	FnUpper
	FnLength    // in code points
	FnDomain    // the part of an e-mail address after the last @, lower case; null without one
	FnDateTrunc // date_trunc(unit, x): Args[0] is a constant text
	FnHour
	FnWeekday // Monday is 1, Sunday 7
	FnDay
	FnMonth
	FnYear
	FnYearsSince // whole years from x to the clock, by days of the base's zone
	FnBucket     // bucket(salt): needs the contact's id
	FnSize       // elements of a set
	FnVersion    // version(text): compared component by component; only inside Cmp
	FnDistanceKM
	// FnLocalHour(zone [, at]) is the hour of the clock, or of the constant TIMESTAMP at, in the named zone. It is null for an unknown
	// zone. The binder passes at when a segment's clock differs from the statement's.
	FnLocalHour
	// FnReturns(d, lo, hi) says whether an anniversary of the DATE d, excluding d itself, lies between the constant DATEs lo and hi,
	// inclusive. In common years, 29 February falls on 1 March. It is unknown if d is null.
	FnReturns
	FnTrim          // trim(x [, characters]): trims blanks by default
	FnConcat        // nulls are left out; all arguments are TEXT
	FnReplace       // replaces every occurrence
	FnSubstring     // substring(x, from [, length]), in code points from 1
	FnRegexpReplace // Args[1], a regular expression, and Args[2], with \1 for its first group, are constants
	FnSplit         // split(x, separator): a SET; split(x, separator, n): the n-th part, a TEXT
	// FnParseDate(x, pattern [, TRUE]) parses a DATE or TIMESTAMP with a constant calendar.Pattern. Invalid input gives null, or a row
	// error if there is a third argument.
	FnParseDate
	FnParseNumber // (x, '.' or ',' [, TRUE]): as FnParseDate
	FnSet         // a SET of its arguments, which are TEXT; nulls are left out
	// FnToTimestamp(seconds [, TRUE]) converts Unix time to a TIMESTAMP, rounded to ms half away from zero. A result outside the years
	// 1 to 9999 gives null, or a row error if there is a second argument.
	FnToTimestamp
	FnFloor // returns a FLOAT for a FLOAT, and an INT otherwise
	FnCeil
	FnMod       // mod(x, y): with the sign of x; null if y is 0
	FnSplitPart // split_part(x, separator, n): as it stands, and empty if there is none; null if n is 0
	// The functions up to FnProductRest take their arguments as FLOATs and give a FLOAT, or null where there is no such number.
	FnSqrt
	FnLn
	FnExp
	FnPower
	FnPValue      // of z, two-sided, by the normal distribution
	FnProductRest // the rounding error of the FLOAT product x·y
	FnRowNumber   // a file's row number, from 1; occurs only in mappings, so it is never sent to a node
	FnNamed       // (name, …): the function that a constant names; see Named
	FnSHA256      // hashes a text's UTF-8 bytes to lower-case hexadecimal
	FnMD5

	fnCount
)

// Argument is a class of argument types.
type Argument uint8

// The argument classes. AnyValues must share one type. ANumber also covers several numbers.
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
	// Only Function.Arguments has these.
	AFixedText
	AWholeNumber
	ADuration
	ACondition
)

// ManyArguments is the maximum argument count of a variadic function.
const ManyArguments = 100

// FunctionClass says how a function is parsed and bound.
type FunctionClass uint8

// The classes of functions.
const (
	Scalar         FunctionClass = iota // the binder checks its arguments against Takes, Min and Max
	EventAggregate                      // over the events of a contact
	OwnBinding                          // written as a call, and bound by code of its own
	OwnSyntax                           // has keywords inside its parentheses
	Unlisted                            // appears in printed plans, but is not offered to users
	Formula                             // computed from other functions; see package formula
)

// Listed says whether errors suggest the names of the functions of the class.
func (c FunctionClass) Listed() bool { return c != OwnSyntax && c != Unlisted && c != Formula }

// Function describes a function outside of the engine. Package manual adds its topic and a longer description.
type Function struct {
	Name  string // in lower case
	Class FunctionClass

	// Fn identifies the function in a Call. An entry with neither Fn nor Takes never becomes a Call: now() is folded to a constant.
	Fn        Fn
	Takes     Argument
	Min, Max  int         // arguments
	Arguments [4]Argument // of a Formula: what each argument is, and then what it orders by; NoArgument is any value
	Result    schema.Kind // as completion assumes it; KindNull where it depends on the arguments

	Syntax string // its form
	Short  string // the form that completion shows, if not Syntax
	Usage  string // what an error advises to write, if not Syntax
	Help   string // a few words for completion

	// These serve help and the manual. Example is an expression over the manual's sample base. A test checks that it returns Answer.
	Types, Nulls, Example, Answer string
}

const (
	anyNull  = "null if an operand is"
	noNull   = "never null or unknown"
	overNone = "null over no events"
)

// Functions is the one table of functions, in the order in which completion offers them. Printed plans, the binder
// (through query/typing), completion and the manual follow from it.
var Functions = append([]Function{
	{
		Name: "count", Class: EventAggregate, Result: schema.KindInt,
		Syntax: "count(event[…] [window])", Short: "count(event [WITHIN d]) or count(*)", Help: "how many events, contacts or values",
		Types: "INT", Nulls: "0 over no events", Example: "count(purchase WITHIN 30d)", Answer: "2",
	},
	{
		Name: "sum", Class: EventAggregate,
		Syntax: "sum(event.property [window])", Short: "sum(event.property [WITHIN d])", Help: "total",
		Types: "a number, exactly", Nulls: overNone, Example: "sum(purchase[category = 'hats'].amount)", Answer: "70.00",
	},
	{
		Name: "avg", Class: EventAggregate,
		Syntax: "avg(event.property [window])", Short: "avg(event.property [WITHIN d])", Help: "average",
		Types: "a number; an exact quotient", Nulls: overNone, Example: "avg(purchase.amount)", Answer: "50.00000000",
	},
	{
		Name: "min", Class: EventAggregate,
		Syntax: "min(event.property [window])", Short: "min(event.property [WITHIN d])", Help: "smallest value",
		Types: "the property's", Nulls: overNone, Example: "min(purchase.amount)", Answer: "20.00",
	},
	{
		Name: "max", Class: EventAggregate,
		Syntax: "max(event.property [window])", Short: "max(event.property [WITHIN d])", Help: "largest value",
		Types: "the property's", Nulls: overNone, Example: "max(purchase.amount)", Answer: "80.00",
	},
	{
		Name: "distinct", Class: EventAggregate, Result: schema.KindInt,
		Syntax: "distinct(event.property [window])", Short: "distinct(event.property [WITHIN d])", Help: "how many different values",
		Types: "INT", Nulls: "0 over no values", Example: "distinct(purchase.category)", Answer: "2",
	},
	{
		Name: "days", Class: EventAggregate, Result: schema.KindInt,
		Syntax: "days(event[…] [window])", Short: "days(event [WITHIN d])", Help: "on how many days",
		Types: "INT", Nulls: "0 over no events", Example: "days(visit)", Answer: "2",
	},
	{
		Name: "first", Class: EventAggregate,
		Syntax: "first(event[…] [window]).property", Short: "first(event).property", Help: "of the earliest event",
		Types: "the property's", Nulls: overNone, Example: "first(purchase).category", Answer: "shoes",
	},
	{
		Name: "last", Class: EventAggregate,
		Syntax: "last(event[…] [window]).property", Short: "last(event).property", Help: "of the latest event",
		Types: "the property's", Nulls: overNone, Example: "last(purchase).amount", Answer: "50.00",
	},
	{
		Name: "recency", Class: EventAggregate, Result: schema.KindDuration,
		Syntax: "recency(event[…])", Short: "recency(event)", Help: "time since the latest event",
		Types: "DURATION since the last", Nulls: overNone, Example: "recency(visit) < 3d", Answer: "true",
	},
	{
		Name: "mode", Class: EventAggregate,
		Syntax: "mode(event.property [window] [, STRICT | , n [BY total]])", Short: "mode(event.property [, n [BY total]])", Help: "the most frequent value, or the n-th",
		Types: "the property's; of those that tie the lowest, STRICT null", Nulls: overNone, Example: "mode(purchase.category)", Answer: "hats",
	},
	{
		Name: "values", Class: EventAggregate, Result: schema.KindSet,
		Syntax: "values(event.property [window])", Short: "values(event.property [WITHIN d])", Help: "the different values, as a SET",
		Types: "SET, of TEXT or INT", Nulls: overNone, Example: "values(purchase.category) HAS 'hats'", Answer: "true",
	},
	{
		Name: "share", Class: EventAggregate, Result: schema.KindDecimal,
		Syntax: "share(event[…] [window])", Short: "share(event[condition])", Help: "which part of the events fits the condition",
		Types: "matching ÷ all, an exact quotient", Nulls: "null with no event at all", Example: "share(purchase[category = 'hats'])", Answer: "0.666667",
	},
	{
		Name: "median", Class: EventAggregate,
		Syntax: "median(event.property [window])", Short: "median(event.property [WITHIN d])", Help: "the value in the middle",
		Types: "the property's, nearest rank", Nulls: overNone, Example: "median(purchase.amount)", Answer: "50.00",
	},
	{
		Name: "p95", Class: OwnBinding,
		Syntax: "p1(x) to p99(x)", Short: "p95(x)", Help: "p1 to p99: 95 of 100 rows have at most that",
		Types: "x's, nearest rank; over the rows of a statement, as sum and median are", Nulls: "null over no rows", Example: "p95(age)", Answer: "50",
	},
	{
		Name: "stddev", Class: OwnBinding, Result: schema.KindFloat,
		Syntax: "stddev(x)", Help: "standard deviation of a sample",
		Types: "FLOAT, of a sample; over the rows of a statement", Nulls: "null over fewer than two values", Example: "round(stddev(age), 2)", Answer: "15.01",
	},
	{
		Name: "stddev_pop", Class: OwnBinding, Result: schema.KindFloat,
		Syntax: "stddev_pop(x)", Help: "standard deviation of a whole population",
		Types: "FLOAT, of the whole population; over the rows of a statement", Nulls: "null over no rows", Example: "round(stddev_pop(age), 1)", Answer: "12.3",
	},
	{
		Name: "stddev_samp", Class: OwnBinding, Result: schema.KindFloat,
		Syntax: "stddev_samp(x)", Help: "standard deviation of a sample",
		Types: "FLOAT, of a sample; over the rows of a statement", Nulls: "null over fewer than two values", Example: "round(stddev_samp(age), 2)", Answer: "15.01",
	},
	{
		Name: "variance", Class: OwnBinding, Result: schema.KindFloat,
		Syntax: "variance(x)", Help: "variance of a sample",
		Types: "FLOAT, of a sample; over the rows of a statement", Nulls: "null over fewer than two values", Example: "round(variance(age), 1)", Answer: "225.3",
	},
	{
		Name: "stderr", Class: OwnBinding, Result: schema.KindFloat,
		Syntax: "stderr(x)", Help: "standard error of the average",
		Types: "FLOAT; a condition counts as 0 or 1", Nulls: "null over fewer than two values", Example: "round(stderr(age), 2)", Answer: "8.67",
	},
	{
		Name: "corr", Class: OwnBinding, Result: schema.KindFloat,
		Syntax: "corr(x, y)", Help: "correlation over rows, −1 to 1",
		Types: "FLOAT, Pearson's, over the rows that have both", Nulls: "null if one of them does not vary", Example: "round(corr(age, ltv), 2)", Answer: "0.36",
	},
	{
		Name: "zscore", Class: OwnBinding, Result: schema.KindFloat,
		Syntax: "zscore(x, treated, control)", Help: "how many standard errors two averages are apart",
		Types: "FLOAT, Welch's z between the rows of two conditions", Nulls: "null if one has fewer than two values", Example: "round(zscore(age, age > 30, age < 40), 2)", Answer: "1.41",
	},
	{
		Name: "largest", Class: EventAggregate,
		Syntax: "largest(event.property [window], n)", Short: "largest(event.property, n)", Help: "the n-th largest value",
		Types: "the property's; equal ones counted apart", Nulls: "null if there are fewer", Example: "largest(purchase.amount, 2)", Answer: "50.00",
	},
	{
		Name: "smallest", Class: EventAggregate,
		Syntax: "smallest(event.property [window], n)", Short: "smallest(event.property, n)", Help: "the n-th smallest value",
		Types: "as largest", Nulls: "null if there are fewer", Example: "smallest(purchase.amount, 4)", Answer: "NULL",
	},
	{
		Name: "gap", Class: EventAggregate, Result: schema.KindDuration,
		Syntax: "gap(event[…] [window])", Short: "gap(event)", Help: "mean time between one event and the next",
		Types: "the mean DURATION between neighbours", Nulls: "null under two events", Example: "gap(visit) = 29d", Answer: "true",
	},
	{
		Name: "now", Result: schema.KindTimestamp,
		Syntax: "now()", Help: "the statement's clock",
		Types: "TIMESTAMP, the statement's clock", Nulls: noNull, Example: "now() = '2026-04-01 12:00'", Answer: "true",
	},
	{
		Name: "today", Result: schema.KindDate,
		Syntax: "today()", Help: "the day of the clock",
		Types: "DATE of the clock", Nulls: noNull, Example: "today()", Answer: "2026-04-01",
	},
	{
		Name: "date_trunc", Fn: FnDateTrunc, Takes: AUnit, Min: 2, Max: 2, Result: schema.KindTimestamp,
		Syntax: "date_trunc('month', x)", Help: "the beginning of the day, week, month, quarter or year",
		Types: "DATE or TIMESTAMP", Nulls: anyNull, Example: "date_trunc('month', birthday)", Answer: "1991-04-01",
	},
	{
		Name: "hour", Fn: FnHour, Takes: AnInstant, Min: 1, Max: 1, Result: schema.KindInt,
		Syntax: "hour(x)", Help: "0 to 23",
		Types: "INT, in the base's zone", Nulls: anyNull, Example: "hour(signup_at)", Answer: "10",
	},
	{
		Name: "weekday", Fn: FnWeekday, Takes: ATime, Min: 1, Max: 1, Result: schema.KindInt,
		Syntax: "weekday(x)", Help: "1 is Monday, 7 Sunday",
		Types: "INT, Monday is 1", Nulls: anyNull, Example: "weekday(birthday)", Answer: "5",
	},
	{
		Name: "day", Fn: FnDay, Takes: ATime, Min: 1, Max: 1, Result: schema.KindInt,
		Syntax: "day(x)", Help: "day of the month",
		Types: "INT", Nulls: anyNull, Example: "day(birthday)", Answer: "5",
	},
	{
		Name: "month", Fn: FnMonth, Takes: ATime, Min: 1, Max: 1, Result: schema.KindInt,
		Syntax: "month(x)", Help: "1 to 12",
		Types: "INT", Nulls: anyNull, Example: "month(birthday)", Answer: "4",
	},
	{
		Name: "year", Fn: FnYear, Takes: ATime, Min: 1, Max: 1, Result: schema.KindInt,
		Syntax: "year(x)", Help: "the year",
		Types: "INT", Nulls: anyNull, Example: "year(birthday)", Answer: "1991",
	},
	{
		Name: "years_since", Fn: FnYearsSince, Takes: ATime, Min: 1, Max: 1, Result: schema.KindInt,
		Syntax: "years_since(x)", Short: "years_since(birthday)", Usage: "years_since(birthday)", Help: "whole years, such as an age",
		Types: "INT, whole years", Nulls: anyNull, Example: "years_since(birthday)", Answer: "34",
	},
	{
		Name: "lower", Fn: FnLower, Takes: AText, Min: 1, Max: 1, Result: schema.KindText,
		Syntax: "lower(text)", Usage: "lower(name)", Help: "in small letters",
		Types: "TEXT", Nulls: anyNull, Example: "lower(country)", Answer: "pl",
	},
	{
		Name: "upper", Fn: FnUpper, Takes: AText, Min: 1, Max: 1, Result: schema.KindText,
		Syntax: "upper(text)", Usage: "upper(name)", Help: "in capitals",
		Types: "TEXT", Nulls: anyNull, Example: "upper('żółw')", Answer: "ŻÓŁW",
	},
	{
		Name: "sha256", Fn: FnSHA256, Takes: AText, Min: 1, Max: 1, Result: schema.KindText,
		Syntax: "sha256(text)", Usage: "sha256(lower(email))", Help: "its SHA-256, as 64 hexadecimal digits",
		Types: "TEXT", Nulls: anyNull, Example: "left(sha256('abc'), 8)", Answer: "ba7816bf",
	},
	{
		Name: "md5", Fn: FnMD5, Takes: AText, Min: 1, Max: 1, Result: schema.KindText,
		Syntax: "md5(text)", Usage: "md5(lower(email))", Help: "its MD5, as 32 hexadecimal digits",
		Types: "TEXT", Nulls: anyNull, Example: "md5('abc')", Answer: "900150983cd24fb0d6963f7d28e17f72",
	},
	{
		Name: "length", Fn: FnLength, Takes: AText, Min: 1, Max: 1, Result: schema.KindInt,
		Syntax: "length(text)", Usage: "length(name)", Help: "how many characters",
		Types: "INT, in characters", Nulls: anyNull, Example: "length(country)", Answer: "2",
	},
	{
		Name: "domain", Fn: FnDomain, Takes: AText, Min: 1, Max: 1, Result: schema.KindText,
		Syntax: "domain(email)", Help: "what stands after the @",
		Types: "TEXT", Nulls: "null without an @", Example: "domain(email)", Answer: "shop.example",
	},
	{
		Name: "concat", Fn: FnConcat, Takes: ATextToMend, Min: 1, Max: ManyArguments, Result: schema.KindText,
		Syntax: "concat(a, b, …)", Usage: "concat(first_name, ' ', last_name)", Help: "joined; nulls are left out",
		Types: "TEXT", Nulls: "nulls are left out", Example: "concat(country, ' ', age)", Answer: "PL 34",
	},
	{
		Name: "set", Fn: FnSet, Takes: ATextToMend, Min: 0, Max: schema.MaxSetValues, Result: schema.KindSet,
		Syntax: "set(a, b, …)", Short: "set('a', 'b')", Usage: "set('a', 'b')", Help: "a SET of texts",
		Types: "SET of its texts; UPSERT and TRACK take ('a', 'b') too", Nulls: "nulls are left out", Example: "tags HAS ANY set('new', 'old')", Answer: "true",
	},
	{
		Name: "trim", Fn: FnTrim, Takes: ATextToMend, Min: 1, Max: 2, Result: schema.KindText,
		Syntax: "trim(text [, characters])", Short: "trim(text)", Usage: "trim(name)", Help: "without blanks at its ends",
		Types: "TEXT without blanks, or these characters, at both ends", Nulls: anyNull, Example: "trim('  Anna ')", Answer: "Anna",
	},
	{
		Name: "replace", Fn: FnReplace, Takes: ATextToMend, Min: 3, Max: 3, Result: schema.KindText,
		Syntax: "replace(text, 'old', 'new')", Usage: "replace(phone, ' ', '')", Help: "in every place",
		Types: "TEXT; every place", Nulls: anyNull, Example: "replace(timezone, '/', ' ')", Answer: "Europe Warsaw",
	},
	{
		Name: "substring", Fn: FnSubstring, Takes: ATextToMend, Min: 2, Max: 3, Result: schema.KindText,
		Syntax: "substring(text, from [, length])", Usage: "substring(zip, 1, 2)", Help: "characters from 1",
		Types: "TEXT, in characters from 1; from the end if from < 0", Nulls: anyNull, Example: "substring(country, 1, 1)", Answer: "P",
	},
	{
		Name: "split", Fn: FnSplit, Takes: ATextToMend, Min: 2, Max: 3,
		Syntax: "split(text, ',' [, n])", Usage: "split(tags, ',') for a SET, or split(name, ' ', 1) for a part", Help: "the parts as a SET, or the n-th",
		Types: "SET of the parts, or the n-th as TEXT; from the end if n < 0", Nulls: "null if there is no n-th", Example: "split(timezone, '/', 2)", Answer: "Warsaw",
	},
	{
		Name: "split_part", Fn: FnSplitPart, Takes: ATextToMend, Min: 3, Max: 3, Result: schema.KindText,
		Syntax: "split_part(text, ',', n)", Help: "the n-th part, as it stands",
		Types: "TEXT, empty if there is no n-th; from the end if n < 0", Nulls: anyNull, Example: "split_part(email, '@', 1)", Answer: "Anna",
	},
	{
		Name: "regexp_replace", Fn: FnRegexpReplace, Takes: ATextToMend, Min: 3, Max: 4, Result: schema.KindText,
		Syntax: "regexp_replace(text, 'RE2', 'new' [, 'g'])", Usage: "regexp_replace(phone, '[^0-9]', '', 'g')", Help: "the first match, or with 'g' all",
		Types: "TEXT; \\1 is the match's first group", Nulls: anyNull, Example: "regexp_replace(app, '[.][0-9]+', '', 'g')", Answer: "2",
	},
	{
		Name: "regexp_extract", Class: OwnBinding, Result: schema.KindText,
		Syntax: "regexp_extract(text, 'RE2' [, group])", Help: "the first match, or a group of it",
		Types: "TEXT; empty if nothing matches", Nulls: anyNull, Example: "regexp_extract(email, '@([^.]+)', 1)", Answer: "Shop",
	},
	{
		Name: "parse_date", Fn: FnParseDate, Takes: ATextToMend, Min: 2, Max: 2, Result: schema.KindDate,
		Syntax: "parse_date(text, 'DD.MM.YYYY')", Usage: "parse_date(born, 'DD.MM.YYYY')", Help: "null where it does not fit",
		Types: "DATE, or TIMESTAMP if the pattern has an hour or is 'seconds', 'milliseconds' or 'microseconds' since 1970", Nulls: "null if it does not fit", Example: "parse_date('05.04.1991', 'DD.MM.YYYY')", Answer: "1991-04-05",
	},
	{
		Name: "to_timestamp", Fn: FnToTimestamp, Takes: ANumber, Min: 1, Max: 1, Result: schema.KindTimestamp,
		Syntax: "to_timestamp(seconds)", Usage: "to_timestamp(seconds), or parse_date(text, 'DD.MM.YYYY HH:mm') for a text", Help: "the instant so long after 1970",
		Types: "TIMESTAMP, so long after 1970-01-01 00:00 UTC", Nulls: "null outside the years 1 to 9999", Example: "to_timestamp(1767225600) = '2026-01-01 00:00Z'", Answer: "true",
	},
	{
		Name: "epoch", Class: OwnBinding, Result: schema.KindDecimal,
		Syntax: "epoch(x)", Help: "the seconds since 1970, or of a duration",
		Types: "an exact quotient", Nulls: anyNull, Example: "epoch(1.5m)", Answer: "90.000000",
	},
	{
		Name: "parse_number", Fn: FnParseNumber, Takes: ATextToMend, Min: 1, Max: 2, Result: schema.KindDecimal,
		Syntax: "parse_number(text [, ','])", Usage: "parse_number(price, ',')", Help: "null where it does not fit",
		Types: "a number that compares exactly; the decimal mark is a point, or the one given", Nulls: "null if it does not fit", Example: "parse_number('1.234,50', ',') = ltv", Answer: "true",
	},
	{
		Name: "coalesce", Fn: FnCoalesce, Takes: AnyValues, Min: 1, Max: ManyArguments,
		Syntax: "coalesce(a, b, …)", Usage: "coalesce(a, b)", Help: "the first that is not null",
		Types: "the widest type of its arguments", Nulls: "null if all are", Example: "coalesce(unknown, age)", Answer: "34",
	},
	{
		Name: "round", Fn: FnRound, Takes: ANumber, Min: 1, Max: 2, Result: schema.KindDecimal,
		Syntax: "round(x [, decimals])", Usage: "round(x) or round(x, 2)", Help: "rounded half away from zero",
		Types: "a number, half away from zero", Nulls: anyNull, Example: "round(ltv / age, 2)", Answer: "36.31",
	},
	{
		Name: "abs", Fn: FnAbs, Takes: ANumber, Min: 1, Max: 1, Result: schema.KindDecimal,
		Syntax: "abs(x)", Help: "without its sign",
		Types: "a number", Nulls: anyNull, Example: "abs(-3)", Answer: "3",
	},
	{
		Name: "floor", Fn: FnFloor, Takes: ANumber, Min: 1, Max: 1, Result: schema.KindInt,
		Syntax: "floor(x)", Help: "rounded down",
		Types: "INT, or FLOAT of a FLOAT", Nulls: anyNull, Example: "floor(age / 10) * 10", Answer: "30",
	},
	{
		Name: "ceil", Fn: FnCeil, Takes: ANumber, Min: 1, Max: 1, Result: schema.KindInt,
		Syntax: "ceil(x)", Help: "rounded up",
		Types: "as floor", Nulls: anyNull, Example: "ceil(ltv)", Answer: "1235",
	},
	{
		Name: "mod", Fn: FnMod, Takes: ANumber, Min: 2, Max: 2, Result: schema.KindDecimal,
		Syntax: "mod(x, y)", Help: "the remainder, also written x % y",
		Types: "a number with the sign of x", Nulls: "null if y is 0", Example: "mod(age, 10)", Answer: "4",
	},
	{
		Name: "sqrt", Fn: FnSqrt, Takes: ANumber, Min: 1, Max: 1, Result: schema.KindFloat,
		Syntax: "sqrt(x)", Help: "square root",
		Types: "FLOAT", Nulls: "null below 0", Example: "sqrt(age + 2)", Answer: "6",
	},
	{
		Name: "power", Fn: FnPower, Takes: ANumber, Min: 2, Max: 2, Result: schema.KindFloat,
		Syntax: "power(x, y)", Help: "x to the power of y",
		Types: "FLOAT", Nulls: "null if there is no such number", Example: "power(age, 2)", Answer: "1156",
	},
	{
		Name: "ln", Fn: FnLn, Takes: ANumber, Min: 1, Max: 1, Result: schema.KindFloat,
		Syntax: "ln(x)", Help: "natural logarithm",
		Types: "FLOAT", Nulls: "null up to 0", Example: "round(ln(age), 2)", Answer: "3.53",
	},
	{
		Name: "exp", Fn: FnExp, Takes: ANumber, Min: 1, Max: 1, Result: schema.KindFloat,
		Syntax: "exp(x)", Help: "e to the power of x",
		Types: "FLOAT", Nulls: anyNull, Example: "exp(0)", Answer: "1",
	},
	{
		Name: "p_value", Fn: FnPValue, Takes: ANumber, Min: 1, Max: 1, Result: schema.KindFloat,
		Syntax: "p_value(z)", Help: "how often chance gives such a z",
		Types: "FLOAT, two-sided, by the normal distribution", Nulls: anyNull, Example: "round(p_value(1.96), 3)", Answer: "0.05",
	},
	{
		Name: "nullif", Class: OwnBinding,
		Syntax: "nullif(a, b)", Help: "a, or null if it equals b",
		Types: "a's", Nulls: "null if a is, or equals b", Example: "nullif(age, 34)", Answer: "NULL",
	},
	{
		Name: "least", Fn: FnLeast, Takes: AnyValues, Min: 1, Max: ManyArguments,
		Syntax: "least(a, b, …)", Usage: "least(a, b)", Help: "the smallest",
		Types: "as coalesce", Nulls: "null if all are", Example: "least(age, 40)", Answer: "34",
	},
	{
		Name: "greatest", Fn: FnGreatest, Takes: AnyValues, Min: 1, Max: ManyArguments,
		Syntax: "greatest(a, b, …)", Usage: "greatest(a, b)", Help: "the largest",
		Types: "as coalesce", Nulls: "null if all are", Example: "greatest(age, 40)", Answer: "40",
	},
	{
		Name: "size", Fn: FnSize, Takes: ASet, Min: 1, Max: 1, Result: schema.KindInt,
		Syntax: "size(set)", Usage: "size(tags)", Help: "how many values",
		Types: "INT", Nulls: anyNull, Example: "size(tags)", Answer: "2",
	},
	{
		Name: "version", Class: OwnBinding, Fn: FnVersion,
		Syntax: "version(text)", Help: "compares 2.10 as later than 2.9",
		Types: "compares numbers with points; only in comparisons", Nulls: "unknown if it is no version", Example: "version(app) < version('2.10')", Answer: "true",
	},
	{
		Name: "distance_km", Fn: FnDistanceKM, Takes: ANumber, Min: 4, Max: 4, Result: schema.KindFloat,
		Syntax: "distance_km(lat, lon, lat, lon)", Usage: "distance_km(lat, lon, 52.23, 21.01)", Help: "along the earth's surface",
		Types: "FLOAT", Nulls: anyNull, Example: "distance_km(lat, lon, 52.23, 21.01) < 1", Answer: "true",
	},
	{
		Name: "bucket", Fn: FnBucket, Takes: ASalt, Min: 1, Max: 1, Result: schema.KindInt,
		Syntax: "bucket('name')", Usage: "bucket('experiment-42')", Help: "0 to 9999, the same for ever: sampling",
		Types: "INT from 0 to 9999, the same for ever", Nulls: noNull, Example: "bucket('experiment-42') >= 0", Answer: "true",
	},
	{
		Name: "ntile", Class: OwnSyntax, Result: schema.KindInt,
		Syntax: "ntile(4, x [DESC] [AMONG condition])", Help: "1 to n: in which of n equal parts of the contacts",
	},
	{
		Name: "population", Class: OwnSyntax,
		Syntax: "POPULATION(avg, x [AMONG condition])", Help: "over all contacts",
	},
	{
		Name: "anniversary", Class: OwnBinding, Result: schema.KindDate,
		Syntax: "ANNIVERSARY(d)", Short: "anniversary(birthday)", Help: "every yearly return: = and windows",
		Types: "DATE or TIMESTAMP; only before = and windows", Nulls: "unknown if d is null", Example: "ANNIVERSARY(birthday) = '2026-04-05'", Answer: "true",
	},
	{
		Name: "local_hour", Fn: FnLocalHour, Takes: AText, Min: 1, Max: 1, Result: schema.KindInt,
		Syntax: "local_hour(zone)", Short: "local_hour(timezone)", Usage: "local_hour(timezone) = 9", Help: "0 to 23 in the contact's time zone",
		Types: "INT", Nulls: "null if the text names no zone", Example: "local_hour(timezone)", Answer: "14",
	},
	{
		Name: "try_cast", Class: OwnSyntax,
		Syntax: "TRY_CAST(x AS type)", Help: "null where it does not fit",
	},
	{
		Name: "cast", Class: OwnSyntax,
		Syntax: "CAST(x AS type)", Help: "an error where it does not fit",
	},
	{
		Name: "unnest", Class: OwnSyntax, Result: schema.KindText,
		Syntax: "unnest(set)", Help: "in GROUP BY: each value of a SET",
	},
	{Name: "product_rest", Class: Unlisted, Fn: FnProductRest},
	{Name: "named", Class: Unlisted, Fn: FnNamed},
	{Name: "returns", Class: Unlisted, Fn: FnReturns},
	{Name: "row_number", Class: Unlisted, Fn: FnRowNumber},
}, formulas...)

// fnText has the name of each Fn.
var fnText = func() (names [fnCount]string) {
	for _, f := range Functions {
		if f.Fn != 0 || f.Takes != NoArgument {
			names[f.Fn] = f.Name
		}
	}
	return names
}()
