package node

import (
	"cmp"
	"context"
	"errors"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/live"
	"github.com/musterdb/muster/cluster/replica"
	"github.com/musterdb/muster/cluster/replica/command"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
)

// Any node edits a schema. The catalog's leader commits the edits one at a time and tells the groups, so that the steps of two
// changes never mix. If it fails in between, the next leader tells them (lead.go).

const (
	changeSchemaCall catalogCall[schemaChange, schemaChanged]  = "change-schema"
	shardsCall       groupCall[none, map[schema.BaseID]uint64] = "shards" // the version of each shard's schema
)

func (n *Node) serveSchemas() {
	changeSchemaCall.serve(n, n.changeSchemaHere)
	shardsCall.serve(n, shardVersions)
	raiseCall.serve(n, func(ctx context.Context, g *dataGroup, version uint64) (none, error) {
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
	Again     bool // an earlier attempt may have taken effect
}

type schemaChanged struct {
	Schema  asJSON[*schema.Schema]
	Misfits []change.Misfits // if there are some, Schema was taken back
}

// changeTo returns the change that puts an edited schema in the place of the one that it was made from.
func (n *Node) changeTo(ctx context.Context, now, next *schema.Schema) (schemaChange, error) {
	next.Version = now.Version + 1
	req := schemaChange{From: refOf(now), Converts: next.Converting()}
	if live.Any(next) {
		req.Live.value = next
	}
	cmd, err := schemaCommand(now, next)
	if err == nil {
		req.Operation = n.noteOperation(ctx, now, cmd)
		req.Command, err = n.catalogProposal(cmd)
	}
	return req, err
}

// changeBy changes a schema by a command about a segment or a list that is being built.
func (n *Node) changeBy(ctx context.Context, now *schema.Schema, cmd *catalogCommand) (*schema.Schema, error) {
	op := n.noteOperation(ctx, now, cmd)
	p, err := n.catalogProposal(cmd)
	if err != nil {
		return nil, err
	}
	return n.requestChange(ctx, schemaChange{From: refOf(now), Command: p, Operation: op})
}

// requestChange has the catalog's leader carry out a change, exactly once.
func (n *Node) requestChange(ctx context.Context, req schemaChange) (*schema.Schema, error) {
	var a schemaChanged
	err := n.onceInCatalog(ctx, func(producer command.Producer) (err error) {
		req.Command.Producer = producer
		a, err = changeSchemaCall.askOnce(ctx, n, req)
		req.Again = true
		return err
	})
	if err == nil && len(a.Misfits) > 0 {
		return nil, &MisfitError{a.Schema.value, a.Misfits}
	}
	return a.Schema.value, err
}

func (n *Node) changeSchemaHere(ctx context.Context, req schemaChange) (a schemaChanged, err error) {
	n.ddl.Lock()
	defer n.ddl.Unlock()
	now, err := n.settledSchema(ctx, req.From.Base)
	if err != nil {
		return a, err
	}
	n.tellEarlier(ctx, now.Base, req.Operation)
	switch {
	case now.Version != req.From.Version:
		a.Schema.value, err = n.finishEarlier(ctx, now, req)
	case req.Converts:
		return n.convert(ctx, now, req)
	default:
		a.Schema.value, err = n.commitChange(ctx, now, req)
	}
	return a, err
}

// finishEarlier answers a change that was not made from the newest schema: ErrStale, unless an earlier leader has committed it.
// Only the log knows that, for a replica that began from an image has no recent results. It takes the command for a duplicate or
// refuses it.
func (n *Node) finishEarlier(ctx context.Context, now *schema.Schema, req schemaChange) (*schema.Schema, error) {
	if !req.Again || req.Command.Payload == nil || now.Version < req.From.Version {
		return nil, catalog.ErrStale
	}
	res, err := n.meta.Propose(ctx, req.Command)
	if err != nil || !res.Duplicate {
		return nil, cmp.Or[error](err, catalog.ErrStale)
	}
	earlier, _ := n.catalog.recent.Find(req.Command.Producer).(catalogResult)
	_, err = n.tellSchema(ctx, groupsOfBase(now), now, true)
	return cmp.Or(earlier.Schema, now), committed(err)
}

// replace is commitChange for an edit that the catalog's leader has made itself, to finish or take back the one before.
func (n *Node) replace(ctx context.Context, now, next *schema.Schema, producer command.Producer) (*schema.Schema, error) {
	req, err := n.changeTo(WithOperation(ctx, n.cat.LastOperation(now.Base)), now, next)
	if err != nil {
		return nil, err
	}
	req.Command.Producer = producer
	return n.commitChange(ctx, now, req)
}

// commitChange brings a change to the catalog, and to the groups if data has no place any more or segments live. The caller holds ddl.
func (n *Node) commitChange(ctx context.Context, now *schema.Schema, req schemaChange) (*schema.Schema, error) {
	// Live segments are prepared before the commit: if that fails, the catalog is unchanged.
	if edited := req.Live.value; edited != nil {
		done, err := n.prepareLive(ctx, edited)
		if err != nil {
			return nil, err
		}
		defer done()
	}
	if err := ctx.Err(); err != nil {
		return nil, err
	}
	ctx = context.WithoutCancel(ctx) // what is begun is ended, whoever still waits for it
	// The catalog first, the groups second: after a failure in between, the next leader finds groups that are behind the catalog and
	// tells them.
	res, err := n.writeCatalogHere(ctx, req.Command)
	if err != nil {
		return nil, err
	}
	next := res.value.Schema
	// Who begins a change of types tells the groups itself, and needs their answer.
	if dropping := drops(now, next); !next.Converting() && (dropping || live.Any(now) || live.Any(next)) {
		_, err = n.tellSchema(ctx, groupsOfBase(next), next, dropping)
	}
	return next, committed(err)
}

// committed says of a group that could not be told that the change of the catalog stands.
func committed(err error) error {
	known, ok := errors.AsType[*diag.Error](err)
	if !ok || known.Code != diag.Unavailable {
		return err
	}
	return diag.New(diag.Unavailable, diag.Span{}, "the change is made, but a group does not have it yet (%s)", known.Msg).
		WithHint("do not repeat it: the group gets it when it is back").Because(diag.OutcomeUnknown)
}

// tellSchema brings a schema to those of the groups that have a shard of its base. With live segments or a change of types it goes to
// all of them. The caller holds ddl.
func (n *Node) tellSchema(ctx context.Context, groups []groupID, sch *schema.Schema, dropping bool) (res change.Result, err error) {
	req := writeRequest{Base: sch.Base, Converts: sch.Converting(), Drops: dropping}
	if live.Any(sch) {
		res, err = n.tellLive(ctx, groups, sch, req, nil)
	} else {
		n.liveBases.Delete(sch.Base)
		req.IfHeld = !req.Converts
		res, err = n.everyGroup(ctx, groups, req, &change.Schema{To: sch})
	}
	if err != nil {
		n.lagging.Store(true)
	}
	return res, err
}

func shardVersions(ctx context.Context, g *dataGroup, _ none) (map[schema.BaseID]uint64, error) {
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
