package replica

import (
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/musterdb/muster/cluster/replica/command"
)

// journal is a state machine that remembers every payload in order. Kind 2
// refuses, kind 3 panics.
type journal struct {
	changed      map[int]uint64 // by run
	encoded      atomic.Int64   // parts
	firstVersion uint64         // unless it is 0, parts have a Version instead of Changed

	mu          sync.Mutex
	entries     []string
	applies     int
	versions    []uint64      // of the cluster, for each entry applied
	healed      bool          // kind 3 is refused instead
	wait        chan struct{} // if set, images wait for it before writing
	onRestore   func()        // if set, it is called in the middle of Restore
	hashCost    time.Duration
	stateHashes int
}

const (
	kindAdd    = 1
	kindRefuse = 2
	kindPanic  = 3
)

var errRefused = errors.New("refused")

func (j *journal) Apply(index uint64, cmd *command.Command) any {
	j.mu.Lock()
	defer j.mu.Unlock()
	switch cmd.Kind {
	case kindRefuse:
		return errRefused
	case kindPanic:
		if j.healed {
			return errRefused
		}
		panic("kind 3")
	}
	j.applies++
	if j.changed == nil {
		j.changed = map[int]uint64{}
	}
	j.changed[len(j.entries)/journalRun] = index
	j.versions = append(j.versions, cmd.Cluster)
	j.entries = append(j.entries, string(cmd.Payload))
	return len(j.entries)
}

func (j *journal) Snapshot() (Image, error) {
	j.mu.Lock()
	defer j.mu.Unlock()
	return &journalImage{j.entries[:len(j.entries):len(j.entries)], j.wait, maps.Clone(j.changed), &j.encoded, j.firstVersion}, nil
}

type journalImage struct {
	entries []string
	wait    chan struct{}
	changed map[int]uint64
	encoded *atomic.Int64

	firstVersion uint64
}

// journalRun is how many entries make a run. Of the first six runs, all but the third are parts.
const journalRun = 4

func (i *journalImage) Release() {}
func (i *journalImage) WriteTo(w io.Writer) (n int64, err error) {
	if i.wait != nil {
		<-i.wait
	}
	out := &CountingWriter{To: w}
	for run, entries := range slices.Collect(slices.Chunk(i.entries, journalRun)) {
		if run == 2 || run >= 6 {
			err = writeEntries(out, entries)
		} else {
			part := Part{Name: fmt.Sprint("run-", run), Changed: i.changed[run]}
			if i.firstVersion != 0 {
				part = Part{Name: part.Name, Version: i.firstVersion + part.Changed}
			}
			err = WritePart(out, part, func(w io.Writer) error {
				i.encoded.Add(1)
				return writeEntries(w, entries)
			})
		}
		if err != nil {
			break
		}
	}
	return out.Written, err
}

func writeEntries(w io.Writer, entries []string) error {
	for _, e := range entries {
		if _, err := w.Write(append(binary.LittleEndian.AppendUint32(nil, uint32(len(e))), e...)); err != nil {
			return err
		}
	}
	return nil
}

func (j *journal) Restore(r io.Reader) error {
	if j.onRestore != nil {
		j.onRestore()
	}
	var entries []string
	for {
		var head [4]byte
		if _, err := io.ReadFull(r, head[:]); err == io.EOF {
			break
		} else if err != nil {
			return err
		}
		b := make([]byte, binary.LittleEndian.Uint32(head[:]))
		if _, err := io.ReadFull(r, b); err != nil {
			return err
		}
		entries = append(entries, string(b))
	}
	j.mu.Lock()
	defer j.mu.Unlock()
	j.entries = entries
	j.changed = nil
	return nil
}

func (j *journal) list() []string {
	j.mu.Lock()
	defer j.mu.Unlock()
	return j.entries[:len(j.entries):len(j.entries)]
}

// start opens a group over a fresh journal; it is closed at the end.
func start(t testing.TB, cfg Config) (*Group, *journal) {
	t.Helper()
	g, j, err := try(t, cfg)
	if err != nil {
		t.Fatal(err)
	}
	return g, j
}

func try(t testing.TB, cfg Config) (*Group, *journal, error) {
	t.Helper()
	j, _ := cfg.StateMachine.(*journal)
	if j == nil {
		j = new(journal)
		cfg.StateMachine = j
	}
	if cfg.Name == "" {
		cfg.Name = "t"
	}
	g, err := Open(cfg)
	if err == nil {
		t.Cleanup(func() { g.Close() })
		err = g.AwaitLead(t.Context())
	}
	return g, j, err
}

