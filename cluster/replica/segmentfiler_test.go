package replica

import (
	"bytes"
	"log/slog"
	"runtime"
	"testing"

	"github.com/hashicorp/raft"
	"github.com/hashicorp/raft-wal/fs"
)

func liveHeap() int64 {
	var stats runtime.MemStats
	runtime.GC()
	runtime.ReadMemStats(&stats)
	return int64(stats.HeapAlloc)
}

func TestSealedSegmentsKeepNoBuffers(t *testing.T) {
	const entries, entryBytes = 24, 1 << 20
	cfg := Config{Dir: t.TempDir(), Logger: slog.New(slog.DiscardHandler), vfs: logFS{fs.New()}}
	cfg.Limits = Limits{SegmentSize: entryBytes}.withDefaults()
	log, err := openLog(cfg, cfg.Dir, func(err error) { t.Error(err) })
	if err != nil {
		t.Fatal(err)
	}
	defer log.Close()
	data := func(index uint64) []byte { return bytes.Repeat([]byte{byte(index)}, entryBytes) }

	before := liveHeap()
	for index := uint64(1); index <= entries; index++ {
		if err := log.StoreLog(&raft.Log{Index: index, Term: 1, Data: data(index)}); err != nil {
			t.Fatal(err)
		}
	}
	if kept := liveHeap() - before; kept > entries*entryBytes/2 {
		t.Errorf("a log of %d MiB keeps %d MiB of memory", entries, kept>>20)
	}
	for index := uint64(1); index <= entries; index++ {
		var got raft.Log
		if err := log.GetLog(index, &got); err != nil || !bytes.Equal(got.Data, data(index)) {
			t.Fatalf("entry %d is not read back: %v", index, err)
		}
	}
}
