package delivery

import (
	"context"
	"log/slog"

	"github.com/apache/arrow/go/v17/arrow"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/catalog/tables"
	"github.com/musterdb/muster/cluster/live/eventref"
	"github.com/musterdb/muster/cluster/live/fields"
	"github.com/musterdb/muster/cluster/live/watch"
	"github.com/musterdb/muster/cluster/node/internal/datadir"
	"github.com/musterdb/muster/cluster/node/internal/fsm"
	"github.com/musterdb/muster/cluster/node/internal/membership"
	"github.com/musterdb/muster/cluster/node/internal/rpc"
	"github.com/musterdb/muster/cluster/webhook"
	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

type (
	groupID = rpc.GroupID
	none    = rpc.None
)

// Host is what a Manager needs of its node.
type Host interface {
	// Go calls f in the background. The node's stop waits for it.
	Go(f func())
	// Restoring returns why the cluster does not serve while it is being restored, and else nil.
	Restoring() error
	// AfterRestore calls f at once, or in the background when the restore of the cluster is complete.
	AfterRestore(f func())
	// StartedRestored says whether this is the first start of a restored folder.
	StartedRestored() bool
	// Clock returns the clock of a statement over a base, in ms.
	Clock(sch *schema.Schema) int64
	// NewestSchema returns the current schema of the base of an older one.
	NewestSchema(sch *schema.Schema) *schema.Schema
	// CheckRoom returns an error while a base refuses writes for want of disk, memory or quota.
	CheckRoom(ctx context.Context, base schema.BaseID) error
	// DataReplica returns the node's replica of a data group, the zero value if it has none.
	DataReplica(id rpc.GroupID) fsm.Replica
	// CatchUpLive returns when all groups of a base have its schema.
	CatchUpLive(ctx context.Context, sch *schema.Schema) error

	// SyncCatalog returns once the node's catalog has every change that was acknowledged before the call.
	SyncCatalog(ctx context.Context) error
	// ProposeCatalog applies a command to the catalog through its leader, exactly once.
	ProposeCatalog(ctx context.Context, cmd *catalog.Command) error
	// ProposeCatalogAsLeader fails instead of forwarding, so that a deposed leader cannot overwrite the work of its successor.
	ProposeCatalogAsLeader(ctx context.Context, cmd *catalog.Command) error

	// Subscribe begins a subscription to live segments, which must be closed.
	Subscribe(ctx context.Context, sch *schema.Schema, opt watch.Options) (*watch.Subscription, error)
	// ComputeFields evaluates a select list for some contacts, and sees every write that was acknowledged before. list binds it,
	// and is called again if the clock or the schema moves on meanwhile.
	ComputeFields(ctx context.Context, base schema.BaseID, contacts []string, rows map[string]uint32, list func(*schema.Schema) (*plan.Query, error)) ([]fields.Values, error)
	// IDsOfPersons returns the ids of those contacts that exist, by their scalar.PersonKey.
	IDsOfPersons(ctx context.Context, sch *schema.Schema, persons []int64) ([]string, error)
	// Refusals returns those that stand against each of some recipients on a channel.
	Refusals(ctx context.Context, sch *schema.Schema, channel string, recipients []scalar.Recipient) ([][]tables.Fact, error)
	// ComputeEventFields is ComputeFields for some events of the type that the select list is over.
	ComputeEventFields(ctx context.Context, base schema.BaseID, events []eventref.Owned, list func(*schema.Schema) (*plan.Query, error)) ([]fields.Values, error)
	// SelectFresh is ComputeFields for all rows of a query. emit may get some of them twice.
	SelectFresh(ctx context.Context, base schema.BaseID, query func(*schema.Schema) (*plan.Query, error), emit func(arrow.Record) error) error
	// LatestEvent returns the latest event of a contact, among those of the type that a select list is over, or the empty Ref.
	LatestEvent(ctx context.Context, base schema.BaseID, contact string, list func(*schema.Schema) (*plan.Query, error)) (eventref.Ref, error)
}

// Config describes the node of a Manager.
type Config struct {
	Member   *membership.Member
	Marker   *datadir.MarkerFile
	Catalog  *catalog.Catalog
	Sleepers *watch.Sleepers
	Logger   *slog.Logger
	// Running ends when the node stops.
	Running context.Context

	// AddressGuard says to which addresses triggers may connect.
	AddressGuard webhook.Guard
	// PauseTriggers pauses all triggers at the start, before this node sends anything.
	PauseTriggers bool
}
