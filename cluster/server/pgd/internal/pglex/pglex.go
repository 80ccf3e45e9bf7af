// Package pglex owns the tokens of PostgreSQL's SQL, for the statements that Muster's parser never sees: those about the session, COPY,
// and catalog queries. It knows no grammar.
package pglex

import (
	"strings"
	"unicode/utf8"

	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/lex"
)

// Kind says what a token is.
type Kind uint8

// The kinds of tokens.
const (
	End     Kind = iota
	Word         // Text is in lower case
	Quoted       // a name in double quotes
	String       // a text in single quotes
	Number       // as it is written
	Param        // Text is without the $
	Symbol       // an operator or a bracket
	Invalid      // a quote that is not closed
)

// Token is one word of a text.
type Token struct {
	Kind Kind
	Text string
	At   diag.Span
}

// Is says whether the token is a keyword, given in lower case, or a symbol.
func (t Token) Is(text string) bool { return t.Text == text && (t.Kind == Word || t.Kind == Symbol) }

// IsName says whether the token can name something.
func (t Token) IsName() bool { return t.Kind == Word || t.Kind == Quoted }

// IsValue says whether the token can be the value of a setting or an option. A parameter cannot.
func (t Token) IsValue() bool { return t.IsName() || t.Kind == String || t.Kind == Number }

// Scanner reads the tokens of a text, one ahead. A copy of it is a position to come back to.
type Scanner struct {
	text  string
	Token Token // the next
}

// New returns a scanner at the first token of a text whose escape strings PlainStrings has rewritten.
func New(text string) Scanner {
	s := Scanner{text: text}
	s.Next()
	return s
}

// Next returns the next token, and passes over it.
func (s *Scanner) Next() Token {
	passed := s.Token
	start := skipBlanks(s.text, passed.At.End)
	kind, end := tokenAt(s.text, start)
	text := s.text[start:end]
	switch kind {
	case Word:
		text = strings.ToLower(text)
	case Quoted, String:
		text = strings.ReplaceAll(text[1:len(text)-1], text[:1]+text[:1], text[:1])
	case Param:
		text = text[1:]
	}
	s.Token = Token{kind, text, diag.Span{Start: start, End: end}}
	return passed
}

// Take passes over keywords and symbols if all of them come next, in this order.
func (s *Scanner) Take(texts ...string) bool {
	ahead := *s
	for _, text := range texts {
		if !ahead.Token.Is(text) {
			return false
		}
		ahead.Next()
	}
	*s = ahead
	return true
}

// Written returns a token as it stands in the text.
func (s *Scanner) Written(t Token) string { return s.text[t.At.Start:t.At.End] }

// Unexpected returns the error of a text in which something else should come next.
func (s *Scanner) Unexpected(expected string) *diag.Error {
	found := "the end of the statement"
	if s.Token.Kind == Invalid {
		found = "a quote that is not closed"
	} else if s.Token.Kind != End {
		found = strings.ToValidUTF8(s.text[s.Token.At.Start:min(s.Token.At.End, s.Token.At.Start+40)], "")
	}
	return diag.New(diag.Syntax, s.Token.At, "expected %s but found %s", expected, found).In(s.text)
}

// skipBlanks passes over blanks and comments. These do not nest, as in Muster's own statements.
func skipBlanks(text string, i int) int {
	for i < len(text) {
		closing := "\n"
		switch {
		case text[i] <= ' ':
			i++
			continue
		case strings.HasPrefix(text[i:], "/*"):
			closing = "*/"
		case !strings.HasPrefix(text[i:], "--"):
			return i
		}
		n := strings.Index(text[i+2:], closing)
		if n < 0 {
			return len(text)
		}
		i += 2 + n + len(closing)
	}
	return i
}

func isDigit(c byte) bool { return '0' <= c && c <= '9' }

func inWord(c byte) bool {
	return isDigit(c) || 'a' <= c|0x20 && c|0x20 <= 'z' || c == '_' || c >= utf8.RuneSelf
}

func skipWhile(text string, i int, holds func(byte) bool) int {
	for i < len(text) && holds(text[i]) {
		i++
	}
	return i
}

// longSymbols has a symbol before those that it begins with.
var longSymbols = []string{"!~~*", "!~~", "!~*", "~~*", "->>", "::", "<=", ">=", "<>", "!=", "||", "!~", "~*", "~~", "->", "@>", "<@", "&&", "<<", ">>"}

func tokenAt(text string, i int) (_ Kind, end int) {
	if i == len(text) {
		return End, i
	}
	switch c := text[i]; {
	case isDigit(c):
		return Number, numberEnd(text, i)
	case inWord(c):
		return Word, skipWhile(text, i, inWord)
	case c == '$':
		return Param, skipWhile(text, i+1, inWord)
	case c == '\'':
		return quoted(text, i, String)
	case c == '"':
		return quoted(text, i, Quoted)
	}
	for _, symbol := range longSymbols {
		if symbol[0] == text[i] && strings.HasPrefix(text[i:], symbol) {
			return Symbol, i + len(symbol)
		}
	}
	return Symbol, i + 1
}

// numberEnd takes in letters that follow, so that 30d is not 30 with the alias d.
func numberEnd(text string, i int) int {
	i = skipWhile(text, i, func(c byte) bool { return inWord(c) || c == '.' })
	if text[i-1]|0x20 == 'e' && i < len(text) && (text[i] == '-' || text[i] == '+') {
		return skipWhile(text, i+1, isDigit)
	}
	return i
}

func quoted(text string, start int, kind Kind) (_ Kind, end int) {
	for i := start + 1; ; i++ {
		n := strings.IndexByte(text[i:], text[start])
		if n < 0 {
			return Invalid, len(text)
		}
		if i += n + 1; i == len(text) || text[i] != text[start] {
			return kind, i
		}
	}
}

// PlainStrings rewrites each escape string, E'a\tb', as a plain one. Blanks fill what it loses, so all else keeps its place.
func PlainStrings(text string) string {
	if !strings.Contains(text, "E'") && !strings.Contains(text, "e'") {
		return text
	}
	out := []byte(text)
	for i := skipBlanks(text, 0); i < len(text); i = skipBlanks(text, i) {
		start := i
		if _, i = tokenAt(text, i); i != start+1 || text[start]|0x20 != 'e' || !strings.HasPrefix(text[i:], "'") {
			continue
		}
		written := lex.LexemeAt(text, start)
		if written.Unclosed {
			break
		}
		end := written.End
		plain := " " + lex.Quote(lex.Unquote(text[start:end]), '\'') // the blank keeps it apart from a string before it
		copy(out[start:], plain+strings.Repeat(" ", end-start-len(plain)))
		i = end
	}
	return string(out)
}
