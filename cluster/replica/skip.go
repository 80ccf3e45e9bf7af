package replica

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/musterdb/muster/cluster/internal/durable"
)

// An entry at which every replica panics stops its group for good, for each start meets it again. The way out that loses nothing is
// a repaired program. The other is that an operator has the entry skipped.
//
// A replica notes its panic in an empty file, which SkipEntry renames. So only an entry that has panicked on this very replica can be
// skipped, and a mistyped index loses no write. After the skip the replica cuts its log, so that no new member is sent the entry.

const (
	notePanic = "panic"
	noteSkip  = "skip"
)

// entryNote names an entry. The checksum tells it from another that gets its index after a start with Config.Recover.
type entryNote struct {
	index uint64
	sum   uint32
}

func (n entryNote) path(dir, kind string) string {
	return filepath.Join(dir, fmt.Sprintf("%s-%d-%08x", kind, n.index, n.sum))
}

func readNotes(dir, kind string) (notes []entryNote, err error) {
	if dir == "" {
		return nil, nil
	}
	files, err := os.ReadDir(dir)
	for _, f := range files {
		var n entryNote
		if _, err := fmt.Sscanf(f.Name(), kind+"-%d-%x", &n.index, &n.sum); err == nil {
			notes = append(notes, n)
		}
	}
	return notes, err
}

// SkipEntry has the replica in a directory pass over the entry at which it has panicked, from its next start on. The commands of
// that entry are lost. The replica must not be open, and no other replica may have applied the entry.
func SkipEntry(dir string, index uint64) error {
	if _, err := os.Stat(filepath.Join(dir, "log")); err != nil {
		return fmt.Errorf("%s is not the directory of a group: %w", dir, err)
	}
	lock, err := lockDir(dir)
	if err != nil {
		return fmt.Errorf("%w; stop the server first", err)
	}
	defer lock.Close()
	// A note that says skip already is accepted too, so that the command can be repeated.
	for _, kind := range []string{notePanic, noteSkip} {
		notes, err := readNotes(dir, kind)
		if err != nil {
			return err
		}
		for _, n := range notes {
			if n.index == index {
				return errors.Join(os.Rename(n.path(dir, kind), n.path(dir, noteSkip)), durable.Sync(dir))
			}
		}
	}
	return fmt.Errorf("the replica in %s has not panicked at entry %d, so nothing was changed; the server's log names group and entry", dir, index)
}

// onPoison stops the replica, and notes an entry that may be skipped. That of a newer program may not: the others apply it.
func (g *Group) onPoison(p *PoisonError, entry entryNote) {
	// The note is durable before the replica halts, so that an operator who sees the error finds it.
	if !p.ofNewerProgram() && g.cfg.Dir != "" {
		err := writeDurably(entry.path(g.cfg.Dir, notePanic), nil)
		if err != nil && !errors.Is(err, fs.ErrExist) {
			g.cfg.Logger.Error("the panic could not be noted, so its entry cannot be skipped", "err", err)
		}
	}
	if p.Stack != "" && !p.ofNewerProgram() {
		g.cfg.Logger.Error("applying an entry panicked", "index", p.Index, "stack", p.Stack)
	}
	g.halt(p)
}

// resolveNotes deals with the notes about entries that a start has come past.
func (g *Group) resolveNotes() error {
	for _, n := range g.fsm.skips {
		if n.index <= g.Applied() {
			g.purge.request(n.index) // a crash may have come between the image and the cut
		}
	}
	panics, err := readNotes(g.cfg.Dir, notePanic)
	for _, n := range panics {
		if n.index <= g.Applied() { // by a repaired program
			err = errors.Join(err, os.Remove(n.path(g.cfg.Dir, notePanic)))
		}
	}
	return err
}
