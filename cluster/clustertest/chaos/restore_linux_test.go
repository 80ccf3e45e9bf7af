package chaos

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"math/rand/v2"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"
)

const (
	freeze = "ALTER BASE " + base + " WITH (frozen = true)"
	thaw   = "ALTER BASE " + base + " WITH (frozen = false)"

	tenantQuestion = "SELECT id, n, count(hit), sum(hit.n), ENTERED SEGMENT odd WITHIN 1d FROM contacts WHERE id STARTS WITH 'c' ORDER BY id"
)

func onOneNodeAndThree(t *testing.T, test func(t *testing.T, nodes int)) {
	long(t)
	t.Run("one node", func(t *testing.T) { test(t, 1) })
	t.Run("three nodes", func(t *testing.T) { test(t, 3) })
}

// createTenant makes a base with contacts, events, transitions and a system base.
func (c *cluster) createTenant() {
	p := c.nodes[0]
	p.ask("CREATE BASE " + base + " WITH (spread = 4)")
	for _, statement := range []string{"CREATE ATTRIBUTE n INT", "CREATE EVENT hit (n INT)", "CREATE LIVE SEGMENT odd AS n % 2 = 1", "CREATE SOURCE web TRACKING"} {
		p.ask(statement)
	}
	var contacts, events strings.Builder
	for i := range 3000 {
		fmt.Fprintf(&contacts, "c%d,%[1]d\n", i)
		fmt.Fprintf(&events, "c%d,2026-01-01,%d\n", i/2, i)
	}
	must(c.t, p.send(c.t.Context(), base+"/contacts", "", "id,n\n"+contacts.String()))
	must(c.t, p.send(c.t.Context(), base+"/events/hit", "", "contact,time,n\n"+events.String()))
}

// secretID returns an id that compression leaves as it is, so that a search of the disks finds it.
func secretID() string { return fmt.Sprintf("s%016x", rand.Uint64()) }

// insist repeats a statement until it succeeds.
func (c *cluster) insist(statement string) (answer string) {
	c.t.Helper()
	eventually(c.t, statement, func() (err error) {
		answer, err = c.anyNode().query(c.t.Context(), statement)
		return err
	})
	return answer
}

// filesWith returns the files of all nodes that have any of some texts.
func (c *cluster) filesWith(texts ...string) (paths []string) {
	for _, p := range c.nodes {
		must(c.t, filepath.WalkDir(p.data, func(path string, _ fs.DirEntry, _ error) error {
			content, _ := os.ReadFile(path) // a folder, or a file that has just gone, has none
			if slices.ContainsFunc(texts, func(text string) bool { return bytes.Contains(content, []byte(text)) }) {
				paths = append(paths, path)
			}
			return nil
		}))
	}
	return paths
}

func (p *process) replaceBase(ctx context.Context, store string, spread int) error {
	job := fmt.Sprintf(`{"from":%q,"base":%q,"spread":%d,"replace":true}`, store, base, spread)
	_, err := p.request(ctx, http.MethodPost, "/v1/backups/restore", http.Header{"Content-Type": {"application/json"}}, job)
	return err
}

// TestFault43InterruptedRestore cancels a restore at any moment, or kills its node or the catalog's leader.
func TestFault43InterruptedRestore(t *testing.T) {
	onOneNodeAndThree(t, func(t *testing.T, nodes int) {
		r := &interruptedRestores{cluster: startServers(t, nodes), store: t.TempDir(), longest: time.Second}
		r.createTenant()
		rounds := scaled(18)
		for round := 0; round < rounds && !t.Failed(); round++ {
			r.round(round)
		}
		t.Logf("%d of %d restores were interrupted, and %d of those had replaced the base", r.interrupted, rounds, r.replacedUnanswered)
	})
}

type interruptedRestores struct {
	*cluster
	store   string
	longest time.Duration // until the fault; it follows how long a restore takes on this machine

	interrupted, replacedUnanswered int
}

