package consistency

import "testing"

// FuzzHeaders holds that a token which is accepted survives being written and read again.
func FuzzHeaders(f *testing.F) {
	f.Add("session", Token{1, 0, 1 << 40}.String())
	f.Add("bounded 5s", "")
	f.Fuzz(func(t *testing.T, level, token string) {
		d, err := Parse(level, token)
		if err != nil {
			return
		}
		if again, err := ParseToken(d.Token.String()); err != nil || again != d.Token {
			t.Errorf("%v became %v, %v", d.Token, again, err)
		}
	})
}
