package live_test

import (
	"bufio"
	"bytes"
	"maps"
	"math"
	"os"
	"path/filepath"
	"testing"

	"github.com/musterdb/muster/cluster/live"
	"github.com/musterdb/muster/cluster/live/feed"
	"github.com/musterdb/muster/engine"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/slab"
)

func must(t *testing.T, err error) {
	if err != nil {
		t.Helper()
		t.Fatal(err)
	}
}

// entry is one entry of a group's log: a command of package live, a change, or several changes that add events of one type.
type entry struct {
	stamp   int64
	command []byte
	changes [][]byte
	under   live.Operation // of the changes
}

// replica is a group's state machine for one base.
type replica struct {
	*live.Shard
	t    *testing.T
	cfg  live.Config
	data *engine.Shard

	dataImage, liveImage []byte
	log                  []entry // since the image

	tableImages bytes.Buffer // those that liveImage is without
}

func newReplica(t *testing.T, feedBytes int64) *replica {
	cfg := live.Config{Cache: &live.Cache{}, Alloc: slab.New(), Feed: feed.Config{Dir: t.TempDir(), Keep: feedBytes}}
	r := &replica{t: t, cfg: cfg, data: engine.NewShard(cfg.Alloc)}
	r.Shard = live.NewShard(cfg, r.data)
	t.Cleanup(r.close)
	return r
}

func (r *replica) close() {
	must(r.t, r.Close(false))
	r.data.Close()
}

func (r *replica) apply(e entry) {
	if r.dataImage != nil {
		r.log = append(r.log, e)
	}
	if id, ok := live.Ended(e.command); ok {
		r.End(id, e.stamp)
		return
	}
	if e.command != nil {
		_, err := r.Command(e.command, e.stamp)
		must(r.t, err)
		return
	}
	var list []*change.Change
	for _, encoded := range e.changes {
		ch, err := change.Decode(encoded)
		must(r.t, err)
		list = append(list, ch)
	}
	if len(list) > 1 && !e.under.Ends && r.ApplyEvents(e.under, list, e.stamp) != nil {
		return
	}
	for _, ch := range list {
		_, err := r.ApplyUnder(e.under, ch, e.stamp)
		must(r.t, err)
	}
}

func (r *replica) warmAll() {
	for r.Warm(func() {}) {
	}
}

func (r *replica) takeImage() {
	pin, err := r.data.Pin()
	must(r.t, err)
	defer pin.Release()
	var image bytes.Buffer
	must(r.t, pin.WriteImage(&image))
	// Half of the images have their tables apart.
	state, largeBytes := r.Image(), int64(math.MaxInt64*(image.Len()%2))
	r.dataImage, r.liveImage, r.log = image.Bytes(), state.EncodeWithout(largeBytes), nil
	r.tableImages.Reset()
	for _, t := range state.LargeTables(largeBytes) {
		must(r.t, t.Rows.WriteInParts(&r.tableImages, 1, t.ID))
	}
}

// restart begins anew from the last image, or from one of now, and applies the log behind it again.
func (r *replica) restart() {
	if r.dataImage == nil {
		r.takeImage()
	}
	r.close()
	data, err := engine.ReadShard(r.cfg.Alloc, bytes.NewReader(r.dataImage))
	must(r.t, err)
	r.cfg.Cache = &live.Cache{}
	stored, err := r.cfg.Cache.DecodeImage(r.liveImage, bufio.NewReader(&r.tableImages))
	must(r.t, err)
	shard, err := live.ReadShard(r.cfg, data, stored)
	must(r.t, err)
	log := r.log
	r.Shard, r.data, r.dataImage, r.log = shard, data, nil, nil
	r.prefetch(log[:len(log)/2]) // a replay may know only a part of what comes
	for _, e := range log {
		r.apply(e)
	}
}

func (r *replica) prefetch(log []entry) {
	var rows []uint32
	var until int64
	for _, e := range log {
		until = max(until, e.stamp)
		for _, encoded := range e.changes {
			ch, err := change.Decode(encoded)
			must(r.t, err)
			rows = r.AppendRows(rows, ch)
		}
	}
	r.Prefetch(rows, until)
}

func (r *replica) files() map[string]string {
	names, err := filepath.Glob(filepath.Join(r.cfg.Feed.Dir, "*"))
	must(r.t, err)
	files := map[string]string{}
	for _, name := range names {
		content, err := os.ReadFile(name)
		must(r.t, err)
		files[filepath.Base(name)] = string(content)
	}
	return files
}

// compareFiles holds the feed's files, and the image with the block that is in no file yet, to another replica's. It returns how
// many files there are.
func (r *replica) compareFiles(other *replica) int {
	files := r.files()
	if others := other.files(); !maps.Equal(files, others) {
		r.t.Fatalf("the %d files of one replica differ from the %d of the other", len(files), len(others))
	}
	if !bytes.Equal(r.Image().Encode(), other.Image().Encode()) {
		r.t.Fatal("the replicas' images differ")
	}
	return len(files)
}
