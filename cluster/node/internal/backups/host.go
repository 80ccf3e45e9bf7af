package backups

import (
	"context"
	"log/slog"
	"time"

	"github.com/musterdb/muster/cluster/admission"
	"github.com/musterdb/muster/cluster/backup"
	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/node/internal/datadir"
	"github.com/musterdb/muster/cluster/node/internal/fsm"
	"github.com/musterdb/muster/cluster/node/internal/membership"
	"github.com/musterdb/muster/cluster/node/internal/rpc"
	"github.com/musterdb/muster/cluster/replica"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
	"github.com/musterdb/muster/storage/slab"
)

type (
	groupID = rpc.GroupID
	none    = rpc.None
)

const metaGroup = rpc.MetaGroup

// Host is what a Keeper and a Restorer need of their node.
type Host interface {
	// IsOpen says whether the node has finished its start.
	IsOpen() bool
	// Ready says why the node does not serve, or nil.
	Ready() error
	// Every calls f at an interval, and Go calls it once, in the background. The node's stop waits for both.
	Every(interval time.Duration, f func())
	Go(f func())
	// Clock returns the clock of a statement over a base, in ms.
	Clock(sch *schema.Schema) int64

	// Replica returns the node's replica of a group, nil if it has none that is open.
	Replica(id rpc.GroupID) *replica.Group
	// DataReplica is Replica for a data group, with its state machine.
	DataReplica(id rpc.GroupID) fsm.Replica
	// AwaitLeader returns when a data group has a leader that a majority confirms.
	AwaitLeader(ctx context.Context, id rpc.GroupID) error

	// SyncCatalog returns once the node's catalog has every change that was acknowledged before the call.
	SyncCatalog(ctx context.Context) error
	// ProposeCatalog applies a command to the catalog through its leader, exactly once.
	ProposeCatalog(ctx context.Context, cmd *catalog.Command) error

	// Write applies one part of a change to a base, and returns when it is durable.
	Write(ctx context.Context, sch *schema.Schema, part change.Part) error
	// Texts returns some TEXT attributes of contacts, by their ids. It leaves out the ids that no contact has. A null is "".
	Texts(ctx context.Context, sch *schema.Schema, ids []string, attrs ...schema.AttrID) (map[string][]string, error)
	// Known says for each id whether a contact has it.
	Known(ctx context.Context, sch *schema.Schema, ids []string) ([]bool, error)
	// MarkContacts adds all contacts of a base to the set of members with a hidden attribute.
	MarkContacts(ctx context.Context, sch *schema.Schema, attr schema.AttrID) error
	// EraseAgain removes deleted contacts from all disks, and adds nothing to the ledger.
	EraseAgain(ctx context.Context, sch *schema.Schema, ids [][]byte) error
	// PurgeDropped removes the dropped bases from all disks.
	PurgeDropped(ctx context.Context) error
	// FinishCatalogWork finishes or takes back all that was under way when the backup was made, and brings the groups to the
	// catalog's version of the cluster. It runs on the catalog's leader.
	FinishCatalogWork(ctx context.Context) error
	// NeedVersion refuses what needs a later version of the cluster.
	NeedVersion(version uint64) error
	// Schema returns that of the base which a user has named.
	Schema(name string) (*schema.Schema, error)
	// BeginRestore chooses the groups of a new base, and reserves its ids.
	BeginRestore(ctx context.Context, options schema.BaseOptions) (*catalog.Restoring, error)
	// Propose applies commands of a base as one entry of a group's log, exactly once.
	Propose(ctx context.Context, id rpc.GroupID, base schema.BaseID, commands ...replica.Proposal) error
	// CatchUpLive returns when the shards of a base have the catalog's live segments.
	CatchUpLive(ctx context.Context, sch *schema.Schema) error
	// BeginErasure adds contacts to the journal of erasures. UnfinishedErasures returns those in it that are deleted.
	BeginErasure(ctx context.Context, sch *schema.Schema, ids []string) error
	UnfinishedErasures(ctx context.Context, sch *schema.Schema) ([]string, error)
	// CompareConsents reads a base and its restored backup, and changes no contact.
	CompareConsents(ctx context.Context, present, restored *schema.Schema) (ConsentChanges, error)
	// FollowRestore fits the record of choices to the restored contacts. It returns those whose later yes is undone, by channel.
	FollowRestore(ctx context.Context, restored *schema.Schema, how Restoration) (undone map[string][]string, _ error)
	// GroupsForNewBase returns those that BeginRestore would choose now.
	GroupsForNewBase(spread int) []rpc.GroupID
	// PackEvents begins the housekeeping that is due, which makes old events smaller.
	PackEvents()
}

// Config describes the node of a Keeper or a Restorer.
type Config struct {
	// Dir is the data folder, empty for an ephemeral node. Marker is its marker, which is open.
	Dir    string
	Marker *datadir.MarkerFile

	Member  *membership.Member
	Catalog *catalog.Catalog
	Alloc   *slab.Allocator
	Memory  *admission.Memory
	Logger  *slog.Logger
	// Elapsed is the time since some instant by a clock that never goes back.
	Elapsed func() time.Duration
	// Running ends when the node stops.
	Running context.Context

	// Limits pace the writing of a backup into a folder.
	Limits   replica.Limits
	Schedule BackupSchedule
	// Recipients, if there are any, are those to whom every backup into a store is encrypted.
	Recipients backup.Recipients
}

// localNode is what a Keeper and a Restorer know of their node. It never changes.
type localNode struct {
	cfg    Config
	host   Host
	id     string
	marker *datadir.MarkerFile
	cat    *catalog.Catalog
	member *membership.Member
	router *rpc.Router
}

func newLocalNode(cfg Config, host Host) *localNode {
	return &localNode{
		cfg:    cfg,
		host:   host,
		id:     cfg.Marker.Read().Node,
		marker: cfg.Marker,
		cat:    cfg.Catalog,
		member: cfg.Member,
		router: cfg.Member.Router(),
	}
}
