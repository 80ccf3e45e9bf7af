package replica

import (
	"cmp"
	"context"
	"fmt"
	"math/rand/v2"
	"time"

	"github.com/hashicorp/raft"

	"github.com/musterdb/muster/cluster/replica/command"
)

// What belongs to the leader of a group, such as housekeeping that is proposed, begins when this node has come to lead it and
// ends when it no longer does. A group may be read without leading it, so Open does not wait for that; a proposal does.

// watchLeadership starts and stops the leader's work as raft reports changes of leadership.
func (g *Group) watchLeadership() {
	end := func() {}
	defer func() { end() }()
	for {
		select {
		case leads := <-g.raft.LeaderCh():
			// Raft may report leadership twice in a row, for two terms, so the earlier term's work always ends first.
			end()
			end = func() {}
			if leads && g.usable() == nil {
				end = g.beginLeading()
			}
		case <-g.broken:
			g.nominateSuccessor()
			return
		case <-g.closing:
			return
		}
	}
}

// beginLeading begins a term in which this node leads; end ends it, and returns once its work has ended.
//
// It writes a mark first. Raft's own first entry of a term never reaches the state machine; after the mark, applied catches up
// with the commit index.
func (g *Group) beginLeading() (end func()) {
	ctx, cancel := context.WithCancel(context.Background())
	done := make(chan struct{})
	go func() {
		defer close(done)
		// The term is read before the mark is written. If leadership is lost and won again meanwhile, leadTerm names the old term, and
		// Leads stays false until the new one has its own mark.
		term := g.Term()
		for err := g.commitFirstEntries(ctx); err != nil; err = g.commitFirstEntries(ctx) {
			if !sleep(ctx, g.cfg.Limits.Heartbeat) {
				return
			}
			g.cfg.Logger.Error("leading, but the first entry failed", "err", err)
		}
		// Leads becomes true only here, when the mark is applied, and with it everything that earlier leaders committed.
		g.leadTerm.Store(term)
		g.ledOnce.Do(func() { close(g.led) })
		if g.cfg.Lead != nil {
			g.cfg.Lead(ctx)
		}
	}()
	return func() {
		cancel()
		<-done
	}
}

// commitFirstEntries writes the mark that begins a leader's term, and raises a group that is below Config.MinVersion.
func (g *Group) commitFirstEntries(ctx context.Context) error {
	if !g.commitsAlone() { // the mark's stamp must not fall behind those of the last leader, whose clock may be ahead
		if err := g.barrier(ctx); err != nil {
			return err
		}
	}
	// The version is known only once the mark is applied.
	if err := g.commitBeforeLeading(ctx, markProposal(command.MarkPlain)); err != nil || g.Version() >= g.cfg.MinVersion {
		return err
	}
	for _, p := range g.cfg.BeforeMinVersion {
		if err := g.commitBeforeLeading(ctx, p); err != nil {
			return err
		}
	}
	return g.commitBeforeLeading(ctx, raiseProposal(g.cfg.MinVersion))
}

// commitBeforeLeading is Propose for a leader that does not count as one yet.
func (g *Group) commitBeforeLeading(ctx context.Context, p Proposal) error {
	f, err := g.submit(ctx, p)
	if err != nil {
		return err
	}
	res, err := f.Wait(ctx)
	return cmp.Or(err, res.Err)
}

// Leads says whether this node leads the group and has applied what its leaders before it wrote.
func (g *Group) Leads() bool { return g.leadsIn(g.leadTerm.Load()) && g.usable() == nil }

// leadsIn says whether raft leads, and in that term.
func (g *Group) leadsIn(term uint64) bool { return g.raft.State() == raft.Leader && g.Term() == term }

// mayPropose returns nil on the leader. Only a lone voter waits to become it.
func (g *Group) mayPropose(ctx context.Context) error {
	if g.Leads() && g.transfers.Load() == 0 {
		return nil
	}
	if err := g.usable(); err != nil {
		return err
	}
	if g.commitsAlone() {
		return g.AwaitLead(ctx)
	}
	return ErrNotLeader
}

// AwaitLead returns once this node has come to lead the group for the first time since it was opened. It does not wait where
// another node leads.
func (g *Group) AwaitLead(ctx context.Context) error {
	select {
	case <-g.led:
		return nil
	default:
	}
	if err := g.usable(); err != nil {
		return err
	}
	if _, id := g.raft.LeaderWithID(); id != "" && string(id) != g.cfg.NodeID {
		return ErrNotLeader
	}
	select {
	case <-g.led:
		return nil
	case <-g.closing:
		return ErrClosed
	case <-g.broken:
		return g.usable()
	case <-ctx.Done():
		return ctx.Err()
	case <-time.After(g.cfg.Limits.StartTimeout):
		if err := g.usable(); err != nil {
			return err
		}
		return fmt.Errorf("%w: group %s has had no leader for %s", ErrNotLeader, g.cfg.Name, g.cfg.Limits.StartTimeout)
	}
}

// nominateSuccessor has a follower of a leader that has stopped start an election, without waiting for its election timeout.
func (g *Group) nominateSuccessor() {
	if id := g.successor(""); id != "" {
		_ = g.transport.sendCampaign(g.ctx, id) // or they do wait
	}
}

// watchLeader has a follower notice soon that its leader is silent. Raft looks only every one to two timeouts, and nobody is elected
// before a majority has looked. It looks at once when its timeout is shortened.
func (g *Group) watchLeader() {
	timeout := g.cfg.Limits.Heartbeat
	for wait := timeout; sleep(g.ctx, wait+rand.N(timeout/2)); {
		wait = timeout - min(timeout, time.Since(g.raft.LastContact()))
		if wait > 0 {
			continue
		}
		wait = timeout
		if g.raft.State() == raft.Follower && g.Leader() != "" {
			usual := g.raft.ReloadableConfig()
			longer := usual
			longer.HeartbeatTimeout = timeout + 1
			longer.ElectionTimeout = timeout + 1
			// Both configurations are valid, and the second is the shortening.
			_ = g.raft.ReloadConfig(longer)
			_ = g.raft.ReloadConfig(usual)
		}
	}
}
