package api

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/musterdb/muster/cluster/clustertest/fixture"
	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/query/bind"
)

// overflows is a condition that no refresh can evaluate once a contact has tooLarge.
const overflows, tooLarge = "n * n * n > 0", "n = 9000000000000000000"

// awaits waits until a statement's answer has a text, or with a minus before it, lacks it.
func (s *recordedShop) awaits(statement, text string) {
	s.t.Helper()
	text, lacks := strings.CutPrefix(text, "-")
	if !fixture.Eventually(func() bool { return strings.Contains(s.answer(statement), text) != lacks }) {
		s.t.Fatalf("%s, waiting for %q:\n%s", statement, text, s.answer(statement))
	}
}

// markSink ends a watch at its first mark that is not the first line.
type markSink struct {
	Sink
	marks []Progress
	stop  context.CancelFunc
}

func (*markSink) BeginWatch(*bind.Watched) error      { return nil }
func (*markSink) Transitions([]node.Transition) error { return nil }

func (m *markSink) Progress(p Progress) error {
	if m.marks = append(m.marks, p); len(m.marks) == 2 {
		m.stop()
	}
	return nil
}

func (s *recordedShop) mark(segments string) Progress {
	s.t.Helper()
	ctx, cancel := context.WithCancel(s.t.Context())
	defer cancel()
	sink := &markSink{stop: cancel}
	if _, err := s.Query(ctx, Request{Base: "shop", Text: "WATCH SEGMENT " + segments}, sink); len(sink.marks) < 2 {
		s.t.Fatal(err)
	}
	return sink.marks[1]
}

func TestStallIsShownEverywhere(t *testing.T) {
	t.Parallel()
	s := newRecordedShop(t, node.Config{Dir: t.TempDir()}, "CREATE ATTRIBUTE firm TEXT", "UPSERT CONTACT 'a' SET n = 1, firm = 'x'",
		"CREATE LIVE SEGMENT firms AS ANY OF SAME firm ("+overflows+")", "CREATE LIVE SEGMENT sound AS n > 0",
		"CREATE LIVE SEGMENT welcome AS ENTERED SEGMENT firms WITHIN 1d", "CREATE TRIGGER t ON SEGMENT firms LEFT POST 'https://receiver.invalid/'", "PAUSE TRIGGER t")
	s.run("UPSERT CONTACT 'b' SET firm = 'y', " + tooLarge)
	sch, _ := s.node.Schema("shop")
	if err := s.node.RefreshLive(t.Context(), sch); err == nil {
		t.Fatal("the refresh does not fail")
	}
	s.after(90 * time.Second)
	check := func() {
		t.Helper()
		s.shows("SHOW SEGMENTS", "| 90 | 1m | ", "SHOW SEGMENTS", "it reads the live segment firms", "SHOW TRIGGERS", "| 90 | the live segment firms could not")
		if m := s.mark("sound, firms"); m.CaughtUp || m.Stalled == nil || fmt.Sprint(m.Stalled.Segments) != "[firms]" || !s.mark("sound").CaughtUp {
			t.Errorf("the mark of a stalled segment is %+v, or a sound one has not caught up", m)
		}
		totals, _ := s.Totals(1)
		if notes := s.Notes(); len(notes) != 2 || len(s.node.Status().Alarms) != 2 || totals[0].Stalled != 2 || totals[0].Lag != 90*time.Second {
			t.Errorf("notes %q, metrics %+v", notes, totals[0])
		}
	}
	check()
	for len(s.node.Catalog().StalledBases()) == 0 {
		time.Sleep(5 * time.Millisecond)
	}
	_, s.Session = reopen(t, s.node, s.cfg)
	check()

	s.run("DROP TRIGGER t", "CREATE TRIGGER t ON SEGMENT firms LEFT POST 'https://receiver.invalid/'")
	if got := s.TriggerTotals(1)[0]; got.State != "stalled" || got.Lag != 90*time.Second {
		t.Errorf("the trigger's metrics are %+v", got)
	}
	s.run("DROP TRIGGER t")
	s.run("UPSERT CONTACT 'b' SET n = 2")
	s.after(time.Minute)
	s.awaits("SHOW SEGMENTS", "-live segment")
	if notes := s.Notes(); len(notes) > 0 || !s.mark("firms, welcome").CaughtUp {
		t.Errorf("after the segment has gone on: %q, or its watch has not caught up", notes)
	}
}

func TestReplacedSegmentIsNotStalled(t *testing.T) {
	t.Parallel()
	s := newRecordedShop(t, node.Config{}, "CREATE LIVE SEGMENT s AS IN TOP 1 BY n AMONG "+overflows)
	s.after(time.Minute, "UPSERT CONTACT 'b' SET "+tooLarge)
	s.after(time.Minute)
	s.awaits("SHOW SEGMENTS", "could not be evaluated")
	if s.run("CREATE OR REPLACE LIVE SEGMENT s AS IN TOP 1 BY n"); len(s.Notes()) > 0 {
		t.Error(s.Notes())
	}
}

// TestErasureBesideFailingRefresh: the contact leaves the boundaries that stay, and nobody else enters or leaves by that.
func TestErasureBesideFailingRefresh(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	s := newRecordedShop(t, node.Config{Dir: dir},
		"UPSERT CONTACT 'a-before' SET n = 5, firm = 'shared', mail = 'a@x'", "UPSERT CONTACT 'b-second' SET n = 5, firm = 'shared', mail = 'b-second@x'",
		"UPSERT CONTACT 'c-first' SET n = 5, firm = 'c-first-ltd', mail = 'c-first@x'", "UPSERT CONTACT 'd-behind' SET n = 5, firm = 'shared', mail = 'd@x'",
		"UPSERT CONTACT 'colleague' SET firm = 'shared'")
	segments := map[string]string{
		"tied": "IN TOP 3 BY n AMONG %s", "texts": "IN BOTTOM 3 BY mail AMONG %s", "firms": "ANY OF SAME firm (%s)",
		"below": "mail < POPULATION(p75, mail AMONG %s)",
	}
	for name, condition := range segments {
		s.run(fmt.Sprintf("CREATE LIVE SEGMENT %s AS "+condition, name, overflows))
	}
	s.after(time.Minute, "UPSERT CONTACT 'large' SET firm = 'other', mail = 'z', "+tooLarge)
	for _, id := range []string{"c-first", "b-second"} {
		s.run("DELETE CONTACT '" + id + "' NOW")
		if files := found(t, dir, []byte(id)); len(files) > 0 {
			t.Errorf("%s is still in %v", id, files)
		}
	}
	s.shows("SHOW SEGMENTS", "could not be evaluated")
	for name, want := range map[string]string{"tied": "a-before", "texts": "a-before", "firms": "a-before colleague d-behind", "below": "a-before"} {
		s.finds("id <> 'large' AND (ENTERED SEGMENT "+name+" WITHIN 1h OR LEFT SEGMENT "+name+" WITHIN 1h)", "")
		s.shows("SHOW SEGMENTS", fmt.Sprintf("%s | live | %d |", name, len(strings.Fields(want))))
	}
}
