package replica

import (
	"context"
	"errors"
	"fmt"
	"io"
	"path/filepath"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"

	"github.com/musterdb/muster/cluster/internal/wait"
	"github.com/musterdb/muster/cluster/replica/command"
)

// Group is one raft group on this node. All methods may be called from any
// goroutine.
type Group struct {
	cfg    Config
	lock   io.Closer
	log    *logStore
	images *imageStore
	fsm    *machine
	raft   *raft.Raft
	start  time.Time
	before int64 // the newest stamp when the group was recovered, ms

	raftLog   *raftLog
	transport *transport
	hashes    hashes
	recovered uint64 // the index that Open came to

	proposeMu  wait.Mutex
	lastStamp  int64
	budget     *budget
	dispatcher dispatcher
	queue      chan inFlight
	completed  chan struct{} // closed when complete has returned

	closeOnce sync.Once
	closeErr  error
	ctx       context.Context // ends when Close begins
	cancel    context.CancelFunc
	closing   <-chan struct{} // of ctx
	loops     sync.WaitGroup
	led       chan struct{} // closed when this node first leads and has applied everything
	ledOnce   sync.Once
	leadTerm  atomic.Uint64 // the last term in which it did
	transfers atomic.Int32  // of leadership, under way
	broken    chan struct{} // closed when stopped is set
	stopped   atomic.Pointer[error]

	imaging      semaphore                 // one image at a time in this group, written or received
	received     atomic.Pointer[imageSink] // an image that waits for raft to take it
	installing   *manifest                 // of the one that raft took last
	unreadable   atomic.Pointer[string]    // the id of an image that could not be read
	purge        *purge
	trouble      fileTrouble
	lastImage    atomic.Int64  // monotonic ms of the last image
	imageVersion atomic.Uint64 // of the cluster, under which the newest image was written; 0 without one
	imageBytes   atomic.Uint64 // of the newest image that was written since Open
	logMeasured  int64         // monotonic ms; of the policy's loop
	imagedBytes  atomic.Int64  // machine.bytes covered by the newest image
	imagedSpent  atomic.Int64  // machine.spent, likewise
}

// Open recovers the group in cfg.Dir, or begins a new one, and returns when
// all that is known to be committed has been applied. Who leads it is then still to be seen. Damage that
// neither an older image nor the log makes up for is a DamageError.
func Open(cfg Config) (*Group, error) {
	cfg, err := cfg.withDefaults()
	if err != nil {
		return nil, err
	}
	g := &Group{
		cfg: cfg, fsm: newMachine(cfg), start: time.Now(),
		budget:  newBudget(cfg.Limits.Outstanding, cfg.Limits.OutstandingBytes),
		queue:   make(chan inFlight, 2*cfg.Limits.Outstanding),
		imaging: newSemaphore(), led: make(chan struct{}), broken: make(chan struct{}), completed: make(chan struct{}),
	}
	g.ctx, g.cancel = context.WithCancel(context.Background())
	g.closing = g.ctx.Done()
	g.transport = newTransport(g)
	g.purge = &g.fsm.purge
	g.fsm.onPoison = g.onPoison
	if err := g.open(); err != nil {
		var damage *DamageError
		if cfg.answersToPeers() && errors.As(err, &damage) {
			damage.Remedy = remedyRebuild
		}
		return nil, errors.Join(err, g.abandon())
	}
	return g, nil
}

// abandon undoes an open that failed.
func (g *Group) abandon() error {
	if g.raft != nil {
		return g.Close()
	}
	return g.closeFiles()
}

func (g *Group) open() (err error) {
	if err := g.openFiles(); err != nil {
		return err
	}
	// The entries to skip are read before the replay, which would stop at them otherwise.
	g.fsm.skips, err = readNotes(g.cfg.Dir, noteSkip)
	if err != nil {
		return err
	}
	began := time.Now()
	r := &recovery{cfg: g.cfg, images: g.images, fsm: g.fsm}
	empty, err := g.recover(r)
	if err != nil {
		return err
	}
	if r.firstDamage != nil && !g.cfg.Recover {
		g.noteDamage(fmt.Errorf("%s: an older snapshot and the log have made up for it", r.images.fs.path(r.damaged[0], "")))
	}
	// Damaged images are moved only after the recovery has succeeded without them: a start that is refused changes nothing.
	if err := errors.Join(r.setAside(), g.resolveNotes()); err != nil {
		return err
	}
	if err := g.images.sweepParts(); err != nil {
		g.cfg.Logger.Warn("the files of an unfinished snapshot could not be removed", "err", err)
	}
	// The configuration is written after the replay and before raft starts: its entry follows the recovered log, and nothing else
	// appends yet.
	if err := g.bootstrapIfNeeded(r, empty); err != nil {
		return fmt.Errorf("group %s: writing its first configuration: %w", g.cfg.Name, err)
	}
	g.findFallback()
	g.log.dropCachedTail()
	g.cfg.Logger.Debug("group recovered", "index", r.index, "replayed_bytes", r.replayed, "took", time.Since(began))
	return g.startRaft(r)
}

