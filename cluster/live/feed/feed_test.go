package feed

import (
	"bytes"
	"errors"
	"fmt"
	"maps"
	"math"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/musterdb/muster/engine/incremental/transition"
	"github.com/musterdb/muster/query/calendar"
	"github.com/musterdb/muster/storage/schema"
	"github.com/musterdb/muster/storage/testseed"
)

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

func random(t testing.TB) *rand.Rand {
	seed := testseed.Draw(t)
	return rand.New(rand.NewPCG(seed, 0))
}

// someContacts returns records over a few rows. A row gets another id after each delete.
func someContacts(rng *rand.Rand, n int) []transition.Contact {
	var deletes [300]int
	stamp := int64(1_790_000_000_000)
	out := make([]transition.Contact, n)
	for i := range out {
		row := rng.IntN(len(deletes))
		stamp += rng.Int64N(2) * rng.Int64N(calendar.Hour)
		c := transition.Contact{Stamp: stamp, Row: uint32(row), ID: fmt.Appendf(nil, "<c%d.%d>", row, deletes[row]), Deleted: rng.IntN(20) == 0}
		if c.Deleted {
			deletes[row]++
		}
		for _, segment := range []schema.SegmentID{1, 2, 900, math.MaxInt32} {
			if rng.IntN(2) == 0 {
				c.Moves = append(c.Moves, transition.MoveOf(segment, !c.Deleted && rng.IntN(2) == 0))
			}
		}
		if rng.IntN(5) == 0 && !c.Deleted {
			c.Moves = []transition.Move{transition.MoveOf(schema.EventID(7).FeedID(), true)}
			c.Event = fmt.Appendf(nil, "%s %d", c.ID, i) // with the id, so that tests of erasure find it
		}
		out[i] = c
	}
	return out
}

func add(f *Feed, contacts []transition.Contact) {
	for i := range contacts {
		f.Add(&contacts[i])
	}
	f.Flush()
}

func idHashes(contacts []transition.Contact) (hashes []uint64) {
	for _, c := range contacts {
		hashes = append(hashes, HashID(c.ID))
	}
	return hashes
}

// moved is one transition.
type moved struct {
	number uint64
	stamp  int64
	row    uint32
	id     string
	move   transition.Move
	event  string
}

// sameIfSpared compares what a reader has got that was open during an erasure. It keeps the ids of transitions, but nothing of events.
func sameIfSpared(got, want moved) bool {
	if want.event != "" && got.id == "" {
		want.id = ""
		want.event = ""
	}
	return got == want
}

func flatten(contacts []transition.Contact) (all []moved) {
	for _, c := range contacts {
		for _, m := range c.Moves {
			all = append(all, moved{uint64(len(all)), c.Stamp, c.Row, string(c.ID), m, string(c.Event)})
		}
	}
	return all
}

func drain(r *Reader) (all []moved, err error) {
	for {
		rec, err := r.Next()
		if rec == nil {
			return all, err
		}
		for i, m := range rec.Moves {
			all = append(all, moved{rec.Number + uint64(i), rec.Stamp, rec.Row, string(rec.ID), m, strings.Trim(string(rec.Event), "\x00")})
		}
	}
}

func readFrom(f *Feed, from uint64) ([]moved, error) {
	r, err := f.Read(from)
	if err != nil {
		return nil, err
	}
	defer r.Close()
	return drain(r)
}

// checkKept compares what a feed says that it keeps with the end of all that was added.
func checkKept(t *testing.T, f *Feed, all []moved) {
	t.Helper()
	first := f.First()
	if got, err := readFrom(f, first); err != nil || !slices.Equal(got, all[first:]) {
		t.Fatalf("from %d: %d transitions differ from the %d wanted: %v", first, len(got), len(all[first:]), err)
	}
	if first == 0 {
		return
	}
	if _, err := f.Read(first - 1); !errors.Is(err, ErrExpired) {
		t.Errorf("before the first: %v", err)
	}
	if since := f.CompleteSince(); since <= all[first-1].stamp || first < f.Next() && since > all[first].stamp+1 {
		t.Errorf("complete since %d, but the last expired transition is of %d", since, all[first-1].stamp)
	}
}

func filesIn(dir string) map[string]string {
	files := map[string]string{}
	for _, path := range must(filepath.Glob(filepath.Join(dir, "*"))) {
		files[filepath.Base(path)] = string(must(os.ReadFile(path)))
	}
	return files
}

