package chaos

import (
	"fmt"
	"testing"
	"time"
)

func TestFault12LeaderInMinority(t *testing.T) {
	w := startCluster(t, 3).newWorkload().startClients()
	for range scaled(3) {
		victim := w.catalogLeader()
		survivor := w.others(victim)[0]
		w.interrupt(survivor, func() { w.network.isolate(victim) })
		cut := time.Now()
		wantNoAnswer := func() {
			if n := w.sendAll(victim, 300*time.Millisecond, append(w.allReads(), w.unkeyedBatch, w.writeRegister(0))); n > 0 {
				t.Errorf("%s answered %d requests without a majority", victim.name, n)
			}
		}
		wantNoAnswer() // while it still takes itself for a leader
		eventually(t, "the leader to step down", func() error {
			if led := groupsLedBy(victim.status(), victim); len(led) > 0 {
				return fmt.Errorf("it leads %v", led)
			}
			return nil
		})
		within(t, "it had stepped down", cut, 2*time.Second)
		w.awaitWrites(survivor)
		within(t, "all groups took writes", cut, 6*time.Second)
		w.overwrite(survivor)
		wantNoAnswer()
		victim.ask("COUNT", "consistency=local")
		w.network.heal()
	}
	w.check()
}

func TestFault13OneWayCut(t *testing.T) {
	long(t)
	sideBySide(t)
	w := startCluster(t, 3).newWorkload().startClients()
	for _, cut := range []struct {
		name  string
		holds func(victim, from, to, dialler *process) bool
	}{
		{"sends nothing", func(v, from, _, _ *process) bool { return from == v }},
		{"receives nothing", func(v, _, to, _ *process) bool { return to == v }},
		{"cannot dial", func(v, _, _, dialler *process) bool { return dialler == v }},
		{"cannot be dialled", func(v, from, to, dialler *process) bool { return dialler != v && (from == v || to == v) }},
	} {
		victim := w.catalogLeader()
		majority := w.others(victim)
		w.interrupt(majority[0], func() {
			w.network.set(faults{holds: func(from, to, dialler *process) bool { return cut.holds(victim, from, to, dialler) }})
		})
		began := time.Now()
		for _, p := range majority {
			w.awaitWrites(p)
			eventually(t, "a count", func() error { return w.count(t.Context(), p) })
		}
		within(t, "a leader "+cut.name+": the others wrote and read", began, 10*time.Second)
		w.overwrite(majority[0])
		w.sendAll(victim, time.Second, w.allReads())
		w.network.heal()
	}
	w.check()
}

func TestFault14Bridge(t *testing.T) {
	long(t)
	sideBySide(t)
	w := startCluster(t, 3).newWorkload().startClients()
	bridge := w.others(w.catalogLeader())[0]
	before := w.settle()
	w.network.set(faults{holds: func(from, to, _ *process) bool { return from != bridge && to != bridge }})
	began := time.Now()
	bridge.ask("CREATE ATTRIBUTE added_in_the_cut INT")
	for _, p := range w.nodes {
		w.awaitWrites(p)
	}
	within(t, "a link is cut and the schema changed: all nodes wrote", began, 10*time.Second)
	w.keepWriting(bridge, max(10*time.Second, scaled(time.Minute)), 5*time.Second)
	if n := mostElections(before, bridge.status()); n > 3 {
		t.Errorf("a group had %d elections", n)
	}
	w.check()
}

// keepWriting writes to all groups for a while. No write may take longer than a bound.
func (w *workload) keepWriting(through *process, duration, bound time.Duration) {
	w.t.Helper()
	var longest time.Duration
	for end := time.Now().Add(duration); time.Now().Before(end); time.Sleep(500 * time.Millisecond) {
		began := time.Now()
		w.awaitWrites(through)
		longest = max(longest, time.Since(began))
	}
	within(w.t, "the slowest write ended", time.Now().Add(-longest), bound)
}

// TLS lets no duplicate of bytes through. Commands come twice when a reset swallows their answer.
func TestFault15BadNetwork(t *testing.T) {
	long(t)
	sideBySide(t)
	w := startCluster(t, 3).newWorkload().startClients()
	w.network.set(faults{delay: 75 * time.Millisecond, jitter: 50 * time.Millisecond}) // 200 ms there and back
	for period := range scaled(12) {
		before := w.acknowledgedRows.Load()
		for range slack(5*time.Second) / time.Second {
			w.network.damage(w.random, 0.05, 0.005)
			time.Sleep(time.Second)
		}
		if w.acknowledgedRows.Load() == before {
			t.Errorf("no batch was acknowledged in period %d", period)
		}
	}
	w.check()
}
