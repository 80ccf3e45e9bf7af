package replica

import (
	"errors"
	"io"
	"path/filepath"
)

// EntryID names an entry of a log.
type EntryID struct{ Term, Index uint64 }

// LastEntry verifies the image and the log of a replica that is not open, and returns where they end, committed or not. It applies nothing.
func LastEntry(dir, name string) (last EntryID, err error) {
	cfg, err := Config{Dir: dir, Name: name, StateMachine: imageVerifier{}}.withDefaults()
	if err != nil {
		return last, err
	}
	g := &Group{cfg: cfg}
	defer func() { err = errors.Join(err, g.closeFiles()) }()
	if err := g.openFiles(); err != nil {
		return last, err
	}
	r := &recovery{cfg: cfg, images: g.images, fsm: newMachine(cfg)}
	if err := r.restoreImage(); err != nil {
		return last, err
	}
	g.log, err = openLog(cfg, filepath.Join(dir, "log"), func(error) {})
	if err != nil {
		return last, err
	}
	r.log = g.log
	last = EntryID{r.term, r.index}
	_, end, err := r.logBounds()
	// A log that contradicts the image is one that the image has replaced: a start would delete it.
	if err != nil || r.contradictsImage() {
		return last, err
	}
	for last.Index < end {
		entry, err := r.read(last.Index + 1)
		if err != nil {
			return last, err
		}
		last = EntryID{entry.Term, entry.Index}
	}
	return last, nil
}

// imageVerifier is a state machine that can only be restored, and keeps nothing.
type imageVerifier struct{ StateMachine }

// Restore reads an image to its end, which verifies it.
func (imageVerifier) Restore(r io.Reader) error {
	_, err := io.Copy(io.Discard, r)
	return err
}
