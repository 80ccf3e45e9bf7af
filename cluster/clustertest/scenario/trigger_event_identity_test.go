package scenario_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/zeebo/xxh3"

	"github.com/musterdb/muster/cluster/intake"
	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
	"github.com/musterdb/muster/storage/testseed"
)

// move gives the event planned that has an id to another contact.
func (f *mailing) move(from, to, id string) int {
	f.Helper()
	sch, _ := f.node.Schema("shop")
	planned, _ := sch.Event("planned")
	moved, err := f.node.MoveEvents(f.Context(), sch, from, to, planned.ID, []uint64{xxh3.HashString(id)})
	if err != nil {
		f.Fatal(err)
	}
	return moved
}

func TestEventMovesToAnotherContact(t *testing.T) {
	f := newMailing(t)
	f.do("TRACK planned FOR 'a' ID 'goes' (hour = 1); TRACK planned FOR 'a' ID 'stays' (hour = 2)")
	if first, again := f.move("a", "b", "goes"), f.move("a", "b", "goes"); first != 1 || again != 0 {
		t.Errorf("the move has taken %d events, and its repetition %d", first, again)
	}
	f.answers("SELECT contact, hour FROM planned ORDER BY hour", "b | 1", "a | 2")
}

// correct gives the event planned that has an id another campaign, and a time that lies so far from now.
func (f *mailing) correct(contact, id, campaign string, from time.Duration) {
	f.Helper()
	sch, _ := f.node.Schema("shop")
	planned, _ := sch.Event("planned")
	var rows change.Rows
	rows.Begin()
	rows.Put(uint32(planned.Props[0].ID), planned.Props[0].Type, change.OpSet, schema.Value{Kind: schema.KindText, S: campaign})
	part := &change.Track{
		Event: planned.ID, Corrects: true, Times: []int64{f.now.Load() + from.Milliseconds()}, EventIDs: []uint64{xxh3.HashString(id)}, Props: rows.Columns(),
	}
	part.IDs.AppendString(contact)
	if _, err := f.node.Write(f.Context(), sch, &change.Change{Parts: []change.Part{part}}, node.Batch{}); err != nil {
		f.Fatal(err)
	}
}

// tally is the counts of SHOW TRIGGERS.
type tally struct{ fired, delivered, waiting, held, parked, skipped int }

// awaitTally returns when the counts of the only trigger add up and pass a test. The clock runs meanwhile, since what waits for a
// merge is looked at again a second later.
func (f *mailing) awaitTally(want func(tally) bool) {
	f.Helper()
	for end := time.Now().Add(time.Minute); ; time.Sleep(10 * time.Millisecond) {
		cells := strings.Split(strings.TrimSpace(f.do("SHOW TRIGGERS")), " | ")
		count := func(column int) int {
			n, _ := strconv.Atoi(cells[column])
			return n
		}
		got := tally{fired: count(17), delivered: count(3), waiting: count(13), held: count(15), parked: count(4), skipped: count(8)}
		if got.fired == got.delivered+got.waiting+got.held+got.parked+got.skipped && want(got) {
			return
		}
		if time.Now().After(end) {
			f.Fatalf("the counts stay at %+v:\n%s\n%s", got, cells, f.do("SHOW HELD OF TRIGGER t"))
		}
		f.pass(100 * time.Millisecond)
	}
}

func (f *mailing) counts(want tally) {
	f.Helper()
	f.awaitTally(func(got tally) bool { return got == want })
}

func TestEventThatIsPlannedAgainIsMailed(t *testing.T) {
	const again = "DELETE FROM planned WHERE TRUE; TRACK planned FOR 'a' ID 'w1' (campaign = 'b')"
	for _, state := range []string{"waiting", "parked", "retried"} {
		t.Run(state, func(t *testing.T) {
			f := newMailing(t)
			f.do("CREATE TRIGGER t ON EVENT planned" + f.to + " WITH (fields = (campaign), record = sent); PAUSE TRIGGER t")
			f.do("TRACK planned FOR 'a' ID 'w1' (campaign = 'a')")
			switch state {
			case "parked":
				f.reject.Store(true)
				f.do("RESUME TRIGGER t")
				f.counts(tally{fired: 1, parked: 1})
			case "retried":
				f.busy.Store(new(func(string) bool { return true }))
				f.do("RESUME TRIGGER t")
				f.shows("retrying")
			}
			f.do("PAUSE TRIGGER t; " + again)
			f.reject.Store(false)
			f.busy.Store(nil)
			f.do("RESUME TRIGGER t")
			f.counts(tally{fired: 2, delivered: 1, held: 1})
			f.gets(1, `a:event{"campaign":"b"}`)
		})
	}
}

