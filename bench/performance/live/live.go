// Package live measures live segments: the same writes, restarts and load on two copies of the generated base, one without live segments
// and one with them. It also measures what the segments of one contact cost.
//
// Unlike the other servers of bench/performance, this one runs in the benchmark's own process. The benchmark must stop its clock to
// check the transitions, and move it to reach the steady state.
package live

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"runtime/debug"
	"slices"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/musterdb/muster/bench"
	"github.com/musterdb/muster/bench/gen"
	"github.com/musterdb/muster/bench/results"
	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/storage/schema"
)

// Config says what is measured.
type Config struct {
	Base     gen.Config
	Data     string // a data folder with the base, which stays as it is
	Segments int
	For      time.Duration // of the writes that are measured
	Profile  string        // a file for the CPU profile of the steady state, or of single contacts; may be empty
}

// run is the measurement on one copy.
type run struct {
	Config
	figures
	dir    string
	clock  clock
	server *subject
	rows   rows
	probes sync.Map // when each was sent, by contact
	probed int
	inside atomic.Int64 // probes that the watcher has seen enter and not leave
}

// Measure fills both tables. It fails unless the transitions add up to the members.
func Measure(ctx context.Context, cfg Config, summary, details *results.Table) error {
	without, with := &run{Config: cfg}, &run{Config: cfg}
	without.Segments = 0
	for _, r := range []*run{without, with} {
		if err := r.onCopy(ctx, r.makeRoom, r.create, r.checkedWrites, r.restarts, r.load, r.steadyState); err != nil {
			return err
		}
	}
	report(summary, details, without, with)
	return nil
}

// writeLoad writes a file for each type, with as many events in all as the base has contacts, spread over its last 30 days.
func writeLoad(dir string, base gen.Config) error {
	r := rows{base, rand.New(rand.NewPCG(base.Seed, 1))}
	for t, e := range gen.EventTypes {
		file, n := eventHeader(t), base.Contacts*e.Percent/100
		for i := range n {
			file = r.appendEvents(file, t, 1, base.Clock.Add(-30*24*time.Hour/time.Duration(n)*time.Duration(n-i)))
		}
		if err := os.WriteFile(filepath.Join(dir, e.Name+".csv"), file, 0o600); err != nil {
			return err
		}
	}
	return nil
}

// copyData copies a data folder. Images never change and are linked: a disk that has just taken gigabytes is slow to sync for a while.
func copyData(from, to string) error {
	return fs.WalkDir(os.DirFS(from), ".", func(name string, d fs.DirEntry, err error) error {
		old, copied := filepath.Join(from, name), filepath.Join(to, name)
		switch {
		case err != nil:
			return err
		case d.IsDir():
			return os.Mkdir(copied, 0o700)
		case d.Name() == "state" && os.Link(old, copied) == nil:
			return nil
		}
		content, err := os.ReadFile(old)
		if err != nil {
			return err
		}
		return os.WriteFile(copied, content, 0o600)
	})
}

func (r *run) data() string { return filepath.Join(r.dir, "data") }

// onCopy opens a server on a copy of the base, and takes the steps up to the first that fails.
func (r *run) onCopy(ctx context.Context, steps ...func(context.Context) error) (err error) {
	if r.dir, err = os.MkdirTemp(filepath.Dir(r.Data), "copy-"); err != nil {
		return err
	}
	defer func() {
		if r.server != nil {
			err = errors.Join(err, r.server.close(false))
		}
		err = errors.Join(err, os.RemoveAll(r.dir))
	}()
	if err := errors.Join(copyData(r.Data, r.data()), writeLoad(r.dir, r.Base)); err != nil {
		return err
	}
	syscall.Sync() // else the first writes would wait for the copy
	r.rows, r.clock.at = rows{r.Base, rand.New(rand.NewPCG(r.Base.Seed, 2))}, r.Base.Clock.Add(time.Hour)
	r.clock.start()
	if r.server, err = open(r.data(), &r.clock); err != nil {
		return err
	}
	for _, step := range steps {
		if err := step(ctx); err != nil {
			return err
		}
	}
	return nil
}

// makeRoom sends events to all tiles. The base has whole seconds, and the first event with milliseconds has its tile laid out anew.
func (r *run) makeRoom(ctx context.Context) error {
	for t, e := range gen.EventTypes {
		if err := r.server.Send(ctx, "events/"+e.Name, r.rows.appendEvents(eventHeader(t), t, r.Base.Contacts/500+1, r.clock.now())); err != nil {
			return err
		}
	}
	return nil
}

