package tables

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"reflect"
	"strings"
	"testing"

	"github.com/musterdb/muster/engine/exec/lookup"
	"github.com/musterdb/muster/query/calendar"
	"github.com/musterdb/muster/storage/schema"
	"github.com/musterdb/muster/storage/section"
	"github.com/musterdb/muster/storage/testseed"
)

var columns = []schema.Column{
	{Name: "city", Type: schema.Type{Kind: schema.KindText}}, {Name: "n", Type: schema.Type{Kind: schema.KindInt}},
	{Name: "price", Type: schema.Type{Kind: schema.KindDecimal, Scale: 2}}, {Name: "f", Type: schema.Type{Kind: schema.KindFloat}},
	{Name: "tags", Type: schema.Type{Kind: schema.KindSet}}, {Name: "k", Type: schema.Type{Kind: schema.KindKey}},
	{Name: "on", Type: schema.Type{Kind: schema.KindBool}}, {Name: "day", Type: schema.Type{Kind: schema.KindDate}},
}

// value draws a value of a type, null now and then.
func value(r *rand.Rand, t schema.Type) schema.Value {
	v := schema.Value{Kind: t.Kind, Scale: t.Scale}
	n := r.IntN(5)
	switch {
	case n == 4:
		return schema.Value{}
	case t.Kind == schema.KindText:
		v.S = strings.Repeat("ż", n*40)
	case t.Kind == schema.KindFloat:
		v.F = float64(n) / 2
	case t.Kind == schema.KindSet:
		for i := range n {
			v.Set = append(v.Set, fmt.Sprint("t", i))
		}
	case t.Kind == schema.KindBool:
		v.I = int64(n % 2)
	default:
		v.I = int64(n-2) << (r.IntN(60))
	}
	return v
}

type model map[string][]schema.Value

// keyOf returns the i-th of so many keys. Their number chooses their form, so that each kind of index occurs.
func keyOf(i, keys int) string {
	switch {
	case keys%10 == 1:
		return fmt.Sprint(i*i - 9)
	case keys%10 == 2:
		return fmt.Sprint(i << 32)
	case i%2 == 0:
		return fmt.Sprint(i)
	}
	return fmt.Sprint("0", i-1)
}

// drawn draws a change of a few rows and does it to the model.
func drawn(r *rand.Rand, m model, rows, keys int) *Change {
	c := &Change{Delete: r.IntN(4) == 0}
	for range rows {
		row := Row{Key: keyOf(r.IntN(keys), keys)}
		if c.Delete {
			delete(m, row.Key)
			c.Rows = append(c.Rows, row)
			continue
		}
		cells := make([]schema.Value, len(columns))
		copy(cells, m[row.Key])
		for i, col := range columns {
			if r.IntN(3) > 0 {
				cells[i] = value(r, col.Type)
				row.Cells = append(row.Cells, Cell{Column: i, Value: cells[i]})
			}
		}
		m[row.Key] = cells
		c.Rows = append(c.Rows, row)
	}
	return c
}

func check(t *testing.T, what string, tab *Table, m model) {
	t.Helper()
	if tab.Len() != len(m) {
		t.Fatalf("%s: %d rows, want %d", what, tab.Len(), len(m))
	}
	for key, cells := range m {
		for i := range cells {
			if got := tab.Value(key, i); !reflect.DeepEqual(got, cells[i]) {
				t.Fatalf("%s: %s.%s is %v, want %v", what, key, columns[i].Name, got, cells[i])
			}
			if got := tab.ValueByHash(Hash(key), i); !reflect.DeepEqual(got, cells[i]) {
				t.Fatalf("%s: by hash %s.%s is %v, want %v", what, key, columns[i].Name, got, cells[i])
			}
		}
	}
	if v := tab.Value("not there", 0); !v.Null() || tab.Has("not there") {
		t.Fatalf("%s: a row that is not there has %v", what, v)
	}
	seen := 0
	last := uint64(0)
	bytes := int64(0)
	tab.EachRow(func(values []schema.Value) bool {
		key := values[0].S
		bytes += newRow(key, m[key]).size()
		if !reflect.DeepEqual(values[1:], m[key]) {
			t.Fatalf("%s: the row %v is walked, want %v", what, values, m[key])
		}
		if h := Hash(key); h < last {
			t.Fatalf("%s: out of order", what)
		} else {
			last = h
		}
		seen++
		return true
	})
	if seen != len(m) || bytes != tab.RowBytes() {
		t.Fatalf("%s: %d rows are walked of %d, with %d bytes of %d", what, seen, len(m), bytes, tab.RowBytes())
	}
}

