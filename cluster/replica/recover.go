package replica

import (
	"errors"
	"fmt"
	"slices"

	"github.com/hashicorp/raft"

	"github.com/musterdb/muster/cluster/replica/command"
)

// recovery brings a state machine back: the newest whole image, then the log.
type recovery struct {
	cfg    Config
	log    *logStore
	images *imageStore
	fsm    *machine

	index, term uint64 // last entry applied, from image or log
	config      []byte // raft configuration at that entry, encoded
	configIndex uint64
	imaged      uint64   // index of the image that was restored or written last
	lastImage   uint64   // newest image index seen, damaged ones included
	replayed    int64    // log bytes replayed
	damaged     []string // images that were passed over, newest first
	firstDamage error    // of the first of them

	standIns map[string][]byte // see imageReader

	// latest and previous are the last two configurations, applied or not.
	latest, previous *membership
}

// errLogEndsEarly says that the log ends before the image.
var errLogEndsEarly = errors.New("the log ends before the snapshot")

// readLog replays what the log has after the image.
func (r *recovery) readLog() error {
	first, last, err := r.logBounds()
	if err != nil {
		return err
	}
	err = r.checkCoverage(first, last)
	superseded := errors.Is(err, errLogEndsEarly) && r.cfg.answersToPeers() || err == nil && r.contradictsImage()
	if superseded {
		// A crash came between receiving an image and removing the log that it replaces. Term and vote stay.
		return r.log.DeleteRange(first, last)
	}
	if err != nil {
		return err
	}
	if last > r.index {
		return r.replay(last)
	}
	return nil
}

// contradictsImage says whether the log has another leader's entry where the image ends.
func (r *recovery) contradictsImage() bool {
	var entry raft.Log
	return r.index > 0 && r.log.GetLog(r.index, &entry) == nil && entry.Term != r.term
}

// finish reports whether there was nothing to recover.
func (r *recovery) finish() (empty bool, err error) {
	if r.index == 0 {
		return r.latest.index == 0, nil
	}
	if len(r.config) == 0 {
		return false, &DamageError{Group: r.cfg.Name, File: r.log.dir, Offset: -1, What: "the log holds no raft configuration", Remedy: remedyRestore}
	}
	return false, nil
}

// setAside takes the damaged images out of the count of those kept. It is for
// the end of a recovery that succeeded without them.
func (r *recovery) setAside() error {
	for _, id := range r.damaged {
		if err := r.images.fs.setAside(id); err != nil {
			return fmt.Errorf("group %s: setting snapshot %s aside: %w", r.cfg.Name, id, err)
		}
	}
	return nil
}

func (r *recovery) logBounds() (first, last uint64, err error) {
	first, err = r.log.FirstIndex()
	if err != nil {
		return 0, 0, err
	}
	last, err = r.log.LastIndex()
	return first, last, err
}

// restoreImage restores the newest image that is whole. Damaged ones are set
// aside; whether the log makes up for them is for checkCoverage to say.
func (r *recovery) restoreImage() error {
	ids, err := r.images.fs.list()
	if err != nil {
		return fmt.Errorf("group %s: listing snapshots: %w", r.cfg.Name, err)
	}
	for i := len(ids) - 1; i >= 0; i-- {
		index, _ := parseImageID(ids[i])
		r.lastImage = max(r.lastImage, index)
		err := r.tryImage(ids[i])
		if err == nil {
			return nil
		}
		// Only damage is a reason to fall back. An image of a newer program, or a lack of memory, ends the start.
		if !errors.Is(err, ErrDamaged) {
			return err
		}
		r.cfg.Logger.Error("snapshot is damaged, trying the one before it", "err", err)
		r.damaged = append(r.damaged, ids[i])
		if r.firstDamage == nil {
			r.firstDamage = err
		}
	}
	return nil
}

