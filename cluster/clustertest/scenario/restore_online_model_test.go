package scenario_test

import (
	"encoding/json"
	"fmt"
	"maps"
	"math/rand/v2"
	"net/http"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/musterdb/muster/cluster/clustertest/fixture"
	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/cluster/webhook"
	"github.com/musterdb/muster/storage/testseed"
)

// mailbox is a receiver that drops the keys which it has had from the same base.
type mailbox struct {
	mu    sync.Mutex
	mails map[string]map[string]receivedMail // by base and key
}

type receivedMail struct {
	Key, Contact, Transition string
	Step                     int
	At                       time.Time
	Fields                   json.RawMessage
	trigger                  string
}

func (m *mailbox) ServeHTTP(_ http.ResponseWriter, r *http.Request) {
	var body struct {
		Data struct {
			Base, Trigger string
			Transitions   []receivedMail
		}
	}
	_ = json.NewDecoder(r.Body).Decode(&body)
	m.mu.Lock()
	defer m.mu.Unlock()
	for _, mail := range body.Data.Transitions {
		mail.trigger = body.Data.Trigger
		m.mails[body.Data.Base][mail.Key] = mail
	}
}

// list has the keys of what was recorded up to an instant. Later transitions have other numbers in each base.
func (m *mailbox) list(base string, keysUntil int64) (lines []string) {
	m.mu.Lock()
	defer m.mu.Unlock()
	for key, mail := range m.mails[base] {
		if mail.At.UnixMilli() > keysUntil {
			key = ""
		}
		lines = append(lines, fmt.Sprintln(mail.trigger, mail.Contact, mail.Transition, mail.Step, string(mail.Fields), key))
	}
	slices.Sort(lines)
	return lines
}

// twinShops has the base shop as the oracle of its restored copy.
type twinShops struct {
	*restoring
	random *rand.Rand
	box    *mailbox
}

var twinTriggers = map[string]string{
	"plain":  "ON SEGMENT rich %s",
	"timed":  "ON SEGMENT recent %s",
	"single": "ON SEGMENT rich ENTERED %s WITH (once = TRUE, after = 5h)",
	"capped": "ON SEGMENT risen ENTERED %s WITH (cap = 1 PER 1d, after = 1h)",
	"bought": "ON EVENT buy AFTER 7h %s WITH (fields = (buy.amount))",
}

var twinQuestions = []string{
	"SELECT id, created_at, score, tags, (IN SEGMENT chosen), (IN SEGMENT risen) FROM contacts ORDER BY id",
	"SELECT contact, time, amount, product.price FROM buy ORDER BY 1, 2, 3",
	"SELECT contact, id, age FROM pet ORDER BY 1, 2",
	"SELECT id FROM contacts WHERE ENTERED SEGMENT rich WITHIN 30h ORDER BY id",
	"SELECT id FROM contacts WHERE LEFT SEGMENT recent WITHIN 20h OR IN SEGMENT rich FOR 3h ORDER BY id",
	"SHOW HISTORY OF SEGMENT rich",
}

func (f *twinShops) randomWrite() string {
	contact := func() string { return fmt.Sprintf("'c%d'", f.random.IntN(30)) }
	n := f.random.IntN(100)
	switch f.random.IntN(14) {
	case 0:
		return "DELETE CONTACT " + contact()
	case 1:
		return "MERGE CONTACT " + contact() + " INTO " + contact()
	case 2:
		return "ALTER SEGMENT chosen ADD " + contact()
	case 3:
		return fmt.Sprintf("UPSERT OBJECT pet 'p%d' FOR %s (age = %d)", n%3, contact(), n)
	case 4, 5, 6, 7:
		return fmt.Sprintf("TRACK buy FOR %s (amount = %d, sku = 's%d')", contact(), n, n%3)
	}
	return fmt.Sprintf("UPSERT CONTACT %s SET score = %d, tags = ('t%d', 'x')", contact(), n, n%5)
}

// write makes the same changes in some bases, over about six hours.
func (f *twinShops) write(bases ...string) {
	for range 40 {
		f.pass(time.Duration(1+f.random.IntN(1000)) * time.Second)
		text := f.randomWrite()
		for _, base := range bases {
			sch, _ := f.node.Schema(base)
			f.check(f.node.CatchUpLive(f.Context(), sch))
			if _, err := ask(f.s, base, text); err != nil && !strings.HasPrefix(text, "MERGE") {
				f.Fatalf("%s: %s: %v", base, text, err)
			}
		}
	}
}