func add(t testing.TB, g *Group, payload string) Result {
	t.Helper()
	res, err := g.Propose(t.Context(), Proposal{Kind: kindAdd, Payload: []byte(payload)})
	if err != nil || res.Err != nil {
		t.Fatalf("propose %.20q: %v, %v", payload, err, res.Err)
	}
	return res
}

func addN(t testing.TB, g *Group, from, n int) {
	t.Helper()
	for i := range n {
		add(t, g, fmt.Sprint("entry ", from+i))
	}
}

func wantN(t testing.TB, j *journal, n int) {
	t.Helper()
	got := j.list()
	if len(got) != n {
		t.Fatalf("%d entries, want %d", len(got), n)
	}
	for i, e := range got {
		if want := fmt.Sprint("entry ", i); e != want {
			t.Fatalf("entry %d is %.20q, want %q", i, e, want)
		}
	}
}

// copyDir copies a group's directory as a crash would leave it.
func copyDir(t testing.TB, from string) string {
	t.Helper()
	to := filepath.Join(t.TempDir(), "copy")
	if err := os.CopyFS(to, os.DirFS(from)); err != nil {
		t.Fatal(err)
	}
	return to
}

func closeGroup(t testing.TB, g *Group) {
	t.Helper()
	if err := g.Close(); err != nil {
		t.Fatal(err)
	}
}

func snapshot(t testing.TB, g *Group) {
	t.Helper()
	if err := g.SnapshotNow(t.Context()); err != nil {
		t.Fatal(err)
	}
}

func TestRestart(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	g, j := start(t, Config{Dir: dir})
	addN(t, g, 0, 10)
	wantN(t, j, 10)
	closeGroup(t, g)

	g, j = start(t, Config{Dir: dir}) // from the log alone
	wantN(t, j, 10)
	addN(t, g, 10, 5)
	snapshot(t, g)
	addN(t, g, 15, 5)
	closeGroup(t, g)

	g, j = start(t, Config{Dir: dir}) // from image and log
	wantN(t, j, 20)
	if j.applies != 5 {
		t.Errorf("%d commands replayed, want the 5 behind the image", j.applies)
	}
	snapshot(t, g) // nothing applied by raft itself yet
	closeGroup(t, g)

	g, j = start(t, Config{Dir: dir})
	wantN(t, j, 20)
	if j.applies != 0 {
		t.Errorf("%d commands replayed, want 0", j.applies)
	}
	addN(t, g, 20, 1)
}

func TestCopyOfALiveDirectoryOpens(t *testing.T) {
	dir := t.TempDir()
	g, _ := start(t, Config{Dir: dir})
	addN(t, g, 0, 40)
	copied := copyDir(t, dir)
	addN(t, g, 40, 1)
	_, j := start(t, Config{Dir: copied})
	wantN(t, j, 40)
}

func TestEphemeral(t *testing.T) {
	g, j := start(t, Config{})
	addN(t, g, 0, 10)
	snapshot(t, g)
	addN(t, g, 10, 10)
	if err := g.CutLog(t.Context()); err != nil {
		t.Fatal(err)
	}
	addN(t, g, 20, 1)
	wantN(t, j, 21)
	if s := g.Stats(); s.ImageIndex == 0 || s.FirstLog <= s.ImageIndex {
		t.Errorf("log not cut: %+v", s)
	}
}

func TestResults(t *testing.T) {
	now := int64(1000)
	g, _ := start(t, Config{Clock: func() int64 { return now }})
	first := add(t, g, "entry 0")
	if first.Value != 1 || first.Stamp != 1000 || first.Index == 0 {
		t.Errorf("first result %+v", first)
	}
	now = 500 // the clock steps back, stamps do not
	second := add(t, g, "entry 1")
	if second.Stamp != 1000 || second.Index != first.Index+1 {
		t.Errorf("second result %+v", second)
	}
	res, err := g.Propose(t.Context(), Proposal{Kind: kindRefuse})
	if err != nil || !errors.Is(res.Err, errRefused) || res.Value != nil {
		t.Errorf("refusal: %+v, %v", res, err)
	}
	if g.Applied() != res.Index || g.CommitIndex() != res.Index || g.LastStamp() != 1000 {
		t.Errorf("applied %d, commit %d, stamp %d; want %d, %d, 1000", g.Applied(), g.CommitIndex(), g.LastStamp(), res.Index, res.Index)
	}
	if err := g.WaitApplied(t.Context(), g.CommitIndex()); err != nil {
		t.Error(err)
	}
	ctx, cancel := context.WithTimeout(t.Context(), time.Millisecond)
	defer cancel()
	if err := g.WaitApplied(ctx, g.CommitIndex()+1); !errors.Is(err, context.DeadlineExceeded) {
		t.Errorf("waiting for the future: %v", err)
	}
}

