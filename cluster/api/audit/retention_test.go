package audit

import (
	"fmt"
	"log/slog"
	"os"
	"slices"
	"strings"
	"testing"
	"time"
)

func TestTheLogStaysWithinItsSize(t *testing.T) {
	const most = 8000
	dir := t.TempDir()
	l := NewBounded(dir, Retention{Bytes: most}, slog.New(slog.DiscardHandler))
	defer l.Close()
	for i := range 40 {
		for k := range 2 {
			l.Record(Event{Who: fmt.Sprint("u", i, k)}, 0, 0)
		}
		if err := l.Flush(); err != nil || l.Bytes() > most+700 { // a file takes the whole of its last write
			t.Fatalf("%d bytes: %v", l.Bytes(), err)
		}
	}
	l.Flush()
	first, _, err := Verify(dir, "")
	if err != nil || first.Number == 1 || l.Bytes() < most/2 {
		t.Fatalf("%d bytes from entry %d: %v", l.Bytes(), first.Number, err)
	}
	if _, _, err := Verify(dir, first.Previous); err != nil {
		t.Errorf("the last hash of what was removed is no anchor: %v", err)
	}
	entries, _ := l.Read(t.Context(), Filter{Limit: 100})
	if !slices.ContainsFunc(entries, func(e Entry) bool {
		return e.Action == "old entries removed" && strings.HasPrefix(e.Statement, "entries ")
	}) {
		t.Errorf("no entry tells of the removal: %+v", entries)
	}
}

func TestOldEntriesGoAlsoWhileNothingIsRecorded(t *testing.T) {
	dir, paths, anchor := filled(t)
	age := func(paths []string) {
		for _, path := range paths {
			os.Chtimes(path, time.Time{}, time.Now().Add(-48*time.Hour))
		}
	}
	idle := func() {
		l := NewBounded(dir, Retention{Age: 24 * time.Hour}, slog.New(slog.DiscardHandler))
		l.pruneIdle()
		l.Close()
	}
	age(paths[:2])
	idle()
	if first, _, err := Verify(dir, anchor); err != nil || first.Number != 5 {
		t.Fatalf("from entry %d: %v", first.Number, err)
	}

	paths, _ = files(dir)
	_, before, _ := Verify(dir, "")
	edit(paths[len(paths)-1], func(b []byte) []byte { // its first entry is of another century
		return []byte(strings.Replace(string(b), `"time":"20`, `"time":"19`, 1))
	})
	age(paths)
	idle()
	if first, _, err := Verify(dir, before.Hash); err != nil || first.Number != before.Number+1 {
		t.Errorf("from entry %d, after %d: %v", first.Number, before.Number, err)
	}
}
