package tabular

import (
	"fmt"
	"math/rand/v2"
	"reflect"
	"strings"
	"testing"

	"github.com/musterdb/muster/query/calendar"
	"github.com/musterdb/muster/storage/schema"
	"github.com/musterdb/muster/storage/testseed"
)

// spoilt returns a text that now and then has one byte changed, added or removed.
func spoilt(r *rand.Rand, text, bytes string) string {
	at, other := r.IntN(len(text)), string(bytes[r.IntN(len(bytes))])
	switch r.IntN(12) {
	case 0:
		return text[:at] + other + text[at+1:]
	case 1:
		return text[:at] + other + text[at:]
	case 2:
		return text[:at] + text[at+1:]
	}
	return text
}

func drawTime(r *rand.Rand) string {
	of := func(all ...string) string { return all[r.IntN(len(all))] }
	day := of("2026-03-29", "2026-03-28", "2026-10-25", "2024-02-29", "2025-02-29", "1893-04-01", "0001-01-01", "9999-12-31", "1969-12-31")
	clock := fmt.Sprintf("%s%02d:%02d:%02d", of("T", " "), r.IntN(5)+20*r.IntN(2), r.IntN(61), r.IntN(61))
	decimals := of("", "", ".5", ".123", ".123999", ".1234567891", ".")
	return spoilt(r, day+clock+decimals+of("", "", "Z", "+02", "-03:30", "+14:00", "+15", "+0200", " UTC"), "0159:-+. TZ")
}

func drawNumber(r *rand.Rand) string {
	all := []string{"0", "7", "-12", "1.5", "1.10", "1.1", "1.200", "12.00", "007", "1,5", "1e3", "n/a", "NULL", "true", "1234567890123456"}
	return spoilt(r, all[r.IntN(len(all))], "019.-, ")
}

func columnOfTexts(texts []string, kinds []CellKind) *Column {
	c := &Column{Name: "x", Type: textType, Untyped: true, Kinds: kinds}
	for i, text := range texts {
		c.mark(i, text != "")
		c.Texts.AppendString(text)
	}
	return c
}

// TestUsualCellsAreAsCarefulOnes compares the runs of Evidence.addUsual and converter.addUsual with one cell after the other.
func TestUsualCellsAreAsCarefulOnes(t *testing.T) {
	r := rand.New(rand.NewPCG(testseed.Draw(t), 0))
	zone := calendar.Find("Europe/Berlin")
	types := []schema.Type{{Kind: schema.KindTimestamp}, {Kind: schema.KindDate}, {Kind: schema.KindInt}, {Kind: schema.KindDecimal, Scale: 2}, {Kind: schema.KindFloat}, {Kind: schema.KindBool}}
	for range testseed.Rounds(3000) {
		typ, texts, isJSON := types[r.IntN(len(types))], make([]string, 1+r.IntN(12)), r.IntN(3) == 0
		var kinds []CellKind
		lines := make([]int64, len(texts))
		for i := range texts {
			texts[i], lines[i] = drawNumber(r), int64(i+1)
			kind := []CellKind{CellText, CellNumber, CellNumber, CellNumber}[r.IntN(4)]
			if familyOf(typ) == asDate && r.IntN(10) > 0 {
				texts[i], kind = drawTime(r), CellText
			}
			if isJSON {
				kinds = append(kinds, kind)
			}
		}
		var whole, single Evidence
		whole.use = Use{Declared: r.IntN(4) > 0, GivesType: r.IntN(8) == 0}
		whole.use.As(typ, "x")
		single.use = whole.use
		column := columnOfTexts(texts, kinds)
		column.Untyped = isJSON || r.IntN(3) > 0 // else it is a column of texts in a typed file
		whole.add(column, len(texts), lines, nil)
		for i := range texts {
			var kind []CellKind
			if isJSON {
				kind = kinds[i : i+1]
			}
			cell := columnOfTexts(texts[i:i+1], kind)
			cell.Untyped = column.Untyped
			single.add(cell, 1, lines[i:], nil)
		}
		whole.line, single.line = 0, 0
		if !reflect.DeepEqual(whole, single) {
			t.Fatalf("%q %v as %s show\n%+v, and one by one\n%+v", texts, kinds, typ, whole, single)
		}

		column.Form = whole.Finding().Form
		got, errs := Convert(column, len(texts), 1, typ, zone)
		careful := converter{in: column, rows: len(texts), form: column.Form, zone: zone}
		careful.out.ID, careful.out.Type = 1, typ
		for i := range texts {
			careful.row(i)
		}
		if fmt.Sprint(got, errs) != fmt.Sprint(careful.out, careful.errs) {
			t.Fatalf("%q %v as %s are\n%v %v, and one by one\n%v %v", texts, kinds, typ, got, errs, careful.out, careful.errs)
		}
	}
}

