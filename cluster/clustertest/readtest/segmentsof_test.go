package readtest

import (
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/musterdb/muster/cluster/api"
	"github.com/musterdb/muster/cluster/clustertest/replay"
	"github.com/musterdb/muster/cluster/live/contactsets"
	"github.com/musterdb/muster/engine/enginetest"
	"github.com/musterdb/muster/engine/enginetest/oracle/random"
	"github.com/musterdb/muster/query/calendar"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/print"
	"github.com/musterdb/muster/storage/schema"
	"github.com/musterdb/muster/storage/testseed"
)

// TestSegmentsOfContacts holds SHOW SEGMENTS OF to a SELECT of each segment's members, on random bases whose data, schema, tables
// and clock change between the calls. The first base is in a cluster too. MUSTER_SEED is the first seed, MUSTER_BASES their number.
func TestSegmentsOfContacts(t *testing.T) {
	if testing.Short() {
		t.Skip("it waits for elections")
	}
	t.Parallel()
	seed, bases := testseed.Draw(t), uint64(4)
	if given, err := strconv.ParseUint(os.Getenv("MUSTER_BASES"), 10, 64); err == nil {
		bases = given
	}
	var sum tally
	for i := range bases {
		t.Run(fmt.Sprint("MUSTER_SEED=", seed+i), func(t *testing.T) {
			w := newSetWalk(t, seed+i, i == 0, &sum)
			for turn := range 12 {
				w.step(turn)
			}
		})
	}
	t.Logf("%+v", sum)
	if sum.members < sum.pairs/20 || sum.open > sum.pairs/3 {
		t.Error("too few contacts are members, or too many conditions are left to statements")
	}
}

// tally counts pairs of a contact and a set.
type tally struct{ pairs, members, open int }

type setWalk struct {
	*pair
	replay.Writer
	t         *testing.T
	rng       *rand.Rand
	gen       *random.Walk
	segments  int
	refreshed int64 // the clock at which boundaries were last asked for
	sum       *tally
}

func newSetWalk(t *testing.T, seed uint64, cluster bool, sum *tally) *setWalk {
	gen, first := random.NewWalk(seed, 8)
	w := &setWalk{t: t, rng: rand.New(rand.NewPCG(seed, 0)), gen: gen, sum: sum}
	if w.pair = startAlone(t); cluster {
		w.startCluster(t)
	}
	w.Writer = replay.Writer{Base: "shop", Spread: 4, Run: func(text string, params replay.Params, _ int64) { w.send(text, params) }}
	for time.UnixMilli(first.NowMS).UTC().Year() < 2026 { // a server does not believe an earlier clock
		first.NowMS += 364 * calendar.Day
	}
	w.moveTo(first.NowMS)
	first.Apply(&w.Writer)
	w.write(60)
	for form := range gen.Forms() {
		text, _ := gen.OfForm(form)
		w.addSegment(text)
	}
	for _, text := range []string{ // time changes their values at each millisecond, and a template cannot follow all of them
		"(now() - created_at) / 1h > 3", "created_at IN (now() - 1d, now() - 1h)", "created_at > today() - (now() - today()) * 2",
		"hour(now()) < 12", "now() < today() + 5h", "created_at + 1mo > now() - 1mo",
	} {
		w.addSegment(text)
	}
	return w
}

func (w *setWalk) moveTo(ms int64) {
	if w.Cluster == nil {
		w.clock.Store(ms)
	} else {
		w.setClock(ms)
	}
}

// send returns the answer of the node that is alone, which the cluster must give too.
func (w *setWalk) send(text string, params replay.Params) *result {
	req := api.Request{Base: "shop", Text: text, Params: params}
	if w.Cluster == nil {
		return new(result).of(w.t.Context(), w.alone, req)
	}
	want, got := w.both(w.t.Context(), req)
	w.hideRefreshedEntries(want)
	w.hideRefreshedEntries(got)
	w.compare(w.t, text, want, got)
	return want
}

// hideRefreshedEntries leaves out since when a contact is in a live segment with REFRESH. Each server renews such a segment in the
// background, so one may have recorded an entry that the other has yet to.
func (w *setWalk) hideRefreshedEntries(r *result) {
	sch, err := w.aloneNode.Schema("shop")
	if err != nil {
		return
	}
	for i, row := range r.rows {
		for _, seg := range sch.Segments {
			if before, _, found := strings.Cut(row, "|"+seg.Name+"|live|"); found && seg.Refresh != 0 {
				r.rows[i] = before + "|" + seg.Name + "|live|"
			}
		}
	}
}

func (w *setWalk) write(times int) {
	for range times {
		w.gen.Follow(w.Schema(), w.clock.Load())
		for _, op := range w.gen.Writes() {
			op.Apply(&w.Writer)
		}
	}
	w.gen.Follow(w.Schema(), w.clock.Load())
}

