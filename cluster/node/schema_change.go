package node

import (
	"cmp"
	"context"
	"errors"
	"sync/atomic"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/internal/drops"
	"github.com/musterdb/muster/cluster/live"
	"github.com/musterdb/muster/cluster/replica"
	"github.com/musterdb/muster/cluster/replica/command"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
)

// A schema change takes these steps:
//
//  1. Any node edits its copy of the newest schema, and sends the resulting command to the catalog's leader (Node.ChangeSchema).
//  2. The leader takes one change of a base at a time. It refuses one that was made from an older version, and the node then edits again.
//  3. It prepares the live segments under the new schema, which may refuse the change (live_define.go).
//  4. It commits the command in the catalog. From here on the change stands.
//  5. It propagates the schema to the groups, if data must be dropped or the base has live segments. Other changes reach a group with
//     the first write that needs them.
//
// If the leader fails between steps 4 and 5, the next one propagates the schema (lead.go). A command keeps its producer through all
// retries, so it takes effect once. A change of types takes two such changes (schema_convert.go).

const (
	changeSchemaCall catalogCall[schemaChange, schemaChanged]  = "change-schema"
	shardsCall       groupCall[none, map[schema.BaseID]uint64] = "shards" // the version of each shard's schema
)

// schemaChanger is the part of a Node that commits changes of schemas and brings them to the groups.
type schemaChanger struct {
	node    *Node
	editing baseLocks   // one edit of a schema at a time through this node
	ddl     baseLocks   // on the catalog's leader: one change of a schema at a time in the cluster
	lagging atomic.Bool // a change of a schema has not reached all groups
}

func (sc *schemaChanger) serve() {
	n := sc.node
	changeSchemaCall.Handle(n.router, sc.changeSchemaHere)
	propagateFrozenCall.Handle(n.router, n.propagateFrozenHere)
	handleGroup(n, shardsCall, shardVersionsHere)
	handleGroup(n, raiseCall, func(ctx context.Context, g *dataGroup, version uint64) (none, error) {
		return none{}, g.Raise(ctx, version)
	})
}

// schemaChange is an edit on its way to the catalog's leader.
type schemaChange struct {
	From      schemaRef
	Command   replica.Proposal
	Live      asJSON[*schema.Schema] // the edited schema, if it has live segments
	Operation live.Operation         // which Command names
	Converts  bool
	Rewrite   asJSON[*catalog.Rewrite] // that comes with the end of the conversion, or nil
	Again     bool                     // an earlier attempt may have taken effect
}

type schemaChanged struct {
	Schema  asJSON[*schema.Schema]
	Misfits []change.Misfits // if there are some, Schema was taken back
}

// commandFunc returns the command that makes one schema of another.
type commandFunc func(now, next *schema.Schema) (*catalogCommand, error)

// changeWith returns the change that puts an edited schema in the place of the one that it was made from.
func (sc *schemaChanger) changeWith(ctx context.Context, now, next *schema.Schema, commandOf commandFunc) (schemaChange, error) {
	next.Version = now.Version + 1
	req := schemaChange{From: refOf(now), Converts: next.Converting()}
	if live.Any(next) {
		req.Live.value = next
	}
	cmd, err := commandOf(now, next)
	if err == nil && req.Converts && cmd.Rewrite != nil { // the old texts hold for as long as the old types
		req.Rewrite.value = cmd.Rewrite
		cmd.Op, cmd.Rewrite = catalog.OpSetSchema, nil
	}
	if err == nil {
		req.Operation = sc.node.live.noteOperation(ctx, now, cmd)
		req.Command, err = sc.node.catalogProposal(cmd)
	}
	return req, err
}

// changeBy changes a schema by a command about a segment or a list that is being built.
func (sc *schemaChanger) changeBy(ctx context.Context, now *schema.Schema, cmd *catalogCommand) (*schema.Schema, error) {
	op := sc.node.live.noteOperation(ctx, now, cmd)
	p, err := sc.node.catalogProposal(cmd)
	if err != nil {
		return nil, err
	}
	return sc.requestChange(ctx, schemaChange{From: refOf(now), Command: p, Operation: op})
}

// requestChange has the catalog's leader carry out a change, exactly once.
func (sc *schemaChanger) requestChange(ctx context.Context, req schemaChange) (*schema.Schema, error) {
	var a schemaChanged
	// Every attempt after the first may find its own change committed by an earlier leader.
	err := sc.node.onceInCatalog(ctx, req.From.Base, func(producer command.Producer) (err error) {
		req.Command.Producer = producer
		a, err = changeSchemaCall.CallOnce(ctx, sc.node.router, req)
		req.Again = true
		return err
	})
	if err == nil && len(a.Misfits) > 0 {
		return nil, &MisfitError{a.Schema.value, a.Misfits}
	}
	return a.Schema.value, err
}

