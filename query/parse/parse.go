// Package parse owns the grammar of the segment language: it turns text into the tree of query/ast, or
// says in the user's words why it cannot. The parser knows no schema: whether a name exists and what it means is for the binder.
//
// Participle parses statements by the productions that grammar.go lists, and conditions by those in grammar_*.go. Start reading at
// grammar_condition.go, then rules.go. Values (arithmetic, calls, CASE) and lists are leaves of these grammars, which a hand-written
// Pratt parser reads (value.go). Trees are cached by the shape of their text (cache.go).
//
// All errors are *diag.Error with the statement's text. Time and memory are linear in the text, and
// recursion is bounded (schema.MaxNesting), whatever the text.
package parse

import (
	"cmp"
	"errors"
	"iter"
	"strings"

	"github.com/alecthomas/participle/v2"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/lex"
)

// Statement parses one statement, with or without a semicolon after it.
func Statement(text string) (ast.Stmt, error) {
	s, _, err := StatementIn(text, ast.Muster)
	return s, err
}

// Repeated is Statement for a text without secrets that is parsed again and again. Like a query, it is served from a cache.
func Repeated(text string) (ast.Stmt, error) {
	s, err := scanText(text)
	if err != nil {
		return nil, err
	}
	return cached(shapes, s, startRule{statement: true}, func() (ast.Stmt, error) { return s.statement(ast.Muster) })
}

// statement reads one statement to the end of the text.
func (p *parser) statement() (ast.Stmt, error) {
	form, err := dispatch(p)
	if err != nil {
		return nil, err
	}
	return form.read(p)
}

// read reads a statement of this form, to the end of the text, and tells its mistakes in the form's words.
func (f *form) read(p *parser) (ast.Stmt, error) {
	start := p.at
	s, err := f.parse(p)
	if err == nil && p.end() {
		return s, cmp.Or(bounded(s), p.refuseSubselects(s))
	}
	if err == nil {
		err = p.unexpected()
	}
	p.back(start)
	return nil, f.explain(err, p)
}

// unexpected is the error of a token that cannot stand here; the statement's form says what could.
func (p *parser) unexpected() error { return &participle.UnexpectedTokenError{Unexpected: *p.tok} }

// Condition parses a condition or an expression alone.
func Condition(text string) (ast.Expr, error) { return ConditionIn(text, ast.Muster) }

// ConditionIn is Condition in a dialect, in which the result must be bound.
func ConditionIn(text string, d ast.Dialect) (ast.Expr, error) {
	s, err := scanText(text)
	if err != nil {
		return nil, err
	}
	s.terms = termShapes
	return cached(shapes, s, startRule{dialect: d}, func() (ast.Expr, error) { return s.condition(d) })
}

// condition parses the text, without the cache of whole texts.
func (s scannedText) condition(d ast.Dialect) (ast.Expr, error) {
	buf := bufferOf(s.text, s.tokens)
	defer buf.release()
	buf.source = s
	if d == ast.PostgreSQL {
		markPostgreSQL(buf.tokens())
	}
	p := parserAt(&buf.start)
	x, err := p.condition()
	if err == nil && !p.end() {
		err = afterValue(p, []string{"AND", "OR"}, true)
	}
	if err != nil {
		return nil, located(err, s.text)
	}
	return x, nil
}

// Part is one statement of a script.
type Part struct {
	Span diag.Span // in the script; without the semicolon
	Text string    // what Span covers; positions in Stmt and Err count from its start
	Done bool      // a semicolon ended it; otherwise the text did
	Stmt ast.Stmt  // nil if Err is set
	Err  error
}

// Script yields the statements of a script one after the other, each parsed when it is asked for. A
// statement that does not parse does not stop the next one. Empty statements are passed over.
func Script(text string) iter.Seq[Part] {
	return func(yield func(Part) bool) {
		for at := 0; at < len(text); {
			span, next, done := lex.Split(text, at)
			at = next
			if span.Start == span.End {
				continue
			}
			part := Part{Span: span, Text: text[span.Start:span.End], Done: done}
			part.Stmt, part.Err = Statement(part.Text)
			if !yield(part) {
				return
			}
		}
	}
}

// located returns the error as a diag.Error with the statement's text.
func located(err error, text string) error {
	var f *failure
	if errors.As(err, &f) {
		if f.err.Span.Start >= len(text) && text != "" { // after the last token, not after the blanks behind it
			f.err.Span.Start = len(strings.TrimRight(text, " \t\r\n"))
			f.err.Span.End = f.err.Span.Start
		}
		return f.err.In(text)
	}
	return diag.New(diag.Syntax, diag.Span{}, "%s", err.Error()).In(text)
}
