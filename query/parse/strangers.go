package parse

import (
	"fmt"
	"strings"

	"github.com/alecthomas/participle/v2/lexer"

	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/lex"
)

// What people write who know another SQL, and what to write here instead.

const noJoins = "a join stands in the FROM of a SELECT; elsewhere contacts have DID purchase and sum(purchase.amount), an event has contact.country, and a table such as products is made by CREATE LOOKUP"

// strangers are words after a complete value or clause.
var strangers = map[string]string{
	"JOIN": noJoins, "INNER": noJoins, "OUTER": noJoins, "CROSS": noJoins, "NATURAL": noJoins,
	"OVER":        "OVER and its brackets stand behind a function of groups: sum(count(*)) OVER (ORDER BY country)",
	"WINDOW":      "WINDOW w AS (…) stands after HAVING",
	"TABLESAMPLE": "write WHERE bucket('sample') < 1000 for a tenth of the contacts",
	"PARTITION":   "contacts are ranked among those of one condition at a time: IN TOP 10 PERCENT BY ltv AMONG country = 'PL'",
	"PER":         "write SELECT and GROUP BY for aggregates; contacts are ranked among those of one condition at a time: … AMONG country = 'PL'",
	"FILTER":      "FILTER stands behind an aggregate over rows: count(*) FILTER (WHERE amount > 50)",
	"RLIKE":       "write MATCHES", "REGEXP": "write MATCHES", "SIMILAR": "write MATCHES",
	"COLLATE": "texts compare by their bytes; write lower(x) to ignore the case",
	"THEN":    "events that follow one another are written DID SEQUENCE (a THEN b)",
	"NEXT":    "what is to come is asked by WITHIN NEXT 7d",
}

// strangeStatements are first words of other languages' statements.
var strangeStatements = map[string]string{
	"DID":   "a condition is counted by COUNT: COUNT DID purchase WITHIN 30d",
	"NEVER": "a condition is counted by COUNT: COUNT NEVER DID purchase",
	"WHERE": "a condition is counted by COUNT: COUNT DID purchase WITHIN 30d",
	"IN":    "a condition is counted by COUNT: COUNT IN SEGMENT vip",
	"FROM":  "the columns come first: SELECT id FROM contacts",
	"DESC":  "write DESCRIBE", "ANALYZE": "write EXPLAIN ANALYZE and the statement", "LIST": "write SHOW",
	"BEGIN": "there are no transactions: each statement takes effect at once, and one that writes many rows can fail halfway", "COMMIT": "there are no transactions",
	"ROLLBACK": "there are no transactions", "TRUNCATE": "write DELETE FROM event WHERE TRUE", "REPLACE": "write UPSERT CONTACT 'id' SET …",
	"SET": "options are set when a base is created: CREATE BASE name WITH (…)",
}

// strangeSeconds are wrong words after a first word that needs a second one.
var strangeSeconds = map[string]string{
	"SHOW TABLES": "write SHOW EVENTS, and DESCRIBE contacts for the attributes", "SHOW CONTACTS": "write SELECT * FROM contacts LIMIT 10",
	"SHOW COLUMNS": "write SHOW ATTRIBUTES, or DESCRIBE and the name of an event", "SHOW DATABASES": "write SHOW BASES",
	"SHOW PROCESSLIST": "write SHOW QUERIES", "SHOW SEGMENT": "write DESCRIBE SEGMENT name, or SHOW SEGMENTS",
	"CREATE TABLE":        "write CREATE EVENT name (property type, …) for what contacts do, CREATE LOOKUP name (column type, …) KEY sku for products and the like, or CREATE ATTRIBUTE name type",
	"CREATE MATERIALIZED": "a view holds no data: write CREATE VIEW, or CREATE STATIC SEGMENT name AS condition REFRESH EVERY 1h", //nolint:misspell // a keyword of SQL
	"SHOW VIEW":           "write DESCRIBE VIEW name, or SHOW VIEWS", "CREATE DATABASE": "write CREATE BASE name",
	"CREATE INDEX": "there are no indexes to create: every attribute can be asked", "CREATE UNIQUE": "there are no indexes to create: every attribute can be asked",
	"CREATE COLUMN": "write CREATE ATTRIBUTE name type", "ALTER TABLE": "write CREATE ATTRIBUTE name type, DROP ATTRIBUTE name or ALTER EVENT name …",
	"DROP TABLE": "write DROP EVENT name", "DROP COLUMN": "write DROP ATTRIBUTE name",
	"DROP LIVE": "write DROP SEGMENT name", "DROP STATIC": "write DROP SEGMENT name",
	"DROP DATABASE": "write DROP BASE name", "DELETE CONTACTS": "write DELETE CONTACT 'id'",
	"CREATE COHORT": "write CREATE SEGMENT name AS condition", "SHOW WATERFALL": "write DESCRIBE WATERFALL name, or SHOW WATERFALLS",
	"SHOW LIST": "write DESCRIBE LIST name, or SHOW LISTS", "UPSERT LIST": "write ALTER LIST name ADD 'value', …", "DELETE LIST": "write DROP LIST name",
	"SHOW OBJECT": "write DESCRIBE OBJECT name, or SHOW OBJECTS", "SHOW LOOKUP": "write DESCRIBE LOOKUP name, or SHOW LOOKUPS", "ALTER WATERFALL": "write CREATE OR REPLACE WATERFALL name AS …",
	"MERGE INTO": "write UPSERT CONTACT 'id' SET …; two contacts become one by MERGE CONTACT 'id' INTO 'id'", "MERGE CONTACTS": "write MERGE CONTACT 'id' INTO 'id'",
	"WATCH ALL":      "write WATCH SEGMENTS",
	"ALTER DATABASE": "write ALTER BASE name WITH (…)",
	"DELETE SEGMENT": "write DROP SEGMENT name", "DELETE EVENT": "write DROP EVENT name, or DELETE FROM name WHERE … for some of its events",
}

