package chaos

import (
	"fmt"
	"os"
	"path/filepath"
	"syscall"
	"testing"
	"time"
)

// interrupt brings a fault about while wide batches are on their way through a node, so that it meets commands which
// are committed and not yet answered.
func (w *workload) interrupt(through *process, fault func()) {
	over := make(chan struct{})
	defer close(over)
	for range 4 {
		w.clients.Go(func() {
			for keyed := false; ; keyed = !keyed {
				select {
				case <-over:
					return
				default:
					if w.sendBatch(w.t.Context(), through, w.newBatch(wideBatch/8, keyed)) != nil {
						return
					}
				}
			}
		})
	}
	time.Sleep(time.Duration(100+w.random.IntN(400)) * time.Millisecond)
	fault()
}

func TestFault01KillLeader(t *testing.T) {
	w := startCluster(t, 3).newWorkload().startClients()
	for round := range scaled(20) {
		victim := w.catalogLeader()
		if round%2 == 1 {
			victim = w.named(w.settle().Groups[w.random.IntN(16)].Leader)
		}
		survivor := w.others(victim)[w.random.IntN(2)]
		w.interrupt(survivor, victim.kill)
		killed := time.Now()
		w.awaitWrites(survivor)
		within(t, "all groups took writes", killed, 5*time.Second)
		start(victim)
	}
	w.check()
}

func TestFault02KillFollower(t *testing.T) {
	long(t)
	w := startCluster(t, 3).newWorkload()
	victim := w.nodes[2]
	w.demote(victim)
	w.startClients()
	for round := range scaled(10) {
		w.interrupt(w.nodes[0], victim.kill)
		killed := time.Now()
		w.awaitWrites(w.nodes[0])
		within(t, "all groups took writes", killed, time.Second)
		if round == 0 {
			time.Sleep(11 * time.Second) // raft's pause between attempts has grown to ten seconds by then
		}
		restarted, missed := time.Now(), int(w.acknowledgedRows.Load())
		start(victim)
		eventually(t, "the follower to catch up", func() error {
			n, err := victim.number(t.Context(), "COUNT DID hit", "consistency=local")
			if err == nil && n < missed {
				return fmt.Errorf("it has %d of %d events", n, missed)
			}
			return err
		})
		w.settle()
		within(t, "it had caught up", restarted, 5*time.Second)
	}
	w.check()
	w.wantNone(w.failed)
}

func TestFault03KillAll(t *testing.T) {
	sideBySide(t)
	w := startCluster(t, 3).newWorkload().startClients()
	for round := range scaled(20) {
		w.interrupt(w.nodes[round%3], func() {
			for _, i := range w.random.Perm(3) {
				w.nodes[i].kill()
				time.Sleep(time.Duration(w.random.IntN(100)) * time.Millisecond)
			}
		})
		order := w.random.Perm(3)
		start(w.nodes[order[0]], w.nodes[order[1]]) // any majority must have all that was acknowledged
		eventually(t, "a count", func() error { return w.count(t.Context(), w.nodes[order[0]]) })
		start(w.nodes[order[2]])
	}
	w.check()
}

func TestFault16PauseLeader(t *testing.T) {
	long(t)
	w := startCluster(t, 3).newWorkload().startClients()
	for round := range scaled(10) {
		victim := w.named(w.settle().Groups[w.random.IntN(17)].Leader)
		survivor := w.others(victim)[0]
		w.sendAll(victim, requestTimeout, w.allReads()) // opens the connections in which the reads will wait
		w.interrupt(survivor, func() { victim.Signal(syscall.SIGSTOP) })
		paused := time.Now()
		w.awaitWrites(survivor)
		within(t, "all groups took writes", paused, 6*time.Second)
		w.overwrite(survivor)
		if round%2 == 0 { // it wakes up before it hears of the new terms
			w.network.isolate(victim)
		}
		w.clients.Go(func() { w.sendAll(victim, requestTimeout, w.allReads()) })
		time.Sleep(200 * time.Millisecond)
		victim.Signal(syscall.SIGCONT)
		time.Sleep(300 * time.Millisecond)
		w.network.heal()
	}
	w.check()
}

func TestFault01CopyOutlivesALeader(t *testing.T) {
	long(t)
	sideBySide(t)
	const rows = 2_000_000
	w := startCluster(t, 3).newWorkload().startClients()
	file, text := filepath.Join(w.dir, "events.csv"), []byte("contact,time,n\n")
	for i := range rows {
		text = fmt.Appendf(text, "c%d,2026-01-01T00:00:00Z,%d\n", i%50_000, i)
	}
	must(t, os.WriteFile(file, text, 0o600))
	victim := w.catalogLeader()
	coordinator := w.others(victim)[0]
	coordinator.ask("CREATE EVENT loaded (n INT)")
	copied := make(chan error, 1)
	go func() {
		_, err := coordinator.run("query", "-c", "COPY loaded FROM '"+file+"'")
		copied <- err
	}()
	for len(copied) == 0 && coordinator.ask("COUNT DID loaded") == "0" {
		time.Sleep(10 * time.Millisecond)
	}
	if victim.kill(); len(copied) > 0 {
		t.Fatalf("the COPY ended before the kill: %v", <-copied)
	}
	must(t, <-copied)
	const totals = "SELECT count(*), sum(n) FROM loaded"
	if got, want := coordinator.ask(totals), fmt.Sprint(rows, ",", rows*(rows-1)/2); got != want {
		t.Errorf("count and sum are %s, want %s", got, want)
	}
	start(victim)
	w.check()
	w.checkReplicas(totals)
}
