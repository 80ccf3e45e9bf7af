package idorder

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/musterdb/muster/storage"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
	"github.com/musterdb/muster/storage/slab"
	"github.com/musterdb/muster/storage/testseed"
)

func always(int64) bool { return true }

func apply(t *testing.T, s *storage.Shard, part change.Part) change.Result {
	prepared, err := s.Prepare(&change.Change{Parts: []change.Part{part}})
	if err != nil {
		t.Fatal(err)
	}
	return prepared.Commit()
}

func add(t *testing.T, s *storage.Shard, n int, id func() string) {
	var rows change.Upsert
	for range n {
		rows.IDs.AppendString(id())
	}
	apply(t, s, &rows)
}

// checkRange holds that a chunk marks the contacts from one id to another, few others, and in order.
func checkRange(t *testing.T, c *Chunk, v *storage.View, from, to string) {
	c.DropBelow([]byte(from))
	c.DropAbove([]byte(to))
	marked := slices.Clone(v.Live(0))
	c.Mark(marked, v.Rows(), false)
	for row := range uint32(v.Rows()) {
		id := string(v.ID(row))
		isWanted := v.Alive(row) && (from <= id && id <= to || slices.Contains(c.unsorted, uint16(row)))
		if has(marked, uint16(row)) != isWanted {
			t.Fatalf("from %q to %q, the mark of %q is wrong", from, to, id)
		}
	}
	var ids []string
	for _, row := range c.rows {
		if c.isInPlace(row) {
			ids = append(ids, string(v.ID(uint32(row))))
		}
	}
	if !slices.IsSorted(ids) || len(c.unsorted) > maxUnsorted {
		t.Fatalf("the ids are out of order, or %d unsorted ones are too many", len(c.unsorted))
	}
}

func TestOrderFollowsAdditionsAndDeletions(t *testing.T) {
	r := rand.New(rand.NewPCG(testseed.Draw(t), 0))
	number := func() string { return fmt.Sprint(r.Int64() >> r.IntN(60)) }
	text := func() string {
		return []string{"", "é", "customer-of-the-shop-"}[r.IntN(3)] + fmt.Sprint(r.IntN(2000)) + strings.Repeat("\x00", r.IntN(2))
	}
	for _, later := range []func() string{number, text} {
		s := storage.New(slab.New(), &schema.Schema{})
		add(t, s, 3000, number)
		var index Index
		index.Charge(0, s.Rows())
		for round := range 60 {
			older := s.Pin()
			size := []int{1, 20, 300}[r.IntN(3)]
			isBulk := round == 40
			if isBulk {
				size = 9000
				index.Charge(0, size)
			}
			var deleted change.Delete
			for range size {
				deleted.IDs.AppendString(later())
				if id := s.ID(r.Uint32N(uint32(s.Rows()))); id != nil {
					deleted.IDs.Append(id)
				}
			}
			apply(t, s, &deleted)
			for pending := isBulk || r.IntN(3) > 0; pending; {
				pending = apply(t, s, &change.Maintain{}).Pending
			}
			add(t, s, size, later)

			c := index.Chunk(&s.View, 0, always)
			if c == nil {
				t.Fatalf("round %d: %d changes have cost the order", round, size)
			}
			checkRange(t, c, &s.View, "", "\xff")
			for _, v := range []*storage.View{&s.View, older.View()} {
				if c := index.Chunk(v, 0, always); c != nil {
					a, b := later(), string(v.ID(r.Uint32N(uint32(v.Rows()))))
					checkRange(t, c, v, min(a, b), max(a, b))
				}
			}
			older.Release()
		}
		if reused, last := s.Reused(0); reused <= uint64(len(last)) {
			t.Errorf("only %d rows were reused", reused)
		}
		s.Free()
	}
}

func TestOrderIsBuiltOnlyIfItPaysAndFits(t *testing.T) {
	s := storage.New(slab.New(), &schema.Schema{})
	defer s.Free()
	last := 0
	add(t, s, 100, func() string {
		last++
		return fmt.Sprint(last)
	})
	var index Index
	index.Charge(0, 10)
	if index.Chunk(&s.View, 0, always) != nil {
		t.Error("a rare condition has built it")
	}
	index.Charge(0, 100)
	if index.Chunk(&s.View, 0, func(int64) bool { return false }) != nil {
		t.Error("it was built without room")
	}
	if index.Chunk(&s.View, 0, always) == nil || index.Bytes() != 200 {
		t.Errorf("it has %d bytes", index.Bytes())
	}
	index.Drop()
	if index.Chunk(&s.View, 0, always) != nil || index.Bytes() != 0 {
		t.Error("it was not dropped")
	}
}
