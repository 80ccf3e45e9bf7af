package column

import (
	"bytes"
	"testing"

	"github.com/musterdb/muster/storage/slab"
)

func TestWriteBesideAPinSharesTheTexts(t *testing.T) {
	const rows = 2000
	text := func(row, version int) []byte { return bytes.Repeat([]byte{'a' + byte((row+version)%26)}, 1+row) }
	a := slab.NewArena(slab.New())
	pinned := NewPlain(a)
	for row := range rows {
		pinned.AppendText(text(row, 0))
	}
	before, _ := a.Used()
	pin := a.Pin()
	written := pinned.Writable()
	if after, _ := a.Used(); after > before+before/10 {
		t.Errorf("%d bytes have become %d", before, after)
	}
	for version := 1; version <= 3; version++ { // enough garbage for a compaction
		for row := range rows {
			written.SetText(row, text(row, version))
		}
	}
	for row := range rows {
		if !bytes.Equal(pinned.Text(row), text(row, 0)) || !bytes.Equal(written.Text(row), text(row, 3)) {
			t.Fatalf("row %d differs", row)
		}
	}
	a.Release(pin)
	written.Free()
	if left, _ := a.Used(); left != 0 {
		t.Errorf("%d bytes stay", left)
	}
}
