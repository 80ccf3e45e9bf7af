package merge_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/apache/arrow/go/v17/arrow"

	"github.com/musterdb/muster/cluster/api"
	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/intake"
	"github.com/musterdb/muster/cluster/marketing/identity"
	"github.com/musterdb/muster/cluster/marketing/merge"
	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/engine/tabular"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
)

// shop is a node with a base. In its statements, @ stands for the number of the pair of contacts at hand.
type shop struct {
	t    *testing.T
	dir  string
	node *node.Node
	svc  *api.Service
	pair int
}

func newShop(t *testing.T, dir string) *shop {
	s := &shop{t: t, dir: dir}
	s.open()
	t.Cleanup(func() { s.node.Close(context.Background()) })
	s.ask(`CREATE BASE shop; CREATE ATTRIBUTE tags SET; CREATE EVENT visit (n INT, page KEY); CREATE EVENT sale (no TEXT, amount DECIMAL(2)) ID no;
		CREATE OBJECT pet (name TEXT); CREATE STATIC SEGMENT listed AS FALSE; CREATE LIVE SEGMENT buyers AS DID sale`)
	return s
}

func (s *shop) open() {
	var err error
	if s.node, err = node.Open(node.Config{Dir: s.dir}); err != nil {
		s.t.Fatal(err)
	}
	s.svc = api.New(s.node, api.Config{})
}

type cells []string

func (*cells) Begin(*arrow.Schema) error { return nil }
func (*cells) Message(string) error      { return nil }
func (c *cells) Record(r arrow.Record) error {
	for i := range int(r.NumRows()) {
		for _, col := range r.Columns() {
			*c = append(*c, col.ValueStr(i))
		}
	}
	return nil
}

func (s *shop) fill(text string) string { return strings.ReplaceAll(text, "@", fmt.Sprint(s.pair)) }

func (s *shop) ask(statements string) string {
	s.t.Helper()
	var got cells
	for text := range strings.SplitSeq(s.fill(statements), ";") {
		if _, err := s.svc.Local().Query(s.t.Context(), api.Request{Base: "shop", Text: text}, &got); err != nil {
			s.t.Errorf("%s: %v", text, err)
		}
	}
	return strings.Join(got, " ")
}

func (s *shop) is(question, want string) {
	s.t.Helper()
	if got := s.ask(question); got != want {
		s.t.Errorf("%s\n got %s\nwant %s", s.fill(question), got, want)
	}
}

// nextPair makes two contacts. The 600 visits of anon@ take two rounds, and all have one time.
func (s *shop) nextPair() {
	s.pair++
	s.ask(`UPSERT CONTACT 'anon@' SET country = 'PL', source = 'ad', tags = ('a', 'c'), created_at = '2026-01-01';
		UPSERT CONTACT 'known@' SET country = 'DE', tags = ('b', 'c'); ALTER SEGMENT listed ADD 'anon@';
		TRACK sale FOR 'anon@' (no = 'x', amount = 1); TRACK sale FOR 'anon@' (no = 'y'); TRACK sale FOR 'known@' (no = 'x', amount = 5);
		UPSERT OBJECT pet 'p' FOR 'anon@' (name = 'old'); UPSERT OBJECT pet 'q' FOR 'anon@' (name = 'Rex');
		UPSERT OBJECT pet 'p' FOR 'known@' (name = 'Tom')`)
	rows := "contact,time,n,page\nknown@,2026-01-02,1,home\n"
	for n := 1; n <= 600; n++ {
		rows += fmt.Sprintf("anon@,2026-01-02,%d,home\n", n)
	}
	req := intake.Request{Base: "shop", Target: "visit", Event: true, Body: strings.NewReader(s.fill(rows)), Options: tabular.Options{Format: tabular.CSV}}
	if _, err := s.svc.Local().Ingest(s.t.Context(), req); err != nil {
		s.t.Fatal(err)
	}
}

const lateVisit = "TRACK visit FOR 'anon@' AT '2026-01-02' (n = 1000, page = 'home')"