func (r *interruptedRestores) round(number int) {
	erasedBefore, erasedAfter := secretID(), secretID()
	r.insist(fmt.Sprintf("UPDATE contacts SET n = %d WHERE bucket('%[1]d') %% 2 = 0", number))
	r.insist("UPSERT CONTACT '" + erasedBefore + "' SET n = 1")
	r.insist("UPSERT CONTACT '" + erasedAfter + "' SET n = 1")
	backedUp := r.insist(tenantQuestion)
	r.anyNode().admin("backup", "--to", r.store, "--base", base)
	r.insist("DELETE CONTACT '" + erasedBefore + "' NOW")
	r.insist("UPDATE contacts SET n = n + 1 WHERE id STARTS WITH 'c'")
	old := r.insist(tenantQuestion)

	err := r.restoreWithFault(number)
	now := r.insist(tenantQuestion)
	switch {
	case now == old && err != nil:
		r.interrupted++
		r.longest += r.longest / 4
	case now != backedUp:
		r.t.Fatalf("round %d: after a restore with the error %v, the base is not as its backup; as before: %t", number, err, now == old)
	case err != nil:
		r.interrupted++
		r.replacedUnanswered++
	default:
		r.longest /= 2
	}
	r.checkReplicas(tenantQuestion)
	if got := r.insist("SELECT id FROM contacts WHERE id STARTS WITH 's'"); got != erasedAfter || r.filesWith(erasedAfter) == nil {
		r.t.Errorf("round %d: the base has %q, and should have only %s, also on disk", number, got, erasedAfter)
	}
	// Whatever the restore has left behind has these two as well.
	r.insist("DELETE CONTACT '" + erasedAfter + "' NOW")
	if files := r.filesWith(erasedBefore, erasedAfter); files != nil {
		r.t.Errorf("round %d: erased contacts are in %q", number, files)
	}
}

// restoreWithFault returns the error of the request, once all nodes are up and the restore has ended.
func (r *interruptedRestores) restoreWithFault(round int) error {
	restorer, spread := r.anyNode(), []int{1, 4, 16}[r.random.IntN(3)]
	victim := restorer
	if round%3 == 2 && len(r.nodes) > 1 {
		victim = r.catalogLeader()
	}
	ctx, cancel := context.WithCancel(r.t.Context())
	defer cancel()
	answered := make(chan error, 1)
	go func() { answered <- restorer.replaceBase(ctx, r.store, spread) }()
	time.Sleep(time.Duration(r.random.Int64N(int64(r.longest))))
	if round%3 == 0 {
		cancel()
	} else {
		victim.kill()
		start(victim)
	}
	err := <-answered
	eventually(r.t, "the node to take another restore", func() error {
		const invalidSpread = 3
		if err := restorer.replaceBase(r.t.Context(), r.store, invalidSpread); !hasStatus(err, http.StatusBadRequest) {
			return errors.Join(errors.New("it does not get as far as the spread"), err)
		}
		return nil
	})
	return err
}

// TestFault44MoveUnderLoad reshards a base and moves it between two clusters, in turns, while clients write and erase.
func TestFault44MoveUnderLoad(t *testing.T) {
	onOneNodeAndThree(t, func(t *testing.T, nodes int) {
		here, there := startServers(t, nodes), startServers(t, nodes)
		stores := map[*cluster]string{here: t.TempDir(), there: t.TempDir()}
		here.createTenant()
		m := &movingTenant{t: t}
		m.front.Store(here)
		defer m.stop()
		m.start()
		for round := range 2 * scaled(4) {
			m.awaitProgress()
			time.Sleep(time.Duration(here.random.IntN(300)) * time.Millisecond)
			here.insist(freeze)
			here.anyNode().admin("backup", "--to", stores[here], "--base", base)
			restore := []string{"backup", "restore", "--from", stores[here], "--base", base, "--spread", []string{"16", "1", "4"}[round%3]}
			if round%2 == 0 {
				here.anyNode().admin(append(restore, "--replace")...)
				continue
			}
			there.anyNode().admin(restore...)
			m.front.Store(there)
			here.anyNode().ask("DROP BASE " + base + " NOW")
			here, there = there, here
		}
		m.awaitProgress()
		m.stop()
		m.check()
		if files := append(here.filesWith(m.erased...), there.filesWith(m.erased...)...); files != nil {
			t.Errorf("erased contacts are in %q", files)
		}
	})
}