func TestEventThatIsLoadedAgainUnderItsIDKeepsItsMail(t *testing.T) {
	f := newMailing(t)
	f.do("CREATE TRIGGER t ON EVENT sent AFTER 1h" + f.to + " WITH (fields = (campaign))")
	f.do("TRACK sent FOR 'a' (message = 'm1'); TRACK sent FOR 'a' (message = 'm2'); DELETE FROM sent WHERE TRUE")
	f.ingest(intake.Request{Target: "sent", Bulk: true}, `{"contact": "a", "message": "m1", "campaign": "loaded"}`)
	f.pass(time.Hour)
	f.counts(tally{fired: 2, delivered: 1, held: 1})
	f.gets(1, `a:event{"campaign":"loaded"}`)
}

func TestMailsKeepTheirValuesWhenATypeWidens(t *testing.T) {
	f := newMailing(t)
	f.ingest(intake.Request{Target: "line"}, `{"contact": "first", "sku": 1}`)
	f.do("CREATE TRIGGER t ON EVENT line AFTER 1h" + f.to + "; TRACK line FOR 'a' (sku = 11); TRACK line FOR 'a' (sku = 12)")
	f.ingest(intake.Request{Target: "line"}, `{"contact": "b", "sku": "007"}`)
	f.pass(time.Hour)
	f.gets(3, `a:event{"sku":"11"}`, `a:event{"sku":"12"}`, `b:event{"sku":"007"}`)
}

func TestMailIsRecordedWithWhatWasSent(t *testing.T) {
	f := newMailing(t)
	f.do("CREATE TRIGGER t ON EVENT planned" + f.to + " WITH (fields = (campaign), record = sent)")
	attempts, answers := make(chan struct{}), make(chan bool)
	f.busy.Store(new(func(string) bool {
		attempts <- struct{}{}
		return <-answers
	}))
	f.do("TRACK planned FOR 'a' ID 'w1' (campaign = 'first')")
	<-attempts
	f.correct("a", "w1", "second", 0)
	answers <- true
	<-attempts
	f.do("DELETE FROM planned WHERE TRUE")
	answers <- false
	f.gets(1, `a:event{"campaign":"second"}`)
	f.answers("SELECT campaign FROM sent", "second")
}

func TestMailsOfLargeEventsAreSplit(t *testing.T) {
	f := newMailing(t)
	f.do("CREATE TRIGGER t ON EVENT planned AFTER 1h" + f.to + " WITH (record = sent)")
	f.ingest(intake.Request{Target: "planned"}, strings.Repeat(`{"contact": "a", "campaign": "`+strings.Repeat("x", 400_000)+`"}`+"\n", 5))
	f.pass(time.Hour)
	f.counts(tally{fired: 5, delivered: 5})
	f.answers("SELECT sum(length(campaign)) FROM sent", "2000000")
}

func TestValueThatFailsHoldsItsMailBack(t *testing.T) {
	for name, c := range map[string]struct{ on, options, reason string }{
		"AFTER":         {on: "AFTER (CAST(campaign AS INT) - 1) * 1h", reason: "error 1"},
		"the condition": {on: "WHERE CAST(campaign AS INT) > 0", reason: "condition 1"},
		"most":          {options: ", cap = most PER 1d", reason: "error 1"},
		"tz":            {options: ", hours = '01:00-23:00', zone = tz", reason: "error 1"},
	} {
		t.Run(name, func(t *testing.T) {
			f := newMailing(t)
			f.do("CREATE ATTRIBUTE n TEXT; UPSERT CONTACT 'bad' SET n = 'x'; UPSERT CONTACT 'good' SET n = '1'")
			f.do("CREATE ATTRIBUTE most AS CAST(n AS INT); CREATE ATTRIBUTE tz AS CASE WHEN CAST(n AS INT) > 0 THEN 'UTC' END")
			f.do("CREATE TRIGGER t ON EVENT planned " + c.on + f.to + " WITH (fields = (campaign)" + c.options + ")")
			f.do("TRACK planned FOR contacts WHERE n IS NOT NULL ID 'w1' (campaign = n)")
			f.counts(tally{fired: 2, delivered: 1, held: 1})
			f.gets(1, `good:event{"campaign":"1"}`)
			f.shows(c.reason)
			f.shows(name + " could not be computed")
		})
	}
}

func TestFailingValueSparesEventsOfTheSameInstant(t *testing.T) {
	f := newMailing(t)
	f.do("CREATE TRIGGER t ON EVENT planned AFTER 1h WHERE CAST(campaign AS INT) > 0" + f.to + " WITH (fields = (CAST(campaign AS INT) AS n))")
	f.do("TRACK planned FOR 'a' (campaign = 'x'); TRACK planned FOR 'a' (campaign = '2')")
	f.pass(time.Hour)
	f.gets(1, `a:event{"n":2}`)
}

