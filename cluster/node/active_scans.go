package node

import (
	"errors"
	"sync"

	"github.com/musterdb/muster/cluster/protocol/consistency"
	"github.com/musterdb/muster/engine"
	"github.com/musterdb/muster/engine/exec/eval"
	"github.com/musterdb/muster/storage/schema"
)

// activeScans tracks the scans that cannot restart, because they send or write rows before they have read their last shard. A
// schema change that drops values pins their shards first, so that they go on reading the old state.
type activeScans struct {
	mu  sync.Mutex
	all map[*localFragment]bool
}

// beginScan registers a fragment whose shards are read one after the other. It returns a CONFLICT if the schema has lost something
// that the plan needs. After that the plan's columns stay readable, unless a write under the new schema overtakes the schema change.
func (p *localFragment) beginScan() error {
	// A lazy shard is pinned only when the scan reaches it, so a long scan does not keep old copies of all of them.
	for id, s := range p.shards {
		if s != nil {
			p.shards[id] = s.Lazy()
		}
	}
	p.scanning = true
	t := &p.n.activeScans
	t.mu.Lock()
	if t.all == nil {
		t.all = map[*localFragment]bool{}
	}
	t.all[p] = true
	t.mu.Unlock()
	// Only a leader hears of a schema change before it is applied, so a follower read pins its shards now.
	for _, g := range p.groups {
		if s := p.shards[g.id]; s != nil && p.demand.Level == consistency.Linearizable && !p.n.leads(g.Group) {
			if err := s.PinNow(); err != nil {
				return err
			}
		}
	}
	// Register first, check second: a schema change updates the catalog before it pins the registered scans. So either it finds
	// this scan, or the check sees its schema.
	return eval.CheckSchema(p.query, p.n.newest(p.schema))
}

// pinShards pins the shards of all active scans of a base as they are now.
func (t *activeScans) pinShards(base schema.BaseID) error {
	t.mu.Lock()
	defer t.mu.Unlock()
	var errs []error
	for p := range t.all {
		if p.schema.Base != base {
			continue
		}
		_, shards := p.shardsOf(p.of)
		for _, s := range shards {
			if err := s.PinNow(); !errors.Is(err, engine.ErrShardClosed) {
				errs = append(errs, err)
			}
		}
	}
	return errors.Join(errs...)
}

func (t *activeScans) end(p *localFragment) {
	t.mu.Lock()
	delete(t.all, p)
	t.mu.Unlock()
	_, shards := p.shardsOf(p.of)
	for _, s := range shards {
		s.Close()
	}
}
