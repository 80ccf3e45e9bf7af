package node

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/node/internal/fsm"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/storage/schema"
)

const propagateFrozenCall catalogCall[schema.BaseID, none] = "propagate-frozen"

// A freeze waits so long for the consumers of Kafka to finish their blocks, and looks so often.
const (
	openBlockTimeout = 15 * time.Second
	openBlockPoll    = 20 * time.Millisecond
)

// ChangeFrozen is ChangeSchema for an edit that freezes or thaws a base. When a freeze returns, all shards refuse rows and all triggers
// have saved their positions, so a backup has all that was acknowledged or sent. Repeating it finishes one that was cut off.
func (n *Node) ChangeFrozen(ctx context.Context, name string, edit func(*schema.Schema) (*schema.Schema, error)) error {
	sch, err := n.ChangeSchema(ctx, name, func(now *schema.Schema) (*schema.Schema, error) {
		next, err := edit(now)
		if err == nil && !now.Options.Frozen {
			err = n.holdConsumers(ctx, now, next.Options.Frozen)
		}
		return next, err
	})
	if err != nil {
		return err
	}
	if _, err := propagateFrozenCall.Call(ctx, n.router, sch.Base); err != nil {
		return diag.New(diag.Unavailable, diag.Span{}, "the change has not reached all groups: %s", refusal(err).Msg).WithHint("repeat the statement")
	}
	return nil
}

// explainReplaced turns the error of a request whose base is gone into one that clients retry, if a restored base has taken its place.
func (n *Node) explainReplaced(ctx context.Context, sch *schema.Schema, err error) error {
	if err == nil || refusal(err).Code != diag.Name || n.SyncCatalog(ctx) != nil || !n.cat.WasReplaced(sch) {
		return err
	}
	return errReplaced
}

// ExplainDropped returns an error that clients retry if a shard has found a statement's base dropped, and a restore has replaced it. The
// error may have come from another node, so only its text identifies it.
func ExplainDropped(ctx context.Context, n *Node, sch *schema.Schema, err error) error {
	if known, ok := errors.AsType[*diag.Error](err); !ok || sch == nil || known.Msg != fsm.ErrBaseDropped.Msg {
		return err
	}
	return n.explainReplaced(ctx, sch, err)
}

var errReplaced = diag.New(diag.Unavailable, diag.Span{}, "the base was replaced from a backup while the statement ran").WithHint("repeat the statement")

// holdConsumers pauses the Kafka sources of a base ahead of its freeze, while they can still finish their blocks. Without hold it
// resumes those that an interrupted freeze has left paused.
func (n *Node) holdConsumers(ctx context.Context, sch *schema.Schema, hold bool) error {
	for _, src := range n.cat.Sources(sch.Base) {
		cmd := &catalogCommand{Name: sch.Name, Base: sch.Base, Source: &catalog.SourceChange{Name: src.Name, Reason: catalog.PausedByFreeze}}
		switch {
		case hold && src.Kind == catalog.Kafka && !src.Paused:
			cmd.Op = catalog.OpPauseSource
		case !hold && src.Reason == catalog.PausedByFreeze:
			cmd.Op = catalog.OpResumeSource
		default:
			continue
		}
		if _, err := n.proposeCatalog(ctx, cmd); err != nil {
			return err
		}
	}
	// A block that stays open is replayed after the thaw or the restore.
	isFinishing := func(src *catalog.Source) bool { return src.Reason == catalog.PausedByFreeze && src.HasOpenBlock() }
	waiting, cancel := context.WithTimeout(ctx, openBlockTimeout)
	defer cancel()
	for waiting.Err() == nil && slices.ContainsFunc(n.cat.Sources(sch.Base), isFinishing) {
		_ = n.sleep(waiting, openBlockPoll) // the loop sees that the context has ended
	}
	return ctx.Err()
}

func (n *Node) propagateFrozenHere(ctx context.Context, base schema.BaseID) (none, error) {
	for _, sch := range []*schema.Schema{n.cat.BaseByID(base), n.cat.Annex(base)} {
		if sch == nil {
			continue
		}
		if err := n.repairBase(ctx, groupsOfBase(sch), sch.Base); err != nil {
			return none{}, err
		}
	}
	return none{}, n.delivery.AwaitSendersOfBase(ctx, base)
}
