package intake

import (
	"errors"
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