// isMerged holds that known@ has everything once.
func (s *shop) isMerged(lateVisits int) {
	s.t.Helper()
	s.is("COUNT id = 'anon@'", "0")
	s.is(`SELECT country, source, tags, created_at = '2026-01-01', IN SEGMENT listed, count(sale), sum(sale.amount) = 5,
		count(visit[page = 'home']), sum(visit.n) FROM contacts WHERE id = 'known@'`,
		fmt.Sprintf(`DE ad ["a","b","c"] true true 2 true %d %d`, 601+lateVisits, 1+600*601/2+1000*lateVisits))
	s.is("SELECT name FROM pet WHERE contact = 'known@' ORDER BY id", "Tom Rex")
}

func (s *shop) merge(store merge.Store, source, target string) (merge.Result, error) {
	sch, _ := s.node.Schema("shop")
	return merge.Contacts(s.t.Context(), store, identity.Of(s.node, sch), sch, s.fill(source), s.fill(target))
}

func (s *shop) mustMerge() merge.Result {
	s.t.Helper()
	res, err := s.merge(s.node, "anon@", "known@")
	if err != nil {
		s.t.Error(err)
	}
	return res
}

// disturbed calls a function at one point of a merge; there is a point before and after each write. If the function
// fails, so does everything after it, as in a crash.
type disturbed struct {
	*node.Node
	left int
	do   func() error
	err  error
}

func (d *disturbed) point() error {
	if d.left--; d.left == -1 {
		d.err = d.do()
	}
	return d.err
}

func around[T any](d *disturbed, write func() (T, error)) (res T, err error) {
	if d.point() == nil {
		res, err = write()
	}
	if d.point() != nil {
		return *new(T), d.err
	}
	return res, err
}

func (d *disturbed) Write(ctx context.Context, sch *schema.Schema, ch *change.Change, b node.Batch) (node.Written, error) {
	return around(d, func() (node.Written, error) { return d.Node.Write(ctx, sch, ch, b) })
}

func (d *disturbed) ChangeMerge(ctx context.Context, base schema.BaseID, op catalog.Op, ch *catalog.MergeChange) (catalog.Merge, error) {
	return around(d, func() (catalog.Merge, error) { return d.Node.ChangeMerge(ctx, base, op, ch) })
}

var errCrash = errors.New("crash")

func crash() error { return errCrash }

// afterFirstRound is the point at which the first events are written and the merge does not know it.
const afterFirstRound = 13

func TestMerge(t *testing.T) {
	s := newShop(t, "")
	s.nextPair()
	s.ask("TRACK reminder FOR 'anon@' AT now() + 1h")
	if got, want := s.mustMerge(), (merge.Result{Merged: true, Events: 602, Duplicates: 1, Objects: 1}); got != want {
		t.Errorf("got %+v, want %+v", got, want)
	}
	if got := s.mustMerge(); got != (merge.Result{}) {
		t.Errorf("a repetition did %+v", got)
	}
	s.isMerged(0)
	s.is("SELECT last(visit).n FROM contacts", "600")
	long := strings.Repeat("x", 700<<10)
	s.ask(fmt.Sprintf("UPSERT CONTACT 'known@' SET a = '%s'; UPSERT CONTACT 'known@' SET b = '%[1]s'; TRACK note FOR 'known@' (a = '%[1]s'); TRACK note FOR 'known@' (a = '%[1]s')", long))
	if _, err := s.merge(s.node, "known@", "new"); err != nil {
		t.Error(err)
	}
	s.is("SELECT id, count(visit), count(note), a = b, ENTERED SEGMENT buyers WITHIN 1h FROM contacts", "new 601 2 true true")
	if _, err := s.merge(s.node, "new", "new"); err == nil {
		t.Error("a contact was merged into itself")
	}
}

