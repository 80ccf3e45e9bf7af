package manual

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/parse"
)

// dialectWords lead to aboutDialects: its names, and the keywords that only the dialect postgresql has.
const dialectWords = "dialect dialects muster.dialect postgresql postgres psql rollup cube grouping sets recursive"

const aboutDialects = `Dialects
  The shell, HTTP and Flight SQL always use the dialect muster. The dialect
  postgresql gives PostgreSQL's results, and adds ROLLUP, CUBE, GROUPING SETS,
  WITH RECURSIVE, RANGE frames and more functions. It needs psql or a driver
  for PostgreSQL, which by default connect to the same port as the shell:
    psql postgresql://HOST:PORT/BASE
  Choose it for
    a connection:     SET muster.dialect = 'postgresql'
    a token or user:  CREATE TOKEN … WITH (dialect = postgresql)
    all connections:  muster serve --dialect postgresql
`

// Topic returns, as plain text, the statements, operators and functions that have all words of the topic in their name,
// in any case. If there are none, it returns the statements that have them among their keywords, such as LIVE or HAVING, or nothing.
func Topic(topic string) string {
	wanted := nameWords(topic)
	if len(wanted) == 0 {
		return ""
	}
	matches := func(name string) bool {
		has := nameWords(name)
		return !slices.ContainsFunc(wanted, func(word string) bool { return !slices.Contains(has, word) })
	}
	var parts []string
	for _, s := range statementShapes() {
		if matches(s.Words) {
			parts = append(parts, describeStatement(s))
		}
	}
	for _, section := range slices.Concat(OperatorSections, FunctionSections) {
		for _, e := range section.Entries {
			if slices.ContainsFunc(e.Names(), matches) {
				parts = append(parts, describeEntry(e, section.Dialect))
			}
		}
	}
	if matches(dialectWords) && len(parts) == 0 {
		return aboutDialects
	}
	if len(parts) == 0 {
		for _, s := range statementShapes() {
			if matches(keywordsOf(s)) {
				parts = append(parts, describeStatement(s))
			}
		}
	}
	return strings.Join(parts, "\n")
}

// TopicWords returns the words, in lower case, for which Topic has a text.
func TopicWords() (words []string) {
	for _, s := range statementShapes() {
		words = append(words, nameWords(s.Words+" "+keywordsOf(s))...)
	}
	for _, e := range slices.Concat(Operators, Functions) {
		words = append(words, nameWords(strings.Join(e.Names(), " "))...)
	}
	words = append(words, nameWords(dialectWords)...)
	slices.Sort(words)
	return slices.Compact(words)
}

var keyword = regexp.MustCompile(`\b[A-Z]{2,}\b`)

// keywordsOf returns the words that a form writes in capitals.
func keywordsOf(s parse.Shape) string {
	return strings.Join(keyword.FindAllString(s.Text, -1), " ")
}

func nameWords(name string) []string {
	return strings.FieldsFunc(strings.ToLower(name), func(r rune) bool { return strings.ContainsRune(" ,;()", r) })
}

func describeEntry(e Entry, dialect ast.Dialect) string {
	description := e.fullDescription()
	if dialect == ast.PostgreSQL {
		description += " Requires the postgresql dialect: " + diag.ChoosingDialect + "."
	}
	if e.Types != "" {
		description += fmt.Sprintf("\n  types:   %s\n  null:    %s", e.Types, e.Nulls)
	}
	return fmt.Sprintf("%s\n  %s\n  example: %s\n", e.Syntax, description, e.Example)
}

func describeStatement(s parse.Shape) string {
	var b strings.Builder
	b.WriteString(s.Text + "\n")
	for _, example := range Examples[s.Words] {
		b.WriteString("  example: " + example + "\n")
	}
	return b.String()
}
