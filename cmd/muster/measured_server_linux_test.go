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

	"github.com/musterdb/muster/cluster/clustertest/fixture"
	"github.com/musterdb/muster/cluster/clustertest/served"
)

// measuredServer is a process whose memory a test reads.
type measuredServer struct {
	*shopBase
	process *served.Process
	limit   int // --memory, in MiB
	flags   []string
}

func startMeasured(t *testing.T, limit int, flags ...string) *measuredServer {
	s := &measuredServer{shopBase: &shopBase{t: t, dir: t.TempDir()}, limit: limit, flags: flags}
	s.start("data")
	return s
}

func (s *measuredServer) start(folder string) {
	s.process = serveWith(s.t, append(s.flags, "--data", filepath.Join(s.dir, folder), "--memory", fmt.Sprint(s.limit))...)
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
