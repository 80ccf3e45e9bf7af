package replica

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/hashicorp/raft"

	"github.com/musterdb/muster/cluster/replica/command"
)

// Proposal is a command before the leader has stamped it.
type Proposal struct {
	Kind          uint8 // 1 to 255; 0 belongs to the group
	Payload       []byte
	SchemaVersion uint64
	Producer      command.Producer // zero for none
	// Critical commands (deletes, sweeps) pass the disk guard.
	Critical bool
	// NotAfter is an instant, ms, beyond which the stamp must not lie even if it is later by now; 0 for none. It does not set
	// the group's clock back.
	NotAfter int64
	// NotBefore is the clock, ms, of another node that may have dated events of the command. The stamp is no earlier, within the
	// bound of Now, so that no reader takes them for events of the future. In a list, that of the last command counts.
	NotBefore int64
}

// Future is a proposal under way.
type Future struct {
	done    chan struct{}
	results []Result // of a list one for each command that was not left out, at least one
	err     error
	began   time.Time // zero for an entry that is not timed
	bytes   int64     // taken from the budget with one slot; 0 for an entry that took neither

	then func([]Result, error) // gets the outcome in place of done, unless it is nil
}

// Done is closed when the outcome is known.
func (f *Future) Done() <-chan struct{} { return f.done }

// Wait returns the outcome as Propose does. If ctx ends first, the command may
// still take effect: the error wraps ErrOutcomeUnknown and the context's.
func (f *Future) Wait(ctx context.Context) (Result, error) {
	all, err := f.wait(ctx)
	if err != nil {
		return Result{}, err
	}
	return all[0], nil
}

func (f *Future) wait(ctx context.Context) ([]Result, error) {
	select {
	case <-f.done:
		return f.results, f.err
	default:
	}
	select {
	case <-f.done:
		return f.results, f.err
	case <-ctx.Done():
		return nil, fmt.Errorf("%w: %w", ErrOutcomeUnknown, ctx.Err())
	}
}

// ProposeList appends commands to the log as one entry, which is durable as a
// whole, and returns once they are applied, in their order. The state machine's
// first refusal is the last Result: the commands after it have no effect.
// Payloads and command.ListOverhead for each may take command.MaxPayload.
func (g *Group) ProposeList(ctx context.Context, list []Proposal) ([]Result, error) {
	f, err := g.propose(ctx, list...)
	if err != nil {
		return nil, err
	}
	return f.wait(ctx)
}

// TryProposeList is ProposeList without a goroutine that waits. It returns false, with nothing proposed, where ProposeList would fail
// or wait for its turn. Else then gets the outcome, on a goroutine of the group that it must not hold up.
func (g *Group) TryProposeList(list []Proposal, then func([]Result, error)) bool {
	if !g.Leads() || g.transfers.Load() > 0 {
		return false
	}
	bytes, err := g.admit(list)
	if err != nil || !g.budget.tryAcquire(bytes) {
		return false
	}
	if g.enqueue(list, &Future{bytes: bytes, began: time.Now(), then: then}) != nil {
		g.budget.release(bytes)
		return false
	}
	return true
}

// Propose appends a command to the log and returns once it is durable and
// applied. The error speaks about the log (see the errors of this package);
// what the state machine thought of the command is in Result.Err.
func (g *Group) Propose(ctx context.Context, p Proposal) (Result, error) {
	f, err := g.ProposeAsync(ctx, p)
	if err != nil {
		return Result{}, err
	}
	return f.Wait(ctx)
}

// ProposeAsync puts a command into the log's queue and returns. Commands of
// one caller enter the log in the order of the calls. It waits while the group
// has as many proposals in flight as Limits allow; an error means that nothing
// was proposed. The payload is copied.
func (g *Group) ProposeAsync(ctx context.Context, p Proposal) (*Future, error) {
	if p.Kind == command.KindMark {
		return nil, errors.New("replica: command kind 0 belongs to the group")
	}
	return g.propose(ctx, p)
}

func (g *Group) propose(ctx context.Context, list ...Proposal) (*Future, error) {
	if err := g.mayPropose(ctx); err != nil {
		return nil, err
	}
	return g.submit(ctx, list...)
}

// admit checks an entry against the limits of the log and the disk, and returns the bytes that it needs of the budget.
func (g *Group) admit(list []Proposal) (bytes int64, _ error) {
	size := 0
	critical := true
	for i := range list {
		size += len(list[i].Payload) + command.ListOverhead
		critical = critical && list[i].Critical
	}
	const limit = command.MaxPayload
	if len(list) == 1 && len(list[0].Payload) > limit || len(list) > 1 && size > limit {
		return 0, fmt.Errorf("%w: %d bytes, the limit is %d (1 MiB) per log entry; split the batch", command.ErrTooLarge, size, limit)
	}
	if err := g.usable(); err != nil {
		return 0, err
	}
	bytes = min(int64(size), g.cfg.Limits.OutstandingBytes)
	// A leader cannot begin without its mark, and that is no reason to give up the ballast.
	if list[0].Kind == command.KindMark && len(list[0].Payload) == 0 {
		return bytes, nil
	}
	if g.cfg.Disk != nil {
		if err := g.cfg.Disk.Admit(size, critical); err != nil {
			return 0, err
		}
	}
	return bytes, g.log.checkRoom()
}