func TestReadFromEveryNumberAndInstant(t *testing.T) {
	for _, dir := range []string{"", t.TempDir()} {
		contacts := someContacts(random(t), 600)
		f, all := must(Open(Config{Dir: dir, Keep: 8 << 10}, nil)), flatten(contacts)
		hashes := []uint64{0}
		for i, c := range contacts {
			add(f, contacts[i:i+1])
			hashes = append(hashes, slices.Repeat([]uint64{f.Hash()}, len(c.Moves))...)
		}
		checkKept(t, f, all)
		if size := f.Bytes(); size < 7<<10 || size > 9<<10 || len(filesIn(dir)) > filesPerFeed && dir != "" {
			t.Errorf("%d bytes in %d files are kept", size, len(filesIn(dir)))
		}
		for n := f.First(); n <= f.Next(); n++ {
			if r := must(f.Read(n)); r.Number() != n || r.Hash() != hashes[n] || !slices.Equal(must(drain(r)), all[n:]) {
				t.Fatalf("reading from %d", n)
			}
			if n > f.First() && n < f.Next() && all[n].stamp > all[n-1].stamp && !slices.Equal(must(drain(must(f.ReadSince(all[n].stamp)))), all[n:]) {
				t.Fatalf("reading since the instant of %d", n)
			}
		}
		if _, err := f.Read(f.Next() + 1); !errors.Is(err, ErrAhead) {
			t.Errorf("ahead of the feed: %v", err)
		}
	}
}

// TestReplicasWriteTheSameFiles: one replica takes checkpoints, crashes, and replays from one of the last two.
func TestReplicasWriteTheSameFiles(t *testing.T) {
	rng := random(t)
	for keep, n := range testseed.InOrder(map[int64]int{16 << 10: 3000, 600 << 10: 40_000}) {
		contacts := someContacts(rng, n)
		apply := func(f *Feed, i int) {
			if add(f, contacts[i:i+1]); i%(n/3) == n/4 {
				must(0, f.Erase(idHashes(contacts)))
			}
		}
		steady, cfg := must(Open(Config{Dir: t.TempDir(), Keep: keep}, nil)), Config{Dir: t.TempDir(), Keep: keep}
		for i := range contacts {
			apply(steady, i)
		}
		var states [2][]byte
		var applied [2]int
		f := must(Open(cfg, nil))
		for i := 0; i < n; i++ {
			switch rng.IntN(n / 5) {
			case 0, 1, 2, 3:
				states, applied = [2][]byte{states[1], f.Checkpoint().State()}, [2]int{applied[1], i}
			case 4:
				if rng.IntN(3) == 0 {
					states[1], applied[1] = states[0], applied[0]
				}
				f, i = must(Open(cfg, states[1])), applied[1]
			}
			apply(f, i)
		}
		if !maps.Equal(filesIn(cfg.Dir), filesIn(steady.cfg.Dir)) || f.First() == 0 {
			t.Errorf("keep %d: the files differ, or nothing expired", keep)
		}
		if c := f.Checkpoint(); c.Sync() != nil || !bytes.Equal(c.State(), steady.Checkpoint().State()) {
			t.Errorf("keep %d: the states differ", keep)
		}
	}
}

func TestOpenCutsFilesBack(t *testing.T) {
	contacts, cfg := someContacts(random(t), 12_000), Config{Dir: t.TempDir(), Keep: 1 << 20}
	f := must(Open(cfg, nil))
	add(f, contacts[:5000])
	checkpoint, files := f.Checkpoint(), filesIn(cfg.Dir)
	add(f, contacts[5000:])
	cfg.Dir = t.TempDir()
	for _, file := range f.Files() {
		must(0, os.WriteFile(filepath.Join(cfg.Dir, file.Name), must(f.ReadFile(file)), fileMode))
	}
	checkKept(t, must(Open(cfg, checkpoint.State())), flatten(contacts[:5000]))
	if !maps.Equal(filesIn(cfg.Dir), files) {
		t.Error("the files are not those of the checkpoint")
	}
	if must(Open(cfg, nil)); len(filesIn(cfg.Dir)) > 0 {
		t.Error("a new feed has old files")
	}
}

func TestReaderBesideWriter(t *testing.T) {
	contacts := someContacts(random(t), 20_000)
	f, want := must(Open(Config{Dir: t.TempDir()}, nil)), flatten(contacts)
	r, wake, done := f.ReadNew(), make(chan struct{}, 1), make(chan struct{})
	r.Notify(wake)
	go func() {
		defer close(done)
		for some := range slices.Chunk(contacts, 5) {
			add(f, some)
		}
		f.Erase(idHashes(contacts))
	}()
	var got []moved
	for len(got) < len(want) {
		<-wake
		got = append(got, must(drain(r))...)
	}
	if <-done; !slices.EqualFunc(got, want, sameIfSpared) {
		t.Error("the reader got other transitions")
	}
	f.Close()
	if _, err := drain(r); !errors.Is(err, ErrClosed) {
		t.Errorf("after Close: %v", err)
	}
}

