package replica

import (
	"context"
	"errors"
	"slices"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"

	"github.com/musterdb/muster/cluster/transport/peer"
)

// transport is raft's way to the other replicas of one group. This file sends, receive.go receives. A replica's address is its id.
type transport struct {
	g       *Group
	ctx     context.Context // ends when the replica falls silent
	silence context.CancelFunc
	started chan struct{} // closed once Group.raft is set

	inbox     chan raft.RPC // to raft's main loop
	appending semaphore     // held while a leader's entries or image change the log
	notice    atomic.Pointer[commitNotice]
	followers followers
	withdrawn atomic.Bool // see withdraw.go
}

const (
	inboxSize = 8
	// heartbeatsPerTimeout is how many heartbeats a follower gets in the time after which it would begin an election.
	heartbeatsPerTimeout = 4
)

var errNoAnswer = errors.New("replica: no answer")

func newTransport(g *Group) *transport {
	t := &transport{g: g, started: make(chan struct{}), inbox: make(chan raft.RPC, inboxSize), appending: newSemaphore()}
	t.ctx, t.silence = context.WithCancel(context.Background())
	return t
}

// silenced says why the replica neither sends nor answers. To its peers one that has stopped is like one that has crashed.
func (t *transport) silenced() error {
	if err := t.g.failure(); err != nil {
		return err
	}
	if t.ctx.Err() != nil || t.g.cfg.Peers == nil {
		return ErrClosed
	}
	return nil
}

// Consumer implements raft.Transport.
func (t *transport) Consumer() <-chan raft.RPC { return t.inbox }

// LocalAddr implements raft.Transport.
func (t *transport) LocalAddr() raft.ServerAddress { return raft.ServerAddress(t.g.cfg.NodeID) }

// EncodePeer implements raft.Transport.
func (*transport) EncodePeer(_ raft.ServerID, a raft.ServerAddress) []byte { return []byte(a) }

// DecodePeer implements raft.Transport.
func (*transport) DecodePeer(b []byte) raft.ServerAddress { return raft.ServerAddress(b) }

// SetHeartbeatHandler implements raft.Transport and does nothing. The handler would raise the term beside the main loop, which
// then writes entries in the term of another leader (hashicorp/raft#695).
func (*transport) SetHeartbeatHandler(func(raft.RPC)) {}

// AppendEntriesPipeline implements raft.Transport. A pipeline can hang for ever after a rejection (hashicorp/raft#612).
func (*transport) AppendEntriesPipeline(raft.ServerID, raft.ServerAddress) (raft.AppendPipeline, error) {
	return nil, raft.ErrPipelineReplicationNotSupported
}

func (t *transport) envelope(to raft.ServerID, term uint64) envelope {
	<-t.started
	return envelope{To: address{t.g.cfg.Name, string(to)}, From: t.g.cfg.NodeID, Term: term}
}

func callReplica[Q interface{ recipient() address }](ctx context.Context, t *transport, name string, q Q) (reply, error) {
	if err := t.silenced(); err != nil {
		return reply{}, err
	}
	return peer.Call[Q, reply](ctx, t.g.cfg.Peers.network, NodeOf(q.recipient().ID), name, q)
}

// AppendEntries implements raft.Transport.
func (t *transport) AppendEntries(id raft.ServerID, _ raft.ServerAddress, req *raft.AppendEntriesRequest, resp *raft.AppendEntriesResponse) error {
	to := t.envelope(id, req.Term)
	switch {
	case t.g.Term() != req.Term: // the request may have been read from a log that the next leader has changed
		return ErrNotLeader
	case req.PrevLogEntry == 0 && len(req.Entries) == 0: // raft's heartbeat
		*resp = raft.AppendEntriesResponse{Term: req.Term, Success: true}
		return t.sendHeartbeat(to)
	case slices.ContainsFunc(req.Entries, isPlaceholder): // raft goes back to index 1, misses it, and sends an image
		*resp = raft.AppendEntriesResponse{Term: req.Term}
		return t.silenced()
	}
	t.followers.sending(to, t.g.raft.LastIndex())
	q := appendRequest{Envelope: to, Prev: req.PrevLogEntry, PrevTerm: req.PrevLogTerm, Commit: req.LeaderCommitIndex}
	// One request of raft may become several messages, each of which continues the one before.
	for rest := req.Entries; ; {
		entries, err := t.g.raftLog.nextMessage(rest)
		if err != nil {
			return err
		}
		q.Entries = entries
		a, err := callReplica(t.ctx, t, callAppend, q)
		for err != nil && t.awaitFollower(to) {
			a, err = callReplica(t.ctx, t, callAppend, q)
		}
		*resp = raft.AppendEntriesResponse{Term: a.Term, LastLog: a.Last, Success: a.Accepted, NoRetryBackoff: a.Mismatch}
		if err == nil && !a.Accepted && a.Term <= to.Term {
			t.detectLostEntries(to, a.Last)
		}
		if err != nil || !a.Accepted {
			return err
		}
		sent := len(q.Entries)
		q.Prev += uint64(sent)
		t.followers.matched(to, q.Prev)
		if sent == len(rest) {
			return nil
		}
		q.PrevTerm = rest[sent-1].Term
		rest = rest[sent:]
	}
}

