package manual

import (
	"fmt"
	"strings"

	"github.com/musterdb/muster/query/parse"
)

const generatedNote = "<!-- Generated from query/manual: go test ./query/manual -run TestPublished -rewrite -->\n\n"

const languageHead = `# Language syntax

` + generatedNote + `This page gives the syntax of every statement and operator, with an example. [Functions](functions.md) have their own page.
Operator examples are evaluated for the contact Anna of [the sample base](functions.md#the-sample-base).

[Statements](statements.md) explains the statements by task, and [semantics](semantics.md) has the exact rules.
The full grammar is in [grammar.ebnf](grammar.ebnf), and the JSON form of conditions in [tree.schema.json](tree.schema.json).
The parser checks a few rules beyond the grammar. DID takes at most one window, one frequency and one alias; a frequency cannot follow DID NOT or NEVER DID, and an alias needs WITHOUT. The window of a step is WITHIN and a duration, and the first step has none. An aggregate has at most one window, and a calculation with counts has none. HAS does not take ANY EVENT.
`

const functionsHead = `# Functions

` + generatedNote + `This page lists every function by topic. For operators such as LIKE, DID and WITHIN, see [language syntax](language.md).

Function names are case-insensitive. Unless stated otherwise, a scalar function returns NULL if an argument is NULL,
and the examples are evaluated for the contact Anna of [the sample base](#the-sample-base).
`

// FunctionsPage returns docs/reference/functions.md.
func FunctionsPage() string {
	var b strings.Builder
	b.WriteString(functionsHead)
	writeSections(&b, FunctionSections)
	b.WriteString("\n## The sample base\n\nTo try the examples, run these statements in an empty base. The last one shows how to evaluate an example.\n\n")
	example := Section{}.Query(Entry{Example: "years_since(birthday)"})
	fmt.Fprintf(&b, "```sql\n%s;\n\n%s;\n```\n", strings.Join(Sample, ";\n"), example)
	return b.String()
}

// Page returns docs/reference/language.md. An error names a form of statement without an example.
func Page() (string, error) {
	var b strings.Builder
	b.WriteString(languageHead + "\n## Statements\n\n| syntax | example |\n|---|---|\n")
	for _, s := range statementShapes() {
		examples, elsewhere := Examples[s.Words], NotRun[s.Words]
		if len(examples) == 0 && elsewhere == "" {
			return "", fmt.Errorf("the statement %s has no example", s.Words)
		}
		shown := elsewhere
		if len(examples) > 0 {
			shown = "`" + strings.Join(examples, "`<br>`") + "`"
		}
		fmt.Fprintf(&b, "| `%s` | %s |\n", cell(s.Text), cell(shown))
	}
	writeSections(&b, OperatorSections)
	return b.String(), nil
}

// statementShapes returns the form of each statement. The parser has none for EXPLAIN, which stands before any of them.
func statementShapes() []parse.Shape {
	return append(parse.Shapes(), parse.Shape{Words: "EXPLAIN", Text: "EXPLAIN [ANALYZE | ENGLISH | FORMAT JSON] statement"})
}

func writeSections(b *strings.Builder, sections []Section) {
	for _, s := range sections {
		fmt.Fprintf(b, "\n## %s\n\n%s\n\n| syntax | description | example | result |\n|---|---|---|---|\n", s.Title, s.Intro)
		for _, e := range s.Entries {
			fmt.Fprintf(b, "| `%s` | %s | `%s` | %s |\n", cell(e.Syntax), cell(e.fullDescription()), cell(e.Example), e.Answer)
		}
	}
}

// cell writes text into a cell of a table, where a bar would end it.
func cell(s string) string { return strings.ReplaceAll(s, "|", `\|`) }