const dialectHint = "this protocol has no session that could keep a dialect: " + diag.SettingDialect

// namesDialectSetting says whether the next tokens are like SET [SESSION] muster.dialect, which is run by whoever has the session.
func namesDialectSetting(p *parser) bool {
	const longestForm = 5
	for i := range longestForm {
		if isWord(p.ahead(i), "DIALECT") {
			return true
		}
	}
	return false
}

// wrongSecond reports a second word that makes no statement. The first has been passed over.
func wrongSecond(p *parser, first string, seconds []string) error {
	f := p.expected(oneOf(seconds) + " after " + first)
	if first == "SHOW" && namesDialectSetting(p) {
		return f.hint("%s", dialectHint)
	}
	if hint := strangeSeconds[first+" "+strings.ToUpper(p.tok.Value)]; hint != "" {
		return f.hint("%s", hint)
	}
	switch {
	case first == "WATCH" && p.nameHere():
		return f.hint("write WATCH SEGMENT and the names of live segments, which SHOW SEGMENTS lists")
	case first == "ROTATE":
		return f.hint("write ROTATE SECRET OF TRIGGER name")
	case first == "RESEND":
		return f.hint("write RESEND PARKED OF TRIGGER name; RESUME TRIGGER name FROM 'position' sends again what was delivered")
	case first == "MERGE" && p.tok.Type == tokText:
		return f.hint("write MERGE CONTACT %s INTO 'id'", shorten(p.tok.Value, maxShown))
	case first == "DELETE" && p.tok.Type == tokText:
		return f.hint("write DELETE CONTACT %s", shorten(p.tok.Value, maxShown))
	case first == "DELETE" && wordOf(p.ahead(1)) == lex.Where:
		return f.hint("write DELETE FROM %s WHERE …", shorten(p.tok.Value, maxShown))
	}
	return f.suggest(seconds...)
}

// countHints are what people write after COUNT's condition.
var countHints = map[string]string{
	"GROUP":  "COUNT gives one number: write SELECT country, count(*) FROM contacts WHERE … GROUP BY country",
	"HAVING": "COUNT gives one number: write SELECT country, count(*) FROM contacts GROUP BY country HAVING count(*) > 10",
	"FROM":   "COUNT takes the condition directly: COUNT country = 'PL'; or write SELECT count(*) FROM contacts",
	"BY":     "COUNT gives one number: write SELECT country, count(*) FROM contacts GROUP BY country",
}

var updateHints = map[string]string{textToken: "one contact is changed by UPSERT CONTACT 'id' SET …", "LIMIT": "UPDATE changes every contact that matches; narrow the condition"}

// segmentHints are what people write after a segment's condition.
var segmentHints = map[string]string{
	"AS": "a segment has no clock of its own: AS OF belongs to the statement that asks it", "ORDER": "a segment is a set without an order",
	"LIMIT": "a segment is a set without an order", "GROUP": "a segment is a condition",
}

const segmentShape = "CREATE [OR REPLACE] SEGMENT name AS condition, CREATE STATIC SEGMENT name AS condition [REFRESH EVERY 1h] | FROM 'file' | ('id', …), CREATE LIVE SEGMENT name AS condition [REFRESH EVERY 1h]"

// definitionOptions is the last clause of a segment, a waterfall and a list. It is rare, so errors do not offer it.
var definitionOptions = clause{words: "WITH (", silent: true}

