package api

import (
	"fmt"
	"math/rand/v2"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/musterdb/muster/cluster/clustertest/fixture"
	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/storage/schema"
	"github.com/musterdb/muster/storage/testseed"
)

// liveShop opens a node. Unless it has the base shop, that is made, with contacts c0 … and the live segments low, high and third.
func liveShop(t *testing.T, cfg node.Config, spread, contacts int) *Session {
	t.Helper()
	n := fixture.Node(t, cfg)
	s := New(n, Config{}).Local()
	if _, err := s.Schema("shop"); err != nil {
		mustDo(t, s, fmt.Sprintf("CREATE BASE shop WITH (spread = %d)", spread))
		manyContacts(t, s, contacts)
		mustDo(t, s, "CREATE LIVE SEGMENT low AS n < 60")
		mustDo(t, s, "CREATE LIVE SEGMENT third AS n < 33")
		mustDo(t, s, "CREATE LIVE SEGMENT high AS n BETWEEN 40 AND 100 OR n BETWEEN 65500 AND 65600")
	}
	return s
}

// mirror holds the members of segments as a subscriber would.
type mirror struct {
	t        *testing.T
	s        *Session
	segments []string
	sub      *node.Subscription
	position string // empty: begin with the members
	members  map[mirrored]bool
}

type mirrored struct {
	segment schema.SegmentID
	contact string
}

func newMirror(t *testing.T, s *Session, segments ...string) *mirror {
	m := &mirror{t: t, s: s, segments: segments, members: map[mirrored]bool{}}
	m.mustResume()
	return m
}

func (m *mirror) resume() (err error) {
	if m.sub != nil {
		m.sub.Close()
	}
	sch, _ := m.s.Schema("shop")
	opt := node.SubscribeOptions{Start: true}
	for _, name := range m.segments {
		seg, _ := sch.Segment(name)
		opt.Segments = append(opt.Segments, seg.ID)
	}
	if m.position != "" {
		from, err := node.ParsePosition(m.position)
		if err != nil {
			return err
		}
		opt.From = &from
	}
	m.sub, err = m.s.node.Subscribe(m.t.Context(), sch, opt)
	return err
}

func (m *mirror) mustResume() {
	m.t.Helper()
	if err := m.resume(); err != nil {
		m.t.Fatal(err)
	}
}

func (m *mirror) refused(want diag.Code, words string) {
	m.t.Helper()
	err := m.resume()
	if err == nil {
		m.t.Fatalf("resuming is not refused with %q", words)
	}
	if got, msg := code(err); got != want || !strings.Contains(msg, words) {
		m.t.Errorf("resuming: %s %s, want %s with %q", got, msg, want, words)
	}
}

// take polls for some transitions. If there are more than it handles, it loses the rest and resumes.
func (m *mirror) take(most, handled int) {
	m.t.Helper()
	batch, err := m.sub.Poll(m.t.Context(), most)
	if err != nil || len(batch) > most {
		m.t.Fatalf("%d transitions, %v", len(batch), err)
	}
	for _, tr := range batch[:min(handled, len(batch))] {
		key := mirrored{tr.Segment, tr.Contact}
		if m.members[key] == tr.Entered {
			m.t.Fatalf("a gap or a double at %+v", tr)
		}
		if m.members[key], m.position = true, tr.Position.String(); !tr.Entered {
			delete(m.members, key)
		}
	}
	if len(batch) > handled {
		m.mustResume()
	} else {
		m.position = m.sub.Position().String()
	}
}

func (m *mirror) catchUp() {
	m.t.Helper()
	for done := false; !done; _, done = m.sub.CaughtUp() {
		m.take(100, 100)
	}
}

// check catches up and compares with what statements answer.
func (m *mirror) check() {
	m.t.Helper()
	m.catchUp()
	sch, _ := m.s.Schema("shop")
	want := 0
	for _, name := range m.segments {
		seg, _ := sch.Segment(name)
		for id := range strings.FieldsSeq(mustDo(m.t, m.s, "SELECT id FROM contacts WHERE IN SEGMENT "+name)) {
			if want++; !m.members[mirrored{seg.ID, id}] {
				m.t.Fatalf("%s of %s is missing", id, name)
			}
		}
	}
	if len(m.members) != want {
		m.t.Fatalf("%d members, want %d", len(m.members), want)
	}
}

// TestSubscriberResumesAnywhere writes between all reads, also while members are listed across groups and chunks.
func TestSubscriberResumesAnywhere(t *testing.T) {
	testseed.SkipIfQuick(t)
	t.Parallel()
	seed := testseed.Draw(t)
	rng := rand.New(rand.NewPCG(seed, 0))
	for spread, contacts := range testseed.InOrder(map[int]int{1: 66_000, 16: 150}) {
		s := liveShop(t, node.Config{}, spread, contacts)
		for range 3 {
			m := newMirror(t, s, "high", "low")
			for range 300 {
				switch id := rng.IntN(150) + rng.IntN(2)*65_480; rng.IntN(40) {
				case 0:
					mustDo(t, s, "UPDATE contacts SET n = 100 - n WHERE n < 10 OR n BETWEEN 90 AND 100")
				case 1, 2, 3:
					do(s, fmt.Sprintf("DELETE CONTACT 'c%d'", id))
				case 4, 5, 6:
					m.mustResume()
				default:
					mustDo(t, s, fmt.Sprintf("UPSERT CONTACT 'c%d' SET n = %d", id, rng.IntN(130)))
				}
				m.take(1+rng.IntN(6), rng.IntN(12))
			}
			m.check()
		}
	}
}

