package lex

import (
	"strings"
	"testing"
)

func TestEscapeStrings(t *testing.T) {
	for written, want := range map[string]string{
		`E'a\tb\\'`: "a\tb\\", `e'it\'s; -- it''s'`: "it's; -- it's", `E'\101\x42\u017c\q'`: "ABżq", `E''`: "", `E'\\\''`: `\'`,
	} {
		text := "(" + written + ")"
		tokens, err := All(text)
		if err != nil || len(tokens) != 4 || tokens[1] != (Token{Text, 1, len(text) - 1}) || Unquote(written) != want {
			t.Errorf("%s has the tokens %v (%v) and the value %q", written, tokens, err, Unquote(written))
		}
		if lexemes := Tolerant(text); len(lexemes) != 3 || lexemes[1].Token != tokens[1] {
			t.Errorf("%s has the lexemes %v", written, lexemes)
		}
		if span, _, _ := Split(text+"; next", 0); span.End != len(text) {
			t.Errorf("%s is split at %d", text, span.End)
		}
	}
	// Here the e ends another token, so the backslash is a plain character.
	for _, text := range []string{`date'\'`, `$e'\'`, `1e'\'`, `e"\"`, `E '\'`} {
		tokens, err := All(text)
		if span, _, _ := Split(text+"; next", 0); err != nil || len(tokens) != 3 || span.End != len(text) {
			t.Errorf("%s has the tokens %v (%v), and is split at %d", text, tokens, err, span.End)
		}
	}
	for text, want := range map[string]string{
		`E'open\'`: "not closed", `E'open\`: "not closed", `E'\xff'`: "UTF-8", `E'\u12'`: "UTF-8", "E'" + strings.Repeat("a", MaxText+1) + "'": "1 MiB",
	} {
		if _, err := All(text); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%.20s: %.200v", text, err)
		}
	}
}