func image(t testing.TB, tab *Table) []byte {
	t.Helper()
	var b bytes.Buffer
	n, err := tab.WriteTo(&b)
	if err != nil || n != int64(b.Len()) {
		t.Fatalf("%d bytes of %d: %v", n, b.Len(), err)
	}
	return b.Bytes()
}

// TestModel holds tables against a map through changes, and the states before against what they were; changes and
// images go through their bytes.
func TestModel(t *testing.T) {
	seed := testseed.Draw(t)
	for run, size := range []struct{ rows, keys, steps int }{{1, 3, 100}, {20, 40, 60}, {9, 51, 60}, {3, 12, 60}, {300, 3000, 20}} {
		r := rand.New(rand.NewPCG(seed, uint64(run)))
		tab, m := New(columns, 1), model{}
		old, was := tab, maps.Clone(m)
		for step := range testseed.Rounds(size.steps) {
			what := fmt.Sprintf("seed %d run %d step %d", seed, run, step)
			if r.IntN(3) == 0 {
				old, was = tab, maps.Clone(m)
			}
			c := drawn(r, m, size.rows, size.keys)
			back, err := Decode(c.Encode())
			if err != nil || !bytes.Equal(back.Encode(), c.Encode()) {
				t.Fatalf("%s: %v\n%v\n%v", what, err, back, c)
			}
			before := tab.Len()
			next, done, err := tab.Apply(back, uint64(step+2))
			if err != nil || next.Len() != before+int(done.Created)-int(done.Deleted) || int(done.Created+done.Updated+done.Deleted+done.Missing) != size.rows {
				t.Fatalf("%s: %v %+v", what, err, done)
			}
			unsettled := image(t, next)
			for _, state := range []*Table{old, tab, next} {
				if r.IntN(4) == 0 {
					state.Columnar().Index(lookup.Always)
				}
			}
			if !bytes.Equal(image(t, next), unsettled) {
				t.Fatalf("%s: settling has changed the image", what)
			}
			var patch section.Encoder
			next.AppendPatch(&patch, old)
			if patched, err := old.Patched(patch.B); err != nil || !bytes.Equal(image(t, patched), unsettled) {
				t.Fatalf("%s: a patch leads to other rows: %v", what, err)
			}
			tab = next
			check(t, what, tab, m)
			check(t, what+", the state before", old, was)
			if r.IntN(4) == 0 {
				img := image(t, tab)
				if tab, err = Read(bufio.NewReader(bytes.NewReader(img)), columns); err != nil {
					t.Fatalf("%s: %v", what, err)
				}
				check(t, what+", read", tab, m)
				if !bytes.Equal(image(t, tab), img) || tab.Version() != next.Version() {
					t.Fatalf("%s: the image of the image is another", what)
				}
			}
		}
	}
}

// TestEqualHashes keeps rows apart whose keys have one hash, more of them than a leaf holds.
func TestEqualHashes(t *testing.T) {
	const hash = 0xABCDEF
	var targets []target
	for i := range 3 * leafRows {
		targets = append(targets, target{hash, fmt.Sprint(i % (2 * leafRows)), i})
	}
	root := node{}.merged(targets, func(at *target, was row) row {
		if fresh := was == ""; fresh != (at.place < 2*leafRows) {
			t.Fatalf("row %d: fresh is %v", at.place, fresh)
		}
		return newRow(at.key, nil)
	})
	for i := range 2 * leafRows {
		if _, ok := root.leafOf(hash).find(hash, fmt.Sprint(i)); !ok {
			t.Fatalf("row %d is lost", i)
		}
		root = root.merged([]target{{hash, fmt.Sprint(i), 0}}, func(_ *target, was row) row {
			if was == "" {
				t.Fatalf("row %d cannot be removed", i)
			}
			return ""
		})
	}
	if root != (node{}) {
		t.Error("an empty table holds nodes")
	}
}

