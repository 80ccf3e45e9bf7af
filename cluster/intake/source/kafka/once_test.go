package kafka

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/musterdb/muster/cluster/backup"
	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/clustertest"
	"github.com/musterdb/muster/cluster/intake/source"
	"github.com/musterdb/muster/cluster/node"
)

var alone = clustertest.Options{Nodes: 1}

// TestEachRecordOnceThroughDeaths dies just before a write, between the groups of a block, and just after the write. The topic grows
// after each death, so that a block which is cut anew would be another.
func TestEachRecordOnceThroughDeaths(t *testing.T) {
	f := start(t, alone)
	f.ask("CREATE SOURCE s FROM URL INTO visit")
	for groups := range spread + 1 {
		f.produceVisits(200)
		f.die(0, groups)
		f.produceVisits(100)
		stop := f.read(0)
		f.await("SELECT count(DISTINCT n) FROM visit", fmt.Sprint(f.visits))
		stop()
	}
	f.read(0)
	f.brokers.ShufflePartitionLeaders()
	f.produceVisits(100)
	f.wantVisitsOnce()
}

// TestABlockIsRepeatedUnderAWiderType lets rows in at the second attempt that were parked at the first. If a group's part were several
// commands, they would be cut elsewhere then.
func TestABlockIsRepeatedUnderAWiderType(t *testing.T) {
	f := start(t, alone)
	f.ask("CREATE SOURCE s FROM URL INTO visit")
	var values []string
	for n := range 700 { // of one contact; the first 600 would be one command, and all would be two
		values = append(values, fmt.Sprintf(`{"contact":"c","time":"2026-01-01T00:00:00Z","n":%v}`, float64(n)+float64(max(0, 100-n))*1e30))
	}
	f.produce(values...)
	f.die(0, spread)
	f.ask("ALTER EVENT visit n TYPE FLOAT")
	f.read(0)
	f.awaitEnd()
	f.await("SELECT count(*), count(DISTINCT n) FROM visit", "600 600")
}

// TestABlockOfSeveralCommands has more than one command's worth for one group. A wider type would shift rows from one to the next.
func TestABlockOfSeveralCommands(t *testing.T) {
	for _, widen := range []bool{false, true} {
		t.Run(fmt.Sprint("widen=", widen), func(t *testing.T) {
			f := start(t, alone)
			f.ask("ALTER EVENT visit ADD (note TEXT)")
			f.ask("CREATE SOURCE s FROM URL INTO visit")
			var values []string
			for n := range 16 { // the first 4 are no INT, and the others are two commands
				values = append(values, fmt.Sprintf(`{"contact":"c","time":"2026-01-01T00:00:00Z","n":%v,"note":"%d%s"}`,
					float64(n)+float64(max(0, 4-n))*1e30, n, strings.Repeat("x", 150<<10)))
			}
			f.produceBatch(kgo.ZstdCompression(), values...)
			f.die(0, spread)
			if widen {
				f.ask("ALTER EVENT visit n TYPE FLOAT")
			}
			f.read(0)
			if widen {
				f.awaitPause("in the same pieces")
			} else {
				f.awaitEnd()
			}
			f.await("SELECT count(*), count(DISTINCT n) FROM visit", "12 12")
		})
	}
}

func TestSeveralBlocksOfOneRead(t *testing.T) {
	f := start(t, alone)
	f.produceVisits(blockRecords + 100)
	f.ask("CREATE SOURCE s FROM URL INTO visit")
	f.die(0, 2)
	f.read(0)
	f.wantVisitsOnce()
}

// cramped is a writer that has memory for mapping only so many records at once.
type cramped struct {
	*source.Writer
	records int
}

func (c cramped) WriteRecords(ctx context.Context, src *catalog.Source, b source.Block) error {
	if len(b.Records) > c.records {
		return errors.New("the rows need more memory")
	}
	return c.Writer.WriteRecords(ctx, src, b)
}

func TestABlockThatCannotBeMappedIsHalved(t *testing.T) {
	f := start(t, alone)
	f.ask("CREATE SOURCE s FROM URL INTO visit")
	f.produceVisits(60)
	f.background(f.dispatcher(0, cramped{f.Service(0).Sources(), 16}).run)
	f.wantVisitsOnce()
}

