package pgd

import (
	"regexp"
	"slices"
	"strings"
	"sync"
)

// The statements for both peers are those of sqlRules and sqlForms, with the changes of this file.

var (
	// meantOtherwise matches the texts whose meaning Muster's dialect keeps on purpose: the names of types, and a day of a duration, which
	// has 24 hours. The peers themselves differ in the division of integers and in the order of NULLs.
	meantOtherwise = regexp.MustCompile(`::timestamp\b|^TIMESTAMP '|without time zone|::decimal\(12\)|\{zoned\} \+ \(\{zoned\} - `)
	// lackedByDuckDB matches the texts at which DuckDB always fails. They would only keep the rest of a statement from being compared.
	lackedByDuckDB = regexp.MustCompile(`\b(to_char|to_date|initcap|width_bucket|div|date_bin|make_interval|octet_length)\(|LIKE A(NY|LL)|'\{[a-z%1]\w*,|!~\*|` +
		`FROM (\{regexp\}|'@)|'\{longUnit\}', \{zoned\}, `)
)

// unlikeFunctions are names that both peers have, with the reason why no statement calls them.
var unlikeFunctions = map[string]string{
	"now":            "its value changes",
	"version":        "in the peers it names the program",
	"unnest":         "Muster's takes a SET, which the peers lack",
	"array_length":   "the same",
	"regexp_matches": "it returns arrays in PostgreSQL, and a truth in DuckDB",
	"like_escape":    "the same, with a text in PostgreSQL",
	"octet_length":   "DuckDB's takes no text",
	"sha256":         "PostgreSQL's takes no text",
}

// moreForPeers has the functions and spellings that sqlRules lacks.
var moreForPeers = map[string][]string{
	"int":     {"mod({int}, {divisor})", "({date} - {date})", "({float})::int", "(({date} - {date}) * 2)", "(({date} - {date}) % 7)"},
	"float":   {"({float} / 1e5)", "({float} * 1e17)"},
	"rounded": {"log10(abs({number}) + 1)", "(({date} - {date}) / 7.0)"},
	"text": {"trim({text} || E'\\t')", "ltrim({text}, 'aA')", "rtrim({text})", "concat({printable}, '!')", "concat_ws('/', {printable}, {text})",
		"regexp_replace({text}, {regexp}, '-')", "regexp_replace({text}, {regexp}, '', 'g')", "({interval})::text", "({float})::text"},
	"bool": {"starts_with({text}, {word})", "{local} {compare} {local}", "{local} IN ('2025-03-30 02:30', '2025-03-09 02:30')"},
	"date": {"({date} + ({date} - {date})::int)", "({local})::date"},
	"zoned": {"(TIMESTAMP {instant} AT TIME ZONE {zone})", "(({timeColumn})::timestamp without time zone AT TIME ZONE {zone})",
		"timezone({zone}, {local})"},
	"local": {"({timeColumn} AT TIME ZONE {zone})", "({timeColumn} AT TIME ZONE {zone})", "coalesce({local}, NULL)", "greatest({local}, {local})",
		"CASE WHEN {bool} THEN {local} ELSE {local} END", "nullif({local}, {local})", "({local} + INTERVAL '1 hour')", "({local} + ({local} - {local}))"},
	"total": {"corr({int}, {num})", "stddev_samp({int})", "string_agg({text}, ', ' ORDER BY {rowKey})", "avg({date} - {date})",
		"array_to_string(array_agg({text} ORDER BY {rowKey}), '/')"},
}

var peerRules = sync.OnceValue(func() map[string][]string {
	rules := map[string][]string{}
	for name, texts := range sqlRules {
		kept := slices.DeleteFunc(slices.Clone(texts), func(text string) bool {
			return meantOtherwise.MatchString(text) || lackedByDuckDB.MatchString(text)
		})
		rules[name] = append(kept, moreForPeers[name]...)
	}
	rules["local"] = slices.Insert(rules["local"], 0, moreForPeers["local"][0]) // the first text ends the recursion
	return rules
})

// peerForms has short statements too, since one difference between the peers hides all else in a statement.
var peerForms = append(slices.Repeat([]sqlForm{{"values", singleTables, []string{
	"SELECT {shown} FROM {from} ORDER BY {rowKey} LIMIT 12",
	"SELECT {text} FROM {from} ORDER BY {rowKey} LIMIT 12",
	"SELECT {time} FROM {from} ORDER BY {rowKey} LIMIT 12",
	"SELECT {total} FROM {from}",
}}}, 4), withoutTextOfDayColumns(sqlForms)...)

// withoutTextOfDayColumns leaves out one more type: a column of date_trunc is a DATE, and so has the text of one.
func withoutTextOfDayColumns(forms []sqlForm) (out []sqlForm) {
	noDayColumn := strings.NewReplacer("{time} AS x", "coalesce({time}, NULL) AS x", "{printable} AS x", "coalesce({printable}, NULL) AS x")
	for _, form := range forms {
		form.texts = slices.Clone(form.texts)
		for i, text := range form.texts {
			form.texts[i] = noDayColumn.Replace(text)
		}
		out = append(out, form)
	}
	return out
}
