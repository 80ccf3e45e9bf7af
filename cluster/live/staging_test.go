package live

import (
	"bytes"
	"math/rand/v2"
	"testing"

	"github.com/musterdb/muster/storage/testseed"
)

func TestShardsShareOnlyEqualPieces(t *testing.T) {
	r := rand.New(rand.NewPCG(testseed.Draw(t), 0))
	pieces := [][]byte{bytes.Repeat([]byte{1}, pieceBytes), bytes.Repeat([]byte{2}, pieceBytes), {1}}
	var buffers stagingBuffers
	var staged [3]stagedUpdate
	var want [len(staged)][]byte
	for range 100 {
		i, piece := r.IntN(len(staged)), pieces[r.IntN(5)%len(pieces)]
		staged[i].add(piece, &buffers)
		want[i] = append(want[i], piece...)
		if len(piece) == pieceBytes && len(want[i]) < 4*pieceBytes {
			continue
		}
		if !bytes.Equal(staged[i].take(), want[i]) {
			t.Fatal("a shard has staged other bytes than its own")
		}
		want[i] = nil
	}

	whole := bytes.Join(pieces, nil)
	offered := buffers.offer(whole)
	var u stagedUpdate
	for _, piece := range pieces {
		u.add(piece, &buffers)
	}
	if u.shared != offered || &u.bytes[0] != &whole[0] {
		t.Error("the pieces of the leader's own update were copied")
	}
}
