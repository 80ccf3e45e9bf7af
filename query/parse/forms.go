package parse

import (
	"errors"
	"slices"
	"strings"

	"github.com/alecthomas/participle/v2"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/lex"
)

// form is one statement as the user knows it: its shape, shown in hints, and the clauses it is made of,
// in order, from which an error tells what could have come.
type form struct {
	shape   string
	clauses []clause
	parse   func(*parser) (ast.Stmt, error)
	hints   map[string]string // what to write instead of a word that people put into this statement
}

// clause is a part of a statement that begins with fixed words.
type clause struct {
	words  string // at depth 0; a bracket may be the last of them
	need   bool   // must be there
	joins  string // what may go on inside the clause before the next one
	silent bool   // not offered: another clause names it as what joins it
	open   bool   // one of the words that join it must follow
}

// dispatch finds the statement's form by its first two words.
func dispatch(p *parser) (*form, error) {
	if p.end() {
		return nil, syntax(spanOf(p.tok), "the statement is empty").hint("write for example COUNT country = 'PL'")
	}
	if p.bracketsAroundQuery(0) {
		return forms["SELECT"], nil
	}
	if p.tok.Type != tokIdent {
		return nil, p.expected("a statement").hint("statements begin with %s", oneOf(firstWords))
	}
	first, next := strings.ToUpper(p.tok.Value), p.ahead(1)
	pair := first + " " + strings.ToUpper(next.Value)
	switch {
	case pair == "CREATE OR":
		return orReplace(p)
	case pair == "CREATE ATTRIBUTE" && p.valueAhead(2):
		return forms["CREATE ATTRIBUTE AS"], nil
	case pair == "SHOW EVENT" && isWord(p.ahead(2), "ROLES"):
		return forms["SHOW EVENT ROLES"], nil
	case pair == "ALTER TABLE" && p.renamesTable():
		return forms["ALTER VIEW"], nil
	case first == "TRACK":
		return trackForm(p)
	case isWord(p.ahead(3), "SOURCE") && forms[pair+" OF SOURCE"] != nil:
		return forms[pair+" OF SOURCE"], nil
	case forms[pair] != nil:
		return forms[pair], nil
	}
	if seconds := secondWords[first]; seconds != nil && !contains(seconds, strings.ToUpper(next.Value)) {
		p.advance()
		return nil, wrongSecond(p, first, seconds)
	}
	if f := forms[first]; f != nil {
		return f, nil
	}
	return nil, unknownStatement(p)
}

// unknownStatement reports a first word that begins nothing.
func unknownStatement(p *parser) error {
	f := p.expected("a statement")
	if namesDialectSetting(p) {
		return f.hint("%s", dialectHint)
	}
	if hint := strangeStatements[strings.ToUpper(p.tok.Value)]; hint != "" {
		return f.hint("%s", hint)
	}
	if _ = f.suggest(firstWords...); f.err.Hint != "" {
		return f
	}
	return f.hint("statements begin with %s", oneOf(firstWords))
}

// explain turns an error of the grammar into the user's words. The parser stands at the statement's start.
func (f *form) explain(err error, p *parser) error {
	var own *failure
	if errors.As(err, &own) {
		return err
	}
	var perr participle.Error
	if !errors.As(err, &perr) {
		return err
	}
	return f.unexpected(p, perr.Position().Offset)
}

// unexpected says what could have come instead of the token at an offset.
func (f *form) unexpected(p *parser, offset int) error {
	at := f.find(p, offset)
	want, mayEnd := f.wanted(at)
	if mayEnd && (f == copiedSelect || f == nestedSelect) {
		want, mayEnd = append(want, ")"), false
	}
	if at.depth > 0 && p.end() {
		p.back(at.open)
		return syntax(spanOf(p.tok), "the bracket that opens here is not closed").hint("close it with )")
	}
	err := afterValue(p, want, mayEnd)
	if hint := f.misplaced(p, at); hint != "" {
		_ = err.hint("%s", hint)
	}
	return err.or("the form is " + f.shape)
}

// place is where in a form an error is.
type place struct {
	clause int // the last one that has begun
	into   int // how many tokens of it have passed at depth 0
	depth  int // of brackets
	open   int // the outermost open bracket: where it stands among the tokens
}

