package trigger

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/internal/wait"
	"github.com/musterdb/muster/cluster/replica/command"
	"github.com/musterdb/muster/cluster/webhook"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/storage/schema"
)

// fixture is a real catalog with one trigger, a feed in a slice and a receiver in a function, under the clock of synctest.
// Transitions are written +contact and -contact.
type fixture struct {
	*testing.T
	*Dispatcher
	stop   func()
	logged bytes.Buffer

	mu       sync.Mutex
	feed     []string
	members  int // so many of feed are a listing
	expired  bool
	crashed  bool
	saves    int
	answer   func(request string) error
	attempts []time.Time
	ids      map[string]bool // of requests
	keys     map[string]bool
	accepted []string // each key once
	repeats  int
}

func withFixture(t *testing.T, test func(*fixture)) {
	synctest.Test(t, func(t *testing.T) {
		f := &fixture{T: t, keys: map[string]bool{}, ids: map[string]bool{}, Dispatcher: &Dispatcher{catalog: catalog.New()}}
		f.must(f.apply(catalog.Command{Op: catalog.OpCreateBase, Options: &schema.BaseOptions{Spread: 1}}))
		sch, _ := f.catalog.Base("shop")
		f.must(f.apply(catalog.Command{Op: catalog.OpPutSegment, Change: &catalog.SegmentChange{Version: sch.Version, Segment: &schema.Segment{ID: 1, Name: "s", LiveSince: 1}}}))
		f.change(catalog.OpPutTrigger, catalog.TriggerChange{
			Position: "0", Definition: &catalog.TriggerDefinition{Segment: 1, Entered: true, Left: true, Batch: 1000, Retry: time.Hour.Milliseconds()},
		})
		f.start()
		defer func() { f.stop() }()
		test(f)
	})
}

func (f *fixture) must(err error) {
	f.Helper()
	if err != nil {
		f.Fatal(err)
	}
}

func (f *fixture) apply(c catalog.Command) error {
	c.Name, c.Base = "shop", 1
	if len(c.Encode()) > command.MaxPayload {
		return errors.New("the command is too large")
	}
	err, _ := f.catalog.Apply(1, &command.Command{Kind: catalog.KindCatalog, Payload: c.Encode()}).(error)
	return err
}

func (f *fixture) change(op catalog.Op, ch catalog.TriggerChange) {
	ch.Name = "t"
	f.must(f.apply(catalog.Command{Op: op, Trigger: &ch}))
}

// start goes on from an image of the catalog.
func (f *fixture) start() {
	var image bytes.Buffer
	snapshot, err := f.catalog.Snapshot()
	f.must(err)
	snapshot.WriteTo(&image)
	f.Dispatcher, f.crashed = New(catalog.New(), f, f, slog.New(slog.NewTextHandler(&f.logged, nil))), false
	f.must(f.catalog.Restore(&image))
	ctx, cancel := context.WithCancel(f.Context())
	var running sync.WaitGroup
	running.Go(func() { f.Dispatcher.Run(ctx) })
	f.stop = func() { cancel(); running.Wait() }
}

func (f *fixture) crash() {
	f.locked(func() { f.crashed = true })
	f.stop()
}

func (f *fixture) locked(do func()) {
	f.mu.Lock()
	defer f.mu.Unlock()
	do()
}

func (f *fixture) add(transitions string) {
	f.locked(func() { f.feed = append(f.feed, strings.Fields(transitions)...) })
}

// refuse has the receiver answer a status to requests with a text; 200 accepts all.
func (f *fixture) refuse(text string, status int, retryAfter time.Duration) {
	f.locked(func() {
		f.answer = func(request string) error {
			if status == 200 || !strings.Contains(request, text) {
				return nil
			}
			return &webhook.StatusError{Status: status, RetryAfter: retryAfter}
		}
	})
}

func (*fixture) Events(*catalog.Trigger) Events { return nil }

func (*fixture) Recipients(context.Context, *catalog.Trigger, []catalog.Transition) ([]Recipient, error) {
	return nil, errors.ErrUnsupported
}

func (*fixture) Memory() (limit int64, low bool) { return 0, false }

func (f *fixture) trigger() *catalog.Trigger { return f.catalog.Trigger(1, "t") }

var signs = map[string]string{"entered": "+", "left": "-"}

