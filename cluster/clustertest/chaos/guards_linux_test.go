package chaos

import (
	"context"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"net/http"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/musterdb/muster/cluster/clustertest/fixture"
)

// In each round a cohort of new contacts enters a segment three times. The odd ones then leave it, and every second pair lives where
// it is night.
const (
	cohortSize = 8
	entries    = 3
	mailDelay  = 300 * time.Millisecond
	mailCap    = 4
	mailRate   = 10 // in ratePeriod
	ratePeriod = 400 * time.Millisecond
	mailBrake  = 5
)

// mail is the first arrival of a key.
type mail struct {
	trigger, contact string
	key, campaign    string
	at, received     time.Time
}

// triggerRequest is the body of a trigger's request.
type triggerRequest struct {
	Data struct {
		Trigger     string
		Transitions []struct {
			Key, Contact string
			At           time.Time
			Fields       struct{ Campaign string }
		}
	}
}

// mailbox receives all triggers.
type mailbox struct {
	mu      sync.Mutex
	keys    map[string]bool
	mails   []mail
	repeats int
	// The request that brings trap to 0 is kept waiting for its answer, until the channel that it sends on trapped is closed.
	trap    int
	trapped chan chan struct{}
}

func (m *mailbox) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	var body triggerRequest
	if json.NewDecoder(r.Body).Decode(&body) != nil {
		w.WriteHeader(http.StatusServiceUnavailable)
		return
	}
	m.take(&body)
}

func (m *mailbox) take(body *triggerRequest) {
	m.mu.Lock()
	for _, t := range body.Data.Transitions {
		if m.keys[t.Key] {
			m.repeats++
		} else {
			m.keys[t.Key], m.mails = true, append(m.mails, mail{body.Data.Trigger, t.Contact, t.Key, t.Fields.Campaign, t.At, time.Now()})
		}
	}
	m.trap--
	trapped := m.trap == 0
	m.mu.Unlock()
	if trapped {
		over := make(chan struct{})
		m.trapped <- over
		<-over
	}
}

func (m *mailbox) of(triggers ...string) []mail {
	m.mu.Lock()
	defer m.mu.Unlock()
	return slices.DeleteFunc(slices.Clone(m.mails), func(l mail) bool { return !slices.Contains(triggers, l.trigger) })
}

// cohort has when each write to its contacts was first sent and when it was answered. The even ones are entries.
type cohort struct {
	round          int
	sent, answered [2 * entries]time.Time
}

func (h *cohort) id(i int) string { return fmt.Sprintf("r%d-%d", h.round, i) }
func stays(i int) bool            { return i%2 == 0 }
func sleeps(i int) bool           { return i/2%2 == 1 }

func (h *cohort) write(ctx context.Context, c *cluster) {
	for step := range h.sent {
		rows := "id,inside,tz\n"
		for i := range cohortSize {
			if step < len(h.sent)-1 || !stays(i) {
				rows += fmt.Sprintf("%s,%t,%s\n", h.id(i), step%2 == 0, map[bool]string{false: "UTC", true: "+12:00"}[sleeps(i)])
			}
		}
		for h.sent[step] = time.Now(); ctx.Err() == nil; time.Sleep(20 * time.Millisecond) {
			if nodes := c.serving(); len(nodes) > 0 && nodes[rand.N(len(nodes))].send(ctx, base+"/contacts", fmt.Sprint("guards-", h.round, "-", step), rows) == nil {
				break
			}
		}
		h.answered[step] = time.Now()
	}
}

func createGuardedTriggers(p *process, url string) {
	p.ask("CREATE BASE " + base + " WITH (spread = 4)")
	for _, statement := range []string{"CREATE ATTRIBUTE inside BOOL", "CREATE ATTRIBUTE tz TEXT", "CREATE LIVE SEGMENT s AS inside"} {
		p.ask(statement)
	}
	now, capped := time.Now().UTC(), fmt.Sprintf("cap = %d PER 1d, channel = mail", mailCap)
	for name, options := range map[string]string{
		"once": "once = TRUE", "daily": "every = 1d", "capped1": capped, "capped2": capped,
		"delayed": fmt.Sprintf("after = %dms", mailDelay.Milliseconds()),
		"by_day":  fmt.Sprintf("hours = '%s-%s', zone = tz", now.Add(-3*time.Hour).Format("15:04"), now.Add(3*time.Hour).Format("15:04")),
		"paced":   fmt.Sprintf("rate = %d PER %dms", mailRate, ratePeriod.Milliseconds()),
		"braked":  fmt.Sprintf("brake = %d PER 1d", mailBrake),
	} {
		p.ask(fmt.Sprintf("CREATE TRIGGER %s ON SEGMENT s ENTERED POST '%s' WITH (batch = 6, %s)", name, url, options))
	}
}

// victims are all nodes in every tenth round, else the one that sends the triggers or any.
func (c *cluster) victims(round int) []*process {
	groups := c.nodes[0].status().Groups
	switch sender := groups[len(groups)-1].Leader; {
	case round%10 == 2:
		return c.nodes
	case round%3 != 1 && sender != "":
		return []*process{c.named(sender)}
	}
	return []*process{c.nodes[c.random.IntN(len(c.nodes))]}
}

