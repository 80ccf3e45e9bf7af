package pglex

import "testing"

func TestPlainStrings(t *testing.T) {
	for text, want := range map[string]string{
		`x = E'a\tb\\' OR y`:       "x =  'a\tb\\'   OR y",
		`e'\'; --' ; 'e''' "E'"`:   ` '''; --' ; 'e''' "E'"`,
		`E'\101\x42\u017c\q'`:      ` 'ABżq'           `,
		`date'2026-01-01' -- E'\n`: `date'2026-01-01' -- E'\n`,
		`E'open\'`:                 `E'open\'`,
	} {
		if got := PlainStrings(text); got != want {
			t.Errorf("%s: got %q, want %q", text, got, want)
		}
	}
}

func FuzzTokens(f *testing.F) {
	f.Add(`SELECT E'\u00e9\'', "a""b", $1::int, 1.5e-3 /* c */ !~~* -- d`)
	f.Fuzz(func(t *testing.T, text string) {
		plain := PlainStrings(text)
		if len(plain) != len(text) {
			t.Fatalf("%q became %q", text, plain)
		}
		for s := New(plain); s.Token.Kind != End; {
			if token := s.Next(); token.At.End <= token.At.Start {
				t.Fatalf("%v is empty", token)
			}
		}
	})
}