// expect lets time pass and compares what the receiver has accepted and what is parked.
func (f *fixture) expect(after time.Duration, accepted, parked string) {
	f.Helper()
	time.Sleep(after)
	synctest.Wait()
	var held []string
	for _, tr := range f.trigger().Parked {
		held = append(held, signs[Direction(tr.Entered)]+tr.Contact)
	}
	if !slices.Equal(f.accepted, strings.Fields(accepted)) || !slices.Equal(held, strings.Fields(parked)) {
		f.Fatalf("accepted %.80s and parked %.80s, want [%.80s] and [%.80s]; %+v", fmt.Sprint(f.accepted), fmt.Sprint(held), accepted, parked, f.Status(f.trigger()))
	}
}

func (f *fixture) Post(_ context.Context, m webhook.Message) error {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.attempts, f.ids[m.ID] = append(f.attempts, time.Now()), true
	if f.answer != nil {
		if err := f.answer(string(m.Body)); err != nil {
			return err
		}
	}
	var b body
	err := json.Unmarshal(m.Body, &b)
	for _, tr := range b.Data.Transitions {
		if f.keys[tr.Key] {
			f.repeats++
			continue
		}
		f.keys[tr.Key], f.accepted = true, append(f.accepted, signs[tr.Transition]+tr.Contact)
	}
	return err
}

func (*fixture) Producer(*catalog.Trigger) (Producer, error) { return nil, errors.ErrUnsupported }

func (f *fixture) Save(_ context.Context, _ schema.BaseID, p *catalog.Progress) error {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.saves++; f.crashed {
		return errors.New("crashed")
	}
	return f.apply(catalog.Command{Op: catalog.OpAdvanceTrigger, Trigger: &catalog.TriggerChange{Progress: p}})
}

func (f *fixture) Open(_ context.Context, t *catalog.Trigger) (Stream, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.expired {
		return nil, diag.New(diag.PositionExpired, diag.Span{}, "gone")
	}
	s := &sliceStream{f, index{members: f.members}}
	_, err := fmt.Sscan(t.Position, &s.at.n)
	return s, err
}

type index struct{ n, members int }

func (i index) String() string { return fmt.Sprint(i.n) }
func (i index) Listing() bool  { return i.n < i.members }

type sliceStream struct {
	f  *fixture
	at index
}

func (s *sliceStream) Poll(_ context.Context, most int) (out []Transition, _ bool, _ error) {
	s.f.mu.Lock()
	defer s.f.mu.Unlock()
	for s.at.n < len(s.f.feed) && len(out) < most {
		text, initial := s.f.feed[s.at.n], s.at.Listing()
		s.at.n++
		out = append(out, Transition{Contact: text[1:], Entered: text[0] == '+', Initial: initial, At: 1000, Number: uint64(s.at.n), After: s.at})
	}
	return out, len(out) < most, nil
}

func (s *sliceStream) Wait(ctx context.Context) error { return wait.For(ctx, 250*time.Millisecond) }
func (s *sliceStream) Position() Position             { return s.at }
func (*sliceStream) Close()                           {}

func (*fixture) Ledgers(*catalog.Trigger) (Ledgers, error) { return nil, errors.ErrUnsupported }

func (*fixture) Names(*catalog.Trigger) (base, segment string) { return "shop", "s" }

func (*fixture) DeletedSince(_ context.Context, _ *catalog.Trigger, part []catalog.Transition) ([]bool, error) {
	return make([]bool, len(part)), nil
}

func (*fixture) Fields(_ context.Context, _ *catalog.Trigger, contacts []string) ([]json.RawMessage, error) {
	objects := make([]json.RawMessage, len(contacts))
	for i, contact := range contacts {
		if contact == "large" {
			objects[i], _ = json.Marshal(strings.Repeat("x", MaxFieldBytes))
		}
	}
	return objects, nil
}

func TestSavesOnceASecondIfMoved(t *testing.T) {
	withFixture(t, func(f *fixture) {
		for range 50 {
			f.add("+a -a")
			time.Sleep(100 * time.Millisecond)
		}
		f.expect(time.Minute, strings.Repeat("+a -a ", 50), "")
		if tr := f.trigger(); f.saves < 4 || f.saves > 6 || tr.Position != "100" || tr.Delivered != 100 {
			f.Errorf("%d saves came to %+v", f.saves, tr)
		}
	})
}

