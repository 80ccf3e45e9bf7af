package feed

import (
	"bytes"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"math"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/musterdb/muster/engine/incremental/transition"
	"github.com/musterdb/muster/storage/schema"
)

const (
	busy schema.SegmentID = iota + 1
	quiet
	triggered // too busy for an equal share
	alsoBusy
)

// unevenContacts returns records in which the segments move at their rates.
func unevenContacts(rng *rand.Rand, n int) []transition.Contact {
	var deletes [2000]int
	out := make([]transition.Contact, n)
	for i := range out {
		row := rng.IntN(len(deletes))
		c := transition.Contact{Stamp: 1_790_000_000_000 + int64(i), Row: uint32(row), ID: fmt.Appendf(nil, "<c%d.%d>", row, deletes[row]), Cause: transition.Time, Epoch: uint32(row % 3 * 100)}
		if c.Deleted = rng.IntN(8) == 0; c.Deleted {
			deletes[row]++
		}
		for s, oneIn := range []int{busy: 2, quiet: n / 40, triggered: 6, alsoBusy: 2} {
			if oneIn > 0 && rng.IntN(oneIn) == 0 {
				c.Moves = append(c.Moves, transition.MoveOf(schema.SegmentID(s), !c.Deleted && rng.IntN(2) == 0))
				c.Due = append(c.Due, c.Stamp-int64(s))
			}
		}
		out[i] = c
	}
	return out
}

func ofSegment(all []moved, s schema.SegmentID, from uint64) []moved {
	return slices.DeleteFunc(slices.Clone(all), func(m moved) bool { return m.move.Segment() != s || m.number < from })
}

func thinning(cfg Config, state []byte) *Feed {
	f := must(Open(cfg, state))
	f.KeepBySegment()
	return f
}

func addInSteps(f *Feed, contacts []transition.Contact) {
	for some := range slices.Chunk(contacts, 400) {
		add(f, some)
	}
}

// checkSegments compares what a feed says that it keeps of each segment with what was added.
func checkSegments(t *testing.T, f *Feed, contacts []transition.Contact) {
	t.Helper()
	all := flatten(contacts)
	if first, since := f.First(quiet), f.CompleteSince(quiet); first != 0 || since != math.MinInt64 {
		t.Fatalf("the quiet segment is kept from %d, %d", first, since)
	}
	for s := busy; s <= alsoBusy; s++ {
		first := f.First(s)
		for _, from := range []uint64{first, (first + f.Next()) / 2, f.block(0).first} {
			r := must(f.Read(from, s))
			if got, err := drain(r); err != nil || !slices.Equal(ofSegment(got, s, 0), ofSegment(all, s, from)) || r.Hash() != f.Hash() {
				t.Fatalf("segment %d from %d: other transitions, another hash, or %v", s, from, err)
			}
			r.Close()
		}
		since := f.CompleteSince(s)
		r := must(f.ReadSince(since, s))
		want := slices.DeleteFunc(ofSegment(all, s, 0), func(m moved) bool { return m.stamp < since })
		if !slices.Equal(ofSegment(must(drain(r)), s, 0), want) {
			t.Fatalf("segment %d is not complete since %d", s, since)
		}
		if r.Close(); first > 0 {
			if _, err := f.Read(first-1, s); !errors.Is(err, ErrExpired) {
				t.Fatalf("segment %d before its first: %v", s, err)
			}
		}
	}
	checkRecords(t, f, contacts)
}

// checkRecords holds that records keep their causes and due instants, and that no record has lost its deletion.
func checkRecords(t *testing.T, f *Feed, contacts []transition.Contact) {
	t.Helper()
	undeleted := map[string]bool{}
	must(0, f.Visit(func(r *Record) bool {
		for i, m := range r.Moves {
			if r.Cause != transition.Time || r.Epoch != r.Row%3*100 || r.DueOf(i) != r.Stamp-int64(m.Segment()) {
				t.Fatalf("transition %d has lost its cause or due instant: %+v", r.Number, r)
			}
		}
		undeleted[string(r.ID)] = !r.Deleted
		return true
	}))
	for _, c := range contacts {
		if c.Deleted && undeleted[string(c.ID)] {
			t.Fatalf("%s is kept without its deletion", c.ID)
		}
	}
}

