package column

import (
	"fmt"
	"io"
	"slices"
	"strings"
	"testing"

	"github.com/musterdb/muster/storage/section"
	"github.com/musterdb/muster/storage/slab"
)

// checkRuns returns the names of the runs that have changed. Reading all runs must give the writer's table.
func checkRuns(t *testing.T, audit *section.PartAudit, d *Dict) string {
	t.Helper()
	var runs []section.Part
	var parts [][]byte
	for _, run := range d.ImageRuns(d.Mark()) {
		runs = append(runs, section.Part{Name: run.Name, Version: run.Version, Write: func(w io.Writer) error {
			run.Write(func(part []byte) {
				w.Write(part)
				parts = append(parts, slices.Clone(part))
			})
			return nil
		}})
	}
	changed, err := audit.Check(runs)
	if err != nil {
		t.Fatal(err)
	}
	back := readParts(d.alloc, parts)
	if back == nil || !slices.Equal(back.index.Load().slots, d.index.Load().slots) {
		t.Fatal("the runs are refused, or give another table")
	}
	back.Free()
	var names []string
	for _, p := range changed {
		names = append(names, p.Name)
	}
	return strings.Join(names, " ")
}

func TestRunsChangeByWhatWasWritten(t *testing.T) {
	d := NewPackedDict(slab.NewArena(slab.New()))
	for i := range 140_000 {
		d.Add(fmt.Append(nil, "text ", i))
	}
	var audit section.PartAudit
	checkRuns(t, &audit, d)
	d.Add([]byte("new"))
	if got := checkRuns(t, &audit, d); got != "2" {
		t.Errorf("a new text has changed %q", got)
	}

	used := CodeBits(d.Len())
	for code := range uint32(d.Len()) {
		if code < 70_000 || code > 73_000 {
			mark(used, code)
		}
	}
	fresh := d.Without(used, SweepAll)
	if got := checkRuns(t, &audit, fresh); got != "head 1 2 hash" {
		t.Errorf("an erasure has changed %q", got)
	}
	old := d.index.Load()
	never := &dictIndex{slots: make([]uint32, len(old.slots)), codeMask: old.codeMask}
	for code := range uint32(d.Len()) {
		if marked(used, code) {
			d.enter(never, code)
		}
	}
	if !slices.Equal(fresh.index.Load().slots, never.slots) {
		t.Error("the table is not as if the erased texts had never entered it")
	}
}
