// Package livebench owns the benchmark of live segments: the same writes, restarts and load on two copies of the benchmark's base,
// one without live segments and one with them. It fails unless the transitions add up to the members. It also measures
// the steady state (Steady), and what the segments of one contact cost (SegmentsOf).
package livebench

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"runtime/debug"
	"slices"
	"strconv"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/musterdb/muster/bench"
	"github.com/musterdb/muster/bench/gen"
	"github.com/musterdb/muster/cluster/client"
	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/storage/schema"
)

// Config says what is measured.
type Config struct {
	Base     gen.Config
	Data     string // a data folder with the base, which stays as it is
	Segments int
	For      time.Duration // of the writes that are measured
	// Copy runs a COPY statement, as the command line does.
	Copy func(ctx context.Context, to *client.Client, statement string) error
	// Profile is called before the writes, or the load, beside live segments, and what it returns after them.
	Profile func(load bool) (stop func() error, err error)
}

// run is the measurement on one copy.
type run struct {
	Config
	figures
	steadyFigures
	dir    string
	clock  clock
	server *subject
	rows   rows
	probes sync.Map // when each was sent, by contact
	probed int
	inside atomic.Int64 // probes that the watcher has seen enter and not leave
}

// Run measures and writes a table in Markdown.
func Run(ctx context.Context, w io.Writer, cfg Config) error {
	dir, err := os.MkdirTemp(filepath.Dir(cfg.Data), "living-")
	if err != nil {
		return err
	}
	defer func() { _ = os.RemoveAll(dir) }()
	if err := writeLoad(dir, cfg.Base); err != nil {
		return err
	}
	without, with := &run{Config: cfg, dir: dir}, &run{Config: cfg, dir: dir}
	without.Segments = 0
	for _, r := range []*run{without, with} {
		if err := r.measure(ctx); err != nil {
			return err
		}
	}
	report(w, cfg, &without.figures, &with.figures)
	fmt.Fprintln(w)
	with.report(w, cfg)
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

// start opens a server on a copy of the base.
func (r *run) start() (err error) {
	r.rows, r.clock.at = rows{r.Base, rand.New(rand.NewPCG(r.Base.Seed, 2))}, r.Base.Clock.Add(time.Hour)
	r.clock.start()
	if err := errors.Join(os.RemoveAll(r.data()), copyData(r.Data, r.data())); err != nil {
		return err
	}
	syscall.Sync() // else the first writes would wait for the copy
	r.server, err = open(r.data(), &r.clock)
	return err
}

func (r *run) measure(ctx context.Context) (err error) {
	if err := r.start(); err != nil {
		return err
	}
	steady := func(ctx context.Context) error { return r.steadyState(ctx, false) }
	for _, step := range []func(context.Context) error{r.makeRoom, r.create, r.checkedWrites, r.restarts, r.load, steady} {
		if err = step(ctx); err != nil {
			break
		}
	}
	if r.server != nil {
		err = errors.Join(err, r.server.close(false))
	}
	return err
}

// makeRoom sends events to all tiles. The base has whole seconds, and the first event with milliseconds has its tile laid out anew.
func (r *run) makeRoom(ctx context.Context) error {
	for t, e := range gen.EventTypes {
		if _, err := r.server.send(ctx, "events/"+e.Name, r.rows.appendEvents(eventHeader(t), t, r.Base.Contacts/500+1, r.clock.now())); err != nil {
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
	if err := r.addUp(ctx, sub, int(recorded-before), members); err != nil {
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
		answer, took, err := r.server.ask(ctx, "COUNT %s", seg.Text)
		if err != nil {
			return nil, err
		}
		r.evaluatedTwice += took
		_, number, _ := bytes.Cut(answer, []byte("\n"))
		if members[seg.ID], err = strconv.ParseInt(string(bytes.TrimSpace(number)), 10, 64); err != nil {
			return nil, err
		}
	}
	return members, r.server.node.RefreshLive(ctx, sch)
}

// longestWait is how long transitions that are recorded may take to arrive.
const longestWait = time.Minute

// addUp applies so many transitions to numbers of members.
func (r *run) addUp(ctx context.Context, sub *node.Subscription, recorded int, members map[schema.SegmentID]int64) error {
	for r.transitions < recorded {
		soon, cancel := context.WithTimeout(ctx, longestWait)
		list, err := sub.Next(soon, 4096)
		cancel()
		if err != nil {
			return fmt.Errorf("after %d of %d transitions: %w", r.transitions, recorded, err)
		}
		r.transitions += len(list)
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
	err = r.profiled(false, func() error { return r.writes(ctx) })
	time.Sleep(probeWindow) // the last probes leave while nobody writes
	err = cmp.Or(err, r.awaitProbes(ctx))
	stop()
	if err == nil && len(r.entries) == 0 && r.For > 5*probeWindow { // in a shorter run one stall can outlast all probes
		err = errors.New("no probe reached the watcher; load the base anew if its clock is ahead of the benchmark's")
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

func (r *run) profiled(load bool, work func() error) error {
	if r.Segments == 0 {
		return work()
	}
	stop, err := r.Profile(load)
	if err != nil {
		return err
	}
	return errors.Join(work(), stop())
}

func (r *run) writes(ctx context.Context) (err error) {
	r.rows.Rand = rand.New(rand.NewPCG(r.Base.Seed, 3)) // how much was drawn so far depends on how long the steps before took
	debug.FreeOSMemory()
	before := bench.ProcessorTime()
	r.answers, err = r.traffic(ctx, r.For)
	r.processor = bench.ProcessorTime() - before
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

func (r *run) load(ctx context.Context) (err error) {
	r.server.node.WarmLive(ctx)
	stopSyncs, err := timeSyncs(filepath.Join(r.dir, "synced"))
	if err != nil {
		return err
	}
	begin := time.Now()
	r.besideLoad, err = r.beside(ctx, loadPause, func() error {
		return r.profiled(true, func() error {
			for _, e := range gen.EventTypes {
				if err := r.Copy(ctx, r.server.client, fmt.Sprintf("COPY %s FROM '%s'", e.Name, filepath.Join(r.dir, e.Name+".csv"))); err != nil {
					return err
				}
			}
			return nil
		})
	})
	r.loaded = time.Since(begin)
	syncs, failed := stopSyncs()
	r.syncsBesideLoad = syncs
	return errors.Join(err, failed)
}
