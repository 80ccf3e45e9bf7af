package node

import (
	"context"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/live/guard"
	"github.com/musterdb/muster/cluster/live/trigger"
	"github.com/musterdb/muster/cluster/node/internal/delivery"
	"github.com/musterdb/muster/cluster/webhook"
	"github.com/musterdb/muster/storage/schema"
)

// openDelivery makes the part that delivers triggers, which registers its calls.
func (n *Node) openDelivery() {
	handleGroup(n, estimateUsageCall, host{n}.estimateUsageHere)
	n.delivery = delivery.New(delivery.Config{
		Member:        n.member,
		Marker:        &n.marker,
		Catalog:       n.cat,
		Logger:        n.cfg.Logger,
		Sleepers:      &n.live.sleepers,
		Running:       n.running,
		AddressGuard:  n.cfg.TriggerGuard,
		PauseTriggers: n.cfg.PauseTriggers,
	}, host{n})
}

// WhileLeadingCatalog calls run for each term in which this node leads the catalog, once it has done what a start or a restore must
// do first. run must return when its context has ended, and not before. For a moment two nodes may both run theirs. It returns
// when ctx has ended.
func (n *Node) WhileLeadingCatalog(ctx context.Context, run func(context.Context)) {
	n.delivery.WhileLeadingCatalog(ctx, run)
}

// CheckTriggerURL refuses a URL to which this node would not post, as far as its text tells.
func (n *Node) CheckTriggerURL(url string) error { return n.cfg.TriggerGuard.CheckURL(url) }

// AddressGuard returns what every connection to a receiver or a broker must pass.
func (n *Node) AddressGuard() webhook.Guard { return n.cfg.TriggerGuard }

// ChangeTrigger carries out one of the catalog's operations on triggers.
func (n *Node) ChangeTrigger(ctx context.Context, sch *schema.Schema, op catalog.Op, ch *catalog.TriggerChange) error {
	return n.delivery.ChangeTrigger(ctx, sch, op, ch)
}

// TriggerStatus says how the delivery of a base's triggers goes, by their ids.
func (n *Node) TriggerStatus(ctx context.Context, sch *schema.Schema) (map[uint64]trigger.Status, error) {
	return n.delivery.StatusOfBase(ctx, sch.Base)
}

// AllTriggerStatus is TriggerStatus for all bases. It waits for no election.
func (n *Node) AllTriggerStatus(ctx context.Context) (map[uint64]trigger.Status, error) {
	return n.delivery.StatusOfAll(ctx)
}

// GuardSummaries counts what waits and what was held back, by the ids of a base's triggers.
func (n *Node) GuardSummaries(ctx context.Context, sch *schema.Schema) (map[uint64]guard.Summary, error) {
	return n.delivery.GuardSummaries(ctx, sch)
}

// HeldTransitions returns what guard.Ledger.List does, of all shards together.
func (n *Node) HeldTransitions(ctx context.Context, sch *schema.Schema, t *catalog.Trigger) ([]guard.Held, error) {
	return n.delivery.HeldTransitions(ctx, sch, t)
}

// HeldOfContact returns what guard.Ledger.OfContact does.
func (n *Node) HeldOfContact(ctx context.Context, sch *schema.Schema, contact string) (map[uint64][]guard.Held, error) {
	if err := n.needVersion(catalog.VersionOfSafeDefaults); err != nil {
		return nil, err
	}
	return n.delivery.HeldOfContact(ctx, sch, contact)
}

// CarryTransitions is delivery.Manager.CarryTransitions.
func (n *Node) CarryTransitions(ctx context.Context, sch *schema.Schema, source, target string) error {
	return n.delivery.CarryTransitions(ctx, sch, source, target)
}

// CarryMailsAndEvents is delivery.Manager.CarryMails.
func (n *Node) CarryMailsAndEvents(ctx context.Context, sch *schema.Schema, source, target string, stored map[schema.EventID]bool) error {
	return n.delivery.CarryMails(ctx, sch, source, target, stored)
}

// SweepGuards has the guard ledgers of a base forget the triggers that were dropped.
func (n *Node) SweepGuards(ctx context.Context, sch *schema.Schema) error {
	return n.delivery.SweepGuards(ctx, sch)
}

// PreviewGuards says what another definition would make of the transitions that wait in a trigger, whose id is 0 if it is new.
func (n *Node) PreviewGuards(ctx context.Context, sch *schema.Schema, trigger uint64, next *catalog.TriggerDefinition) (guard.Preview, error) {
	return n.delivery.PreviewGuards(ctx, sch, trigger, next)
}

// UnreadTransitions counts the transitions of a trigger's directions after its saved position.
func (n *Node) UnreadTransitions(ctx context.Context, t *catalog.Trigger) (uint64, error) {
	return n.delivery.CountUnread(ctx, t)
}

// TriggerTestMessage builds the request of TEST TRIGGER.
func (n *Node) TriggerTestMessage(ctx context.Context, sch *schema.Schema, t *catalog.Trigger, test trigger.Test) (*trigger.TestMessage, error) {
	return n.delivery.TestMessage(ctx, sch, t, test)
}

// TriggerTestResult is what became of the request of TEST TRIGGER.
type TriggerTestResult = delivery.TestResult

// SendTriggerTest makes one attempt to send the request of TEST TRIGGER, from this node.
func (n *Node) SendTriggerTest(ctx context.Context, m *trigger.TestMessage) TriggerTestResult {
	return n.delivery.SendTest(ctx, m)
}
