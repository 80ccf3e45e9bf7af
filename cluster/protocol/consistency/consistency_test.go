package consistency

import (
	"math"
	"testing"
	"time"
)

func TestParse(t *testing.T) {
	token := Token{0: 7, 16: math.MaxUint64}
	for text, want := range map[string]Demand{
		"": {}, "linearizable": {}, " LOCAL": {Level: Local}, "session": {Level: Session}, "bounded  1m5s": {Level: Bounded, MaxAge: 65 * time.Second},
	} {
		want.Token = token
		if got, err := Parse(text, token.String()); err != nil || got != want {
			t.Errorf("%q: %+v, %v", text, got, err)
		}
	}
	for _, level := range []string{"strong", "bounded", "bounded 5", "bounded 0s", "bounded -1s", "local 5s"} {
		if _, err := Parse(level, ""); err == nil {
			t.Errorf("%q is taken for a level", level)
		}
	}
	for _, text := range []string{"?", token.String()[:20], token.String() + "AA", "B" + token.String()[1:]} {
		if _, err := Parse("session", text); err == nil {
			t.Errorf("%q is taken for a token", text)
		}
	}
}

func TestTokenOnlyGrows(t *testing.T) {
	ctx, r := With(t.Context(), Demand{Level: Session, Token: Token{5, 5, 5}})
	Of(ctx).Note(0, 9)
	Of(ctx).Note(1, 2)
	if !r.Raise() || r.Raise() || r.Token() != (Token{9, 5, 5}) {
		t.Errorf("%+v, %d", r.Demand(), r.Token())
	}
}
