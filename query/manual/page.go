package manual

import (
	"fmt"
	"strings"

	"github.com/musterdb/muster/query/parse"
)

const head = `# The language, item by item

This page lists every statement, operator and function, with an example that the tests run. The examples are about the contact anna of a small base
(` + "`query/manual/functions.go`" + `), on 1 April 2026 at noon. A result is null if an operand is, unless the column "null" says otherwise.

[Semantics](semantics.md) has the exact rules, [grammar.ebnf](grammar.ebnf) the whole grammar, and [tree.schema.json](tree.schema.json) conditions as JSON.

This page and the grammar are generated from the parser and its tables: ` + "`go test ./query/manual -run TestPublished -rewrite`" + `
`

// Page returns docs/reference/language.md. An error names a form of statement without an example.
func Page() (string, error) {
	var b strings.Builder
	b.WriteString(head + "\n## Statements\n\n| form | example |\n|---|---|\n")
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
	b.WriteString("\n## Operators and clauses\n\n")
	table(&b, Operators)
	b.WriteString("\n## Functions and aggregates\n\nAn aggregate is computed over the events of one contact. An aggregate over contacts stands around it: `sum(count(purchase))`.\n\n")
	table(&b, Functions)
	return b.String(), nil
}

// statementShapes returns the form of each statement. The parser has none for EXPLAIN, which stands before any of them.
func statementShapes() []parse.Shape {
	return append(parse.Shapes(), parse.Shape{Words: "EXPLAIN", Text: "EXPLAIN [ANALYZE | ENGLISH | FORMAT JSON] statement"})
}

func table(b *strings.Builder, entries []Entry) {
	b.WriteString("| name | form | types | null | example | is |\n|---|---|---|---|---|---|\n")
	for _, e := range entries {
		nulls := e.Nulls
		if nulls == anyNull { // the head of the page says it for all
			nulls = ""
		}
		fmt.Fprintf(b, "| %s | `%s` | %s | %s | `%s` | %s |\n", e.Name, cell(e.Syntax), e.Types, nulls, cell(e.Example), e.Answer)
	}
}

// cell writes text into a cell of a table, where a bar would end it.
func cell(s string) string { return strings.ReplaceAll(s, "|", `\|`) }