func storedBytes(dir string) (n int64) {
	for _, content := range filesIn(dir) {
		n += int64(len(content))
	}
	return n
}

func TestBusySegmentsPushOutOnlyThemselves(t *testing.T) {
	const keep = 64 << 10
	for _, dir := range []string{"", t.TempDir()} {
		contacts, unsent := unevenContacts(random(t), 15_000), Unsent{triggered: 0}
		f := thinning(Config{Dir: dir, Keep: keep, Unsent: func() (Unsent, bool) { return unsent, true }}, nil)
		slow, tooSlow := f.ReadNew(quiet), f.ReadNew(busy)
		addInSteps(f, contacts)
		checkSegments(t, f, contacts)
		if f.First(triggered) != 0 || f.First(busy) == 0 || f.Bytes() > 2*keep {
			t.Errorf("the trigger's segment is kept from %d and the busy one from %d, in %d bytes", f.First(triggered), f.First(busy), f.Bytes())
		}
		if got, err := drain(slow); err != nil || !slices.Equal(ofSegment(got, quiet, 0), ofSegment(flatten(contacts), quiet, 0)) {
			t.Errorf("a reader that has waited lacks quiet transitions, or %v", err)
		}
		if _, err := drain(tooSlow); !errors.Is(err, ErrExpired) {
			t.Errorf("a reader of the busy segment: %v", err)
		}
		if oldest, ok := f.Oldest(); !ok || oldest > ofSegment(flatten(contacts), triggered, 0)[0].stamp {
			t.Errorf("the oldest transition is of %d", oldest)
		}
		first := ofSegment(flatten(contacts), quiet, 0)[0]
		var stamps []int64
		must(0, f.RecordsOf(t.Context(), []byte(first.id), math.MinInt64, func(r *Record) { stamps = append(stamps, r.Stamp) }))
		if !slices.Contains(stamps, first.stamp) {
			t.Errorf("%s has records at %v, and none at %d", first.id, stamps, first.stamp)
		}

		unsent[triggered] = f.Next()
		f.Tidy()
		checkSegments(t, f, contacts)
		if f.First(triggered) == 0 || f.Bytes() > keep*9/8 || dir != "" && storedBytes(dir) > keep*9/8 {
			t.Errorf("after the trigger has caught up its segment is kept from %d, in %d bytes", f.First(triggered), f.Bytes())
		}
	}
}

func TestWhatIsKeptStaysBounded(t *testing.T) {
	if testing.Short() {
		t.Skip("it fills a feed many times")
	}
	const keep = 16 << 10
	contacts := unevenContacts(random(t), 30_000)
	for name, c := range map[string]struct {
		unsent Unsent
		known  bool
		most   int64
	}{
		"no trigger": {nil, true, keep * 5 / 4}, "a trigger": {Unsent{busy: 0}, true, keep * 5 / 2}, "not known": {nil, false, keep * 5},
	} {
		f := thinning(Config{Keep: keep, Unsent: func() (Unsent, bool) { return c.unsent, c.known }}, nil)
		if addInSteps(f, contacts); f.Bytes() > c.most || f.Bytes() < c.most/2 || f.First(busy) == 0 {
			t.Errorf("%s: %d bytes are kept, the busy segment from %d", name, f.Bytes(), f.First(busy))
		}
	}
}

func TestDeletionsAndDroppedSegmentsTakeNoShare(t *testing.T) {
	f := thinning(Config{Keep: 16 << 10}, nil)
	contacts := unevenContacts(random(t), 3000)
	addInSteps(f, contacts)
	for _, s := range []schema.SegmentID{busy, triggered, alsoBusy} {
		f.Forget(s)
	}
	for i := range 20_000 {
		add(f, []transition.Contact{{Stamp: 1_800_000_000_000, Row: uint32(5000 + i%3000), ID: []byte("nobody"), Deleted: true}})
	}
	if got := must(readFrom(f, 0)); !slices.Equal(ofSegment(got, quiet, 0), ofSegment(flatten(contacts), quiet, 0)) || f.Bytes() > 17<<10 {
		t.Errorf("%d bytes are kept, or not all of the quiet segment", f.Bytes())
	}
}

