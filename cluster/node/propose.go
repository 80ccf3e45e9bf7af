package node

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"sync"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/replica"
	"github.com/musterdb/muster/cluster/replica/command"
	"github.com/musterdb/muster/engine"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/storage"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
)

// The write path of a node, from a change to its acknowledgement:
//
//  1. The coordinator, which is the node that the client called, splits the change by group and encodes each part as commands
//     (write.go). In a cluster every command gets a producer, the client's or one of the node's sessions (producer_session.go).
//  2. It sends each group's commands to that group's leader. Small writes of concurrent clients are first collected into a round,
//     in which they share log entries (propose_gather.go, propose_round.go). Small requests for the same node share a call
//     (propose_bundle.go). A round needs no call for a group that this node leads and that is ready (tryWriteHere).
//  3. The leader checks its capacity, makes sure that the shard has the schema, proposes the commands, and responds when they are
//     committed and applied (writeHere).
//  4. The coordinator retries a request that reached no leader, or whose outcome is unknown, until an election would have ended.
//  5. If a merge or an erasure has overtaken the request, the coordinator resolves its rows again (overtaken.go).
//
// Invariants:
//
//   - A command keeps its producer through all retries, so it takes effect at most once.
//   - A session is used by one write at a time, so its sequence numbers reach the log in order.
//   - Once an attempt may have taken effect, all later ones have Again set, and a final failure is reported as an unknown outcome.
//   - A write is atomic within a log entry, not across groups.

const writeCall groupCall[writeRequest, writeAnswer] = "write"

func (n *Node) serveWrites() {
	n.gatherer.send = func(round []*smallWrite) {
		n.senders.start(new(sync.WaitGroup), func() { n.sendRound(round) })
	}
	handleGroup(n, writeCall, n.writeHere)
	handleGroup(n, claimCall, n.claimHere)
	handleGroup(n, compareCall, n.compareHere)
	bundleCall.Handle(n.router, n.writeBundleHere)
	catalogWriteCall.Handle(n.router, n.writeCatalogHere)
}

// writeRequest is commands for one shard.
type writeRequest struct {
	Base     schema.BaseID
	Commands []replica.Proposal
	// Rows is the schema under which the commands write rows. It is zero for other commands.
	Rows schemaRef
	// OneEntry makes the commands one entry of the log, of which nothing after a refusal takes effect. If they are too long for that,
	// they become one entry after another.
	OneEntry bool
	IfHeld   bool // a group without a shard of the base is left alone
	Converts bool // the commands begin a change of types, so rows that are in flight come first
	Drops    bool // the commands take values away that a running statement may need
	Again    bool // an earlier attempt may have taken effect
}

// writeAnswer has the outcomes of the first commands, at least of all that took effect.
type writeAnswer struct {
	Outcomes []outcome
	Refusal  *diag.Error // the first one
	Index    uint64      // of the last command that took effect
}

func (a *writeAnswer) err() error {
	if a.Refusal == nil {
		return nil
	}
	return a.Refusal
}

type outcome struct {
	Result   change.Result
	Repeated bool // the client had sent the command before
}

// groupWrite is a request on its way to a group's leader, and what became of it.
type groupWrite struct {
	forGroup[writeRequest]
	answer writeAnswer // beside an error, what is known to be done
	err    error
	tried  bool // answer and err are those of a first attempt, which a bundle or a round has made

	session *producerSession // nil on a node without peers
}

// endWrite is called once, when a write has its outcome.
func (n *Node) endWrite(ctx context.Context, w *groupWrite) {
	noteIndex(ctx, w.Group, w.answer.Index)
	n.releaseSession(w.Group, w.session)
}

// propose brings commands to a group's log through its leader, exactly once. Beside an error it returns what is known to be done.
func (n *Node) propose(ctx context.Context, id groupID, req writeRequest) ([]outcome, error) {
	w := &groupWrite{forGroup: forGroup[writeRequest]{Group: id, Request: req}}
	n.beginWrite(w)
	n.sendWrite(ctx, w)
	return w.answer.Outcomes, w.err
}

// beginWrite gives each command a producer.
func (n *Node) beginWrite(w *groupWrite) {
	commands := w.Request.Commands
	w.session = n.acquireSession(w.Group)
	for i := range commands {
		if commands[i].Producer.IsZero() {
			commands[i].Producer = w.session.next()
		}
	}
}

func payloadBytes(commands []replica.Proposal) (size int64) {
	for i := range commands {
		size += int64(len(commands[i].Payload))
	}
	return size
}

