package column

import (
	"bytes"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/musterdb/muster/storage/schema"
	"github.com/musterdb/muster/storage/section"
	"github.com/musterdb/muster/storage/slab"
	"github.com/musterdb/muster/storage/testseed"
)

// attrKinds has values for each encoding.
var attrKinds = []struct {
	name  string
	value func(r *rand.Rand) schema.Value
}{
	{"bits", func(r *rand.Rand) schema.Value { return schema.Value{Kind: schema.KindBool, I: r.Int64N(2)} }},
	{"constant", func(*rand.Rand) schema.Value { return schema.Value{Kind: schema.KindInt, I: 7} }},
	{"one byte", func(r *rand.Rand) schema.Value { return schema.Value{Kind: schema.KindInt, I: r.Int64N(100) - 50} }},
	{"growing", func(r *rand.Rand) schema.Value {
		return schema.Value{Kind: schema.KindInt, I: r.Int64N(1 << min(int(5*r.ExpFloat64()), 62))}
	}},
	{"close instants", func(r *rand.Rand) schema.Value {
		return schema.Value{Kind: schema.KindTimestamp, I: 1e12 + r.Int64N(1e6)}
	}},
	{"instants", func(r *rand.Rand) schema.Value { return schema.Value{Kind: schema.KindTimestamp, I: r.Int64N(1e12)} }},
	{"scaled", func(r *rand.Rand) schema.Value {
		return schema.Value{Kind: schema.KindFloat, F: float64(r.IntN(999)) / 100}
	}},
	{"floats", func(r *rand.Rand) schema.Value { return schema.Value{Kind: schema.KindFloat, F: r.NormFloat64()} }},
	{"codes", func(r *rand.Rand) schema.Value {
		return schema.Value{Kind: schema.KindText, S: fmt.Sprint(r.IntN(400))}
	}},
	{"plain", func(r *rand.Rand) schema.Value {
		return schema.Value{Kind: schema.KindText, S: fmt.Sprint(r.Uint32(), []string{"", "@a.example", "@b.example"}[r.IntN(3)])}
	}},
}

// attrModel is an AttrChunk beside a map of its values.
type attrModel struct {
	t         *testing.T
	r         *rand.Rand
	arena     *slab.Arena
	typ       schema.Type
	dict      *Dict
	chunk     AttrChunk
	rows      int
	want      map[int]schema.Value
	expansion Expansion
}

// write stores values, of which some are null, as a shard does.
func (m *attrModel) write(values map[int]schema.Value) {
	if m.chunk.Values() == nil {
		m.chunk = DenseChunk(New(m.arena, m.typ, m.dict))
	}
	m.chunk = m.chunk.Writable()
	rows := slices.Sorted(maps.Keys(values))
	m.r.Shuffle(len(rows), func(i, j int) { rows[i], rows[j] = rows[j], rows[i] })
	for _, row := range rows {
		c, place := m.chunk.CellToWrite(row, m.rows)
		c.SetValue(place, values[row])
		m.want[row] = values[row]
		if values[row].Null() {
			delete(m.want, row)
		}
	}
	m.chunk.Settle(m.rows)
}

// check reads a chunk in every way.
func (m *attrModel) check(a AttrChunk, want map[int]schema.Value) {
	m.t.Helper()
	if a.Count() != len(want) || len(want) == 0 && a.Values() != nil {
		m.t.Fatalf("%d values, want %d", a.Count(), len(want))
	}
	if len(want) == 0 {
		return
	}
	same := func(how string, row int, got schema.Value) {
		if w := want[row]; got.Kind != w.Kind || got.I != w.I || got.F != w.F || got.S != w.S {
			m.t.Fatalf("%s of row %d is %+v, want %+v", how, row, got, w)
		}
	}

	// An image refuses a dense chunk that breaks an invariant, such as a null that is not zero.
	dense := a.Dense(m.rows, &m.expansion)
	m.throughImage(DenseChunk(dense)).Free()
	if err := errors.Join(checkArray(dense), checkArray(a.Values())); err != nil {
		m.t.Fatal(err)
	}
	var asked []uint32
	for row := range m.rows {
		same("the expansion", row, dense.Value(row))
		if dense.Enc() == Plain && !dense.Null(row) && dense.Prints()[row] != Print(dense.Text(row)) {
			m.t.Fatalf("row %d has a wrong hash", row)
		}
		var cell schema.Value
		if c, place := a.Cell(row); c != nil {
			cell = c.Value(place)
		}
		same("the cell", row, cell)
		if m.r.IntN(3) == 0 {
			asked = append(asked, uint32(row))
		}
	}
	for range 50 {
		asked = append(asked, uint32(m.r.IntN(m.rows)))
	}
	for k, place := range Places(a, make([]uint32, len(asked)), asked) {
		same("the place", int(asked[k]), a.Values().Value(int(place)))
	}
	var rows []int
	for row, place := range a.Each() {
		same("Each", row, a.Values().Value(place))
		rows = append(rows, row)
	}
	if !slices.Equal(rows, slices.Sorted(maps.Keys(want))) {
		m.t.Fatalf("Each yields the rows %v", rows)
	}
}

func imageOfAttr(a AttrChunk) []byte {
	var e section.Encoder
	a.AppendImage(&e)
	return e.B
}

func (m *attrModel) read(image []byte) (AttrChunk, error) {
	var file bytes.Buffer
	if err := section.NewWriter(&file).Section(1, image); err != nil {
		m.t.Fatal(err)
	}
	d, err := section.NewReader(&file).Next(1)
	if err != nil {
		m.t.Fatal(err)
	}
	a := ReadAttrChunk(d, m.arena, m.typ, m.dict, m.rows)
	return a, d.End()
}

