package replica

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"strings"

	"github.com/hashicorp/raft"
)

// Member is one replica of a group. Only the leader knows Matched and CaughtUp.
type Member struct {
	ID       string
	Voter    bool
	Matched  uint64 // its log is the leader's up to this index
	CaughtUp bool   // it answers, and is less than Limits.Heartbeat behind
}

// membership is a raft configuration with its place in the log. It is never changed.
type membership struct {
	index   uint64
	servers []raft.Server
	voters  []string
}

func decodeMembership(index uint64, config []byte) *membership {
	m := &membership{index: index}
	if len(config) > 0 {
		m.servers = raft.DecodeConfiguration(config).Servers
	}
	for _, s := range m.servers {
		if s.Suffrage == raft.Voter {
			m.voters = append(m.voters, string(s.ID))
		}
	}
	return m
}

func (m *membership) has(id string) bool {
	return slices.ContainsFunc(m.servers, func(s raft.Server) bool { return string(s.ID) == id })
}

func (m *membership) votes(id string) bool     { return slices.Contains(m.voters, id) }
func (m *membership) onlyVoter(id string) bool { return len(m.voters) == 1 && m.voters[0] == id }
func (m *membership) quorum() int              { return len(m.voters)/2 + 1 }

// members returns the newest configuration in the log, which is in force whether it is committed or not.
func (g *Group) members() *membership { return g.raftLog.latest.Load() }

// replicated says whether the group has other members than this one.
func (g *Group) replicated() bool { return g.cfg.Peers != nil && len(g.members().servers) > 1 }

// ID returns the id of this replica.
func (g *Group) ID() string { return g.cfg.NodeID }

// Leader returns the id of the replica that this one takes for the leader, "" if it knows none or has stopped.
func (g *Group) Leader() string {
	if g.usable() != nil {
		return ""
	}
	_, id := g.raft.LeaderWithID()
	return string(id)
}

// Term returns the newest term that this replica has seen.
func (g *Group) Term() uint64 { return g.raft.CurrentTerm() }

// Elections returns how many terms this replica has seen begin since it was opened.
func (g *Group) Elections() uint64 { return g.raftLog.terms.Load() }

// Members returns the newest configuration that this replica has, its index in the log, and whether it is known to be committed.
// It is empty while a replica that joins has received nothing.
func (g *Group) Members() (list []Member, configIndex uint64, committed bool) {
	m := g.members()
	term := g.Term()
	last := g.raft.LastIndex()
	leads := g.leadsIn(term)
	for _, s := range m.servers {
		member := Member{ID: string(s.ID), Voter: s.Suffrage == raft.Voter}
		if leads && member.ID == g.ID() {
			member.Matched = last
			member.CaughtUp = true
		} else if leads {
			f := g.transport.followers.get(term, member.ID)
			member.Matched = f.matchIndex
			member.CaughtUp = f.caughtUp(last, g.cfg.Limits.Heartbeat)
		}
		list = append(list, member)
	}
	return list, m.index, m.index > 0 && m.index <= g.CommitIndex()
}

// AddLearner adds a replica without a vote. Like the other changes of members it is for the leader, returns when the change is
// committed, and fails with ErrMembersChanged unless configIndex is that of Members, or 0.
func (g *Group) AddLearner(ctx context.Context, id string, configIndex uint64) error {
	return g.changeMembers(ctx, func() raft.Future {
		return g.raft.AddNonvoter(raft.ServerID(id), raft.ServerAddress(id), configIndex, g.callTimeout())
	})
}

// Promote gives a learner a vote. It should have caught up: the group may need it for its next commit.
func (g *Group) Promote(ctx context.Context, id string, configIndex uint64) error {
	// Raft's AddVoter would add an unknown replica as a voter, with an empty log.
	m := g.members()
	if g.Leads() && !m.has(id) {
		return fmt.Errorf("%w: %s is no learner of group %s", ErrMembersChanged, id, g.cfg.Name)
	}
	return g.changeMembers(ctx, func() raft.Future {
		return g.raft.AddVoter(raft.ServerID(id), raft.ServerAddress(id), cmp.Or(configIndex, m.index), g.callTimeout())
	})
}

