package node

import (
	"context"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/storage/schema"
)

// What sources (cluster/intake/source) need of a node beside reads and writes.

// ChangeSource carries out one of the catalog's operations on sources, and returns when this node's catalog has the change.
func (n *Node) ChangeSource(ctx context.Context, sch *schema.Schema, op catalog.Op, ch *catalog.SourceChange) error {
	_, err := n.proposeCatalog(ctx, &catalogCommand{Op: op, Name: sch.Name, Base: sch.Base, Source: ch})
	return err
}

// ForgetTexts rids the dictionaries of a base of the texts that nothing has any more. They are in no later image.
func (n *Node) ForgetTexts(ctx context.Context, sch *schema.Schema) error {
	return forGroups(groupsOfBase(sch), func(_ int, id groupID) error {
		_, err := eraseShardCall.Call(ctx, n.router, id, erasure{Schema: refOf(sch)})
		return err
	})
}

// NeedVersion refuses what needs a version of the cluster that it does not have yet.
func (n *Node) NeedVersion(version uint64) error { return n.needVersion(version) }