// sendWrite sends a write until a leader answers it, and ends it.
func (n *Node) sendWrite(ctx context.Context, w *groupWrite) {
	defer n.endWrite(ctx, w)
	w.sendToLeader(ctx, n)
	if w.answer.isOvertaken() {
		resolveAgain(ctx, n, w)
	}
}

func (w *groupWrite) sendToLeader(ctx context.Context, n *Node) {
	w.err = n.retryWrite(ctx, w.Group, w.Request.Again, func(again bool) (err error) {
		if w.tried {
			w.tried = false
			return cmp.Or(w.err, w.answer.err())
		}
		w.Request.Again = again
		w.answer, err = writeCall.CallOnce(ctx, n.router, w.Group, w.Request)
		return cmp.Or(err, w.answer.err())
	})
}

// proposeOne is propose for a single command.
func (n *Node) proposeOne(ctx context.Context, id groupID, req writeRequest, cmd replica.Proposal) (change.Result, error) {
	req.Commands = []replica.Proposal{cmd}
	outcomes, err := n.propose(ctx, id, req)
	if len(outcomes) == 0 {
		return change.Result{}, err
	}
	if req.Converts && outcomes[0].Repeated { // nobody knows any more whether the values fit
		return change.Result{}, catalog.ErrStale
	}
	return outcomes[0].Result, err
}

// writeHere proposes commands to a group that this node leads.
func (n *Node) writeHere(ctx context.Context, g *dataGroup, req writeRequest) (a writeAnswer, err error) {
	// A retry of what has been applied is answered before any check, since none may refuse it any more.
	if a, done := g.earlierAnswer(&req); done {
		return a, nil
	}
	// A new leader may not have applied the shard's first command yet, so a missing shard is confirmed by a read barrier.
	if req.IfHeld && g.sm.Shard(req.Base) == nil {
		if s, err := g.currentShard(ctx, req.Base); s == nil {
			return a, err
		}
	}
	if err := n.admitWrite(g, &req); err != nil {
		return a, err
	}
	// The gate is held until the commands are applied, so that rows and a change of types never overlap in the log.
	leave, err := n.enter(ctx, g, &req)
	if err != nil {
		return a, err
	}
	defer leave()
	if g.hasErasedRows(&req) {
		return writeAnswer{Refusal: errOvertaken}, nil
	}
	if req.Converts { // rows must wait for it, also if its sender has gone
		ctx = context.WithoutCancel(ctx)
	}
	var results []replica.Result
	if req.OneEntry {
		results, err = proposeInOrder(ctx, g, req.Commands)
	} else {
		results, err = proposeEach(ctx, g, req.Commands)
	}
	return n.answerOf(g, &req, results, err)
}

// tryWriteHere is writeHere for the first attempt of one entry of rows, without a goroutine that waits for it. It returns false, with
// nothing proposed, where writeHere would refuse the request or have to wait before it proposes. Else then gets the answer, on a
// goroutine of the group.
func (n *Node) tryWriteHere(id groupID, req *writeRequest, then func(writeAnswer, error)) bool {
	g := n.local(id)
	if g == nil || !n.leads(g.Group) || len(req.Commands) > 1 && !req.OneEntry {
		return false
	}
	if n.member.CheckCapacity(g.id, g.Group, req.Commands) != nil || n.checkQuota(req) != nil || g.hasErasedRows(req) {
		return false
	}
	gate := n.tryEnterRows(g, req.Rows)
	if gate == nil {
		return false
	}
	proposed := g.TryProposeList(req.Commands, func(results []replica.Result, err error) {
		a, err := n.answerOf(g, req, results, err)
		gate.RUnlock()
		then(a, err)
	})
	if !proposed {
		gate.RUnlock()
	}
	return proposed
}

// answerOf returns the answer to a request, given what the log has made of its commands.
func (n *Node) answerOf(g *dataGroup, req *writeRequest, results []replica.Result, err error) (a writeAnswer, _ error) {
	// Results are reported beside an error too: some commands may be durable.
	a.Outcomes = make([]outcome, len(results))
	for i, res := range results {
		// A duplicate of this request's own earlier attempt gets the result of that attempt. Only a client's repetition is Repeated.
		if res.Duplicate && req.Again {
			res.Value = g.sm.ResultOf(req.Commands[i].Producer)
		}
		done, known := res.Value.(change.Result)
		a.Outcomes[i] = outcome{done, res.Duplicate && !known}
		a.Index = max(a.Index, res.Index)
		n.follow(g, req.Base, done)
		if errors.Is(res.Err, replica.ErrProducerFenced) {
			res.Err = fencedError(req.Commands[i].Producer)
		}
		if res.Err != nil && a.Refusal == nil {
			a.Refusal = stateMachineRefusal(res.Err)
		}
	}
	// A routing error makes the coordinator retry. Any other is final, and travels in the response with the outcomes.
	err = n.member.AsShortage(g.id, g.Group, err)
	switch {
	case err == nil:
	case !misrouted(err):
		a.Refusal = refusal(err)
		err = nil
	case a.Index > 0: // the answer does not travel with the error
		err = fmt.Errorf("%w: %w", replica.ErrOutcomeUnknown, err)
	}
	return a, err
}

