package audit

import (
	"bytes"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"runtime"
	"sync"
	"testing"
	"testing/synctest"
	"time"
)

func open(dir string) *Log { return New(dir, slog.New(slog.DiscardHandler)) }

// filled returns a folder with 8 entries in 4 files, each written by another start, and the last hash.
func filled(t *testing.T) (dir string, paths []string, anchor string) {
	dir = filepath.Join(t.TempDir(), "audit")
	for i := range 8 {
		l := open(dir)
		l.store.(*folder).fileBytes = 250
		l.Record(Event{Who: fmt.Sprint("u", i%2), Action: "COUNT"}, 1, 0)
		l.Close()
	}
	paths, _ = files(dir)
	_, last, err := Verify(dir, "")
	if err != nil || last.Number != 8 || len(paths) != 4 {
		t.Fatalf("%d entries in %d files: %v", last.Number, len(paths), err)
	}
	return dir, paths, last.Hash
}

func edit(path string, change func([]byte) []byte) {
	text, _ := os.ReadFile(path)
	os.WriteFile(path, change(text), 0o600)
}

func TestTamperingIsFound(t *testing.T) {
	rename := func(b []byte) []byte { return bytes.Replace(b, []byte("u1"), []byte("u7"), 1) }
	for name, tamper := range map[string]func(paths []string){
		"a changed line":      func(p []string) { edit(p[1], rename) },
		"a changed last line": func(p []string) { edit(p[3], rename) },
		"a missing line":      func(p []string) { edit(p[0], func(b []byte) []byte { return b[bytes.IndexByte(b, '\n')+1:] }) },
		"a missing file":      func(p []string) { os.Remove(p[2]) },
		"a missing end":       func(p []string) { os.Remove(p[3]) },
	} {
		dir, paths, anchor := filled(t)
		tamper(paths)
		if _, _, err := Verify(dir, anchor); err == nil {
			t.Errorf("%s is not found", name)
		}
	}
}

func TestGoesOnAfterATornLineAndArchiving(t *testing.T) {
	dir, paths, anchor := filled(t)
	os.Remove(paths[0])
	edit(paths[3], func(b []byte) []byte { return append(b, `{"entry":9,"ti`...) })
	l := open(dir)
	defer l.Close()
	l.Commit(Event{Who: "u0"})
	if first, last, err := Verify(dir, anchor); err != nil || first.Number != 3 || last.Number != 9 {
		t.Errorf("entries %d to %d: %v", first.Number, last.Number, err)
	}
	if got, err := l.Read(t.Context(), Filter{Who: "u0", Limit: 3}); len(got) != 3 || got[0].Number != 9 || got[2].Number != 5 {
		t.Errorf("read %+v: %v", got, err)
	}
}

func TestEqualEventsShareAnEntryThatIsWrittenUnasked(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dir := t.TempDir()
		l := open(dir)
		var wg sync.WaitGroup
		for range 50 {
			wg.Go(func() { l.Record(Event{Who: "u"}, 2, 3) })
		}
		wg.Wait()
		time.Sleep(2 * flushAfter)
		if _, e, err := Verify(dir, ""); e.Number != 1 || e.Requests != 50 || e.Rows != 100 || e.Written != 150 {
			t.Errorf("%+v: %v", e, err)
		}
	})
}

func TestAFailingDiskBoundsMemoryAndLosesNoCount(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "audit")
	os.WriteFile(dir, nil, 0o600)
	l := open(dir)
	defer l.Close()
	for i := range maxPending + 100 {
		l.Record(Event{Who: fmt.Sprint(i)}, 0, 0)
	}
	if l.Commit(Event{}) == nil {
		t.Fatal("an event was committed without a folder")
	}
	os.Remove(dir)
	got, _ := l.Read(t.Context(), Filter{Limit: 100})
	lost := int64(0)
	for _, e := range got {
		if e.Event == overflow {
			lost += e.Requests
		}
	}
	if lost != 100 || got[0].Number <= maxPending {
		t.Errorf("%d events count as not recorded", lost)
	}
}

func TestResumingDoesNotHoldTheFileInMemory(t *testing.T) {
	dir, paths, _ := filled(t)
	const copies = 30_000
	damaged := append(make([]byte, 100<<10), '\n')
	edit(paths[3], func(twoLines []byte) []byte { return append(bytes.Repeat(twoLines, copies), damaged...) })
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	last, err := (&folder{dir: dir}).resume()
	runtime.ReadMemStats(&after)
	if err != nil || last.Number != 7+2*copies || last.Hash != hashOf(damaged) {
		t.Errorf("it goes on after %+v: %v", last, err)
	}
	if allocated := after.TotalAlloc - before.TotalAlloc; allocated > 2<<20 {
		t.Errorf("%d bytes were allocated", allocated)
	}
}
