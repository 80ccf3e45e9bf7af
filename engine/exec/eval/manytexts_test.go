package eval

import (
	"fmt"
	"maps"
	"strconv"
	"testing"

	"github.com/musterdb/muster/engine/enginetest/evaltest"
	"github.com/musterdb/muster/storage"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/kernel"
	"github.com/musterdb/muster/storage/schema"
	"github.com/musterdb/muster/storage/slab"
)

const pagesADay = 400

// pagesShard returns a shard with the views of 100 days. Each has a text of its own, and qty has seven values.
func pagesShard(t *testing.T) *storage.Shard {
	s := storage.New(slab.New(), evaltest.Schema())
	t.Cleanup(s.Free)
	tr := &change.Track{Stamp: evaltest.Clock, Event: evaltest.EventView}
	var numbers, texts []schema.Value
	for i := range int64(100 * pagesADay) {
		tr.IDs.AppendString(strconv.Itoa(int(i % 5000)))
		tr.Times = append(tr.Times, evaltest.Clock-100*evaltest.Day+(i+1)*evaltest.Day/pagesADay)
		numbers = append(numbers, evaltest.IntValue(schema.KindInt, i%7))
		texts = append(texts, evaltest.TextValue(fmt.Sprint("/page/", i)))
	}
	tr.Props = []change.Column{
		evaltest.NewColumn(uint32(evaltest.PropViewQty), evaltest.Type(schema.KindInt), numbers),
		evaltest.NewColumn(uint32(evaltest.PropViewCat), evaltest.Type(schema.KindText), texts),
	}
	evaltest.Apply(t, s, tr)
	return s
}

func programOf(t *testing.T, s *storage.Shard, statement string) *Program {
	t.Helper()
	q, err := bound(statement)
	if err != nil {
		t.Fatal(statement, err)
	}
	p, err := Compile(q, s.Schema(), &s.View)
	if err != nil {
		t.Fatal(statement, err)
	}
	return p
}

// TestTextsAreTestedAhead counts the texts that are tested ahead when the first block has been answered: those of the window, unless
// the statement may end early.
func TestTextsAreTestedAhead(t *testing.T) {
	s := pagesShard(t)
	for limit, want := range map[string]uint64{"": 10 * pagesADay, " LIMIT 1": 0} {
		w := programOf(t, s, "SELECT contact FROM view WHERE time WITHIN 10d AND cat CONTAINS 'page'"+limit).Worker()
		sources := 0
		err := w.EachSource(t.Context(), func(*Source, []uint64) (bool, error) {
			sources++
			return sources == 2, nil // the window may leave few events of the first
		})
		var tested uint64
		for f := range w.testedAhead {
			tested, _ = f.Counts()
		}
		if err != nil || tested < want || tested > want+want/10 {
			t.Errorf("%q: %d texts were tested, want %d (%v)", limit, tested, want, err)
		}
		w.Close()
	}
}

func TestFewTextsAreCountedUnderTheLatch(t *testing.T) {
	s := pagesShard(t)
	for condition, long := range map[string]bool{
		"distinct(view.cat WITHIN 30d) > 1": false, "distinct(view.cat) > 1": true, "distinct(lower(view.cat) WITHIN 30d) > 1": true,
	} {
		if got := programOf(t, s, "COUNT "+condition).MayTakeLong(); got != long {
			t.Errorf("%s may take long: %v", condition, got)
		}
	}
}

// TestKeyRangeSkipsBlocks has PER on a few days in the middle of a history of rising ids.
func TestKeyRangeSkipsBlocks(t *testing.T) {
	s := pagesShard(t)
	evaltest.Apply(t, s, &change.Maintain{Stamp: evaltest.Clock + 3*evaltest.Day, Settling: change.Settling{PackFrom: 1}})
	w := programOf(t, s, "COUNT DID view[time <= now()] PER cat [sum(qty) > 100] BETWEEN 52d AND 50d AGO").Worker()
	defer w.Close()
	did := w.prog.where.(*didNode)
	per := did.sel.filter.(*leadsNode)
	events := 0
	for c := w.cursor(per.keyRange.narrow(w, per.sel, 0, did.sel.events, did.win), per.win, 0); c.advance(); {
		events += c.block.Len()
	}
	if events == 0 || events > 15*pagesADay {
		t.Errorf("%d events are walked for two days of %d each", events, pagesADay)
	}
}

// TestDistinctStopsAtEnough compares a count that may stop with one that may not.
func TestDistinctStopsAtEnough(t *testing.T) {
	s := classShard(t, evaltest.Rand(t), 1000, 300)
	ids := func(condition string) map[string]bool {
		q, err := bound("COUNT " + condition)
		if err != nil {
			t.Fatal(err)
		}
		return matchingIDs(t, &s.View, q.Where)
	}
	for _, test := range []string{">= 2", "> 2", "= 2", "<> 1", "< 3", "<= 2", "> 1.5", "> -1", ">= 1 AND distinct(view.cat) < 4"} {
		if got, want := ids("distinct(view.cat) "+test), ids("distinct(view.cat) + 0 "+test); !maps.Equal(got, want) {
			t.Errorf("%s: %d contacts, want %d", test, len(got), len(want))
		}
	}
}

// TestAbsentTextsReadNoBlock counts the blocks that a statement and a selector walk, and the events that pass.
func TestAbsentTextsReadNoBlock(t *testing.T) {
	const all = 100 * pagesADay
	s := pagesShard(t)
	for condition, want := range map[string]struct {
		walks  bool
		events int
	}{
		"cat = 'absent'": {}, "qty > 2 AND cat IN ('absent', 'gone')": {},
		"cat = '/page/39000'": {true, 1}, "cat IN ('absent', '/page/7')": {true, 1}, "cat <> 'absent'": {true, all},
		"cat = 'absent' OR qty >= 0": {true, all}, "upper(cat) = '/PAGE/7'": {true, 1},
	} {
		w := programOf(t, s, "SELECT contact FROM view WHERE "+condition).Worker()
		if walks := w.Sources(0).Next(); walks != want.walks {
			t.Errorf("%s: the statement walks blocks: %t", condition, walks)
		}
		events := 0
		err := w.EachSource(t.Context(), func(_ *Source, rows []uint64) (bool, error) {
			events += kernel.Count(rows)
			return false, nil
		})
		if err != nil || events != want.events {
			t.Errorf("%s: %d events, want %d (%v)", condition, events, want.events, err)
		}
		w.Close()

		w = programOf(t, s, "COUNT DID view["+condition+"]").Worker()
		did := w.prog.where.(*didNode)
		if c := w.cursor(did.sel, did.win, 0); c.advance() != want.walks {
			t.Errorf("%s: the selector walks blocks: %t", condition, !want.walks)
		}
		w.Close()
	}
}
