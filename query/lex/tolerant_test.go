package lex

import (
	"slices"
	"testing"
)

func TestTolerantFindsTheTokensOfTheScanner(t *testing.T) {
	const text = ".5 + t.x + SELECT \"a\"\"b\",\u00a01.5e-3 /* c */ 30d FROM t -- d\nWHERE x::TEXT !~* 'it''s' || $1 <> [2]"
	want, err := All(text)
	if err != nil {
		t.Fatal(err)
	}
	var got []Token
	for _, l := range Tolerant(text) {
		if !l.Comment {
			got = append(got, l.Token)
		}
	}
	want = want[:len(want)-1] // without EOF
	if !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}

func TestTolerantContinuesAfterMistakes(t *testing.T) {
	for text, want := range map[string][]Lexeme{
		"é== a": {{Token: Token{Punct, 0, 2}, Invalid: true}, {Token: Token{Punct, 2, 4}, Invalid: true}, {Token: Token{Ident, 5, 6}}},
		"$ 'a":  {{Token: Token{Param, 0, 1}, Invalid: true}, {Token: Token{Text, 2, 4}, Invalid: true, Unclosed: true}},
		"/* a":  {{Token: Token{EOF, 0, 4}, Comment: true, Invalid: true, Unclosed: true}},
	} {
		if got := Tolerant(text); !slices.Equal(got, want) {
			t.Errorf("%q: got %v, want %v", text, got, want)
		}
	}
}
