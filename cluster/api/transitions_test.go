package api

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/musterdb/muster/cluster/clustertest/fixture"
	"github.com/musterdb/muster/cluster/live"
	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/engine/incremental/transition"
)

// subscriber reads the transitions of some segments from now on.
type subscriber struct {
	*recordedShop
	options node.SubscribeOptions
	from    node.Position
}

func (s *recordedShop) listen(segments ...string) *subscriber {
	s.t.Helper()
	l := &subscriber{recordedShop: s}
	sch, _ := s.Schema("shop")
	for _, name := range segments {
		seg, _ := sch.Segment(name)
		l.options.Segments = append(l.options.Segments, seg.ID)
	}
	l.read()
	return l
}

// read returns what was recorded since the last call, once the shards have caught up with the clock.
func (l *subscriber) read() (all []node.Transition) {
	l.t.Helper()
	sch, _ := l.Schema("shop")
	if err := l.node.CatchUpLive(l.t.Context(), sch); err != nil {
		l.t.Fatal(err)
	}
	sub, err := l.node.Subscribe(l.t.Context(), sch, l.options)
	if err != nil {
		l.t.Fatal(err)
	}
	defer sub.Close()
	for done := false; !done; _, done = sub.CaughtUp() {
		more, err := sub.Poll(l.t.Context(), 1000)
		if all = append(all, more...); err != nil {
			l.t.Fatal(err)
		}
	}
	l.from = sub.Position()
	l.options.From = &l.from
	return all
}

// hears compares what was recorded with lines such as "ann+vip write" and "ann-vip time 2h0m0s late", in the order of the contacts.
func (l *subscriber) hears(want ...string) {
	l.t.Helper()
	sch, _ := l.Schema("shop")
	all := l.read()
	slices.SortStableFunc(all, func(a, b node.Transition) int { return strings.Compare(a.Contact, b.Contact) })
	var got []string
	for _, tr := range all {
		line := tr.Contact + map[bool]string{true: "+", false: "-"}[tr.Entered]
		for _, seg := range sch.Segments {
			if seg.ID == tr.Segment {
				line += seg.Name + " " + tr.Cause.String()
			}
		}
		if tr.Due != tr.At {
			line += fmt.Sprint(" ", time.Duration(tr.At-tr.Due)*time.Millisecond, " late")
		}
		got = append(got, line)
	}
	if !slices.Equal(got, want) {
		l.t.Errorf("the transitions are %q, want %q", got, want)
	}
}

func TestOwnHistoryCountsAtOnce(t *testing.T) {
	t.Parallel()
	s := newRecordedShop(t, node.Config{Dir: t.TempDir()}, "CREATE LIVE SEGMENT trial AS n = 1", "UPSERT CONTACT 'ann' SET n = 1", "UPSERT CONTACT 'bob' SET n = 1")
	s.after(6*time.Second,
		"CREATE LIVE SEGMENT settled AS IN SEGMENT trial FOR 5s", "CREATE LIVE SEGMENT joined AS ENTERED SEGMENT trial WITHIN 1d",
		"CREATE LIVE SEGMENT weekly AS IN SEGMENT trial AND NOT LEFT SEGMENT trial WITHIN 7d", "CREATE LIVE SEGMENT brief AS ENTERED SEGMENT trial WITHIN 2s",
	)
	l := s.listen("settled", "joined", "weekly", "brief")
	s.run("UPSERT CONTACT 'ann' SET n = 0", "UPSERT CONTACT 'ann' SET n = 1", "DELETE CONTACT 'bob'", "UPSERT CONTACT 'bob'")
	l.hears("ann-settled write", "ann-weekly write", "ann+brief write", "bob-settled delete", "bob-joined delete", "bob-weekly delete")
	s.restart(true)
	s.after(5 * time.Second)
	l.hears("ann+settled time", "ann-brief time 3s late")
	s.restart(false)
	s.after(7 * 24 * time.Hour)
	l.hears("ann-joined time 144h0m5s late", "ann+weekly time 5s late")
}

func TestHistoryOutlastsTheFeed(t *testing.T) {
	t.Parallel()
	s := newRecordedShop(t, node.Config{FeedBytes: 1024}, "CREATE LIVE SEGMENT trial AS n = 1", "CREATE LIVE SEGMENT welcome AS ENTERED SEGMENT trial WITHIN 30d")
	s.run("UPSERT CONTACT 'ann' SET n = 1")
	for i := range 300 {
		s.after(time.Minute, fmt.Sprintf("UPSERT CONTACT 'noisy' SET n = %d", i%2))
	}
	l := s.listen("welcome")
	s.run("UPSERT CONTACT 'bob' SET n = 1", "DELETE CONTACT 'noisy' NOW")
	s.finds("IN SEGMENT welcome", "ann bob", "IN SEGMENT trial FOR 1h", "ann")
	s.after(30*24*time.Hour - time.Hour)
	got := slices.DeleteFunc(l.read(), func(tr node.Transition) bool { return tr.Contact != "ann" && tr.Contact != "bob" })
	if len(got) != 2 || got[0].Entered == got[1].Entered {
		t.Errorf("bob has not entered, or ann has not left: %+v", got)
	}
}