func TestLargePayloadIsRefused(t *testing.T) {
	g, j := start(t, Config{})
	if _, err := g.Propose(t.Context(), Proposal{Kind: kindAdd, Payload: make([]byte, command.MaxPayload+1)}); !errors.Is(err, command.ErrTooLarge) {
		t.Errorf("got %v", err)
	}
	add(t, g, string(make([]byte, command.MaxPayload)))
	if n := len(j.list()); n != 1 {
		t.Errorf("%d entries", n)
	}
}

func TestPipelineKeepsOrder(t *testing.T) {
	dir := t.TempDir()
	g, j := start(t, Config{Dir: dir})
	const n = 500
	futures := make([]*Future, n)
	for i := range futures {
		f, err := g.ProposeAsync(t.Context(), Proposal{Kind: kindAdd, Payload: fmt.Append(nil, "entry ", i)})
		if err != nil {
			t.Fatal(err)
		}
		futures[i] = f
	}
	for i, f := range futures {
		if res, err := f.Wait(t.Context()); err != nil || res.Value != i+1 {
			t.Fatalf("future %d: %+v, %v", i, res, err)
		}
	}
	wantN(t, j, n)
}

func TestClosedGroupRefuses(t *testing.T) {
	g, _ := start(t, Config{})
	closeGroup(t, g)
	if _, err := g.Propose(t.Context(), Proposal{Kind: kindAdd}); !errors.Is(err, ErrClosed) {
		t.Errorf("propose: %v", err)
	}
	if err := g.WaitApplied(t.Context(), 1<<40); !errors.Is(err, ErrClosed) {
		t.Errorf("wait: %v", err)
	}
}

func TestDirectoryInUse(t *testing.T) {
	dir := t.TempDir()
	start(t, Config{Dir: dir})
	if _, _, err := try(t, Config{Dir: dir}); !errors.Is(err, ErrInUse) {
		t.Errorf("got %v, want ErrInUse", err)
	}
}

func TestCutLogErases(t *testing.T) {
	dir := t.TempDir()
	g, _ := start(t, Config{Dir: dir})
	secret := "a secret that must go"
	add(t, g, secret)
	snapshot(t, g)
	add(t, g, "other")
	snapshot(t, g)
	g.fsm.sm.(*journal).mu.Lock()
	g.fsm.sm.(*journal).entries = []string{"entry 0"} // the state machine has erased it
	g.fsm.sm.(*journal).mu.Unlock()

	stop := make(chan struct{})
	var wg sync.WaitGroup
	wg.Go(func() { // writes go on
		for i := 0; ; i++ {
			select {
			case <-stop:
				return
			default:
				add(t, g, fmt.Sprint("entry ", i+1))
			}
		}
	})
	if grep(t, dir, secret) == 0 {
		t.Error("the secret is not on disk before the cut: the test tests nothing")
	}
	if err := g.CutLog(t.Context()); err != nil {
		t.Fatal(err)
	}
	if n := grep(t, dir, secret); n != 0 {
		t.Errorf("the secret is in %d files", n)
	}
	close(stop)
	wg.Wait()
	n := len(g.fsm.sm.(*journal).list())
	closeGroup(t, g)
	_, j := start(t, Config{Dir: dir})
	wantN(t, j, n)
}

