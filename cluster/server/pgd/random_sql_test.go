package pgd

import (
	"fmt"
	"math/rand/v2"
	"regexp"
	"strings"
	"time"
)

// A grammar of random SQL. {name} stands for one of the texts of that name, and $name for the same text throughout a statement. Every
// statement has one right answer: its order is total, and rounded digits (those of a quotient, a root, a sum of floats) are only shown.
// The first text of each rule ends the recursion.
var sqlRules = map[string][]string{
	"int": {"{intLeaf}", "{intLeaf}", "({int} + {int})", "({int} - {int})", "({int} * {small})", "({int} / {divisor})", "({int} % {divisor})",
		"({int} / nullif({int}, 0))", "abs({int})", "(- {int})", "length({text})", "({date} - {date})", "({num})::int", "({float})::bigint",
		"CAST({int} AS integer)", "({bool})::int", "strpos({text}, {word})", "position({word} IN {text})", "coalesce({int}, {int})",
		"greatest({int}, {int})", "least({int}, {int}, {int})", "nullif({int}, {small})", "CASE WHEN {bool} THEN {int} ELSE {int} END",
		"CASE WHEN {bool} THEN 1 ELSE 0 END", "CASE {int} WHEN 1 THEN 10 WHEN 2 THEN {int} END", "extract({field} FROM {time})::int",
		"ascii({text})", "octet_length({text})", "width_bucket({num}, {small}, 45, 7)", "width_bucket({int}, 50, 0, 5)", "width_bucket({floatColumn}, -2, 20, 11)"},
	"intLeaf": {"{intColumn}", "{intColumn}", "{small}"},
	"small":   {"1", "2", "3", "5", "10", "0", "(-2)"},
	"divisor": {"2", "3", "7", "10", "(-4)"},
	"num": {"{numLeaf}", "{numLeaf}", "({num} + {num})", "({num} - {int})", "({num} * {int})", "({int} * 1.5)", "round({num})", "round({num}, 1)",
		"round({int}, 2)", "round({quotient}, 2)", "floor({num})", "ceil({num})", "trunc({num})", "trunc({num}, 1)", "sign({num})", "abs({num})",
		"({num} % 3)", "({int})::numeric", "({num})::numeric(12, 1)", "({num})::decimal(12)", "round(({float})::numeric, 1)",
		"extract({field} FROM {time})", "extract({dayField} FROM {date})", "extract(epoch FROM {date})", "extract({partOfAge} FROM age({time}, {time}))",
		"extract({partOfInterval} FROM {time} - {time})", "coalesce({num}, {int})", "greatest({num}, {num})", "CASE WHEN {bool} THEN {num} ELSE {int} END",
		"div({num}, {divisor})"},
	"numLeaf":  {"{numColumn}", "{numColumn}", "2.5", "0.1", "19.99", "1e2", ".5"},
	"quotient": {"({num} / {divisor})", "({int} / 7.0)", "({num} / nullif({int}, 0))", "extract(epoch FROM {interval})", "extract(epoch FROM {time})"},
	"float": {"{floatColumn}", "{floatColumn}", "({float} + {num})", "({float} * {int})", "({float} / {divisor})", "round({float})", "floor({float})",
		"ceil({int})", "round({int})", "trunc({float})", "sign({float})", "({int})::float", "({num})::double precision", "date_part('{field}', {time})",
		"coalesce({float}, {num})", "least({float}, {int})", "CASE WHEN {bool} THEN {float} ELSE {num} END"},
	"rounded": {"{quotient}", "{quotient}", "sqrt(abs({number}))", "ln(abs({number}) + 1)", "log(abs({number}) + 1)", "power({int}, 2)", "power({num}, 2)",
		"exp({int} % 5)", "({float})::numeric", "{int} ^ 2", "2 * {num} ^ 2", "log(2, abs({num}) + 1)", "pi() * {number}"},
	"number": {"{int}", "{num}", "{float}"},
	"text": {"{textLeaf}", "{textLeaf}", "({text} || {text})", "({text} || {int})", "({text} || '-' || {printable})", "concat({text}, {printable})",
		"concat_ws(', ', {text}, {text})", "({printable})::text", "CAST({text} AS varchar(3))", "lower({text})", "upper({text})", "initcap({text})",
		"trim({text})", "trim(both 'a' from {text})", "ltrim({text})", "rtrim({text}, 'e ')", "left({text}, {int}::int % 6)", "right({text}, {small})",
		"substring({text}, {small})", "substring({text} FROM {small} FOR 3)", "substr({text}, {int}::int % 5, 2)", "replace({text}, {word}, 'x')",
		"split_part({text}, {word}, {position})", "lpad({text}, {small}, '0-')", "rpad({text}, 6)", "reverse({text})", "repeat({text}, 2)",
		"translate({text}, 'aeé', 'E')", "regexp_replace({text}, {regexp}, '<\\&>')", "regexp_replace({text}, {regexp}, '', 'gi')",
		"to_char({time}, {format})", "to_char({date}, {format})", "coalesce({text}, {word})", "nullif({text}, {word})", "greatest({text}, {text})",
		"CASE WHEN {bool} THEN {text} ELSE {word} END", "md5({text})", "chr(abs({int})::int % 200 + 33)", "substring({text} FROM {regexp})",
		"format('%s, %s%%', {text}, {printable})",
		"substring({text} FROM '@(\\w)')", "to_char({num}, {numberFormat})", "to_char({int} * 100, {numberFormat})", "to_char({num} / 100, {numberFormat})"},
	"numberFormat": {"'999'", "'FM999'", "'9,999.99'", "'FM9,999.99'", "'FM990.0'", "'990.00%'", "'FM$999,990.00'", "'0000'", "'9G099D9'", "'FM9.909'", "'$9.9'"},
	"textLeaf":     {"{textColumn}", "{textColumn}", "{word}::text"},
	"printable":    {"{int}", "{numColumn}", "round({num}, 2)", "{floatColumn}", "({bool})", "{date}", "{time}"},
	"word":         {"'e'", "'pro'", "'a'", "'@'", "''", "' '", "'É'"},
	"position":     {"1", "2", "-1"},
	"regexp":       {"'e'", "'[aeiou]+'", "'^.'", `'\d+'`, `'\w\w'`, "'a|an'", "'[[:upper:]]'", "'.$'"},
	"pattern":      {"'%e%'", `'test\_%'`, "'test_%'", `'%\%%'`, "'_r%'", "'%!_%' ESCAPE '!'", `'%\\%'`, "'%' || 'É' || '%'"},
	"format":       {"'YYYY-MM'", "'YYYY-MM-DD HH24:MI:SS'", "'Dy, DD Mon YY'", "'FMMonth FMDD'", `'IYYY-"W"IW-ID'`, "'Day HH12:MI AM'", "'DDD Q D WW MS'"},
	"bool": {"{intColumn} > {small}", "{number} {compare} {number}", "{floatColumn} {compare} {numLeaf}", "{floatColumn} IN (0.7, 0.1, 2.5)",
		"{float} BETWEEN 0.1 AND 0.7", "{text} {compare} {text}", "{time} {compare} {time}", "{date} {compare} {time}", "{time} {compare} {instant}",
		"{date} BETWEEN '2025-03-01' AND '2025-10-26'", "{interval} {compare} INTERVAL {fixedLength}", "{text} {like} {pattern}", "{text} ~ {regexp}",
		"{text} ILIKE ANY (ARRAY['%E%', {word}])", "{text} NOT LIKE ALL ('{%e,t%}')",
		"{text} !~* {regexp}", "({any}) IS NULL", "({any}) IS NOT NULL", "{int} IS DISTINCT FROM {int}", "{int} IN (1, 2, {int})", "{int} NOT IN (1, NULL)",
		"{text} = ANY('{pro,free}')", "{int} <> ALL('{1,2}'::int[])", "{int} = ANY(ARRAY[1, 20])", "NOT ({bool})", "({bool}) IS NOT TRUE", "{boolColumn}",
		"({bool} AND {bool})", "({bool} OR {bool} AND {bool})", "({bool} AND {bool} OR {bool})", "({intColumn} <> 0 AND 100 / {intColumn} > 4)",
		"{text} {like} '%' || {textColumn} || '%'", "{text} {like} {textColumn}", "{textColumn} !~~* '%E%'", "({bool}) IS UNKNOWN"},
	"compare": {"=", "<>", "<", "<=", ">", ">="},
	"like":    {"LIKE", "NOT LIKE", "ILIKE"},
	"date": {"{dateLeaf}", "{dateLeaf}", "({time})::date", "date({time})", "to_date(to_char({date}, 'DD.MM.YYYY'), 'DD.MM.YYYY')",
		"({date} + ({int} % 400)::int)", "({date} - 7)", "coalesce({date}, {date})",
		"least({date}, {date})", "make_date(2025, 3, abs({int})::int % 28 + 1)"},
	"dateLeaf": {"{dateColumn}", "DATE '2025-03-30'", "'2024-02-29'::date", "to_date('2025-10-26', 'YYYY-MM-DD')"},
	"time":     {"{zoned}", "{zoned}", "{local}"},
	"zoned": {"{timeColumn}", "{timeColumn}", "TIMESTAMP WITH TIME ZONE {instant}", "({zoned} + {written})", "({zoned} - {written})", "({written} + {zoned})",
		"date_bin('90 minutes', {zoned}, {instant})", "({zoned} + make_interval(0, 1, hours => 2, days => ({int} % 9)::int))",
		"({zoned} + ({zoned} - {zoned}))", "date_trunc('{unit}', {zoned})", "date_trunc('{unit}', {date})", "({date})::timestamptz", "({local})::timestamptz",
		"({local} AT TIME ZONE {zone})", "coalesce({zoned}, {time})", "greatest({zoned}, {date})", "date_trunc('{longUnit}', {zoned}, {zone})",
		"({zoned} + ({intColumn} || ' days')::interval)", "to_timestamp(1743292800 + {int} * 3600)",
		"(date_trunc('day', {zoned}) - extract(dow FROM {timeColumn}) * INTERVAL '1 day')"},
	"local": {"({timeColumn})::timestamp", "TIMESTAMP '2025-10-26 02:30'", "({date} + {written})", "({local} - {written})", "({date})::timestamp",
		"CAST({zoned} AS timestamp without time zone)", "date_trunc('{unit}', {local})", "({zoned} AT TIME ZONE {zone})", "coalesce({local}, {date})"},
	"instant":        {"'2025-03-30'", "'2025-10-26 02:30'", "'2025-03-30 02:30'", "'2025-04-01 00:30:00+02'", "'2025-11-02 01:30:00'"},
	"zone":           {"'UTC'", "'Asia/Kolkata'", "'America/New_York'"},
	"unit":           {"day", "week", "month", "quarter", "year", "hour", "minute"},
	"longUnit":       {"day", "week", "month", "quarter", "year"},
	"field":          {"{dayField}", "{dayField}", "hour", "minute"},
	"dayField":       {"year", "quarter", "month", "week", "day", "dow", "isodow", "doy", "isoyear"},
	"partOfAge":      {"year", "month", "day"},
	"partOfInterval": {"day", "hour", "minute"},
	"written": {"INTERVAL {length}", "INTERVAL {length}", "{length}::interval", "INTERVAL '2' DAY", "({int} % 50) * INTERVAL {length}",
		"INTERVAL {fixedLength} * 1.5", "(- INTERVAL {length})"},
	"length":      {"{fixedLength}", "{fixedLength}", "'1 month'", "'1 year 2 mons'", "'-1 month 3 days'"},
	"fixedLength": {"'1 day'", "'-1 day'", "'1 week'", "'24 hours'", "'90 minutes'", "'1 day 02:30'", "'1.5 days'", "'3 days ago'"},
	"interval":    {"({time} - {time})", "({zoned} - {date})", "({interval} + INTERVAL {fixedLength})", "({interval} * 2)"},
	"any":         {"{int}", "{num}", "{float}", "{text}", "{bool}", "{date}", "{zoned}", "{local}", "{interval}"},
	"shown":       {"{any}", "{any}", "{any}", "{rounded}"},
	"key":         {"{int}", "{num}", "{text}", "{textColumn}", "({bool})", "{date}", "date_trunc('{unit}', {time})"},
	"sortable":    {"{int}", "{num}", "{float}", "{text}", "{date}", "{time}", "{interval}"},
	"direction":   {"", " DESC", " DESC", " ASC NULLS FIRST", " DESC NULLS LAST"},
	"exactTotal": {"count(*)", "count({any})", "count(DISTINCT {key})", "sum(DISTINCT {int})", "round(avg(DISTINCT {num}), 3)",
		"sum({int})", "sum({num})", "min({sortable})", "max({sortable})",
		"count(*) FILTER (WHERE {bool})", "sum({int}) FILTER (WHERE {bool})", "(max({date}) - min({date}))", "bool_or({bool})", "bool_and({bool})",
		"percentile_disc(0.5) WITHIN GROUP (ORDER BY {number})"},
	"total": {"{exactTotal}", "{exactTotal}", "{exactTotal}", "avg({number})", "sum({float})", "sum({quotient})", "avg({quotient})", "stddev({number})",
		"stddev_pop({number})", "variance({number})", "var_pop({int})", "sum({int}) / count(*)", "round(avg({num}), 2)", "sum({interval})", "avg({interval})",
		"100 * sum(CASE WHEN {bool} THEN 1 ELSE 0 END) / count(*)", "100.0 * count({any}) / count(*)", "coalesce(sum({num}), 0)",
		"percentile_cont(0.5) WITHIN GROUP (ORDER BY {number})", "extract(day FROM max({zoned}) - min({zoned}))"},
	"measure": {"count(*)", "sum({int})", "max({num})"},
	"window": {"rank() OVER (ORDER BY {measure}{direction})", "dense_rank() OVER (ORDER BY {measure}{direction})",
		"row_number() OVER (ORDER BY {measure}{direction}, $key)", "ntile(3) OVER (ORDER BY {measure}{direction}, $key)", "sum({measure}) OVER ()",
		"sum({measure}) OVER (ORDER BY $key{direction})", "avg({measure}) OVER (ORDER BY $key ROWS BETWEEN 2 PRECEDING AND CURRENT ROW)",
		"lag({measure}) OVER (ORDER BY $key{direction})", "lead({measure}, 2) OVER (ORDER BY $key)", "first_value($key) OVER (ORDER BY {measure}{direction}, $key)",
		"percent_rank() OVER (ORDER BY {measure}{direction})", "cume_dist() OVER (ORDER BY {measure})", "{measure} / nullif(sum({measure}) OVER (), 0)",
		"last_value({measure}) OVER (ORDER BY $key{frame})", "stddev({measure}) OVER (ORDER BY $key{frame})"},
	"rowWindow": {"row_number() OVER ({partition}ORDER BY {rowOrder})", "rank() OVER ({partition}ORDER BY {sortable}{direction})",
		"dense_rank() OVER ({partition}ORDER BY {sortable}{direction})", "ntile(4) OVER ({partition}ORDER BY {rowOrder})",
		"percent_rank() OVER ({partition}ORDER BY {sortable}{direction})", "cume_dist() OVER ({partition}ORDER BY {sortable})",
		"{shift}({any}) OVER ({partition}ORDER BY {rowOrder})", "{shift}({int}, 2, 0) OVER (ORDER BY {rowOrder})",
		"{timeColumn} - lag({timeColumn}) OVER ({partition}ORDER BY {timeColumn}, {rowKey})",
		"first_value({any}) OVER ({partition}ORDER BY {rowOrder})", "last_value({any}) OVER ({partition}ORDER BY {rowOrder}{frame})",
		"nth_value({any}, 2) OVER ({partition}ORDER BY {rowOrder}{frame})", "first_value({int}) OVER (ORDER BY {rowOrder}{frame})",
		"{running} OVER (PARTITION BY {key})", "{running} OVER ()", "{running} OVER ({partition}ORDER BY {sortable}{direction})",
		"{running} OVER ({partition}ORDER BY {rowOrder}{frame})", "{running} OVER ({partition}ORDER BY {rowOrder}{frame})",
		"{int} / nullif(sum({int}) OVER (PARTITION BY {textColumn}), 0)", "{int} / count(*) OVER (PARTITION BY {textColumn})"},
	"running": {"count(*)", "count({any})", "sum({int})", "sum({num})", "avg({number})", "min({sortable})", "max({sortable})",
		"count(*) FILTER (WHERE {bool})", "sum({num}) FILTER (WHERE {bool})", "stddev({number})", "stddev_pop({num})", "variance({number})"},
	"shift":     {"lag", "lead"},
	"partition": {"", "PARTITION BY {textColumn} ", "PARTITION BY {key} "},
	"rowOrder":  {"{rowKey}", "{sortable}{direction}, {rowKey}"},
	"frame": {"", " ROWS BETWEEN 2 PRECEDING AND CURRENT ROW", " ROWS BETWEEN 1 PRECEDING AND 1 FOLLOWING", " ROWS UNBOUNDED PRECEDING",
		" ROWS BETWEEN UNBOUNDED PRECEDING AND UNBOUNDED FOLLOWING", " ROWS BETWEEN UNBOUNDED PRECEDING AND 1 PRECEDING",
		" ROWS BETWEEN 3 PRECEDING AND 2 PRECEDING", " ROWS BETWEEN 1 FOLLOWING AND UNBOUNDED FOLLOWING", " RANGE BETWEEN UNBOUNDED PRECEDING AND UNBOUNDED FOLLOWING"},
	"join": {"JOIN", "INNER JOIN", "LEFT JOIN", "LEFT OUTER JOIN", "RIGHT JOIN", "FULL JOIN"},
	"equalKeys": {"b.amount = c.age", "b.due = c.born", "b.amount = c.ltv", "b.weight = c.score", "b.price = c.score", "b.time::date = c.born", "b.time = c.born",
		"b.amount / 10 = c.age / 10", "date_trunc('day', b.time) = date_trunc('day', c.seen)", "b.gift = c.vip AND b.contact = c.id", "lower(c.plan) = b.sku || 'ro'"},
	"andAlso":     {"", "", " AND {bool}"},
	"setOperator": {"UNION ALL", "UNION", "UNION", "INTERSECT", "EXCEPT", "EXCEPT ALL", "INTERSECT ALL"},
	"in":          {"IN", "IN", "NOT IN"},
	"exists":      {"EXISTS", "NOT EXISTS"},
	"where":       {"", " WHERE {bool}", " WHERE {bool}"},
}

