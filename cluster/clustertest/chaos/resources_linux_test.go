package chaos

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"
)

// smallVolume mounts a volume in memory. leave fills it up to so many free bytes, and empty undoes that.
func smallVolume(t *testing.T) (dir string, leave func(bytes int64), empty func()) {
	dir = t.TempDir()
	if err := syscall.Mount("tmpfs", dir, "tmpfs", 0, "size=1500m"); err != nil {
		t.Skipf("SKIPPED: a small volume cannot be mounted here (it takes root): %v", err)
	}
	filler, err := os.Create(filepath.Join(dir, "filler"))
	t.Cleanup(func() { filler.Close(); must(t, syscall.Unmount(dir, syscall.MNT_DETACH)) })
	must(t, err)
	leave = func(bytes int64) {
		eventually(t, "the volume to be filled", func() error {
			var volume syscall.Statfs_t
			must(t, syscall.Statfs(dir, &volume))
			info, _ := filler.Stat()
			return syscall.Fallocate(int(filler.Fd()), 0, info.Size(), int64(volume.Bavail)*volume.Bsize-bytes)
		})
	}
	return dir, leave, func() { must(t, filler.Truncate(0)) }
}

func TestFault09FullDisk(t *testing.T) {
	long(t)
	sideBySide(t)
	volume, leave, empty := smallVolume(t)
	c := newCluster(t)
	small := c.add()
	small.data = filepath.Join(volume, "data")
	start(small)
	c.form(3)
	w := c.newWorkload().startClients()
	for _, role := range []string{"leader", "follower"} {
		if role == "follower" {
			w.demote(small)
		}
		leave(100 << 20)
		began := time.Now()
		small.awaitAlarm("the disk of " + small.name + " is almost full")
		for _, p := range w.nodes {
			w.awaitWrites(p)
			must(t, w.count(t.Context(), p))
		}
		within(t, "the disk of a "+role+" is full: all nodes wrote and read", began, 10*time.Second)
		empty()
		w.awaitWrites(small)
	}

	// Without a single free byte it can write no image when it stops. The others go on without it.
	small.serving.Store(false)
	leave(0)
	small.Signal(syscall.SIGTERM)
	<-small.Exited()
	w.awaitWrites(w.nodes[1])
	empty()
	start(small)
	w.check()
}

// keepFilling takes all room of a volume again and again, as another program's log does. stop gives it back.
func keepFilling(t *testing.T, volume string) (stop func()) {
	filler, err := os.Create(filepath.Join(volume, "log-of-another"))
	must(t, err)
	ctx, cancel := context.WithCancel(t.Context())
	var filling sync.WaitGroup
	filling.Go(func() {
		for block := make([]byte, 1<<20); ctx.Err() == nil; {
			if _, err := filler.Write(block); err != nil {
				time.Sleep(5 * time.Millisecond)
			}
		}
	})
	return func() {
		cancel()
		filling.Wait()
		must(t, errors.Join(filler.Truncate(0), filler.Close()))
	}
}

func TestFault09FillerKeepsWriting(t *testing.T) {
	long(t)
	for _, nodes := range []int{1, 3} {
		t.Run(fmt.Sprint(nodes), func(t *testing.T) {
			volume, _, _ := smallVolume(t)
			c := newCluster(t)
			c.dir = volume
			start(c.add())
			if nodes > 1 {
				c.form(nodes)
			}
			w := c.newWorkload().startClients()
			first, store := c.nodes[0], t.TempDir()
			w.createWideBase(1, 8)
			stop := keepFilling(t, volume)
			first.awaitAlarm("is almost full")
			for i := range 10 {
				// Each of these may be refused.
				_, _ = first.query(t.Context(), fmt.Sprintf("DELETE CONTACT 'c%d' NOW", i/2), "base=wide")
				_ = first.send(t.Context(), "wide/contacts", "", wideContacts(0, 8))
				if i%5 == 0 {
					_, _ = first.run("admin", "backup", "--to", store)
				}
				for _, p := range c.nodes {
					if !p.alive() {
						t.Fatalf("%s has ended: %v", p.name, p.Wait())
					}
					eventually(t, "a read through "+p.name, func() error { return w.count(t.Context(), p) })
				}
			}
			stop()
			w.check()
			// The first try can still get the answer of a follower whose last purge has failed.
			eventually(t, "an erasure", func() error {
				_, err := first.query(t.Context(), "DELETE CONTACT 'c9' NOW", "base=wide")
				return err
			})
			first.admin("backup", "--to", store)
		})
	}
}