// addSegment makes or replaces a segment, which may be refused.
func (w *setWalk) addSegment(cond string) {
	name := w.segments
	if w.segments++; w.segments > w.gen.Forms()+20 {
		name = w.rng.IntN(w.segments)
	}
	kind := []string{"", "", "", "", "", "LIVE", "STATIC"}[w.rng.IntN(7)]
	w.send(fmt.Sprintf("CREATE OR REPLACE %s SEGMENT extra%d AS %s", kind, name, cond), nil)
}

func (w *setWalk) step(turn int) {
	w.write(w.rng.IntN(8))
	if turn%4 == 0 {
		for range 10 {
			text, _ := w.gen.Condition()
			w.addSegment(text)
		}
	}
	now := w.clock.Load()
	switch w.rng.IntN(6) { // mostly within the span of the templates
	case 0:
		w.moveTo(now + w.gen.Span() + w.rng.Int64N(3) - 1)
	case 1:
		w.moveTo(now - now%calendar.Hour + calendar.Hour - w.rng.Int64N(3))
	case 2:
		w.moveTo(now + 1)
	default:
		w.moveTo(now + w.rng.Int64N((10 * time.Minute).Milliseconds()))
	}
	w.moveTo(max(now, w.clock.Load()))
	w.check()
}

func (w *setWalk) check() {
	ask := func(text string) *result { return new(result).of(w.t.Context(), w.alone, shop(text)) }
	ids := ask("SELECT id FROM contacts ORDER BY id").rows
	sch, err := w.aloneNode.Schema("shop")
	if err != nil {
		w.t.Fatal(err)
	}
	var want []string
	failing, codes := map[string]bool{}, map[diag.Code]bool{} // by an overflow, or since a type has changed under a condition
	for _, set := range contactsets.Sets(sch) {
		name := set.Segment.Name
		if set.Part != nil {
			name += "." + set.Part.Name
		}
		members := ask("SELECT id FROM contacts WHERE " + print.Expr(set.Condition()))
		if members.err != nil {
			failing[name], codes[enginetest.CodeOf(members.err)] = true, true
			continue
		}
		for _, id := range members.rows {
			want = append(want, id+"|"+name)
		}
	}
	slices.Sort(want)
	for _, option := range []string{"", " REFRESH EVERY 1s"} {
		if option != "" { // so that no boundary is kept from before the writes
			if w.clock.Load()-w.refreshed <= 1000 {
				continue
			}
			w.refreshed = w.clock.Load()
		}
		shown := w.send("SHOW SEGMENTS OF CONTACTS $ids"+option, replay.Params{"ids": {Kind: schema.KindSet, Set: ids}})
		if code := enginetest.CodeOf(shown.err); shown.err != nil && (codes[code] || code == diag.Overflow) {
			continue
		} else if shown.err != nil || shown.clock != w.clock.Load() {
			w.t.Fatal(shown.err, shown.clock, w.clock.Load())
		}
		w.hold(sch, option, want, shown.rows, failing)
	}
	w.count(sch, ids, len(want))
}

// hold compares rows of SHOW SEGMENTS OF CONTACTS with pairs of id and name.
func (w *setWalk) hold(sch *schema.Schema, option string, want, rows []string, failing map[string]bool) {
	var got []string
	for _, row := range rows {
		cells := strings.Split(row, "|")
		if cells = cells[:len(cells)-2]; cells[len(cells)-1] != "(null)" && !failing[cells[len(cells)-1]] {
			got = append(got, strings.Join(cells, "|"))
		}
	}
	slices.Sort(got)
	for _, pair := range slices.Concat(want, got) {
		_, wanted := slices.BinarySearch(want, pair)
		if _, shown := slices.BinarySearch(got, pair); wanted != shown {
			name, _, _ := strings.Cut(pair[strings.LastIndex(pair, "|")+1:], ".")
			seg, _ := sch.Segment(name)
			w.t.Fatalf("at %d %.200q is selected: %t, shown%s: %t\n%+v", w.clock.Load(), pair, wanted, option, shown, seg)
		}
	}
}

func (w *setWalk) count(sch *schema.Schema, ids []string, members int) {
	contacts, err := w.aloneNode.ContactSets(w.t.Context(), sch, ids, w.clock.Load(), 0)
	if err != nil {
		w.t.Fatal(err)
	}
	w.sum.pairs, w.sum.members = w.sum.pairs+len(ids)*len(contactsets.Sets(sch)), w.sum.members+members
	for _, c := range contacts {
		for _, m := range c.In {
			if m.Open {
				w.sum.open++
			}
		}
	}
}
