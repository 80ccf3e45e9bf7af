package node

import (
	"context"
	"errors"
	"slices"
	"sync"

	"github.com/musterdb/muster/cluster/replica"
	"github.com/musterdb/muster/cluster/transport/peer"
	"github.com/musterdb/muster/engine"
)

// A batch of a few hundred rows has a small part for each of 16 groups, and a call costs more than applying such a part. So the
// parts whose groups have the same leader travel as one bundle. A bundle is sent once. A part that it leaves without an answer goes
// on by itself, as do all parts for a node whose release has no bundles.

const bundleCall nodeCall[[]forGroup[writeRequest], []bundledAnswer] = "write-bundle"

// maxBundledBytes is the size of a part from which it is worth a call of its own.
const maxBundledBytes = 16 << 10

// bundledAnswer is what became of one part of a bundle. Its zero value says that nothing happened.
type bundledAnswer struct {
	Answered bool
	Answer   writeAnswer
	Unknown  bool // there is no answer, and the commands may have taken effect
}

// proposeAll is propose for writes to different groups, all at once.
func (n *Node) proposeAll(ctx context.Context, writes []*groupWrite) {
	var sending sync.WaitGroup
	bundles := map[string][]*groupWrite{}
	for _, w := range writes {
		n.beginWrite(w)
		if node := n.leaderOf(w.Group); node != n.id && node != "" && payloadBytes(w.Request.Commands) < maxBundledBytes {
			bundles[node] = append(bundles[node], w)
		} else {
			sending.Go(func() { n.sendWrite(ctx, w) })
		}
	}
	for node, bundle := range bundles {
		sending.Go(func() {
			for _, w := range n.sendBundle(ctx, node, bundle) {
				sending.Go(func() { n.sendWrite(ctx, w) })
			}
		})
	}
	sending.Wait()
}

// sendBundle returns the writes that have no answer yet.
func (n *Node) sendBundle(ctx context.Context, node string, bundle []*groupWrite) (unanswered []*groupWrite) {
	if len(bundle) == 1 {
		return bundle
	}
	requests := make([]forGroup[writeRequest], len(bundle))
	for i, w := range bundle {
		requests[i] = w.forGroup
	}
	answers, err := bundleCall.ask(ctx, n, node, requests)
	if err != nil || len(answers) != len(bundle) { // also a call that was cancelled may have arrived
		arrived := !errors.Is(err, peer.ErrUnreachable) && !errors.Is(err, replica.ErrClosed)
		answers = slices.Repeat([]bundledAnswer{{Unknown: arrived}}, len(bundle))
	}
	for i, w := range bundle {
		if answers[i].Answered {
			w.answer, w.err = answers[i].Answer, answers[i].Answer.err()
			w.end(ctx)
			continue
		}
		w.Request.Again = answers[i].Unknown
		unanswered = append(unanswered, w)
	}
	return unanswered
}

// writeBundleHere answers writeCall for each part.
func (n *Node) writeBundleHere(ctx context.Context, parts []forGroup[writeRequest]) ([]bundledAnswer, error) {
	answers := make([]bundledAnswer, len(parts))
	var writing sync.WaitGroup
	for i, part := range parts {
		writing.Go(func() {
			a := &answers[i]
			err := engine.Guarded(func() (err error) { // the call's own guard does not reach this goroutine
				a.Answer, err = nodeCall[forGroup[writeRequest], writeAnswer](writeCall).ask(ctx, n, n.id, part)
				return err
			})
			bug, panicked := errors.AsType[*engine.PanicError](err)
			if panicked {
				n.cfg.Logger.Error("a write of another node panicked", "panic", bug.Cause, "stack", bug.Stack)
			}
			a.Answered, a.Unknown = err == nil, panicked || mayHaveTakenEffect(err)
		})
	}
	writing.Wait()
	return answers, nil
}
