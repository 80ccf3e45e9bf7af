package tile

import (
	"testing"

	"github.com/musterdb/muster/storage/testseed"
)

// TestSizesOfBlocks has events at two rates, with milliseconds and without.
func TestSizesOfBlocks(t *testing.T) {
	for _, c := range []struct {
		days, step  int64
		least, most int // events of the largest block
	}{
		{days: 360, step: 1, least: splitAt / 4, most: splitAt},
		{days: 24, step: 1, least: splitAt, most: splitShortAt},
		{days: 24, step: 1000, least: splitAt / 4, most: splitAt},
	} {
		w := newWorld(t, testseed.Draw(t))
		e := &w.sc.Events[0]
		for range 8 {
			b := w.batch(e, 2000, 1000, func() int64 { return (1_700_000_000_000+w.rng.Int64N(c.days*day))/2000*2000 + c.step })
			w.do(func(tx *Tx) { w.append(tx, e, b) })
		}
		check(t, &w.s.View, w.sc, w.freeze())
		largest := 0
		for _, b := range w.blocks() {
			largest = max(largest, b.Len())
		}
		if largest < c.least || largest >= c.most {
			t.Errorf("%+v: the largest block has %d events", c, largest)
		}
	}
}
