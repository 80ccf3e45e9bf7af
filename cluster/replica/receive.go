package replica

import (
	"cmp"
	"context"
	"fmt"
	"strings"

	"github.com/hashicorp/raft"
)

// deliver hands a request to raft's main loop and waits for the answer. A replica that has stopped meanwhile gives none: what it
// would acknowledge may not be on its disk.
func (t *transport) deliver(request any) (reply, error) {
	answer := make(chan raft.RPCResponse, 1)
	select {
	case t.inbox <- raft.RPC{Command: request, Reader: strings.NewReader(""), RespChan: answer}:
	case <-t.ctx.Done():
		return reply{}, t.silenced()
	}
	select {
	case a := <-answer:
		return replyOf(a.Response), cmp.Or(t.silenced(), a.Error)
	case <-t.ctx.Done():
		return reply{}, t.silenced()
	}
}

func replyOf(response any) reply {
	switch r := response.(type) {
	case *raft.AppendEntriesResponse:
		return reply{Term: r.Term, Accepted: r.Success, Last: r.LastLog, Mismatch: r.NoRetryBackoff}
	case *raft.RequestVoteResponse:
		return reply{Term: r.Term, Accepted: r.Granted}
	case *raft.RequestPreVoteResponse:
		return reply{Term: r.Term, Accepted: r.Granted}
	case *raft.InstallSnapshotResponse:
		return reply{Term: r.Term, Accepted: r.Success}
	}
	return reply{}
}

// post is deliver for a request that needs no answer and may be lost.
func (t *transport) post(request any) {
	select {
	case t.inbox <- raft.RPC{Command: request, RespChan: make(chan raft.RPCResponse, 1)}:
	default:
	}
}

func (t *transport) receiveAppend(ctx context.Context, q appendRequest) (reply, error) {
	if t.withdrawn.Load() {
		return reply{}, errWithdrawn
	}
	t.awaitApplying(ctx, q)
	// One append or image changes the log at a time, see install.
	if err := t.appending.acquire(ctx, t.ctx.Done()); err != nil {
		return reply{}, err
	}
	defer t.appending.release()
	// The entries may be those that a commit notice was waiting for.
	defer t.postNotice()
	return t.deliver(t.toAppendEntries(q))
}

// toAppendEntries translates a request, and keeps raft from two mistakes.
//
// Raft commits up to the end of its own log, also beyond what the request shows to be the leader's; so the commit index is
// bounded. And it rejects a request whose previous entry has been compacted; so what is applied here is left out. That is
// committed, and the same in the log of every leader whose term raft accepts.
func (t *transport) toAppendEntries(q appendRequest) *raft.AppendEntriesRequest {
	req := &raft.AppendEntriesRequest{
		RPCHeader: q.Envelope.header(), Term: q.Envelope.Term, LeaderCommitIndex: min(q.Commit, q.Prev+uint64(len(q.Entries))),
	}
	applied := t.g.raft.AppliedIndex()
	if q.Prev > applied {
		req.PrevLogEntry = q.Prev
		req.PrevLogTerm = q.PrevTerm
	}
	for i, e := range q.Entries {
		if index := q.Prev + 1 + uint64(i); index > applied {
			req.Entries = append(req.Entries, &raft.Log{Index: index, Term: e.Term, Type: raft.LogType(e.Type), Data: e.Data})
		}
	}
	return req
}

func (t *transport) receiveVote(_ context.Context, q voteRequest) (reply, error) {
	if t.abstains() {
		return reply{}, nil
	}
	from := q.Envelope
	if q.PreVote {
		return t.deliver(&raft.RequestPreVoteRequest{RPCHeader: from.header(), Term: from.Term, LastLogIndex: q.Last, LastLogTerm: q.LastTerm})
	}
	return t.deliver(&raft.RequestVoteRequest{
		RPCHeader: from.header(), Term: from.Term, LastLogIndex: q.Last, LastLogTerm: q.LastTerm, LeadershipTransfer: q.Transfer,
	})
}

// receiveCampaign begins an election. Raft would do so for a leader of any term, and without a vote of its own.
func (t *transport) receiveCampaign(_ context.Context, from envelope) (reply, error) {
	if t.withdrawn.Load() {
		return reply{}, errWithdrawn
	}
	if from.Term != t.g.Term() || !t.g.members().votes(t.g.ID()) || t.abstains() {
		return reply{}, fmt.Errorf("replica %s is no voter of group %s in term %d", t.g.ID(), t.g.Name(), from.Term)
	}
	return t.deliver(&raft.TimeoutNowRequest{RPCHeader: from.header()})
}

// receiveHeartbeat says whether a replica follows the sender. It does not wait for the main loop, which may be at the disk: the
// answer only keeps the leader from stepping down, and neither a commit nor a read depends on it.
func (p *Peers) receiveHeartbeat(beat heartbeat) bool {
	from := beat.Envelope
	g, err := p.find(from.To)
	if err != nil || g.Term() > from.Term {
		return false
	}
	g.transport.post(&raft.AppendEntriesRequest{RPCHeader: from.header(), Term: from.Term})
	g.transport.learnCommit(commitNotice{Leader: from.From, Term: from.Term, Index: beat.Commit})
	return !g.Withdrawn()
}

// learnCommit has raft apply what a leader has committed, without waiting for that leader's next entries.
func (t *transport) learnCommit(notice commitNotice) {
	for {
		known := t.notice.Load()
		if known != nil && known.Index >= notice.Index {
			break
		}
		if t.notice.CompareAndSwap(known, &notice) {
			break
		}
	}
	t.postNotice()
}

// postNotice hands raft the newest notice as the empty AppendEntries that its leader could have sent. Raft commits only if its
// log has that very entry. If the entry is still under way, this is called again when it has come.
func (t *transport) postNotice() {
	n := t.notice.Load()
	if n == nil || n.Index <= t.g.raft.AppliedIndex() || n.Index > t.g.raft.LastIndex() {
		return
	}
	t.post(t.toAppendEntries(appendRequest{Envelope: envelope{From: n.Leader, Term: n.Term}, Prev: n.Index, PrevTerm: n.Term, Commit: n.Index}))
}
