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
	m.feed(40, func(rng *rand.Rand, n int64) key { return key{n / 2 * 1e14, n / 2, rng.Int64N(2000) / 1999} })
	if m.table.layout.kind != leading {
		t.Errorf("the layout is %+v", m.table.layout)
	}
}
