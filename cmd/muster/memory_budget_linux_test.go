package main

import (
	"crypto/sha512"
	"fmt"
	"net"
	"path/filepath"
	"strings"
	"testing"

	"github.com/musterdb/muster/cluster/clustertest/fixture"
)

// All work keeps to --memory: no process of these tests may ever have had more, as under the limit of a container.

func (s *measuredServer) dataInMiB() int {
	return int(s.numberAfter(`shop,total,"",`, []byte(s.run(exitOK, "SHOW STORAGE")))) >> 20
}

func (s *measuredServer) mustHaveFitted(work string) {
	s.t.Helper()
	peak := s.peakInMiB()
	s.t.Logf("%s: %d of %d MiB", work, peak, s.limit)
	if peak > s.limit {
		s.t.Errorf("%s has exceeded the limit", work)
	}
}

func (s *measuredServer) killAndStart() {
	s.process.Kill()
	s.start("data")
	s.mustHaveFitted("a start")
}

func TestDroppedBasesFreeMemory(t *testing.T) {
	if testing.Short() {
		t.Skip("SKIPPED: -short: loads four bases")
	}
	s := startMeasured(t, 400)
	bases := []string{"shop", "second", "third", "fourth"}
	for _, base := range bases {
		s.run(exitOK, "CREATE BASE "+base)
	}
	// The bases grow side by side, so they share the regions of the allocator.
	for batch := range 70 {
		rows := []byte("contact,time,url")
		for i := range 2000 {
			rows = fmt.Appendf(rows, "\nc%d,2026-01-05,https://shop.example/%x", batch*100+i/20, sha512.Sum512(fmt.Append(nil, batch, i)))
		}
		for _, base := range bases {
			s.post(base+"/events/visit", string(rows))
		}
	}
	// Garbage comes and goes, so Go's heap is subtracted. Not all of that is resident, so only differences have a meaning.
	outsideHeap := func() int {
		return s.metricInMiB("muster_memory_used_bytes") - s.metricInMiB("go_memstats_heap_sys_bytes") + s.metricInMiB("go_memstats_heap_released_bytes")
	}
	before, dropped := outsideHeap(), 2*s.dataInMiB()
	s.run(exitOK, "DROP BASE second; DROP BASE fourth")
	fixture.Await(t, "most of their memory is free", func() bool { return before-outsideHeap() > dropped*2/3 })
}

func TestRestoreSaysFirstWhetherItFits(t *testing.T) {
	if testing.Short() {
		t.Skip("SKIPPED: -short: loads 200 MiB")
	}
	s := startMeasured(t, 400)
	s.run(exitOK, "CREATE BASE shop")
	s.addNotes(66_000)
	store := filepath.Join(s.dir, "store")
	muster(t, exitOK, "admin", "backup", "--url", s.url, "--to", store)
	s.stop()
	s.start("data")
	rollBack := []string{"admin", "backup", "restore", "--url", s.url, "--from", store, "--base", "shop", "--replace"}
	mustSay(t, muster(t, exitFailed, rollBack...), "MiB left for it", "--data")
	s.run(exitOK, "DROP BASE shop")
	muster(t, exitOK, rollBack...)
	s.mustHaveFitted("a start and a restore")
	s.killAndStart()
	s.is("COUNT", "66000")
}

// One shard has all the data, so nothing may hold a shard, a column or a chunk twice.
func TestOneLargeShardKeepsToMemory(t *testing.T) {
	if testing.Short() {
		t.Skip("SKIPPED: -short: copies 150 MiB between three processes")
	}
	certs := filepath.Join(t.TempDir(), "certs")
	muster(t, exitOK, "admin", "certs", "--dir", certs)
	member := func(name string, flags ...string) (_ *measuredServer, peer string) {
		free, err := net.Listen("tcp", "127.0.0.1:0")
		if err != nil {
			t.Fatal(err)
		}
		peer = free.Addr().String()
		free.Close()
		return startMeasured(t, 256, append(flags, "--name", name, "--certs", certs, "--peer", peer)...), peer
	}
	a, peer := member("a")
	a.run(exitOK, "CREATE BASE shop WITH (spread = 1)")
	a.addNotes(72_000)
	mustSay(t, a.run(exitFailed, "ALTER ATTRIBUTE note TYPE SET ON ERROR NULL"), "nothing was changed", "--memory")
	muster(t, exitOK, "admin", "backup", "--url", a.url, "--to", filepath.Join(a.dir, "store"))
	a.mustHaveFitted("a load and a backup")
	a.killAndStart()

	settle := func() { muster(t, exitOK, "admin", "status", "--url", a.url, "--wait", "--timeout", "3m") }
	muster(t, exitOK, "admin", "init", "--url", a.url)
	b, _ := member("b", "--join", peer)
	c, _ := member("c", "--join", peer)
	settle()
	c.mustHaveFitted("a new replica")

	// An erasure cuts the log, so the node that has missed it gets an image in place of its shard.
	c.stop()
	mustSay(t, a.run(exitFailed, "DELETE CONTACT 'c1' NOW"), "deleted")
	c.start("data")
	settle()
	fixture.Await(t, "c gets an image", func() bool { return strings.Contains(c.process.Log(), `"snapshot received","group":"d00"`) })
	for _, s := range []*measuredServer{a, b, c} {
		s.is("COUNT", "71999")
		s.mustHaveFitted("copying a replica")
	}
}

func TestStartDoesNotLoadADroppedBase(t *testing.T) {
	if testing.Short() {
		t.Skip("SKIPPED: -short: loads 100 MiB twice")
	}
	s := startMeasured(t, 200)
	s.run(exitOK, "CREATE BASE shop WITH (spread = 1); CREATE BASE next WITH (spread = 1)")
	s.addNotes(48_000)
	s.run(exitOK, "DROP BASE shop; RENAME BASE next TO shop")
	fixture.Await(t, "the drop is in an image", func() bool { return strings.Contains(s.process.Log(), `"snapshot written","group":"d00"`) })
	s.addNotes(48_000)
	s.killAndStart()
	s.is("COUNT", "48000")
}
