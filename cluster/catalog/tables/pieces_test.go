package tables

import (
	"bytes"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/musterdb/muster/storage/schema"
	"github.com/musterdb/muster/storage/testseed"
)

func TestPiecesHaveTheRowsOfTheirChangeWithinTheLimits(t *testing.T) {
	r := rand.New(rand.NewPCG(testseed.Draw(t), 0))
	for _, rows := range []int{0, 1, maxPieceRows, maxPieceRows + 1, MaxChangeRows + 1000} {
		whole := drawn(r, model{}, rows, 1000)
		whole.Extended = !whole.Delete && r.IntN(2) == 0
		if rows > MaxChangeRows {
			whole.Delete = false
			for i := range 50 {
				whole.Rows[r.IntN(rows)].Cells = []Cell{{Value: schema.Value{Kind: schema.KindText, S: strings.Repeat("x", i*maxPieceBytes/45)}}}
			}
		}
		encoded := whole.Encode()
		pieces, err := Split(encoded)
		if err != nil {
			t.Fatal(err)
		}
		joined := Change{Delete: whole.Delete, Extended: whole.Extended}
		for _, piece := range pieces {
			c, err := Decode(piece)
			if err != nil {
				t.Fatal(err)
			}
			const headBytes = 3
			if n := len(c.Rows); n == 0 || n > maxPieceRows || n > 1 && len(piece) > headBytes+maxPieceBytes || c.Delete != whole.Delete {
				t.Fatalf("a piece has %d rows and %d bytes, and deletes: %t", n, len(piece), c.Delete)
			}
			joined.Rows = append(joined.Rows, c.Rows...)
		}
		if !bytes.Equal(joined.Encode(), encoded) {
			t.Errorf("the pieces of %d rows have other rows", rows)
		}
		if _, err := Split(encoded[:len(encoded)-1]); err == nil {
			t.Errorf("%d rows are split although their last byte is missing", rows)
		}
	}
}