// grep counts the files below dir that contain s.
func grep(t testing.TB, dir, s string) (n int) {
	t.Helper()
	err := filepath.WalkDir(dir, func(path string, d os.DirEntry, err error) error {
		if err != nil || d.IsDir() {
			return err
		}
		b, err := os.ReadFile(path)
		if bytes.Contains(b, []byte(s)) {
			n++
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return n
}

// TestListStopsAtARefusal proposes commands as one entry: they take effect in order up to the first that is refused,
// each of a producer once, and a restart finds the same.
func TestListStopsAtARefusal(t *testing.T) {
	dir := t.TempDir()
	g, j := start(t, Config{Dir: dir})
	from := func(seq uint64, kind uint8) Proposal {
		p := Proposal{Kind: kind, Payload: fmt.Append(nil, "entry ", seq)}
		p.Producer = command.Producer{ID: command.ProducerID{1}, Epoch: 1, Seq: seq}
		return p
	}
	res, err := g.ProposeList(t.Context(), []Proposal{from(0, kindAdd), from(1, kindAdd), from(2, kindRefuse), from(3, kindAdd)})
	if err != nil || len(res) != 3 || !errors.Is(res[2].Err, errRefused) {
		t.Fatalf("%+v %v", res, err)
	}
	wantN(t, j, 2)
	res, err = g.ProposeList(t.Context(), []Proposal{from(0, kindAdd), from(1, kindAdd), from(2, kindAdd), from(3, kindAdd)})
	if err != nil || len(res) != 4 || !res[0].Duplicate || !res[1].Duplicate || res[2].Duplicate || res[3].Duplicate {
		t.Fatalf("sent again: %+v %v", res, err)
	}
	wantN(t, j, 4)
	large := Proposal{Kind: kindAdd, Payload: make([]byte, command.MaxPayload/2)}
	if _, err := g.ProposeList(t.Context(), []Proposal{large, large}); !errors.Is(err, command.ErrTooLarge) {
		t.Errorf("a list that is too long: %v", err)
	}
	closeGroup(t, g)
	_, j = start(t, Config{Dir: dir})
	wantN(t, j, 4)
}

// joint is a journal that performs commands together.
type joint struct {
	journal
	calls int
}

func (j *joint) ApplyTogether(index uint64, cmds []command.Command) (results []any) {
	if cmds[len(cmds)-1].Kind == kindRefuse {
		return nil
	}
	j.calls++
	for i := range cmds {
		results = append(results, j.Apply(index, &cmds[i]))
	}
	return results
}

func TestListsMixProducersByTheVersion(t *testing.T) {
	j := &joint{}
	two := []Behaviour{{MaxProducers: 9, ProducerTTL: time.Hour}, {MaxProducers: 9, ProducerTTL: time.Hour, MixesProducers: true}}
	g, err := Open(Config{Name: "j", StateMachine: j, Behaviours: two})
	if err != nil {
		t.Fatal(err)
	}
	defer closeGroup(t, g)
	send := func(calls, entries int, producers ...byte) { // 0 is none
		t.Helper()
		var list []Proposal
		for _, id := range producers {
			p := Proposal{Kind: kindAdd, Payload: []byte{id}}
			if id != 0 {
				p.Producer = command.Producer{ID: command.ProducerID{id}, Epoch: 1, Seq: 1}
			}
			list = append(list, p)
		}
		if _, err := g.ProposeList(t.Context(), list); err != nil || j.calls != calls || len(j.entries) != entries {
			t.Errorf("%v: %d calls and %d entries, want %d and %d (%v)", producers, j.calls, len(j.entries), calls, entries, err)
		}
	}
	send(0, 2, 1, 2)
	send(0, 4, 0, 0)
	if err := g.Raise(t.Context(), 2); err != nil {
		t.Fatal(err)
	}
	send(1, 8, 3, 0, 4, 0)
	send(1, 10, 5, 6, 5) // the third repeats the first
}

// TestListTogether holds that a state machine gets the commands of a list at once if none of them took effect before, and
// else, or if it does not take them, one by one.
func TestListTogether(t *testing.T) {
	j := &joint{}
	g, err := Open(Config{Name: "j", StateMachine: j})
	if err != nil {
		t.Fatal(err)
	}
	defer closeGroup(t, g)
	send := func(calls, entries int, refused bool, kind uint8, seqs ...uint64) {
		t.Helper()
		var list []Proposal
		for i, seq := range seqs {
			p := Proposal{Kind: kindAdd, Payload: fmt.Append(nil, "entry ", seq), Producer: command.Producer{ID: command.ProducerID{1}, Epoch: 1, Seq: seq}}
			if i == len(seqs)-1 {
				p.Kind = kind
			}
			list = append(list, p)
		}
		res, err := g.ProposeList(t.Context(), list)
		if err != nil || len(res) != len(seqs) || (res[len(res)-1].Err != nil) != refused {
			t.Fatalf("%v: %+v %v", seqs, res, err)
		}
		if j.calls != calls || len(j.entries) != entries {
			t.Errorf("%v: %d calls and %d entries, want %d and %d", seqs, j.calls, len(j.entries), calls, entries)
		}
	}
	send(1, 2, false, kindAdd, 64, 65)
	send(1, 3, false, kindAdd, 65, 128)    // one of them is in
	send(2, 5, false, kindAdd, 192, 256)   // both are new
	send(2, 5, false, kindAdd, 192, 256)   // both are in
	send(2, 6, true, kindRefuse, 320, 384) // not taken together
	send(2, 8, false, kindAdd, 449, 448)   // not in order
	send(2, 8, false, kindAdd, 448, 449)   // in all the same
}
