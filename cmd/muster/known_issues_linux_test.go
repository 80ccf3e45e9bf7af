package main

import (
	"crypto/sha512"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/musterdb/muster/cluster/clustertest/fixture"
	"github.com/musterdb/muster/cluster/clustertest/served"
)

// These are the open faults that need a large base or a full volume.

// measuredServer is a process whose memory a test reads.
type measuredServer struct {
	*shopBase
	process *served.Process
	limit   int // --memory, in MiB
}

func startMeasured(t *testing.T, limit int) *measuredServer {
	s := &measuredServer{shopBase: &shopBase{t: t, dir: t.TempDir()}, limit: limit}
	s.start("data")
	return s
}

func (s *measuredServer) start(folder string) {
	s.process = serveWith(s.t, "--data", filepath.Join(s.dir, folder), "--memory", fmt.Sprint(s.limit))
	s.url = s.process.URL
}

func (s *measuredServer) stop() {
	if err := errors.Join(s.process.Signal(syscall.SIGTERM), s.process.Wait()); err != nil {
		s.t.Fatal(err)
	}
}

func (s *measuredServer) numberAfter(label string, text []byte) (value float64) {
	_, rest, _ := strings.Cut(string(text), "\n"+label)
	if _, err := fmt.Sscan(rest, &value); err != nil {
		s.t.Fatal(label, err)
	}
	return value
}

func (s *measuredServer) metricInMiB(name string) int {
	response, err := http.Get(s.url + "/metrics")
	if err != nil {
		s.t.Fatal(err)
	}
	defer response.Body.Close()
	text, _ := io.ReadAll(response.Body)
	return int(s.numberAfter(name+" ", text)) >> 20
}

// peakInMiB leaves out the pages of the program's file, which the system can drop.
func (s *measuredServer) peakInMiB() int {
	status, _ := os.ReadFile(fmt.Sprintf("/proc/%d/status", s.process.PID()))
	return int(s.numberAfter("VmHWM:", status)-s.numberAfter("RssFile:", status)-s.numberAfter("RssShmem:", status)) >> 10
}

// post sends a batch of CSV. It repeats one that is refused, since garbage alone can cause that.
func (s *measuredServer) post(path, rows string) {
	fixture.Await(s.t, "the server takes a batch for "+path, func() bool {
		response, err := http.Post(s.url+"/v1/bases/"+path, "text/csv", strings.NewReader(rows))
		if err != nil {
			s.t.Fatal(err)
		}
		response.Body.Close()
		return response.StatusCode == http.StatusOK
	})
}

// addNotes stores contacts that each have a unique text of 2 KiB.
func (s *measuredServer) addNotes(contacts int) {
	const batchRows = 100
	for first := 0; first < contacts; first += batchRows {
		rows := []byte("id,note")
		for i := first; i < min(first+batchRows, contacts); i++ {
			rows = fmt.Appendf(rows, "\nc%d,", i)
			for part := range 16 {
				rows = fmt.Appendf(rows, "%x", sha512.Sum512(fmt.Append(nil, i, part)))
			}
		}
		s.post("shop/contacts", string(rows))
	}
}

// failureOf runs a command, and returns "" if it succeeds. A failure that gives the known reason is shortened to that.
func failureOf(t *testing.T, knownReason string, args ...string) string {
	var said strings.Builder
	code := run(t.Context(), args, streams{out: &said, err: &said})
	switch {
	case code == exitOK:
		return ""
	case strings.Contains(said.String(), knownReason):
		return knownReason
	}
	return said.String()
}

func TestKnownIssueDroppedBasesKeepMemory(t *testing.T) {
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
	before := outsideHeap()
	s.run(exitOK, "DROP BASE second; DROP BASE fourth")
	time.Sleep(20 * time.Second) // shards are freed in the background
	freedByDrop := before - outsideHeap()
	s.stop()
	s.start("data")
	freedByRestart := before - outsideHeap()
	t.Logf("the drop frees %d MiB, and a restart %d", freedByDrop, freedByRestart)
	if freedByRestart < 20 {
		t.Fatal("even a restart frees little")
	}
	isMostlyFreed := freedByDrop > freedByRestart/2
	fixture.KnownIssue(t, isMostlyFreed, true, false)
}

func TestKnownIssueRollbackDoesNotFit(t *testing.T) {
	if testing.Short() {
		t.Skip("SKIPPED: -short: loads 200 MiB")
	}
	s := startMeasured(t, 400)
	s.run(exitOK, "CREATE BASE shop")
	s.addNotes(64_000)
	store := filepath.Join(s.dir, "store")
	muster(t, exitOK, "admin", "backup", "--url", s.url, "--to", store)
	said := muster(t, exitFailed, "admin", "backup", "restore", "--url", s.url, "--from", store, "--base", "shop", "--replace")
	mustSay(t, said, "memory")
	namesOfflineRestore := strings.Contains(said, "--data")
	fixture.KnownIssue(t, namesOfflineRestore, true, false)

	s.stop()
	muster(t, exitOK, "admin", "backup", "restore", "--from", store, "--data", filepath.Join(s.dir, "restored"))
	s.start("restored")
	s.is("COUNT", "64000")
}

func TestKnownIssueStartExceedsMemory(t *testing.T) {
	if testing.Short() {
		t.Skip("SKIPPED: -short: loads 200 MiB")
	}
	s := startMeasured(t, 400)
	s.run(exitOK, "CREATE BASE shop")
	s.addNotes(66_000)
	running := s.peakInMiB()
	s.stop()
	s.start("data")
	s.is("COUNT", "66000")
	starting := s.peakInMiB()
	t.Logf("the peak is %d MiB while it runs, and %d while it starts", running, starting)
	fits := starting <= s.limit
	fixture.KnownIssue(t, fits, true, false)
}
