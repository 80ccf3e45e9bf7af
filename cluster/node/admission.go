package node

import (
	"context"
	"errors"
	"sync"
	"time"

	"github.com/musterdb/muster/cluster/admission"
	"github.com/musterdb/muster/cluster/protocol/consistency"
	"github.com/musterdb/muster/engine"
	"github.com/musterdb/muster/engine/reserve"
	"github.com/musterdb/muster/storage/schema"
)

// Admission control: whether a read or a write may begin now, and how much memory it may take. The queues and the memory pool
// themselves are in cluster/admission.

// How many reads a node of a cluster takes at once under an overload. A read keeps all nodes busy.
const (
	readsPerWorker       = 8
	inspectionsPerWorker = 16
	exportsPerWorker     = 4
)

// limiters refuse the work for which a node has no memory or no time.
type limiters struct {
	memory *admission.Memory
	reads  readQueues
	// A statement may run a query between its inspections, so the two must not wait for each other's places.
	inspections readQueues
	exports     readQueues
	writes      *admission.WriteQueue

	stopWatching func() // ends the Watch of memory; nil unless the node was opened
}

func newLimiters(cfg Config) limiters {
	return limiters{
		memory:      admission.NewMemory(cfg.Memory, cfg.Resident),
		reads:       newReadQueues(readsPerWorker * cfg.Workers),
		inspections: newReadQueues(inspectionsPerWorker * cfg.Workers),
		exports:     newReadQueues(exportsPerWorker * cfg.Workers),
		writes:      admission.NewWriteQueue(cfg.Workers, cfg.Memory),
	}
}

// readQueues keeps the reads that need a leader apart, because they fill their queue while there is none.
type readQueues struct{ leader, local *admission.Queue }

func newReadQueues(places int) readQueues {
	return readQueues{admission.NewQueue(places), admission.NewQueue(places)}
}

func (q readQueues) of(level consistency.Level) *admission.Queue {
	if level == consistency.Local {
		return q.local
	}
	return q.leader
}

// inspectionPlace is the place that one statement has for all its inspections.
type inspectionPlace struct {
	enter sync.Once
	place *admission.Place
	err   error
}

type inspectionPlaceKey struct{}

// QueueInspections returns the context for a statement that reads without a plan, such as SHOW CONTACT. Its first inspection waits for a
// place, or is shed. The statement keeps that place until it calls leave, so that no work is lost halfway. Inspections under other contexts
// are never shed, since they may be steps of a write.
func (n *Node) QueueInspections(ctx context.Context) (_ context.Context, leave func()) {
	if n.network == nil || ctx.Value(inspectionPlaceKey{}) != nil {
		return ctx, func() {}
	}
	p := new(inspectionPlace)
	return context.WithValue(ctx, inspectionPlaceKey{}, p), func() {
		p.enter.Do(func() {}) // work that outlives the statement takes no place
		p.place.Leave()
	}
}

func (n *Node) admitInspection(ctx context.Context, base schema.BaseID, level consistency.Level) error {
	p, queued := ctx.Value(inspectionPlaceKey{}).(*inspectionPlace)
	if !queued {
		return nil
	}
	p.enter.Do(func() { p.place, p.err = n.limiters.inspections.of(level).Enter(ctx, base) })
	return p.err
}

// AdmitRead waits for the place of a statement that is about to read a base, or sheds it. Under a context of QueueInspections that is
// the place of its inspections. Otherwise check keeps it for the first query.
func AdmitRead(ctx context.Context, n *Node, check *ClockCheck, base schema.BaseID) error {
	if n.network == nil {
		return nil
	}
	level := consistency.Of(ctx).Demand().Level
	if ctx.Value(inspectionPlaceKey{}) != nil {
		return n.admitInspection(ctx, base, level)
	}
	place, err := n.limiters.reads.of(level).Enter(ctx, base)
	check.place.Swap(place).Leave()
	return err
}

// AdmitExport waits until an export may begin. Thousands at once would delay Raft's heartbeats. leave must be called at its end.
func AdmitExport(ctx context.Context, n *Node, base schema.BaseID) (leave func(), _ error) {
	if n.network == nil {
		return func() {}, nil
	}
	return n.limiters.exports.of(consistency.Of(ctx).Demand().Level).EnterExport(ctx, base)
}

