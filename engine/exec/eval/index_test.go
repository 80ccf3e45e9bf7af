package eval

import (
	"maps"
	"testing"

	"github.com/musterdb/muster/engine/exec/internal/evaltest"
)

// TestIndexInPieces asks a chunk whose events are too many for one index.
func TestIndexInPieces(t *testing.T) {
	_, s := evaltest.NewModel(t, evaltest.Rand(t), 300)
	defer func(n int) { indexPiece = n }(indexPiece)
	whole := indexPiece
	for _, cond := range []string{"DID buy PER qty [count(*) > 1]", "count(buy PER qty) > 1", "mode(buy.qty, 2 BY max(time)) > 3"} {
		q, err := bound("COUNT " + cond)
		if err != nil {
			t.Fatal(err)
		}
		indexPiece = whole
		want := evaluate(t, &s.View, q.Where)
		for _, indexPiece = range []int{1, 50} {
			if got := evaluate(t, &s.View, q.Where); len(want) == 0 || !maps.Equal(got, want) {
				t.Errorf("%s in pieces of %d: %d contacts, want %d", cond, indexPiece, len(got), len(want))
			}
		}
	}
}
