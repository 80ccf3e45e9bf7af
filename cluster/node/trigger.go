package node

import (
	"context"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/live/trigger"
	"github.com/musterdb/muster/cluster/webhook"
	"github.com/musterdb/muster/storage/schema"
)

// delivery sends the triggers of all bases while this node serves and leads the catalog's group.
type delivery struct {
	*trigger.Dispatcher
	node   *Node
	client *webhook.Client
	// serving is closed once all groups have replayed their logs. Before, a saved position may be ahead of the feeds.
	serving chan struct{}
	open    context.Context // ends with the node
	close   context.CancelFunc
	running sync.Mutex
	pauses  chan deliveryPause
	terms   chan context.Context // gives the term of leading to all who ask, for as long as it lasts
	// draining counts the erasures that wait for triggers.
	draining atomic.Int32
}

func newDelivery(n *Node) *delivery {
	d := &delivery{node: n, client: webhook.NewClient(n.cfg.TriggerGuard), serving: make(chan struct{}), pauses: make(chan deliveryPause)}
	d.terms = make(chan context.Context)
	d.Dispatcher = trigger.New(n.cat, triggerHost{n}, d.client, n.cfg.Logger)
	d.open, d.close = context.WithCancel(context.Background())
	return d
}

// lead returns when the term of leading or the node ends.
func (d *delivery) lead(term context.Context) {
	d.running.Lock()
	defer d.running.Unlock()
	ctx, cancel := context.WithCancel(d.open)
	defer cancel()
	defer context.AfterFunc(term, cancel)()
	select {
	case <-d.serving:
	case <-ctx.Done():
	}
	go d.offer(ctx)
	for ctx.Err() == nil {
		d.runUntilPaused(ctx)
	}
}

func (d *delivery) offer(term context.Context) {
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
func (n *Node) WhileLeadingCatalog(ctx context.Context, run func(context.Context)) {
	for ctx.Err() == nil {
		select {
		case <-ctx.Done():
		case term := <-n.delivery.terms:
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

// runUntilPaused returns when a pause is over or ctx has ended.
func (d *delivery) runUntilPaused(ctx context.Context) {
	run, cancel := context.WithCancel(ctx)
	var senders sync.WaitGroup
	senders.Go(func() { d.Run(run) })
	p := deliveryPause{saved: make(chan struct{})}
	select {
	case p = <-d.pauses:
	case <-ctx.Done():
	}
	cancel()
	senders.Wait()
	close(p.saved)
	select {
	case <-p.over:
	case <-ctx.Done():
	}
}

// pause saves the positions and sends nothing until resume, so that the next leader repeats nothing that was accepted.
func (d *delivery) pause() (resume func()) {
	p := deliveryPause{make(chan struct{}), make(chan struct{})}
	select {
	case d.pauses <- p:
		<-p.saved
	default: // it does not deliver
	}
	return func() { close(p.over) }
}

func (d *delivery) isServing() bool {
	select {
	case <-d.serving:
		return true
	default:
		return false
	}
}

// stop returns when the positions are saved.
func (d *delivery) stop() {
	d.close()
	d.running.Lock()
	defer d.running.Unlock()
	d.client.Close()
}

// CheckTriggerURL refuses a URL to which this node would not post, as far as its text tells.
func (n *Node) CheckTriggerURL(url string) error { return n.cfg.TriggerGuard.CheckURL(url) }

// AddressGuard returns what every connection to a receiver or a broker must pass.
func (n *Node) AddressGuard() webhook.Guard { return n.cfg.TriggerGuard }

// ChangeTrigger carries out one of the catalog's operations on triggers.
func (n *Node) ChangeTrigger(ctx context.Context, sch *schema.Schema, op catalog.Op, ch *catalog.TriggerChange) error {
	if t := n.cat.Trigger(sch.Base, ch.Name); op == catalog.OpResumeTrigger && t != nil && t.Rules().Brake.Given() {
		ch.At = n.Clock(sch)
	}
	_, err := n.proposeCatalog(ctx, &catalogCommand{Op: op, Name: sch.Name, Base: sch.Base, Trigger: ch})
	return err
}

const triggerStatusCall catalogCall[schema.BaseID, map[uint64]trigger.Status] = "trigger-status"

func (d *delivery) serve() {
	n := d.node
	d.serveGuards()
	handleGroup(n, fieldsCall, d.fieldsHere)
	triggerStatusCall.Handle(n.router, func(_ context.Context, base schema.BaseID) (map[uint64]trigger.Status, error) {
		all := map[uint64]trigger.Status{}
		for _, t := range n.cat.Triggers(base) {
			all[t.ID] = d.Status(t)
		}
		return all, nil
	})
}

// TriggerStatus says how the delivery of a base's triggers goes, by their ids.
func (n *Node) TriggerStatus(ctx context.Context, sch *schema.Schema) (map[uint64]trigger.Status, error) {
	return triggerStatusCall.Call(ctx, n.router, sch.Base)
}

// drainTimeout is how long an erasure waits for triggers to send that the contact has left.
const drainTimeout = 2 * time.Second

func (d *delivery) drainTriggers(ctx context.Context, sch *schema.Schema) {
	if !d.isServing() {
		return
	}
	d.draining.Add(1)
	defer d.draining.Add(-1)
	ctx, cancel := context.WithTimeout(ctx, drainTimeout)
	defer cancel()
	d.Drain(ctx, sch.Base)
}

// eraseFromTriggers takes ids out of the catalog, its log and its images. The feeds must be rid of them before.
func (d *delivery) eraseFromTriggers(ctx context.Context, sch *schema.Schema, ids [][]byte) error {
	n := d.node
	if !n.cat.HadTriggers(sch.Base) {
		return nil
	}
	if err := d.reviseTriggers(ctx, sch, ids); err != nil {
		return err
	}
	return n.purgeLog(ctx, n.meta)
}

// erasuresAtOnce keeps the commands that erase contacts from the catalog small, also with the longest ids.
const erasuresAtOnce = 128

// reviseTriggers takes ids out of the catalog, and ends the senders that may have read them.
func (d *delivery) reviseTriggers(ctx context.Context, sch *schema.Schema, ids [][]byte) error {
	n := d.node
	var contacts []string
	for _, id := range ids {
		contacts = append(contacts, string(id))
	}
	erased := func(tr catalog.Transition) bool { return slices.Contains(contacts, tr.Contact) }
	for _, t := range n.cat.Triggers(sch.Base) {
		if slices.ContainsFunc(t.Parked, erased) || slices.ContainsFunc(t.Outbox, erased) {
			n.cfg.Logger.Warn("a trigger skips saved transitions of erased contacts", "base", sch.Name, "trigger", t.Name)
		}
	}
	for some := range slices.Chunk(contacts, erasuresAtOnce) {
		if err := n.ChangeTrigger(ctx, n.newest(sch), catalog.OpEraseTransitions, &catalog.TriggerChange{Contacts: some}); err != nil {
			return err
		}
	}
	if d.isServing() {
		d.AwaitRevisions(ctx, sch.Base) // a save that the catalog refuses is in its log all the same
	}
	return nil
}
