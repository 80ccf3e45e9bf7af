package eval

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"testing"

	"github.com/musterdb/muster/engine/enginetest/evaltest"
	"github.com/musterdb/muster/storage"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/kernel"
	"github.com/musterdb/muster/storage/schema"
	"github.com/musterdb/muster/storage/slab"
)

// keyedEvent has an id that rises with time, as that of an order does. It is stored as qty, and as a text in cat.
type keyedEvent struct {
	contact int
	age     int64 // ms before the clock
	id      int64
}

// keyedShard returns a shard with views and buys in many blocks, and these events by contact. Times are whole days, or a
// millisecond beside them.
func keyedShard(t *testing.T, rng *rand.Rand) (s *storage.Shard, views, buys [][]keyedEvent) {
	const contacts, longest = 400, 120
	s = storage.New(slab.New(), evaltest.Schema())
	t.Cleanup(s.Free)
	track := func(event schema.EventID, qty, cat schema.PropID, days int64) [][]keyedEvent {
		byContact := make([][]keyedEvent, contacts)
		tr := &change.Track{Stamp: evaltest.Clock, Event: event}
		var numbers, texts []schema.Value
		for day := days; day > 0; day-- {
			for range 60 {
				e := keyedEvent{rng.IntN(1 + rng.IntN(contacts)), day*evaltest.Day + rng.Int64N(3) - 1, 2*(longest-day) + rng.Int64N(12)}
				byContact[e.contact] = append(byContact[e.contact], e)
				tr.IDs.AppendString(strconv.Itoa(e.contact))
				tr.Times = append(tr.Times, evaltest.Clock-e.age)
				numbers = append(numbers, evaltest.IntValue(schema.KindInt, e.id))
				texts = append(texts, evaltest.TextValue(fmt.Sprint("order ", e.id)))
			}
		}
		tr.Props = []change.Column{
			evaltest.NewColumn(uint32(qty), evaltest.Type(schema.KindInt), numbers),
			evaltest.NewColumn(uint32(cat), evaltest.Type(schema.KindText), texts),
		}
		evaltest.Apply(t, s, tr)
		return byContact
	}
	views = track(evaltest.EventView, evaltest.PropViewQty, evaltest.PropViewCat, longest) // so the two types have different codes for one text
	buys = track(evaltest.EventBuy, evaltest.PropQty, evaltest.PropCat, 100)
	return s, views, buys
}

func countOf(t *testing.T, s *storage.Shard, statement string) int {
	t.Helper()
	q, err := bound(statement)
	if err != nil {
		t.Fatal(statement, err)
	}
	p, err := Compile(q, s.Schema(), &s.View)
	if err != nil {
		t.Fatal(statement, err)
	}
	n, err := p.Count(t.Context())
	if err != nil {
		t.Fatal(statement, err)
	}
	return int(n)
}

// TestRelatedWithinWindows compares rows of a short window that ask for other events with trying all pairs.
func TestRelatedWithinWindows(t *testing.T) {
	rng := evaltest.Rand(t)
	s, views, buys := keyedShard(t, rng)
	const week = 7 * evaltest.Day
	defer func(n int) { indexPartition = n }(indexPartition)
	pieces := []int{indexPartition, 1 + rng.IntN(200)}
	sameID := func(row, other keyedEvent) bool { return row.id == other.id }
	for _, c := range []struct {
		did     string
		of      [][]keyedEvent
		relates func(row, other keyedEvent) bool
	}{
		{"view WITHIN 7d BEFORE b.time", views, func(row, other keyedEvent) bool { return other.age > row.age && other.age <= row.age+week }},
		{"view[time > b.time AND time <= b.time + 7d]", views, func(row, other keyedEvent) bool { return other.age < row.age && other.age >= row.age-week }},
		{"view[qty = b.qty]", views, sameID},
		{"view[cat = b.cat]", views, sameID},
		{"buy[cat = b.cat AND time < b.time]", buys, func(row, other keyedEvent) bool { return row.id == other.id && other.age > row.age }},
	} {
		for round := range 8 {
			indexPartition = pieces[round%2]
			newest := rng.Int64N(90)
			oldest := newest + 1 + rng.Int64N(10)
			want := 0
			for _, row := range slices.Concat(buys...) {
				inWindow := row.age >= newest*evaltest.Day && row.age <= oldest*evaltest.Day
				if inWindow && slices.ContainsFunc(c.of[row.contact], func(other keyedEvent) bool { return c.relates(row, other) }) {
					want++
				}
			}
			statement := fmt.Sprintf("SELECT contact FROM buy AS b WHERE (time >= now() - %dd AND time <= now() - %dd) AND DID %s", oldest, newest, c.did)
			if got := countOf(t, s, statement); got != want {
				t.Errorf("%s: %d rows, want %d", statement, got, want)
			}
		}
	}
}

