package member

import (
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/musterdb/muster/storage/bitmap"
	"github.com/musterdb/muster/storage/section"
	"github.com/musterdb/muster/storage/slab"
	"github.com/musterdb/muster/storage/testseed"
)

// TestModel edits chunks at random and compares them with a map, with pins that keep what was.
func TestModel(t *testing.T) {
	seed := testseed.Draw(t)
	r := rand.New(rand.NewPCG(seed, 0))
	for _, contacts := range []int{1, 64, 700, 65_536} {
		for _, instants := range [][]int64{{5}, {1_700_000_000_000, 1_700_000_000_001}, {0, 86_400_000, 400 * 86_400_000}, {math.MinInt64, -1, math.MaxInt64}} {
			a := slab.NewArena(slab.New())
			model(t, r, a, contacts, instants)
			if used, _ := a.Used(); used != 0 {
				t.Fatalf("%d bytes are left", used)
			}
		}
	}
}

func model(t *testing.T, r *rand.Rand, a *slab.Arena, contacts int, instants []int64) {
	var c Chunk
	want := map[int]int64{}
	for range 10 {
		edits := make([]Edit, 1+r.IntN(max(1, contacts/4)))
		touched := false
		for i := range edits {
			e := Edit{uint16(r.IntN(contacts)), Do(r.IntN(3)), instants[r.IntN(len(instants))]}
			_, is := want[int(e.Row)]
			switch {
			case e.Do == Leave:
				touched = touched || is
				delete(want, int(e.Row))
			case e.Do == Set || !is:
				touched = true
				want[int(e.Row)] = e.At
			}
			edits[i] = e
		}
		pin, was := a.Pin(), c
		before := read(&was)
		next, changed := c.Edited(a, edits)
		if changed != touched {
			t.Fatalf("edits changed something: %v, not %v", changed, touched)
		}
		if changed {
			c.Free(a)
			c = next
		}
		if !slices.Equal(read(&was), before) {
			t.Fatal("a pin sees edits")
		}
		a.Release(pin)
		check(t, &c, want, contacts, instants)
		again := Of(a, words(want), func(row int) int64 { return want[row] })
		same(t, &again, &c)
		again.Free(a)
		if c.Len() > 0 {
			back := image(t, a, &c, contacts)
			same(t, &back, &c)
			back.Free(a)
		}
	}
	c.Free(a)
}

type cell struct {
	row int
	at  int64
}

func read(c *Chunk) (all []cell) {
	c.Each(func(row int, at int64) { all = append(all, cell{row, at}) })
	return all
}

func words(members map[int]int64) []uint64 {
	w := make([]uint64, bitmap.Words)
	for row := range members {
		w[row>>6] |= 1 << (row & 63)
	}
	return w
}

func check(t *testing.T, c *Chunk, want map[int]int64, contacts int, instants []int64) {
	t.Helper()
	all := read(c)
	if len(all) != len(want) || c.Len() != len(want) {
		t.Fatalf("%d and %d members, not %d", len(all), c.Len(), len(want))
	}
	for i, m := range all {
		if at, ok := want[m.row]; !ok || at != m.at || i > 0 && all[i-1].row >= m.row {
			t.Fatalf("row %d was added at %d, not %d", m.row, m.at, at)
		}
	}
	for row := range min(contacts, 300) {
		at, ok := c.At(row)
		if w, is := want[row]; ok != is || ok && at != w {
			t.Fatalf("row %d: %d %v, not %d %v", row, at, ok, w, is)
		}
	}
	for _, until := range append(instants, 86_399_999) {
		some := map[int]int64{}
		for row, at := range want {
			if at <= until {
				some[row] = at
			}
		}
		got := make([]uint64, (contacts+63)/64)
		c.PutUntil(got, until)
		if !slices.Equal(got, words(some)[:len(got)]) {
			t.Fatalf("other members until %d", until)
		}
	}
}

// same holds that the same members are kept by the same bytes.
func same(t *testing.T, a, b *Chunk) {
	t.Helper()
	if !slices.Equal(a.mem, b.mem) || a.base != b.base && a.n > 0 || a.n != b.n || a.width != b.width || a.form != b.form {
		t.Fatalf("the same %d members are kept in two ways", a.n)
	}
}

func image(t *testing.T, a *slab.Arena, c *Chunk, contacts int) Chunk {
	t.Helper()
	var e section.Encoder
	c.AppendImage(&e)
	d := section.NewDecoder(e.B)
	back := Read(d, a, contacts)
	if err := d.End(); err != nil {
		t.Fatal(err)
	}
	return back
}

// FuzzRead holds that bytes from outside give members or an error, and that what is read can be asked.
func FuzzRead(f *testing.F) {
	a := slab.NewArena(slab.New())
	for _, n := range []int{1, 50, 5000} {
		for _, step := range []int64{0, 1, 1 << 33} {
			members := map[int]int64{}
			for row := range n {
				members[row*7] = int64(row) * step
			}
			c := Of(a, words(members), func(row int) int64 { return members[row] })
			var e section.Encoder
			c.AppendImage(&e)
			f.Add(e.B)
		}
	}
	f.Fuzz(func(t *testing.T, b []byte) {
		a := slab.NewArena(slab.New())
		d := section.NewDecoder(b)
		c := Read(d, a, 65_536)
		if d.End() == nil && len(read(&c)) != c.Len() {
			t.Fatal("a member is missing")
		}
		c.Free(a)
		if used, _ := a.Used(); used != 0 {
			t.Fatalf("%d bytes are left", used)
		}
	})
}

func BenchmarkEdit(b *testing.B) {
	a := slab.NewArena(slab.New())
	for _, spread := range []int64{0, 86_400_000} {
		for _, n := range []int{65, 655, 6554, 65_000} {
			r := rand.New(rand.NewPCG(1, 1))
			members := map[int]int64{}
			for len(members) < n {
				members[r.IntN(65_536)] = 1_700_000_000_000 + spread*r.Int64N(300)
			}
			c := Of(a, words(members), func(row int) int64 { return members[row] })
			b.Run(fmt.Sprintf("instants=%v/%d", spread > 0, n), func(b *testing.B) {
				for b.Loop() {
					edits := []Edit{{uint16(r.IntN(65_536)), Set, 1_700_000_000_000}, {uint16(r.IntN(65_536)), Leave, 0}}
					if next, changed := c.Edited(a, edits); changed {
						next.Free(a)
					}
				}
			})
		}
	}
}
