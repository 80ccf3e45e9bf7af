package replica

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/musterdb/muster/cluster/transport/peer"
)

// A read is linearizable if it sees the commit index that a leader had after the read began, and no newer leader had been
// elected before it began. A voter raises its term before it votes. So it is enough that a majority of the voters, each looked at
// after the read began, has no newer term than the leader. No clock is involved.
//
// A follower sends its own term with its request. Of three voters it and the leader are that majority, so the read takes one round
// trip on every voter.

// readRequest requests a leader's commit index. The term is that of the requesting replica.
type readRequest = envelope

// ReadIndex returns once the state machine has all that was committed before the call: what is read then is linearizable. It works
// on every replica, and fails with ErrNotLeader where no leader is confirmed.
func (g *Group) ReadIndex(ctx context.Context) error { return ReadIndexes(ctx, g) }

// ReadIndexes is ReadIndex for many groups of one node. They share their messages, with each other and with concurrent readers.
func ReadIndexes(ctx context.Context, groups ...*Group) error {
	// The only voter needs no confirmation: no other replica can have been elected.
	var shared []*Group
	for _, g := range groups {
		switch {
		case g.commitsAlone():
			if err := g.fsm.progress.wait(ctx, g.CommitIndex()); err != nil {
				return err
			}
		case g.Leader() == "":
			return g.unconfirmed(ctx)
		default:
			shared = append(shared, g)
		}
	}
	notices := readIndexesOf(ctx, shared)
	for i, g := range shared {
		if err := g.awaitNotice(ctx, notices[i]); err != nil {
			return err
		}
	}
	return nil
}

// ConfirmIndexes is ReadIndexes without the wait for the state machines. It returns an index for each group, or 0 where no leader is
// confirmed. Any replica that has applied it has all that was committed before the call.
func ConfirmIndexes(ctx context.Context, groups ...*Group) []uint64 {
	indexes := make([]uint64, len(groups))
	var shared []*Group
	var places []int
	for i, g := range groups {
		if g.commitsAlone() {
			indexes[i] = g.CommitIndex()
		} else {
			shared = append(shared, g)
			places = append(places, i)
		}
	}
	for i, notice := range readIndexesOf(ctx, shared) {
		indexes[places[i]] = notice.Index
	}
	return indexes
}

// UpToDate says whether ReadIndex would return at once, which only a lone voter knows.
func (g *Group) UpToDate() bool { return g.commitsAlone() && g.Applied() >= g.CommitIndex() }

// commitsAlone says whether this replica is the only voter and knows all that is committed: it leads, or it was the only voter
// when it replayed its log.
func (g *Group) commitsAlone() bool {
	m := g.members()
	return m.onlyVoter(g.cfg.NodeID) && (m.index <= g.recovered || g.Leads())
}

// readIndexesOf returns a confirmed notice for each group, or a zero one.
func readIndexesOf(ctx context.Context, groups []*Group) []commitNotice {
	if len(groups) == 0 {
		return nil
	}
	reads := make([]pendingRead, len(groups))    // of the groups that this node leads
	requests := make([]readRequest, len(groups)) // of the others, until they are answered
	byNode := map[string][]readRequest{}
	for i, g := range groups {
		q := g.readRequest()
		switch leader := q.To.ID; leader {
		case "": // there is nobody to ask
		case g.ID():
			reads[i] = g.beginRead(q)
		default:
			requests[i] = q
			byNode[NodeOf(leader)] = append(byNode[NodeOf(leader)], q)
		}
	}
	p := groups[0].cfg.Peers
	done := make(chan map[readRequest]commitNotice, len(byNode))
	for node, list := range byNode {
		p.linkTo(node).readIndexes.submit(groups[0].callTimeout(), done, list...)
	}
	ctx, cancel := context.WithTimeout(ctx, groups[0].callTimeout()) // the call before ours may take as long
	defer cancel()
	// The commit indexes were noted above, and the requests to the other leaders are in flight. A confirmation counts only if it is
	// requested after the read began.
	notices := p.confirm(ctx, reads)
	if len(byNode) == 0 {
		return notices
	}
	looks := time.NewTicker(leaderLookEvery)
	defer looks.Stop()
	for pending := len(byNode); pending > 0; {
		select {
		case responses := <-done:
			pending--
			for i, q := range requests {
				if notice, ok := responses[q]; ok {
					notices[i] = notice
					requests[i] = readRequest{}
				}
			}
		case <-looks.C:
			// A leader that is frozen would hold the read for longer than its replacement takes.
			for i, q := range requests {
				if q.To.ID != "" && q.To.ID != groups[i].Leader() {
					return notices
				}
			}
		case <-ctx.Done():
			return notices
		}
	}
	return notices
}

