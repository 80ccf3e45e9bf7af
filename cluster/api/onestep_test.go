package api

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/musterdb/muster/cluster/intake"
	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/engine/tabular"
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

// next returns the transitions since the last call, sorted: +ann for an entry, -ann for an exit.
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
			all = append(all, map[bool]string{true: "+", false: "-"}[tr.Entered]+tr.Contact)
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
	before := s.dataEntries()
	s.run("ALTER LIST unread ADD 'y'", "ALTER LIST unread REMOVE 'x'")
	if more := s.dataEntries() - before; more != 0 {
		t.Errorf("the groups got %d entries", more)
	}
	if s.run("UPSERT CONTACT 'a' SET n = 1"); s.dataEntries() != before+1 {
		t.Errorf("a write is %d entries", s.dataEntries()-before)
	}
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
		r.has("a replacement by "+how, "-goes")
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
