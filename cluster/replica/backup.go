package replica

import (
	"errors"
	"io"
	"log/slog"
	"path/filepath"

	"github.com/hashicorp/raft"
	"github.com/hashicorp/raft-wal/fs"
)

// Hold keeps proposals out of the group's log until release is called, which must be soon: everybody who writes waits.
func (g *Group) Hold() (release func()) {
	g.proposeMu.Lock()
	return g.proposeMu.Unlock
}

// Pin is a group's state at one moment, to be written as an image in another place. It must be released.
type Pin struct{ state *pinned }

// Pin takes the present state, in the time of a snapshot of the state machine.
func (g *Group) Pin() (*Pin, error) {
	if err := g.usable(); err != nil {
		return nil, err
	}
	g.fsm.mu.Lock()
	defer g.fsm.mu.Unlock()
	state, err := g.fsm.pinLocked()
	if err != nil {
		return nil, err
	}
	return &Pin{state}, nil
}

// Index returns the last log index that the pinned state has seen.
func (p *Pin) Index() uint64 { return p.state.index }

// Encode writes the bytes that Seed takes. It may be called once. w may be a PartWriter.
func (p *Pin) Encode(w io.Writer) error {
	if _, err := w.Write(p.state.head); err != nil {
		return err
	}
	_, err := p.state.image.WriteTo(pinWriter{w, p.state})
	return err
}

// pinWriter gives the parts of a pinned state their origin.
type pinWriter struct {
	io.Writer
	state *pinned
}

// WritePart implements PartWriter.
func (w pinWriter) WritePart(p Part, write func(io.Writer) error) error {
	// A shared part is known by its content, and exists only where all nodes know parts.
	if !w.state.inParts && !p.isShared() { // the node that writes the backup may not know parts
		return write(w.Writer)
	}
	if !p.isShared() {
		p.Origin = w.state.origin
	}
	return WritePart(w.Writer, p, write)
}

// Release lets the state go.
func (p *Pin) Release() { p.state.Release() }

// Seed makes cfg.Dir the directory of a group that begins with a pinned state, as its only voter. It starts a history of its own:
// the members and terms of the group that was pinned are left behind. A paced one is written at the rate of images.
func Seed(cfg Config, index uint64, paced bool, encode func(io.Writer) error) error {
	return SeedAmong(cfg, []Member{{ID: "local", Voter: true}}, index, paced, encode)
}

// SeedAmong is Seed for one of several replicas. Each of them must be seeded with the same members, index and state.
func SeedAmong(cfg Config, members []Member, index uint64, paced bool, encode func(io.Writer) error) error {
	if err := MakeDir(cfg.Dir); err != nil {
		return err
	}
	disk, err := openDiskImages(filepath.Join(cfg.Dir, "snap"))
	if err != nil {
		return err
	}
	images := newImageStore(cfg.Name, disk, cfg.Limits.withDefaults().SnapshotRate)
	images.paced.Store(paced)
	// The first configuration is stored in the image, so that the group needs no log entry to know its members.
	var first raft.Configuration
	for _, m := range members {
		s := raft.Server{Suffrage: raft.Nonvoter, ID: raft.ServerID(m.ID), Address: raft.ServerAddress(m.ID)}
		if m.Voter {
			s.Suffrage = raft.Voter
		}
		first.Servers = append(first.Servers, s)
	}
	sink, err := images.Create(raft.SnapshotVersionMax, index, firstTerm, first, index, nil)
	if err != nil {
		return err
	}
	if err := encode(sink); err != nil {
		return errors.Join(err, sink.Cancel())
	}
	if err := sink.Close(); err != nil {
		return err
	}
	if len(members) == 1 {
		return nil
	}
	return seedLog(cfg)
}

// seedLog begins an empty log. A replica with peers does not start without one: it might have forgotten a vote.
func seedLog(cfg Config) error {
	cfg.Limits = cfg.Limits.withDefaults()
	cfg.Logger = slog.New(slog.DiscardHandler)
	cfg.vfs = logFS{fs.New()}
	log, err := openLog(cfg, filepath.Join(cfg.Dir, "log"), func(error) {}) // the error is returned too
	if err != nil {
		return err
	}
	return errors.Join(log.SetUint64(keyCurrentTerm, firstTerm), log.Close())
}

// CopyHead copies the group's own part of what Pin.Encode wrote, and leaves r at the state machine's image.
func CopyHead(w io.Writer, r io.Reader) error {
	r = io.TeeReader(r, w)
	head, err := readHead(r)
	if err != nil {
		return err
	}
	_, err = io.CopyN(io.Discard, r, int64(head.producers)*int64(recordSize(head.shares)))
	return err
}
