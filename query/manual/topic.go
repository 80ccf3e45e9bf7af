package manual

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/musterdb/muster/query/parse"
)

// dialectWords lead to aboutDialects.
const dialectWords = "dialect dialects muster.dialect postgresql postgres psql"

const aboutDialects = `Dialects
  A few expressions have two meanings: 7 / 2 is 3.5 in the dialect muster,
  and 3 in the dialect postgresql. That one is the default only in psql and
  PostgreSQL's drivers. Elsewhere, choose it for SQL written for PostgreSQL:
    in the shell or the console:  SET muster.dialect = 'postgresql'
    over HTTP:                    /v1/query?dialect=postgresql
  SHOW muster.dialect names the current one, and RESET muster.dialect goes
  back. Segments and other definitions always have Muster's meaning.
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
				parts = append(parts, describeEntry(e))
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

func describeEntry(e Entry) string {
	description := e.fullDescription()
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
