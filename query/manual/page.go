package manual

import (
	"fmt"
	"strings"

	"github.com/musterdb/muster/query/parse"
)

const generatedNote = "<!-- Generated from query/manual: go test ./query/manual -run TestPublished -rewrite -->\n\n"

const languageHead = `# Language syntax

This page gives the syntax of every statement and operator, with an example. [Functions](functions.md) have their own page.
Operator examples are evaluated for the contact Anna of [the sample base](functions.md#the-sample-base).
[The language](language.md) links to the rules of each topic.
`

const functionsHead = `# Functions

` + generatedNote + `This page lists every function by topic. Operators are under [values](values.md), [time](time.md) and [events](events.md).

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

// Page returns the syntax of all statements and operators as one page. An error names a form of statement without an example.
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
		fmt.Fprintf(b, "\n## %s\n\n%s\n\n%s", s.Title, s.Intro, s.table())
	}
}

// table returns the entries as a Markdown table.
func (s Section) table() string {
	var b strings.Builder
	b.WriteString("| syntax | description | example | result |\n|---|---|---|---|\n")
	for _, e := range s.Entries {
		fmt.Fprintf(&b, "| `%s` | %s | `%s` | %s |\n", cell(e.Syntax), cell(e.fullDescription()), cell(e.Example), e.Answer)
	}
	return b.String()
}

// cell writes text into a cell of a table, where a bar would end it.
func cell(s string) string { return strings.ReplaceAll(s, "|", `\|`) }
