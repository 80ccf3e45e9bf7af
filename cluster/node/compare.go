package node

import (
	"context"
	"errors"
	"math"

	"github.com/musterdb/muster/cluster/node/internal/fsm"
	"github.com/musterdb/muster/cluster/replica"
	"github.com/musterdb/muster/cluster/replica/command"
	"github.com/musterdb/muster/engine"
	"github.com/musterdb/muster/engine/exec/match"
	"github.com/musterdb/muster/engine/reserve"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
)

// A COPY that is run again stores only the rows that are new. It first fences the earlier run, so that none of its blocks arrives
// late, and then compares its rows with each shard.

const compareCall groupCall[compareRequest, match.Answer] = "compare"

type compareRequest struct {
	Base     schema.BaseID
	Question *match.Question
}

// Compare returns how some rows relate to what one shard of a base holds. shard counts the base's shards from 0. The answer includes
// every write that was acknowledged before the call.
func (n *Node) Compare(ctx context.Context, sch *schema.Schema, shard int, q *match.Question) (a match.Answer, err error) {
	id := groupsOfBase(sch)[shard]
	err = n.router.Retry(ctx, id, func() (err error) {
		a, err = compareCall.CallOnce(ctx, n.router, id, compareRequest{sch.Base, q})
		return err
	})
	if misrouted(err) {
		err = readRefusal(err)
	}
	return a, err
}

// compareHere answers compareCall. The memory of the comparison counts as that of an upload.
func (n *Node) compareHere(ctx context.Context, g *dataGroup, req compareRequest) (a match.Answer, err error) {
	shard, err := g.currentShard(ctx, req.Base)
	if shard == nil {
		return match.Answer{Detailed: true}, err
	}
	account := n.NewUpload()
	defer account.Close()
	err = engine.Guarded(func() (err error) {
		a, err = shard.Compare(req.Question, &reserve.Budget{Limit: math.MaxInt64, Lease: reserve.Lease{Account: account}})
		return err
	})
	if errors.Is(err, engine.ErrShardClosed) && g.sm.HasDropped(req.Base) {
		return a, fsm.ErrBaseDropped
	}
	return a, err
}

// Fence ends the producer of a batch in all groups of a base. When it returns, each of its batches that is still on its way has
// either taken effect or never will.
func (n *Node) Fence(ctx context.Context, sch *schema.Schema, batch Batch) error {
	return forGroups(groupsOfBase(sch), func(_ int, id groupID) error {
		// An empty command in the next epoch makes the group refuse all later commands of the old one.
		producer := batch.part(0)
		producer.Epoch++
		nothing := replica.Proposal{Kind: KindData, Payload: fsm.EncodeData(nil, sch.Base, &change.Change{}), Producer: producer, Critical: true}
		_, err := n.proposeOne(ctx, id, writeRequest{Base: sch.Base, Rows: refOf(sch)}, nothing)
		return err
	})
}

// fencedError returns what a batch is refused with after Fence, or after a restore with another spread.
func fencedError(p command.Producer) error {
	if p.Purpose == command.ForKey {
		return diag.New(diag.Conflict, diag.Span{}, "this idempotency key was used before the base got another spread, so some or all of its rows are stored").
			WithHint("look which of them are missing, and send only those, under a new key")
	}
	return diag.New(diag.Conflict, diag.Span{}, "this load was begun again by another COPY of the same file").
		WithHint("let that one finish: every row counts once, whichever of the two brought it")
}