// TestRefused names what a table refuses, which leaves it as it was.
func TestRefused(t *testing.T) {
	tab, _, err := New(columns, 1).Apply(&Change{Rows: []Row{{Key: "a"}}}, 2)
	if err != nil {
		t.Fatal(err)
	}
	text := func(n int) schema.Value { return schema.Value{Kind: schema.KindText, S: strings.Repeat("x", n)} }
	for want, r := range map[string]Row{
		"has no column 8":     {Key: "a", Cells: []Cell{{Column: 8, Value: schema.Value{}}}},
		"TEXT is no INT":      {Key: "a", Cells: []Cell{{Column: 1, Value: text(1)}}},
		"at most 65536":       {Key: "a", Cells: []Cell{{Column: 0, Value: text(schema.MaxTableRow)}}},
		"a key: a text":       {Key: strings.Repeat("x", MaxKeyBytes+1)},
		"a key: a text is no": {Key: "\xff"},
		"not sorted":          {Key: "a", Cells: []Cell{{Column: 4, Value: schema.Value{Kind: schema.KindSet, Set: []string{"b", "a"}}}}},
		"2 is not a BOOL":     {Key: "a", Cells: []Cell{{Column: 6, Value: schema.Value{Kind: schema.KindBool, I: 2}}}},
	} {
		if next, _, err := tab.Apply(&Change{Rows: []Row{{Key: "b"}, r}}, 3); err == nil || next != nil || !strings.Contains(err.Error(), want) {
			t.Errorf("want %q, got %v", want, err)
		}
		if tab.Len() != 1 || tab.Has("b") {
			t.Fatalf("after %q there are %d rows", want, tab.Len())
		}
	}
}

// TestTooMany fills a list to its limit.
func TestTooMany(t *testing.T) {
	if testing.Short() {
		t.Skip("it takes several seconds")
	}
	tab := New(nil, 1)
	for from := 0; from < schema.MaxTableRows; from += 50_000 {
		c := &Change{}
		for i := range 50_000 {
			c.Rows = append(c.Rows, Row{Key: fmt.Sprint(from + i)})
		}
		next, _, err := tab.Apply(c, uint64(from))
		if err != nil {
			t.Fatal(err)
		}
		tab = next
	}
	if _, _, err := tab.Apply(&Change{Rows: []Row{{Key: "0"}}}, 1); err != nil {
		t.Errorf("a value that is there: %v", err)
	}
	var many TooManyError
	if _, _, err := tab.Apply(&Change{Rows: []Row{{Key: "0"}, {Key: "one more"}}}, 1); !errors.As(err, &many) {
		t.Errorf("one too many: %v", err)
	}
}

// TestValues reads a list's texts as each type.
func TestValues(t *testing.T) {
	zone, err := calendar.OfBase("Europe/Warsaw")
	if err != nil {
		t.Fatal(err)
	}
	c := &Change{}
	for _, key := range []string{"7", " 7 ", "7.5", "7.25", "x", "2026-01-02", "1e2", ""} {
		c.Rows = append(c.Rows, Row{Key: key})
	}
	tab, _, err := New(nil, 1).Apply(c, 2)
	if err != nil {
		t.Fatal(err)
	}
	list := As{tab, zone}
	for typ, want := range map[schema.Type]int{
		{Kind: schema.KindText}: 8, {Kind: schema.KindKey}: 8, {Kind: schema.KindInt}: 3, {Kind: schema.KindDecimal, Scale: 1}: 4,
		{Kind: schema.KindFloat}: 5, {Kind: schema.KindDate}: 1, {Kind: schema.KindTimestamp}: 1, {Kind: schema.KindBool}: 0,
	} {
		got := list.Values(typ)
		if len(got) != want {
			t.Errorf("%v: %v", typ, got)
		}
		for _, v := range got {
			if v.Type() != typ {
				t.Errorf("%v: a value of %v", typ, v.Type())
			}
		}
		if again := list.Values(typ); len(again) > 0 && &again[0] != &got[0] {
			t.Errorf("%v is read twice", typ)
		}
	}
	if v := list.Values(schema.Type{Kind: schema.KindTimestamp}); v[0].I != 1767308400000 { // 2026-01-01T23:00:00Z
		t.Errorf("midnight in Warsaw is %d", v[0].I)
	}
}