// TestDueAfterAStop has windows of all kinds pass while the server is away.
func TestDueAfterAStop(t *testing.T) {
	t.Parallel()
	s := newRecordedShop(t, node.Config{Dir: t.TempDir()}, // it is 21:00 in Tokyo
		"TRACK buy FOR 'a' AT now() - 50m", "TRACK buy FOR 'a' AT now() - 20m", "TRACK buy FOR 'a' AT now() - 10m",
		"CREATE LIVE SEGMENT once AS DID buy WITHIN 1h", "CREATE LIVE SEGMENT twice AS DID buy AT LEAST 2 TIMES WITHIN 1h",
		"CREATE LIVE SEGMENT lapsed AS recency(buy) >= 1d", "CREATE LIVE SEGMENT same_day AS DID buy DURING TODAY",
	)
	l := s.listen("once", "twice", "lapsed", "same_day")
	s.now.Add((72 * time.Hour).Milliseconds())
	s.restart(false)
	l.hears("a-once time 71h10m0s late", "a-twice time 71h20m0s late", "a+lapsed time 48h10m0s late", "a-same_day time 69h0m0s late")
}

// TestOwnWriteWaitsForTheOthers has a contact's write meet boundaries that are out of date.
func TestOwnWriteWaitsForTheOthers(t *testing.T) {
	t.Parallel()
	s := newRecordedShop(t, node.Config{}, "CREATE ATTRIBUTE account TEXT", "UPSERT CONTACT 'ann' SET account = 'acme', n = 0",
		"CREATE LIVE SEGMENT unpaid AS NONE OF SAME account (n > 0) REFRESH EVERY 1d", "CREATE LIVE SEGMENT best AS IN TOP 1 BY n REFRESH EVERY 1d")
	l := s.listen("unpaid", "best")
	s.run("UPSERT CONTACT 'ann' SET n = 9", "UPSERT CONTACT 'bob' SET account = 'acme', n = 0", "UPSERT CONTACT 'cat' SET account = 'other', n = -1", "UPSERT CONTACT 'dan' SET n = 5")
	var got []string
	for deadline := time.Now().Add(time.Minute); len(got) < 2 && time.Now().Before(deadline); time.Sleep(20 * time.Millisecond) { // the refresh comes early
		for _, tr := range l.read() {
			got = append(got, fmt.Sprint(tr.Contact, " ", tr.Entered))
		}
	}
	if slices.Sort(got); !slices.Equal(got, []string{"ann false", "cat true"}) {
		t.Errorf("the transitions are %q", got)
	}
	s.refresh()
	l.hears()
}

// TestOperationThatIsGivenUp also has the operation outlive a restart, however long the server was away.
func TestOperationThatIsGivenUp(t *testing.T) {
	t.Parallel()
	var elapsed atomic.Int64
	s := newRecordedShop(t, node.Config{Dir: t.TempDir(), Elapsed: func() time.Duration { return time.Duration(elapsed.Load()) }},
		"CREATE LIVE SEGMENT one AS n = 1", "CREATE LIVE SEGMENT buyer AS DID buy")
	l := s.listen("one", "buyer")
	under := node.WithOperation(t.Context(), live.Operation{ID: 7, Cause: transition.Load})
	s.runUnder(under, "UPSERT CONTACT 'a' SET n = 1", "UPSERT CONTACT 'b' SET n = 1", "UPSERT CONTACT 'b' SET n = 2")
	s.after(time.Hour, "TRACK buy FOR 'a'", "TRACK buy FOR 'c'")
	s.restart(true)
	l.hears("c+buyer write")
	for row := range strings.Lines(s.answer("SHOW SEGMENTS")) {
		if !strings.Contains(row, " | 1 | v") { // held_back stands before version_id
			t.Errorf("one transition should be held back in %s", row)
		}
	}
	var got []node.Transition
	for deadline := time.Now().Add(time.Minute); len(got) == 0 && time.Now().Before(deadline); time.Sleep(20 * time.Millisecond) {
		elapsed.Add(int64(5 * time.Second))
		got = l.read()
	}
	if len(got) != 2 || got[0].Contact != "a" || got[0].Cause != transition.Load || got[1].Cause != transition.Write || time.Duration(elapsed.Load()) < time.Minute {
		t.Errorf("after %v: %+v", time.Duration(elapsed.Load()), got)
	}
}

func (s *recordedShop) runUnder(ctx context.Context, statements ...string) {
	s.t.Helper()
	for _, text := range statements {
		if _, err := s.Query(ctx, Request{Base: "shop", Text: text}, &answers{}); err != nil {
			s.t.Fatal(err)
		}
	}
}

// TestUpgradeWithDroppedHistory has a cluster go over to the second derivation when the feed has lost an entry that a segment asks for.
// The contact a has entered trial (n = 1) 200 minutes ago. never is n = 1 AND NOT ENTERED SEGMENT trial WITHIN 1d, and settled is
// IN SEGMENT trial FOR 1m.
func TestUpgradeWithDroppedHistory(t *testing.T) {
	t.Parallel()
	old := fixture.Unpack(t, "6-dropped-history")
	s := &recordedShop{t: t, cfg: node.Config{Dir: old.Dir, FeedBytes: 1024}}
	s.now.Store(old.Clock)
	s.cfg.Clock = s.now.Load
	_, s.Session = reopen(t, nil, s.cfg)
	t.Cleanup(func() { s.node.Close(context.Background()) })
	l := s.listen("never", "settled")
	beforeUpgrade, err := node.ParsePosition(old.Notes["position"])
	if err != nil {
		t.Fatal(err)
	}
	l.from = beforeUpgrade
	l.hears()
	s.run("UPSERT CONTACT 'a' SET n = 0")
	l.hears("a-settled write")
	s.after(25*time.Hour, "UPSERT CONTACT 'b' SET n = 1")
	s.refresh()
	l.hears()
	s.run("CREATE ATTRIBUTE other INT")
	s.after(25 * time.Hour)
	l.hears("b+never time 1h0m0s late", "b+settled time 24h59m0s late")
}