// movingTenant is the clients of a base that moves, and what they were told.
type movingTenant struct {
	t       *testing.T
	front   atomic.Pointer[cluster]
	ending  atomic.Bool
	clients sync.WaitGroup

	batches, erasures atomic.Int64
	torn              sync.Map // the numbers of the batches whose retry was refused because of another spread
	erased            []string
}

func (m *movingTenant) start() {
	for _, act := range []func(){m.write, m.write, m.write, m.erase} {
		m.clients.Go(func() {
			for !m.ending.Load() && !m.t.Failed() {
				act()
				time.Sleep(rand.N(20 * time.Millisecond))
			}
		})
	}
}

func (m *movingTenant) stop() {
	m.ending.Store(true)
	m.clients.Wait()
}

func (m *movingTenant) awaitProgress() {
	for before := m.erasures.Load(); m.erasures.Load() == before && !m.t.Failed(); {
		time.Sleep(10 * time.Millisecond)
	}
}

// retry repeats a request only after 503, or if the base has left the cluster meanwhile.
func (m *movingTenant) retry(send func(*process) error) error {
	for began := time.Now(); ; time.Sleep(10 * time.Millisecond) {
		c := m.front.Load()
		err := send(c.nodes[rand.N(len(c.nodes))])
		mayPass := hasStatus(err, http.StatusServiceUnavailable) || c != m.front.Load()
		if err == nil || !mayPass || m.t.Failed() || time.Since(began) > 2*time.Minute {
			return err
		}
	}
}

// write sends a batch of events without ids, so that only its key keeps a retry from doubling them.
func (m *movingTenant) write() {
	number := m.batches.Add(1)
	rows := "contact,time,n\n"
	for i := range narrowBatch {
		rows += fmt.Sprintf("b%d-%d,2026-01-01,%[1]d\n", number, i)
	}
	err := m.retry(func(p *process) error { return p.send(m.t.Context(), base+"/events/hit", fmt.Sprint(number), rows) })
	if hasStatus(err, http.StatusConflict) && strings.Contains(err.Error(), "another spread") {
		m.torn.Store(number, true)
	} else if err != nil {
		m.t.Errorf("batch %d: %v", number, err)
	}
}

func (m *movingTenant) erase() {
	id := secretID()
	for _, form := range []string{"UPSERT CONTACT '%s' SET n = 1", "DELETE CONTACT '%s' NOW"} {
		err := m.retry(func(p *process) error {
			_, err := p.query(m.t.Context(), fmt.Sprintf(form, id))
			return err
		})
		if err != nil {
			m.t.Errorf("%s: %v", form, err)
		}
	}
	m.erased = append(m.erased, id)
	m.erasures.Add(1)
}

func (m *movingTenant) check() {
	const question = "SELECT n, count(*), count(DISTINCT contact) FROM hit WHERE contact STARTS WITH 'b' GROUP BY n ORDER BY n"
	c := m.front.Load()
	stored := map[int64]int{}
	for line := range strings.Lines(c.insist(question)) {
		var number int64
		var events, contacts int
		if _, err := fmt.Sscanf(line, "%d,%d,%d", &number, &events, &contacts); err != nil || events != contacts {
			m.t.Errorf("a batch was applied twice: %q", line)
		}
		stored[number] = contacts
	}
	for number := int64(1); number <= m.batches.Load(); number++ {
		if _, torn := m.torn.Load(number); torn {
			m.t.Logf("the retry of batch %d was refused, with %d of %d rows stored", number, stored[number], narrowBatch)
		} else if stored[number] != narrowBatch {
			m.t.Errorf("batch %d was acknowledged, and has %d of %d rows", number, stored[number], narrowBatch)
		}
	}
	if back := c.insist("SELECT id FROM contacts WHERE id STARTS WITH 's'"); back != "" {
		m.t.Errorf("erased contacts are back: %q", back)
	}
	c.checkReplicas(question)
	m.t.Logf("%d batches, %d erasures", m.batches.Load(), m.erasures.Load())
}