func (sc *schemaChanger) changeSchemaHere(ctx context.Context, req schemaChange) (a schemaChanged, err error) {
	sc.ddl.Lock(req.From.Base)
	defer sc.ddl.Unlock(req.From.Base)
	now, err := sc.settledSchema(ctx, req.From.Base)
	if err != nil {
		return a, err
	}
	// What an earlier operation has changed must reach the groups under that operation, not under this one.
	sc.node.live.propagateEarlier(ctx, now.Base, req.Operation)
	switch {
	case now.Version != req.From.Version:
		a.Schema.value, err = sc.finishEarlier(ctx, now, req)
	case req.Converts:
		return sc.convert(ctx, now, req)
	default:
		a.Schema.value, err = sc.commitChange(ctx, now, req)
	}
	return a, err
}

// finishEarlier handles a change that was not made from the newest schema. That is ErrStale, unless the change is a retry and an earlier
// leader has committed it, in which case its propagation is finished here.
func (sc *schemaChanger) finishEarlier(ctx context.Context, now *schema.Schema, req schemaChange) (*schema.Schema, error) {
	if !req.Again || req.Command.Payload == nil || now.Version < req.From.Version {
		return nil, catalog.ErrStale
	}
	// Only the log can tell the two apart, since a replica that began from an image has no recent results. Proposing the command
	// again is safe: it is either a duplicate or refused.
	res, err := sc.node.meta.Propose(ctx, req.Command)
	if err != nil || !res.Duplicate {
		return nil, cmp.Or[error](err, catalog.ErrStale)
	}
	earlier, _ := sc.node.catalog.recent.Find(req.Command.Producer).(catalogResult)
	_, err = sc.propagateSchema(ctx, groupsOfBase(now), now, true)
	return cmp.Or(earlier.Schema, now), explainCommitted(err)
}

// replace is commitChange for an edit that the catalog's leader has made itself, to finish or roll back a change of types.
func (sc *schemaChanger) replace(ctx context.Context, now, next *schema.Schema, commandOf commandFunc, producer command.Producer) (*schema.Schema, error) {
	req, err := sc.changeWith(WithOperation(ctx, sc.node.cat.LastOperation(now.Base)), now, next, commandOf)
	if err != nil {
		return nil, err
	}
	req.Command.Producer = producer
	return sc.commitChange(ctx, now, req)
}

// commitChange commits a change in the catalog. It then propagates it to the groups, if it drops data, begins a history, or the base has
// live segments. The caller holds ddl.
func (sc *schemaChanger) commitChange(ctx context.Context, now *schema.Schema, req schemaChange) (*schema.Schema, error) {
	// Live segments are prepared before the commit: if that fails, the catalog is unchanged.
	if edited := req.Live.value; edited != nil {
		done, err := sc.node.live.prepareLive(ctx, edited)
		if err != nil {
			return nil, err
		}
		defer done()
	}
	if err := ctx.Err(); err != nil {
		return nil, err
	}
	ctx = context.WithoutCancel(ctx) // a cancellation must not come between the catalog and the groups
	// The catalog first, the groups second: after a failure in between, the next leader finds groups that are behind the catalog and
	// updates them.
	res, err := sc.node.writeCatalogHere(ctx, req.Command)
	if err != nil {
		return nil, err
	}
	next := res.value.Schema
	// The beginning of a change of types is propagated by convert, which needs the groups' answers.
	dropping := drops.FromShards(now, next)
	groupsNeedIt := dropping || next.BeginsHistory(now) || live.Any(now) || live.Any(next)
	if groupsNeedIt && !next.Converting() {
		_, err = sc.propagateSchema(ctx, groupsOfBase(next), next, dropping)
	}
	return next, explainCommitted(err)
}

// explainCommitted rewords the failure to reach a group, so that the user knows that the change itself stands.
func explainCommitted(err error) error {
	known, ok := errors.AsType[*diag.Error](err)
	if !ok || known.Code != diag.Unavailable {
		return err
	}
	return diag.New(diag.Unavailable, diag.Span{}, "the change is made, but a group does not have it yet (%s)", known.Msg).
		WithHint("do not repeat it: the group gets it when it is back").Because(diag.OutcomeUnknown)
}

// propagateSchema sends a schema to those of some groups that have a shard of its base. With live segments, a change of types or a
// freeze it goes to all of them. The caller holds ddl.
func (sc *schemaChanger) propagateSchema(ctx context.Context, groups []groupID, sch *schema.Schema, dropping bool) (res change.Result, err error) {
	n := sc.node
	req := writeRequest{Base: sch.Base, Converts: sch.Converting(), Drops: dropping}
	if live.Any(sch) {
		res, err = n.live.propagateLive(ctx, groups, sch, req, nil)
	} else {
		n.live.bases.Delete(sch.Base)
		req.IfHeld = !req.Converts && !sch.Options.Frozen
		res, err = n.everyGroup(ctx, groups, req, &change.Schema{To: sch})
	}
	// The loop of the catalog's leader tries again (lead.go).
	if err != nil {
		sc.lagging.Store(true)
	}
	return res, err
}

func shardVersionsHere(ctx context.Context, g *dataGroup, _ none) (map[schema.BaseID]uint64, error) {
	if err := g.ReadIndex(ctx); err != nil {
		return nil, err
	}
	versions := map[schema.BaseID]uint64{}
	for _, base := range g.sm.Bases() {
		if s := g.sm.Shard(base); s != nil {
			versions[base] = s.SchemaVersion()
		}
	}
	return versions, nil
}
