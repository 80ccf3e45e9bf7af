package delivery_test

import (
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/musterdb/muster/cluster/clustertest"
	"github.com/musterdb/muster/cluster/clustertest/fixture"
	"github.com/musterdb/muster/cluster/node"
	_ "github.com/musterdb/muster/storage/testnet"
)

// mail is a transition as the receiver gets it.
type mail struct {
	Contact string
	Fields  struct{ N int }
}

// shop is a node whose trigger t mails the contacts that get a positive n.
type shop struct {
	*clustertest.Cluster
	t            *testing.T
	startsPaused bool

	mu       sync.Mutex
	refusing bool
	mails    []mail
}

func newShop(t *testing.T, options string) *shop {
	t.Parallel()
	s := &shop{t: t}
	receiver := fixture.NewReceiver(t, s.receive)
	s.Cluster = clustertest.Start(t, clustertest.Options{Nodes: 1, OnDisk: true, Configure: func(_ int, cfg *node.Config) {
		cfg.TriggerGuard = receiver.Guard
		cfg.PauseTriggers = s.startsPaused
	}})
	s.do("CREATE BASE shop WITH (spread = 4)")
	s.do("CREATE ATTRIBUTE n INT")
	s.do("CREATE LIVE SEGMENT positive AS n > 0")
	s.do("CREATE TRIGGER t ON SEGMENT positive ENTERED POST '%s' WITH (%s)", receiver.URL, options)
	return s
}

func (s *shop) receive(w http.ResponseWriter, r *http.Request) {
	var body struct{ Data struct{ Transitions []mail } }
	err := json.NewDecoder(r.Body).Decode(&body)
	s.mu.Lock()
	defer s.mu.Unlock()
	if err != nil || s.refusing {
		w.WriteHeader(http.StatusServiceUnavailable)
		return
	}
	s.mails = append(s.mails, body.Data.Transitions...)
}

func (s *shop) do(format string, args ...any) string {
	s.t.Helper()
	return s.Ask(0, "shop", fmt.Sprintf(format, args...))
}

func (s *shop) received() []mail {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.Clone(s.mails)
}

func (s *shop) await(what string, holds func() bool) {
	s.t.Helper()
	if !fixture.Eventually(func() bool { return holds() }) {
		s.t.Fatalf("waiting for %s; the receiver has %v", what, s.received())
	}
}

func (s *shop) awaitMails(n int) []mail {
	s.t.Helper()
	s.await(fmt.Sprint(n, " mails"), func() bool { return len(s.received()) >= n })
	return s.received()
}

func (s *shop) shows(statement, text string) bool {
	return strings.Contains(s.do("%s", statement), text)
}

// TestFieldsBelongToTheirContacts sends contacts of all shards in one request. Attributes and expressions are read in different ways.
func TestFieldsBelongToTheirContacts(t *testing.T) {
	const contacts = 20
	for _, fields := range []string{"n", "n + 0 AS n"} {
		t.Run(fields, func(t *testing.T) {
			s := newShop(t, "fields = ("+fields+")")
			s.do("PAUSE TRIGGER t")
			for n := 1; n <= contacts; n++ {
				s.do("UPSERT CONTACT 'c%d' SET n = %[1]d", n)
			}
			s.do("RESUME TRIGGER t")
			for _, m := range s.awaitMails(contacts) {
				if m.Contact != fmt.Sprint("c", m.Fields.N) {
					t.Errorf("%s is sent with n = %d", m.Contact, m.Fields.N)
				}
			}
		})
	}
}

func TestPausedStartOutlastsTheNextStart(t *testing.T) {
	s := newShop(t, "batch = 1")
	for _, paused := range []bool{true, false} {
		s.Stop(0)
		s.startsPaused = paused
		s.Restart(0)
		s.await("the node to be ready", func() bool { return s.Node(0).Ready() == nil })
		s.do("UPSERT CONTACT 'c-%t' SET n = 1", paused)
		if !s.shows("SHOW TRIGGERS", "--pause-triggers") || len(s.received()) > 0 {
			t.Fatalf("the receiver has %v of %s", s.received(), s.do("SHOW TRIGGERS"))
		}
	}
	s.do("RESUME TRIGGER t")
	s.awaitMails(2)
}

func TestMergeCarriesMailsToTheTarget(t *testing.T) {
	const pairs = 6 // so that some lie in different shards
	s := newShop(t, "once = TRUE")
	for i := range pairs {
		target := fmt.Sprint("target", i)
		s.do("UPSERT CONTACT 'source%d' SET n = 1", i)
		s.do("UPSERT CONTACT '%s' SET n = 0", target)
		s.awaitMails(i + 1)
		s.do("MERGE CONTACT 'source%d' INTO '%s'", i, target)
		s.do("UPSERT CONTACT '%s' SET n = 1", target)
	}
	s.await("all to be held back", func() bool {
		return strings.Count(s.do("SHOW HELD OF TRIGGER t"), "once") >= pairs || len(s.received()) > pairs
	})
	if got := s.received(); len(got) != pairs {
		t.Errorf("the receiver has %v, want only the sources", got)
	}
}

func TestErasureReachesUnsentMails(t *testing.T) {
	for options, list := range map[string]string{"after = 1d": "SHOW HELD OF TRIGGER t", "retry = 1s": "SHOW PARKED OF TRIGGER t"} {
		t.Run(options, func(t *testing.T) {
			s := newShop(t, options)
			s.mu.Lock()
			s.refusing = true
			s.mu.Unlock()
			s.do("UPSERT CONTACT 'c-ann' SET n = 1")
			s.do("UPSERT CONTACT 'c-bob' SET n = 1")
			s.await("both to be listed", func() bool { return s.shows(list, "c-ann") && s.shows(list, "c-bob") })
			s.do("DELETE CONTACT 'c-ann' NOW")
			if s.shows(list, "c-ann") || !s.shows(list, "c-bob") {
				t.Errorf("want only c-bob in\n%s", s.do("%s", list))
			}
		})
	}
}
