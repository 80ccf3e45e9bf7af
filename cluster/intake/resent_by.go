package intake

import (
	"context"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/intake/rowhash"
	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/storage/change"
)

// Each Raft group knows only whether it has had a batch. If rows find their contacts by an attribute, a retry may send a row to another
// group. That does no harm if all groups have had the batch, or none. Otherwise the row could be stored twice or not at all. So the claim
// of such a batch also has a hash of the groups of its rows, and a retry that could go wrong is refused.

// routeBits are the bits of such a claim that have this hash. The others are those of the rows' hash.
const routeBits = 1<<24 - 1

// claimsRoutes says whether the claims of the request have routeBits.
func (in *upload) claimsRoutes() bool {
	return in.stmt.By != nil && in.node.Catalog().ClusterVersion() >= catalog.VersionOfSafeDefaults
}

// withRoutes returns the claim of a round, whose rows are among those of a part.
func (in *upload) withRoutes(r round, part change.Part) uint64 {
	if len(r.fit) == 0 {
		return r.content
	}
	groups := make([]int, change.PartRowCount(part))
	for row, id := range change.Contacts(part) {
		groups[row] = change.GroupOf(id, in.sch.Options.Spread)
	}
	var routes uint64
	for _, row := range r.fit {
		routes = rowhash.Pair(routes, uint64(groups[row]))
	}
	return r.content&^routeBits | routes&routeBits
}

// checkRerouted fails for a batch whose rows now go to other groups, if an earlier attempt has stored it in part.
func (in *upload) checkRerouted(ctx context.Context, as node.Batch) error {
	groups, err := node.CountGroupsWithBatch(ctx, in.node, in.sch, as)
	if err != nil || groups == 0 || groups == in.sch.Options.Spread {
		return err
	}
	in.torn = true
	return diag.New(diag.Exists, diag.Span{}, "an earlier attempt has stored a part of this batch, and its values of %s now find other contacts", phrase.Expr(in.stmt.By)).
		WithHint("send it under a new key; if it has events, first leave out those that are stored")
}