func TestOnlyACrashOrAReplayRepeats(t *testing.T) {
	withFixture(t, func(f *fixture) {
		const unsaved = saveEvery / 2
		f.add("+a")
		f.expect(unsaved, "+a", "")
		f.stop()
		f.start()
		f.add("+b")
		f.expect(unsaved, "+a +b", "")
		f.change(catalog.OpPauseTrigger, catalog.TriggerChange{})
		f.add("-a")
		if f.expect(time.Minute, "+a +b", ""); f.Status(f.trigger()).Oldest == 0 {
			f.Error("a paused trigger has no lag")
		}
		f.change(catalog.OpResumeTrigger, catalog.TriggerChange{})
		f.expect(unsaved, "+a +b -a", "")
		f.crash()
		f.start()
		if f.expect(unsaved, "+a +b -a", ""); f.repeats != 1 {
			f.Errorf("%d repeats after the crash", f.repeats)
		}
		f.change(catalog.OpResumeTrigger, catalog.TriggerChange{Position: "0"})
		if f.expect(time.Minute, "+a +b -a", ""); f.repeats != 4 {
			f.Errorf("%d repeats after the replay", f.repeats)
		}
	})
}

func TestOutage(t *testing.T) {
	withFixture(t, func(f *fixture) {
		f.refuse("", 503, 0)
		f.add("+a +b")
		f.expect(59*time.Minute, "", "")
		if n, st := len(f.attempts), f.Status(f.trigger()); n < 60 || n > 90 || len(f.ids) != 1 || !st.Failing || !strings.Contains(st.Error, "503") {
			f.Errorf("%d attempts under %d ids: %+v", n, len(f.ids), st)
		}
		f.add("-a")
		f.expect(2*time.Minute, "", "+a +b -a")
		f.refuse("", 200, 0)
		f.add("+c")
		f.expect(time.Second, "+c +a +b -a", "")
	})
}

func TestRetryAfter(t *testing.T) {
	withFixture(t, func(f *fixture) {
		f.refuse("", 429, 40*time.Minute)
		f.add("+a")
		f.expect(81*time.Minute, "", "+a")
		f.add("+b")
		if f.expect(38*time.Minute, "", "+a"); len(f.attempts) != 3 {
			f.Errorf("attempts at %v", f.attempts)
		}
	})
}

func TestRejectedContactKeepsItsOrder(t *testing.T) {
	withFixture(t, func(f *fixture) {
		f.refuse(`"x","transition":"entered"`, 422, 0)
		f.add("+a +x +b -x -a")
		f.expect(5*time.Second, "+a +b -a", "+x -x")
		f.crash()
		f.start()
		f.change(catalog.OpResendParked, catalog.TriggerChange{})
		f.expect(time.Second, "+a +b -a", "+x -x")
		f.refuse("", 200, 0)
		f.stop()
		f.start()
		f.add("+x")
		f.expect(probeHeldEvery/2, "+a +b -a", "+x -x +x")
		f.change(catalog.OpResendParked, catalog.TriggerChange{})
		f.add("-x")
		f.expect(time.Second, "+a +b -a +x -x +x -x", "")
	})
}

func TestResendFindsWhatFailsTheReceiver(t *testing.T) {
	withFixture(t, func(f *fixture) {
		f.refuse("", 503, 0)
		f.add("+a +x +b")
		f.expect(61*time.Minute, "", "+a +x +b")
		f.refuse(`"x"`, 500, 0)
		f.add("+c")
		f.expect(time.Second, "+c +a +b", "+x")
	})
}

func TestPausesItself(t *testing.T) {
	long := "+" + strings.Repeat("\x01", schema.MaxIDBytes) + " "
	for reason, cause := range map[string]func(*fixture){
		"410":              func(f *fixture) { f.refuse("", 410, 0); f.add("+a") },
		"POSITION_EXPIRED": func(f *fixture) { f.stop(); f.expired = true; f.start() },
		"are parked": func(f *fixture) {
			f.refuse("", 400, 0)
			f.add(strings.Repeat(long, 200) + strings.Repeat("+x ", catalog.MaxParked))
		},
	} {
		withFixture(t, func(f *fixture) {
			cause(f)
			time.Sleep(time.Minute)
			if tr := f.trigger(); !tr.Paused || !strings.Contains(tr.Reason, reason) || tr.Position != fmt.Sprint(len(tr.Parked)) {
				f.Errorf("%s: paused %v for %q at %s with %d parked", reason, tr.Paused, tr.Reason, tr.Position, len(tr.Parked))
			}
		})
	}
}

