package node

import (
	"cmp"
	"context"
	"errors"
	"math"
	"slices"
	"sync"
	"time"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/catalog/tables"
	"github.com/musterdb/muster/cluster/replica"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/storage"
	"github.com/musterdb/muster/storage/schema"
)

// A quota keeps one tenant from filling the server. It counts the memory of a base's shards, of its system base, and of its look-ups,
// lists and refusals, less what deletions have left vacant. Leaders check it before they propose, since replicas need not agree on bytes. Deletes and opt-outs always pass.
//
// Small writes have a grace beyond the quota, and a reserve when another tenant has filled the server. No mail depends on these: a
// base without room sends none (room.go).

const (
	// smallWriteBytes is the encoded size up to which a command is small.
	smallWriteBytes = 1 << 10
	// graceDivisor gives small writes a tenth of the quota more.
	graceDivisor = 10
	// On a node whose memory is full, each base may write reserveBytes in each reservePeriod.
	reserveBytes  = 256 << 10
	reservePeriod = time.Hour
)

func (req *writeRequest) isSmall() bool {
	return !slices.ContainsFunc(req.Commands, func(p replica.Proposal) bool { return len(p.Payload) > smallWriteBytes })
}

// admitWrite refuses commands for which their base or their group has no room.
func (n *Node) admitWrite(g *dataGroup, req *writeRequest) error {
	if err := n.checkQuota(req); err != nil {
		return err
	}
	err := n.member.CheckCapacity(g.id, g.Group, req.Commands)
	refused, known := errors.AsType[*diag.Error](err)
	if !known || refused.Reason != diag.MemoryFull {
		return err
	}
	n.maintenance.hurry() // old events that wait to be packed may be all that fills it
	if !req.isSmall() || n.member.MemoryExhausted() {
		return err
	}
	if !n.hasReserve(req.Base) || !n.writeReserve.take(req.Base, payloadBytes(req.Commands), n.cfg.Elapsed()) {
		return err
	}
	return nil
}

// hasReserve says whether a base is not the one that has filled the server: it keeps to a quota, or another is larger.
func (n *Node) hasReserve(base schema.BaseID) bool {
	_, largestBase := n.measureMemory()
	own, largest := tenantIn(n.cat, base), tenantIn(n.cat, largestBase)
	return own != nil && (own.Options.Quota != 0 || largest != nil && largest.Base != own.Base)
}

// tenantIn returns the schema of a base, or for a system base that of its owner. It is nil for a base that was dropped.
func tenantIn(cat *catalog.Catalog, base schema.BaseID) *schema.Schema {
	sch := cat.BaseByID(base)
	if sch != nil && catalog.IsAnnex(sch.Name) {
		return cat.BaseByID(catalog.AnnexOf(sch.Name))
	}
	return sch
}

// writeReserve counts what each base has written while the memory was full, so that none can use up the room of the others.
type writeReserve struct {
	mu    sync.Mutex
	began time.Duration // by Config.Elapsed
	taken map[schema.BaseID]int64
}

func (r *writeReserve) take(base schema.BaseID, bytes int64, now time.Duration) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.taken == nil || now-r.began >= reservePeriod {
		r.began = now
		r.taken = map[schema.BaseID]int64{}
	}
	if r.taken[base]+bytes > reserveBytes {
		return false
	}
	r.taken[base] += bytes
	return true
}

func (n *Node) checkQuota(req *writeRequest) error {
	sch := tenantIn(n.cat, req.Base)
	if sch == nil || sch.Options.Quota == 0 || !slices.ContainsFunc(req.Commands, func(p replica.Proposal) bool { return !p.Critical }) {
		return nil
	}
	limit := sch.Options.Quota
	if req.isSmall() {
		// Refusals grow beyond any quota. They must not use up the grace, in which a withdrawn consent or a provider's event arrives.
		limit += limit/graceDivisor + refusalBytes(n.Tables(sch), sch)
	}
	if n.estimatedUsage(sch, 0) < sch.Options.Quota { // what is vacant takes longer to count
		return nil
	}
	used := n.EstimatedUsage(sch)
	if used >= sch.Options.Quota {
		n.maintenance.hurry() // late events unpack their blocks
	}
	if used >= limit {
		return quotaError(sch, used)
	}
	return nil
}