func (m *attrModel) throughImage(a AttrChunk) AttrChunk {
	m.t.Helper()
	back, err := m.read(imageOfAttr(a))
	if err != nil || !bytes.Equal(imageOfAttr(a), imageOfAttr(back)) {
		m.t.Fatalf("the chunk does not come back from its image: %v", err)
	}
	return back
}

func newAttrModel(t *testing.T, kind schema.Kind, rows int) *attrModel {
	m := &attrModel{t: t, r: rand.New(rand.NewPCG(testseed.Draw(t), 0)), arena: slab.NewArena(slab.New()), rows: rows}
	m.typ, m.want = schema.Type{Kind: kind}, map[int]schema.Value{}
	if kind == schema.KindText {
		m.dict = NewDict(m.arena)
	}
	return m
}

// TestAttrChunk fills and empties a chunk, so that it changes its layout both ways, under pins and through images.
func TestAttrChunk(t *testing.T) {
	seed := testseed.Draw(t)
	for _, kind := range attrKinds {
		t.Run(kind.name, func(t *testing.T) {
			m := newAttrModel(t, kind.value(rand.New(rand.NewPCG(seed, 0))).Kind, 0)
			m.rows = 1000 + m.r.IntN(1000)
			if kind.name == "plain" {
				m.dict.closed = true
			}
			var layouts []bool
			for _, perMille := range []int{5, 10, 20, 15, 100, 150, 400, 200, 100, 20, 5, 0, 1, 10} {
				pin, pinned, then := m.arena.Pin(), m.chunk, maps.Clone(m.want)
				m.write(m.changesTowards(m.rows*perMille/1000, kind.value))
				m.check(pinned, then)
				m.arena.Release(pin)
				m.check(m.chunk, m.want)
				if len(m.want) == 0 {
					continue
				}
				layouts = append(layouts, m.chunk.Sparse())
				next := m.chunk.Tight()
				if next == m.chunk {
					next = m.throughImage(m.chunk)
				}
				m.check(next, m.want)
				if m.r.IntN(2) == 0 {
					m.chunk, next = next, m.chunk
				}
				next.Free()
			}
			if got := slices.Compact(layouts); !slices.Equal(got, []bool{true, false, true}) {
				t.Errorf("the chunk was sparse in these turns: %v", got)
			}
			m.chunk.Free()
			if m.dict != nil {
				m.dict.Free()
			}
			if used, _ := m.arena.Used(); used != 0 {
				t.Errorf("%d bytes are not freed", used)
			}
		})
	}
}

// changesTowards returns writes after which the chunk has about so many values. Some overwrite a value.
func (m *attrModel) changesTowards(count int, value func(*rand.Rand) schema.Value) map[int]schema.Value {
	changes := map[int]schema.Value{}
	have := len(m.want)
	for _, row := range m.r.Perm(m.rows) {
		_, has := m.want[row]
		switch {
		case has && have > count:
			changes[row] = schema.Value{}
			have--
		case !has && have < count:
			changes[row] = value(m.r)
			have++
		case has && m.r.IntN(4) == 0:
			changes[row] = value(m.r)
		}
	}
	return changes
}

// TestSparseCostsByValues holds the memory and the image of a full chunk to its values, and fills all of its rows in one write.
func TestSparseCostsByValues(t *testing.T) {
	m := newAttrModel(t, schema.KindInt, schema.ChunkRows)
	wide := func(r *rand.Rand) schema.Value { return schema.Value{Kind: schema.KindInt, I: r.Int64()} }
	for _, count := range []int{100, 4000} {
		m.write(m.changesTowards(count, wide))
		if memory, image := int(m.chunk.Bytes()), len(imageOfAttr(m.chunk)); memory > 20*count || image > 11*count {
			t.Errorf("%d values of 8 bytes take %d bytes, and %d in an image", count, memory, image)
		}
	}
	m.write(m.changesTowards(m.rows, wide))
	m.check(m.chunk, m.want)
}

// TestDamagedSparseImage spoils a sparse chunk in each way that readers rely on not to happen.
func TestDamagedSparseImage(t *testing.T) {
	for want, spoil := range map[string]func(a AttrChunk){
		"two cells":          func(a AttrChunk) { a.index.rows[2] = a.index.rows[1] },
		"a cell of row 100":  func(a AttrChunk) { a.index.rows[1] = 100 },
		"belongs to a row":   func(a AttrChunk) { a.values.SetInt(0, 1); a.values.SetNull(1) },
		"without a value":    func(a AttrChunk) { a.values.SetNull(1); a.values.SetNull(2) },
		"a column of 4 rows": func(a AttrChunk) { a.values.AppendInt(1) },
		"52 is more than 51": func(a AttrChunk) { a.index.rows = make([]uint16, 52) },
	} {
		m := newAttrModel(t, schema.KindInt, 100)
		m.write(map[int]schema.Value{3: {Kind: schema.KindInt, I: 1}, 70: {Kind: schema.KindInt, I: 2}})
		spoil(m.chunk)
		before, _ := m.arena.Used()
		_, err := m.read(imageOfAttr(m.chunk))
		if after, _ := m.arena.Used(); err == nil || !strings.Contains(err.Error(), want) || after != before {
			t.Errorf("want %q, got %v and %d bytes more", want, err, after-before)
		}
	}
}
