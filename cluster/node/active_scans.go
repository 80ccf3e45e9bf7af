package node

import (
	"errors"
	"sync"

	"github.com/musterdb/muster/engine"
	"github.com/musterdb/muster/engine/exec/eval"
	"github.com/musterdb/muster/storage/schema"
)

// activeScans are the fragments that come to one shard after the other. Some answer before they have come to the last one, or
// write, and cannot begin anew: before a change of the schema takes values away, the shards are kept for them as they are.
type activeScans struct {
	mu  sync.Mutex
	all map[*localFragment]bool
}

// beginScan begins a reading of shards in turn. An error is a CONFLICT if the schema has changed since the plan was bound
// and what it asks for is gone; afterwards it stays, unless a write under the new schema comes before the change has.
func (p *localFragment) beginScan() error {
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
	// Register first, check second: a schema change updates the catalog before it pins the registered scans. So either it finds
	// this scan, or the check sees its schema.
	return eval.CheckSchema(p.query, p.n.newest(p.schema))
}

// pinShards keeps the shards of a base for those who read them in turn.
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
