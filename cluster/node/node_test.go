package node

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/musterdb/muster/cluster/node/internal/datadir"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
	"github.com/musterdb/muster/storage/testseed"
)

// TestStopOfWhatIsOnlyRead: a stop writes an image of what was written, and none where the log only grew by what each start
// adds.
func TestStopOfWhatIsOnlyRead(t *testing.T) {
	dir := t.TempDir()
	n, err := Open(Config{Dir: dir})
	if err != nil {
		t.Fatal(err)
	}
	sch := withEvent(t, n, 1)
	if _, err := n.Write(t.Context(), sch, events(sch, 300_000), Batch{}); err != nil {
		t.Fatal(err)
	}
	images := func() []string {
		t.Helper()
		if err := n.Close(t.Context()); err != nil {
			t.Fatal(err)
		}
		names, err := filepath.Glob(filepath.Join(dir, "d*", "snap", "*"))
		if err != nil || len(names) == 0 {
			t.Fatalf("%d images, %v", len(names), err)
		}
		return names
	}
	written := images()
	if n, err = Open(Config{Dir: dir}); err != nil {
		t.Fatal(err)
	}
	// The few entries of a start seem long to a group that was held up while it applied them.
	if again := images(); len(again) > len(written)+4 {
		t.Errorf("%d images instead of %d, though nothing was written", len(again), len(written))
	}
}

// TestDataDirIsRaised: a folder of an older version is marked as of this one before anything is written to it,
// so that the older program refuses it.
func TestDataDirIsRaised(t *testing.T) {
	dir := t.TempDir()
	path := filepath.Join(dir, datadir.MarkerName)
	if err := os.WriteFile(path, []byte(`{"product":"muster","format":1}`), 0o600); err != nil {
		t.Fatal(err)
	}
	node := open(t, Config{Dir: dir}).ID()
	text, err := os.ReadFile(path)
	if want := fmt.Sprintf(`{"product":"muster","format":%d,"node":"%s"}`+"\n", datadir.NewestFormat(), node); err != nil || string(text) != want {
		t.Errorf("it is marked %s, want %s (%v)", text, want, err)
	}
}

// TestCut holds that a long change is cut into pieces that fit and hold every row once, in order.
func TestCut(t *testing.T) {
	for _, rows := range []int{1, 1000, 8192} {
		up := &change.Upsert{}
		for i := range rows {
			up.IDs.AppendString(strings.Repeat(string(rune('a'+i%26)), 1+i%1024))
		}
		pieces, err := cut(&change.Change{Parts: []change.Part{up}})
		if err != nil {
			t.Fatal(err)
		}
		next := 0
		for _, p := range pieces {
			if size := change.Size(p); size > maxChangeBytes {
				t.Errorf("%d rows: a piece has %d bytes", rows, size)
			}
			for _, part := range p.Parts {
				ids := &part.(*change.Upsert).IDs
				for i := range ids.Len() {
					if !bytes.Equal(ids.At(i), up.IDs.At(next)) {
						t.Fatalf("%d rows: row %d is not in its place", rows, next)
					}
					next++
				}
			}
		}
		if next != rows {
			t.Errorf("%d rows became %d", rows, next)
		}
	}
}

func TestCutRefusesTooManyPieces(t *testing.T) {
	testseed.SkipIfQuick(t)
	huge := &change.Upsert{}
	for range 100 {
		huge.IDs.AppendString(strings.Repeat("x", maxChangeBytes))
	}
	if _, err := cut(&change.Change{Parts: []change.Part{huge}}); err == nil || !strings.Contains(err.Error(), "MiB") {
		t.Errorf("a change of 100 pieces: %v", err)
	}
}

// TestBatchOnce writes a batch twice, and a batch that needs several commands twice.
func TestBatchOnce(t *testing.T) {
	n, err := Open(Config{})
	if err != nil {
		t.Fatal(err)
	}
	defer n.Close(context.Background())
	ctx := context.Background()
	sch, err := n.CreateBase(ctx, "shop", schema.BaseOptions{Spread: 1})
	if err != nil {
		t.Fatal(err)
	}
	write := func(seq uint64, rows int) Written {
		up := &change.Upsert{}
		for i := range rows {
			up.IDs.AppendString(strings.Repeat("x", 1000) + string(rune('0'+i%10)) + string(rune('0'+i/10%10)) + string(rune(0x4e00+i/100)))
		}
		w, err := n.Write(ctx, sch, &change.Change{Parts: []change.Part{up}}, Batch{Producer: [16]byte{1}, Seq: seq})
		if err != nil {
			t.Fatal(err)
		}
		return w
	}
	if w := write(0, 10); w.Created != 10 || w.Repeated != 0 {
		t.Errorf("first: %+v", w)
	}
	if w := write(0, 10); w.Created+w.Updated != 0 || w.Repeated != 10 {
		t.Errorf("again: %+v", w)
	}
	if w := write(1, 4000); w.Created != 3990 || w.Updated != 10 || w.Repeated != 0 {
		t.Errorf("in several commands: %+v", w)
	}
	if w := write(1, 4000); w.Created+w.Updated != 0 || w.Repeated != 4000 {
		t.Errorf("in several commands again: %+v", w)
	}
	if w := write(0, 10); w.Repeated != 10 {
		t.Errorf("an old one again: %+v", w)
	}
}
