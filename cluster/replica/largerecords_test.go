package replica

import (
	"bytes"
	"log/slog"
	"reflect"
	"testing"
	"time"

	"github.com/hashicorp/raft"
	"github.com/hashicorp/raft-wal/fs"
)

// TestLargeRecordsAreStoredWhole appends large and small records together, across segments, and reads them after a restart.
func TestLargeRecordsAreStoredWhole(t *testing.T) {
	cfg := Config{Dir: t.TempDir(), Logger: slog.New(slog.DiscardHandler), vfs: logFS{fs.New()}}
	cfg.Limits = Limits{SegmentSize: 256 << 10}.withDefaults()
	open := func() *logStore {
		log, err := openLog(cfg, cfg.Dir, func(err error) { t.Error(err) })
		if err != nil {
			t.Fatal(err)
		}
		return log
	}

	const large = largeRecordBytes
	var want []raft.Log
	log := open()
	for _, sizes := range [][]int{{large}, {1, large - 1}, {large, 5, 3 * large, 20 * large, 7}, {9}, {2, large + 1}} {
		var batch []*raft.Log
		for _, size := range sizes {
			index := uint64(len(want) + 1)
			entry := raft.Log{Index: index, Term: 3, Data: bytes.Repeat([]byte{byte(index)}, size), AppendedAt: time.Unix(int64(index), 0).UTC()}
			want = append(want, entry)
			batch = append(batch, &entry)
		}
		if err := log.StoreLogs(batch); err != nil {
			t.Fatal(err)
		}
		for i, entry := range batch { // raft goes on to apply and replicate them
			if len(entry.Data) != sizes[i] {
				t.Fatalf("entry %d has %d bytes after it was stored, want %d", entry.Index, len(entry.Data), sizes[i])
			}
		}
	}
	if err := log.Close(); err != nil {
		t.Fatal(err)
	}

	log = open()
	defer log.Close()
	for _, entry := range want {
		var got raft.Log
		if err := log.GetLog(entry.Index, &got); err != nil || !reflect.DeepEqual(got, entry) {
			t.Errorf("entry %d of %d bytes is read back with %d bytes and the time %v: %v", entry.Index, len(entry.Data), len(got.Data), got.AppendedAt, err)
		}
	}
}