// checkQuotaOfRows is checkQuota for a look-up or list. sch may be nil. The refusals of a channel are always stored.
func (n *Node) checkQuotaOfRows(ctx context.Context, sch *schema.Schema, id schema.TableID, pieces tables.Pieces) error {
	if sch == nil || sch.Options.Quota == 0 || len(pieces) == 0 || pieces.Remove() {
		return nil
	}
	if t := tableByID(sch, id); t == nil || t.Refusals {
		return nil
	}
	used, err := n.UsageOf(ctx, sch)
	if err == nil && used.Bytes >= sch.Options.Quota {
		return quotaError(sch, used.Bytes)
	}
	return err
}

func quotaError(sch *schema.Schema, used int64) error {
	return diag.New(diag.Unavailable, diag.Span{}, "the base holds %.1f MiB and has a quota of %d MiB, so writes are refused", float64(used)/(1<<20), sch.Options.Quota>>20).
		WithHint("reads, deletes and UNSUBSCRIBE still work; have an administrator run ALTER BASE … WITH (quota = …), or delete data").Because(diag.QuotaExceeded)
}

// EstimatedUsage returns the bytes that count towards a base's quota, without a call. Contacts are spread by a hash, so the shards that
// this node lacks are taken to be like those that it has.
func (n *Node) EstimatedUsage(sch *schema.Schema) int64 {
	return n.estimatedUsage(sch, mostVacant(sch))
}

// mostVacant returns how many vacant bytes of each shard are not counted. Dictionaries keep deleted texts, so without a bound a tenant
// could fill the server by loading and deleting. With it, a base takes at most twice its quota.
func mostVacant(sch *schema.Schema) int64 {
	return cmp.Or(sch.Options.Quota, math.MaxInt64) / int64(sch.Options.Spread)
}

func (n *Node) estimatedUsage(sch *schema.Schema, mostVacant int64) int64 {
	groups := n.ownFragment(sch).groups
	own := usageIn(groups, sch.Base, n.systemBaseOf(sch), mostVacant)
	return own.Bytes*int64(sch.Options.Spread)/int64(max(1, len(groups))) + n.tableBytes(sch)
}

var usageInspection = inspection[schema.BaseID, storage.Totals]{"usage", func(_ context.Context, in inspected, system schema.BaseID) (storage.Totals, error) {
	return usageIn(in.groups, in.schema.Base, system, mostVacant(in.schema)), nil
}}

// UsageOf returns what a base holds in all its groups. Its bytes are those that count towards the quota.
func (n *Node) UsageOf(ctx context.Context, sch *schema.Schema) (total storage.Totals, _ error) {
	fragments, err := usageInspection.read(ctx, n, groupsOfBase(sch), sch, n.systemBaseOf(sch))
	total.Bytes = n.tableBytes(sch)
	for _, t := range fragments {
		total.Contacts += t.Contacts
		total.Events += t.Events
		total.Bytes += t.Bytes
	}
	return total, err
}

// systemBaseOf returns 0 for a base that has none.
func (n *Node) systemBaseOf(sch *schema.Schema) schema.BaseID {
	if system := n.cat.Annex(sch.Base); system != nil {
		return system.Base
	}
	return 0
}

func usageIn(groups []*dataGroup, base, system schema.BaseID, mostVacant int64) (total storage.Totals) {
	for _, g := range groups {
		if s := g.sm.Shard(base); s != nil {
			t := s.Totals()
			total.Contacts += t.Contacts
			total.Events += t.Events
			total.Bytes += t.Bytes - t.Pinned
			if mostVacant > 0 {
				total.Bytes -= min(s.Vacant(), mostVacant, t.Bytes-t.Pinned)
			}
		}
		if s := g.sm.Shard(system); s != nil {
			t := s.Totals()
			total.Bytes += t.Bytes - t.Pinned
		}
	}
	return total
}

func (n *Node) tableBytes(sch *schema.Schema) (bytes int64) {
	held := n.Tables(sch)
	for i := range sch.Tables {
		bytes += held.Table(sch.Tables[i].ID).RowBytes()
	}
	return bytes
}

func refusalBytes(held catalog.Tables, sch *schema.Schema) (bytes int64) {
	for i := range sch.Tables {
		if t := &sch.Tables[i]; t.Refusals {
			bytes += held.Table(t.ID).RowBytes()
		}
	}
	return bytes
}