// submit is propose for a caller that knows that this node leads.
func (g *Group) submit(ctx context.Context, list ...Proposal) (*Future, error) {
	bytes, err := g.admit(list)
	if err != nil {
		return nil, err
	}
	// The budget is taken before proposeMu: the wait for it can be long, and it guarantees capacity in the queues, so enqueue never
	// blocks.
	began := time.Now()
	if err := g.budget.acquire(ctx, bytes, g.closing); err != nil {
		return nil, err
	}
	f := &Future{done: make(chan struct{}), bytes: bytes, began: began}
	if err := g.enqueue(list, f); err != nil {
		g.budget.release(bytes)
		return nil, err
	}
	return f, nil
}

// inFlight pairs raft's future with ours.
type inFlight struct {
	raft raft.ApplyFuture
	ours *Future
}

// enqueue stamps, encodes and hands over. It is one critical section so that
// stamps do not fall in log order, but for what stampNow and NotAfter say. It does not block: raft's queue and ours hold as
// many commands as the budget lets through.
func (g *Group) enqueue(list []Proposal, f *Future) error {
	g.proposeMu.Lock()
	defer g.proposeMu.Unlock()
	// Checked again under the lock: Close cancels first and then closes the queue under this lock, so nothing is sent to a closed
	// queue.
	if err := g.usable(); err != nil {
		return err
	}
	now, err := g.stampNow(list[len(list)-1].NotBefore)
	if err != nil {
		return err
	}
	var few [16]command.Command // on the stack
	cmds := slices.Grow(few[:0], len(list))[:len(list)]
	size := 0
	for i, p := range list {
		// The commit index lets a replica that restarts apply this much of its log without a leader, see committedBy.
		cmds[i] = command.Command{
			Kind: p.Kind, Stamp: now, CommitIndex: g.raft.CommitIndex(),
			SchemaVersion: p.SchemaVersion, Producer: p.Producer, Payload: p.Payload,
		}
		if p.NotAfter != 0 {
			cmds[i].Stamp = min(now, p.NotAfter)
		}
		size += len(p.Payload) + command.ListOverhead
	}
	data, err := encode(make([]byte, 0, size+command.ListOverhead), cmds)
	if err != nil {
		return err
	}
	g.dispatch(data, f)
	return nil
}

func encode(dst []byte, cmds []command.Command) ([]byte, error) {
	if len(cmds) == 1 {
		return cmds[0].Append(dst)
	}
	return command.AppendList(dst, cmds)
}

// complete settles the proposals that raft has got, in log order, until the queue closes.
func (g *Group) complete() {
	defer close(g.completed)
	for p := range g.queue {
		err := p.raft.Error()
		g.settle(p.ours, p.raft.Response(), err)
	}
}

// settle ends a proposal with the response of the machine, or the error of the log.
func (g *Group) settle(f *Future, response any, err error) {
	switch res := response.(type) {
	case []Result:
		f.results = res
	case error:
		err = res
	}
	f.err = outcome(err)
	if errors.Is(err, ErrPoisoned) && g.replicated() { // the others may apply it
		f.err = fmt.Errorf("%w: %w", ErrOutcomeUnknown, err)
	}
	if err == nil && !f.began.IsZero() {
		g.cfg.Commits.AddSince(f.began)
	}
	// The budget is released before the caller is woken, so that its next proposal need not wait.
	if f.bytes > 0 {
		g.budget.release(f.bytes)
	}
	if f.then != nil {
		f.then(f.results, f.err)
	} else {
		close(f.done)
	}
	// Small entries that waited for those in flight go to raft now, and share a sync.
	left := g.dispatcher.inFlight.Add(-1)
	if left == 0 {
		g.flush()
	}
}

// outcome sorts raft's errors into "nothing happened" and "unknown".
func outcome(err error) error {
	switch {
	case err == nil, errors.Is(err, ErrPoisoned), errors.Is(err, ErrDiskFull):
		return err
	case errors.Is(err, raft.ErrNotLeader), errors.Is(err, raft.ErrLeadershipTransferInProgress), errors.Is(err, raft.ErrAbortedByRestore):
		return fmt.Errorf("%w: %w", ErrNotLeader, err)
	}
	return fmt.Errorf("%w: %w", ErrOutcomeUnknown, err)
}

func markProposal(mark command.Mark) Proposal {
	return Proposal{Kind: command.KindMark, Payload: mark.Payload(), Critical: true}
}

// mark writes a command of the group's own and waits until it is applied.
func (g *Group) mark(ctx context.Context, mark command.Mark) (Result, error) {
	f, err := g.propose(ctx, markProposal(mark))
	if err != nil {
		return Result{}, err
	}
	return f.Wait(ctx)
}

// barrier returns once all that is in the leader's log has been applied.
func (g *Group) barrier(ctx context.Context) error {
	f := &Future{done: make(chan struct{}), bytes: 1}
	if err := g.budget.acquire(ctx, f.bytes, g.closing); err != nil { // so that the queue has a free slot
		return err
	}
	g.proposeMu.Lock()
	err := g.usable()
	if err == nil {
		g.dispatch(nil, f)
	}
	g.proposeMu.Unlock()
	if err != nil {
		g.budget.release(f.bytes)
		return err
	}
	_, err = f.wait(ctx)
	return err
}