// awaitAlarm waits until the node's status has an alarm.
func (p *process) awaitAlarm(text string) {
	eventually(p.t, "the alarm "+text, func() error {
		if alarms := fmt.Sprint(p.status().Alarms); !strings.Contains(alarms, text) {
			return errors.New(alarms)
		}
		return nil
	})
}

// wideContacts returns 10,000 contacts with a text each that does not repeat.
func wideContacts(part, width int) string {
	rows := []byte("id,text,other\n")
	for i := part * 10_000; i < (part+1)*10_000; i++ {
		rows = fmt.Appendf(rows, "c%d,x%0*x,x%d\n", i, width, uint32(i)*2654435761, i)
	}
	return string(rows)
}

func (c *cluster) createWideBase(parts, width int) {
	c.nodes[0].ask("CREATE BASE wide")
	for part := range parts {
		must(c.t, c.nodes[0].send(c.t.Context(), "wide/contacts", "", wideContacts(part, width)))
	}
}

// The limit is given by --memory and judged by the peak of resident memory, which needs no right to make a control group.
func TestFault30MemoryLimit(t *testing.T) {
	long(t)
	const limit = 1024    // MiB
	const statements = 14 // few enough for none to be shed
	c := newCluster(t)
	small := c.add()
	small.flags = append(small.flags, "--memory", fmt.Sprint(limit))
	start(small)
	c.form(3)
	w := c.newWorkload().startClients()
	wantWithinLimit := func() {
		t.Helper()
		if peak := small.mebibytes("VmHWM"); peak > limit {
			t.Fatalf("%s has used %d MiB of %d", small.name, peak, limit)
		}
	}
	w.createWideBase(20, 400)
	for _, coordinator := range w.nodes[:2] { // it merges the answer, then it only has a share
		var refused atomic.Int64
		var hogs sync.WaitGroup
		for range statements {
			hogs.Go(func() {
				_, err := coordinator.query(t.Context(), "SELECT text, count(*) FROM contacts GROUP BY text ORDER BY 2, 1 LIMIT 1", "base=wide")
				if hasStatus(err, http.StatusTooManyRequests) {
					if refused.Add(1) == 1 {
						t.Log(err)
					}
				} else if err != nil {
					t.Error(err)
				}
			})
		}
		hogs.Wait()
		t.Logf("through %s, %d statements were refused; the peak is %d MiB", coordinator.name, refused.Load(), small.mebibytes("VmHWM"))
		if wantWithinLimit(); refused.Load() == statements {
			t.Error("no statement was answered, although each fits by itself")
		}
		w.awaitWrites(coordinator)
	}

	// The small node withdraws, and the others take more than it has room for.
	for part, last := 20, 0; last == 0 || part < last; part++ {
		must(t, w.nodes[1].send(t.Context(), "wide/contacts", "", wideContacts(part, 1000)))
		if wantWithinLimit(); last == 0 && small.status().Nodes[0].Short != "" {
			last = part + 30
		}
	}
	t.Logf("the cluster has %s contacts; the peak is %d MiB", small.ask("COUNT", "base=wide"), small.mebibytes("VmHWM"))
	small.ask("DROP BASE wide")
	w.check()
}

// closedLoop returns how many requests a second succeed for clients that each wait for their answer.
func closedLoop(t *testing.T, nodes []*process, clients int, duration time.Duration, send request) float64 {
	var answered atomic.Int64
	var all sync.WaitGroup
	began := time.Now()
	for i := range clients {
		all.Go(func() {
			for time.Since(began) < duration {
				switch err := send(t.Context(), nodes[i%len(nodes)]); {
				case err == nil:
					answered.Add(1)
				case !hasStatus(err, http.StatusTooManyRequests):
					t.Error(err)
					return
				}
			}
		})
	}
	all.Wait()
	return float64(answered.Load()) / time.Since(began).Seconds()
}

