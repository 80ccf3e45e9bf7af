package engine

import (
	"errors"
	"slices"
	"testing"

	"github.com/apache/arrow/go/v17/arrow"
)

// The rows are those of Select, in one record or in several, and a write of the last ones meets no pin.
func TestSelectIntegerIDs(t *testing.T) {
	for _, prefix := range []string{"1", "c"} {
		s := streamShard(t, prefix, 70_000, "a note")
		for _, age := range []int64{0, 3, 90} {
			q := streamPlan(-1, younger(age))
			var got []string
			pins := 0
			err := s.SelectIntegerIDs(t.Context(), q, streamSchema(), func(rec arrow.Record) error {
				got, pins = append(got, lines(rec)...), s.st.Stats().Pins
				return nil
			})
			if want := serial(t, []*Shard{s}, q); err != nil || pins != 0 || !slices.Equal(got, want) {
				t.Errorf("%d rows, want %d, and %d pins at the last: %v", len(got), len(want), pins, err)
			}

			refusal, calls := errors.New("no more"), 0
			err = s.SelectIntegerIDs(t.Context(), q, streamSchema(), func(arrow.Record) error {
				calls++
				return refusal
			})
			if len(got) > 0 && (calls != 1 || err == nil || err.Error() != refusal.Error()) {
				t.Errorf("a receiver that fails is called %d times, and the error is %v", calls, err)
			}
		}
	}
}
