package node

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"sync"
	"time"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/feed"
	"github.com/musterdb/muster/cluster/history"
	"github.com/musterdb/muster/cluster/live"
	"github.com/musterdb/muster/cluster/replica"
	"github.com/musterdb/muster/cluster/webhook"
	"github.com/musterdb/muster/engine"
	"github.com/musterdb/muster/engine/leaf"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
	"github.com/musterdb/muster/storage/slab"
)

// Config describes a node.
type Config struct {
	// Dir is the data folder, made if it does not exist. Empty keeps everything in memory, through the
	// same code.
	Dir string
	// Logger gets what happens; default discards.
	Logger *slog.Logger
	// Clock reads the wall clock in ms since 1970 UTC; default the host's.
	Clock func() int64
	// Elapsed is the time since some instant by a clock that never goes back; default the host's.
	Elapsed func() time.Duration
	// Fatal is called once when the log can no longer store: the process must end with
	// replica.ExitFatal and be started again. Nil panics.
	Fatal func(error)
	// Workers evaluate statements; default one for each core.
	Workers int
	// Disk says when writes are refused for want of space; zero fields take the defaults.
	Disk replica.DiskConfig
	// Limits are those of every group; zero fields take the defaults.
	Limits replica.Limits
	// Recover starts with what is there where a part of the data folder is missing or older than the rest, and logs what is
	// gone. Without it such a start is refused.
	Recover bool
	// Leaves is how many bytes the answers to conditions that are asked again and again may take; 0 keeps none.
	Leaves int64
	// FeedBytes is how many bytes of transitions each shard with live segments keeps; 0 is feed.DefaultKeep.
	FeedBytes int64
	// TriggerGuard says where triggers may post; the zero value allows public addresses only.
	TriggerGuard webhook.Guard

	behaviours []replica.Behaviour // of the versions of the cluster; tests know more than the program
}

// Node is this process's part of a cluster: all groups, on one node all of them leading.
type Node struct {
	cfg    Config
	id     string // a UUID, empty if nothing is on disk
	lock   *os.File
	cat    *catalog.Catalog
	meta   *replica.Group
	data   [schema.Groups]*dataGroup
	alloc  *slab.Allocator // of all shards: small bases share what they do not fill
	leaves *leaf.Store
	pool   *engine.Pool
	upkeep *upkeep
	leads  *leadership
	apart  int        // tests ask the groups as if a node had so many of them; 0 is all
	ddl    sync.Mutex // one schema change at a time on this node
	gates  gates      // of bases, held for reading by writes
	turns  turns

	delivery   *delivery
	liveCache  live.Cache
	liveBases  sync.Map // of *liveBase, by schema.BaseID
	timelines  history.Cache
	renewing   sync.Mutex    // held while boundaries are renewed: older ones must not overtake those of an erasure
	pacedLoads chan struct{} // a place for each entry of a load beside live segments that is under way

	setBack setBacks
	keep    *keepClock
	reached *reached // nil if nothing is on disk
	losses  losses
	had     map[string]uint64 // how far the groups were before this start
}

// metaName is the name of the group that holds the catalog.
const metaName = "meta"

func groupName(i int) string { return fmt.Sprintf("d%02d", i) }

// dataGroup is one data group with its state machine.
type dataGroup struct {
	*replica.Group
	sm *machine
}

// Open recovers the node's groups, all at once, and returns when they serve.
func Open(cfg Config) (*Node, error) {
	cfg = withDefaults(cfg)
	n := &Node{cfg: cfg, cat: catalog.NewKnowing(uint64(len(cfg.behaviours))), alloc: slab.New(), leads: newLeadership()}
	n.pacedLoads = make(chan struct{}, cfg.Workers+1) // one waits for the disk
	n.leaves = leaf.NewStore(n.alloc, cfg.Leaves)
	n.delivery = newDelivery(n)
	if err := n.open(); err != nil {
		return nil, errors.Join(err, n.closeGroups())
	}
	if err := n.checkCatalog(context.Background()); err != nil {
		return nil, errors.Join(err, n.closeGroups())
	}
	n.watchReached()
	n.pool = engine.NewTimedPool(cfg.Workers, cfg.Elapsed)
	n.keep = newKeepClock(cfg.Clock(), n.newestBefore(), cfg.Elapsed())
	n.upkeep = startUpkeep(n)
	if err := n.awaitLead(); err != nil {
		return nil, errors.Join(err, n.Close(context.Background()))
	}
	n.upkeep.keepLive()
	close(n.delivery.serving)
	return n, nil
}

func withDefaults(cfg Config) Config {
	if cfg.Logger == nil {
		cfg.Logger = slog.New(slog.DiscardHandler)
	}
	if cfg.Clock == nil {
		cfg.Clock = func() int64 { return time.Now().UnixMilli() }
	}
	if cfg.Elapsed == nil {
		begin := time.Now()
		cfg.Elapsed = func() time.Duration { return time.Since(begin) }
	}
	if cfg.Fatal == nil {
		cfg.Fatal = func(err error) { panic(err) }
	}
	if cfg.behaviours == nil {
		cfg.behaviours = replica.Behaviours()
	}
	if cfg.Workers <= 0 {
		cfg.Workers = runtime.GOMAXPROCS(0)
	}
	return cfg
}

