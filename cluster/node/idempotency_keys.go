package node

import (
	"time"

	"github.com/musterdb/muster/storage/schema"
)

// KeysOf reports how far back this node's replicas remember the idempotency keys of a base. Each group has a bounded table of them.
// fill is that of the fullest table, from 0 to 1. oldest is the age of the oldest key. Once tables are full and evict keys, it is the
// age up to which all of them still have every key.
func (n *Node) KeysOf(sch *schema.Schema) (oldest time.Duration, fill float64) {
	var ofAny, ofFull time.Duration
	now := n.Clock(sch)
	for _, g := range n.ownFragment(sch).groups {
		stamp, filled := g.OldestKey(uint32(sch.Base))
		if filled == 0 {
			continue
		}
		age := time.Duration(max(0, now-stamp)) * time.Millisecond
		if filled >= 1 && (fill < 1 || age < ofFull) {
			ofFull = age
		}
		ofAny = max(ofAny, age)
		fill = max(fill, filled)
	}
	if fill >= 1 {
		return ofFull, 1
	}
	return ofAny, fill
}