// leaderLookEvery is how often a read that waits for a leader's answer looks whether its replica still follows that leader.
const leaderLookEvery = 50 * time.Millisecond

func (g *Group) readRequest() readRequest {
	return readRequest{To: address{g.cfg.Name, g.Leader()}, From: g.ID(), Term: g.Term()}
}

func (g *Group) unconfirmed(ctx context.Context) error {
	if err := ctx.Err(); err != nil {
		return err
	}
	if err := g.usable(); err != nil {
		return err
	}
	return fmt.Errorf("%w: no leader of group %s is confirmed by a majority", ErrNotLeader, g.cfg.Name)
}

// awaitNotice waits until a notice is applied, as long as there is a leader to send what is missing.
func (g *Group) awaitNotice(ctx context.Context, notice commitNotice) error {
	if notice.Index == 0 {
		return g.unconfirmed(ctx)
	}
	for g.Applied() < notice.Index {
		step, cancel := context.WithTimeout(ctx, g.cfg.Limits.Heartbeat)
		err := g.fsm.progress.wait(step, notice.Index)
		cancel()
		if err != nil && (ctx.Err() != nil || g.Leader() == "" || g.Withdrawn()) {
			return g.unconfirmed(ctx)
		}
	}
	return nil
}

// WaitApplied returns once the state machine has reached index. A follower that does not know it to be committed calls the leader.
func (g *Group) WaitApplied(ctx context.Context, index uint64) error {
	if g.cfg.Peers != nil && !g.knowsCommitted(index) {
		if q := g.readRequest(); q.To.ID != "" && q.To.ID != g.ID() {
			g.cfg.Peers.linkTo(NodeOf(q.To.ID)).readIndexes.submit(g.callTimeout(), nil, q)
		}
	}
	return g.fsm.progress.wait(ctx, index)
}

// knowsCommitted says whether the replica will apply an index without being told again. Its entry may still be under way.
func (g *Group) knowsCommitted(index uint64) bool {
	notice := g.transport.notice.Load()
	return g.CommitIndex() >= index || notice != nil && notice.Index >= index
}

// fetchReadIndexes calls the leaders on a node, and tells the replicas here what is committed.
func (p *Peers) fetchReadIndexes(ctx context.Context, node string, requests []readRequest) ([]commitNotice, error) {
	notices, err := peer.Call[[]readRequest, []commitNotice](ctx, p.network, node, callReadIndex, requests)
	if err != nil || len(notices) != len(requests) {
		return nil, err
	}
	for i, q := range requests {
		if g, err := p.find(address{q.To.Group, q.From}); err == nil {
			g.transport.learnCommit(notices[i])
		}
	}
	return notices, nil
}

func (p *Peers) serveReadIndexes(ctx context.Context, requests []readRequest) ([]commitNotice, error) {
	reads := make([]pendingRead, len(requests))
	for i, q := range requests {
		if g, err := p.find(q.To); err == nil && g.members().has(q.From) {
			reads[i] = g.beginRead(q)
		}
	}
	return p.confirm(ctx, reads), nil
}

// committed returns the commit index of a replica that leads. It is an entry of its own term, since its first mark is committed.
func (g *Group) committed() commitNotice {
	// The commit index is read first, and leadership is checked after it: the index may else be one that a newer leader has sent.
	notice := commitNotice{Leader: g.ID(), Term: g.leadTerm.Load(), Index: g.raft.CommitIndex()}
	if !g.leadsIn(notice.Term) {
		return commitNotice{}
	}
	return notice
}