func writeFiles(dir string, files map[string]string) {
	for name, content := range files {
		must(0, os.WriteFile(filepath.Join(dir, name), []byte(content), fileMode))
	}
}

// TestThinnedFeedAfterCrashes opens the feed with one of the last two checkpoints, also before the replaced files were deleted.
func TestThinnedFeedAfterCrashes(t *testing.T) {
	const step = 500
	rng := random(t)
	var log strings.Builder
	contacts, cfg := unevenContacts(rng, 30*step), Config{Dir: t.TempDir(), Keep: 256 << 10 >> rng.IntN(4), Logger: slog.New(slog.NewTextHandler(&log, nil))}
	f := thinning(cfg, nil)
	states, applied := [2][]byte{f.Checkpoint().State(), f.Checkpoint().State()}, [2]int{}
	for i, crashes := 0, 0; i < len(contacts); {
		before := filesIn(cfg.Dir)
		add(f, contacts[i:i+step])
		i += step
		switch n := rng.IntN(8); {
		case n < 2:
			states, applied = [2][]byte{states[1], f.Checkpoint().State()}, [2]int{applied[1], i}
		case n < 5 && i > 12*step && crashes < 6:
			if crashes++; n == 2 {
				maps.Copy(before, filesIn(cfg.Dir))
				writeFiles(cfg.Dir, before)
			} else if n == 3 {
				states[1], applied[1] = states[0], applied[0]
			}
			f, i = thinning(cfg, states[1]), applied[1]
			checkSegments(t, f, contacts[:i])
		}
	}
	if checkSegments(t, f, contacts); len(f.thinned) == 0 || storedBytes(cfg.Dir) > cfg.Keep*5/4 || log.Len() > 0 {
		t.Errorf("%d bytes with %d thinned files; logged %q", storedBytes(cfg.Dir), len(f.thinned), log.String())
	}
}

// TestCopyWhileFilesAreThinned copies as a backup does: a checkpoint, later a listing, and later still the files.
func TestCopyWhileFilesAreThinned(t *testing.T) {
	if testing.Short() {
		t.Skip("it fills a feed many times")
	}
	contacts := unevenContacts(random(t), 12_000)
	for _, listedAt := range []int{4000, 4400, 8000} {
		cfg := Config{Dir: t.TempDir(), Keep: 32 << 10}
		f := thinning(cfg, nil)
		addInSteps(f, contacts[:4000])
		state := f.Checkpoint().State()
		addInSteps(f, contacts[4000:listedAt])
		files := f.Files()
		addInSteps(f, contacts[listedAt:])
		cfg.Dir = t.TempDir()
		for _, file := range files {
			writeFiles(cfg.Dir, map[string]string{file.Name: string(must(f.ReadFile(file)))})
		}
		checkSegments(t, thinning(cfg, state), contacts[:4000])
	}
}

func TestThinnedFilesInMemoryAreInTheState(t *testing.T) {
	contacts, cfg := unevenContacts(random(t), 8000), Config{Keep: 32 << 10}
	f := thinning(cfg, nil)
	addInSteps(f, contacts[:5000])
	for _, cfg.Dir = range []string{"", t.TempDir()} {
		copied := thinning(cfg, f.Checkpoint().State())
		addInSteps(copied, contacts[5000:])
		checkSegments(t, thinning(cfg, copied.Checkpoint().State()), contacts)
	}
}

