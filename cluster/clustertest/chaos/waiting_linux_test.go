package chaos

import (
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"regexp"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/musterdb/muster/cluster/clustertest/fixture"
)

// TestMillionsOfWaitingMails lets every contact enter a segment whose trigger waits for a day. The server stays below its memory, also
// after a kill, and takes unsubscribes meanwhile. Once the delay is gone, it sends more than it could hold in memory: nobody gets two
// mails, and who has unsubscribed gets none.
func TestMillionsOfWaitingMails(t *testing.T) {
	contacts, err := strconv.Atoi(os.Getenv("MUSTER_WAITING_MAILS"))
	if err != nil {
		t.Skip("make long TEST=waiting-mails runs it")
	}
	const limit, unsubscribes, sent = 512, 50, 400_000 // the limit in MiB
	box := &mailCounts{of: make([]uint8, contacts)}
	receiver := fixture.NewReceiver(t, box.ServeHTTP)
	p := newCluster(t, "--trigger-hosts", receiver.Address, "--memory", fmt.Sprint(limit)).add()
	start(p)
	p.loadSubscribers(contacts)
	p.ask("CREATE LIVE SEGMENT due AS wave = 1 AND subscribed")
	p.ask("CREATE TRIGGER mail ON SEGMENT due ENTERED POST '" + receiver.URL + "' WITH (after = 1d, batch = 1000)")
	t.Logf("with %d contacts the process has %d MiB", contacts, p.mebibytes("VmRSS"))
	p.ask("UPDATE contacts SET wave = 1 WHERE TRUE")

	// The first unsubscribes come while the trigger still reads, and the others when it holds all that it may.
	var slowest time.Duration
	for i := range unsubscribes {
		if i == unsubscribes/2 {
			p.awaitTrigger("memory")
		}
		begin := time.Now()
		p.ask(fmt.Sprintf("UPSERT CONTACT 'c%d' SET subscribed = false", i*(contacts/unsubscribes)))
		slowest = max(slowest, time.Since(begin))
	}
	storage := p.ask("SHOW STORAGE")
	dryRun, err := p.request(t.Context(), http.MethodPost, "/v1/query?base="+base, nil, "ALTER TRIGGER mail SET (after = 0s) WITH (dry_run)")
	must(t, err)
	peak := p.mebibytes("VmHWM")
	t.Logf("the peak is %d of %d MiB, and the slowest unsubscribe took %v\n%s\n%s", peak, limit, slowest, storage, dryRun)
	if !regexp.MustCompile(`trigger,mail,[1-9]`).MatchString(storage) {
		t.Error("SHOW STORAGE has no bytes for the trigger")
	}

	p.kill()
	start(p)
	p.ask("ALTER TRIGGER mail SET (after = 0s)")
	for box.total() < min(sent, contacts-unsubscribes) {
		before := box.total()
		eventually(t, "more mails", func() error {
			if box.total() == before {
				return fmt.Errorf("%d have come", before)
			}
			return nil
		})
	}
	afterKill := p.mebibytes("VmHWM")
	t.Logf("from a kill until %d mails are sent the peak is %d MiB, and the server takes %.0f processor seconds", box.total(), afterKill, cpuSeconds(p))
	if max(peak, afterKill) > limit {
		t.Error("the server must stay below its memory")
	}
	box.mu.Lock()
	defer box.mu.Unlock()
	for i, mails := range box.of {
		if unsubscribed := i%(contacts/unsubscribes) == 0; unsubscribed && mails != 0 || mails > 1 {
			t.Fatalf("c%d got %d mails", i, mails)
		}
	}
}