// checkedWrites holds that the members before the writes, and who entered and left, make those after.
func (r *run) checkedWrites(ctx context.Context) error {
	if r.Segments == 0 {
		return r.writes(ctx)
	}
	sch, err := r.server.node.Schema(bench.Base)
	if err != nil {
		return err
	}
	members, err := r.count(ctx, sch)
	if err != nil {
		return err
	}
	sub, err := r.server.node.Subscribe(ctx, sch, node.SubscribeOptions{Segments: slices.Collect(maps.Keys(members))})
	if err != nil {
		return err
	}
	defer sub.Close()
	before, _ := r.server.node.Transitions(sch)
	r.clock.start()
	if err := r.watchedWrites(ctx); err != nil {
		return err
	}
	after, err := r.count(ctx, sch)
	if err != nil {
		return err
	}
	defer r.clock.start()
	recorded, _ := r.server.node.Transitions(sch)
	r.first.transitions = recorded - before
	if err := addUp(ctx, sub, int(r.first.transitions), members); err != nil {
		return err
	}
	for _, seg := range sch.Segments {
		if members[seg.ID] != after[seg.ID] {
			return fmt.Errorf("%s has %d members, but its transitions add up to %d", seg.Text, after[seg.ID], members[seg.ID])
		}
	}
	return nil
}

// count stops the clock and evaluates all live segments.
func (r *run) count(ctx context.Context, sch *schema.Schema) (map[schema.SegmentID]int64, error) {
	r.clock.stop()
	members := map[schema.SegmentID]int64{}
	for _, seg := range sch.Segments {
		if !seg.Live() {
			continue
		}
		count, err := r.server.Count(ctx, "COUNT "+seg.Text)
		if err != nil {
			return nil, err
		}
		members[seg.ID] = count
	}
	return members, r.server.node.RefreshLive(ctx, sch)
}

// longestWait is how long transitions that are recorded may take to arrive.
const longestWait = time.Minute

// addUp applies so many transitions to numbers of members.
func addUp(ctx context.Context, sub *node.Subscription, recorded int, members map[schema.SegmentID]int64) error {
	for added := 0; added < recorded; {
		soon, cancel := context.WithTimeout(ctx, longestWait)
		list, err := sub.Next(soon, 4096)
		cancel()
		if err != nil {
			return fmt.Errorf("after %d of %d transitions: %w", added, recorded, err)
		}
		added += len(list)
		for i := range list {
			if list[i].Entered {
				members[list[i].Segment]++
			} else {
				members[list[i].Segment]--
			}
		}
	}
	return nil
}

func (r *run) watchedWrites(ctx context.Context) error {
	stop, err := r.watch(ctx)
	if err != nil {
		return err
	}
	err = r.writes(ctx)
	time.Sleep(probeWindow) // the last probes leave while nobody writes
	err = cmp.Or(err, r.awaitProbes(ctx))
	stop()
	if err == nil && len(r.entries) == 0 && r.For > 5*probeWindow { // in a shorter run one stall can outlast all probes
		err = errors.New("no probe reached the watcher")
	}
	if err == nil && len(r.entries) != len(r.exits) {
		err = fmt.Errorf("of %d probes that entered, %d left", len(r.entries), len(r.exits))
	}
	return err
}

// awaitProbes returns when the watcher has seen all probes leave that it has seen enter, or has waited too long.
func (r *run) awaitProbes(ctx context.Context) error {
	for end := time.Now().Add(longestWait); r.inside.Load() > 0 && time.Now().Before(end) && ctx.Err() == nil; {
		time.Sleep(batchEvery)
	}
	return ctx.Err()
}

func (r *run) writes(ctx context.Context) (err error) {
	r.rows.Rand = rand.New(rand.NewPCG(r.Base.Seed, 3)) // how much was drawn so far depends on how long the steps before took
	debug.FreeOSMemory()
	before := bench.ProcessorTime()
	r.first.answers, err = r.traffic(ctx, r.For)
	r.first.processor = bench.ProcessorTime() - before
	for _, u := range r.server.node.ProcessUsage() {
		if u.Name == "resident" {
			r.resident = u.Bytes
		}
	}
	return err
}

// restarts times a start after a stop, and one that replays the log of half the writes.
func (r *run) restarts(ctx context.Context) (err error) {
	for i, crash := range []bool{false, true} {
		if crash {
			r.server.node.WarmLive(ctx)
			if _, err := r.traffic(ctx, r.For/2); err != nil {
				return err
			}
		}
		err, r.server = r.server.close(!crash), nil
		if err != nil {
			return err
		}
		if r.server, err = open(r.data(), &r.clock); err != nil {
			return err
		}
		r.starts[i] = r.server.took
	}
	return nil
}

// loadPause is the time between two single writes beside a load.
const loadPause = 20 * time.Millisecond

func (r *run) load(ctx context.Context) (err error) {
	r.server.node.WarmLive(ctx)
	begin := time.Now()
	r.besideLoad, err = r.beside(ctx, loadPause, func() error {
		for _, e := range gen.EventTypes {
			if err := r.server.copyFrom(ctx, e.Name, filepath.Join(r.dir, e.Name+".csv")); err != nil {
				return err
			}
		}
		return nil
	})
	r.loaded = time.Since(begin)
	return err
}