// TestShapedObjectsAreAsOthers compares a parser that learns shapes with one that is kept from it.
func TestShapedObjectsAreAsOthers(t *testing.T) {
	r := rand.New(rand.NewPCG(testseed.Draw(t), 0))
	shapes := []string{`{"a":$,"b":$}`, `{ "a": $, "o": {"x": $, "y": {}} }`, `{"b":$,"a":$,"b":$}`, `{}`}
	values := []string{`"x"`, `"some more words"`, `"Łódź"`, `"a\"b"`, `"\ud800"`, `""`, `"-"`, `7`, `-1.5e3`, `null`, `true`, `["a"]`, `[{"k":1}]`, `{"z":1}`, "NaN"}
	matched := 0
	for range testseed.Rounds(400) {
		var lines []string
		for shape := shapes[r.IntN(len(shapes))]; len(lines) < 60; {
			line := shape
			for strings.Contains(line, "$") {
				line = strings.Replace(line, "$", values[r.IntN(1+r.IntN(len(values)))], 1)
			}
			lines = append(lines, spoilt(r, line, `{}[]",: a1\`+"\xff"))
		}
		var parsed [2]strings.Builder
		for way := range parsed {
			p, b := jsonParser{isNull: func(text []byte) bool { return string(text) == "-" }}, &Batch{}
			for _, line := range lines {
				if way == 1 {
					p.shape = objectShape{}
				}
				before := p.shape.objects
				p.begin([]byte(line), b)
				err := p.document()
				fmt.Fprintln(&parsed[way], line, p.cells, p.at, p.column, err)
				if way == 0 && p.shape.objects == before {
					matched++
				}
			}
		}
		if parsed[0].String() != parsed[1].String() {
			t.Fatalf("with shapes:\n%s\nwithout:\n%s", &parsed[0], &parsed[1])
		}
	}
	if matched < 10*testseed.Rounds(400) {
		t.Errorf("only %d objects had the shape", matched)
	}
}

func TestKeptBatchesOutlastTheirReader(t *testing.T) {
	var file strings.Builder
	for i := range 2*BatchRows + 5 {
		fmt.Fprintf(&file, `{"id":"c%d","k%d":%d,"note":null}`+"\n", i, i/BatchRows, i)
	}
	r, err := NewReader(strings.NewReader(file.String()), Options{})
	if err != nil {
		t.Fatal(err)
	}
	var keeper Keeper
	var kept []*Batch
	var want []string
	describe := func(b *Batch) string {
		_, hasLast := b.Column("k2")
		return fmt.Sprint(b.Row, b.Line, b.Columns, hasLast)
	}
	for b, err := r.Next(); err == nil; b, err = r.Next() {
		kept, want = append(kept, keeper.Copy(b)), append(want, describe(b))
	}
	if len(kept) != 3 {
		t.Fatalf("%d batches", len(kept))
	}
	for i, b := range kept {
		if describe(b) != want[i] {
			t.Errorf("batch %d has changed", i)
		}
	}
}
