package main

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/zeebo/xxh3"
)

// consumer is a process that appends transitions to a file as lines of JSON. The file is all that outlives a kill.
type consumer struct {
	t      *testing.T
	file   *os.File
	offset int64 // behind the last whole line that was read
	cmd    *exec.Cmd
	ended  chan struct{}
	stderr bytes.Buffer

	held     map[string]*heldMembers // by segment; a receiver's by trigger
	keys     map[string]bool
	repeats  int
	position string
}

type consumedLine struct {
	Segment, Contact, Transition, Key, Position string
	At                                          time.Time
}

// heldMembers is transitions added up.
type heldMembers struct {
	members map[string]bool
	count   int
	digest  uint64 // of the transitions, in any order
}

func newConsumer(t *testing.T) *consumer {
	file, err := os.OpenFile(filepath.Join(t.TempDir(), "lines"), os.O_CREATE|os.O_RDWR|os.O_APPEND, 0o600)
	if err != nil {
		t.Fatal(err)
	}
	c := &consumer{t: t, file: file, held: map[string]*heldMembers{}, keys: map[string]bool{}}
	t.Cleanup(func() { c.kill(); file.Close() })
	return c
}

func (c *consumer) start(cmd *exec.Cmd) {
	c.stderr.Reset()
	cmd.Stdout, cmd.Stderr = c.file, &c.stderr
	if err := cmd.Start(); err != nil {
		c.t.Fatal(err)
	}
	c.cmd, c.ended = cmd, make(chan struct{})
	go func() { cmd.Wait(); close(c.ended) }()
}

func (c *consumer) kill() {
	if c.cmd != nil {
		c.cmd.Process.Kill()
		<-c.ended
	}
}

// crash kills the process and drops a line that it wrote in part.
func (c *consumer) crash() {
	c.kill()
	c.read()
	if err := c.file.Truncate(c.offset); err != nil {
		c.t.Fatal(err)
	}
}

func (c *consumer) of(name string) *heldMembers {
	if c.held[name] == nil {
		c.held[name] = &heldMembers{members: map[string]bool{}}
	}
	return c.held[name]
}

// read adds up the new lines.
func (c *consumer) read() {
	text, err := io.ReadAll(io.NewSectionReader(c.file, c.offset, 1<<40))
	if err != nil {
		c.t.Fatal(err)
	}
	for line := range bytes.Lines(text[:bytes.LastIndexByte(text, '\n')+1]) {
		c.offset += int64(len(line))
		var l consumedLine
		if err := json.Unmarshal(line, &l); err != nil {
			c.t.Fatalf("%s: %v", line, err)
		}
		if l.Transition == "" { // a progress mark
			continue
		}
		if l.Key != "" && c.keys[l.Key] {
			c.repeats++
			continue
		}
		c.keys[l.Key], c.position = true, l.Position
		held, entered := c.of(l.Segment), l.Transition == "entered"
		if held.members[l.Contact] == entered {
			c.t.Fatalf("a transition is double, or one before it is missing: %s", line)
		}
		if held.members[l.Contact] = true; !entered {
			delete(held.members, l.Contact)
		}
		held.count++
		held.digest += xxh3.HashString(fmt.Sprint(l.Contact, entered, l.At.UnixMilli()))
	}
}

// watcherProcess is muster query with a WATCH of killedSegments.
type watcherProcess struct {
	*consumer
	url string
}

// startWatcher begins at a position, or FROM START without one.
func startWatcher(t *testing.T, url, position string) *watcherProcess {
	w := &watcherProcess{newConsumer(t), url}
	w.position = position
	w.restart()
	return w
}

func (w *watcherProcess) restart() {
	w.crash()
	path, err := binary()
	if err != nil {
		w.t.Fatal(err)
	}
	from := "START"
	if w.position != "" {
		from = "'" + w.position + "'"
	}
	statement := "WATCH SEGMENT " + strings.Join(slices.Sorted(maps.Keys(killedSegments)), ", ") + " FROM " + from
	w.start(exec.Command(path, "query", "--url", w.url, "--base", "shop", "--format", "ndjson", "-c", statement))
}

// follow reads on. A watcher outlives a restart of the server, but ends if its first request fails: then it is started again.
func (w *watcherProcess) follow() {
	select {
	case <-w.ended:
		w.t.Logf("a watcher has ended: %s", w.stderr.String())
		w.restart()
	default:
		w.read()
	}
}

// receiverProcess is this test binary as a webhook receiver. The test keeps the socket, so that nobody else can get its port.
type receiverProcess struct {
	*consumer
	host   string
	socket *os.File
}

const asReceiver = "MUSTER_TEST_RECEIVER"

func startReceiver(t *testing.T) *receiverProcess {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	socket, err := l.(*net.TCPListener).File()
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { socket.Close() })
	r := &receiverProcess{newConsumer(t), l.Addr().String(), socket}
	r.restart()
	return r
}

func (r *receiverProcess) restart() {
	r.crash()
	path, err := os.Executable()
	if err != nil {
		r.t.Fatal(err)
	}
	cmd := exec.Command(path, "-test.run=^TestKillLiving$", "-test.timeout=10m")
	cmd.Env, cmd.ExtraFiles = append(os.Environ(), asReceiver+"=1"), []*os.File{r.socket}
	r.start(cmd)
}

// serveAsReceiver is the receiver's process.
func serveAsReceiver() error {
	l, err := net.FileListener(os.NewFile(3, "socket"))
	if err != nil {
		return err
	}
	return http.Serve(l, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		var body struct {
			Data struct {
				Trigger     string
				Transitions []consumedLine
			}
		}
		if json.NewDecoder(r.Body).Decode(&body) != nil {
			w.WriteHeader(http.StatusBadRequest)
			return
		}
		for _, line := range body.Data.Transitions {
			line.Segment = body.Data.Trigger
			json.NewEncoder(os.Stdout).Encode(line)
		}
		time.Sleep(4 * time.Millisecond) // so that kills fall between handling and answering
	}))
}
