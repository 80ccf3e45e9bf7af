// Package dump writes the definitions of a base as the statements that make them again. It reads no contacts and checks no roles.
//
// Invariants:
//
//   - A statement comes after all that it names.
//   - No statement has a secret. A parameter stands in its place, so a script that is run without it fails.
//   - The statements of a base that was made from them are the same, byte for byte. So they have nothing of data, ids or times,
//     except for refusals.
//
// TestDefinitionsForgetNothing in cluster/api fails for a stored field, a CREATE or an option that is missing here.
package dump

import (
	"iter"
	"strconv"
	"strings"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/lex"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/query/print"
	"github.com/musterdb/muster/storage/schema"
)

// Options are what Statements needs beside the definitions.
type Options struct {
	TriggerText TriggerText
	ChannelText ChannelText
	Choices     iter.Seq2[string, []string]                                       // the texts of the rows of each table of refusals, a part at a time
	Bind        func(ast.Stmt, *schema.Schema, bind.Options) (*plan.Query, error) // as the caller
	Clock       int64                                                             // ms; it decides which definitions could not be made again
	Warn        func(string)                                                      // is told of each of those
}

// Statements yields the statements of a base, each with its comments before it and a semicolon at its end. The first two are CREATE BASE
// and USE.
func Statements(d catalog.Definitions, opt Options) iter.Seq[string] {
	return func(yield func(string) bool) {
		s := &script{Definitions: d, Options: opt, yield: yield, parameters: map[string]bool{}}
		s.base()
		s.freePersonalNames()
		s.attributes()
		s.eventTypes()
		s.tables()
		s.choices()
		s.segments()
		s.views()
		s.readersOfViews()
		s.triggers()
		s.campaigns()
		// Sources come last. One that reads a topic writes at once, and its rows must find the triggers that are paused.
		s.sources()
	}
}

// script is the statements while they are written.
type script struct {
	catalog.Definitions
	Options
	yield   func(string) bool
	stopped bool // yield wants no more

	comments   []string        // of the next statement
	parameters map[string]bool // the names that are taken
}

// comment adds a line before the next statement. It must have nothing that could end the line.
func (s *script) comment(line string) { s.comments = append(s.comments, "-- "+line+"\n") }

// statement writes the parts of a statement one after the other.
func (s *script) statement(parts ...string) {
	if !s.stopped {
		s.stopped = !s.yield(strings.Join(s.comments, "") + strings.Join(parts, "") + ";")
	}
	s.comments = nil
}

// maxParameterStem leaves room for a number within the length of a name.
const maxParameterStem = 100

// parameter returns a new parameter for a secret of a trigger or a source, and says in a comment what it is.
func (s *script) parameter(owner, option, what string) string {
	stem := strings.Map(func(r rune) rune {
		if r >= 'a' && r <= 'z' || r >= '0' && r <= '9' {
			return r
		}
		return '_'
	}, strings.ToLower(owner+"_"+option))
	stem = stem[:min(len(stem), maxParameterStem)]
	// A parameter that begins with a digit is a position.
	if stem[0] >= '0' && stem[0] <= '9' {
		stem = "_" + stem
	}
	parameter := stem
	for n := 2; s.parameters[parameter]; n++ {
		parameter = stem + "_" + strconv.Itoa(n)
	}
	s.parameters[parameter] = true
	s.comment("Supply $" + parameter + ": " + what)
	return "$" + parameter
}

// name returns a name that no statement takes for one of its own words.
func name(of string) string { return print.Name(ast.Ident{Name: of, Quoted: true}) }

func text(value string) string { return lex.Quote(value, '\'') }

// list returns the elements in brackets, each as write has it.
func list[T any](elements []T, write func(T) string) string {
	written := make([]string, len(elements))
	for i, e := range elements {
		written[i] = write(e)
	}
	return "(" + strings.Join(written, ", ") + ")"
}

// options are those of a WITH list, each as it is written.
type options []string

func (o *options) add(option, value string) { *o = append(*o, option+" = "+value) }

// addText adds an option unless its text is empty.
func (o *options) addText(option, value string) {
	if value != "" {
		o.add(option, text(value))
	}
}

// clause returns WITH and the list, or nothing if that is empty.
func (o *options) clause() string {
	if len(*o) == 0 {
		return ""
	}
	return " WITH (" + strings.Join(*o, ", ") + ")"
}

// when returns words if they apply.
func when(applies bool, words string) string {
	if applies {
		return words
	}
	return ""
}
