package manual

import (
	_ "embed" // the part of the grammar that is written by hand
	"regexp"
	"strings"

	"github.com/musterdb/muster/query/parse"
)

//go:embed conditions.ebnf
var conditions string

// hookNames are the productions that stand for what hooks read, where the name is not the hook's own.
var hookNames = map[string]string{
	"cond": "condition", "need": "condition", "key": "value", "file": "value", "number": "int", "type": "typeName", "order": "orders",
	"fields": "fields", "ids": "values", "contacts": "values", "listValues": "values", "group": "groups", "url": "value", "replay": "value",
	"topic": "value", "password": "value", "secret": "value", "stored": "condition", "position": "text", "viewQuery": "query",
}

// narrowed are the statements of which the parser's production takes more than the statement may say, so that the
// mistake can be told by its name.
var narrowed = map[string]string{
	"createSegmentStatement": `"CREATE" (("OR" "REPLACE" "SEGMENT" | "SEGMENT" ifNotExists) name "AS" condition ("WITH" segmentOptions)?` +
		` | ("OR" "REPLACE" "STATIC" "SEGMENT" | "STATIC" "SEGMENT" ifNotExists) name (body | ("AS" condition | members) "WITH" segmentOptions` +
		` | "AS" condition "REFRESH" "EVERY" duration ("WITH" segmentOptions)?)` +
		` | ("OR" "REPLACE" "LIVE" "SEGMENT" | "LIVE" "SEGMENT" ifNotExists) name "AS" condition ("REFRESH" "EVERY" duration)? ("WITH" segmentOptions)?)`,
	"trackStatement":          `"TRACK" name "FOR" value ("AT" (value | "now" "(" ")" (("+" | "-") duration)?))? ("ID" value)? ("(" assigns? ")")?`,
	"trackContactsStatement":  `"TRACK" name "FOR" "contacts" "WHERE" condition "ID" value ("(" assigns? ")")? "AGAIN"?`,
	"alterPrincipalStatement": `"ALTER" (("TOKEN" | "USER") name "WITH" "(" principalOptions ")" | "USER" name "PASSWORD" value ("WITH" "(" principalOptions ")")?)`,
	"copyFromStatement":       `"COPY" (name "FROM" value ("," value)* ("(" mapping ")")? | "contacts" "FROM" value ("," value)* "(" contactsMapping ")") ("WHERE" condition)? ("WITH" "(" fileOptions ")")? ("ON" "ERROR" "SKIP" ("REJECTS" "TO" value)?)? "AGAIN"?`,
	"createLookupStatement":   `"CREATE" ("LOOKUP" ifNotExists name "(" fields ")" "KEY" name ("WITH" lookupOptions)? | ("OR" "REPLACE" "LOOKUP" | "LOOKUP" ifNotExists) name "KEY" name "AS" affinityStatement)`,
	"createSourceStatement": `"CREATE" ("OR" "REPLACE" "SOURCE" | "SOURCE" ifNotExists) name` +
		` ("TRACKING" | ("WEBHOOK" | "FROM" value) "INTO" (name ("(" mapping ")")? | "contacts" "(" contactsMapping ")") ("WHERE" condition)?)` +
		` ("WITH" "(" settings ")")?`,
	"updateStatement":       `"UPDATE" name "SET" assigns ("FROM" from)? "WHERE" condition ("RETURNING" items)?`,
	"deleteEventsStatement": `"DELETE" "FROM" name ("USING" from)? "WHERE" condition ("RETURNING" items)? | "DELETE" "FROM" "channel_choices" "WHERE" condition "WITH" "(" effects ")"`,
}

var (
	production = regexp.MustCompile(`\b([A-Z][A-Za-z]*?)Stmt\b`)
	clause     = regexp.MustCompile(`\b([A-Z][A-Za-z]*?)Clause\b`)
	hook       = regexp.MustCompile(`\b([a-zA-Z]+?)Hook\b`)
	replacing  = regexp.MustCompile(`\("OR" "REPLACE"\)\? ("[A-Z]+") ifNotExists`) // the two exclude each other
	nameOf     = regexp.MustCompile(`\b(?:any|base|attribute|event|property|segment|waterfall|view|object|lookup|list|table|trigger|channel|campaign|row|source|principal)Name\b`)
)

// Grammar returns the language's grammar as EBNF: X? may be left out, X* repeats. Statements and conditions are the parser's own
// productions. Values, lists and options, which hooks read, are written by hand, and tests check them against the parser.
func Grammar() string {
	text := strings.Replace(parse.EBNF(), "Grammar = ", "statement = ", 1)
	text = production.ReplaceAllStringFunc(text, func(s string) string {
		s = strings.TrimSuffix(s, "Stmt")
		return strings.ToLower(s[:1]) + s[1:] + "Statement"
	})
	text = clause.ReplaceAllStringFunc(text, func(s string) string { return strings.ToLower(s[:1]) + strings.TrimSuffix(s[1:], "Clause") })
	text = hook.ReplaceAllStringFunc(text, func(s string) string {
		s = strings.TrimSuffix(s, "Hook")
		if n, ok := hookNames[s]; ok {
			return n
		}
		return s
	})
	text = strings.Replace(text, " | selectStatement", " | query", 1) // WITH and the set operators are read by hand
	text = nameOf.ReplaceAllString(text, "name")
	text = strings.ReplaceAll(text, "updateTable", `"contacts"`)
	text = replacing.ReplaceAllString(text, `("OR" "REPLACE" $1 | $1 ifNotExists)`)
	for name, exact := range narrowed {
		text = regexp.MustCompile(`(?m)^`+name+` = .*$`).ReplaceAllLiteralString(text, name+" = "+exact+" .")
	}
	return text + "\n" + parse.ConditionEBNF() + conditions
}