// tryImage restores one image. Damage in it wraps ErrDamaged.
func (r *recovery) tryImage(id string) error {
	m, err := r.images.load(id)
	if errors.Is(err, command.ErrVersion) {
		return r.newerImage(id, err)
	}
	if err != nil {
		return r.imageDamage(id, manifestName, -1, err)
	}
	state, err := r.images.read(id, m)
	if err != nil {
		return r.imageDamage(id, stateName, -1, err)
	}
	defer func() { _ = state.Close() }() // it was only read
	state.standIns = r.standIns
	if err := r.images.restore(r.fsm, state, *m); err != nil {
		if errors.Is(err, command.ErrVersion) {
			return r.newerImage(id, err)
		}
		// The image is damaged only if its reader failed. Otherwise the state machine has refused bytes that are whole.
		if errors.Is(err, errUnread) || state.err == nil {
			return fmt.Errorf("group %s: restoring snapshot %s: %w", r.cfg.Name, id, err)
		}
		damage := r.imageDamage(id, stateName, -1, err)
		if frame, ok := errors.AsType[*frameError](state.err); ok {
			damage = r.imageDamage(id, stateName, frame.offset, errors.New(frame.what))
		}
		if part, ok := errors.AsType[*partError](state.err); ok {
			damage.File = part.path
			damage.Part = state.part.part.Name
		}
		return damage
	}
	r.index = m.index
	r.term = m.term
	r.imaged = m.index
	r.config = m.config
	r.configIndex = m.configIndex
	return nil
}

func (r *recovery) newerImage(id string, err error) error {
	return fmt.Errorf("group %s does not start on this node, nothing was changed: the snapshot %s: %w; %s", r.cfg.Name, r.images.fs.path(id, ""), err, remedyNewer)
}

func (r *recovery) imageDamage(id, file string, offset int64, err error) *DamageError {
	index, _ := parseImageID(id)
	return &DamageError{Group: r.cfg.Name, File: r.images.fs.path(id, file), Offset: offset, Index: index,
		What: "the snapshot cannot be read", Err: err, Remedy: "no older snapshot and log make up for it: " + remedyRestore}
}

// checkCoverage verifies that image and log together reach from the beginning to
// at least the newest image ever written. A log that ends before the image had
// a torn tail, or lost its end; the image holds what it held.
func (r *recovery) checkCoverage(first, last uint64) error {
	// A newer image was passed over as damaged, and the log does not cover what it held.
	if r.index < r.lastImage && (last < r.lastImage || first > r.index+1) {
		return r.firstDamage
	}
	switch {
	case last == 0:
		return r.checkNeverLed()
	case first > r.index+1:
		return &DamageError{Group: r.cfg.Name, File: r.log.segmentOf(first), Offset: -1, Index: first,
			What:   fmt.Sprintf("the log begins at entry %d, but the newest snapshot ends at %d: what lay between is missing", first, r.index),
			Remedy: remedyRestore}
	case last < r.index:
		return errLogEndsEarly
	}
	return nil
}

// checkNeverLed refuses to start from nothing where there once was something:
// a group without log and image must never have had a leader. A replica that joins
// learns the term before it gets either.
func (r *recovery) checkNeverLed() error {
	if r.index > 0 || r.cfg.Join && r.cfg.answersToPeers() {
		return nil
	}
	term, err := r.log.GetUint64(keyCurrentTerm)
	if err != nil {
		return err
	}
	if term > firstTerm {
		return &DamageError{Group: r.cfg.Name, File: r.images.fs.path("", ""), Offset: -1,
			What: "snapshots and log are missing, although the group has led before", Remedy: remedyRestore}
	}
	return nil
}

