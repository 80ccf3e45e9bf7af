package replica

import (
	"bytes"
	"errors"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"
)

// withParts returns the behaviours of all versions, as if each had parts.
func withParts() []Behaviour {
	all := Behaviours()
	for i := range all {
		all[i].ImageParts = true
	}
	return all
}

func partedConfig(dir string) Config {
	return Config{Dir: dir, Behaviours: withParts(), Limits: Limits{SegmentSize: 32 << 10}}
}

// partsOnDisk returns the files of parts by their names.
func partsOnDisk(t testing.TB, dir string) map[string]os.FileInfo {
	t.Helper()
	entries, err := os.ReadDir(filepath.Join(dir, partsDir))
	if err != nil {
		t.Fatal(err)
	}
	files := map[string]os.FileInfo{}
	for _, e := range entries {
		files[e.Name()], _ = e.Info()
	}
	return files
}

// writtenSince names the parts whose files are new or were replaced.
func writtenSince(t testing.TB, dir string, before map[string]os.FileInfo) string {
	t.Helper()
	var parts []string
	for name, now := range partsOnDisk(t, dir) {
		if old := before[name]; old == nil || !os.SameFile(old, now) {
			part, _, _ := strings.Cut(name, ".")
			parts = append(parts, part+filepath.Ext(name))
		}
	}
	slices.Sort(parts)
	return strings.Join(parts, " ")
}

func cutLog(t testing.TB, g *Group) {
	t.Helper()
	if err := g.CutLog(t.Context()); err != nil {
		t.Fatal(err)
	}
}

func TestImageWritesOnlyWhatChanged(t *testing.T) {
	dir := t.TempDir()
	g, j := start(t, partedConfig(dir))
	addN(t, g, 0, 12)
	snapshot(t, g)
	for i, step := range []struct {
		restart bool
		write   func(testing.TB, *Group)
		written string
		files   int
	}{
		{false, cutLog, "run-0.b run-1.b run-3.a run-3.b", 6},
		{false, snapshot, "run-3.a", 7},
		{true, snapshot, "run-3.a", 6},
		{false, cutLog, "run-3.a run-3.b", 6},
	} {
		if step.restart {
			g.Close()
			g, j = start(t, partedConfig(dir))
		}
		before := partsOnDisk(t, dir)
		addN(t, g, 12+i, 1)
		j.encoded.Store(0)
		step.write(t, g)
		got, files := writtenSince(t, dir, before), len(partsOnDisk(t, dir))
		// The second copy of a new part is made from the first.
		encodings := len(strings.Fields(strings.TrimSuffix(got, "run-3.b")))
		if got != step.written || files != step.files || int(j.encoded.Load()) != encodings {
			t.Errorf("step %d: encoded %d parts and wrote %q, want %q; %d files, want %d", i, j.encoded.Load(), got, step.written, files, step.files)
		}
		_, restored := start(t, partedConfig(copyDir(t, dir)))
		wantN(t, restored, 13+i)
	}
}

func TestVersionsSpareTheEncodingAndTheDisk(t *testing.T) {
	dir := t.TempDir()
	g, j := start(t, partedConfig(dir))
	j.firstVersion = 1
	for range 4 { // a part of several frames reaches the disk before its end
		add(t, g, strings.Repeat("x", maxFrame/2))
	}
	for _, n := range []int{8, 1} {
		addN(t, g, 0, n)
		snapshot(t, g)
	}
	// After a start the two unchanged parts are hashed once.
	for step, encoded := range []int64{1, 3, 1} {
		if step == 1 {
			g.Close()
			g, j = start(t, partedConfig(dir))
			j.firstVersion = 1
		}
		created := 0
		g.images.parts.create = func(path string) (imageFile, error) {
			created++
			return createPartFile(path)
		}
		addN(t, g, step, 1)
		j.encoded.Store(0)
		snapshot(t, g)
		if created != 1 || j.encoded.Load() != encoded {
			t.Errorf("step %d: %d files and %d encodings, want 1 and %d", step, created, j.encoded.Load(), encoded)
		}
		if _, restored := start(t, partedConfig(copyDir(t, dir))); !slices.Equal(restored.list(), j.list()) {
			t.Errorf("step %d: the image has other entries", step)
		}
	}
}

