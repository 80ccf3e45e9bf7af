package api

import (
	"fmt"
	"io"
	"math"
	"slices"
	"strings"
	"testing"
	"testing/iotest"
	"time"

	"github.com/musterdb/muster/cluster/intake"
	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/engine/incremental/transition"
	"github.com/musterdb/muster/engine/tabular"
	"github.com/musterdb/muster/query/write"
	"github.com/musterdb/muster/storage/testseed"
)

// recorder follows the transitions of live segments of a recordedShop.
type recorder struct {
	*recordedShop
	sub *node.Subscription
}

func (s *recordedShop) record(segments ...string) *recorder {
	sch, _ := s.Schema("shop")
	var opt node.SubscribeOptions
	for _, name := range segments {
		seg, _ := sch.Segment(name)
		opt.Segments = append(opt.Segments, seg.ID)
	}
	sub, err := s.node.Subscribe(s.t.Context(), sch, opt)
	if err != nil {
		s.t.Fatal(err)
	}
	s.t.Cleanup(sub.Close)
	return &recorder{s, sub}
}

// next returns the transitions since the last call, sorted: +ann for an entry, -ann for an exit. A cause other than write and time
// follows, as in +ann/load, and a ! marks one that is silent.
func (r *recorder) next() (all []string) {
	r.t.Helper()
	sch, _ := r.Schema("shop")
	if err := r.node.CatchUpLive(r.t.Context(), sch); err != nil {
		r.t.Fatal(err)
	}
	for done := false; !done; _, done = r.sub.CaughtUp() {
		batch, err := r.sub.Poll(r.t.Context(), 1000)
		if err != nil {
			r.t.Fatal(err)
		}
		for _, tr := range batch {
			text := map[bool]string{true: "+", false: "-"}[tr.Entered] + tr.Contact
			if tr.Cause != transition.Write && tr.Cause != transition.Time {
				text += "/" + tr.Cause.String()
			}
			all = append(all, text+map[bool]string{true: "!"}[tr.Silent])
		}
	}
	slices.Sort(all)
	return all
}

// has fails unless the transitions since the last call are these.
func (r *recorder) has(after, want string) {
	r.t.Helper()
	if got := strings.Join(r.next(), " "); got != want {
		r.t.Errorf("after %s\n got %.300s\nwant %s", after, got, want)
	}
}

var csvRows = tabular.Options{Format: tabular.CSV}

func (s *recordedShop) upload(req intake.Request, rows string) *intake.Result {
	s.t.Helper()
	req.Base, req.Body, req.Options = "shop", strings.NewReader(rows), csvRows
	res, err := s.Ingest(s.t.Context(), req)
	if err != nil {
		s.t.Fatal(err)
	}
	return res
}

func TestLaterWritesAreJudgedByAnsweredRows(t *testing.T) {
	t.Parallel()
	s := newRecordedShop(t, node.Config{}, "CREATE ATTRIBUTE email TEXT", "CREATE LIST blocked ('x')", "CREATE LIST allowed ('c', 'd')",
		"CREATE LOOKUP product (kind TEXT) KEY sku", "CREATE EVENT sale (sku TEXT)", "CREATE SEGMENT welcome AS email IN LIST allowed",
		"CREATE LIVE SEGMENT mailable AS email NOT IN LIST blocked AND n = 1", "CREATE LIVE SEGMENT invited AS IN SEGMENT welcome",
		"CREATE LIVE SEGMENT careless AS DID sale AND DID NOT sale[product.kind = 'care']", "UPSERT LOOKUP product 'gone' (kind = 'toy')",
		"CREATE LIVE SEGMENT playful AS DID sale[product.kind = 'toy'] AND n = 1")
	r := s.record("mailable", "invited", "careless", "playful")
	s.run("ALTER LIST blocked ADD 'a'", "UPSERT CONTACT 'a' SET email = 'a', n = 1")
	s.run("ALTER LIST allowed REMOVE 'c'", "UPSERT CONTACT 'c' SET email = 'c'")
	s.run("UPSERT LOOKUP product 'soap' (kind = 'care')", "TRACK sale FOR 'e' (sku = 'soap')")
	s.run("UPSERT CONTACT 'f' SET n = 1", "TRACK sale FOR 'f' (sku = 'soap')", "DELETE LOOKUP product 'gone'", "TRACK sale FOR 'f' (sku = 'gone')")
	s.upload(intake.Request{Target: "product", Lookup: true}, "sku,kind\ncream,care\n")
	s.run("TRACK sale FOR 'g' (sku = 'cream')", "UPSERT CONTACT 'd' SET email = 'd'")
	r.has("changes of rows", "+d")
}

