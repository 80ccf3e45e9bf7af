package node

import (
	"cmp"
	"context"
	"encoding/base64"
	"encoding/json"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/catalog/tables"
	"github.com/musterdb/muster/cluster/internal/drops"
	"github.com/musterdb/muster/cluster/replica"
	"github.com/musterdb/muster/cluster/replica/command"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/storage/schema"
)

const catalogWriteCall catalogCall[replica.Proposal, asJSON[catalogResult]] = "write-catalog"

// asJSON sends a value of the catalog to another node as the catalog stores it. Gob would lose pointers to zero values.
type asJSON[T any] struct{ value T }

// GobEncode returns the value's JSON.
func (a asJSON[T]) GobEncode() ([]byte, error) { return json.Marshal(a.value) }

// GobDecode reads what GobEncode returned.
func (a *asJSON[T]) GobDecode(b []byte) error { return json.Unmarshal(b, &a.value) }

// proposeCatalog applies a command to the catalog through its leader, exactly once. This node's catalog has it afterwards.
func (n *Node) proposeCatalog(ctx context.Context, cmd *catalogCommand) (catalogResult, error) {
	p, err := n.catalogProposal(cmd)
	if err != nil {
		return catalogResult{}, err
	}
	var res asJSON[catalogResult]
	err = n.onceInCatalog(ctx, cmd.Base, func(producer command.Producer) (err error) {
		p.Producer = producer
		res, err = catalogWriteCall.CallOnce(ctx, n.router, p)
		return err
	})
	return res.value, err
}

// onceInCatalog repeats an attempt at the catalog's leader under one producer, and then catches up with that leader. If the command
// has changed a protection of its base, the stores of backups get that before the caller is answered.
func (n *Node) onceInCatalog(ctx context.Context, base schema.BaseID, attempt func(command.Producer) error) error {
	session := n.acquireSession(metaGroup)
	defer n.releaseSession(metaGroup, session)
	producer := session.next()
	answered := false
	err := n.retryWrite(ctx, metaGroup, false, func(bool) error {
		err := attempt(producer)
		answered = !misrouted(err)
		return err
	})
	// A follower catches up even after a refusal, so that its caller sees the state that caused it.
	if answered && !n.leads(n.meta) {
		_ = n.SyncCatalog(ctx) // the outcome stands, and the next request catches up or says why it cannot
	}
	noteIndex(ctx, metaGroup, n.meta.Applied())
	if err == nil {
		n.backups.AwaitProtections(ctx, base)
	}
	return err
}

// catalogProposal checks a command and encodes it.
func (n *Node) catalogProposal(cmd *catalogCommand) (replica.Proposal, error) {
	if err := n.needVersion(cmd.NeedsVersion()); err != nil {
		return replica.Proposal{}, err
	}
	payload := cmd.EncodeFor(n.cat.ClusterVersion())
	// Pieces are small, but for a row that is one by itself. That is refused at the same size in every version of the cluster.
	switch isRows := cmd.Op == catalog.OpChangeRows; {
	case isRows && max(len(payload), base64.StdEncoding.EncodedLen(len(cmd.Table.Rows))) > command.MaxPayload:
		return replica.Proposal{}, diag.New(diag.Limit, diag.Span{}, "a row of a look-up takes at most %d bytes", schema.MaxTableRow).
			WithHint("keep long texts elsewhere, and a short id of them here")
	case len(payload) <= command.MaxPayload:
		return replica.Proposal{Kind: kindCatalog, Payload: payload, Critical: n.frees(cmd)}, nil
	}
	return replica.Proposal{}, diag.New(diag.Limit, diag.Span{}, "the base's schema takes %d bytes, more than the %d of one command", len(payload), command.MaxPayload).
		WithHint("drop attributes, events or properties that are not used")
}

// writeCatalogHere proposes a command to the catalog's group, which this node leads.
func (n *Node) writeCatalogHere(ctx context.Context, p replica.Proposal) (out asJSON[catalogResult], err error) {
	res, err := n.meta.Propose(ctx, p)
	err = cmp.Or(n.member.AsShortage(metaGroup, n.meta, err), res.Err)
	if err != nil {
		return out, err
	}
	// An earlier attempt was committed. This replica remembers its result if it has applied it lately.
	if res.Duplicate {
		res.Value = n.catalog.recent.Find(p.Producer)
	}
	value, known := res.Value.(catalogResult)
	if !known {
		return out, diag.New(diag.Unavailable, diag.Span{}, "the catalog was changed, but the answer was lost with its leader").Because(diag.OutcomeUnknown)
	}
	return asJSON[catalogResult]{value}, nil
}

// frees says whether a command of the catalog frees disk space or takes next to none, so that it passes when the disk is nearly full.
func (n *Node) frees(cmd *catalogCommand) bool {
	if cmd.Op == catalog.OpAddToBackups || cmd.Op == catalog.OpChangeStore || cmd.Op == catalog.OpSetStalls { // a full disk must stop neither a backup, nor an erasure, nor the news of what it stalls
		return true
	}
	if cmd.Op == catalog.OpDropVersions || cmd.Op == catalog.OpAddIdentities || cmd.Op == catalog.OpNoteErasure { // each is a step of an erasure
		return true
	}
	if cmd.Suppression != nil { // a step of an erasure with SUPPRESS
		return len(cmd.Suppression.Lift) == 0
	}
	if cmd.Principal != nil { // access can be taken away, and a leaked password replaced, but nobody is added
		return cmd.Principal.Revision != 0
	}
	if cmd.Stops() || cmd.Op == catalog.OpKeepProtection || cmd.Record != nil || storesRefusals(n.cat.BaseByID(cmd.Base), cmd.Table) {
		return true
	}
	if cmd.Schema != nil && cmd.Op != catalog.OpExtend {
		now, ok := n.cat.Base(cmd.Schema.Name)
		if !ok {
			return false
		}
		if cmd.Schema.Options.Quota != now.Options.Quota { // a quota stops the base that fills the disk
			return true
		}
		whole := *cmd.Schema
		whole.Segments = now.Segments // the command leaves them out and the catalog keeps them
		return drops.FromShards(now, &whole)
	}
	if cmd.Trigger != nil { // these take next to no space, and a trigger that cannot save its position repeats itself
		p := cmd.Trigger.Progress
		return cmd.Op != catalog.OpPutTrigger && (p == nil || len(p.Outbox) == 0)
	}
	if cmd.Source != nil { // a source can be stopped, and a leaked key replaced, while the disk is full
		return cmd.Op == catalog.OpDropSource || cmd.Op == catalog.OpRotateKey
	}
	if cmd.Op == catalog.OpSetPlacement || cmd.Op == catalog.OpRaiseCluster { // a full node must be able to give its groups away
		return true
	}
	if cmd.Op == catalog.OpChangeRows {
		return tables.Removes(cmd.Table.Rows)
	}
	return cmd.Op == catalog.OpDropBase || cmd.Op == catalog.OpAbortRestore || cmd.Op == catalog.OpDropSegment || cmd.Op == catalog.OpDropTable
}

// storesRefusals says whether a change creates or writes a table of refusals. Both arguments may be nil.
func storesRefusals(sch *schema.Schema, ch *catalog.TableChange) bool {
	if sch == nil || ch == nil {
		return false
	}
	t := cmp.Or(ch.Table, tableByID(sch, ch.ID))
	return t != nil && t.Refusals
}