// TestDisturbedAtEveryPoint holds that nothing is lost or doubled, whatever happens between two steps.
func TestDisturbedAtEveryPoint(t *testing.T) {
	if testing.Short() {
		t.Skip("it takes several seconds")
	}
	for name, tc := range map[string]struct {
		do   func(*shop) error
		late int
	}{
		"crash":           {func(*shop) error { return errCrash }, 0},
		"event":           {func(s *shop) error { s.ask(lateVisit); return nil }, 1},
		"event and crash": {func(s *shop) error { s.ask(lateVisit); return errCrash }, 1},
		"rival":           {func(s *shop) error { s.mustMerge(); return nil }, 0},
		"rival and event": {func(s *shop) error { s.mustMerge(); s.ask(lateVisit); return nil }, 1},
		"crashing rival": {func(s *shop) error {
			s.merge(&disturbed{Node: s.node, left: afterFirstRound - 1, do: crash}, "anon@", "known@")
			return nil
		}, 0},
		"new attribute": {func(s *shop) error { s.ask("UPSERT CONTACT 'anon@' SET late@ = 7"); return nil }, 0},
	} {
		t.Run(name, func(t *testing.T) {
			s := newShop(t, "")
			for point := 0; !t.Failed(); point++ {
				s.nextPair()
				d := &disturbed{Node: s.node, left: point, do: func() error { return tc.do(s) }}
				if _, err := s.merge(d, "anon@", "known@"); !errors.Is(err, d.err) {
					t.Errorf("point %d: %v", point, err)
				}
				if d.left >= 0 {
					if point != 22 {
						t.Errorf("a merge has %d points", point)
					}
					return
				}
				s.mustMerge()
				s.isMerged(tc.late)
				if name == "new attribute" {
					s.is("COUNT late@ = 7", "1")
				}
			}
		})
	}
}

func TestUnfinishedMergeSurvivesRestart(t *testing.T) {
	s := newShop(t, t.TempDir())
	s.nextPair()
	s.merge(&disturbed{Node: s.node, left: afterFirstRound, do: crash}, "anon@", "known@")
	s.is("SELECT count(visit) FROM contacts ORDER BY id", "600 513")
	s.node.Close(t.Context())
	s.open()
	for _, other := range [][2]string{{"anon@", "third"}, {"known@", "anon@"}} {
		if _, err := s.merge(s.node, other[0], other[1]); err == nil || !strings.Contains(err.Error(), "not finished") {
			t.Errorf("%v: %v", other, err)
		}
	}
	s.mustMerge()
	s.isMerged(0)
}

func TestMergesAndEventsAtOnce(t *testing.T) {
	s := newShop(t, "")
	for range 10 {
		s.nextPair()
		var all sync.WaitGroup
		for range 4 {
			all.Go(func() {
				for range 3 {
					s.ask(lateVisit)
					s.merge(s.node, "anon@", "known@") // which may say that it is busy
				}
			})
		}
		all.Wait()
		s.mustMerge()
		s.isMerged(12)
	}
}

func TestTooManyObjectsKeepTheSource(t *testing.T) {
	s := newShop(t, "")
	s.nextPair()
	for i := 1; i < schema.MaxObjects; i++ {
		s.ask(fmt.Sprintf("UPSERT OBJECT pet '%d' FOR 'known@' (name = 'x')", i))
	}
	if _, err := s.merge(s.node, "anon@", "known@"); err == nil {
		t.Error("an object was lost")
	}
	if res, err := s.merge(s.node, "anon@", "third"); err != nil || res.Objects != 2 {
		t.Error(res, err)
	}
}

// TestMergeIsOneStep: the target fits halfway while it has the source's attributes and not yet all of its events.
func TestMergeIsOneStep(t *testing.T) {
	s := newShop(t, "")
	s.ask("CREATE ATTRIBUTE source TEXT; CREATE LIVE SEGMENT halfway AS source = 'ad' AND count(visit) < 600; CREATE LIVE SEGMENT whole AS count(visit) >= 600")
	sch, _ := s.node.Schema("shop")
	halfway, _ := sch.Segment("halfway")
	whole, _ := sch.Segment("whole")
	for point, last := 0, false; !last && !t.Failed(); point++ {
		s.nextPair()
		sub, err := s.node.Subscribe(t.Context(), sch, node.SubscribeOptions{Segments: []schema.SegmentID{halfway.ID, whole.ID}})
		if err != nil {
			t.Fatal(err)
		}
		d := &disturbed{Node: s.node, left: point, do: crash}
		s.merge(d, "anon@", "known@")
		last = d.left >= 0
		s.mustMerge()
		var got []string
		for done := false; !done; _, done = sub.CaughtUp() {
			batch, err := sub.Poll(t.Context(), 100)
			if err != nil {
				t.Fatal(err)
			}
			for _, tr := range batch {
				got = append(got, fmt.Sprint(tr.Contact, " ", tr.Segment == whole.ID, tr.Entered, tr.Cause))
			}
		}
		sub.Close()
		if slices.Sort(got); strings.Join(got, ", ") != s.fill("anon@ true false merge, known@ true true merge") {
			t.Errorf("cut off at point %d: %q", point, got)
		}
	}
}
