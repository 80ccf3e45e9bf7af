package main

import (
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/musterdb/muster/cluster/api"
	"github.com/musterdb/muster/cluster/clustertest/fixture"
	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/storage/testseed"
)

// provider stands for the mail and SMS providers of run-a-platform.md.
type provider struct {
	mu       sync.Mutex
	batches  int
	repeated int
	// taken has for each path the recipient of each key.
	taken map[string]map[string]string
}

func (p *provider) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	p.mu.Lock()
	defer p.mu.Unlock()
	var body struct {
		Data struct {
			Transitions []struct{ Key, Contact string }
		}
	}
	if err := json.NewDecoder(r.Body).Decode(&body); err != nil {
		http.Error(w, err.Error(), http.StatusBadRequest)
		return
	}
	for _, mail := range body.Data.Transitions {
		if p.taken[r.URL.Path][mail.Key] != "" {
			p.repeated++
		}
		p.taken[r.URL.Path][mail.Key] = mail.Contact
	}
	// The second batch is taken and its answer is an error, so it comes again.
	p.batches++
	if p.batches == 2 {
		w.WriteHeader(http.StatusBadGateway)
	}
}

// recipients returns who got something by a path, once for each key.
func (p *provider) recipients(path string) []string {
	p.mu.Lock()
	defer p.mu.Unlock()
	return slices.Sorted(maps.Values(p.taken[path]))
}

// usePythonClient lets the programs of a page import the client of this tree.
func usePythonClient(t *testing.T) {
	needPrograms(t, "python3")
	library, err := filepath.Abs("../../cluster/client/python")
	if err != nil {
		t.Fatal(err)
	}
	t.Setenv("PYTHONPATH", library)
	t.Setenv("PYTHONDONTWRITEBYTECODE", "1")
	t.Setenv("no_proxy", "*")
}

// TestDocsPlatform runs run-a-platform.md under a clock that <!-- later: 25h --> moves on, and checks what the providers get.
func TestDocsPlatform(t *testing.T) {
	testseed.SkipIfQuick(t)
	usePythonClient(t)
	providers := &provider{taken: map[string]map[string]string{"/mail/send": {}, "/sms/send": {}}}
	receiver := fixture.NewReceiver(t, providers.ServeHTTP)
	var ahead atomic.Int64
	ahead.Store(time.Until(time.Date(2026, 12, 14, 8, 0, 0, 0, time.UTC)).Milliseconds()) // a Monday, nine o'clock in Warsaw
	clock := func() int64 { return time.Now().UnixMilli() + ahead.Load() }
	p := &page{t: t, url: configuredServer(t, node.Config{Clock: clock, TriggerGuard: receiver.Guard}, func(*api.Service) error { return nil }), dir: t.TempDir()}
	contacts := func(where string) []string {
		ids := muster(t, exitOK, "query", "--url", p.url, "--base", "acme", "--format", "csv", "-c", "SELECT id FROM contacts WHERE "+where+" ORDER BY id")
		return strings.Fields(ids)[1:]
	}
	// await returns when exactly the contacts of a condition have got one message each, and it is recorded.
	await := func(path, due, recorded string) {
		t.Helper()
		want := contacts(due)
		for end := time.Now().Add(time.Minute); !slices.Equal(providers.recipients(path), want) || !slices.Equal(contacts(recorded), want); time.Sleep(20 * time.Millisecond) {
			if time.Now().After(end) {
				t.Fatalf("%s has %d recipients, and %d are recorded; want %d", path, len(providers.recipients(path)), len(contacts(recorded)), len(want))
			}
		}
		if len(want) < 100 {
			t.Errorf("only %d contacts are to get %s", len(want), path)
		}
	}
	// c1 has agreed to SMS only, c2 opens mail in the evening, and c5 has unsubscribed.
	const mailed = "id NOT IN ('c1', 'c5') AND bucket('hold-out of w51') >= 1000"
	const recorded = "DID sent[trigger = 'campaign w51']"
	before := map[string]func(){
		"skip the keys": func() {
			if got := contacts("id IN ('c1', 'c2', 'c5') AND DID campaign_plan[NOT held]"); len(got) != 3 {
				t.Errorf("only %v are planned and not held, so the others show nothing", got)
			}
			await("/mail/send", mailed+" AND id <> 'c2'", recorded)
		},
		"bucket('opens')": func() { await("/mail/send", mailed, recorded) },
		"REPORT CAMPAIGN": func() {
			await("/sms/send", "id = 'c1' OR ("+mailed+" AND bucket('opens') >= 4000 AND bucket('made up') < 2000)", "DID sent[trigger <> 'campaign w51']")
			// A campaign ends a moment after its last message, and its verdict is not final before.
			for end := time.Now().Add(time.Minute); ; time.Sleep(20 * time.Millisecond) {
				shown := muster(t, exitOK, "query", "--url", p.url, "--base", "acme", "--format", "csv", "-c", "SHOW CAMPAIGNS")
				if strings.Contains(shown, "w51,done,") {
					break
				}
				if time.Now().After(end) {
					t.Fatalf("the campaign does not end:\n%s", shown)
				}
			}
			report := muster(t, exitOK, "query", "--url", p.url, "--base", "acme", "--format", "csv", "-c", "REPORT CAMPAIGN w51 BY VARIANT")
			for variant, past := range map[string]string{"buyer": "< 3000", "browser": "BETWEEN 3000 AND 5999", "dormant": ">= 6000"} {
				group := "(id = 'c1' OR (" + mailed + ")) AND bucket('past') " + past
				sent, revenue := len(contacts(group)), 40*len(contacts(group+" AND DID purchase[amount = 40]"))
				if row := fmt.Sprintf(`,%s,[^,]*,%d,.*,%d.00,%.4f,`, variant, sent, revenue, float64(revenue)/float64(sent)); !regexp.MustCompile(row).MatchString(report) {
					t.Errorf("the report lacks %s:\n%s", row, report)
				}
			}
		},
	}
	toReceiver := strings.NewReplacer("https://mail.example", receiver.URL+"/mail", "https://sms.example", receiver.URL+"/sms")
	toPage := strings.NewReplacer(receiver.URL+"/mail", "https://mail.example", receiver.URL+"/sms", "https://sms.example")
	p.runFile("../../docs/how-to/run-a-platform.md", func(text string) string {
		const later = "<!-- later: "
		parts := strings.Split(toReceiver.Replace(text), later)
		for i, part := range parts {
			if i > 0 {
				written, _, _ := strings.Cut(part, " ")
				passed, err := time.ParseDuration(written)
				if err != nil {
					t.Fatal(err)
				}
				ahead.Add(passed.Milliseconds())
			}
			for statement, check := range before {
				if strings.Contains(part, statement) {
					check()
					delete(before, statement)
				}
			}
			parts[i] = p.run(part)
		}
		return toPage.Replace(strings.Join(parts, later))
	})
	providers.mu.Lock()
	defer providers.mu.Unlock()
	if len(before) > 0 || providers.repeated == 0 || providers.repeated > 100 {
		t.Errorf("%d checks have found no place on the page, and the error has repeated %d mails; want one batch", len(before), providers.repeated)
	}
}