// replay verifies the entries after the image and applies those that are known to be committed. Raft decides about the rest.
func (r *recovery) replay(last uint64) error {
	var committed uint64
	if r.cfg.Reached <= last { // it was applied before. A log that ends earlier is not the one that it was applied from
		committed = r.cfg.Reached
	}
	// An entry waits in pending until a later one shows it to be committed.
	var pending []*raft.Log
	size := 0 // bytes read since the last batch
	for index := r.index + 1; index <= last; index++ {
		entry, damage := r.read(index)
		if damage == nil {
			r.trackConfiguration(entry)
			size += len(entry.Data)
			pending = append(pending, entry)
			committed = max(committed, r.committedBy(entry))
		}
		ready := min(uint64(len(pending)), max(committed, r.index)-r.index)
		// What precedes a damaged entry is applied before the damage is reported: a start with Config.Recover goes on from there.
		if size >= r.cfg.Limits.BufferBytes || index == last || damage != nil {
			if err := r.apply(pending[:ready]); err != nil {
				return err
			}
			pending = slices.Delete(pending, 0, int(ready))
			size = 0
		}
		if damage != nil {
			return damage
		}
	}
	return nil
}

// prefetch shows entries to a Prefetcher. It leaves it to their applying to report one that is damaged.
func (r *recovery) prefetch(batch []*raft.Log) {
	sm, able := r.fsm.sm.(Prefetcher)
	if !able {
		return
	}
	defer func() {
		if p := recover(); p != nil { // applying says which entry is at fault
			r.cfg.Logger.Error("looking ahead in the log panicked", "panic", p)
		}
	}()
	sm.Prefetch(func(yield func(*command.Command) bool) {
		for _, entry := range batch {
			if entry.Type != raft.LogCommand {
				continue
			}
			list, _ := command.DecodeAll(entry.Data)
			for i := range list {
				if !yield(&list[i]) {
					return
				}
			}
		}
	})
}

// trackConfiguration notes the configuration of an entry that is one.
func (r *recovery) trackConfiguration(entry *raft.Log) {
	if entry.Type == raft.LogConfiguration {
		r.previous = r.latest
		r.latest = decodeMembership(entry.Index, entry.Data)
	}
}

// committedBy returns the index up to which an entry shows the log to be committed. What the only voter has on its disk is
// committed. Otherwise it is what the leader knew when it wrote the entry: a log with that entry is the leader's up to it.
func (r *recovery) committedBy(entry *raft.Log) uint64 {
	if r.cfg.Alone || r.latest.onlyVoter(r.cfg.NodeID) || r.cfg.Peers == nil && len(r.latest.servers) <= 1 {
		return entry.Index
	}
	if entry.Type != raft.LogCommand {
		return 0
	}
	return min(command.PeekCommitIndex(entry.Data), entry.Index)
}

func (r *recovery) read(index uint64) (*raft.Log, error) {
	entry := new(raft.Log)
	if err := r.log.GetLog(index, entry); err != nil {
		return nil, r.entryDamage(index, err)
	}
	return entry, nil
}

// markApplied notes that the state machine has an entry.
func (r *recovery) markApplied(entry *raft.Log) {
	r.index = entry.Index
	r.term = entry.Term
	r.replayed += int64(len(entry.Data))
	if entry.Type == raft.LogConfiguration {
		r.config = entry.Data
		r.configIndex = entry.Index
	}
}

// apply hands entries to the state machine. A command that cannot be decoded
// is damage; one that panics poisons the group before it has started.
func (r *recovery) apply(batch []*raft.Log) error {
	r.prefetch(batch)
	for _, entry := range batch {
		// One at a time, so that no result is kept: that of a small command can be a whole schema.
		err, failed := r.fsm.Apply(entry).(error)
		if !failed {
			r.markApplied(entry)
			continue
		}
		var p *PoisonError
		if errors.As(err, &p) {
			if cause, ok := p.Cause.(error); ok && errors.Is(cause, command.ErrChecksum) {
				return r.entryDamage(entry.Index, cause)
			}
		}
		return err
	}
	return nil
}

func (r *recovery) entryDamage(index uint64, err error) error {
	return &DamageError{Group: r.cfg.Name, File: r.log.segmentOf(index), Offset: -1, Index: index,
		What: "the log entry cannot be read", Err: err, Remedy: remedyRestore}
}