// Demote makes a voter a learner.
func (g *Group) Demote(ctx context.Context, id string, configIndex uint64) error {
	return g.changeMembers(ctx, func() raft.Future { return g.raft.DemoteVoter(raft.ServerID(id), configIndex, g.callTimeout()) })
}

// Remove takes a replica out of the group. The replica itself may never learn of it.
func (g *Group) Remove(ctx context.Context, id string, configIndex uint64) error {
	return g.changeMembers(ctx, func() raft.Future { return g.raft.RemoveServer(raft.ServerID(id), configIndex, g.callTimeout()) })
}

func (g *Group) changeMembers(ctx context.Context, change func() raft.Future) error {
	if g.cfg.Peers == nil {
		return fmt.Errorf("group %s cannot change its members: it was opened without peers", g.cfg.Name)
	}
	if err := g.mayPropose(ctx); err != nil {
		return err
	}
	err := g.await(ctx, change)
	if errors.Is(err, raft.ErrEnqueueTimeout) || err != nil && strings.HasPrefix(err.Error(), "configuration changed since") {
		return fmt.Errorf("%w: group %s: %w", ErrMembersChanged, g.cfg.Name, err)
	}
	return outcome(err)
}

// await waits for an operation of raft, which knows no context.
func (g *Group) await(ctx context.Context, operation func() raft.Future) error {
	done := make(chan error, 1)
	abandoned := make(chan struct{})
	defer close(abandoned)
	go func() { done <- endingWith(abandoned, operation()).Error() }()
	select {
	case err := <-done:
		return err
	case <-ctx.Done():
		return ctx.Err()
	case <-g.closing:
		return raft.ErrRaftShutdown
	}
}

// endingWith makes a future end when a channel is closed. Raft never answers those that are in its queues when it shuts down, so their
// waiters would leak. Its futures have a field for that, but no exported type.
func endingWith(end chan struct{}, future raft.Future) raft.Future {
	field := reflect.Indirect(reflect.ValueOf(future)).FieldByName("ShutdownCh")
	if field.CanSet() { // one that has failed at once lacks it
		field.Set(reflect.ValueOf(end))
	}
	return future
}

// Transfer hands leadership to a voter that has caught up; "" is the one that is farthest. It returns when that one is known to
// lead. Proposals fail with ErrNotLeader meanwhile.
func (g *Group) Transfer(ctx context.Context, id string) error {
	if err := g.mayPropose(ctx); err != nil || id == g.ID() {
		return err
	}
	if m := g.members(); len(m.voters) < 2 || id != "" && !m.votes(id) {
		return fmt.Errorf("group %s keeps its leader: it has no such other voter", g.cfg.Name)
	}
	// Raft takes no proposals until the successor has all entries, and tries that with one that is away too.
	var to string
	found := poll(ctx, g.cfg.Limits.Heartbeat, func() bool {
		to = g.successor(id)
		return to != ""
	})
	if !found {
		return fmt.Errorf("group %s keeps its leader: %s is away or behind", g.cfg.Name, cmp.Or(id, "every other voter"))
	}
	// New proposals are refused from here on, so that those in flight can drain.
	g.transfers.Add(1)
	defer g.transfers.Add(-1)
	poll(ctx, g.cfg.Limits.Heartbeat, g.budget.idle) // what is in flight at the change would have an unknown outcome
	err := g.await(ctx, func() raft.Future {
		return g.raft.LeadershipTransferToServer(raft.ServerID(to), raft.ServerAddress(to))
	})
	if err != nil {
		return fmt.Errorf("group %s: handing leadership to %s: %w", g.cfg.Name, to, outcome(err))
	}
	if !poll(ctx, g.callTimeout(), func() bool { return g.Leader() == to }) {
		return fmt.Errorf("%w: group %s: %s has not taken over yet", ErrOutcomeUnknown, g.cfg.Name, to)
	}
	return nil
}

// successor returns the other voter that has caught up and is farthest, or "". wanted, unless it is "", is the only candidate.
func (g *Group) successor(wanted string) string {
	var best Member
	list, _, _ := g.Members()
	for _, m := range list {
		if m.Voter && m.CaughtUp && m.ID != g.ID() && (wanted == "" || m.ID == wanted) && m.Matched > best.Matched {
			best = m
		}
	}
	return best.ID
}
