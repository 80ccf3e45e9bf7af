package node

import (
	"context"
	"errors"
	"slices"
	"sync"

	"github.com/musterdb/muster/cluster/replica"
	"github.com/musterdb/muster/cluster/transport/peer"
	"github.com/musterdb/muster/engine"
	"github.com/musterdb/muster/engine/exec/answer"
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
	for _, w := range writes {
		n.beginWrite(w)
	}
	n.sendAll(ctx, writes)
}

// sendAll is sendWrite for writes to different groups, all at once.
func (n *Node) sendAll(ctx context.Context, writes []*groupWrite) {
	var sending sync.WaitGroup
	bundles := map[string][]*groupWrite{}
	for _, w := range writes {
		if node := n.bundleNodeOf(w); node != "" {
			bundles[node] = append(bundles[node], w)
		} else {
			n.senders.start(&sending, func() { n.sendWrite(ctx, w) })
		}
	}
	for node, bundle := range bundles {
		n.senders.start(&sending, func() {
			if len(bundle) > 1 {
				n.sendBundle(ctx, node, bundle)
			}
			for _, w := range bundle {
				if w.tried {
					n.sendWrite(ctx, w) // it has its answer
				} else {
					n.senders.start(&sending, func() { n.sendWrite(ctx, w) })
				}
			}
		})
	}
	sending.Wait()
}

// bundleNodeOf returns the node in whose bundle a write travels, or nothing if it goes by itself.
func (n *Node) bundleNodeOf(w *groupWrite) string {
	if node := n.leaderOf(w.Group); node != n.id && payloadBytes(w.Request.Commands) < maxBundledBytes {
		return node
	}
	return ""
}

// sendBundle marks the writes that get an answer as tried.
func (n *Node) sendBundle(ctx context.Context, node string, bundle []*groupWrite) {
	requests := make([]forGroup[writeRequest], len(bundle))
	groups := make([]groupID, len(bundle))
	for i, w := range bundle {
		requests[i] = w.forGroup
		groups[i] = w.Group
	}
	answers, err := bundleCall.CallLeader(ctx, n.router, node, groups, requests)
	if err != nil || len(answers) != len(bundle) { // also a call that was cancelled may have arrived
		// Only an error from before the call was sent proves that nothing has taken effect.
		arrived := !errors.Is(err, peer.ErrUnreachable) && !errors.Is(err, replica.ErrClosed)
		answers = slices.Repeat([]bundledAnswer{{Unknown: arrived}}, len(bundle))
	}
	for i, w := range bundle {
		w.tried = answers[i].Answered
		if w.tried {
			w.answer = answers[i].Answer
		} else {
			w.Request.Again = answers[i].Unknown
		}
	}
}

// writeBundleHere answers writeCall for each part.
func (n *Node) writeBundleHere(ctx context.Context, parts []forGroup[writeRequest]) ([]bundledAnswer, error) {
	answers := make([]bundledAnswer, len(parts))
	var writing sync.WaitGroup
	for i, part := range parts {
		writing.Go(func() {
			a := &answers[i]
			err := engine.Guarded(func() (err error) { // the call's own guard does not reach this goroutine
				a.Answer, err = nodeCall[forGroup[writeRequest], writeAnswer](writeCall).Call(ctx, n.router, n.id, part)
				return err
			})
			bug, panicked := errors.AsType[*answer.PanicError](err)
			if panicked {
				n.cfg.Logger.Error("a write of another node panicked", "panic", bug.Cause, "stack", bug.Stack)
			}
			a.Answered = err == nil
			a.Unknown = panicked || mayHaveTakenEffect(err)
		})
	}
	writing.Wait()
	return answers, nil
}
