package node

import (
	"cmp"
	"context"
	"errors"
	"log/slog"
	"os"
	"runtime"
	"sync"
	"sync/atomic"
	"time"

	"github.com/musterdb/muster/cluster/backup"
	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/catalog/placement"
	"github.com/musterdb/muster/cluster/internal/sharedpart"
	"github.com/musterdb/muster/cluster/internal/telemetry"
	"github.com/musterdb/muster/cluster/node/internal/backups"
	"github.com/musterdb/muster/cluster/node/internal/datadir"
	"github.com/musterdb/muster/cluster/node/internal/delivery"
	"github.com/musterdb/muster/cluster/node/internal/fsm"
	"github.com/musterdb/muster/cluster/node/internal/membership"
	"github.com/musterdb/muster/cluster/node/internal/rpc"
	"github.com/musterdb/muster/cluster/node/internal/stall"
	"github.com/musterdb/muster/cluster/replica"
	"github.com/musterdb/muster/cluster/transport/certs"
	"github.com/musterdb/muster/cluster/transport/peer"
	"github.com/musterdb/muster/cluster/webhook"
	"github.com/musterdb/muster/engine"
	"github.com/musterdb/muster/engine/exec/cache"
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
	// Memory is how many bytes the process may use. Close to it, writes and large statements are refused. 0 is no limit.
	Memory int64
	// Resident returns how many bytes the process uses; nil asks the system.
	Resident func() int64
	// Limits are those of every group; zero fields take the defaults.
	Limits replica.Limits
	// Recover starts with what is there where a part of the data folder is missing or older than the rest, and logs what is
	// gone. Without it such a start is refused.
	Recover bool
	// Leaves is the size of the result cache in bytes; 0 switches it off.
	Leaves int64
	// FeedBytes is how many bytes of transitions each shard with live segments keeps; 0 is feed.DefaultKeep.
	FeedBytes int64
	// TriggerGuard says where triggers may post; the zero value allows public addresses only.
	TriggerGuard webhook.Guard
	// PauseTriggers pauses all triggers at the start, before this node sends anything. They stay paused until they are resumed.
	PauseTriggers bool
	// BackupSchedule makes backups by themselves.
	BackupSchedule BackupSchedule
	// BackupRecipients encrypts every backup into a store.
	BackupRecipients backup.Recipients
	// Certificates, if not nil, says when those end that the server uses. The node raises an alarm a month before.
	Certificates func() []certs.End
	// Cluster connects the node to others. Without it the node is alone.
	Cluster *ClusterConfig
	// ManualFinalize keeps the version of the cluster, and so the data format, until an operator raises it. Until then the
	// previous release can still be started. An older version is raised to catalog.FloorVersion all the same.
	ManualFinalize bool

	// RestoreObserver makes the observer for the restore of a folder, which runs before ObserveWrites can be called.
	RestoreObserver func(*Node) WriteObserver

	behaviours []replica.Behaviour // of the versions of the cluster; tests know more than the program
	offline    bool                // a tool has opened the folder: no trigger is delivered, and no backup is made
}

// Node is this process's part of a cluster: the catalog, and any of the data groups. A node that is alone has and leads them all.
type Node struct {
	cfg     Config
	id      string          // a UUID
	opened  chan struct{}   // closed when all fields are set
	running context.Context // ends with stop
	stop    context.CancelFunc

	// The data folder. The pointers are nil if nothing is on disk.
	lock          *os.File
	marker        datadir.MarkerFile
	disk          *replica.DiskGuard
	reached       *datadir.ReachedWriter
	reachedBefore map[string]uint64 // the log index of each replica before this start, by datadir.ReachedKey
	startsEmpty   bool              // the node is alone, and had no replica before this start
	losses        losses

	// The replicas.
	cat            *catalog.Catalog
	catalog        catalogMachine // cat as a state machine
	meta           *replica.Group // the catalog's group
	data           [schema.Groups]atomic.Pointer[dataGroup]
	damaged        sync.Map // by groupID: why this node's replica could not be opened
	siblings       sharedpart.Groups
	imageGate      chan struct{}       // lets one group at a time write an image
	loadGate       chan struct{}       // see groupsAtOnce
	tookCatalog    chan error          // the outcome of startAlone, for Open
	syncs, commits telemetry.Histogram // of all replicas

	// The other nodes. network and peers are nil without a ClusterConfig.
	member  *membership.Member
	router  *rpc.Router
	network *peer.Network
	peers   *replica.Peers

	// Memory and cores, which all shards share.
	alloc        *slab.Allocator
	results      *cache.Store
	pool         *engine.Pool
	bulkCores    fsm.BulkCores
	limiters     limiters
	memoryParts  memoryParts
	writeReserve writeReserve

	// Writes.
	sessions     [placement.Groups]producerSessions
	gatherer     gatherer
	senders      senders
	pacedLoads   chan struct{} // a slot for each entry in flight of a load beside live segments
	loadingUntil atomic.Int64  // by Config.Elapsed
	pacedUntil   atomic.Int64  // likewise, for such a load

	// Reads.
	confirmed         confirmations
	followerReads     followerReads
	activeScans       activeScans
	groupsPerFragment int // tests read as if a node had only so many groups; 0 is all

	// Clocks.
	stamps    [schema.Groups]atomic.Int64 // the newest that reads have returned, ms
	setBack   clockSetbacks
	retention *retentionClock

	// Each part has one job and owns its state. Those in other packages reach the node through host.
	schemas     schemaChanger
	live        liveSegments
	eraser      eraser
	maintenance *maintenance
	due         baseQueues
	delivery    *delivery.Manager
	backups     *backups.Keeper
	restorer    *backups.Restorer

	observer      atomic.Pointer[WriteObserver]
	upgrading     baseLocks // see LockUpgrade
	recordWriters sync.Map  // see RecordWriters
}

