package hashtable

import (
	"errors"
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/musterdb/muster/storage/testseed"
)

type key = [3]int64

// shapes draw the key of row n, so that a new table ends in a layout.
var shapes = []struct {
	name string
	kind layoutKind
	draw func(rng *rand.Rand, n int64) key
}{
	{"small", direct, func(rng *rand.Rand, _ int64) key {
		return key{rng.Int64N(9) - 4, 1e15 + rng.Int64N(20), Null * rng.Int64N(2)}
	}},
	{"falling", direct, func(_ *rand.Rand, n int64) key { return key{-n / 9, Null, Null} }},
	{"sessions", leading, func(rng *rand.Rand, n int64) key { return key{n / 2 * 1e14, n / 2, rng.Int64N(20) / 19} }},
	{"sparse", packed, func(rng *rand.Rand, n int64) key {
		return key{rng.Int64N(50) << 20, rng.Int64N(n/100 + 1), Null * rng.Int64N(2)}
	}},
	{"extreme", plain, func(rng *rand.Rand, _ int64) key {
		return key{math.MaxInt64 - rng.Int64N(20), Null + rng.Int64N(20), rng.Int64N(16) << 60}
	}},
}

// model holds a table against a map.
type model struct {
	*testing.T
	rng     *rand.Rand
	table   Table[int64]
	want    map[key]int32
	keys    []key
	columns int // how many the table gets; the others must be constant
	spare   int64
	charged int64
}

func newModel(t *testing.T, spare int64) *model {
	return &model{T: t, rng: rand.New(rand.NewPCG(testseed.Draw(t), 1)), want: map[key]int32{}, columns: len(key{}), spare: spare}
}

func (m *model) memory() Memory {
	return Memory{Spare: m.spare, Charge: func(bytes int64) error {
		m.charged += bytes
		return nil
	}}
}

func (m *model) must(err error) {
	m.Helper()
	if err != nil || m.charged != m.table.Bytes() {
		m.Fatalf("%d bytes are charged, and %d used: %v", m.charged, m.table.Bytes(), err)
	}
}

// feed looks for some batches of keys, and then adds them.
func (m *model) feed(batches int, draw func(*rand.Rand, int64) key) {
	n := int64(0)
	for range batches {
		columns, run, gap := make([][]int64, len(key{})), 1+5*m.rng.IntN(2), m.rng.IntN(2)
		var keys []key
		var rows []uint32
		for row := range uint32(m.rng.IntN(3 * batchRows)) {
			switch {
			case row > 0 && m.rng.IntN(run) > 0:
				keys = append(keys, keys[row-1])
			case len(m.keys) > 0 && m.rng.IntN(4) == 0:
				keys = append(keys, m.keys[m.rng.IntN(len(m.keys))])
			default:
				n++
				keys = append(keys, draw(m.rng, n))
			}
			for i, value := range keys[row] {
				columns[i] = append(columns[i], value)
			}
			if m.rng.IntN(9) >= gap {
				rows = append(rows, row)
			}
		}
		m.check(columns[:m.columns], keys, rows)
	}
}

func (m *model) check(columns [][]int64, keys []key, rows []uint32) {
	got, want := make([]int32, len(keys)), make([]int32, len(keys))
	m.must(m.table.Find(m.memory(), got, columns, rows))
	for _, row := range rows {
		want[row] = m.want[keys[row]] - 1
	}
	if !slices.Equal(got, want) {
		m.Fatalf("Find in %+v: got %v, want %v", m.table.layout, got, want)
	}
	hidden := rows[:min(len(rows), m.rng.IntN(3))]
	m.must(m.table.Append(m.memory(), got, columns, hidden))
	for _, row := range hidden {
		m.keys = append(m.keys, keys[row])
	}
	var gotNew, wantNew []uint32
	m.must(m.table.Intern(m.memory(), got, columns, rows, &gotNew))
	for _, row := range rows {
		if m.want[keys[row]] == 0 {
			m.keys = append(m.keys, keys[row])
			m.want[keys[row]] = int32(len(m.keys))
			wantNew = append(wantNew, row)
		}
		want[row] = m.want[keys[row]] - 1
		for i, value := range keys[row][:m.columns] {
			if stored := m.table.Column(i)[got[row]]; stored != value {
				m.Fatalf("column %d of %v is stored as %d", i, keys[row], stored)
			}
		}
	}
	if !slices.Equal(got, want) || !slices.Equal(gotNew, wantNew) {
		m.Fatalf("Intern in %+v: got %v and the new rows %v, want %v and %v", m.table.layout, got, gotNew, want, wantNew)
	}
}