// detectLostEntries checks the end of a follower's log, which never falls below what it has acknowledged in the same term.
func (t *transport) detectLostEntries(to envelope, last uint64) {
	var acknowledged uint64
	t.followers.update(to, func(f *follower) {
		acknowledged = f.matchIndex
		f.matchIndex = min(f.matchIndex, last)
	})
	if last < acknowledged && t.g.cfg.Forgetful != nil {
		t.g.cfg.Forgetful(to.To.ID, acknowledged, last)
	}
}

// abstains says whether the replica keeps out of elections. Of two voters each has all that was committed, so there it need not.
func (t *transport) abstains() bool {
	return t.g.cfg.Abstains != nil && t.g.cfg.Abstains() && len(t.g.members().voters) != 2
}

// awaitFollower returns true once a follower answers again, and false when this replica has nothing to send to it any more. If
// raft saw each failure, it would back off, and a follower that is back would wait up to 10 s for its entries.
func (t *transport) awaitFollower(to envelope) bool {
	t.followers.heard(to, false)
	longest := t.g.cfg.Limits.Heartbeat / heartbeatsPerTimeout
	for pause := longest / 32; sleep(t.ctx, pause); pause = min(2*pause, longest) {
		if t.silenced() != nil || !t.g.leadsIn(to.Term) || !t.g.members().has(to.To.ID) {
			return false
		}
		if t.g.fetchStatus(t.ctx, to.To.ID).Running {
			return true
		}
	}
	return false
}

// sendHeartbeat waits for the next of the instants at which all groups send theirs, so that they share messages.
func (t *transport) sendHeartbeat(to envelope) error {
	period := t.g.cfg.Limits.Heartbeat / heartbeatsPerTimeout
	sleep(t.ctx, period-time.Duration(time.Now().UnixNano())%period)
	// Leadership is checked after the wait, during which it may have ended.
	if err := t.silenced(); err != nil {
		return err
	}
	if !t.g.leadsIn(to.Term) {
		return ErrNotLeader
	}
	beat := heartbeat{Envelope: to}
	if notice := t.g.committed(); notice.Term == to.Term {
		beat.Commit = notice.Index
	}
	follows := t.g.cfg.Peers.linkTo(NodeOf(to.To.ID)).heartbeats.callOne(t.ctx, t.g.callTimeout(), beat)
	t.followers.heard(to, follows)
	if !follows {
		return errNoAnswer
	}
	return nil
}

// RequestVote implements raft.Transport.
func (t *transport) RequestVote(id raft.ServerID, _ raft.ServerAddress, req *raft.RequestVoteRequest, resp *raft.RequestVoteResponse) error {
	a, err := t.sendVote(voteRequest{Envelope: t.envelope(id, req.Term), Last: req.LastLogIndex, LastTerm: req.LastLogTerm, Transfer: req.LeadershipTransfer})
	resp.Term = a.Term
	resp.Granted = a.Accepted
	return err
}

// RequestPreVote implements raft.WithPreVote. Without it a replica that was cut off would depose the leader when it is back.
func (t *transport) RequestPreVote(id raft.ServerID, _ raft.ServerAddress, req *raft.RequestPreVoteRequest, resp *raft.RequestPreVoteResponse) error {
	a, err := t.sendVote(voteRequest{Envelope: t.envelope(id, req.Term), Last: req.LastLogIndex, LastTerm: req.LastLogTerm, PreVote: true})
	resp.Term = a.Term
	resp.Granted = a.Accepted
	return err
}

func (t *transport) sendVote(q voteRequest) (reply, error) {
	if t.abstains() || t.withdrawn.Load() {
		return reply{}, nil
	}
	ctx, cancel := context.WithTimeout(t.ctx, t.g.callTimeout())
	defer cancel()
	return callReplica(ctx, t, callVote, q)
}

// TimeoutNow implements raft.Transport.
func (t *transport) TimeoutNow(id raft.ServerID, _ raft.ServerAddress, _ *raft.TimeoutNowRequest, _ *raft.TimeoutNowResponse) error {
	return t.sendCampaign(t.ctx, string(id))
}

// sendCampaign is raft's TimeoutNow: it has a follower begin an election. It is the one message that a replica sends after it has stopped.
func (t *transport) sendCampaign(ctx context.Context, id string) error {
	ctx, cancel := context.WithTimeout(ctx, t.g.cfg.Limits.Heartbeat)
	defer cancel()
	_, err := peer.Call[envelope, reply](ctx, t.g.cfg.Peers.network, NodeOf(id), callCampaign, t.envelope(raft.ServerID(id), t.g.Term()))
	return err
}

// callTimeout bounds a call that is answered without much work. It leaves time for a new connection.
func (g *Group) callTimeout() time.Duration { return 2 * g.cfg.Limits.Heartbeat }

func (g *Group) fetchStatus(ctx context.Context, id string) status {
	return g.cfg.Peers.linkTo(NodeOf(id)).status.callOne(ctx, g.callTimeout(), address{g.cfg.Name, id})
}

var _ raft.WithPreVote = (*transport)(nil)