// TestMillionsOfWaitingEvents plans a mail for every contact, each at an hour of the next day. The server stays below its memory, and
// takes unsubscribes meanwhile. After a kill, a send that is due at once passes all those, and reaches each of its subscribers once.
func TestMillionsOfWaitingEvents(t *testing.T) {
	contacts, err := strconv.Atoi(os.Getenv("MUSTER_WAITING_MAILS"))
	if err != nil {
		t.Skip("make long TEST=waiting-mails runs it")
	}
	const limit, unsubscribes = 768, 50 // the limit in MiB
	box := &mailCounts{of: make([]uint8, contacts)}
	receiver := fixture.NewReceiver(t, box.ServeHTTP)
	p := newCluster(t, "--trigger-hosts", receiver.Address, "--memory", fmt.Sprint(limit)).add()
	start(p)
	p.loadSubscribers(contacts)
	p.ask("CREATE EVENT planned (campaign TEXT, hours INT) ID event_id")
	p.ask("CREATE EVENT sent (campaign TEXT)")
	p.ask("CREATE TRIGGER mail ON EVENT planned AFTER hours * 1h WHERE subscribed POST '" + receiver.URL + "' WITH (batch = 1000, record = sent, cap = 3 PER 7d OF sent)")
	t.Logf("with %d contacts the process has %d MiB, after %.0f processor seconds", contacts, p.mebibytes("VmRSS"), cpuSeconds(p))
	p.ask("TRACK planned FOR contacts WHERE TRUE ID 'later' (campaign = 'later', hours = 24 + bucket('later') % 24)")
	t.Logf("with their events it has %d MiB, after %.0f processor seconds", p.mebibytes("VmRSS"), cpuSeconds(p))
	p.awaitTrigger("memory")
	var slowest time.Duration
	for i := range unsubscribes {
		begin := time.Now()
		p.ask(fmt.Sprintf("UPSERT CONTACT 'c%d' SET subscribed = false", i*100))
		slowest = max(slowest, time.Since(begin))
	}
	peak := p.mebibytes("VmHWM")
	t.Logf("the peak is %d of %d MiB, and the slowest unsubscribe took %v\n%s", peak, limit, slowest, p.ask("SHOW STORAGE"))

	p.kill()
	start(p)
	before := cpuSeconds(p)
	p.ask("TRACK planned FOR contacts WHERE id ENDS WITH '00' ID 'now' (campaign = 'now', hours = 0)")
	due := (contacts-1)/100 - (unsubscribes - 1) // c0 does not end so
	for began := time.Now(); box.total() < due && time.Since(began) < 10*time.Minute; {
		time.Sleep(100 * time.Millisecond)
	}
	afterKill := p.mebibytes("VmHWM")
	t.Logf("from a kill until %d mails are sent the peak is %d MiB, and they take %.0f processor seconds", box.total(), afterKill, cpuSeconds(p)-before)
	if max(peak, afterKill) > limit {
		t.Error("the server must stay below its memory")
	}
	box.mu.Lock()
	defer box.mu.Unlock()
	for i, mails := range box.of {
		if wanted := i%100 == 0 && i >= 100*unsubscribes; mails > 1 || wanted != (mails == 1) {
			t.Fatalf("c%d got %d mails", i, mails)
		}
	}
}

// loadSubscribers makes the base, with the contacts c0, c1 and so on.
func (p *process) loadSubscribers(contacts int) {
	const batch = 100_000
	p.ask("CREATE BASE " + base)
	for from := 0; from < contacts; from += batch {
		var rows strings.Builder
		rows.WriteString("id,wave,subscribed\n")
		for i := from; i < min(from+batch, contacts); i++ {
			fmt.Fprintf(&rows, "c%d,0,true\n", i)
		}
		must(p.t, p.send(p.t.Context(), base+"/contacts", "", rows.String()))
	}
}

func (p *process) awaitTrigger(text string) {
	eventually(p.t, "SHOW TRIGGERS to have "+text, func() error {
		if shown := p.ask("SHOW TRIGGERS"); !strings.Contains(shown, text) {
			return fmt.Errorf("it has %s", shown)
		}
		return nil
	})
}

// mailCounts is a receiver that counts the mails of the contacts c0, c1 and so on.
type mailCounts struct {
	mu  sync.Mutex
	of  []uint8
	all int
}

func (c *mailCounts) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	var body struct {
		Data struct{ Transitions []struct{ Contact string } }
	}
	if json.NewDecoder(r.Body).Decode(&body) != nil {
		w.WriteHeader(http.StatusBadRequest)
		return
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, tr := range body.Data.Transitions {
		i, _ := strconv.Atoi(tr.Contact[1:])
		c.of[i]++
		c.all++
	}
}

func (c *mailCounts) total() int {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.all
}