var sqlPlaceholder = regexp.MustCompile(`\{[a-zA-Z]+\}|\$[a-z]+`)

// sqlWriter writes one random statement.
type sqlWriter struct {
	*rand.Rand
	rules map[string][]string
	table sqlTable
	kept  map[string]string
}

func randomSQL(r *rand.Rand) (kind, text string) { return randomOf(r, sqlForms) }

func randomOf(r *rand.Rand, forms []sqlForm) (kind, text string) {
	return randomOfRules(r, sqlRules, forms)
}

func randomOfRules(r *rand.Rand, rules map[string][]string, forms []sqlForm) (kind, text string) {
	form := oneOf(r, forms)
	w := sqlWriter{r, rules, oneOf(r, form.tables), map[string]string{}}
	return form.kind, w.expand(oneOf(r, form.texts), 3+r.IntN(3))
}

func oneOf[T any](r *rand.Rand, choices []T) T { return choices[r.IntN(len(choices))] }

func (w sqlWriter) expand(text string, depth int) string {
	return sqlPlaceholder.ReplaceAllStringFunc(text, func(placeholder string) string {
		name := strings.Trim(placeholder, "{}$")
		switch {
		case placeholder[0] == '$' && w.kept[name] == "":
			w.kept[name] = w.withColumn(name, depth)
			return w.kept[name]
		case placeholder[0] == '$':
			return w.kept[name]
		case name == "from":
			return w.expand(w.table.from, 2)
		case name == "rowKey":
			return w.table.rowKey
		case w.table.columns[name] != nil:
			return oneOf(w.Rand, w.table.columns[name])
		case name == "key" || name == "sortable":
			return w.withColumn(name, depth)
		}
		return w.choose(name, depth)
	})
}

