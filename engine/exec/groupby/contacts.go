package groupby

import (
	"slices"

	"github.com/musterdb/muster/engine/exec/answer"
	"github.com/musterdb/muster/query/plan"
)

// All rows of a contact are in one chunk. If the contact is among the terms, the groups of a chunk are therefore complete when it
// ends, whatever other chunks, shards and nodes find.

func hasContactTerm(q *plan.Query) bool { return slices.ContainsFunc(q.Group, plan.IsContact) }

// endChunk closes the groups of a chunk, in a statement that has the contact among its terms. It drops those that HAVING or LIMIT
// would.
func (g *grouper) endChunk() error {
	if err := g.flushFeeds(); err != nil {
		return err
	}
	g.table.CloseContacts()
	slots := g.table.Len()
	if err := answer.Prune(g.ctx, g.prog.Query(), g.table, g.prog.Env(), g.lease.Account); err != nil {
		return err
	}
	if g.table.Len() != slots {
		g.forgetNumbers()
		g.newFeeds()
	}
	return nil
}
