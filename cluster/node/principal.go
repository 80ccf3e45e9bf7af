package node

import (
	"context"

	"github.com/musterdb/muster/cluster/auth"
	"github.com/musterdb/muster/cluster/catalog"
)

// ChangePrincipal creates, replaces or drops a token or a user.
func (n *Node) ChangePrincipal(ctx context.Context, ch *auth.Change) error {
	_, err := n.proposeCatalog(ctx, &catalogCommand{Op: catalog.OpChangePrincipal, Principal: ch})
	if err == nil {
		n.backups.AwaitRevocations(ctx)
	}
	return err
}