// admitRead waits for a place in the queue of reads, and then evaluates a task. A statement that must be bound again with a later
// clock keeps its place. Beside writes that happens to every statement that has waited, and a second wait would mostly shed it.
func (n *Node) admitRead(ctx context.Context, t *task, evaluate func(context.Context) error) (err error) {
	// Only a cluster queues reads, and live segments must never be shed.
	if n.network == nil || t.op == opBoundaries {
		return n.guardMemory(ctx, t, evaluate)
	}
	// A statement about single contacts would keep others from their places while it waited behind scans.
	if _, namesContacts := t.query.Asks(); namesContacts && !t.relative() && ctx.Value(inspectionPlaceKey{}) != nil {
		if err := n.admitInspection(ctx, t.schema.Base, t.demand.Level); err != nil {
			return err
		}
		return n.guardMemory(ctx, t, evaluate)
	}
	queue := n.limiters.reads.of(t.demand.Level)
	check, _ := ctx.Value(clockCheckKey{}).(*ClockCheck)
	arrived := time.Now()
	// Take the place that the statement has from its beginning or from the attempt before, if there is one.
	var place *admission.Place
	if check != nil {
		place = check.place.Swap(nil)
	}
	if !place.In(queue) {
		place.Leave()
		place, err = queue.Enter(ctx, t.schema.Base)
		if err != nil {
			return err
		}
	}
	// Leave the place to the next attempt if there will be one, and else free it.
	defer func() {
		handedOn := false
		if check != nil && errors.Is(err, ErrClockBehind) {
			handedOn = check.place.CompareAndSwap(nil, place)
		}
		if !handedOn {
			place.Leave()
		}
	}()
	// Fragments begin to evaluate before their stamps are compared with the clock. After a wait the clock is likely to be too old,
	// and that work would be wasted, so fetch the stamps alone first.
	if check != nil && check.compared.Load() == 0 && time.Since(arrived) > time.Millisecond {
		if _, err := stampInspection.read(ctx, n, t.targets, t.schema, none{}); err != nil {
			return err
		}
	}
	return n.guardMemory(ctx, t, evaluate)
}

// openReservation gives a task a reservation in the node's memory pool, which the caller releases. The search for the boundaries of
// a live segment gets none, because it must never be refused.
func (n *Node) openReservation(ctx context.Context, t *task) {
	if t.op != opBoundaries {
		t.memory = n.limiters.memory.NewReservation(t.schema.Base).Within(ctx)
	}
}

// account returns the task's reservation as the engine takes it.
func (t *task) account() reserve.Account {
	if t.memory == nil {
		return nil
	}
	return t.memory
}

// reserving returns the context for a step that may be refused memory. The scan of a group is no such step: rows may have been
// sent or written by then, and a refusal promises that nothing was.
func (t *task) reserving(ctx context.Context) context.Context {
	ctx = engine.WithTenant(ctx, t.schema.Base)
	if t.memory == nil {
		return ctx
	}
	return reserve.With(ctx, t.memory)
}

// streaming returns the context for a step that hands out rows. It takes only memory that is spare.
func (t *task) streaming(ctx context.Context) context.Context {
	if t.query.Input != nil { // joins and windows cannot do with less
		return t.reserving(ctx)
	}
	ctx = engine.WithTenant(ctx, t.schema.Base)
	if t.memory == nil {
		return ctx
	}
	return engine.WithSpareMemory(ctx, t.memory)
}

// reserveWidth reserves, before the first row, the memory for copying the rows of a wide select list. Plans that name their contacts
// are exempt: triggers and watches run these, and cannot handle a refusal.
func (p *localFragment) reserveWidth() error {
	if p.memory == nil || p.op != opRows && p.op != opRanked {
		return nil
	}
	workers := 1 // a stream reserves for further workers if memory is spare
	if p.op == opRanked {
		workers = min(p.n.cfg.Workers, len(p.of))
	}
	bytes := engine.WideBytes(p.query, workers)
	if bytes == 0 {
		return nil
	}
	if _, named := p.query.Asks(); named {
		return nil
	}
	return p.memory.Reserve(bytes)
}

// NewUpload returns a memory reservation for the rows of one request.
func (n *Node) NewUpload() *admission.Upload { return n.limiters.memory.NewUpload() }

// NewAccount returns a memory reservation for what outlasts a request, and the function that releases all of it. The account is nil
// if the node has no memory limit.
func (n *Node) NewAccount() (account reserve.Account, release func()) {
	return n.NewAccountOf(admission.NoBase)
}

// NewAccountOf is NewAccount in the share of a base.
func (n *Node) NewAccountOf(base schema.BaseID) (account reserve.Account, release func()) {
	r := n.limiters.memory.NewReservation(base)
	if r == nil {
		return nil, func() {}
	}
	return r, r.ReleaseAll
}

// MemoryLimit returns the bytes that the process may use, 0 if there is no limit.
func (n *Node) MemoryLimit() int64 { return n.cfg.Memory }

// ReservedMemory returns the bytes that statements and uploads have reserved on this node.
func (n *Node) ReservedMemory() int64 { return n.limiters.memory.Reserved() }

// WithMemory runs the part of a statement that holds rows outside the shards. It may reserve from the node's pool through the account,
// which is nil if that has no limit. Its context ends if memory runs out all the same.
func (n *Node) WithMemory(ctx context.Context, sch *schema.Schema, run func(context.Context, reserve.Account) error) error {
	t := &task{schema: sch}
	n.openReservation(ctx, t)
	defer t.memory.ReleaseAll()
	return n.limiters.memory.Run(ctx, sch.Base, func(ctx context.Context) error { return run(t.memory.WithParts(ctx), t.account()) })
}

// guardMemory ends a statement that groups, sorts or ranks when memory runs out. Others hold little.
func (n *Node) guardMemory(ctx context.Context, t *task, evaluate func(context.Context) error) error {
	plainCount := t.op == opCount && !t.relative()
	if plainCount || t.op.sequential() || t.op == opBoundaries {
		return evaluate(ctx)
	}
	return n.limiters.memory.Run(ctx, t.schema.Base, evaluate)
}