func TestSlowReaderExpires(t *testing.T) {
	f := must(Open(Config{Keep: 4 << 10}, nil))
	r := f.ReadNew()
	add(f, someContacts(random(t), 1000))
	if got, err := drain(r); len(got) > 0 || !errors.Is(err, ErrExpired) {
		t.Errorf("%d transitions after a gap, %v", len(got), err)
	}
}

func TestErase(t *testing.T) {
	contacts, cfg := someContacts(random(t), 5000), Config{Dir: t.TempDir(), Keep: 1 << 20}
	f := must(Open(cfg, nil))
	add(f, contacts)
	f = must(Open(cfg, f.Checkpoint().State()))
	open, hash := must(f.Read(0)), f.Hash()
	named := idHashes(contacts[:2000])
	must(0, f.Erase(named[:100]))
	must(0, f.Erase(named[100:]))
	state, deleted := f.Checkpoint().State(), map[string]bool{}
	stored := fmt.Append(state[:len(state):len(state)], filesIn(cfg.Dir))
	for _, c := range contacts {
		if deleted[string(c.ID)] = c.Deleted && slices.Contains(named, HashID(c.ID)); deleted[string(c.ID)] && bytes.Contains(stored, c.ID) {
			t.Fatalf("%s is still stored", c.ID)
		}
	}
	want := flatten(contacts)
	if !slices.EqualFunc(must(drain(open)), want, sameIfSpared) || open.erased.ids != nil {
		t.Error("a reader that was open lacks ids, or keeps them at its end")
	}
	for i := range want {
		if deleted[want[i].id] {
			want[i].id = ""
			want[i].event = ""
		}
	}
	if f = must(Open(cfg, state)); f.Hash() != hash || f.First() != 0 {
		t.Error("erasing changed the hash or expired something")
	}
	checkKept(t, f, want)
}

func TestDailyCounts(t *testing.T) {
	cfg := Config{Keep: 4 << 10, Zone: must(calendar.Load("Europe/Warsaw"))}
	contacts := someContacts(random(t), 3000)
	contacts = append(contacts, contacts[500:700]...) // the clock is set back
	f := must(Open(cfg, nil))
	add(f, contacts)
	f = must(Open(cfg, f.Checkpoint().State()))
	for _, segment := range []schema.SegmentID{2, math.MaxInt32} {
		byDay, from := map[int64]DayCount{}, cfg.Zone.DayOf(contacts[300].Stamp)
		for _, m := range flatten(contacts) {
			if day := cfg.Zone.DayOf(m.stamp); m.move.Segment() == segment && day >= from {
				byDay[day] = DayCount{day, byDay[day].Entered + uint64(m.move&1), byDay[day].Left + uint64(1-m.move&1)}
			}
		}
		want := slices.SortedFunc(maps.Values(byDay), func(a, b DayCount) int { return int(a.Day - b.Day) })
		if got := f.Days(segment, from); !slices.Equal(got, want) {
			t.Errorf("segment %d: %v, want %v", segment, got, want)
		}
		if f.Forget(segment); f.Days(segment, 0) != nil {
			t.Errorf("segment %d is not forgotten", segment)
		}
	}
	for day := range int64(500) {
		f.Add(&transition.Contact{Stamp: cfg.Zone.Midnight(day), Moves: []transition.Move{transition.MoveOf(7, true)}})
	}
	if days := f.Days(7, 0); len(days) != KeptDays+1 || days[0] != (DayCount{99, 1, 0}) {
		t.Errorf("%d days from %v", len(days), days[0])
	}
}

// BenchmarkAdd adds contacts that move in 17 of 1,000 segments, 16 a command.
func BenchmarkAdd(b *testing.B) {
	rng := rand.New(rand.NewPCG(1, 1))
	contacts := make([]transition.Contact, 4096)
	for i := range contacts {
		c := &contacts[i]
		c.Stamp, c.Row, c.ID = 1_790_000_000_000+int64(i/16*25), rng.Uint32N(625_000), fmt.Appendf(nil, "c%07d", rng.IntN(1e7))
		for _, segment := range slices.Sorted(slices.Values(rng.Perm(1000)[:17])) {
			c.Moves = append(c.Moves, transition.MoveOf(schema.SegmentID(segment), rng.IntN(2) == 0))
		}
	}
	f := must(Open(Config{Dir: b.TempDir()}, nil))
	for i := 0; b.Loop(); i += 16 {
		add(f, contacts[i%len(contacts):][:16])
	}
	b.ReportMetric(float64(b.Elapsed())/float64(f.Next()), "ns/transition")
	b.ReportMetric(float64(f.tail.end())/float64(f.Next()), "B/transition")
}
