package httpd

import (
	"testing"

	"github.com/musterdb/muster/query/diag"
)

// Under an overload most requests are refused, so a refusal must cost far less than an answer.
func TestARefusalForLoadIsNotReworded(t *testing.T) {
	overloaded := diag.New(diag.Unavailable, diag.Span{}, "the server is overloaded: it evaluates 16 statements").Because(diag.Overloaded)
	for _, refusal := range []*diag.Error{overloaded, diag.New(diag.RateLimited, diag.Span{}, "the token has sent too many requests")} {
		refusal = refusal.WithHint("try again in a second; SHOW QUERIES lists what runs")
		if words := ProblemOf(refusal).Plain; words == nil || words != ProblemOf(overloaded).Plain {
			t.Errorf("%v has words of its own: %+v", refusal, words)
		}
	}
}