// TestKeysWithinWindows compares PER and WITHOUT in short windows with loops over each contact's events.
func TestKeysWithinWindows(t *testing.T) {
	rng := evaltest.Rand(t)
	s, views, buys := keyedShard(t, rng)
	for range 20 {
		short := 1 + rng.Int64N(10)
		long := short + 1 + rng.Int64N(40)
		var repeated, repeatedEarlier, unmatched int
		for contact, own := range buys {
			var inShort, inLong, lacksView bool
			for _, e := range own {
				same := slices.DeleteFunc(slices.Clone(own), func(other keyedEvent) bool { return other.id != e.id })
				leads := len(same) > 1 && !slices.ContainsFunc(same, func(other keyedEvent) bool { return other.age > e.age })
				viewed := slices.ContainsFunc(views[contact], func(other keyedEvent) bool { return other.id == e.id })
				inShort = inShort || leads && e.age < short*evaltest.Day
				inLong = inLong || leads && e.age < long*evaltest.Day
				lacksView = lacksView || !viewed && e.age < short*evaltest.Day
			}
			repeated += int(kernel.Bit(inShort))
			repeatedEarlier += int(kernel.Bit(inLong && !inShort))
			unmatched += int(kernel.Bit(lacksView))
		}
		const per = "DID buy[time <= now()] PER cat [count(*) > 1] WITHIN "
		for statement, want := range map[string]int{
			fmt.Sprintf("COUNT %s%dd", per, short):                                               repeated,
			fmt.Sprintf("COUNT DID buy[time <= now()] PER qty [count(*) > 1] WITHIN %dd", short): repeated,
			fmt.Sprintf("COUNT NOT %s%dd AND %s%dd", per, short, per, long):                      repeatedEarlier, // the second asks for more than the first
			fmt.Sprintf("COUNT DID buy WITHIN %dd WITHOUT view[qty = buy.qty]", short):           unmatched,
			fmt.Sprintf("COUNT DID buy WITHIN %dd WITHOUT view[cat = buy.cat]", short):           unmatched,
		} {
			if got := countOf(t, s, statement); got != want {
				t.Errorf("%s: %d contacts, want %d", statement, got, want)
			}
		}
	}
}

// TestIndexHoldsWhatRowsReach counts the events that are indexed for the rows of three days.
func TestIndexHoldsWhatRowsReach(t *testing.T) {
	s, _, _ := keyedShard(t, evaltest.Rand(t))
	for _, did := range []string{"view WITHIN 7d BEFORE b.time", "view[qty = b.qty]"} {
		q, err := bound("SELECT contact FROM buy AS b WHERE time WITHIN 3d AND DID " + did)
		if err != nil {
			t.Fatal(err)
		}
		p, err := Compile(q, s.Schema(), &s.View)
		if err != nil {
			t.Fatal(err)
		}
		w := p.Worker()
		if _, err := w.Count(t.Context(), 0); err != nil || len(w.indexes) != 1 {
			t.Fatal(err, len(w.indexes))
		}
		for _, x := range w.indexes {
			if all := s.Tile(evaltest.EventView, 0).Len(); x.Len() > all/4 {
				t.Errorf("DID %s indexes %d of %d events", did, x.Len(), all)
			}
		}
		w.Close()
	}
}

// TestPerSortsTheKeysOfItsWindow counts the blocks whose events are sorted for the orders of three days.
func TestPerSortsTheKeysOfItsWindow(t *testing.T) {
	s, _, _ := keyedShard(t, evaltest.Rand(t))
	for _, key := range []string{"qty", "cat"} {
		q, err := bound("COUNT DID buy[time <= now()] PER " + key + " [count(*) > 1] WITHIN 3d")
		if err != nil {
			t.Fatal(err)
		}
		p, err := Compile(q, s.Schema(), &s.View)
		if err != nil {
			t.Fatal(err)
		}
		w := p.Worker()
		if _, err := w.Count(t.Context(), 0); err != nil || len(w.indexes) != 1 {
			t.Fatal(err, len(w.indexes))
		}
		for _, x := range w.indexes {
			if all := len(s.Tile(evaltest.EventBuy, 0).Blocks()); len(x.blocks) > all/2 {
				t.Errorf("PER %s sorts events of %d of %d blocks", key, len(x.blocks), all)
			}
		}
		w.Close()
	}
}

// TestDistinctOfRepeats counts ids that mostly repeat from one event of a contact to the next. The first of them is 0.
func TestDistinctOfRepeats(t *testing.T) {
	s, views, _ := keyedShard(t, evaltest.Rand(t))
	for _, divisor := range []int64{1, 3} {
		contacts := map[int]int{} // by their number of different values
		for _, own := range views {
			values := map[int64]bool{}
			for _, e := range own {
				values[e.id/divisor*100] = true
			}
			contacts[len(values)]++
		}
		for _, n := range []int{1, 2, 5, 12, 30} {
			statement := fmt.Sprintf("COUNT distinct(floor(view.qty / %d) * 100) = %d", divisor, n)
			if got := countOf(t, s, statement); got != contacts[n] {
				t.Errorf("%s: %d contacts, want %d", statement, got, contacts[n])
			}
		}
	}
}

// TestDistinctOfIDs counts texts of which some have one contact and others several, in one dictionary and in two.
func TestDistinctOfIDs(t *testing.T) {
	s, views, buys := keyedShard(t, evaltest.Rand(t))
	for argument, takes := range map[string]func(contact int) []keyedEvent{
		"view.cat": func(contact int) []keyedEvent { return views[contact] },
		"view.cat WITHIN 40d": func(contact int) []keyedEvent {
			return slices.DeleteFunc(slices.Clone(views[contact]), func(e keyedEvent) bool { return e.age >= 40*evaltest.Day })
		},
		"(view, buy).cat WITHIN 20d": func(contact int) []keyedEvent {
			return slices.DeleteFunc(slices.Concat(views[contact], buys[contact]), func(e keyedEvent) bool { return e.age >= 20*evaltest.Day })
		},
	} {
		contacts := map[int]int{} // by their number of different values
		for contact := range views {
			values := map[int64]bool{}
			for _, e := range takes(contact) {
				values[e.id] = true
			}
			contacts[len(values)]++
		}
		for _, n := range []int{1, 2, 5, 12} {
			statement := fmt.Sprintf("COUNT distinct(%s) = %d", argument, n)
			if got := countOf(t, s, statement); got != contacts[n] {
				t.Errorf("%s: %d contacts, want %d", statement, got, contacts[n])
			}
		}
	}
}