func TestLargeFieldsGoAlone(t *testing.T) {
	withFixture(t, func(f *fixture) {
		f.add("+large -large")
		if f.expect(time.Second, "+large -large", ""); len(f.attempts) != 2 {
			f.Errorf("%d requests", len(f.attempts))
		}
	})
}

// TestListingSurvivesACrash: a member that may have reached the receiver is sent again, though a new listing would not have it.
func TestListingSurvivesACrash(t *testing.T) {
	withFixture(t, func(f *fixture) {
		f.stop()
		f.members = 2
		f.add("+a +b")
		f.refuse("", 504, 0)
		f.start()
		f.expect(time.Second, "", "")
		f.crash()
		f.feed = []string{"+a", "+", "-b"}
		f.refuse("", 200, 0)
		f.start()
		if f.expect(2*time.Second, "+a +b -b", ""); len(f.trigger().Outbox) > 0 {
			f.Error("the outbox is not emptied")
		}
	})
}

func TestErasedContactIsNotSavedAgain(t *testing.T) {
	withFixture(t, func(f *fixture) {
		before := f.trigger()
		f.change(catalog.OpEraseTransitions, catalog.TriggerChange{Contacts: []string{"x"}})
		late := &catalog.Progress{ID: before.ID, Revision: before.Revision, Position: "0", Park: []catalog.Transition{{Contact: "x"}}}
		if err := f.Save(f.Context(), 1, late); !errors.Is(err, catalog.ErrRevised) {
			f.Errorf("the save answered %v", err)
		}
	})
}

func TestParkedIsSentAfterAnOutage(t *testing.T) {
	for _, c := range []struct {
		added    string
		within   time.Duration
		accepted string
	}{{"", probeEvery, "+a"}, {"-a", 2 * probeHeldEvery, "+a -a"}, {"-a +b", time.Second / 2, "+b +a -a"}} {
		withFixture(t, func(f *fixture) {
			f.refuse("", 500, 0)
			f.add("+a")
			f.expect(65*time.Minute+10*time.Second, "", "+a")
			f.refuse("", 200, 0)
			f.add(c.added)
			f.expect(c.within, c.accepted, "")
		})
	}
}

func TestOnlyResendSendsWhilePausedOrExpired(t *testing.T) {
	withFixture(t, func(f *fixture) {
		f.refuse("", 503, 0)
		f.add("+a")
		f.expect(61*time.Minute, "", "+a")
		f.change(catalog.OpPauseTrigger, catalog.TriggerChange{})
		f.refuse("", 200, 0)
		f.expect(2*probeEvery, "", "+a")
		f.locked(func() { f.expired = true })
		f.change(catalog.OpResendParked, catalog.TriggerChange{})
		f.expect(time.Second, "+a", "")
	})
}

func TestRetryBeginsAnewAtAStatementButNotAtAnErasure(t *testing.T) {
	for op, parked := range map[catalog.Op]string{catalog.OpEraseTransitions: "+a", catalog.OpResumeTrigger: ""} {
		withFixture(t, func(f *fixture) {
			f.refuse("", 503, 0)
			f.add("+a")
			f.expect(40*time.Minute, "", "")
			f.change(op, catalog.TriggerChange{})
			f.expect(21*time.Minute, "", parked)
		})
	}
}

func TestSkippedIsCountedAndLogged(t *testing.T) {
	withFixture(t, func(f *fixture) {
		f.refuse(`"x"`, 422, 0)
		f.add("+a + - +x +b")
		f.expect(5*time.Second, "+a +b", "+x")
		f.change(catalog.OpEraseTransitions, catalog.TriggerChange{Contacts: []string{"x"}})
		if f.stop(); f.trigger().Skipped != 3 || !strings.Contains(f.logged.String(), `erased contacts" base=shop trigger=t transitions=2`) {
			f.Errorf("%d skipped, and the log has %s", f.trigger().Skipped, &f.logged)
		}
	})
}

func (*fixture) Addresses(*catalog.Trigger) Addresses { return nil }

func (s *sliceStream) Sleep(ctx context.Context, _ int64) error { return s.Wait(ctx) }

func (*fixture) Reachable(context.Context, *catalog.Trigger, []catalog.Transition) ([]Recipient, error) {
	return nil, nil
}

func (*fixture) CheckRoom(context.Context, schema.BaseID) error { return nil }
