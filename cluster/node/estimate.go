package node

import (
	"github.com/musterdb/muster/engine"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage"
	"github.com/musterdb/muster/storage/schema"
)

// EstimateRows returns about how many events of a type a base has, or with 0 how many contacts. It goes by this node's replicas, however
// stale they are, and does not know if there are none.
func (n *Node) EstimateRows(sch *schema.Schema, table schema.EventID) (rows int64, known bool) {
	groups := groupsOfBase(sch)
	var counted int64
	for _, id := range groups {
		g := n.local(id)
		if g == nil {
			continue
		}
		counted++
		shard := g.sm.Shard(sch.Base)
		if shard == nil {
			continue
		}
		_ = shard.Read(func(view *storage.View) error { // a shard that is closed counts as empty
			if table == 0 {
				rows += int64(view.LiveCount())
			} else {
				rows += int64(view.Events.Events(table))
			}
			return nil
		})
	}
	return rows * int64(len(groups)) / max(counted, 1), counted > 0
}

// EstimateDistinct returns about how many different values a stored TEXT column has in this node's replicas of a base.
func (n *Node) EstimateDistinct(sch *schema.Schema, column plan.Expr) (values int64, known bool) {
	var shards []*engine.Shard
	for _, id := range groupsOfBase(sch) {
		if g := n.local(id); g != nil {
			if shard := g.sm.Shard(sch.Base); shard != nil {
				shards = append(shards, shard)
			}
		}
	}
	return engine.EstimateDistinct(shards, column)
}
