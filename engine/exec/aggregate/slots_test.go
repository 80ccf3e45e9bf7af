package aggregate

import (
	"bytes"
	"errors"
	"maps"
	"math/rand/v2"
	"strconv"
	"strings"
	"testing"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/array"

	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/engine/scalar/exact"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

// TestTextTable holds the numbers of texts against a map. Some are longer than a page.
func TestTextTable(t *testing.T) {
	rng := seeded(t)
	var table textTable
	var batch TextBatch
	want := map[string]int32{}
	for round := range 300 {
		for batch.Reset(); !batch.Full(); {
			n := rng.IntN(3 * cachedEntries)
			batch.Add([]byte(strings.Repeat("x", n%200) + strconv.Itoa(n/200)))
			if round%50 == 7 && !batch.Full() {
				batch.Add(bytes.Repeat([]byte{'y'}, 1<<pageBits-8+4*rng.IntN(4)))
			}
		}
		numbers := make([]int32, batch.Len())
		table.intern(numbers, &batch)
		for i, number := range numbers {
			text := string(batch.text(i))
			if _, ok := want[text]; !ok {
				want[text] = int32(len(want))
			}
			if number != want[text] || string(table.text(number)) != text {
				t.Fatalf("text %.50q has the number %d, want %d", text, number, want[text])
			}
		}
	}
	if len(table.index) <= cachedEntries {
		t.Errorf("the index has only %d entries", len(table.index))
	}
}

// TestTextsWithOneHash: the 32 bits of a hash do not decide that texts are equal.
func TestTextsWithOneHash(t *testing.T) {
	seen := map[uint32][]byte{}
	for i := 0; ; i++ {
		text := []byte(strconv.Itoa(i))
		other, collides := seen[hashText(text)]
		if !collides {
			seen[hashText(text)] = text
			continue
		}
		var table textTable
		table.internOne(other)
		if _, fresh := table.internOne(text); !fresh {
			t.Errorf("%s is taken for %s", text, other)
		}
		return
	}
}

// randomKey returns the key of a value of a type, one of about so many.
func randomKey(rng *rand.Rand, typ plan.Type, values int) []byte {
	n := rng.IntN(values)
	switch {
	case n == 1:
		return AppendNull(nil)
	case typ.Kind == schema.KindText:
		return AppendText(nil, strings.Repeat("t", n%140)+strconv.Itoa(n)[1:])
	case typ.Kind == schema.KindFloat:
		return AppendFloat(nil, float64(n)/8)
	case typ.Kind == schema.KindSet:
		return AppendValue(nil, scalar.NewSet([]string{"a", strconv.Itoa(n)}), typ)
	case n%5 == 2:
		return AppendValue(nil, scalar.Number(exact.Decimal(exact.Int128{Hi: 5, Lo: uint64(n)}, 2)), typ)
	}
	return AppendWord(nil, int64(n))
}

// countsByKey sends a table off, and returns the counts of its first total.
func countsByKey(t *testing.T, table *Table) map[string]uint64 {
	t.Helper()
	counts := map[string]uint64{}
	err := table.Send(func(rec arrow.Record) error {
		for i := range int(rec.NumRows()) {
			key := string(rec.Column(0).(*array.Binary).Value(i))
			if counts[key] > 0 {
				t.Errorf("the key %x has two groups", key)
			}
			counts[key] = rec.Column(1).(*array.Uint64).Value(i)
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	return counts
}

// TestKeysOfRecords: whichever way groups come into a table, it sends each once, under the values of its terms one after the other.
// Nodes of all releases read and write that form.
func TestKeysOfRecords(t *testing.T) {
	rng := seeded(t)
	types := []plan.Type{decimalOf(2), plan.Of(schema.KindText), plan.Of(schema.KindFloat), plan.Of(schema.KindSet)}
	for terms := range 16 {
		q := &plan.Query{Grouped: true, Totals: []plan.Total{{Fn: plan.TotalRows, T: plan.Of(schema.KindInt)}}}
		for range 1 + terms%4 {
			q.Group = append(q.Group, &plan.Attr{ID: schema.FirstAttrID, T: types[rng.IntN(len(types))]})
		}
		want := map[string]uint64{}
		filled := func() *Table {
			table := New(q, 64<<20)
			for range 700 {
				var key []byte
				values := []int{4, 900}[rng.IntN(2)]
				for _, x := range q.Group {
					key = append(key, randomKey(rng, x.Type(), values)...)
				}
				slot, err := table.Slot(key)
				if err != nil {
					t.Fatal(err)
				}
				table.AddCount(0, slot, 1)
				want[string(key)]++
			}
			return table
		}
		all := filled()
		if err := errors.Join(all.MergeTable(filled()), filled().Send(all.Merge), all.MergeTable(filled())); err != nil {
			t.Fatal(err)
		}
		var slots []int32
		for _, slot := range rng.Perm(all.Len()) {
			slots = append(slots, int32(slot))
		}
		if err := all.Keep(slots); err != nil {
			t.Fatal(err)
		}
		if got := countsByKey(t, all); !maps.Equal(got, want) {
			t.Fatalf("%d groups of %d terms differ from the %d of a map", len(got), len(q.Group), len(want))
		}
	}
}

// TestDamagedKeys: a key of another node that does not fit the terms is refused.
func TestDamagedKeys(t *testing.T) {
	q := &plan.Query{Grouped: true, Group: []plan.Expr{&plan.Attr{ID: schema.FirstAttrID, T: plan.Of(schema.KindText)}}}
	for _, key := range [][]byte{nil, {tagText, 9, 'a'}, AppendWord(nil, 1), AppendNull(AppendText(nil, "a")), {99}} {
		if _, err := New(q, 1<<20).Slot(key); err == nil {
			t.Errorf("the key %x is taken", key)
		}
	}
}

// TestContactsOfRecordsStayOpen: a group whose states travel in several records stays one, also if a table is joined in between.
func TestContactsOfRecordsStayOpen(t *testing.T) {
	id := &plan.Attr{ID: schema.AttrIDOf, T: plan.Of(schema.KindText)}
	q := &plan.Query{Grouped: true, Group: []plan.Expr{id}, Totals: []plan.Total{{Fn: plan.TotalRows, T: plan.Of(schema.KindInt)}}}
	of := func(contact string) *Table {
		table := New(q, 1<<20)
		if _, err := table.Slot(AppendText(nil, contact)); err != nil {
			t.Fatal(err)
		}
		return table
	}
	all := New(q, 1<<20)
	if err := errors.Join(of("a").Send(all.Merge), all.MergeTable(of("b")), of("a").Send(all.Merge)); err != nil || all.Len() != 2 {
		t.Errorf("two contacts have %d groups (%v)", all.Len(), err)
	}
}

// TestBytesOfAGroup: the figures of docs/explanation/limits.md hold, and the budget ends a table before it allocates more.
func TestBytesOfAGroup(t *testing.T) {
	const groups, bytesOfOne = 250_000, 70
	n := plan.Of(schema.KindInt)
	x := &plan.Attr{ID: schema.FirstAttrID, T: n}
	q := &plan.Query{Grouped: true, Group: []plan.Expr{x}, Totals: []plan.Total{{Fn: plan.TotalRows, T: n}, {Fn: plan.TotalSum, X: x, T: n}}}
	table := New(q, groups*bytesOfOne)
	words, numbers := make([]int64, ProbeBatch), make([]int32, ProbeBatch)
	var err error
	for err == nil && table.Len() < 4*groups {
		for i := range words {
			words[i] = int64(table.Len() + i)
		}
		err = table.InternWords(0, numbers, words, firstRows[:])
	}
	if limit, ok := errors.AsType[*diag.Error](err); !ok || limit.Code != diag.Limit || table.Len() < groups {
		t.Fatalf("%d groups: %v", table.Len(), err)
	}
	held := table.terms[0].bytes() + 8*int64(cap(table.Counts(0))) + 16*int64(cap(table.aggregators[1].(*sum).states))
	if held > table.budget {
		t.Errorf("%d bytes are allocated under a budget of %d", held, table.budget)
	}
}
