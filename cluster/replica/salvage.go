package replica

import (
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"
)

// A log that is damaged, or lost its end, is not always needed: after a stop the image has everything. How far a group was
// is known from outside of its directory (Config.Reached), so that a start can tell three cases apart:
//
//   - The state machine has come at least that far without what is damaged. The start goes on, says so, and begins the log anew.
//   - Something is missing. The start is refused, and nothing is changed.
//   - Something is missing and Config.Recover is set. The start goes on with all that could be read, and says what is gone.
//
// A replica with peers has only the second case. Its log also holds its vote, and entries that it has acknowledged and not applied.

// recover brings the state machine back and leaves a log that fits it. It reports whether there was nothing to recover.
func (g *Group) recover(r *recovery) (empty bool, err error) {
	// The image comes first: its index says where the replay begins, and its configuration who may commit.
	if err := r.restoreImage(); err != nil {
		return false, err
	}
	r.latest = decodeMembership(r.configIndex, r.config)
	r.previous = r.latest
	err = g.openLogFor(r)
	if err == nil {
		err = r.readLog()
	}
	if sm, able := r.fsm.sm.(Salvager); able && g.cfg.Recover && err != nil && errors.Is(err, r.firstDamage) {
		err = r.salvageParts(sm)
	}
	if err == nil {
		err = g.restoreTerm(r)
	}
	// These two outcomes of reading the log may be mended by beginning a new one.
	if errors.Is(err, errLogEndsEarly) {
		g.cfg.Logger.Warn("the log ends before the snapshot, which has everything that it had; a new log is begun", "image", r.index)
		err = g.startNewLog(r)
	}
	if errors.Is(err, ErrDamaged) {
		err = g.recoverFromLogDamage(r, err)
	}
	if err != nil {
		return false, err
	}
	// Last, because only now it is known how far image and log together have come.
	if err := r.checkReached(); err != nil {
		return false, err
	}
	return r.finish()
}

func (g *Group) openLogFor(r *recovery) (err error) {
	dir := ""
	if g.cfg.Dir != "" {
		dir = filepath.Join(g.cfg.Dir, "log")
	}
	g.log, err = openLog(g.cfg, dir, g.onFatal)
	r.log = g.log
	return err
}

// recoverFromLogDamage goes on after damage in the log, if it may.
func (g *Group) recoverFromLogDamage(r *recovery, damage error) error {
	// Nothing is lost if the state has all that the group is known to have had, and no other replica relies on this log.
	whole := g.cfg.Reached > 0 && r.index >= g.cfg.Reached && len(r.latest.voters) <= 1 && !g.cfg.answersToPeers()
	if !whole && !g.cfg.Recover {
		return damage
	}
	if whole {
		g.cfg.Logger.Warn("the log is damaged, but what the group had is in the snapshot; a new log is begun", "err", damage, "image", r.index)
		return g.startNewLog(r)
	}
	// From here on entries are given up. The damaged files are preserved first, since opening them unchecked may change them.
	if err := g.preserveLog(); err != nil {
		return err
	}
	if g.log == nil { // read what stands before the damage
		g.cfg.skipTailRepair = true
		if err := g.openLogFor(r); err == nil {
			_ = r.readLog() // it ends at the damage, which is known
		}
		g.cfg.skipTailRepair = false
	}
	g.cfg.lost(fmt.Sprintf("group %s goes on with what could be read, up to entry %d: %v", g.cfg.Name, r.index, damage))
	return g.startNewLog(r)
}

// preserveLog moves the log to where damaged images are kept until the next image, and leaves a copy to work with: the library
// may still hold the files, since it panicked.
func (g *Group) preserveLog() error {
	dir := filepath.Join(g.cfg.Dir, "log")
	if g.log != nil {
		return nil // it can be read up to the damage as it is
	}
	if err := os.RemoveAll(g.preservedLogDir()); err != nil {
		return err
	}
	if err := os.Rename(dir, g.preservedLogDir()); err != nil {
		if errors.Is(err, fs.ErrNotExist) {
			return nil
		}
		return err
	}
	return os.CopyFS(dir, os.DirFS(g.preservedLogDir()))
}

func (g *Group) preservedLogDir() string {
	return filepath.Join(g.cfg.Dir, "snap", "log"+damagedSuffix)
}