func TestParkedMailsFollowTheirEvents(t *testing.T) {
	testseed.SkipIfQuick(t)
	const contacts = 6 // some share the shard of the user
	f := newMailing(t)
	f.reject.Store(true)
	f.do("CREATE TRIGGER t ON EVENT planned" + f.to + " WITH (fields = (campaign), retry = 1ms)")
	for i := range contacts + 1 {
		f.do(fmt.Sprintf("TRACK planned FOR 'v%d' ID 'e%[1]d' (campaign = 'c')", i))
	}
	f.counts(tally{fired: contacts + 1, parked: contacts + 1})
	parked := f.do("PAUSE TRIGGER t; SHOW PARKED OF TRIGGER t")
	for i := 0; i < contacts; i += 2 {
		f.do(fmt.Sprintf("MERGE CONTACT 'v%d' INTO 'user'", i))
		f.move(fmt.Sprint("v", i+1), "user", fmt.Sprint("e", i+1))
	}
	f.counts(tally{fired: contacts + 1, waiting: contacts, parked: 1})
	f.reject.Store(false)
	f.do("DROP PARKED OF TRIGGER t; RESUME TRIGGER t")
	f.counts(tally{fired: contacts + 1, delivered: contacts, held: 1})
	f.gets(contacts, slices.Repeat([]string{`user:event{"campaign":"c"}`}, contacts)...)
	for _, key := range f.takeKeys() {
		if !strings.Contains(parked, key) {
			t.Errorf("the key %s is none of those that were parked:\n%s", key, parked)
		}
	}
}

func TestSkippedMailsCountOnlyAfterARestore(t *testing.T) {
	f := newMailing(t)
	f.do("CREATE TRIGGER t ON EVENT planned AFTER 1h WHERE hour > 0" + f.to + " WITH (fields = (hour), record = sent, cap = 1 PER 7d OF sent); PAUSE TRIGGER t")
	f.do("TRACK planned FOR 'a' (campaign = 'first', hour = 1); TRACK planned FOR 'a' (campaign = 'capped', hour = 1); TRACK planned FOR 'b' (hour = 0)")
	restore := f.backUp()
	skip := func() {
		f.do("RESUME TRIGGER t SKIP BEFORE now()")
		f.shows("resumed 3")
	}
	f.pass(2 * time.Hour)
	skip()
	f.answers("SELECT count(*) FROM sent", "0")
	restore()
	skip()
	f.answers("SELECT contact, campaign FROM sent", "a | first")
	f.do("TRACK planned FOR 'a' (hour = 2); TRACK planned FOR 'b' (hour = 2)")
	f.pass(time.Hour)
	f.shows("cap 1")
	f.gets(1, `b:event{"hour":2}`)
}

// Seven events of planned wait for the trigger t: one of corrected with the id w1, one of visitor, two equal ones of twins, and three of a.
// The one of a with the hour 11 was deleted since, and hour has become a FLOAT.
func TestWaitingEventsGetSerialsAtTheUpgrade(t *testing.T) {
	f := newMailing(t)
	keys := strings.Fields(f.upgrade("12-waiting-events").Notes["keys"])
	f.do("TRACK planned FOR 'new'")
	f.counts(tally{fired: 8, waiting: 8})
	if now := f.waitingKeys("t"); slices.ContainsFunc(keys, func(key string) bool { return !slices.Contains(now, key) }) {
		t.Errorf("the keys are %q; want %q among them", now, keys)
	}
	f.correct("corrected", "w1", "new", -48*time.Hour)
	f.do("MERGE CONTACT 'visitor' INTO 'user'; ALTER EVENT planned hour TYPE INT")
	f.restart()
	f.pass(time.Hour)
	f.counts(tally{fired: 8, delivered: 7, held: 1})
	const empty = `:event{"campaign":null,"hour":null}`
	f.gets(7, `a:event{"campaign":null,"hour":12}`, `a:event{"campaign":null,"hour":13}`, `corrected:event{"campaign":"new","hour":null}`,
		"new"+empty, "twins"+empty, "twins"+empty, "user"+empty)
}

// eventHistory changes the events planned at random, and keeps a model of them.
type eventHistory struct {
	*mailing
	random *rand.Rand
	stored []*modelEvent
	fired  int
}

type modelEvent struct {
	contact, id, campaign string
	waits                 bool
}

