package source

import (
	"context"
	"slices"
	"time"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/internal/wait"
	"github.com/musterdb/muster/cluster/node"
)

// A parked message is removed only after it is stored, so two nodes that sent it again at once would store its event twice. They take
// turns. A node first claims the turn, and then asks the others for their claims. Of two nodes, at least one sees the other's. The one
// with the greater name withdraws its claim while it waits, so that the other can begin.

// resendClaimBroadcast asks whether a node claims the turn for a source.
const resendClaimBroadcast node.Broadcast[catalog.SourceRef, bool] = "source-resending"

// resendTurnPause is how long a node waits before it asks again.
const resendTurnPause = 50 * time.Millisecond

func (w *Writer) claimsResend(_ context.Context, ref catalog.SourceRef) (bool, error) {
	meter, exists := w.meters.Load(ref)
	return exists && meter.(*Meter).claimsResend.Load(), nil
}

// awaitResendTurn returns when no other call sends the parked messages of a source again. A node that does not answer counts as idle.
// Unless it fails, end must follow.
func (w *Writer) awaitResendTurn(ctx context.Context, src *catalog.Source) (end func(), _ error) {
	meter := w.Meter(src)
	meter.resending.Lock()
	end = func() {
		meter.claimsResend.Store(false)
		meter.resending.Unlock()
	}
	for {
		meter.claimsResend.Store(true)
		asking, cancel := context.WithTimeout(ctx, Patience)
		rivals := slices.DeleteFunc(resendClaimBroadcast.AskThoseUp(asking, w.node, src.Ref()), func(r node.Reply[bool]) bool { return !r.Answer })
		cancel()
		if len(rivals) == 0 {
			return end, nil
		}
		if slices.ContainsFunc(rivals, func(r node.Reply[bool]) bool { return r.Node < w.node.Name() }) {
			meter.claimsResend.Store(false)
		}
		if err := wait.For(ctx, resendTurnPause); err != nil {
			end()
			return nil, err
		}
	}
}