// deliveries returns the counts of the triggers of a base, and their mails.
func (f *twinShops) deliveries(base string, keysUntil int64) []string {
	lines := f.box.list(base, keysUntil)
	for row := range strings.Lines(mustAsk(f.T, f.s, base, "SHOW TRIGGERS")) {
		cells := strings.Split(row, "|")
		lines = append(lines, fmt.Sprintln(cells[0], cells[2:5], cells[13], cells[15], cells[17]))
	}
	return lines
}

func (f *twinShops) awaitEqualDeliveries(keysUntil int64) {
	var before []string
	for end, steady := time.Now().Add(time.Minute), 0; steady < 10; time.Sleep(40 * time.Millisecond) {
		want, got := f.deliveries("shop", keysUntil), f.deliveries("twin", keysUntil)
		steady++
		if !slices.Equal(got, want) || !slices.Equal(want, before) {
			steady = 0
		}
		before = want
		if time.Now().After(end) {
			onlyIn := func(a, b []string) []string {
				return slices.DeleteFunc(slices.Clone(a), func(line string) bool { return slices.Contains(b, line) })
			}
			f.Fatalf("%d and %d lines; only the original has\n%s\nonly the copy has\n%s", len(want), len(got), onlyIn(want, got), onlyIn(got, want))
		}
	}
}

func TestRestoredBaseGoesOnLikeItsOriginal(t *testing.T) {
	testseed.SkipIfQuick(t)
	f := &twinShops{newRestoring(t), rand.New(rand.NewPCG(testseed.Draw(t), 0)), &mailbox{mails: map[string]map[string]receivedMail{"shop": {}}}}
	receiver := fixture.NewReceiver(t, f.box.ServeHTTP)
	f.cfg.TriggerGuard, _ = webhook.NewGuard([]string{receiver.Address})
	f.restart()
	f.do("CREATE EVENT buy (amount INT, sku TEXT); CREATE OBJECT pet (age INT); CREATE ATTRIBUTE tags SET")
	f.do("CREATE LOOKUP product (price INT) KEY sku; UPSERT LOOKUP product 's1' (price = 5); UPSERT LOOKUP product 's2' (price = 7)")
	f.do("CREATE STATIC SEGMENT chosen AS score > 0; CREATE LIVE SEGMENT rich AS score >= 50")
	f.do("CREATE LIVE SEGMENT recent AS DID buy[product.price > 0] WITHIN 4h; CREATE LIVE SEGMENT risen AS ENTERED SEGMENT rich WITHIN 9h")
	for name, definition := range twinTriggers {
		f.do("CREATE TRIGGER " + name + " " + fmt.Sprintf(definition, "POST '"+receiver.URL+"'"))
	}
	for round, spreads := range [][2]int{{4, 4}, {16, 1}, {1, 16}, {16, 4}} {
		for name := range twinTriggers {
			f.do("PAUSE TRIGGER " + name)
		}
		f.write("shop")
		forked := f.now.Load()
		f.restore(node.OnlineRestore{Backup: f.backUpBase([]string{"shop", ""}[round%2]), As: "twin", Spread: spreads[0]})
		f.restore(node.OnlineRestore{Backup: f.backUpBase("twin"), Base: "twin", Spread: spreads[1], Replace: true})
		if f.random.IntN(2) == 0 {
			f.restart()
		}
		f.box.mu.Lock()
		f.box.mails["twin"] = maps.Clone(f.box.mails["shop"])
		f.box.mu.Unlock()
		f.write("shop", "twin")
		for _, question := range twinQuestions {
			if got, want := mustAsk(t, f.s, "twin", question), mustAsk(t, f.s, "shop", question); got != want {
				t.Fatalf("spreads %v: %s\n%s\nwant\n%s", spreads, question, got, want)
			}
		}
		for name := range twinTriggers {
			f.do("RESUME TRIGGER " + name)
			mustAsk(t, f.s, "twin", "RESUME TRIGGER "+name)
		}
		f.awaitEqualDeliveries(forked)
		f.do("DROP BASE twin")
	}
	if mails := f.box.list("shop", 0); len(mails) < 100 {
		t.Errorf("only %d mails were compared", len(mails))
	}
}
