package storage

import (
	"fmt"
	"slices"
	"testing"

	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/kernel"
	"github.com/musterdb/muster/storage/schema"
	"github.com/musterdb/muster/storage/testseed"
)

// TestJournalKnowsWhatChanged compares each state with the one some commits before: whatever differs must be
// marked as changed since, and its row touched.
func TestJournalKnowsWhatChanged(t *testing.T) {
	known := 0
	for _, ids := range []int{3, 40, 3000} {
		w := newWorld(t, testseed.Draw(t), ids)
		for range 25 {
			pin := w.s.Pin()
			for range 1 + w.r.IntN(2) {
				w.few(1 + w.r.IntN(30))
			}
			known += w.checkJournal(pin.View())
			pin.Release()
		}
	}
	if known < 20 {
		t.Errorf("the journal knew the rows of %d chunks only", known)
	}
}

// few applies a change of a few rows.
func (w *world) few(n int) {
	w.clock++
	switch w.r.IntN(7) {
	case 0, 1:
		w.apply(w.upsert(n, false))
	case 2:
		w.apply(w.upsert(n, true))
	case 3, 4:
		w.apply(w.track(n))
	case 5:
		w.apply(w.deleteSome(n), &change.Maintain{Stamp: w.clock, Settling: settleAll})
	case 6:
		w.apply(&change.Forget{})
	}
}

// checkJournal returns the number of chunks whose touched rows are known.
func (w *world) checkJournal(was *View) (known int) {
	w.t.Helper()
	now := &w.s.View
	for c := range now.Chunks() {
		touched := make([]uint64, kernel.Words(now.ChunkLen(c)))
		ok := now.Touched(c, was.Commit(), touched)
		if ok {
			known++
		}
		for i := range now.ChunkLen(c) {
			row := uint32(c<<16 | i)
			note := func(what string, attrs []schema.AttrID, events []schema.EventID) {
				if now.Changed(c, attrs, events) <= was.Commit() {
					w.fatalf("%s of row %d differs; last change %d, then %d", what, row, now.Changed(c, attrs, events), was.Commit())
				}
				if ok && touched[i>>6]>>(i&63)&1 == 0 {
					w.fatalf("%s of row %d differs, but it is not among the touched", what, row)
				}
			}
			if int(row) >= was.Rows() || string(was.ID(row)) != string(now.ID(row)) {
				note("the contact", nil, nil)
				continue
			}
			for _, a := range now.Schema().StoredAttributes() {
				if !sameValue(valueIn(was, a, row), valueIn(now, a, row)) {
					note("attribute "+a.Name, []schema.AttrID{a.ID}, nil)
				}
			}
			if now.Alive(row) && !slices.Equal(eventsOf(was, 1, row), eventsOf(now, 1, row)) {
				note("events", nil, []schema.EventID{1})
			}
		}
	}
	return known
}

func valueIn(v *View, a schema.Attribute, row uint32) schema.Value {
	if at, ok := v.Joined(a.ID, row); ok {
		return schema.Value{Kind: schema.KindTimestamp, I: at}
	}
	c, place := v.Cell(a.ID, row)
	return valueAt(c, place, a.Type)
}

func eventsOf(v *View, event schema.EventID, row uint32) (out []string) {
	for _, e := range v.Events.Timeline(nil, row) {
		if e.Event == event {
			out = append(out, fmt.Sprint(e.Time, e.Block.Prop(schema.FirstPropID).Int(e.Index)))
		}
	}
	return out
}

// TestTouchRows checks that a chunk's journal has the rows of a commit, or says that it does not, whatever other chunks get.
func TestTouchRows(t *testing.T) {
	s := &Shard{}
	s.rows, s.commit = 2*schema.ChunkRows, 7
	touched := []uint32{3, 64}
	for i := range uint32(schema.ChunkRows/journalShare + 1) {
		touched = append(touched, schema.ChunkRows+i)
	}
	s.touchRows(append(touched, 5))
	rows := make([]uint64, 1024)
	if !s.Touched(0, 6, rows) || rows[0] != 1<<3|1<<5 || rows[1] != 1 {
		t.Errorf("rows %x of the chunk with few", rows[:2])
	}
	if len(s.journals) < 2 || s.Touched(1, 6, rows) {
		t.Error("the chunk with many rows does not say that some are missing")
	}
}

// TestJournalForgets holds a journal that has seen more rows than it holds, or whose chunk grew.
func TestJournalForgets(t *testing.T) {
	var j journal
	rows := make([]uint64, 1024)
	for i := range minJournal {
		j.note(uint64(i+1), uint16(i), 100)
	}
	if !j.since(0, rows) || rows[0] != 1<<minJournal-1 {
		t.Errorf("rows %x of a full journal", rows[0])
	}
	j.note(99, 99, 100)
	if j.since(0, rows) {
		t.Error("a row that was overwritten is not missed")
	}
	clear(rows)
	if !j.since(1, rows) || rows[0] != 1<<minJournal-2 || rows[1] != 1<<35 {
		t.Errorf("rows %x after commit 1", rows[:2])
	}
	j.note(100, 5, schema.ChunkRows)
	if len(j.ring) != schema.ChunkRows/journalShare || j.since(98, rows) {
		t.Error("a journal that grew knows what it forgot")
	}
	clear(rows)
	if !j.since(100, rows) || rows[0] != 0 {
		t.Errorf("rows %x after the last commit", rows[0])
	}
}