// startNewLog begins an empty log after what the state machine has.
func (g *Group) startNewLog(r *recovery) error {
	// The image is durable before the log is moved: until then the log is the only copy of what was replayed.
	if r.index > r.imaged {
		if err := r.images.write(r.fsm, imageOptions{}); err != nil {
			return fmt.Errorf("group %s: writing a snapshot of what could be read: %w", g.cfg.Name, err)
		}
		r.imaged = r.index
	}
	if g.log != nil {
		if err := g.log.Close(); err != nil {
			return err
		}
		g.log = nil
	}
	dir := filepath.Join(g.cfg.Dir, "log")
	err := os.Rename(dir, g.preservedLogDir())
	if errors.Is(err, fs.ErrExist) { // it was kept before something was read of the copy
		err = os.RemoveAll(dir)
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	if err := g.openLogFor(r); err != nil {
		return err
	}
	return g.restoreTerm(r)
}

// restoreTerm has a log that was begun after an image, as that of a backup is, go on with the image's term.
func (g *Group) restoreTerm(r *recovery) error {
	term, err := g.log.GetUint64(keyCurrentTerm)
	if err != nil || term >= r.term {
		return err
	}
	// currentTerm is older than the image, so the stable store was lost. With peers, the replica might vote twice in a term.
	if g.cfg.answersToPeers() {
		return &DamageError{Group: g.cfg.Name, File: g.log.dir, Offset: -1, What: "the log, with the replica's term and vote, is missing", Remedy: remedyRebuild}
	}
	return g.log.SetUint64(keyCurrentTerm, r.term)
}

// checkReached verifies that the group has all that it is known to have had.
func (r *recovery) checkReached() error {
	if r.index >= r.cfg.Reached {
		return nil
	}
	if r.cfg.Recover {
		r.cfg.lost(fmt.Sprintf("group %s: up to %d writes are gone, entries %d to %d of its log", r.cfg.Name, r.cfg.Reached-r.index, r.index+1, r.cfg.Reached))
		return nil
	}
	return &DamageError{Group: r.cfg.Name, File: r.cfg.Dir, Offset: -1, Index: r.index,
		What: fmt.Sprintf("it ends at entry %d, but had reached entry %d: a file lost its end or is missing, or the directory is older than the rest of the data folder",
			r.index, r.cfg.Reached), Remedy: remedyRestore}
}

// lost tells what a start with Config.Recover could not bring back.
func (c Config) lost(what string) {
	c.Logger.Error("recovered with losses", "lost", what)
	if c.Lost != nil {
		c.Lost(what)
	}
}

// damageOf makes the errors of the log's library damage of the files that they speak of, but for those that say something
// about the machine: the files may be whole then.
func damageOf(cfg Config, dir string, err error) error {
	for _, other := range []error{fs.ErrPermission, syscall.ENOSPC, syscall.EMFILE, syscall.ENFILE, syscall.ENOMEM, syscall.EROFS, syscall.EDQUOT} {
		if errors.Is(err, other) {
			return fmt.Errorf("group %s: opening the log in %s: %w", cfg.Name, dir, err)
		}
	}
	file := wrongHeader(dir)
	var path *fs.PathError
	if errors.As(err, &path) {
		file = path.Path
	}
	return &DamageError{Group: cfg.Name, File: file, Offset: -1, What: "the log cannot be opened", Err: err, Remedy: remedyRestore}
}

// wrongHeader returns the log segment whose header is not one, or not what its name says, or the directory if there is none.
func wrongHeader(dir string) string {
	for _, f := range listSegments(dir) {
		head := make([]byte, walHeader)
		if !readStart(f.path, head) || binary.LittleEndian.Uint64(head) != walMagic || binary.LittleEndian.Uint64(head[8:]) != f.base ||
			binary.LittleEndian.Uint64(head[16:]) != f.id || binary.LittleEndian.Uint64(head[24:]) != walCodec {
			return f.path
		}
	}
	return dir
}

func readStart(path string, into []byte) bool {
	f, err := os.Open(path)
	if err != nil {
		return false
	}
	defer f.Close()
	_, err = io.ReadFull(f, into)
	return err == nil
}
