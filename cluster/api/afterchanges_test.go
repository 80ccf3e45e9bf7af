package api

import (
	"errors"
	"testing"

	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/storage/change"
)

func TestAStatementThatChangedSomethingDoesNotSayTryAgain(t *testing.T) {
	t.Parallel()
	busy := diag.New(diag.Unavailable, diag.Span{}, "no room").WithHint("try again").Because(diag.Overloaded)
	one := change.Result{Updated: 1}
	for i, c := range []struct {
		err  error
		says bool
	}{
		{partialError(busy, 0, "contact", "updated", updateAdvice), true},
		{partialError(busy, 7, "contact", "updated", updateAdvice), false},
		{(&execution{}).afterChanges(busy), true},
		{(&execution{written: one}).afterChanges(busy), false},
		{(&execution{written: one, req: Request{IdempotencyKey: "k"}}).afterChanges(busy), true},
	} {
		if got, _ := errors.AsType[*diag.Error](c.err); got.SaysTryAgain() != c.says || (got.Hint == "try again") != c.says {
			t.Errorf("%d: %s, %s", i, got.Reason, got.Render())
		}
	}
}