// segmentClauses returns the clauses of CREATE SEGMENT by its first words, with more of them behind the condition.
func segmentClauses(first string, more ...clause) []clause {
	return append(append([]clause{{words: first}, {words: "AS", need: true, joins: "AND OR"}}, more...), definitionOptions)
}

// textToken stands for a text in a form's hints.
const textToken = "'"

// misplaced returns what to write instead of a word that this form does not have here, or nothing.
func (f *form) misplaced(p *parser, at place) string {
	if at.depth == 0 && p.tok.Type == tokText {
		return f.hints[textToken]
	}
	if p.tok.Type != tokIdent || at.depth > 0 {
		return ""
	}
	if hint := f.hints[strings.ToUpper(p.tok.Value)]; hint != "" {
		return hint
	}
	before, now := f.clauseNamed(p.tok.Value), f.clauses[at.clause].words
	switch {
	case before <= 0 || before > at.clause:
		return ""
	case before == at.clause:
		return fmt.Sprintf("there is one %s only", now)
	}
	return fmt.Sprintf("%s stands before %s", f.clauses[before].words, now)
}

// strangerHint returns what to write instead of the next token, which follows a complete value.
func strangerHint(p *parser) string {
	if hint := strangers[strings.ToUpper(p.tok.Value)]; hint != "" && p.tok.Type == tokIdent {
		return hint
	}
	if isSetOperator(p.tok) {
		return "a set operator stands between two SELECTs; conditions are joined by OR, AND and AND NOT"
	}
	prev := p.prev()
	if hint := p.hintBehind(prev); hint != "" {
		return hint
	}
	switch {
	case p.word == lex.With && isWord(p.ahead(1), "ROLLUP"):
		return "write GROUP BY ROLLUP (a, b)"
	case isPunct(p.tok, ":"):
		return "write x::type, or CAST(x AS type)"
	case p.word == lex.Left && isWord(p.ahead(1), "JOIN"), p.is("RIGHT"), p.is("FULL"):
		return noJoins
	case p.tok.Type == tokText && prev != nil && isTypeWord(prev.Value):
		return fmt.Sprintf("dates are plain texts: write %s without %s", shorten(p.tok.Value, maxShown), prev.Value)
	case p.tok.Type == tokText && prev != nil && isWord(prev, "INTERVAL"):
		return "durations are written 30d, 12h or 3mo"
	}
	return ""
}

// hintBehind returns what to write instead of a word that was read as a name and of what stands behind it.
func (p *parser) hintBehind(prev *lexer.Token) string {
	if prev == nil || prev.Type != tokIdent {
		return ""
	}
	value := shorten(p.tok.Value, maxShown)
	switch word := strings.ToUpper(prev.Value); {
	case (word == "TOP" || word == "BOTTOM") && p.tok.Type == tokInt && p.wordAhead(1) == lex.Percent:
		return fmt.Sprintf("write IN %s %s PERCENT BY …", word, value)
	case (word == "TOP" || word == "BOTTOM") && p.tok.Type == tokInt:
		return fmt.Sprintf("write IN %s %s BY x, or IN %[1]s %[2]s PERCENT BY x", word, value)
	case word == "SEGMENT" && p.nameHere() && !p.word.Reserved():
		return fmt.Sprintf("write IN SEGMENT %s", value)
	case word == "LIST" && p.nameHere() && !p.word.Reserved():
		return fmt.Sprintf("a list is asked without brackets, and for a value: x IN LIST %s", value)
	case word == "LAST" && p.tok.Type == tokInt:
		return "LAST is one event, as in LAST purchase WITHIN 30d; of several write DID x FOR ALL OF LAST 3 y ON property"
	case word == "LAST" && unitNamed(p.tok.Value) != "":
		return "calendar periods follow DURING: DURING LAST MONTH"
	case ordinals[word] != "" && p.nameHere() && !p.word.Reserved():
		return fmt.Sprintf("write %s %s WITHIN 30d", ordinals[word], value)
	case word == "WITHIN" && p.tok.Type == tokMeasure:
		return fmt.Sprintf("a window stands behind what it is about: DID x WITHIN %s", value)
	case word == "FIRST" && p.nameHere() && !p.word.Reserved():
		return fmt.Sprintf("the time of the first event is first(%s).time", value)
	}
	return ""
}

var ordinals = map[string]string{"SECOND": "2ND", "THIRD": "3RD", "FOURTH": "4TH", "FIFTH": "5TH"}

func isTypeWord(s string) bool {
	switch strings.ToUpper(s) {
	case "DATE", "TIMESTAMP", "DATETIME", "TIME":
		return true
	}
	return false
}