func TestDamagedCopyIsWrittenAnew(t *testing.T) {
	dir := t.TempDir()
	g, _ := start(t, partedConfig(dir))
	for i := range 2 {
		addN(t, g, 4*i, 4)
		snapshot(t, g)
	}
	part := g.images.newest().parts[0]
	patch(t, g.images.parts.path(part.copies()[1]), 20, 0xff)
	for i := range scrubEvery {
		addN(t, g, 8+i, 1)
		if err := g.snapshot(t.Context(), true); err != nil {
			t.Fatal(err)
		}
	}
	g.Close()
	patch(t, g.images.parts.path(part.copies()[0]), 20, 0xff)
	_, restored := start(t, partedConfig(dir))
	wantN(t, restored, 8+scrubEvery)
}

func TestOneDamagedPartLosesNothing(t *testing.T) {
	dir := t.TempDir()
	g, j := start(t, partedConfig(dir))
	for range 3 { // a part of two frames, so that the copy must take over in its middle
		add(t, g, strings.Repeat("x", maxFrame/2))
	}
	for _, n := range []int{6, 4, 1} {
		addN(t, g, 0, n)
		snapshot(t, g)
	}
	g.Close()
	for name, info := range partsOnDisk(t, dir) {
		for kind, damage := range map[string]func(path string){
			"flipped": func(path string) { patch(t, path, info.Size()-1, 0xff) },
			"removed": func(path string) { os.Remove(path) },
		} {
			copied := copyDir(t, dir)
			damage(filepath.Join(copied, partsDir, name))
			g, restored := start(t, partedConfig(copied))
			if !slices.Equal(restored.list(), j.list()) {
				t.Fatalf("%s %s: %d entries", name, kind, len(restored.list()))
			}
			g.Close()
		}
	}

	// Without any whole copy the start is refused, and names a file.
	both, _ := filepath.Glob(filepath.Join(dir, partsDir, "run-1.*"))
	for _, path := range both {
		patch(t, path, 20, 0xff)
	}
	_, _, err := try(t, partedConfig(dir))
	if damage, ok := errors.AsType[*DamageError](err); !ok || !slices.Contains(both, damage.File) {
		t.Errorf("got %v", err)
	}
}

func TestPurgeSharesNoDamagedPart(t *testing.T) {
	dir := t.TempDir()
	g, _ := start(t, partedConfig(dir))
	addN(t, g, 0, 8)
	snapshot(t, g)
	for name := range partsOnDisk(t, dir) {
		patch(t, filepath.Join(dir, partsDir, name), 20, 0xff)
	}
	cutLog(t, g)
	// The log is gone, so either copy must be enough.
	for _, lost := range []string{".a", ".b"} {
		left := copyDir(t, dir)
		for name := range partsOnDisk(t, left) {
			if filepath.Ext(name) == lost {
				patch(t, filepath.Join(left, partsDir, name), 20, 0xff)
			}
		}
		_, restored := start(t, partedConfig(left))
		wantN(t, restored, 8)
	}
}

// cachedFile has on disk only what was synced, as after a power cut.
type cachedFile struct {
	imageFile
	cache bytes.Buffer
}

func (f *cachedFile) Write(p []byte) (int, error) { return f.cache.Write(p) }

func (f *cachedFile) Sync() error {
	_, err := f.cache.WriteTo(f.imageFile)
	return err
}

func TestKillAtEachStepOfAManifest(t *testing.T) { interruptEachStep(t, func(*Group, *journal) {}) }

func TestPowerCutAtEachStepOfAManifest(t *testing.T) {
	interruptEachStep(t, func(g *Group, j *journal) {
		j.firstVersion = 1
		g.images.parts.create = func(path string) (imageFile, error) {
			file, err := createPartFile(path)
			return &cachedFile{imageFile: file}, err
		}
	})
}