func (w sqlWriter) choose(name string, depth int) string {
	text := oneOf(w.Rand, w.rules[name])
	if depth <= 0 && strings.Contains(text, "{") {
		text = w.rules[name][0]
	}
	return w.expand(text, depth-1)
}

// withColumn returns an expression that reads a column, since a number by itself would be the position of one.
func (w sqlWriter) withColumn(name string, depth int) string {
	for {
		text := w.choose(name, depth)
		for _, columns := range w.table.columns {
			if strings.Contains(text, columns[0]) {
				return text
			}
		}
	}
}

// sqlColumn is a column of the tables, with its types in both databases and a random value.
type sqlColumn struct {
	name, muster, postgres string
	value                  func(*rand.Rand) string
}

func among(values ...string) func(*rand.Rand) string {
	return func(r *rand.Rand) string { return oneOf(r, values) }
}

func randomInt(r *rand.Rand) string { return fmt.Sprint(r.IntN(60) - 8) }
func randomDecimal(r *rand.Rand) string {
	return fmt.Sprintf("%.2f", float64(r.IntN(400)-40)*0.25+float64(r.IntN(2))*0.01)
}
func randomDay(r *rand.Rand) string { return randomTime(r)[:len("2025-01-01")] }

// randomTime is mostly near a change of the clocks in Europe or America, or near the end of a month.
func randomTime(r *rand.Rand) string {
	day, _ := time.Parse(time.DateOnly, oneOf(r, []string{"2025-03-30", "2025-10-26", "2025-03-09", "2025-11-02", "2024-02-29", "2024-12-31", "2025-01-31"}))
	halfHours := oneOf(r, []int{r.IntN(16) - 2, r.IntN(200) - 100, r.IntN(3000) - 1500})
	rest := oneOf(r, []time.Duration{0, 0, 59 * time.Second, 61250 * time.Millisecond})
	return day.Add(time.Duration(halfHours)*30*time.Minute + rest).Format("2006-01-02 15:04:05.000Z")
}