func TestEraseFromThinnedFiles(t *testing.T) {
	if testing.Short() {
		t.Skip("it fills a feed many times")
	}
	for _, dir := range []string{"", t.TempDir()} {
		contacts, cfg := unevenContacts(random(t), 8000), Config{Dir: dir, Keep: 32 << 10}
		f := thinning(cfg, nil)
		addInSteps(f, contacts)
		open, want := must(f.Read(0, quiet)), ofSegment(flatten(contacts), quiet, 0)
		must(0, f.Erase(idHashes(contacts)))
		if !slices.Equal(ofSegment(must(drain(open)), quiet, 0), want) {
			t.Error("a reader that was open lacks ids")
		}
		state, erased := f.Checkpoint().State(), map[string]bool{}
		stored := slices.Clone(state)
		if dir != "" {
			stored = fmt.Append(stored, filesIn(dir))
		}
		for _, c := range contacts {
			if erased[string(c.ID)] = c.Deleted; c.Deleted && bytes.Contains(stored, c.ID) {
				t.Fatalf("%s is still stored", c.ID)
			}
		}
		for i := range want {
			if erased[want[i].id] {
				want[i].id = ""
			}
		}
		if got := must(readFrom(thinning(cfg, state), 0)); !slices.Equal(ofSegment(got, quiet, 0), want) {
			t.Error("erasing has changed more than ids")
		}
		if f.Clear(); f.First() != f.Next() || dir != "" && len(filesIn(dir)) > 0 {
			t.Error("a cleared feed keeps something")
		}
	}
}

func TestDamagedThinnedFileExpires(t *testing.T) {
	contacts := unevenContacts(random(t), 5000)
	for _, at := range []func(size int) int{func(int) int { return 100 }, func(size int) int { return size - 30 }} {
		var log strings.Builder
		cfg := Config{Dir: t.TempDir(), Keep: 32 << 10, Logger: slog.New(slog.NewTextHandler(&log, nil))}
		f := thinning(cfg, nil)
		addInSteps(f, contacts)
		path, whole := f.thinPath(f.thinned[0]), f.block(0).first
		stored := must(os.ReadFile(path))
		stored[at(len(stored))]++
		must(0, os.WriteFile(path, stored, fileMode))
		f = thinning(cfg, f.Checkpoint().State())
		if got, err := readFrom(f, 0); len(got) > 0 || !errors.Is(err, ErrExpired) || f.First(quiet) != whole || !strings.Contains(log.String(), path) {
			t.Errorf("%d transitions, %v; kept from %d, want %d; logged %q", len(got), err, f.First(quiet), whole, log.String())
		}
		checkKept(t, f, flatten(contacts))
	}
}

func TestThinningWaitsForTheDisk(t *testing.T) {
	obstacle := filepath.Join(t.TempDir(), "file")
	must(0, os.WriteFile(obstacle, nil, fileMode))
	contacts, f := unevenContacts(random(t), 4000), thinning(Config{Dir: filepath.Join(obstacle, "feed"), Keep: 64 << 10}, nil)
	if addInSteps(f, contacts[:3000]); f.retryAt == 0 || f.First(busy) != 0 {
		t.Fatalf("thinning has not failed, or transitions before %d are lost", f.First(busy))
	}
	must(0, os.Remove(obstacle))
	addInSteps(f, contacts[3000:])
	if f.Tidy(); f.Failing() || len(f.thinned) == 0 {
		t.Error("it has not gone on")
	}
	checkSegments(t, f, contacts)
}

// TestThinningBesideWriterAndReader has files that are large enough to be thinned by a goroutine.
func TestThinningBesideWriterAndReader(t *testing.T) {
	if testing.Short() {
		t.Skip("it fills a feed many times")
	}
	contacts := unevenContacts(random(t), 40_000)
	for i := range contacts {
		contacts[i].ID = append(contacts[i].ID, bytes.Repeat([]byte{'x'}, 200)...)
	}
	f := thinning(Config{Dir: t.TempDir(), Keep: filesPerFeed * backgroundBytes}, nil)
	defer f.Close()
	want, done := ofSegment(flatten(contacts), quiet, 0), make(chan struct{})
	go func() {
		defer close(done)
		addInSteps(f, contacts)
	}()
	for writing := true; writing; {
		select {
		case <-done:
			writing = false
		default:
		}
		r := must(f.Read(0, quiet))
		got, err := drain(r)
		if got = ofSegment(got, quiet, 0); err != nil || !slices.Equal(got, want[:len(got)]) || !writing && len(got) < len(want) {
			t.Fatalf("%d of %d quiet transitions, wrong ones, or %v", len(got), len(want), err)
		}
		r.Close()
	}
	if f.Tidy(); f.First(busy) == 0 || f.Bytes() > f.cfg.Keep*9/8 {
		t.Errorf("%d bytes are kept, the busy segment from %d", f.Bytes(), f.First(busy))
	}
}