// TestFault41GuardsSurviveKills kills while a request waits for its answer, and other triggers are at any point of their work.
func TestFault41GuardsSurviveKills(t *testing.T) {
	rounds := int(setting("MUSTER_KILL_GUARDS", float64(scaled(100)), 2))
	box := &mailbox{keys: map[string]bool{}, trapped: make(chan chan struct{})}
	receiver := fixture.NewReceiver(t, box.ServeHTTP)
	c := startCluster(t, 3, "--trigger-hosts", receiver.Address)
	createGuardedTriggers(c.nodes[0], receiver.URL)
	cohorts, began := make([]cohort, rounds), time.Now()
	var writers sync.WaitGroup
	var restarts time.Duration
	for round := range cohorts {
		victims := c.victims(round)
		box.mu.Lock()
		box.trap = 1 + c.random.IntN(8)
		box.mu.Unlock()
		cohorts[round].round = round
		writers.Go(func() { cohorts[round].write(t.Context(), c) })
		select {
		case over := <-box.trapped:
			for _, p := range victims {
				p.kill()
			}
			close(over)
		case <-time.After(time.Minute + slack(10*time.Second)):
			t.Fatalf("in round %d the triggers have stopped:\n%s", round, c.nodes[0].ask("SHOW TRIGGERS"))
		}
		killed := time.Now()
		start(victims...)
		restarts += time.Since(killed)
	}
	writers.Wait()
	t.Logf("%d rounds took %v, and the restarts in them %v", rounds, time.Since(began), restarts)
	if n := len(box.of("braked")); n > mailBrake {
		t.Errorf("%d mails have passed the brake", n)
	}
	// After quick restarts, the rate alone holds back more mails than awaitQuiet would wait for.
	unsent := rounds*cohortSize*entries - len(box.of("paced"))
	time.Sleep(time.Duration(unsent/mailRate) * ratePeriod)
	awaitQuiet(c, rounds)
	box.check(t, cohorts)
	t.Logf("%d mails, and %d repetitions with their keys", len(box.mails), box.repeats)
}

// awaitQuiet releases the brake, and returns when each trigger has sent or held back every entry but those of the sleeping members.
func awaitQuiet(c *cluster, rounds int) {
	eventually(c.t, "the triggers to account for all entries", func() error {
		answer, err := c.nodes[0].request(c.t.Context(), http.MethodPost, "/v1/query?format=ndjson&base="+base, nil, "SHOW TRIGGERS")
		for line := range strings.Lines(answer) {
			var row struct {
				Trigger, State     string
				Delivered, Waiting int
				HeldBack           int `json:"held_back"`
			}
			must(c.t, json.Unmarshal([]byte(line), &row))
			if row.Trigger == "" { // the last line
				continue
			}
			if row.Trigger == "braked" && row.State == "paused" {
				c.nodes[0].query(c.t.Context(), "RESUME TRIGGER braked")
			}
			asleep := 0
			if row.Trigger == "by_day" {
				asleep = rounds * cohortSize / 4
			}
			if row.Waiting != asleep || row.Delivered+row.HeldBack+row.Waiting != rounds*cohortSize*entries {
				err = fmt.Errorf("%s", line)
			}
		}
		return err
	})
}

func (m *mailbox) check(t *testing.T, cohorts []cohort) {
	to := func(triggers ...string) map[string][]mail {
		all := map[string][]mail{}
		for _, l := range m.of(triggers...) {
			all[l.contact] = append(all[l.contact], l)
		}
		return all
	}
	for triggers, want := range map[string]int{"once": 1, "daily": 1, "capped1 capped2": mailCap, "paced": entries, "braked": entries} {
		got := to(strings.Fields(triggers)...)
		for contact, mails := range got {
			if len(mails) != want {
				t.Errorf("%s has %d mails of %s, not %d", contact, len(mails), triggers, want)
			}
		}
		if len(got) != len(cohorts)*cohortSize {
			t.Errorf("%d contacts have mails of %s", len(got), triggers)
		}
	}
	delayed, byDay := to("delayed"), to("by_day")
	for _, h := range cohorts {
		for i := range cohortSize {
			h.checkDelayed(t, i, delayed[h.id(i)])
			if n := len(byDay[h.id(i)]); sleeps(i) && n > 0 || !sleeps(i) && stays(i) && n == 0 {
				t.Errorf("%s has %d mails within the sending hours", h.id(i), n)
			}
		}
	}
	for paced, i := m.of("paced"), mailRate; i < len(paced); i++ {
		if d := paced[i].received.Sub(paced[i-mailRate].received); d < ratePeriod-time.Millisecond { // the nodes count whole ms
			t.Errorf("%d mails came within %v", mailRate+1, d)
		}
	}
}

func (h *cohort) checkDelayed(t *testing.T, i int, mails []mail) {
	last, sentLast := len(h.sent)-2, false
	for _, l := range mails {
		if l.received.Sub(l.at) < mailDelay {
			t.Errorf("%s got a mail %v after it entered", l.contact, l.received.Sub(l.at))
		}
		entry := 0
		for entry < last && !l.at.Before(h.sent[entry+2].Truncate(time.Millisecond)) {
			entry += 2
		}
		if sentLast = sentLast || entry == last; (entry < last || !stays(i)) && h.answered[entry+1].Before(l.at.Add(mailDelay)) {
			t.Errorf("%s got a mail though it left within the delay", l.contact)
		}
	}
	if stays(i) && !sentLast {
		t.Errorf("%s has stayed and got no mail", h.id(i))
	}
}
