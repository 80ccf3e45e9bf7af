package httpd

import (
	"errors"
	"net/http"
	"strings"
	"unicode/utf8"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/lex"
	"github.com/musterdb/muster/query/parse"
)

// Limits of a script. muster query takes longer ones.
const (
	maxScriptBody       = 16 << 20
	maxScriptStatements = 100_000
)

func init() {
	register(route{pattern: "POST /v1/split", name: "splitScript", summary: "Split a script into its statements, and run none", handle: (*server).split,
		body: content{"text/plain": ""}, answer: splitScript{}})
}

// splitScript lets a client run a script without knowing the language.
type splitScript struct {
	Statements []scriptStatement `json:"statements"`
}

type scriptStatement struct {
	Text       string   `json:"text"`
	Line       int      `json:"line"`          // of the script, from 1, on which it begins
	Column     int      `json:"column"`        // likewise, in characters
	Parameters []string `json:"parameters"`    // the names of those that it has, without $
	Use        string   `json:"use,omitempty"` // the base of a USE, which the client carries out itself
}

// split answers the statements of the script in the body, or the first that does not parse.
func (s *server) split(w http.ResponseWriter, r *http.Request) {
	body, err := readBody(w, r, maxScriptBody)
	if err != nil {
		fail(w, err)
		return
	}
	script := string(body)
	release, err := s.session(r).ReserveForParsing(r.Context(), longestStatement(script))
	if err != nil {
		fail(w, err)
		return
	}
	defer release()
	statements, err := statementsOf(script)
	if err != nil {
		fail(w, err)
		return
	}
	w.Header().Set("Cache-Control", "no-store") // a script may have secrets
	writeJSON(w, http.StatusOK, splitScript{statements})
}

func longestStatement(script string) (longest string) {
	for span, next, _ := lex.Split(script, 0); span.Start < span.End; span, next, _ = lex.Split(script, next) {
		if span.End-span.Start > len(longest) {
			longest = script[span.Start:span.End]
		}
	}
	return longest
}

func statementsOf(script string) ([]scriptStatement, error) {
	statements := []scriptStatement{}
	at := textPosition{line: 1, column: 1}
	for part := range parse.Script(script) {
		if part.Err != nil {
			return nil, inScript(part, script)
		}
		if len(statements) == maxScriptStatements {
			return nil, diag.New(diag.Limit, diag.Span{}, "a script has at most %d statements", maxScriptStatements).WithHint("send rows as batches, or split the script")
		}
		at.advance(script, part.Span.Start)
		statement := scriptStatement{Text: part.Text, Line: at.line, Column: at.column, Parameters: append([]string{}, bind.Parameters(part.Stmt)...)}
		if use, ok := part.Stmt.(*ast.Use); ok {
			statement.Use = use.Base.Name
		}
		statements = append(statements, statement)
	}
	return statements, nil
}

// inScript returns the error of a statement with its place in the whole script.
func inScript(part parse.Part, script string) error {
	known, ok := errors.AsType[*diag.Error](part.Err)
	if !ok {
		return part.Err
	}
	moved := *known
	moved.Span = diag.Span{Start: part.Span.Start + known.Span.Start, End: part.Span.Start + known.Span.End}
	moved.Text = script
	return &moved
}

// textPosition is a place in a text. It only moves forward, so that a script is read once.
type textPosition struct{ offset, line, column int }

func (p *textPosition) advance(text string, to int) {
	passed := text[p.offset:to]
	p.offset = to
	if last := strings.LastIndexByte(passed, '\n'); last >= 0 {
		p.line += strings.Count(passed, "\n")
		p.column = 1
		passed = passed[last+1:]
	}
	p.column += utf8.RuneCountInString(passed)
}
