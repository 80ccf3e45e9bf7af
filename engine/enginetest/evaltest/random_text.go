package evaltest

import (
	"fmt"
	"math/rand/v2"
	"regexp"

	"github.com/musterdb/muster/storage/schema"
)

// Writer makes random expressions over Schema as text, so that the binder gives them the types that real ones have.
type Writer struct {
	Rand *rand.Rand
	// OfEvents makes them expressions of an event of the type buy.
	OfEvents bool
}

// Forms are the kinds of expression that Expression takes.
var Forms = []string{"exact", "float", "bool", "text", "time", "date", "duration"}

// Expression returns an expression of one of Forms.
func (w Writer) Expression(form string, depth int) string {
	choices := leaves[form]
	switch {
	case depth > 0 && operators[form] != nil && w.Rand.IntN(6) > 0:
		choices = operators[form]
	case w.OfEvents && properties[form] != nil && w.Rand.IntN(2) == 0:
		choices = properties[form]
	case aggregates[form] != nil && w.Rand.IntN(3) == 0 && !w.OfEvents:
		choices = aggregates[form]
	}
	text := choices[w.Rand.IntN(len(choices))]
	if w.OfEvents {
		text = attribute.ReplaceAllString(text, "contact.$0")
	}
	return hole.ReplaceAllStringFunc(text, func(name string) string {
		return w.Expression(name[1:len(name)-1], depth-1)
	})
}

var (
	hole      = regexp.MustCompile(`\{[a-z]+\}`)
	attribute = regexp.MustCompile(`^(a[0-9]+|created_at|id)$`)
)

func names(ids ...schema.AttrID) (out []string) {
	for _, id := range ids {
		out = append(out, fmt.Sprint("a", id))
	}
	return out
}

// leaves have constants that bring products and sums of small values to the edge of 64 bits, and beyond.
var leaves = map[string][]string{
	"exact": append(names(AttrSmall, AttrSmall, AttrSmall, AttrDec, AttrDec, AttrDec, AttrConst, AttrWide),
		"0", "1", "-3", "40", "0.5", "2.505", "2147483647", "106015770538560000", "92233720368547", "-9223372036854775807", "NULL",
		"size({set})", "bucket('b')"),
	"float":    append(names(AttrFloat), "TRY_CAST({exact} AS FLOAT)", "TRY_CAST({exact} AS FLOAT)", "TRY_CAST(0.1 AS FLOAT)"),
	"number":   {"{exact}", "{exact}", "{float}"},
	"bool":     append(names(AttrBool), "TRUE", "{set} HAS 'books'", "{set} IS NULL", "{key} = '3'", "{key} = {text}"),
	"text":     append(names(AttrText, AttrText, AttrText, AttrUnique, AttrNever), "id", "'books'", "''", "' 12.50 '", "'Europe/Paris'"),
	"time":     append(names(AttrTime, AttrSecs), "created_at", "now()"),
	"date":     append(names(AttrDate, AttrDate), "today()"),
	"duration": {"1d", "90m", "7ms", "({time} - {time})"},
	"set":      names(AttrSet),
	"key":      names(AttrKey),
	"op":       {"=", "<>", "<", "<=", ">", ">="},
	"unit":     {"'second'", "'minute'", "'hour'", "'day'", "'week'", "'month'", "'quarter'", "'year'"},
	"moment":   {"{time}", "{date}"},
	"events":   {"buy", "buy", "buy[qty > 3]", "buy[hour(time) >= 12 OR amount * qty > 300]"},
	"any":      {"{events}", "view", "(buy, view)"},
	"window":   {"", "", " WITHIN 30d", " WITHIN 100d", " WITHIN 20d AFTER {anchor}"},
	"anchor":   append(names(AttrTime), "first(view).time"),
	"fold":     {"min", "max", "median", "mode"},
	"end":      {"first", "last"},
}

var properties = map[string][]string{
	"exact": {"amount", "qty", "size(tags)"}, "float": {"price"}, "bool": {"ok", "tags HAS 'toys'", "ref = '2'"},
	"text": {"cat", "contact"}, "time": {"time", "at"},
}