func TestEachLayout(t *testing.T) {
	for _, shape := range shapes {
		m := newModel(t, 1<<30)
		m.feed(40, shape.draw)
		if m.table.layout.kind != shape.kind {
			t.Errorf("%s keys have the layout %+v", shape.name, m.table.layout)
		}
	}
}

func TestOnlyOutliersAreHashed(t *testing.T) {
	amounts := func(rng *rand.Rand, _ int64) key { return key{int64(math.Exp(7 + 1.3*rng.NormFloat64()))} }
	serials := func(_ *rand.Rand, n int64) key { return key{n - 1e12} }
	for _, draw := range []func(*rand.Rand, int64) key{amounts, serials} {
		m := newModel(t, 1<<30)
		m.columns = 1
		m.feed(40, func(rng *rand.Rand, n int64) key {
			if n%100 == 0 {
				return key{rng.Int64N(16) << 60} // one of these is Null
			}
			return draw(rng, n)
		})
		if m.table.layout.kind != windowed || m.table.index.len > m.table.len/4 {
			t.Errorf("%d of %d keys are hashed in %+v", m.table.index.len, m.table.len, m.table.layout)
		}
		for k, want := range m.want {
			if got := m.table.findOne(k[0]); got != want-1 {
				t.Fatalf("%d has the ordinal %d, want %d", k[0], got, want-1)
			}
		}
		m.feed(40, func(rng *rand.Rand, _ int64) key { return key{rng.Int64N(1 << 30)} })
	}
}

func TestKeysThatChangeTheirShape(t *testing.T) {
	for _, first := range shapes {
		for _, second := range shapes {
			for _, spare := range []int64{0, 1 << 30} {
				m := newModel(t, spare)
				m.feed(4, first.draw)
				m.feed(4, second.draw)
				m.table.Clear()
				clear(m.want)
				m.keys = nil
				m.feed(3, first.draw)
			}
		}
	}
}

// TestOrdinalsOutgrowAPackedKey looks for keys whose hashes differ only in bits that the ordinals have taken.
func TestOrdinalsOutgrowAPackedKey(t *testing.T) {
	m := newModel(t, 1<<30)
	draw := func(rng *rand.Rand, _ int64) key { return key{rng.Int64N(1 << 30), Null, Null} }
	m.feed(10, draw)
	m.table.index.grow(len(m.table.index.entries), math.MaxUint64>>20)
	m.feed(20, draw)
	if m.table.layout.kind != packed || m.table.indexHasWholeKeys() {
		t.Errorf("the layout is %+v", m.table.layout)
	}
}

func TestDeduplicate(t *testing.T) {
	for _, shape := range shapes {
		m := newModel(t, 1<<30)
		m.feed(3, shape.draw)
		for n := range int64(20_000) {
			k := shape.draw(m.rng, n%9000)
			m.must(m.table.Append(m.memory(), []int32{0}, [][]int64{k[0:1], k[1:2], k[2:3]}, allRows[:1]))
			m.keys = append(m.keys, k)
		}
		all := m.keys
		m.keys = nil
		clear(m.want)
		m.must(m.table.Deduplicate(m.memory(), func(ordinals []int32) error {
			for old, k := range all {
				if m.want[k] == 0 {
					m.keys = append(m.keys, k)
					m.want[k] = int32(len(m.keys))
				}
				if ordinals[old] != m.want[k]-1 {
					return fmt.Errorf("the %s key %v has the ordinal %d, want %d", shape.name, k, ordinals[old], m.want[k]-1)
				}
			}
			return nil
		}))
		m.feed(5, shape.draw)
	}
}