func TestRowsThatNoLiveSegmentReadsStayInTheCatalog(t *testing.T) {
	t.Parallel()
	s := newRecordedShop(t, node.Config{}, "CREATE LIST unread ('x')", "CREATE SEGMENT plain AS id IN LIST unread", "CREATE LIVE SEGMENT s AS n > 0")
	if n := s.entriesOf(func() { s.run("ALTER LIST unread ADD 'y'", "ALTER LIST unread REMOVE 'y'") }); n != 0 {
		t.Errorf("the groups got %d entries", n)
	}
}

// entriesOf returns how many entries a change adds to the logs of the data groups: the least of several tries, for housekeeping adds
// some of its own now and then.
func (s *recordedShop) entriesOf(change func()) uint64 {
	least := uint64(math.MaxUint64)
	for range 5 {
		before := s.dataEntries()
		change()
		least = min(least, s.dataEntries()-before)
	}
	return least
}

// dataEntries returns how many entries the logs of the data groups have.
func (s *recordedShop) dataEntries() (n uint64) {
	for _, g := range s.node.Status().Groups {
		if g.Name != "meta" {
			n += g.Applied
		}
	}
	return n
}

func TestReplacedStaticSegmentKeepsInstants(t *testing.T) {
	t.Parallel()
	fill := func(by, rows string) func(*recordedShop) {
		return func(s *recordedShop) {
			req := SegmentRequest{Base: "shop", Segment: "course", Replace: true, By: by, Body: strings.NewReader(rows), Options: csvRows}
			if _, err := s.FillSegment(t.Context(), req); err != nil {
				t.Fatal(err)
			}
		}
	}
	s := newRecordedShop(t, node.Config{}, "UPSERT CONTACT 'stays' SET n = 1", "UPSERT CONTACT 'late' SET n = 2", "UPSERT CONTACT 'comes' SET n = 3",
		"UPSERT CONTACT 'goes' SET n = 4", "CREATE STATIC SEGMENT course ()", "CREATE LIVE SEGMENT lesson AS IN SEGMENT course FOR 3h")
	r := s.record("lesson")
	for how, replace := range map[string]func(*recordedShop){
		"ids":          func(s *recordedShop) { s.run("CREATE OR REPLACE STATIC SEGMENT course ('stays', 'late', 'comes')") },
		"a condition":  func(s *recordedShop) { s.run("CREATE OR REPLACE STATIC SEGMENT course AS n < 4") },
		"rows":         fill("", "id\nstays\nlate\ncomes\n"),
		"an attribute": fill("n", "n\n1\n2\n3\n"),
	} {
		s.run("CREATE OR REPLACE STATIC SEGMENT course ()", "ALTER SEGMENT course ADD 'stays', 'goes'")
		r.next()
		s.after(2*time.Hour, "ALTER SEGMENT course ADD 'late'")
		s.after(2 * time.Hour)
		r.has("four hours", "+goes +stays")
		replace(s)
		r.has("a replacement by "+how, "-goes/definition")
		s.after(time.Hour)
		r.has("one more hour", "+late")
		s.after(2 * time.Hour)
		r.has("two more", "+comes")
	}
}

func TestInstantsAreKeptBeyondTheFirstChunk(t *testing.T) {
	t.Parallel()
	s := newRecordedShop(t, node.Config{}, "DROP BASE shop", "CREATE BASE shop WITH (spread = 1)")
	manyContacts(t, s.Session, 66_000)
	s.run("CREATE STATIC SEGMENT old AS n >= 50000")
	s.after(time.Hour, "CREATE OR REPLACE STATIC SEGMENT old AS n >= 49000")
	s.shows("COUNT IN SEGMENT old FOR 1h", fmt.Sprint(16_000))
}

// history returns purchases in which ann's first lies in the first batch of an upload, and her last behind some rows of others.
func history(others int) string {
	return "contact,time\nann,2025-01-01\nbob,2025-01-01\n" + strings.Repeat("regular,2026-03-30\n", others) + "ann,2026-03-31\n"
}

const winback = "CREATE LIVE SEGMENT winback AS DID buy BEFORE 90d AGO AND DID NOT buy WITHIN 90d"

