package change

import (
	"fmt"
	"testing"

	"github.com/musterdb/muster/storage/schema"
)

// TestPool holds that a dictionary changes nothing of what a column says, nor of how long its change counts as, and that
// columns of texts that do not repeat have none.
func TestPool(t *testing.T) {
	var p Pooler
	for _, rows := range []int{0, 1, 255, 256, 1023, 8192, 65_536} {
		for _, different := range []int{1, 200, 3000, 1 << 30} {
			for _, kind := range []schema.Kind{schema.KindText, schema.KindSet} {
				plain := &Upsert{Cols: []Column{repeating(kind, rows, different)}}
				pooled := &Upsert{Cols: []Column{repeating(kind, rows, different)}}
				for i := range rows {
					plain.IDs.AppendString(fmt.Sprint(i))
				}
				pooled.IDs = plain.IDs
				p.Pool(&pooled.Cols[0])
				name := fmt.Sprintf("%d rows, %d texts, %v", rows, different, kind)
				if got, want := pooled.Cols[0].Codes != nil, plain.Cols[0].Texts.Len() >= poolLeast && different == 1; got != want && (different == 1 || different > rows) {
					t.Errorf("%s: has a dictionary: %v", name, got)
				}
				one, two := &Change{Parts: []Part{plain}}, &Change{Parts: []Part{pooled}}
				if kind == schema.KindText && Size(one) != Size(two) || len(Encode(nil, two)) > Size(two) {
					t.Errorf("%s: size %d, with a dictionary %d, encoded %d", name, Size(one), Size(two), len(Encode(nil, two)))
				}
				if err := Validate(two); err != nil {
					t.Fatalf("%s: %v", name, err)
				}
				for i := range rows {
					if a, b := cell(&plain.Cols[0], i), cell(&pooled.Cols[0], i); a != b {
						t.Fatalf("%s: row %d is %s, with a dictionary %s", name, i, a, b)
					}
				}
			}
		}
	}
}

// repeating returns a column with so many different texts; sets have none to two of them.
func repeating(kind schema.Kind, rows, different int) Column {
	c := Column{ID: 16, Type: schema.Type{Kind: kind}}
	if kind == schema.KindSet {
		c.SetOff = []uint32{0}
	}
	for i := range rows {
		for k := range i % 3 {
			if kind == schema.KindSet {
				c.Texts.AppendString(fmt.Sprint("e", (i*2+k)%different))
			}
		}
		if kind == schema.KindSet {
			c.SetOff = append(c.SetOff, uint32(c.Texts.Len()))
		} else {
			c.Texts.AppendString(fmt.Sprint("text ", i%different))
		}
	}
	return c
}

func cell(c *Column, i int) string {
	if c.Type.Kind == schema.KindText {
		return string(c.Text(i))
	}
	var all []string
	for j := range c.SetLen(i) {
		all = append(all, string(c.SetElem(i, j)))
	}
	return fmt.Sprintf("%q", all)
}

func TestRunsOfContacts(t *testing.T) {
	for length, wantIDs := range map[int]int{1: 1000, 2: 500, 300: 4} {
		plain := &Track{Times: make([]int64, 1000)}
		for row := range plain.Times {
			plain.IDs.AppendString(fmt.Sprint("c", row/length%3))
		}
		coded := plain.WithRunsOfContacts(nil)
		if err := Validate(&Change{Parts: []Part{coded}}); err != nil || coded.IDs.Len() != wantIDs {
			t.Errorf("runs of %d have %d ids: %v", length, coded.IDs.Len(), err)
		}
		for row := range plain.Times {
			if string(coded.Contact(row)) != string(plain.Contact(row)) {
				t.Fatalf("runs of %d: row %d has the contact %s", length, row, coded.Contact(row))
			}
		}
	}
}