var (
	randomFloat    = among("0.7", "0.1", "2.5", "3.5", "-1.5", "0.29", "19.99", "1234.5678", "3")
	contactColumns = []sqlColumn{
		{"age", "INT", "bigint", randomInt}, {"ltv", "DECIMAL(2)", "numeric(18, 2)", randomDecimal}, {"score", "FLOAT", "float8", randomFloat},
		{"email", "TEXT", "text", among("test_1@x.example", "testa@x.example", "Émile Zola@y.example", " anna@z ", `100%\o`, "two\nlines")},
		{"plan", "TEXT", "text", among("pro", "free", "Pro", "é")}, {"vip", "BOOL", "bool", among("true", "false")},
		{"born", "DATE", "date", randomDay}, {"seen", "TIMESTAMP", "timestamptz", randomTime},
	}
	eventColumns = []sqlColumn{
		{"amount", "INT", "bigint", randomInt}, {"price", "DECIMAL(2)", "numeric(18, 2)", randomDecimal}, {"weight", "FLOAT", "float8", randomFloat},
		{"sku", "TEXT", "text", among("p", "q", "banana", "A-17", "a b\t")}, {"gift", "BOOL", "bool", among("true", "false")}, {"due", "DATE", "date", randomDay},
	}
	visitColumns = []sqlColumn{{"pages", "INT", "bigint", randomInt}, {"page", "TEXT", "text", among("p", "/", "/cart")}}
)

