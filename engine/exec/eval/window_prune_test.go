package eval

import (
	"maps"
	"math/rand/v2"
	"strconv"
	"testing"

	"github.com/musterdb/muster/engine/enginetest/evaltest"
	"github.com/musterdb/muster/engine/internal/scan"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/kernel"
	"github.com/musterdb/muster/storage/schema"
	"github.com/musterdb/muster/storage/slab"
)

// signupShard has contacts that signed up (AttrTime) within 200 days, with events in many blocks. Many events lie at the ends of
// windows that begin at a signup, or a millisecond beside them.
func signupShard(t *testing.T, rng *rand.Rand) *storage.Shard {
	const contacts = 1500
	s := storage.New(slab.New(), evaltest.Schema())
	t.Cleanup(s.Free)
	up := &change.Upsert{Stamp: evaltest.Clock}
	signups := make([]schema.Value, contacts)
	for i := range signups {
		up.IDs.AppendString(strconv.Itoa(i))
		if rng.IntN(10) > 0 {
			signups[i] = evaltest.IntValue(schema.KindTimestamp, evaltest.Clock-rng.Int64N(200)*evaltest.Day)
		}
	}
	up.Cols = []change.Column{evaltest.NewColumn(uint32(evaltest.AttrTime), evaltest.Type(schema.KindTimestamp), signups)}
	evaltest.Apply(t, s, up)
	for event, count := range []int{evaltest.EventBuy: 6000, evaltest.EventView: 12_000, evaltest.EventRare: 100} {
		tr := &change.Track{Stamp: evaltest.Clock, Event: schema.EventID(event)}
		for range count {
			contact := rng.IntN(contacts)
			at := evaltest.Clock - rng.Int64N(200*evaltest.Day)
			if !signups[contact].Null() && rng.IntN(3) == 0 {
				at = min(signups[contact].I+oneOf[int64](rng, -7, 0, 7)*evaltest.Day+rng.Int64N(3)-1, evaltest.Clock)
			}
			tr.IDs.AppendString(strconv.Itoa(contact))
			tr.Times = append(tr.Times, at)
		}
		if count > 0 {
			evaltest.Apply(t, s, tr)
		}
	}
	return s
}

// TestOwnWindowsOfFewContacts compares conditions whose blocks are pruned with the same evaluated row by row.
func TestOwnWindowsOfFewContacts(t *testing.T) {
	rng := evaltest.Rand(t)
	s := signupShard(t, rng)
	signup := evaltest.Schema().Attrs[evaltest.AttrTime-schema.FirstAttrID].Name
	for _, window := range []string{"WITHIN 7d AFTER " + signup, "WITHIN 7d BEFORE " + signup, "WITHIN 7d AFTER first(rare).time"} {
		for _, did := range []string{
			"DID view " + window,
			"DID view FEWER THAN 2 TIMES " + window,
			"count(view " + window + ") = 1",
			"DID buy " + window + " WITHOUT rare",
			"DID SEQUENCE (view THEN buy) " + window,
		} {
			from := 1 + rng.IntN(190)
			for _, days := range []int{1, 12, 200} {
				q, err := bound("COUNT " + signup + " WITHIN " + strconv.Itoa(from+days) + "d AND NOT " + signup + " WITHIN " + strconv.Itoa(from) + "d AND " + did)
				if err != nil {
					t.Fatal(err)
				}
				want := timelineAnswer(t, &s.View, q.Where)
				if got := matchingIDs(t, &s.View, q.Where); !maps.Equal(got, want) {
					t.Errorf("%d contacts, row by row %d: %s", len(got), len(want), evaltest.Show(q.Where))
				}
			}
		}
	}
}

// TestOwnWindowsSkipBlocks counts the blocks that are read for one contact.
func TestOwnWindowsSkipBlocks(t *testing.T) {
	s := signupShard(t, evaltest.Rand(t))
	signup := evaltest.Schema().Attrs[evaltest.AttrTime-schema.FirstAttrID].Name
	for _, anchor := range []string{signup, "last(buy).time"} {
		q, err := bound("COUNT DID view WITHIN 7d AFTER " + anchor)
		if err != nil {
			t.Fatal(err)
		}
		p, err := Compile(q, s.Schema(), &s.View)
		if err != nil {
			t.Fatal(err)
		}
		w, did := p.Worker(), p.where.(*didNode)
		read := 0
		for c := w.cursorFor(did.sel, did.win, 0, w.wantedOf(did.sel, []uint64{1})); c.advance(); {
			read++
		}
		w.Close()
		if all := len(s.Tile(evaltest.EventView, 0).Blocks()); read > all/4 {
			t.Errorf("a week after %s reads %d of %d blocks", anchor, read, all)
		}
	}
}

// TestReachHasTheWindowsOffset compares the two ends of a window, for few contacts and for so many that the chunk's bounds are taken.
func TestReachHasTheWindowsOffset(t *testing.T) {
	const week = 7*evaltest.Day - 1 // from its first millisecond to its last
	s := signupShard(t, evaltest.Rand(t))
	signup := evaltest.Schema().Attrs[evaltest.AttrTime-schema.FirstAttrID].Name
	for _, anchor := range []string{signup, "last(buy).time"} {
		for _, side := range []string{"AFTER", "BEFORE"} {
			q, err := bound("COUNT DID view WITHIN 7d " + side + " " + anchor)
			if err != nil {
				t.Fatal(err)
			}
			p, err := Compile(q, s.Schema(), &s.View)
			if err != nil {
				t.Fatal(err)
			}
			w, reach := p.Worker(), p.where.(*didNode).sel.pruner
			all := w.alive(0)
			few := make([]uint64, len(all))
			few[0] = all[0]
			for _, contacts := range [][]uint64{few, all} {
				from, to := reach.from.bounds(w, 0, contacts), reach.to.bounds(w, 0, contacts)
				if to.Lo-from.Lo != week || to.Hi-from.Hi != week {
					t.Errorf("the weeks %s %s of %d contacts begin in %v and end in %v", side, anchor, kernel.Count(contacts), from, to)
				}
			}
			w.Close()
		}
	}
}

// timelineAnswer evaluates a condition row by row for all contacts, so that no block is out of reach.
func timelineAnswer(t *testing.T, v *storage.View, x plan.Expr) map[string]bool {
	t.Helper()
	b, err := NewBuilder(evaltest.CountOf(nil), v.Schema(), v, nil, nil)
	if err != nil {
		t.Fatal(err)
	}
	slow, err := b.c.rowByRow(x, false)
	if err != nil {
		t.Fatal(err)
	}
	p := b.Finish()
	p.where = slow
	rows := make([]uint64, kernel.Words(v.ChunkLen(0)))
	if err := p.Bits(t.Context(), 0, rows); err != nil {
		t.Fatal(err)
	}
	ids := map[string]bool{}
	for row := range scan.RowsOf(rows) {
		ids[string(v.ID(uint32(row)))] = true
	}
	return ids
}