// find walks to the token at an offset.
func (f *form) find(p *parser, offset int) (at place) {
	for ; !p.end() && p.tok.Pos.Offset < offset; p.advance() {
		depth := at.depth
		if p.tok.Type == tokPunct {
			at.depth += bracketDepth(p.tok.Value)
		}
		if depth > 0 {
			continue
		}
		if at.depth > 0 {
			at.open = p.at
		}
		if n := f.clauseAt(p, at); n > at.clause {
			at.clause, at.into = n, 0
		}
		at.into++
	}
	return at
}

func bracketDepth(s string) int {
	switch s {
	case "(", "[":
		return 1
	case ")", "]":
		return -1
	}
	return 0
}

// clauseAt returns the clause that begins with the next token, or the one the place is in.
func (f *form) clauseAt(p *parser, at place) int {
	if at.into < len(strings.Fields(f.clauses[at.clause].words)) {
		return at.clause // still inside its words
	}
	for i := at.clause + 1; i < len(f.clauses); i++ {
		first, _, _ := strings.Cut(f.clauses[i].words, " ")
		if strings.EqualFold(p.tok.Value, first) && (f.clauses[i].words != "AS OF" || p.wordAhead(1) == lex.Of) {
			return i
		}
	}
	return at.clause
}

// wanted returns what can come at a place: the rest of the clause's words, or what joins it and the
// clauses after it up to the first one that must come; and whether the statement can end there.
func (f *form) wanted(at place) (want []string, mayEnd bool) {
	if at.depth > 0 {
		return []string{",", ")"}, false
	}
	in := f.clauses[at.clause]
	if words := strings.Fields(in.words); at.into < len(words) {
		return words[at.into : at.into+1], false
	}
	want = strings.Fields(in.joins)
	if in.open {
		return want, false
	}
	for _, c := range f.clauses[at.clause+1:] {
		if c.silent {
			continue
		}
		if want = append(want, c.words); c.need {
			return want, false
		}
	}
	return want, true
}

// afterValue reports a token after a complete value or clause.
func afterValue(p *parser, want []string, mayEnd bool) *failure {
	shown, words := []string{}, []string{}
	for _, w := range want {
		if w == "," {
			w = "a comma"
		} else if lex.IsPlain(w[:1]) {
			words = append(words, w)
		}
		shown = append(shown, w)
	}
	if mayEnd {
		shown = append(shown, "the end of the statement")
	}
	e := p.expected(oneOf(shown))
	stranger := strangerHint(p)
	switch {
	case stranger != "":
		return e.hint("%s", stranger)
	case isPunct(p.tok, ";"):
		return e.hint("send one statement at a time, or run them as a script: muster query -f, or script() of the client libraries")
	case isPunct(p.tok, ")"), isPunct(p.tok, "]"):
		return e.hint("no bracket is open here")
	case slices.Contains(want, "EVERY"):
		return e.hint("write REFRESH EVERY 1h")
	case p.tok.Type == tokMeasure:
		return e.hint("a window is written WITHIN %s", p.tok.Value)
	}
	e = e.suggestClause(words)
	if slices.Contains(want, "FROM") && slices.Contains(want, "AS") && p.end() {
		return e.or("columns and aggregates need their table: add FROM contacts")
	}
	return e
}

// suggestClause offers the clause whose first word is near to what was found.
func (f *failure) suggestClause(clauses []string) *failure {
	firsts := make([]string, len(clauses))
	for i, c := range clauses {
		firsts[i], _, _ = strings.Cut(c, " ")
	}
	if f.found.Type != tokIdent {
		return f
	}
	best, ok := diag.Suggest(f.found.Value, firsts)
	for i, first := range firsts {
		if ok && first == best && !strings.EqualFold(first, f.found.Value) {
			return f.hint("did you mean %s?", clauses[i])
		}
	}
	return f.suggest(conditionWords...)
}

// conditionWords are the keywords that may go on with a condition.
var conditionWords = []string{
	"WITHIN", "DURING", "SINCE", "BEFORE", "BETWEEN", "LIKE", "ILIKE", "MATCHES", "STARTS", "ENDS", "CONTAINS",
	"EXACTLY", "ONCE", "TWICE",
}
