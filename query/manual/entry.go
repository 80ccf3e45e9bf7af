package manual

import (
	"cmp"
	"fmt"
	"strings"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/parse"
	"github.com/musterdb/muster/query/plan"
)

// Entry documents one operator, function or clause.
type Entry struct {
	Name        string
	Syntax      string
	Description string // plain text, because help prints it too
	Example     string // an expression, or a whole query that returns one value, over the sample base
	Answer      string // the example's result as text, or NULL

	// Types and Nulls summarise the result type and the handling of NULL for help. They are set where plan.Functions has them.
	Types, Nulls string
}

// The entries of all sections.
var (
	Operators = entriesOf(OperatorSections)
	Functions = entriesOf(FunctionSections)
)

func entriesOf(sections []Section) (entries []Entry) {
	for _, s := range sections {
		entries = append(entries, s.Entries...)
	}
	return entries
}

// Section is the entries of one topic.
type Section struct {
	Title   string
	Intro   string      // Markdown
	Dialect ast.Dialect // that the entries require
	Entries []Entry

	query string // the query around an example expression; ofAnna if empty
}

// The queries in which example expressions are evaluated.
const (
	ofAnna       = "SELECT (%s) AS x FROM contacts WHERE id = 'anna'"
	overContacts = "SELECT %s AS x FROM contacts"
	windowOfAnna = "SELECT x FROM (SELECT id, %s AS x FROM contacts) AS t WHERE id = 'anna'"
)

// Query returns the statement whose result is the entry's Answer.
func (s Section) Query(e Entry) string {
	query := e.Example
	if !strings.HasPrefix(query, "SELECT ") && !strings.HasPrefix(query, "WITH ") {
		query = fmt.Sprintf(cmp.Or(s.query, ofAnna), e.Example)
	}
	return query + " AS OF '" + SampleClock + "'"
}

func entry(name, syntax, description, example, answer string) Entry {
	return Entry{Name: name, Syntax: syntax, Description: description, Example: example, Answer: answer}
}

// function describes a row of plan.Functions, which supplies the syntax and the example.
func function(name, description string) Entry {
	for _, f := range plan.Functions {
		if f.Name == name {
			e := entry(name, f.Syntax, description, f.Example, f.Answer)
			e.Types, e.Nulls = f.Types, f.Nulls
			return e
		}
	}
	return Entry{Name: name} // TestEntriesAreWhole reports it
}

// functionWithExample describes a row of plan.Functions that has no example, such as a formula.
func functionWithExample(name, description, example, answer string) Entry {
	return entry(name, function(name, description).Syntax, description, example, answer)
}

// Names returns the entry's name and its aliases.
func (e Entry) Names() []string {
	return append([]string{e.Name}, parse.FunctionAliases(e.Name)...)
}

// fullDescription returns the description followed by the aliases.
func (e Entry) fullDescription() string {
	aliases := parse.FunctionAliases(e.Name)
	if len(aliases) == 0 {
		return e.Description
	}
	return e.Description + " Also called " + strings.Join(aliases, ", ") + "."
}
