package tabular

import (
	"bytes"
	"math/rand"
	"sync"
	"testing"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/ipc"
	"github.com/musterdb/muster/storage/testseed"
)

// TestArrowFrames: a stream is byte for byte the library's, whether records are written or made in pieces side by side.
func TestArrowFrames(t *testing.T) {
	seed := int64(testseed.Draw(t))
	r := rand.New(rand.NewSource(seed))
	var recs []arrow.Record
	for _, rows := range []int64{0, 1, 63, 64, 65, 1000} {
		rec := randomRecord(r, int(rows))
		recs = append(recs, rec, rec.NewSlice(rows/3, rows))
	}
	for n := range len(recs) + 1 {
		var want, whole, pieces bytes.Buffer
		lib := ipc.NewWriter(&want, ipc.WithSchema(testSchema()))
		a, err := NewWriter(&whole, Arrow, testSchema())
		if err != nil {
			t.Fatal(err)
		}
		b, err := newArrowWriter(&pieces, testSchema())
		if err != nil {
			t.Fatal(err)
		}
		made := make([][]byte, n)
		var wg sync.WaitGroup
		for i, rec := range recs[:n] {
			if err := lib.Write(rec); err != nil {
				t.Fatal(err)
			}
			if err := a.Write(rec); err != nil {
				t.Fatal(err)
			}
			wg.Go(func() {
				piece, err := b.Encode([]byte("x"), rec)
				if err != nil || piece[0] != 'x' {
					t.Errorf("record %d: %v", i, err)
				}
				made[i] = piece[1:]
			})
		}
		wg.Wait()
		for _, piece := range made {
			if err := b.WritePiece(piece); err != nil {
				t.Fatal(err)
			}
		}
		for _, w := range []Writer{a, b} {
			if err := w.Close(); err != nil {
				t.Fatal(err)
			}
		}
		if err := lib.Close(); err != nil {
			t.Fatal(err)
		}
		if !bytes.Equal(whole.Bytes(), want.Bytes()) || !bytes.Equal(pieces.Bytes(), want.Bytes()) {
			t.Fatalf("the stream of %d records is another one", n)
		}
	}
}
