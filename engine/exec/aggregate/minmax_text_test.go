package aggregate

import (
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/musterdb/muster/storage/testseed"
)

// TestBestTextsShareBlocks compares with plain strings, while texts of any length replace each other.
func TestBestTextsShareBlocks(t *testing.T) {
	const slots = 300
	r := rand.New(rand.NewPCG(testseed.Draw(t), 0))
	for _, sign := range []int{1, -1} {
		e := &textMinMax{sign: sign}
		e.grow(slots)
		want := map[int32]string{}
		for range 20 * slots {
			slot := r.Int32N(slots - 1)
			s := strings.Repeat(string(rune('a'+r.IntN(26))), r.IntN(1<<r.IntN(18)))
			if old, has := want[slot]; !has || strings.Compare(s, old)*sign > 0 {
				want[slot] = s
			}
			e.addText(slot, []byte(s))
		}
		for slot := range int32(slots) {
			s, has := want[slot]
			if got := e.text(slot); string(got) != s || (got != nil) != has {
				t.Fatalf("slot %d has %.20q of %d bytes, not %.20q of %d", slot, got, len(got), s, len(s))
			}
		}
	}
}

// TestReplacedTextsLeaveLittle has each text beat the last, and be longer. Its room, the rooms before it, and the unused ends of blocks
// may each double the memory.
func TestReplacedTextsLeaveLittle(t *testing.T) {
	const longest = 5000
	e := &textMinMax{sign: 1}
	e.grow(1)
	var growth int64
	for n := range longest {
		growth += e.addText(0, []byte(strings.Repeat("a", n)))
	}
	if growth < longest || growth > 8*longest {
		t.Errorf("texts of up to %d bytes are counted with %d", longest, growth)
	}
}
