package admission

import (
	"errors"
	"testing"

	"github.com/musterdb/muster/query/diag"
)

// TestRowsThatCannotFitAreNotToldToComeAgain: only what others hold makes a refusal temporary.
func TestRowsThatCannotFitAreNotToldToComeAgain(t *testing.T) {
	for _, c := range []struct {
		ofOthers, bytes int64
		want            diag.Code
	}{{0, 20, diag.Limit}, {30, 10, diag.Unavailable}} {
		m := poolOf(50, 0)
		if err := m.NewReservation(greedy).Reserve(c.ofOthers); err != nil {
			t.Fatal(err)
		}
		err := m.NewUpload().Reserve(freeUpload + c.bytes)
		if refusal, ok := errors.AsType[*diag.Error](err); !ok || refusal.Code != c.want {
			t.Errorf("%d bytes beside %d: %v, want %s", uploadCopies*c.bytes, c.ofOthers, err, c.want)
		}
	}
}