// Open recovers the node's groups. A node that is alone returns when they serve. A member of a cluster does not wait
// for the others, unless its folder is below the floor (upgrade_floor.go). A new node waits until it is taken in.
func Open(cfg Config) (*Node, error) {
	if err := cfg.BackupSchedule.Check(cfg.Dir); err != nil {
		return nil, err
	}
	n := newNode(withDefaults(cfg))
	n.limiters = newLimiters(n.cfg)
	n.limiters.memory.ReclaimFrom(reclaimable{n})
	// The watch outlasts running, since the images of a stop need it too.
	watching, stopWatching := context.WithCancel(context.Background())
	n.limiters.stopWatching = stopWatching
	go n.limiters.memory.Watch(watching)
	if err := n.open(); err != nil {
		return nil, errors.Join(err, n.closeGroups())
	}
	n.watchReached()
	n.pool = engine.NewTimedPool(n.cfg.Workers, n.cfg.Elapsed)
	n.pool.SizeCodesBy(n.alloc)
	n.retention = newRetentionClock(n.cfg.Clock(), n.newestBefore(), n.cfg.Elapsed())
	n.maintenance = startMaintenance(n)
	// The first measurement comes before the first write, which is checked against it.
	n.member.WatchCapacity()
	// Calls of other nodes have arrived since open, and are refused until here: their handlers need the fields above.
	close(n.opened)
	// A member does not wait for leaders: its peers may be waiting for it to start.
	if !n.marker.InCluster() {
		if err := n.awaitLead(); err != nil {
			return nil, errors.Join(err, n.Close(context.Background()))
		}
	}
	// After a restore, the contacts that were erased since the backup are erased again before a trigger or a client can see them.
	if err := n.restorer.Start(); err != nil {
		return nil, errors.Join(err, n.Close(context.Background()))
	}
	if !n.cfg.offline {
		n.backups.Start()
	}
	n.member.WatchCertificates()
	n.maintenance.startWakeUps()
	if n.cfg.Memory > 0 {
		n.maintenance.every(followFreedEvery, n.maintenance.releaseFreePages)
	}
	if n.cfg.Memory > 0 && n.cfg.Dir != "" {
		n.maintenance.every(followFreedEvery, n.maintenance.imageRemovals)
	}
	n.maintenance.every(sweepConditionsEvery, n.live.conditions.Sweep)
	n.maintenance.loops.Go(n.maintenance.tidyFeeds) // the replay has kept more, for it did not know the triggers
	n.maintenance.every(tidyFeedsEvery, n.maintenance.tidyFeeds)
	// A tick before the restore is complete could record a transition of a contact that is about to be erased.
	n.restorer.Afterwards(n.maintenance.startLiveLoops)
	n.restorer.Afterwards(func() { n.maintenance.every(trimConsentsEvery, n.maintenance.trimConsents) })
	n.followCluster()
	// Founding is an ordinary operation on the catalog, so it needs all of the above.
	if err := n.member.FinishFounding(); err != nil {
		return nil, errors.Join(err, n.Close(context.Background()))
	}
	if n.cfg.offline {
		return n, nil
	}
	// Triggers start last, since what they send cannot be taken back.
	if err := n.delivery.Start(); err != nil {
		return nil, errors.Join(err, n.Close(context.Background()))
	}
	return n, nil
}

func newNode(cfg Config) *Node {
	n := &Node{
		cfg: cfg, cat: catalog.NewKnowing(uint64(len(cfg.behaviours))), alloc: slab.New(),
		imageGate: make(chan struct{}, 1), opened: make(chan struct{}), tookCatalog: make(chan error, 1),
		pacedLoads: make(chan struct{}, cfg.Workers), // one that waits for the disk leaves its core to other writers
		loadGate:   make(chan struct{}, groupsAtOnce(cfg.Memory)),
		bulkCores:  make(fsm.BulkCores, cfg.Workers),
	}
	n.running, n.stop = context.WithCancel(context.Background())
	n.catalog.Catalog = n.cat
	n.cat.Observe(n.baseChanged)
	n.results = cache.NewStore(n.alloc, cfg.Leaves)
	n.schemas.node = n
	n.live.node = n
	n.live.cache.CatalogRows = n.live.catalogRows
	for id := range placement.Groups {
		n.siblings.Dirs = append(n.siblings.Dirs, datadir.GroupDir(cfg.Dir, id))
	}
	n.eraser.node = n
	n.losses.node = n
	n.live.stalls = stall.NewTracker(n.cat, host{n}, cfg.Logger)
	return n
}

