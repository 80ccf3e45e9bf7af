package delivery

import (
	"context"
	"sync"
	"sync/atomic"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/internal/wait"
	"github.com/musterdb/muster/cluster/live/trigger"
	"github.com/musterdb/muster/cluster/node/internal/rpc"
	"github.com/musterdb/muster/cluster/webhook"
	"github.com/musterdb/muster/storage/schema"
)

// Manager sends the triggers of all bases while this node serves and leads the catalog's group.
type Manager struct {
	cfg     Config
	host    Host
	cat     *catalog.Catalog
	router  *rpc.Router
	client  *webhook.Client
	senders *trigger.Dispatcher

	// serving is closed once all groups have replayed their logs. Before, a saved position may be ahead of the feeds.
	serving chan struct{}
	open    context.Context // ends with Stop
	close   context.CancelFunc
	running wait.Mutex // held by Lead, so that the senders of two terms never overlap
	pauses  chan deliveryPause
	terms   chan context.Context // hands the current term to every receiver, for as long as it lasts

	// draining counts the erasures that wait for triggers.
	draining atomic.Int32
}

// New returns a manager and registers the handlers of its calls. It sends nothing before Start.
func New(cfg Config, host Host) *Manager {
	d := &Manager{
		cfg:     cfg,
		host:    host,
		cat:     cfg.Catalog,
		router:  cfg.Member.Router(),
		client:  webhook.NewClient(cfg.AddressGuard),
		serving: make(chan struct{}),
		pauses:  make(chan deliveryPause),
		terms:   make(chan context.Context),
	}
	d.senders = trigger.New(d.cat, senderHost{d}, d.client, cfg.Logger)
	d.open, d.close = context.WithCancel(context.Background())
	d.serveGuards()
	d.serveStatus()
	awaitSendersCall.Handle(d.router, d.awaitSendersHere)
	rpc.HandleGroup(d.router, fieldsCall, host.DataReplica, d.fieldsHere)
	rpc.HandleGroup(d.router, deletedCall, host.DataReplica, d.deletedHere)
	return d
}

// Lead runs the senders until the node's term of leading the catalog ends, or Stop is called.
func (d *Manager) Lead(term context.Context) {
	// The senders of the previous term may still be saving their positions.
	d.running.Lock()
	defer d.running.Unlock()
	ctx, cancel := context.WithCancel(d.open)
	defer cancel()
	defer context.AfterFunc(term, cancel)()
	// Nothing is sent before Start allows it.
	select {
	case <-d.serving:
	case <-ctx.Done():
	}
	go d.publishTerm(ctx)
	for ctx.Err() == nil {
		d.runUntilPaused(ctx)
	}
}

func (d *Manager) publishTerm(term context.Context) {
	for term.Err() == nil {
		select {
		case d.terms <- term:
		case <-term.Done():
		}
	}
}

// WhileLeadingCatalog calls run for each term in which this node leads the catalog, once it has done what a start or a restore must
// do first. run must return when its context has ended, and not before. For a moment two nodes may both run theirs. It returns
// when ctx has ended.
func (d *Manager) WhileLeadingCatalog(ctx context.Context, run func(context.Context)) {
	for ctx.Err() == nil {
		select {
		case <-ctx.Done():
		case term := <-d.terms:
			leading, cancel := context.WithCancel(ctx)
			stop := context.AfterFunc(term, cancel)
			run(leading)
			stop()
			cancel()
		}
	}
}

// deliveryPause has channels that are closed when the positions are saved, and when delivery may go on.
type deliveryPause struct{ saved, over chan struct{} }

// runUntilPaused runs the senders until Pause is called, and returns when that pause is over or ctx has ended.
func (d *Manager) runUntilPaused(ctx context.Context) {
	run, cancel := context.WithCancel(ctx)
	var senders sync.WaitGroup
	senders.Go(func() { d.senders.Run(run) })
	p := deliveryPause{saved: make(chan struct{})}
	select {
	case p = <-d.pauses:
	case <-ctx.Done():
	}
	cancel()
	// A sender saves its position as it ends, so Pause may return only after all have.
	senders.Wait()
	close(p.saved)
	select {
	case <-p.over:
	case <-ctx.Done():
	}
}

// Pause saves the positions and sends nothing until resume, so that the next leader repeats nothing that was accepted.
func (d *Manager) Pause() (resume func()) {
	p := deliveryPause{make(chan struct{}), make(chan struct{})}
	select {
	case d.pauses <- p:
		<-p.saved
	default: // it does not deliver
	}
	return func() { close(p.over) }
}

func (d *Manager) isServing() bool {
	select {
	case <-d.serving:
		return true
	default:
		return false
	}
}

// Stop ends delivery for good, and returns when the positions are saved.
func (d *Manager) Stop() {
	d.close()
	// Lead holds the lock until its senders have ended.
	d.running.Lock()
	defer d.running.Unlock()
	d.client.Close()
}

// ChangeTrigger carries out one of the catalog's operations on triggers.
func (d *Manager) ChangeTrigger(ctx context.Context, sch *schema.Schema, op catalog.Op, ch *catalog.TriggerChange) error {
	if t := d.cat.Trigger(sch.Base, ch.Name); op == catalog.OpResumeTrigger && t != nil && t.Rules().Brake.Given() {
		ch.At = d.host.Clock(sch)
	}
	return d.host.ProposeCatalog(ctx, &catalog.Command{Op: op, Name: sch.Name, Base: sch.Base, Trigger: ch})
}

// AwaitSendersOfBase returns when only senders that know the present state of a base's triggers are left. It runs on the catalog's leader.
func (d *Manager) AwaitSendersOfBase(ctx context.Context, base schema.BaseID) error {
	return d.senders.AwaitSenders(ctx, d.cat.Triggers(base))
}