var aggregates = map[string][]string{
	"exact": {
		"count({any}{window})", "sum({events}.amount{window})", "avg({events}.amount{window})", "avg({any}.qty{window})",
		"distinct({any}.cat{window})", "distinct({events}.amount{window})", "days({any}{window})", "share(buy[ok]{window})",
		"{fold}({events}.amount{window})", "{fold}({any}.qty{window})", "largest({any}.qty{window}, 2)", "{end}({any}{window}).qty",
	},
	"float":    {"sum({events}.price{window})", "avg({events}.price{window})", "{fold}({events}.price{window})", "{end}(buy).price"},
	"bool":     {"IN SEGMENT s0", "DID {any}{window}", "DID {any} ON AT LEAST 2 DAYS{window}", "{end}(buy{window}).ok", "mode(buy.ref) = '1'"},
	"text":     {"{fold}({any}.cat{window})", "{end}({any}{window}).cat"},
	"time":     {"{end}({any}{window}).time", "{fold}({events}.at{window})"},
	"duration": {"recency({any}{window})", "gap({any}{window})"},
}

var operators = map[string][]string{
	"exact": {
		"({exact} + {exact})", "({exact} - {exact})", "({exact} * {exact})", "({exact} / {exact})", "({exact} / {exact})", "(- {exact})",
		"abs({exact})", "round({exact})", "round({exact}, 1)", "round({exact}, -1)", "least({exact}, {exact})",
		"greatest({exact}, {exact}, {exact})", "coalesce({exact}, {exact})", "CASE WHEN {bool} THEN {exact} WHEN {bool} THEN {exact} END",
		"CASE WHEN {bool} THEN {exact} ELSE {exact} END", "TRY_CAST({exact} AS INT)", "TRY_CAST({number} AS DECIMAL(1))",
		"TRY_CAST({bool} AS INT)", "TRY_CAST({text} AS DECIMAL(2))", "({duration} / {duration})", "length({text})", "hour({moment})",
		"weekday({moment})", "day({moment})", "month({moment})", "year({moment})", "years_since({moment})", "local_hour({text})",
	},
	"float": {
		"({float} + {number})", "({number} - {float})", "({float} * {number})", "({number} / {float})", "abs({float})", "(- {float})",
		"round({float}, 2)", "least({float}, {number})", "coalesce({float}, {exact})", "distance_km({number}, {number}, 52.2, 21)",
	},
	"bool": {
		"({exact} {op} {exact})", "({exact} {op} {exact})", "({number} {op} {number})", "({text} {op} {text})", "({moment} {op} {moment})",
		"({duration} {op} {duration})", "({bool} AND {bool})", "({bool} OR {bool} OR {bool})", "(NOT {bool})", "({number} IS NULL)",
		"({text} IS NULL)", "({number} IS DISTINCT FROM {number})", "({text} IS DISTINCT FROM {text})", "({number} IN (0, 2.5, 40, NULL))",
		"({exact} IN (1, 2, 3, 4, 5, 6, 7, 8, 20, 21, 22, 23, 24, 25, 26, 27, 28.5))", "({text} IN ('books', 'toys'))",
		"({text} ILIKE '%o%s')", "(distance_km({exact}, {exact}, 40, 30) {op} 900)", "(ANNIVERSARY({moment}) WITHIN NEXT 40d)",
		"coalesce({bool}, {bool})", "(split({text}, 'o') HAS 'ks')", "(({bool}) = ({bool}))", "({number} BETWEEN 2 AND 40.5)",
	},
	"text": {
		"lower({text})", "upper({text})", "domain({text})", "trim({text})", "trim({text}, 'bs')", "substring({text}, 2, 3)", "substring({text}, -3)",
		"split({text}, 'o', 1)", "replace({text}, 'o', {text})", "concat({text}, '-', {text})", "coalesce({text}, {text})",
		"CASE WHEN {bool} THEN 'a' WHEN {bool} THEN 'b' ELSE {text} END", "regexp_replace({text}, '[aeiou]', '_', 'g')",
		"regexp_replace({text}, '[aeiou]', '_')", "regexp_extract({text}, '[aeiou](.)', 1)",
		"TRY_CAST({exact} AS TEXT)", "greatest({text}, {text})",
	},
	"time": {
		"({time} + {duration})", "({time} - {duration})", "({date} + 5h)", "({time} - 1mo)", "date_trunc({unit}, {time})",
		"TRY_CAST({date} AS TIMESTAMP)", "coalesce({time}, {time})", "least({time}, {time})", "to_timestamp({number})",
	},
	"date": {"({date} + 3d)", "({date} - 13mo)", "TRY_CAST({time} AS DATE)", "date_trunc('month', {date})", "coalesce({date}, {date})"},
	"duration": {
		"({moment} - {moment})", "({duration} + {duration})", "({duration} * {exact})", "({duration} / {exact})", "abs({duration})",
		"(- {duration})", "coalesce({duration}, {duration})",
	},
}