func TestAnUploadIsOneStep(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		req  intake.Request
		rows int
	}{
		"several batches":           {intake.Request{}, 9000},
		"several batches and a key": {intake.Request{BatchKey: "k"}, 9000},
		"several batches in bulk":   {intake.Request{Bulk: true}, 9000},
		"one batch":                 {intake.Request{}, 3000},
		"one batch in bulk":         {intake.Request{Bulk: true}, 3000},
	} {
		s := newRecordedShop(t, node.Config{}, "DROP BASE shop", "CREATE BASE shop WITH (spread = 1)", "CREATE EVENT buy ()", winback)
		r := s.record("winback")
		c.req.Target, c.req.Event = "buy", true
		s.upload(c.req, history(c.rows))
		r.has(name, "+bob")
	}
}

func TestAnUploadThatFailsEndsItsStep(t *testing.T) {
	testseed.SkipIfQuick(t)
	t.Parallel()
	s := newRecordedShop(t, node.Config{}, winback)
	r := s.record("winback")
	body := io.MultiReader(strings.NewReader(history(100_000)), iotest.ErrReader(io.ErrUnexpectedEOF))
	if _, err := s.Ingest(t.Context(), intake.Request{Base: "shop", Target: "buy", Event: true, Body: body, Options: csvRows}); err == nil {
		t.Fatal("a body that is cut off was taken")
	}
	r.has("a failure", "+ann +bob")
}

func TestSmallWritesTakeOneEntry(t *testing.T) {
	t.Parallel()
	s := newRecordedShop(t, node.Config{}, winback)
	for i := range 5 {
		s.run(fmt.Sprintf("TRACK buy FOR 'a' (amount = %d)", i))
	}
	deleted := -1
	for name, change := range map[string]func(){
		"TRACK":       func() { s.run("TRACK buy FOR 'a'") },
		"UPDATE":      func() { s.run("UPDATE contacts SET n = 2 WHERE id = 'a'") },
		"DELETE FROM": func() { deleted++; s.run(fmt.Sprint("DELETE FROM buy WHERE amount = ", deleted)) },
		"an upload":   func() { s.upload(intake.Request{Target: "contacts"}, "id,n\na,1\na,2\n") },
		"one in bulk": func() { s.upload(intake.Request{Target: "contacts", Bulk: true}, "id,n\na,1\n") },
	} {
		if n := s.entriesOf(change); n != 1 {
			t.Errorf("%s took %d entries", name, n)
		}
	}
}

func TestDeletingManyEventsIsOneStep(t *testing.T) {
	t.Parallel()
	s := newRecordedShop(t, node.Config{}, "CREATE LIVE SEGMENT few AS DID buy BETWEEN 1 AND 8999 TIMES")
	s.upload(intake.Request{Target: "buy", Event: true}, history(9000))
	r := s.record("few")
	s.run("DELETE FROM buy WHERE TRUE")
	r.has("DELETE FROM", "-ann -bob")
}

func TestManyRowsOfATableAreOneStep(t *testing.T) {
	t.Parallel()
	s := newRecordedShop(t, node.Config{}, "CREATE LOOKUP product (kind TEXT) KEY sku", "TRACK sale FOR 'a' (sku = 'first')", "TRACK sale FOR 'a' (sku = 'last')",
		"TRACK sale FOR 'b' (sku = 'first')", "TRACK sale FOR 'c' (sku = 'other')", "CREATE LIVE SEGMENT once AS DID sale[product.kind = 'toy'] ONCE")
	r := s.record("once")
	rows := "sku,kind\nfirst,toy\n" + strings.Repeat("filler,of some length so that the reader takes no more\n", 20_000)
	meanwhile := readerFunc(func([]byte) (int, error) {
		r.has("the first rows", "")
		s.run("UPSERT LOOKUP product 'other' (kind = 'toy')")
		r.has("a change of somebody else", "+c")
		return 0, io.EOF
	})
	req := intake.Request{Base: "shop", Target: "product", Lookup: true, Options: csvRows, Effects: write.Effects{Silent: true}}
	req.Body = io.MultiReader(strings.NewReader(rows), meanwhile, strings.NewReader("last,toy\n"))
	if _, err := s.Ingest(t.Context(), req); err != nil {
		t.Fatal(err)
	}
	s.run("TRACK sale FOR 'd' (sku = 'last')")
	r.has("the upload", "+b! +d")
}

type readerFunc func([]byte) (int, error)

func (f readerFunc) Read(p []byte) (int, error) { return f(p) }
