package api

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"github.com/zeebo/xxh3"

	"github.com/musterdb/muster/cluster/api/audit"
	"github.com/musterdb/muster/cluster/api/internal/describe"
	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/query/diag"
)

// Each node has its own running statements and its own audit log, so SHOW QUERIES, KILL and SHOW AUDIT call all nodes. They are needed
// most when a node is down, so a missing answer is a warning and not an error.
const (
	queriesBroadcast node.Broadcast[overseer, []describe.Running] = "queries"
	killBroadcast    node.Broadcast[killOrder, bool]              = "kill"
	auditBroadcast   node.Broadcast[audit.Filter, []audit.Entry]  = "audit"
)

type killOrder struct {
	Node   string
	Number uint64
	By     overseer
}

// serveOtherNodes registers the handlers of these calls. The calling node has authenticated the caller.
func (s *Service) serveOtherNodes() {
	queriesBroadcast.Serve(s.node, func(_ context.Context, by overseer) ([]describe.Running, error) { return s.overseen(by, nil), nil })
	killBroadcast.Serve(s.node, func(_ context.Context, o killOrder) (bool, error) {
		return o.Node == s.node.Name() && s.running.kill(o.Number, o.By), nil
	})
	auditBroadcast.Serve(s.node, s.audit.Read)
}

// statementNumber returns the number of a node's n-th statement. In a cluster its last digits tell the nodes apart.
func statementNumber(n uint64, node string) uint64 {
	const suffixes = 10_000
	if node == "" {
		return n
	}
	return n*suffixes + xxh3.HashString(node)%suffixes
}

func (x *execution) warnIfMissing(node, what string, err error) {
	if err != nil {
		x.warnings = append(slices.Clip(x.warnings), diag.Warning{Msg: fmt.Sprintf("the %s of the node %s are missing: %v", what, node, err)})
		x.sendWarnings(x.warnings[len(x.warnings)-1:])
	}
}

// otherStatements returns the running statements of all nodes that the caller may see, except this one, the oldest first.
func (x *execution) otherStatements(ctx context.Context) []describe.Running {
	all := x.overseen(x.overseer(), x.status)
	for _, r := range queriesBroadcast.AskOthers(ctx, x.node, x.overseer()) {
		x.warnIfMissing(r.Node, "statements", r.Err)
		all = append(all, r.Answer...)
		slices.SortStableFunc(all, func(a, b describe.Running) int { return cmp.Compare(b.Elapsed, a.Elapsed) })
	}
	return all
}

// killElsewhere cancels a statement on another node, and says whether there was one.
func (x *execution) killElsewhere(ctx context.Context, number uint64) (bool, error) {
	// Two nodes may use the same number, so find the node first. A broadcast of the number alone could kill two statements.
	found := slices.DeleteFunc(x.otherStatements(ctx), func(q describe.Running) bool { return q.Number != number })
	if len(found) == 0 {
		return false, nil
	} else if len(found) > 1 {
		return false, diag.New(diag.Conflict, diag.Span{}, "the nodes %s and %s both run a statement %d", found[0].Node, found[1].Node, number).
			WithHint("send KILL to the node that runs the one you mean")
	}
	replies := killBroadcast.AskOthers(ctx, x.node, killOrder{found[0].Node, number, x.overseer()})
	return slices.ContainsFunc(replies, func(r node.Reply[bool]) bool { return r.Answer }), nil
}

// readAudit returns the entries that SHOW AUDIT lists, the newest first.
func (x *execution) readAudit(ctx context.Context, f audit.Filter) (all []describe.AuditEntry, _ error) {
	own, err := x.audit.Read(ctx, f)
	if err != nil {
		return nil, err
	}
	logs := append(auditBroadcast.AskOthers(ctx, x.node, f), node.Reply[[]audit.Entry]{Node: x.node.Name(), Answer: own})
	for _, log := range logs {
		x.warnIfMissing(log.Node, "entries", log.Err)
	}
	// A merge, not a sort: each node's entries stay in the order of their chain, whatever their times.
	for len(all) < f.Limit {
		var newest *node.Reply[[]audit.Entry]
		for i, log := range logs {
			if len(log.Answer) > 0 && (newest == nil || isNewer(&log.Answer[0], &newest.Answer[0])) {
				newest = &logs[i]
			}
		}
		if newest == nil {
			break
		}
		all = append(all, describe.AuditEntry{Entry: newest.Answer[0], Node: newest.Node})
		newest.Answer = newest.Answer[1:]
	}
	return all, nil
}

// isNewer orders the heads of two logs. A damaged entry has no time. It goes first, so that it does not block the entries after it.
func isNewer(a, b *audit.Entry) bool {
	return a.Time.IsZero() || !b.Time.IsZero() && a.Time.After(b.Time)
}