// bootstrapIfNeeded makes this replica the only member of a new group, or of one that is opened with Config.Alone. It can be repeated
// after a crash in its middle.
func (g *Group) bootstrapIfNeeded(r *recovery, empty bool) error {
	m := r.latest
	if g.cfg.Peers == nil && len(m.servers) == 1 {
		// It is this replica, however it is called: "local" in folders from before nodes had ids, another node's id in a backup.
		g.cfg.NodeID = string(m.servers[0].ID)
	}
	wanted := g.cfg.Alone || empty && !g.cfg.Join
	already := len(m.servers) == 1 && m.onlyVoter(g.cfg.NodeID)
	if !wanted || already {
		return nil
	}
	term, err := g.log.GetUint64(keyCurrentTerm)
	if err != nil {
		return err
	}
	// The entry gets a term of its own, so that it cannot be taken for one that a former leader wrote at the same index.
	term++
	if empty {
		term = firstTerm
	}
	entry, err := appendLoneVoter(g.cfg, g.log, r.index+1, term)
	if err != nil {
		return err
	}
	// The only voter's entry is committed as soon as it is stored.
	r.trackConfiguration(entry)
	return r.apply([]*raft.Log{entry})
}

// openFiles opens the group's directory and images; the log comes once they are read.
func (g *Group) openFiles() (err error) {
	if g.cfg.Dir == "" {
		g.images = newImageStore(g.cfg.Name, newMemImages(), g.cfg.Limits.SnapshotRate)
		return nil
	}
	if err := MakeDir(g.cfg.Dir); err != nil {
		return err
	}
	if err := checkPermissions(g.cfg.Name, g.cfg.Dir); err != nil {
		return err
	}
	// Lock first: opening the images removes unfinished ones, which another process could be writing.
	g.lock, err = lockDir(g.cfg.Dir)
	if err != nil {
		return err
	}
	disk, err := openDiskImages(filepath.Join(g.cfg.Dir, "snap"))
	if err != nil {
		return fmt.Errorf("group %s: opening the snapshots: %w", g.cfg.Name, err)
	}
	g.images = newImageStore(g.cfg.Name, disk, g.cfg.Limits.SnapshotRate)
	g.images.parts = newPartFiles(g.cfg.Dir, g.cfg.Logger)
	g.images.parts.damaged = g.noteDamage
	if g.cfg.Siblings != nil {
		g.images.parts.siblings = g.cfg.Siblings
	}
	if g.cfg.wrapImages != nil {
		g.images.fs = g.cfg.wrapImages(disk)
	}
	return nil
}

// startRaft starts raft at the index that the recovery has reached.
func (g *Group) startRaft(r *recovery) (err error) {
	g.before = g.fsm.stamp
	g.recovered = r.index
	g.raftLog = &raftLog{logStore: g.log, g: g}
	g.raftLog.latest.Store(r.latest)
	g.raftLog.previous.Store(r.previous)
	g.raftLog.term, err = g.log.GetUint64(keyCurrentTerm)
	if err != nil {
		return err
	}
	// Hashes are taken only from here on: nobody would compare those of the replay.
	if sm, able := g.cfg.StateMachine.(Hasher); able && g.cfg.Peers != nil {
		g.hashes.pins = make(chan markedPin, 1)
		g.fsm.onHashMark = func(index uint64, mark command.Mark) { g.takeHashes(sm, index, mark) }
	}
	// Raft is told of a snapshot at the recovered index, so that it applies none of the replayed entries again.
	if r.index > 0 {
		g.images.asRestored(&raft.SnapshotMeta{
			Version: raft.SnapshotVersionMax, ID: "restored", Index: r.index, Term: r.term,
			Configuration: raft.DecodeConfiguration(r.config), ConfigurationIndex: r.configIndex,
		})
	}
	g.raft, err = raft.NewRaft(raftConfig(g.cfg), raftMachine{g.fsm, g}, g.raftLog, g.raftLog, raftImages{g.images, g}, g.transport)
	g.images.asRestored(nil)
	if err != nil {
		return fmt.Errorf("group %s: starting raft: %w", g.cfg.Name, err)
	}
	g.imageVersion.Store(g.fsm.capturedVersion.Load())
	g.chooseSegmentSize()
	g.startLoops()
	return nil
}