func TestInternOneAndReindex(t *testing.T) {
	for _, step := range []int64{1, 1 << 20, 1 << 52} {
		m := newModel(t, 1<<30)
		for _, sign := range []int64{1, -1} {
			for i := range int64(2000) {
				ordinal, err := m.table.InternOne(m.memory(), i%1000*step*sign)
				m.must(err)
				if int64(ordinal) != i%1000 {
					t.Fatalf("key %d in steps of %d has the ordinal %d", i%1000, step*sign, ordinal)
				}
			}
			for i := range m.table.Column(0) {
				m.table.Column(0)[i] *= -1
			}
			m.must(m.table.Reindex(m.memory()))
		}
	}
}

func TestNothingIsAllocatedBeyondTheBudget(t *testing.T) {
	errFull := errors.New("full")
	for _, step := range []int64{1, 1 << 20} {
		for budget := int64(1); budget < 1<<16; budget *= 3 {
			var table Table[int64]
			m := Memory{Spare: budget, Charge: func(bytes int64) error {
				if table.Bytes()+bytes > budget {
					return errFull
				}
				return nil
			}}
			var err error
			for i := int64(0); err == nil && i <= budget; i++ {
				_, err = table.InternOne(m, i*step)
			}
			if !errors.Is(err, errFull) || table.Bytes() > budget {
				t.Errorf("%d bytes of %d: %v", table.Bytes(), budget, err)
			}
		}
	}
}

func BenchmarkIntern(b *testing.B) {
	const rows = 1 << 20
	for _, c := range []struct{ values, step int32 }{{30, 1}, {30, 999}, {300, 999}, {3000, 99}} {
		b.Run(fmt.Sprint(c), func(b *testing.B) {
			x, y, ordinals := make([]int32, rows), make([]int32, rows), make([]int32, batchRows)
			for row := range x {
				x[row], y[row] = rand.Int32N(c.values)*c.step, rand.Int32N(c.values)*c.step
			}
			for b.Loop() {
				var table Table[int32]
				for from := 0; from < rows; from += batchRows {
					table.Intern(Memory{Spare: 1 << 30}, ordinals, [][]int32{x[from:], y[from:]}, allRows[:], nil)
				}
				table.Free()
			}
		})
	}
}

func TestFindCodesAgreesWithFind(t *testing.T) {
	var table Table[int64]
	if err := table.Intern(Memory{Spare: 1 << 20}, make([]int32, 4), [][]int64{{7, Null, 3, 40}}, allRows[:4], nil); err != nil {
		t.Fatal(err)
	}
	const base = 2
	if !table.FindsCodes(base, base, base+batchRows) || table.FindsCodes(-1, -1, 5) || table.FindsCodes(0, 0, 1<<32+3) {
		t.Fatal("it must take exactly the keys that are at or above the first position, and fit 31 bits")
	}
	keys := make([]int64, batchRows)
	for code := range keys {
		keys[code] = base + int64(code)
	}
	got, want := make([]int32, batchRows), make([]int32, batchRows)
	if err := table.Find(Memory{}, want, [][]int64{keys}, allRows[:]); err != nil {
		t.Fatal(err)
	}
	if FindCodes(&table, got, allRows[:], base) || !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}

func TestRareCollisionsOfALeadingColumn(t *testing.T) {
	m := newModel(t, 1<<30)
	m.feed(20, func(_ *rand.Rand, n int64) key { return key{n * 1e14, n, 0} })
	if m.table.layout.kind != leading || m.table.index.len > 0 {
		t.Fatalf("the layout is %+v, with %d collisions", m.table.layout, m.table.index.len)
	}
	// The first key is new and must be taken back, since the second has its position.
	keys := []key{{0, 0, 0}, {0, 0, 1}}
	for range 2 {
		m.check([][]int64{{0, 0}, {0, 0}, {0, 1}}, keys, []uint32{0, 1})
	}
}