// pendingRead is a leader's commit index that waits for voters to confirm its term. The zero value is one that none can confirm.
type pendingRead struct {
	group   *Group
	notice  commitNotice
	missing int       // confirmations
	voters  []address // who can give them
}

// beginRead notes the commit index for a request, if this replica leads and the requester knows no newer term.
func (g *Group) beginRead(q readRequest) pendingRead {
	m := g.members()
	notice := g.committed()
	if notice.Index == 0 || q.Term > notice.Term {
		return pendingRead{}
	}
	read := pendingRead{group: g, notice: notice, missing: m.quorum()}
	// The leader confirms itself, and the request is the confirmation of its sender.
	for _, id := range m.voters {
		if id == g.ID() || id == q.From {
			read.missing--
		} else {
			read.voters = append(read.voters, address{g.cfg.Name, id})
		}
	}
	return read
}

// hedgeDelay is how long a read waits for the voters that it needs, before it calls the others too.
const hedgeDelay = 5 * time.Millisecond

// confirm returns the notices of the reads, zero where no majority confirms. It begins with the nodes that have answered last, and
// calls no more than a majority needs. If one of these is late or does not confirm, it calls all.
func (p *Peers) confirm(ctx context.Context, reads []pendingRead) []commitNotice {
	var requester *Group
	byNode := map[string][]address{}
	for _, read := range reads {
		if read.missing <= 0 {
			continue
		}
		requester = read.group
		for _, voter := range read.voters {
			byNode[NodeOf(voter.ID)] = append(byNode[NodeOf(voter.ID)], voter)
		}
	}
	done := make(chan map[address]status, len(byNode))
	needed, spare := p.chooseVoters(reads, byNode)
	pending := 0
	call := func(nodes []string) {
		for _, node := range nodes {
			p.linkTo(node).status.submit(requester.callTimeout(), done, byNode[node]...)
			pending++
		}
	}
	call(needed)
	var hedge <-chan time.Time
	if spare != nil {
		timer := time.NewTimer(hedgeDelay)
		defer timer.Stop()
		hedge = timer.C
	}
	for waiting := true; pending > 0 && waiting; {
		isLate := false
		select {
		case responses := <-done:
			pending--
			waiting = p.countConfirmations(reads, responses)
		case <-hedge:
			isLate = true
		case <-ctx.Done():
			waiting = false
		}
		if waiting && (isLate || pending == 0) {
			call(spare)
			spare = nil
		}
	}
	notices := make([]commitNotice, len(reads))
	for i, read := range reads {
		if read.missing <= 0 {
			notices[i] = read.notice
		}
	}
	return notices
}

// chooseVoters divides the nodes into those that would confirm all reads, and the others.
func (p *Peers) chooseVoters(reads []pendingRead, byNode map[string][]address) (needed, spare []string) {
	nodes := slices.SortedFunc(maps.Keys(byNode), func(a, b string) int {
		return cmp.Compare(p.linkTo(b).lastConfirmation.Load(), p.linkTo(a).lastConfirmation.Load())
	})
	chosen := make([]int, len(reads))
	for _, node := range nodes {
		isNeeded := false
		for i, read := range reads {
			if chosen[i] < read.missing && slices.ContainsFunc(read.voters, func(voter address) bool { return NodeOf(voter.ID) == node }) {
				chosen[i]++
				isNeeded = true
			}
		}
		if isNeeded {
			needed = append(needed, node)
		} else {
			spare = append(spare, node)
		}
	}
	return needed, spare
}

// countConfirmations takes the responses of one node and says whether a read needs more.
func (p *Peers) countConfirmations(reads []pendingRead, responses map[address]status) (waiting bool) {
	for i := range reads {
		read := &reads[i]
		for _, voter := range read.voters {
			if s := responses[voter]; s.Running && s.Term <= read.notice.Term {
				read.missing--
				p.linkTo(NodeOf(voter.ID)).lastConfirmation.Store(p.confirmations.Add(1))
			}
		}
		waiting = waiting || read.missing > 0
	}
	return waiting
}