func (n *Node) open() (err error) {
	var disk *replica.DiskGuard
	if n.cfg.Dir != "" {
		if n.lock, err = lockDataDir(n.cfg.Dir); err != nil {
			return err
		}
		if n.id, err = openDataDir(n.cfg.Dir, n.cfg.Recover); err != nil {
			return err
		}
		if n.had = readReached(n.cfg.Dir); len(n.had) == 0 && !n.cfg.Recover {
			if err := missingGroup(n.cfg.Dir); err != nil {
				return err
			}
		}
		if disk, err = replica.NewDiskGuard(n.cfg.Dir, n.cfg.Disk); err != nil {
			return err
		}
	}
	gate := make(chan struct{}, 1)
	var wg sync.WaitGroup
	errs := make([]error, schema.Groups+1)
	wg.Go(func() {
		n.meta, errs[schema.Groups] = replica.Open(n.groupConfig(0, n.cat, disk, gate))
	})
	for i := range n.data {
		wg.Go(func() {
			sm := newMachine(n.alloc, n.leaves)
			cfg := n.groupConfig(i+1, sm, disk, gate)
			sm.liveConfig = live.Config{Cache: &n.liveCache, Alloc: n.alloc, Feed: feed.Config{Dir: cfg.Dir, Keep: n.cfg.FeedBytes, Logger: n.cfg.Logger}}
			g, err := replica.Open(cfg)
			if err != nil {
				errs[i] = err
				return
			}
			n.data[i] = &dataGroup{g, sm}
		})
	}
	wg.Wait()
	return errors.Join(errs...)
}

// groupConfig describes the catalog's group, 0, or the data group before a number.
func (n *Node) groupConfig(group int, sm replica.StateMachine, disk *replica.DiskGuard, gate chan struct{}) replica.Config {
	name, dir := metaName, ""
	if group > 0 {
		name = groupName(group - 1)
	}
	if n.cfg.Dir != "" {
		dir = filepath.Join(n.cfg.Dir, name)
	}
	return replica.Config{
		Reached: n.had[name], Recover: n.cfg.Recover, Lost: n.losses.add,
		Dir: dir, Name: name, NodeID: n.id, StateMachine: sm, Logger: n.cfg.Logger, Clock: n.cfg.Clock, ClockSetBack: n.clockSetBack,
		Disk: disk, Fatal: n.cfg.Fatal, SnapshotGate: gate, Limits: n.cfg.Limits, Behaviours: n.cfg.behaviours,
		Lead: func(ctx context.Context) { n.lead(ctx, group) },
	}
}

// Catalog returns the bases, schemas and loads.
func (n *Node) Catalog() *catalog.Catalog { return n.cat }

// Dir returns the data folder, empty for an ephemeral node.
func (n *Node) Dir() string { return n.cfg.Dir }

// Ready says why the node does not serve, or nil.
func (n *Node) Ready() error {
	errs := []error{n.meta.Err()}
	for _, g := range n.data {
		errs = append(errs, g.Err())
	}
	return errors.Join(errs...)
}

// Notes says what an operator should know though the node serves, nothing if all is well.
func (n *Node) Notes() []string {
	notes := n.losses.list()
	if note := n.clockNote(); note != "" {
		notes = append(notes, note)
	}
	return notes
}

// losses are what a start with Config.Recover could not bring back.
type losses struct {
	mu  sync.Mutex
	all []string
}

func (l *losses) add(what string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.all = append(l.all, what)
}

func (l *losses) list() []string {
	l.mu.Lock()
	defer l.mu.Unlock()
	return slices.Clone(l.all)
}

// groupsOf returns the groups that hold a base.
func (n *Node) groupsOf(sch *schema.Schema) []*dataGroup {
	return n.data[sch.Options.First:][:sch.Options.Spread]
}

// groupOf returns the group that holds a contact.
func (n *Node) groupOf(id []byte, sch *schema.Schema) *dataGroup {
	return n.data[sch.Options.First+change.GroupOf(id, sch.Options.Spread)]
}

// Close stops the node: statements that run are finished, every group writes an image for a short
// restart unless ctx ends before, and the logs are closed.
func (n *Node) Close(ctx context.Context) error {
	n.delivery.stop()
	if n.upkeep != nil {
		n.upkeep.stop()
	}
	if n.pool != nil {
		n.pool.Close()
	}
	if n.cfg.Dir != "" {
		n.imageAll(ctx)
	}
	return n.closeGroups()
}

// shortReplay is the replay time up to which a group stops without an image: a base that was only read has none to write.
const shortReplay = 10 * time.Millisecond

// imageAll writes an image of each group whose log would take a while to replay. Without one nothing is lost.
func (n *Node) imageAll(ctx context.Context) {
	for _, g := range n.replicas() {
		if g.ReplayTime() <= shortReplay {
			continue
		}
		err := ctx.Err()
		if err == nil {
			err = g.SnapshotNow(ctx)
		}
		if err != nil {
			n.cfg.Logger.Warn("no image was written at the stop; the next start replays the log", "group", g.Name(), "err", err)
		}
	}
}

// replicas returns the groups that are open.
func (n *Node) replicas() []*replica.Group {
	var all []*replica.Group
	if n.meta != nil {
		all = append(all, n.meta)
	}
	for _, g := range n.data {
		if g != nil {
			all = append(all, g.Group)
		}
	}
	return all
}

func (n *Node) closeGroups() error {
	var errs []error
	for _, g := range n.replicas() {
		errs = append(errs, g.Close())
	}
	if n.reached != nil {
		errs = append(errs, n.reached.close())
	}
	for _, g := range n.data {
		if g != nil {
			g.sm.close()
		}
	}
	if n.lock != nil {
		errs = append(errs, n.lock.Close())
	}
	return errors.Join(errs...)
}
