package hashtable

import (
	"math/rand/v2"
	"testing"
)

func (m *model) restartSmall() {
	m.table.Clear()
	m.table.ExpectFew(m.memory())
	m.keys = nil
	clear(m.want)
}

func TestSmallTableIsClearedAndOutgrown(t *testing.T) {
	m := newModel(t, 1<<30)
	for _, shape := range shapes[:4] {
		m.restartSmall()
		m.feed(3, shape.draw)
	}
	m.restartSmall()
	draw := func(rng *rand.Rand, _ int64) key { return key{rng.Int64N(9), rng.Int64(), 0} }
	m.feed(3, draw)
	if !m.table.isSmall {
		t.Error("a few keys have left the small index")
	}
	for m.table.Len() <= smallKeys {
		m.feed(5, draw)
	}
	m.restartSmall()
	m.feed(3, draw)
}

func TestKeysWithOneFingerprintDiffer(t *testing.T) {
	factor := uint64(fingerprintFactor)
	m := newModel(t, 1<<30)
	m.restartSmall()
	for _, k := range []key{{0, 1, 0}, {0, 0, int64(factor)}, {0, 1, 0}} {
		m.check([][]int64{k[:1], k[1:2], k[2:]}, []key{k}, []uint32{0})
	}
}

func TestRareCollisionsOfALeadingColumn(t *testing.T) {
	m := newModel(t, 1<<30)
	m.feed(20, func(_ *rand.Rand, n int64) key { return key{n * 1e14, n, 0} })
	if m.table.layout.kind != leading || m.table.Hashed() > 0 {
		t.Fatalf("the layout is %+v, with %d collisions", m.table.layout, m.table.Hashed())
	}
	// The first key is new and must be taken back, since the second has its position.
	keys := []key{{0, 0, 0}, {0, 0, 1}}
	for range 2 {
		m.check([][]int64{{0, 0}, {0, 0}, {0, 1}}, keys, []uint32{0, 1})
	}
}