func (n *Node) isOpen() bool {
	select {
	case <-n.opened:
		return true
	default:
		return false
	}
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
	if cfg.Limits.BufferBytes == 0 {
		cfg.Limits.BufferBytes = int(cfg.Memory / logBufferDivisor)
	}
	if cfg.Cluster != nil {
		cfg.Cluster = membership.WithDefaults(*cfg.Cluster)
	}
	return cfg
}

func (n *Node) open() error {
	if err := n.openFolder(); err != nil {
		return err
	}
	// Joining a cluster changes the marker, which says which replicas are to be opened.
	if err := n.connect(); err != nil {
		return err
	}
	if err := n.prepareFloor(); err != nil {
		return err
	}
	// The handlers are registered before a group opens: a replica that comes to lead calls them at once, and the map has no lock.
	n.serveCalls()
	n.openBackups()
	n.openDelivery()
	err := n.openGroups()
	// The groups that did open have given their shards up for good, even if another one fails the start.
	n.losses.addLostShards()
	if err != nil || n.marker.InCluster() {
		return err
	}
	// Only a node that is alone can compare the two: a member's catalog may just lag behind its groups.
	if err := n.checkCatalog(context.Background()); err != nil {
		return err
	}
	return n.losses.unrecorded()
}

func (n *Node) openFolder() (err error) {
	dir := n.cfg.Dir
	// The lock comes first, so that no other process changes what is read next.
	if dir != "" {
		n.lock, err = datadir.Lock(dir)
		if err != nil {
			return err
		}
	}
	if err := n.marker.Open(dir, n.cfg.Recover); err != nil {
		return err
	}
	n.id = n.marker.Read().Node
	n.live.operations.begin(n.id)
	if dir == "" {
		return nil
	}
	// The replicas are checked against these indexes as they open. A folder without any can only be checked for missing groups.
	n.reachedBefore = datadir.ReadReached(dir)
	if len(n.reachedBefore) == 0 && !n.cfg.Recover && !n.marker.InCluster() {
		if err := datadir.MissingGroup(dir); err != nil {
			return err
		}
	}
	n.disk, err = replica.NewDiskGuard(dir, n.cfg.Disk)
	return err
}

// ID returns the node's UUID.
func (n *Node) ID() string { return n.id }

// Catalog returns the bases, schemas and loads.
func (n *Node) Catalog() *catalog.Catalog { return n.cat }

// Dir returns the data folder, empty for an ephemeral node.
func (n *Node) Dir() string { return n.cfg.Dir }

// Ready says why the node does not serve, or nil.
func (n *Node) Ready() error {
	if err := n.member.Outsider(); err != nil {
		return err
	}
	if n.marker.InCluster() {
		return cmp.Or(n.member.Ready(), n.checkFloor(), n.delivery.Ready())
	}
	var errs []error
	for _, g := range n.replicas() {
		errs = append(errs, g.Err())
	}
	return errors.Join(errs...)
}

// Notes says what an operator should know though the node serves, nothing if all is well.
func (n *Node) Notes() []string {
	notes := append(n.losses.list(), n.member.Alarms()...)
	if note := n.clockNote(); note != "" {
		notes = append(notes, note)
	}
	return notes
}

// Close stops the node: other nodes take over what it leads, statements that run are finished, every group writes an image for a short
// restart unless ctx ends before, and the logs are closed.
func (n *Node) Close(ctx context.Context) error {
	// Triggers stop first: they save their positions in the catalog, which this node may not lead after the handover.
	n.delivery.Stop()
	n.backups.LeaveStores(ctx)
	// The handover comes before stop, which ends the calls that it needs.
	n.member.HandOver(ctx)
	n.stop()
	if n.maintenance != nil {
		n.maintenance.stop()
	}
	// The probes have ended, so the record is final.
	n.member.SaveWitnessed()
	if n.pool != nil {
		n.pool.Close()
	}
	// Images come after maintenance has stopped, so that it writes nothing after them for the next start to replay.
	if n.cfg.Dir != "" {
		n.WriteImages(ctx)
	}
	n.senders.stop()
	// The version may have risen since followPlacement has looked. This needs the folder's lock, which closeGroups gives up.
	err := n.raiseFormat(n.cat.ClusterVersion())
	return errors.Join(err, n.closeGroups())
}

// shortReplay is the replay time up to which a group stops without an image: a base that was only read has none to write.
const shortReplay = 10 * time.Millisecond

// WriteImages writes an image of each group whose log would take a while to replay, or whose image is from before an upgrade.
// Without one nothing is lost.
func (n *Node) WriteImages(ctx context.Context) {
	for _, g := range n.replicas() {
		if g.ReplayTime() <= shortReplay && !g.HasOldImage() {
			continue
		}
		err := ctx.Err()
		if err == nil {
			err = g.SnapshotNow(ctx)
		}
		if err != nil {
			n.cfg.Logger.Warn("no snapshot was written; the next start replays the log", "group", g.Name(), "err", err)
		}
	}
}
