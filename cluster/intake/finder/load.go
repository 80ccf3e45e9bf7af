package finder

import (
	"context"
	"strings"
	"sync"
	"time"

	"github.com/zeebo/xxh3"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/engine/ingest"
	"github.com/musterdb/muster/storage/schema"
)

// Each Raft group deduplicates its part of a block. That works only if a resent block is routed alike, but by then a value may
// belong to another contact in another group: the block itself may have changed it. So the catalog saves a block's matches before
// it is sent, and a resent block gets the same ones.
//
// A load has one such note, so its client must checkpoint all earlier blocks before it looks up the next. The note holds only
// hashes of ids, so erasure can ignore it.

// Block identifies the block of a load that a question is about.
type Block struct {
	Load   uint64 `json:"load,omitempty"` // its producer
	Number uint64 `json:"block,omitempty"`
	First  bool   `json:"first,omitempty"` // of a run of the statement
	Again  bool   `json:"again,omitempty"` // the block may have been sent before
}

// Loads keeps the finders of the loads that go through a node. Its methods are safe for concurrent use.
type Loads struct {
	node *node.Node
	mu   sync.Mutex
	idle map[uint64]*waiting // by producer
}

// waiting is a finder between two blocks.
type waiting struct {
	*Finder
	expiry *time.Timer
}

// idleTimeout is the idle timeout of a load's finder, in case its client has gone.
const idleTimeout = time.Minute

// NewLoads returns an empty Loads for a node.
func NewLoads(n *node.Node) *Loads { return &Loads{node: n, idle: map[uint64]*waiting{}} }

// take checks out the load's finder for exclusive use until put.
func (l *Loads) take(load uint64) *Finder {
	l.mu.Lock()
	defer l.mu.Unlock()
	w := l.idle[load]
	if w == nil {
		return New(l.node)
	}
	delete(l.idle, load)
	w.expiry.Stop()
	return w.Finder
}

func (l *Loads) put(load uint64, f *Finder) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.idle[load] != nil { // of the same load, run twice at once
		f.Close()
		return
	}
	w := &waiting{Finder: f}
	l.idle[load] = w
	w.expiry = time.AfterFunc(idleTimeout, func() {
		l.mu.Lock()
		defer l.mu.Unlock()
		if l.idle[load] == w {
			delete(l.idle, load)
			f.Close()
		}
	})
}

// Find is Finder.Find for a block of a load of the base.
func (l *Loads) Find(ctx context.Context, base schema.BaseID, b Block, q Question) ([]ingest.Match, error) {
	f := l.take(b.Load)
	defer l.put(b.Load, f)
	if b.First { // contacts may have been added for the row that stopped the run before
		f.Close()
	}
	found, err := f.Find(ctx, q)
	if err != nil {
		return nil, err
	}
	note, _ := l.node.Catalog().Load(l.node.Catalog().NoteKey(b.Load))
	if b.Again && len(note.Hashes) == 1+len(found) && note.Hashes[0] == b.Number {
		return found, f.restore(ctx, q, l.node.Catalog().FirstProducer(b.Load), note.Hashes[1:], found)
	}
	return found, l.saveMatches(ctx, base, b, found)
}

// End releases a finished load's state. Failing to clear its note is harmless, because notes expire like old loads.
func (l *Loads) End(ctx context.Context, load uint64) {
	l.take(load).Close()
	if note, ok := l.node.Catalog().Load(l.node.Catalog().NoteKey(load)); ok && !note.Done {
		_, _ = l.node.AdvanceLoad(ctx, &catalog.LoadChange{Key: note.Key, Base: note.Base, Producer: note.Producer, From: uint64(len(note.Hashes)), Done: true})
	}
}

// The reserved fingerprints of rows without a unique match.
const (
	nobody = iota
	several
)

func fingerprint(load uint64, m ingest.Match) uint64 {
	switch {
	case m.Several:
		return several
	case m.ID == "":
		return nobody
	}
	return xxh3.HashStringSeed(m.ID, load) | 2
}

// saveMatches saves the block number and one fingerprint per row, as the hashes of an auxiliary load record.
func (l *Loads) saveMatches(ctx context.Context, base schema.BaseID, b Block, found []ingest.Match) error {
	fingerprints := append(make([]uint64, 0, 1+len(found)), b.Number)
	seed := l.node.Catalog().FirstProducer(b.Load)
	for _, m := range found {
		fingerprints = append(fingerprints, fingerprint(seed, m))
	}
	note, err := l.node.OpenLoad(ctx, base, l.node.Catalog().NoteKey(b.Load), true)
	if err == nil {
		_, err = l.node.AdvanceLoad(ctx, &catalog.LoadChange{Key: note.Key, Base: base, Producer: note.Producer, Hashes: fingerprints})
	}
	return err
}

// restore replaces the current matches with the saved ones. A contact that no longer exists becomes no match.
func (f *Finder) restore(ctx context.Context, q Question, load uint64, fingerprints []uint64, found []ingest.Match) error {
	moved := map[uint64][]int{} // rows by their word
	for i, word := range fingerprints {
		if word == fingerprint(load, found[i]) {
			continue
		}
		found[i] = ingest.Match{Several: word == several}
		if word > several {
			moved[word] = append(moved[word], i)
		}
	}
	if len(moved) == 0 {
		return nil
	}
	s, err := f.bind(q)
	if err != nil {
		return err
	}
	// The note has only hashes, and the contact's attribute may be null by now, so all ids must be scanned.
	s.all.Where = nil
	return f.each(ctx, &s, s.all, func(id string, _ schema.Value) error {
		for _, i := range moved[fingerprint(load, ingest.Match{ID: id})] {
			found[i].ID = strings.Clone(id)
		}
		return nil
	})
}