// TestDamage flips bits of changes and images: errors or other changes and tables, no panic.
func TestDamage(t *testing.T) {
	seed := testseed.Draw(t)
	r := rand.New(rand.NewPCG(seed, 0))
	defer func() {
		if p := recover(); p != nil {
			t.Fatalf("seed %d: panic: %v", seed, p)
		}
	}()
	m := model{}
	tab := New(columns, 1)
	for range 4 {
		c := drawn(r, m, 30, 60)
		next, _, err := tab.Apply(c, 2)
		if err != nil {
			t.Fatal(err)
		}
		tab = next
		tryBytes(r, c.Encode(), func(b []byte) {
			if c, err := Decode(b); err == nil {
				_, _, _ = tab.Apply(c, 3)
			}
		})
	}
	img := image(t, tab)
	tryBytes(r, img, func(b []byte) {
		if back, err := Read(bufio.NewReader(bytes.NewReader(b)), columns); err == nil {
			image(t, back)
		}
	})
	for n := range img {
		if _, err := Read(bufio.NewReader(bytes.NewReader(img[:n])), columns); err == nil {
			t.Fatalf("seed %d: %d of %d bytes are a table", seed, n, len(img))
		}
	}
}

func tryBytes(r *rand.Rand, b []byte, f func([]byte)) {
	for range 500 {
		bad := bytes.Clone(b)
		for range 1 + r.IntN(3) {
			bad[r.IntN(len(bad))] = byte(r.Uint32())
		}
		f(bad)
	}
}

func FuzzDecode(f *testing.F) {
	r := rand.New(rand.NewPCG(1, 2))
	for range 5 {
		f.Add(drawn(r, model{}, 5, 9).Encode())
	}
	f.Fuzz(func(t *testing.T, b []byte) {
		c, err := Decode(b)
		if err != nil {
			return
		}
		again, err := Decode(c.Encode())
		if err != nil || !reflect.DeepEqual(again.Encode(), c.Encode()) {
			t.Fatalf("%v\n%v\n%v", err, c, again)
		}
		if tab, _, err := New(columns, 1).Apply(c, 2); err == nil {
			if _, err := Read(bufio.NewReader(bytes.NewReader(image(t, tab))), columns); err != nil {
				t.Fatal(err)
			}
		}
	})
}

func FuzzRead(f *testing.F) {
	r := rand.New(rand.NewPCG(1, 2))
	tab, _, err := New(columns, 1).Apply(drawn(r, model{}, 9, 9), 2)
	if err != nil {
		f.Fatal(err)
	}
	f.Add(image(f, tab))
	f.Fuzz(func(t *testing.T, b []byte) {
		if back, err := Read(bufio.NewReader(bytes.NewReader(b)), columns); err == nil {
			image(t, back)
		}
	})
}

// BenchmarkUpsert changes single rows of a look-up of a million.
func BenchmarkUpsert(b *testing.B) {
	tab := New(columns, 1)
	for from := 0; from < 1_000_000; from += 4096 {
		c := &Change{}
		for i := from; i < min(from+4096, 1_000_000); i++ {
			c.Rows = append(c.Rows, Row{Key: fmt.Sprint("store", i), Cells: []Cell{{Column: 0, Value: schema.Value{Kind: schema.KindText, S: "Porto"}}, {Column: 1, Value: schema.Value{Kind: schema.KindInt, I: int64(i)}}}})
		}
		tab, _, _ = tab.Apply(c, 2)
	}
	b.Run("one", func(b *testing.B) {
		for i := range b.N {
			c := &Change{Rows: []Row{{Key: fmt.Sprint("store", i*7919%1_000_000), Cells: []Cell{{Column: 1, Value: schema.Value{Kind: schema.KindInt, I: int64(i)}}}}}}
			tab, _, _ = tab.Apply(c, uint64(i))
		}
	})
	b.Run("value", func(b *testing.B) {
		for i := range b.N {
			tab.ValueByHash(Hash("store77"), i&1)
		}
	})
	b.Logf("%d bytes a row", tab.Bytes()/int64(tab.Len()))
}