// products are the rows of a look-up: its key, a category and a cost. Some that were bought have no row, and one was never bought.
var products = [][3]string{{"'p'", "'shoes'", "10"}, {"'q'", "'shoes'", "NULL"}, {"'banana'", "'food'", "3"}, {"'unsold'", "NULL", "7"}}

// randomRows returns the tables as CSV with a header. A sixth of the values are null, and some contacts have no events.
func randomRows(r *rand.Rand) (contacts, events, visits string) {
	const contactCount, eventCount, visitCount = 30, 90, 40
	cells := func(columns []sqlColumn, header bool) (line string) {
		for _, c := range columns {
			switch line += ","; {
			case header:
				line += c.name
			case r.IntN(6) > 0:
				line += `"` + c.value(r) + `"`
			}
		}
		return line + "\n"
	}
	contacts, events = "id"+cells(contactColumns, true), "contact,time,n"+cells(eventColumns, true)
	for i := range contactCount {
		contacts += fmt.Sprintf("c%d", i) + cells(contactColumns, false)
	}
	for n := range eventCount {
		events += fmt.Sprintf("c%d,%s,%d", r.IntN(contactCount-5), randomTime(r), n) + cells(eventColumns, false)
	}
	visits = "contact,time,n" + cells(visitColumns, true)
	for n := range visitCount {
		visits += fmt.Sprintf("c%d,%s,%d", 3+r.IntN(contactCount-5), randomTime(r), n) + cells(visitColumns, false)
	}
	return contacts, events, visits
}
