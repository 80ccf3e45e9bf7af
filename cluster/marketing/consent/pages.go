package consent

import (
	"cmp"
	"context"

	"github.com/musterdb/muster/cluster/live"
	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/engine/incremental/transition"
)

// Changing a whole table. A draft takes several times the memory of its stored rows, so this works a page at a time.

// pageSize is the number of contacts or keys in a page. A contact mostly changes two rows, so a page is one command of the catalog.
const pageSize = 2000

// SmallPages lets a test interrupt a statement between any two commands that a large table would need.
type SmallPages struct {
	Size       int
	BeforeEach func() error // is called before each command; its error ends the statement
}

type smallPagesKey struct{}

// WithSmallPages returns a context whose changes of the record use them.
func WithSmallPages(ctx context.Context, pages SmallPages) context.Context {
	return context.WithValue(ctx, smallPagesKey{}, pages)
}

func smallPagesOf(ctx context.Context) SmallPages {
	pages, _ := ctx.Value(smallPagesKey{}).(SmallPages)
	return pages
}

func pageSizeOf(ctx context.Context) int { return cmp.Or(smallPagesOf(ctx).Size, pageSize) }

// silently returns the context for the changes of an upgrade or a restore. Nobody has done anything to leave a segment, so no trigger fires.
func silently(ctx context.Context) context.Context {
	return node.WithOperation(ctx, live.Operation{Cause: transition.Definition, Silent: true})
}
