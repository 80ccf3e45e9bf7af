package tables

import (
	"fmt"
	"runtime"
	"slices"
	"testing"

	"github.com/apache/arrow/go/v17/arrow/array"

	"github.com/musterdb/muster/engine/exec/lookup"
	"github.com/musterdb/muster/storage/column"
	"github.com/musterdb/muster/storage/schema"
	"github.com/musterdb/muster/storage/slab"
)

var manyKeys = lookup.Demand{Keys: 1 << 20}

func changed(t *testing.T, tab *Table, c Change) *Table {
	next, _, err := tab.Apply(&c, tab.Version()+1)
	if err != nil {
		t.Fatal(err)
	}
	return next
}

func TestChangeKeepsOnlyWhatItLeavesRight(t *testing.T) {
	integer := schema.Column{Type: schema.Type{Kind: schema.KindInt}}
	set := func(key string, n int64) Change {
		return Change{Rows: []Row{{Key: key, Cells: []Cell{{Column: 1, Value: schema.Value{Kind: schema.KindInt, I: n}}}}}}
	}
	tab := changed(t, New([]schema.Column{integer, integer}, 1), set("7", 10))
	index, untouched := tab.Columnar().Index(manyKeys), tab.Columnar().Column(0, manyKeys)
	tab.Columnar().Column(1, manyKeys)

	updated := changed(t, tab, set("7", 11)).Columnar()
	if updated.Index(manyKeys) != index || updated.Column(0, manyKeys) != untouched {
		t.Error("an update of one column has built the index or another column again")
	}
	if before, after := tab.Columnar().Column(1, manyKeys).Hi, updated.Column(1, manyKeys).Hi; before != 10 || after != 11 {
		t.Errorf("the states have %d and %d, want 10 and 11", before, after)
	}
	if changed(t, tab, set("8", 1)).Columnar().Index(manyKeys).FindText("8") == 0 {
		t.Error("a new row is not found")
	}
	if changed(t, tab, Change{Delete: true, Rows: []Row{{Key: "7"}}}).Columnar().Index(manyKeys).FindText("7") != 0 {
		t.Error("a deleted row is found")
	}
}

func TestMappingsAreBoundedAndCounted(t *testing.T) {
	tab := changed(t, New(nil, 1), Change{Rows: []Row{{Key: "7"}}})
	index := tab.Columnar().Index(manyKeys)
	before := tab.Bytes()
	var dicts []*column.Dict
	for range 12 {
		d := column.NewDict(slab.NewArena(slab.New()))
		d.Add([]byte("7"))
		index.Mapping(t.Context(), d).Set(0, 1)
		for i := range 10_000 {
			d.Add(fmt.Append(nil, i))
		}
		row := []uint32{0}
		if !lookup.FindCodes(index.Mapping(t.Context(), d), row, []uint8{0}, 0) || row[0] != 1 {
			t.Fatalf("after the dictionary has grown, its first code has the row %d", row[0])
		}
		dicts = append(dicts, d)
	}
	if grown := tab.Bytes() - before; grown < 200<<10 || grown > 257<<10 {
		t.Errorf("the mappings count as %d bytes", grown)
	}
	for _, d := range dicts {
		d.Free()
	}
	runtime.GC()
	if left := tab.Bytes() - before; left != 0 {
		t.Errorf("%d bytes have outlived their dictionaries", left)
	}
}

func TestLookupIsStoredOnce(t *testing.T) {
	const rows = 3000
	city := func(key int, name string) Row {
		return Row{Key: fmt.Sprint(key * 100), Cells: []Cell{{Value: schema.Value{Kind: schema.KindText, S: name}}}}
	}
	load := Change{Rows: []Row{city(0, "Faro")}}
	for i := 1; i < rows; i++ {
		load.Rows = append(load.Rows, city(i, "Vila Nova de Gaia"))
	}
	tab := changed(t, New(columns[:1], 1), load)
	if tab.Bytes() > 20*rows {
		t.Errorf("a row takes %d bytes", tab.Bytes()/rows)
	}

	// A change overtakes the statement that settles a new key.
	read := changed(t, tab, Change{Rows: []Row{city(rows, "Porto")}})
	later := changed(t, read, Change{Rows: []Row{city(0, "Porto")}})
	if later.rows().base != tab.rows().base {
		t.Error("single rows have copied the columns")
	}
	if read.Columnar().Index(manyKeys) != later.Columnar().Index(manyKeys) {
		t.Error("the new key was settled twice")
	}
	if texts := slices.Collect(later.Columnar().Texts(0)); len(texts) != 2 {
		t.Errorf("the column has the texts %q", texts)
	}
}

func TestLargeLookupCopiesOnlyTheColumnsThatAreRead(t *testing.T) {
	const rows = maxSettleBytes / settleBytesPerRow
	set := func(key, column int, text string) Row {
		return Row{Key: fmt.Sprint(key), Cells: []Cell{{Column: column, Value: schema.Value{Kind: schema.KindText, S: text}}}}
	}
	var load Change
	for key := range rows {
		load.Rows = append(load.Rows, set(key, key%2, fmt.Sprint("city ", key%7)))
	}
	tab := changed(t, New([]schema.Column{columns[0], columns[0]}, 1), Change{Rows: load.Rows[:2000]})
	settled := tab.rows().base
	tab = changed(t, tab, load)
	first := tab.Columnar().Column(0, manyKeys)
	for i, c := range []Change{
		{Rows: []Row{set(1, 1, "Faro")}},
		{Rows: []Row{set(3, 0, "Porto")}},
		{Rows: []Row{set(rows, 0, "Braga")}},
		{Delete: true, Rows: []Row{{Key: "4"}}},
	} {
		tab = changed(t, tab, c)
		index, got := tab.Columnar().Index(manyKeys), tab.Columnar().Column(0, manyKeys)
		if tab.rows().base != settled || (got == first) != (i == 0) {
			t.Fatalf("change %d has settled the rows, or has kept the column: %t", i, got == first)
		}
		codes := array.NewUint8Data(got.Values)
		for _, key := range []string{"0", "1", "3", "4", "5000", "5001", fmt.Sprint(rows)} {
			text := ""
			if row := int(index.FindText(key)); codes.IsValid(row) {
				text = got.Texts.ValueString(int(codes.Value(row)))
			}
			if want := tab.Value(key, 0).S; text != want {
				t.Errorf("after change %d, the row %s has %q; want %q", i, key, text, want)
			}
		}
	}
}