// openLoop sends requests at a rate, whatever becomes of them. It returns how many a second were answered in time once
// the queues were full, how many got 429, how many 503, and how many neither.
func openLoop(t *testing.T, nodes []*process, rate float64, duration time.Duration, send request) (goodput float64, shed, unavailable, unknown int64) {
	const patience = 5 * time.Second
	var answered, refused, turnedAway, unanswered atomic.Int64
	var all sync.WaitGroup
	began := time.Now()
	for i := 0; time.Since(began) < patience+duration; i++ {
		time.Sleep(time.Until(began.Add(time.Duration(float64(i) / rate * float64(time.Second)))))
		all.Go(func() {
			ctx, cancel := context.WithTimeout(t.Context(), patience)
			defer cancel()
			if err := send(ctx, nodes[i%len(nodes)]); err == nil && time.Since(began) > patience {
				answered.Add(1)
			} else if hasStatus(err, http.StatusTooManyRequests) {
				refused.Add(1)
			} else if hasStatus(err, http.StatusServiceUnavailable) {
				turnedAway.Add(1)
			} else if err != nil {
				unanswered.Add(1)
			}
		})
	}
	goodput = float64(answered.Load()) / duration.Seconds()
	all.Wait()
	return goodput, refused.Load(), turnedAway.Load(), unanswered.Load()
}

// flood is more requests than a cluster can answer.
type flood struct {
	send  request
	times float64 // the peak
	share float64 // of the peak that must be left
	// fillsConnections says that its sender reaches the limit of connections before a request has waited long enough for a 429.
	fillsConnections bool
}

func queryOfWide(statement string) request {
	return func(ctx context.Context, p *process) error {
		_, err := p.query(ctx, statement, "base=wide")
		return err
	}
}

// Sending and refusing cost a good part of such an answer.
var floodOfContacts = flood{send: queryOfWide("SHOW CONTACT 'c1'"), times: 3, share: 0.4}

func TestFault31Overload(t *testing.T) {
	long(t)
	rows := wideContacts(0, 8)
	contacts := floodOfContacts
	contacts.fillsConnections = true
	sendFloods(t, map[string]flood{
		"counts":   {send: queryOfWide("COUNT text < other"), times: 10, share: 0.7},
		"batches":  {send: func(ctx context.Context, p *process) error { return p.send(ctx, "wide/contacts", "", rows) }, times: 10, share: 0.7},
		"exports":  {send: queryOfWide("SELECT * FROM contacts"), times: 10}, // more of them run than have a place, so they only must not cost a leader
		"contacts": contacts,
	})
}

func TestFault31OverloadWithMoreConnections(t *testing.T) {
	long(t)
	sendFloods(t, map[string]flood{"contacts": floodOfContacts}, "--max-connections", "8192")
}

// sendFloods sends one flood after the other to three nodes with some flags.
func sendFloods(t *testing.T, floods map[string]flood, flags ...string) {
	c := newCluster(t, append(flags, "--cache", "0", "--slow", "0")...)
	c.direct = true
	start(c.add())
	c.form(3)
	w := c.newWorkload()
	w.createWideBase(10, 8)
	sender := &http.Client{Transport: new(floodTransport)}
	for _, p := range w.nodes {
		p.client = sender
	}
	for name, load := range floods {
		before := w.settle()
		w.startClients()
		peak := closedLoop(t, w.nodes, 12, 4*time.Second, load.send)
		goodput, shed, unavailable, unknown := openLoop(t, w.nodes, load.times*peak, max(5*time.Second, scaled(15*time.Second)), load.send)
		w.stopClients()
		sender.CloseIdleConnections()
		elections := mostElections(before, w.settle())
		t.Logf("%s: %.0f a second at the peak, %.0f under %.0f times as many; %d got 429, %d got 503, %d unanswered, %d elections",
			name, peak, goodput, load.times, shed, unavailable, unknown, elections)
		if name == "batches" && unavailable+unknown > 0 {
			t.Error("want no batch with an unknown outcome")
		}
		isRefused := shed > 0 || load.fillsConnections && unavailable > 0
		if goodput*slack(time.Second).Seconds() < load.share*peak || !isRefused && load.share > 0 || elections > 0 {
			t.Errorf("want %.0f %% of the peak, refusals for the rest, and no election", 100*load.share)
		}
	}
	w.check()
}
