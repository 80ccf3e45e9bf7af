package node

import (
	"context"
	"slices"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/internal/mention"
	"github.com/musterdb/muster/storage/schema"
)

// DropVersions drops those earlier versions of a base's segments for which drop is true, and returns their number.
func (n *Node) DropVersions(ctx context.Context, base schema.BaseID, drop func(*schema.Segment) bool) (int, error) {
	change := &catalog.VersionsChange{Drop: map[schema.SegmentID][]string{}}
	count := 0
	for id, earlier := range n.cat.EarlierVersions(base) {
		for i := range earlier {
			if drop(&earlier[i]) {
				change.Drop[id] = append(change.Drop[id], earlier[i].VersionID())
				count++
			}
		}
	}
	if count == 0 {
		return 0, nil
	}
	_, err := n.proposeCatalog(ctx, &catalogCommand{Op: catalog.OpDropVersions, Base: base, Versions: change})
	return count, err
}

// DropVersionsQuoting drops the earlier versions whose conditions have one of some texts as a value, in any case.
func (n *Node) DropVersionsQuoting(ctx context.Context, base schema.BaseID, texts []string) error {
	values := mention.Of(texts)
	quotes := func(condition string) bool {
		_, found := values.WithoutInLiterals(condition)
		return found
	}
	_, err := n.DropVersions(ctx, base, func(version *schema.Segment) bool {
		_, isDescribed := values.Without(version.Description)
		return isDescribed || quotes(version.Text) || slices.ContainsFunc(version.Parts, func(p schema.Part) bool { return quotes(p.Text) })
	})
	return err
}

// eraseFromVersions drops the earlier versions that quote the id of an erased contact. It runs on the catalog's leader.
func (er *eraser) eraseFromVersions(ctx context.Context, sch *schema.Schema, ids [][]byte) error {
	contacts := make([]string, len(ids))
	for i, id := range ids {
		contacts[i] = string(id)
	}
	return er.node.DropVersionsQuoting(ctx, sch.Base, contacts)
}