func TestAReplacedLeaderOnlyRepeats(t *testing.T) {
	f := start(t, alone)
	f.ask("CREATE SOURCE s FROM URL INTO visit")
	f.read(0)
	f.background(f.dispatcher(0, f.Service(0).Sources()).run)
	for range 5 {
		f.produceVisits(100)
		f.await("SELECT count(DISTINCT n) FROM visit", fmt.Sprint(f.visits))
	}
	f.wantVisitsOnce()
}

func TestTheNextLeaderFinishesTheBlock(t *testing.T) {
	if testing.Short() {
		t.Skip("it waits for elections")
	}
	f := start(t, clustertest.Options{Nodes: 3})
	f.ask("CREATE SOURCE s FROM URL INTO visit")
	f.produceVisits(200)
	leader := f.Leader("meta")
	f.die(leader, 2)
	f.produceVisits(100)
	f.Kill(leader)
	for _, i := range f.Running() {
		f.read(i)
	}
	f.await("SELECT count(DISTINCT n) FROM visit", "300")
	f.wantVisitsOnce()
}

func TestARestoreGoesOnFromItsBackup(t *testing.T) {
	if testing.Short() {
		t.Skip("it writes a backup")
	}
	f, location, dir := start(t, clustertest.Options{Nodes: 1, OnDisk: true}), t.TempDir(), t.TempDir()
	f.ask("CREATE SOURCE s FROM URL INTO visit")
	f.produceVisits(200)
	f.die(0, 2)
	done, err := f.Node(0).BackupToStore(t.Context(), location, false)
	f.must(err)
	f.produceVisits(100)
	stop := f.read(0)
	f.wantVisitsOnce()
	stop()

	store, err := backup.Open(t.Context(), location)
	f.must(err)
	manifest, err := store.Manifest(t.Context(), done.ID)
	f.must(err)
	f.must(node.Restore(t.Context(), store, manifest, dir))
	f.Cluster = clustertest.Start(t, clustertest.Options{Nodes: 1, Configure: func(_ int, cfg *node.Config) { cfg.Dir, cfg.TriggerGuard = dir, f.guard }})
	f.read(0)
	f.wantVisitsOnce()
}

func TestABlockThatCannotBeRepeatedIsAskedAbout(t *testing.T) {
	for reason, spoil := range map[string]func(*fixture){
		"maps them otherwise": func(f *fixture) { f.ask("CREATE OR REPLACE SOURCE s FROM URL INTO visit (*, one = 1)") },
		"the same records":    func(f *fixture) { f.editOpen(func(a *announcement) { a.Ends[0], a.Ends[1], a.Ends[2] = 1, 1, 1 }) },
		"no longer has":       func(f *fixture) { f.editOpen(func(a *announcement) { a.Ends[0] += 10 }) }, // the brokers have lost its end
		"too long ago":        func(f *fixture) { f.editOpen(func(a *announcement) { a.Clock -= dedupWindow.Milliseconds() }) },
	} {
		t.Run(reason, func(t *testing.T) {
			f := start(t, alone)
			f.ask("ALTER EVENT visit ID event_id") // which these events do not have
			f.ask("CREATE SOURCE s FROM URL INTO visit")
			f.produceVisits(30)
			f.die(0, 0)
			spoil(f)
			f.read(0)
			f.awaitPause(reason)
			f.await("SELECT count(*) FROM visit", "0")
			f.ask("RESUME SOURCE s")
			f.wantVisitsOnce()
		})
	}
}

func (f *fixture) editOpen(edit func(*announcement)) {
	src := f.source()
	p, err := positionOf(src)
	f.must(err)
	edit(p.Open)
	text, err := json.Marshal(p)
	f.must(err)
	f.must(f.Node(0).ChangeSource(f.Context(), f.Schema(0, "shop"), catalog.OpAdvanceSource, &catalog.SourceChange{Name: "s", Moves: src.Moves, Position: text}))
}