// stateMachineRefusal returns the user's error for a command that was refused when it was applied.
func stateMachineRefusal(err error) *diag.Error {
	if known, ok := errors.AsType[*diag.Error](err); ok {
		return known
	}
	if errors.Is(err, storage.ErrOvertaken) {
		return errOvertaken
	}
	return diag.New(diag.Internal, diag.Span{}, "%v", err)
}

// earlierAnswer answers a request that an earlier leader has carried out. Neither a lack of capacity nor a newer schema may refuse it now.
func (g *dataGroup) earlierAnswer(req *writeRequest) (a writeAnswer, done bool) {
	if !req.Again {
		return a, false
	}
	for _, cmd := range req.Commands {
		res, known := g.sm.ResultOf(cmd.Producer).(change.Result)
		if !known {
			return writeAnswer{}, false
		}
		a.Outcomes = append(a.Outcomes, outcome{Result: res})
	}
	a.Index = visibleIndex(g.Group)
	return a, true
}

// currentShard returns the shard of a base, or nil, once the replica has applied all that was acknowledged.
func (g *dataGroup) currentShard(ctx context.Context, base schema.BaseID) (*engine.Shard, error) {
	if err := g.ReadIndex(ctx); err != nil {
		return nil, err
	}
	return g.sm.Shard(base), nil
}

// enter returns when the shard is ready for a request. leave is called when the request has its outcome.
func (n *Node) enter(ctx context.Context, g *dataGroup, req *writeRequest) (leave func(), err error) {
	switch {
	case req.Rows.Base != 0:
		return n.enterRows(ctx, g, req.Rows)
	case req.Converts:
		gate := g.gates.of(req.Base)
		gate.Lock()
		return gate.Unlock, nil
	case req.Drops:
		err = n.activeScans.pinShards(req.Base)
	}
	return func() {}, err
}

// proposeInOrder makes as few entries of the commands as they fit into, and stops at the first refusal.
func proposeInOrder(ctx context.Context, g *dataGroup, commands []replica.Proposal) ([]replica.Result, error) {
	fitting := 0
	for size := 0; fitting < len(commands); fitting++ {
		size += len(commands[fitting].Payload) + command.ListOverhead
		if size > command.MaxPayload && fitting > 0 {
			break
		}
	}
	results, err := g.ProposeList(ctx, commands[:fitting])
	if err != nil || fitting == len(commands) || results[len(results)-1].Err != nil {
		return results, err
	}
	rest, err := proposeInOrder(ctx, g, commands[fitting:])
	return append(results, rest...), err
}

// proposeEach makes an entry of each command. Those before and after one that fails may be durable, and their results are returned.
func proposeEach(ctx context.Context, g *dataGroup, commands []replica.Proposal) (results []replica.Result, failed error) {
	// All are proposed before any is waited for, so that they share syncs.
	futures := make([]*replica.Future, 0, len(commands))
	for _, cmd := range commands {
		f, err := g.ProposeAsync(ctx, cmd)
		if err != nil {
			failed = err
			break
		}
		futures = append(futures, f)
	}
	for _, f := range futures {
		res, err := f.Wait(ctx)
		results = append(results, res)
		// An unknown outcome outranks other errors, which would say that nothing was written.
		if failed == nil || errors.Is(err, replica.ErrOutcomeUnknown) {
			failed = err
		}
	}
	return results, failed
}

// follow schedules the housekeeping that a change leaves.
func (n *Node) follow(g *dataGroup, base schema.BaseID, done change.Result) {
	switch {
	// A restore brings its events unpacked, and the base may fit only if they are packed as they arrive.
	case done.Pending, done.Events > 0 && isBeingRestored(n.cat, base):
		n.maintenance.scheduleNow(g, base)
	case done.Events+done.Objects+done.Removed > 0:
		n.maintenance.scheduleLater(g, base)
	}
}

// settle sorts the outcome of a proposal to a replica of this node: what the log said, then what the shard said.
func settle(res replica.Result, err error) (change.Result, error) {
	out, _ := res.Value.(change.Result)
	return out, cmp.Or(err, res.Err)
}