func interruptEachStep(t *testing.T, prepare func(*Group, *journal)) {
	dir := t.TempDir()
	g, j := start(t, partedConfig(dir))
	prepare(g, j)
	killed := map[string]int{}
	step := func() {
		// A file may get its name while the directory is copied.
		for {
			to := t.TempDir()
			if os.CopyFS(to, os.DirFS(dir)) == nil {
				killed[to] = len(j.list())
				return
			}
		}
	}
	g.images.parts.step = step
	g.images.fs = steppedImages{g.images.fs, step}
	for i, write := range []func(testing.TB, *Group){snapshot, snapshot, snapshot, cutLog} {
		addN(t, g, 5*i, 5)
		write(t, g)
	}
	if len(killed) < 30 {
		t.Errorf("only %d steps", len(killed))
	}
	for dir, entries := range killed {
		g, restored := start(t, partedConfig(dir))
		wantN(t, restored, entries)
		cutLog(t, g)
		for name := range partsOnDisk(t, dir) {
			if !slices.ContainsFunc(g.images.newest().parts, func(p storedPart) bool { return p.copies()[0] == name || p.copies()[1] == name }) {
				t.Errorf("%s is left", name)
			}
		}
		g.Close()
	}
}

func TestImageOutlivesAPurgeWhileItIsRead(t *testing.T) {
	g, _ := start(t, partedConfig(t.TempDir()))
	addN(t, g, 0, 6)
	snapshot(t, g)
	m, want := g.images.newest(), imageBytes(t, g.fsm)
	r, err := g.images.read(imageID(m.index, m.term), m)
	if err != nil {
		t.Fatal(err)
	}
	defer r.Close()
	addN(t, g, 6, 1)
	cutLog(t, g)
	if got, err := io.ReadAll(r); err != nil || !bytes.Equal(got, want) {
		t.Errorf("%d of %d bytes: %v", len(got), len(want), err)
	}
}

func TestFollowerGetsOnlyThePartsThatItLacks(t *testing.T) {
	simulate(t, onDisk, func(s *sim) {
		leader, follower := s.leader(), s.follower()
		s.write(leader, 14)
		s.settle()
		snapshot(s, follower.g())
		s.network.isolate(follower.name)
		before := partsOnDisk(s, follower.dir)
		s.write(leader, 3)
		time.Sleep(time.Minute)
		_ = leader.g().CutLog(s.Context()) // it is pending on the follower
		snapshots := leader.journal.encoded.Load()

		// The leader could not send the first part, and the follower's second is damaged.
		first, _ := filepath.Glob(filepath.Join(leader.dir, partsDir, "run-0.*"))
		s.must(os.Remove(first[0]))
		second, _ := filepath.Glob(filepath.Join(follower.dir, partsDir, "run-1.*"))
		patch(s, second[0], 20, 0xff)
		s.network.heal()
		s.within(time.Minute, "the follower has caught up", func() bool { return len(follower.journal.list()) == 17 })
		if got := writtenSince(s, follower.dir, before); got != "run-1.a run-3.a run-4.a" || leader.journal.encoded.Load() != snapshots {
			s.Errorf("the follower wrote %q, and the leader %d more parts", got, leader.journal.encoded.Load()-snapshots)
		}
	})
}

func TestPartsGetTheirCopiesAfterAPurge(t *testing.T) {
	simulate(t, onDisk, func(s *sim) {
		leader := s.leader()
		s.write(leader, 4)
		cutLog(s, leader.g())
		time.Sleep(3 * time.Minute)
		for _, n := range s.others() {
			if got := writtenSince(s, n.dir, nil); got != "run-0.a run-0.b" {
				s.Errorf("%s has %q", n.name, got)
			}
		}
	})
}

func TestPartsGetTheirCopiesAfterAPurgeAndARestart(t *testing.T) {
	simulate(t, onDisk, func(s *sim) {
		leader := s.leader()
		s.write(leader, 4)
		cutLog(s, leader.g())
		for _, n := range s.nodes {
			s.stop(n)
			s.start(n)
		}
		time.Sleep(3 * time.Minute)
		for _, n := range s.nodes {
			if got := writtenSince(s, n.dir, nil); got != "run-0.a run-0.b" || n.g().images.noFallback.Load() {
				s.Errorf("%s has %q, or wants yet another image", n.name, got)
			}
		}
	})
}

func TestLogShrinksAtRest(t *testing.T) {
	simulate(t, onDisk, func(s *sim) {
		leader := s.leader().g()
		for range 40 {
			add(s, leader, strings.Repeat("x", 10_000))
		}
		time.Sleep(5 * time.Minute)
		for _, n := range s.others() {
			if st := n.g().Stats(); st.LogBytes > st.ImageBytes/4 {
				s.Errorf("%s keeps a log of %d bytes beside an image of %d", n.name, st.LogBytes, st.ImageBytes)
			}
		}
	})
}