func (g *Group) startLoops() {
	go g.complete()
	// The transport may use g.raft from here on, and only then do other nodes find the replica.
	close(g.transport.started)
	g.loops.Go(g.watchLeadership)
	g.loops.Go(g.policy)
	if g.cfg.Peers != nil {
		g.cfg.Peers.add(g)
		g.loops.Go(g.watchLeader)
		// The only voter starts its election at once instead of waiting for the election timeout.
		if g.commitsAlone() {
			g.transport.post(&raft.TimeoutNowRequest{RPCHeader: envelope{From: g.ID()}.header()})
		}
	}
	if g.fsm.onHashMark != nil {
		g.loops.Go(g.writeHashMarks)
		g.loops.Go(g.sumPins)
		g.loops.Go(g.compareHashes)
	}
}

// usable says why the group takes no proposals, nil if it does.
func (g *Group) usable() error {
	select {
	case <-g.closing:
		return ErrClosed
	default:
	}
	return g.failure()
}

// failure says why the replica has stopped, nil if it has not.
func (g *Group) failure() error {
	if p := g.stopped.Load(); p != nil {
		return *p
	}
	return g.log.latchedError()
}

// stop makes the replica refuse everything, to its peers too, until it is opened again.
func (g *Group) stop(err error) {
	if g.stopped.CompareAndSwap(nil, &err) {
		g.transport.silence()
		close(g.broken)
		g.fsm.progress.fail(err)
	}
}

// halt stops a replica whose state or log is wrong. It applies nothing more.
func (g *Group) halt(err error) {
	if g.fsm.halted.CompareAndSwap(nil, &err) {
		g.cfg.Logger.Error("the replica has stopped", "err", err)
	}
	g.stop(err)
}

// onFatal stops the replica and tells the process.
func (g *Group) onFatal(err error) {
	g.cfg.Logger.Error("log failed, the process must be restarted", "err", err)
	g.stop(err)
	if g.cfg.Fatal != nil {
		g.cfg.Fatal(err)
	}
}

// Name returns Config.Name.
func (g *Group) Name() string { return g.cfg.Name }

// Applied returns the log index the state machine has reached.
func (g *Group) Applied() uint64 { return g.fsm.progress.applied.Load() }

// CommitIndex returns the highest log index known to be committed.
func (g *Group) CommitIndex() uint64 { return max(g.raft.CommitIndex(), g.Applied()) }

// Reached returns the log index of the newest command that the state machine got, or a later one.
func (g *Group) Reached() uint64 { return g.fsm.reached.Load() }

// LastStamp returns the group's clock: the newest stamp applied, ms.
func (g *Group) LastStamp() int64 { return g.fsm.published.Load() }

// RecoveredStamp returns the newest stamp from before this opening, ms, 0 if there was none.
func (g *Group) RecoveredStamp() int64 { return g.before }

// Err returns why the group takes no proposals (ErrPoisoned, ErrFatal,
// ErrDamaged, ErrDiverged, ErrClosed), or nil.
func (g *Group) Err() error { return g.usable() }

// monotonic returns milliseconds since the group was opened.
func (g *Group) monotonic() int64 { return time.Since(g.start).Milliseconds() }

// closeDrain is how long Close waits for proposals in flight.
const closeDrain = 15 * time.Second

// Close refuses new proposals, waits for those in flight, and stops. It writes
// no image; call SnapshotNow before it for a short restart.
func (g *Group) Close() error {
	g.closeOnce.Do(func() { g.closeErr = g.close() })
	return g.closeErr
}

func (g *Group) close() error {
	// Cancel first: from here on usable fails, so a proposal that gets proposeMu after us does not touch the closed queue.
	g.cancel()
	// A leader that falls silent steps down, which settles the proposals that no majority takes.
	defer time.AfterFunc(g.cfg.Limits.Heartbeat, g.transport.silence).Stop()
	// Readers and images are released before the loops are waited for, which may be among them.
	g.fsm.progress.fail(ErrClosed)
	g.images.abort()
	g.proposeMu.Lock() // after this, nothing enters the queue
	g.flush()
	close(g.queue)
	g.proposeMu.Unlock()
	g.loops.Wait()
	// Raft still runs while the proposals in flight are waited for: shut down earlier, it would leave their outcome unknown.
	select {
	case <-g.completed:
	case <-time.After(closeDrain):
		g.cfg.Logger.Error("proposals were still in flight at close")
	}
	g.transport.silence()
	if g.cfg.Peers != nil {
		g.cfg.Peers.remove(g)
	}
	err := g.raft.Shutdown().Error()
	// Raft has stopped applying, so no new pin can follow those that are released here, and the files can be closed.
	g.hashes.releasePins()
	g.imaging <- struct{}{} // for good: nothing writes into the directory after Close
	return errors.Join(err, g.closeFiles())
}

// closeFiles closes what openFiles opened.
func (g *Group) closeFiles() error {
	var errs []error
	if g.log != nil {
		errs = append(errs, g.log.Close())
	}
	if g.lock != nil {
		errs = append(errs, g.lock.Close())
	}
	return errors.Join(errs...)
}
