package node

import (
	"context"
	"errors"
	"slices"
	"sync"

	"github.com/musterdb/muster/cluster/protocol/consistency"
	"github.com/musterdb/muster/cluster/replica"
	"github.com/musterdb/muster/engine"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/storage/schema"
)

// A read is divided into fragments, one for each node that takes part. This file chooses those nodes, and retries the whole read when
// one of them fails or no longer leads.

// fragment is the groups that one node reads for a statement, in order. Reading them together takes one request, one confirmation of
// leadership and one hash table for GROUP BY.
type fragment struct {
	node string // empty if no node is known for them
	of   []groupID
	// confirmed has the replicas of a follower read, which are fresh enough already.
	confirmed []*dataGroup
}

// fragmentError is a routing error (see rpc.Misrouted) with the fragment that had it.
type fragmentError struct {
	fragment
	error
}

// Unwrap returns why the fragment failed.
func (e *fragmentError) Unwrap() error { return e.error }

// blame wraps a routing error in a fragmentError, so that the next attempt can try other replicas for these groups.
func (s fragment) blame(err error) error {
	if misrouted(err) {
		return &fragmentError{s, err}
	}
	return err
}

// onFragments divides groups into fragments and calls attempt. After a routing error it divides them anew and tries again, for as
// long as an election may take. The final error names a group that was not reached.
func (n *Node) onFragments(ctx context.Context, ids []groupID, level consistency.Level, attempt func([]fragment) error) error {
	if n.network == nil || len(ids) == 0 {
		return explainClosed(attempt(n.ownFragments(ids)))
	}
	var failures [schema.Groups]int
	var failed *fragmentError
	err := n.router.Retry(ctx, ids[0], func() error {
		fragments, err := n.assignFragments(ids, level, &failures)
		if err == nil {
			err = attempt(fragments)
		}
		failed = nil
		if errors.As(err, &failed) {
			for _, id := range failed.of {
				failures[id]++
			}
		}
		return err
	})
	// Retry names the first group. Name the one that has really failed.
	if known, ok := errors.AsType[*diag.Error](err); ok && known.Reason == diag.NoLeader && failed != nil {
		return n.member.NoLeader(ctx, failed.of[0], failed)
	}
	return explainClosed(err)
}

// ownFragments returns the fragments of a node that is alone.
func (n *Node) ownFragments(ids []groupID) (all []fragment) {
	for ; n.groupsPerFragment > 0 && len(ids) > n.groupsPerFragment; ids = ids[n.groupsPerFragment:] {
		all = append(all, fragment{node: n.id, of: ids[:n.groupsPerFragment]})
	}
	return append(all, fragment{node: n.id, of: ids})
}

// assignFragments chooses a node for each group, given how often each group has failed, and makes one fragment for each node.
func (n *Node) assignFragments(ids []groupID, level consistency.Level, failures *[schema.Groups]int) (all []fragment, _ error) {
	for _, id := range ids {
		node := n.readerOf(id, level, failures[id])
		if node == "" {
			return nil, fragment{of: []groupID{id}}.blame(replica.ErrNotLeader)
		}
		i := slices.IndexFunc(all, func(s fragment) bool { return s.node == node })
		if i < 0 {
			i = len(all)
			all = append(all, fragment{node: node})
		}
		all[i].of = append(all[i].of, id)
	}
	return all, nil
}

// readerOf returns the node that answers for a group. A linearizable read goes to the leader, which has nothing to catch up on.
// The others try this node, the leader, and then the other replicas.
func (n *Node) readerOf(id groupID, level consistency.Level, failures int) string {
	if level == consistency.Linearizable {
		return n.leaderOf(id)
	}
	var nodes []string
	if g := n.local(id); g != nil && isHealthyVoter(g.Group) {
		nodes = append(nodes, n.id)
		if failures == 0 {
			return n.id
		}
	}
	for _, node := range append([]string{n.leaderOf(id)}, n.member.HoldersOf(id)...) {
		if node != "" && node != n.id && n.member.IsUp(node) && !slices.Contains(nodes, node) {
			nodes = append(nodes, node)
		}
	}
	if len(nodes) == 0 {
		return ""
	}
	// Each failure moves on to the next candidate.
	return nodes[failures%len(nodes)]
}

// eachFragment calls run for all fragments at once. The first that fails cancels the others, and its error is returned.
func eachFragment(ctx context.Context, fragments []fragment, run func(ctx context.Context, i int) error) error {
	if len(fragments) == 1 {
		return fragments[0].blame(run(ctx, 0))
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	errs := make([]error, len(fragments))
	var wg sync.WaitGroup
	for i, s := range fragments {
		wg.Go(func() {
			errs[i] = s.blame(engine.Guarded(func() error { return run(ctx, i) }))
			if errs[i] != nil {
				cancel()
			}
		})
	}
	wg.Wait()
	return rootCause(errs)
}
