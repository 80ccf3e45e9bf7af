package lex

import (
	"strings"
	"unicode/utf8"
)

// Lexeme is a piece of a text that need not be a valid statement: a token, a comment or a mistake.
type Lexeme struct {
	Token
	Comment  bool
	Invalid  bool // no token, or one that is not closed
	Unclosed bool // a text, a quoted name or a comment that the end of the input cut off
}

// Tolerant cuts a text into lexemes, for editors. It finds the tokens that a Scanner finds, but it keeps comments, checks no
// limits and continues after a mistake. There is no EOF lexeme.
func Tolerant(text string) []Lexeme {
	out := make([]Lexeme, 0, len(text)/5+2)
	for at := 0; at < len(text); {
		l := LexemeAt(text, at)
		if l.End > l.Start {
			out = append(out, l)
		}
		at = max(l.End, at+1)
	}
	return out
}

// LexemeAt returns the lexeme that begins at an offset inside the text. It is empty where white space stands.
func LexemeAt(text string, at int) Lexeme {
	s := Scanner{text: text, pos: at}
	switch c := text[at]; {
	case class[c] == classSpace:
		return Lexeme{Token: Token{EOF, at, at}}
	case beginsEscapeString(text, at):
		return Lexeme{Token: Token{Text, at, escapeStringEnd(text, at)}}.orUnclosed(text)
	case class[c] == classLetter:
		return Lexeme{Token: Token{Ident, at, WordEnd(text, at)}}
	case class[c] == classDigit, c == '.' && class[s.at(1)] == classDigit:
		return Lexeme{Token: s.number()}
	case c == '\'':
		return Lexeme{Token: Token{Text, at, closing(text, at, c)}}.orUnclosed(text)
	case c == '"':
		return Lexeme{Token: Token{Quoted, at, closing(text, at, c)}}.orUnclosed(text)
	case c == '$':
		end := WordEnd(text, at+1)
		return Lexeme{Token: Token{Param, at, end}, Invalid: end == at+1}
	case strings.HasPrefix(text[at:], "--"):
		return Lexeme{Token: Token{EOF, at, lineEnd(text, at)}, Comment: true}
	case strings.HasPrefix(text[at:], "/*"):
		return Lexeme{Token: Token{EOF, at, commentEnd(text, at)}, Comment: true}.orUnclosed(text)
	}
	if n, valid := s.operator(); n > 0 {
		return Lexeme{Token: Token{Punct, at, at + n}, Invalid: !valid}
	}
	r, n := utf8.DecodeRuneInString(text[at:])
	if isSpace(r) {
		return Lexeme{Token: Token{EOF, at + n, at + n}}
	}
	return Lexeme{Token: Token{Punct, at, at + n}, Invalid: true}
}

// orUnclosed extends a lexeme whose end was not found (-1) to the end of the text.
func (l Lexeme) orUnclosed(text string) Lexeme {
	if l.End < 0 {
		l.End = len(text)
		l.Invalid = true
		l.Unclosed = true
	}
	return l
}
