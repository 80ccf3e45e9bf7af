package rowspool

import (
	"math"
	"reflect"
	"slices"
	"strconv"
	"testing"

	"github.com/musterdb/muster/storage/schema"
)

func TestPagesReturnEveryRowInOrder(t *testing.T) {
	values := []schema.Value{
		{}, {Kind: schema.KindInt, I: math.MinInt64}, {Kind: schema.KindDecimal, Scale: 2, I: 5}, {Kind: schema.KindFloat, F: -1.5},
		{Kind: schema.KindText}, {Kind: schema.KindText, S: string(make([]byte, 300))}, {Kind: schema.KindSet, Set: []string{"", "a"}},
	}
	for _, test := range []struct{ rows, together, pages int }{
		{0, 0, 1}, {pageRows, 0, 1}, {pageRows + 1, 0, 2}, {pageRows + 1, 4 * pageRows, 1}, {4 * pageRows, 4 * pageRows, 1}, {5 * pageRows, 2 * pageRows, 3},
	} {
		var rows Rows
		for i := range test.rows {
			rows.Uint(uint64(i))
			rows.Value(values[i%len(values)])
			if err := rows.EndRow(); err != nil {
				t.Fatal(err)
			}
		}
		var read, pages int
		err := rows.EachPage(test.together, func(p Page) error {
			pages++
			for i := p.First; i < p.First+p.Rows; i++ {
				if n, v := p.Uint(), p.Value(); i != read || n != uint64(i) || !reflect.DeepEqual(v, values[i%len(values)]) {
					t.Fatalf("%v: row %d is %d, %v", test, read, n, v)
				}
				read++
			}
			return p.End()
		})
		rows.Close()
		if err != nil || read != test.rows || pages != test.pages {
			t.Errorf("%v: %d rows in %d pages: %v", test, read, pages, err)
		}
	}
}

func TestKeysMeetAcrossFlushes(t *testing.T) {
	const distinct = bufferedKeys + 100
	var keys Keys
	defer keys.Close()
	for run := range uint32(2) {
		for row := range uint32(distinct) {
			if err := keys.Add(strconv.AppendInt(nil, int64(row), 10), Sighting{Run: run, Row: row, Written: uint64(row), Read: 7}); err != nil {
				t.Fatal(err)
			}
		}
		seen := 0
		err := keys.EachKey(func(all []Sighting) error {
			seen++
			isOther := func(s Sighting) bool { return s.Row != all[0].Row || s.Written != uint64(s.Row) || s.Read != 7 }
			if len(all) != int(run)+1 || all[run].Run != run || slices.ContainsFunc(all, isOther) {
				t.Fatalf("a key has %v", all)
			}
			return nil
		})
		if err != nil || seen != distinct {
			t.Errorf("%d keys: %v", seen, err)
		}
		repeated := 0
		if err := keys.EachRepeatedKey(func([]Sighting) error { repeated++; return nil }); err != nil || repeated != int(run)*distinct {
			t.Errorf("%d repeated keys: %v", repeated, err)
		}
	}
}
