package delivery

import (
	"context"
	"sync"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/live/guard"
	"github.com/musterdb/muster/cluster/node/internal/fsm"
	"github.com/musterdb/muster/cluster/node/internal/rpc"
	"github.com/musterdb/muster/storage/schema"
)

const guardPreviewCall rpc.GroupCall[previewRequest, guard.Preview] = "guard-preview"

// previewRequest asks what a change would do to a trigger's ledger in one group. Its fields travel between nodes.
type previewRequest struct {
	Base    schema.BaseID
	Trigger uint64 // 0 for one that is yet to be made
	Next    guard.Settings
}

func (d *Manager) previewHere(ctx context.Context, g fsm.Replica, q previewRequest) (guard.Preview, error) {
	if err := g.ReadIndex(ctx); err != nil {
		return guard.Preview{}, err
	}
	shard := g.State.Live(q.Base)
	if shard == nil {
		return guard.Preview{}, nil
	}
	return shard.PreviewGuards(q.Trigger, q.Next, d.cfg.Member.Clock()), nil
}

// PreviewGuards says what another definition would make of the transitions that wait in a trigger's ledgers.
func (d *Manager) PreviewGuards(ctx context.Context, sch *schema.Schema, trigger uint64, next *catalog.TriggerDefinition) (all guard.Preview, _ error) {
	if !d.mayHaveLedgers(sch.Base) {
		return all, nil
	}
	q := previewRequest{Base: sch.Base, Trigger: trigger, Next: guard.Settings{Rules: next.Rules(), OmitsEntered: !next.Entered, OmitsLeft: !next.Left}}
	var mu sync.Mutex
	err := rpc.ForGroups(rpc.GroupsOfBase(sch), func(_ int, id groupID) error {
		some, err := guardPreviewCall.Call(ctx, d.router, id, q)
		mu.Lock()
		defer mu.Unlock()
		all.Add(some)
		return err
	})
	if err != nil {
		return all, rpc.ReadRefusal(err)
	}
	return all, nil
}

// unreadPage is how many transitions CountUnread reads at once.
const unreadPage = 4096

// CountUnread counts the transitions of a trigger's directions after its saved position. Its sender may have read some of them since.
func (d *Manager) CountUnread(ctx context.Context, t *catalog.Trigger) (unread uint64, _ error) {
	stream, err := senderHost{d}.Open(ctx, t)
	if err != nil {
		return 0, err
	}
	defer stream.Close()
	for {
		page, caughtUp, err := stream.Poll(ctx, unreadPage)
		for i := range page {
			if tr := &page[i]; !tr.Silent && (tr.Entered && t.Entered || !tr.Entered && t.Left) {
				unread++
			}
		}
		if err != nil || caughtUp {
			return unread, err
		}
	}
}