const swapLowAndHigh = "UPDATE contacts SET n = 100 - n WHERE n <= 100"

func TestPositionsThatAreRefused(t *testing.T) {
	t.Parallel()
	s := liveShop(t, node.Config{FeedBytes: 4 << 10}, 1, 100)
	m := newMirror(t, s, "low")
	m.take(1, 1)
	m.segments = []string{"high"}
	m.refused(diag.Invalid, "other segments")

	mustDo(t, s, "CREATE LIVE SEGMENT quiet AS n < 0")
	m, quiet := newMirror(t, s, "low"), newMirror(t, s, "quiet")
	m.check()
	for range 10 {
		mustDo(t, s, swapLowAndHigh)
		quiet.check()
	}
	quiet.mustResume()
	m.refused(diag.PositionExpired, "no longer kept")

	mustDo(t, s, "DROP BASE shop")
	mustDo(t, s, "CREATE BASE shop WITH (spread = 1)")
	mustDo(t, s, "CREATE LIVE SEGMENT quiet AS id = 'x'")
	quiet.refused(diag.PositionExpired, "another one")
}

func TestSubscriptionEndsWithItsSegment(t *testing.T) {
	t.Parallel()
	var clock atomic.Int64
	s := liveShop(t, node.Config{Clock: func() int64 { return 1_790_000_000_000 + clock.Add(1) }}, 4, 100)
	for i, end := range []string{"DROP SEGMENT low", "DROP SEGMENT low\nCREATE SEGMENT low AS n < 60"} {
		m := newMirror(t, s, "low")
		m.check()
		mustDo(t, s, fmt.Sprintf("UPSERT CONTACT 'last%d' SET n = 1", i))
		converse(t, s, end)
		if batch, err := m.sub.Next(t.Context(), 10); len(batch) != 1 {
			t.Errorf("before %s: %v, %v", end, batch, err)
		}
		if _, err := m.sub.Poll(t.Context(), 10); err == nil || !strings.Contains(err.Error(), "the segment low") {
			t.Errorf("after %s: %v", end, err)
		}
		mustDo(t, s, "CREATE OR REPLACE LIVE SEGMENT low AS n < 60")
		m.refused(diag.PositionExpired, "became live")
	}
}

func TestPositionsAfterRestore(t *testing.T) {
	t.Parallel()
	cfg := node.Config{Dir: t.TempDir(), FeedBytes: 16 << 10}
	s := liveShop(t, cfg, 1, 100)
	before, after := newMirror(t, s, "low"), newMirror(t, s, "low")
	before.check()
	for range 3 {
		mustDo(t, s, swapLowAndHigh)
	}
	cfg.Dir = filepath.Join(t.TempDir(), "backup")
	if err := s.Backup(t.Context(), cfg.Dir); err != nil {
		t.Fatal(err)
	}
	mustDo(t, s, "UPSERT CONTACT 'lost' SET n = 1")
	after.check()

	s = liveShop(t, cfg, 1, 100)
	before.s, after.s = s, s
	after.refused(diag.PositionExpired, "backup")
	mustDo(t, s, swapLowAndHigh) // the numbers pass the position's
	after.refused(diag.PositionExpired, "backup")
	before.mustResume()
	before.check()
}

func TestSubscriberSeesErasedContactLeave(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	s := liveShop(t, node.Config{Dir: dir, FeedBytes: 16 << 10}, 1, 100)
	m := newMirror(t, s, "low")
	mustDo(t, s, "UPSERT CONTACT 'to-be-forgotten' SET n = 1")
	mustDo(t, s, swapLowAndHigh)
	mustDo(t, s, swapLowAndHigh)
	m.check()
	mustDo(t, s, "DELETE CONTACT 'to-be-forgotten' NOW")
	if m.check(); len(found(t, dir, []byte("to-be-forgotten"))) > 0 {
		t.Error("the id is still in a file")
	}
}

func TestEraseAfterLastLiveSegment(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	s := liveShop(t, node.Config{Dir: dir, FeedBytes: 16 << 10}, 1, 100)
	for _, text := range []string{
		"UPSERT CONTACT 'to-be-forgotten' SET n = 1", swapLowAndHigh, swapLowAndHigh,
		"DROP SEGMENT low", "DROP SEGMENT high", "DROP SEGMENT third", "DELETE CONTACT 'to-be-forgotten' NOW", "CREATE LIVE SEGMENT low AS n < 60",
	} {
		mustDo(t, s, text)
	}
	if files := found(t, dir, []byte("to-be-forgotten")); len(files) > 0 {
		t.Errorf("the id is still in %v", files)
	}
	m := newMirror(t, s, "low")
	m.check()
	mustDo(t, s, swapLowAndHigh)
	mustDo(t, s, swapLowAndHigh)
	m.mustResume()
	m.check()
}

func TestLargeFieldsMakeSmallBatches(t *testing.T) {
	s := liveShop(t, node.Config{}, 1, 10)
	mustDo(t, s, "CREATE ATTRIBUTE note TEXT")
	mustDo(t, s, "UPDATE contacts SET note = '"+strings.Repeat("x", 600_000)+"' WHERE n < 4")
	sch, _ := s.Schema("shop")
	note, _ := sch.Attr("note")
	sub, err := s.node.Subscribe(t.Context(), sch, node.SubscribeOptions{Segments: []schema.SegmentID{sch.Segments[0].ID}, Start: true, Fields: []schema.AttrID{note.ID}})
	if err != nil {
		t.Fatal(err)
	}
	defer sub.Close()
	if batch, err := sub.Next(t.Context(), 100); len(batch) != 2 {
		t.Errorf("%d transitions, %v", len(batch), err)
	}
}
