package intake

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/musterdb/muster/query/diag"
)

func TestOnlyAnUploadThatCannotCountTwiceSaysTryAgain(t *testing.T) {
	busy := diag.New(diag.Unavailable, diag.Span{}, "no room").WithHint("send them again").Because(diag.Busy)
	for name, c := range map[string]struct {
		in   *upload
		says bool
	}{
		"nothing is in":      {&upload{total: &Result{}, begun: true}, true},
		"all were rejected":  {&upload{total: &Result{Rows: 5, Rejected: 5}}, true},
		"it has a key":       {&upload{total: &Result{Rows: 5}, key: "k"}, true},
		"a batch is in":      {&upload{total: &Result{Rows: 5}}, false},
		"some groups stored": {&upload{total: &Result{}, begun: true, torn: true}, false},
	} {
		if got, _ := errors.AsType[*diag.Error](c.in.partialWriteError(busy)); got.SaysTryAgain() != c.says {
			t.Errorf("%s: %s, %s", name, got.Reason, got.Render())
		}
	}
}

func TestAnUploadThatIsCancelledHalfwayIsNoFaultOfTheServer(t *testing.T) {
	for cause, want := range map[error]diag.Code{
		context.Canceled:         diag.Canceled,
		context.DeadlineExceeded: diag.Canceled,
		errors.New("a bug"):      diag.Internal,
	} {
		in := &upload{total: &Result{Rows: 5}}
		got, _ := errors.AsType[*diag.Error](in.partialWriteError(fmt.Errorf("storing rows: %w", cause)))
		if got.Code != want || !strings.HasSuffix(got.Msg, "; the first 5 rows are in") {
			t.Errorf("%v: got %s, %s; want %s and the number of rows", cause, got.Code, got.Msg, want)
		}
	}
}