func (h *eventHistory) find(contact, id string) *modelEvent {
	for _, e := range h.stored {
		if id != "" && e.contact == contact && e.id == id {
			return e
		}
	}
	return nil
}

func (h *eventHistory) add(e modelEvent) {
	e.waits = true
	h.stored = append(h.stored, &e)
	h.fired++
}

// give has a contact take over some events. Those whose ids it has are lost, and all are if it is "".
func (h *eventHistory) give(to string, goes func(*modelEvent) bool) {
	for _, e := range h.stored {
		if goes(e) && h.find(to, e.id) != nil {
			e.contact = ""
		} else if goes(e) {
			e.contact = to
		}
	}
	h.stored = slices.DeleteFunc(h.stored, func(e *modelEvent) bool { return e.contact == "" })
}

func (h *eventHistory) step() {
	who := h.random.Perm(4)
	contact, other := fmt.Sprint("c", who[0]), fmt.Sprint("c", who[1])
	id, campaign := fmt.Sprint("e", h.random.IntN(3)), fmt.Sprint("v", h.random.Uint32())
	known := h.find(contact, id)
	switch h.random.IntN(14) {
	case 0, 1, 2:
		track := fmt.Sprintf("TRACK planned FOR '%s' ID '%s' (campaign = '%s', hour = 1)", contact, id, campaign)
		if known == nil {
			h.do(track)
			h.add(modelEvent{contact: contact, id: id, campaign: campaign})
		} else if _, err := do(h.s, track); err == nil || !strings.Contains(err.Error(), "other values") {
			h.Fatalf("%s: %v, want a refusal", track, err)
		}
	case 3, 4:
		h.do(fmt.Sprintf("TRACK planned FOR '%s' (campaign = '%s', hour = 2)", contact, campaign))
		h.add(modelEvent{contact: contact, campaign: campaign})
	case 5, 6:
		if known != nil {
			h.correct(contact, id, campaign, time.Duration(h.random.IntN(60)-40)*time.Hour)
			known.campaign = campaign
		}
	case 7, 8:
		h.move(contact, other, id)
		h.give(other, func(e *modelEvent) bool { return e == known })
	case 9, 10:
		h.do(fmt.Sprintf("UPSERT CONTACT '%s'; MERGE CONTACT '%[1]s' INTO '%s'; UPSERT CONTACT '%[1]s'", contact, other))
		h.give(other, func(e *modelEvent) bool { return e.contact == contact })
	case 11:
		h.do(fmt.Sprintf("DELETE FROM planned WHERE contact = '%s' AND event_id IS NULL", contact))
		h.give("", func(e *modelEvent) bool { return e.contact == contact && e.id == "" })
	case 12:
		h.do("ALTER EVENT planned hour TYPE " + []string{"INT", "FLOAT"}[h.random.IntN(2)])
	case 13:
		h.do(fmt.Sprintf("DELETE CONTACT '%s'", contact))
		h.give("", func(e *modelEvent) bool { return e.contact == contact })
	}
}

// TestEachEventThatFiresEndsOnce compares the mails and the counts with a model. In every second round the mails are parked first.
func TestEachEventThatFiresEndsOnce(t *testing.T) { followEventHistory(t, testseed.Draw(t)) }

// This history has events that differ only in their serials, and that the same contact holds back as repeats.
func TestEventsThatLookAlikeAreCountedApart(t *testing.T) { followEventHistory(t, 837179237642) }

func followEventHistory(t *testing.T, seed uint64) {
	h := &eventHistory{mailing: newMailing(t), random: rand.New(rand.NewPCG(seed, 0))}
	h.do("CREATE TRIGGER t ON EVENT planned AFTER 3d" + h.to + " WITH (fields = (campaign), retry = 1ms)")
	rounds, delivered := 4, 0
	if testing.Short() {
		rounds = 2
	}
	for round := range rounds {
		h.reject.Store(true)
		for step := range 50 {
			h.step()
			if step == 25 && round%2 == 1 {
				h.pass(96 * time.Hour)
			}
		}
		h.awaitTally(func(got tally) bool { return got.fired == h.fired })
		h.backUp()()
		h.do("PAUSE TRIGGER t")
		h.reject.Store(false)
		h.do("RESUME TRIGGER t; RESEND PARKED OF TRIGGER t")
		h.pass(96 * time.Hour)
		var want []string
		for _, e := range h.stored {
			if e.waits {
				want = append(want, fmt.Sprintf(`%s:event{"campaign":%q}`, e.contact, e.campaign))
			}
			e.waits = false
		}
		delivered += len(want)
		h.counts(tally{fired: h.fired, delivered: delivered, held: h.fired - delivered})
		h.gets(delivered, slices.Sorted(slices.Values(want))...)
	}
}
