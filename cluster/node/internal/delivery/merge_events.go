package delivery

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/internal/wait"
	"github.com/musterdb/muster/cluster/live/eventref"
	"github.com/musterdb/muster/cluster/live/feed"
	"github.com/musterdb/muster/cluster/live/guard"
	"github.com/musterdb/muster/cluster/live/trigger"
	"github.com/musterdb/muster/cluster/live/watch"
	"github.com/musterdb/muster/cluster/node/internal/fsm"
	"github.com/musterdb/muster/cluster/node/internal/rpc"
	"github.com/musterdb/muster/engine/incremental/transition"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
)

const waitingEventsCall rpc.GroupCall[waitingEventsRequest, waitingEvents] = "guard-waiting-events"

// inheritedAtOnce is how many events one command gives to the target of a merge.
const inheritedAtOnce = 1000

// waitingEventsRequest asks what a trigger on events has yet to send to a contact. Its fields travel between nodes.
type waitingEventsRequest struct {
	Base    schema.BaseID
	Trigger uint64
	Feed    schema.SegmentID
	Contact string
	From    uint64 // the trigger has read all events with lower numbers
}

// waitingEvents is the answer of waitingEventsCall.
type waitingEvents struct {
	Read   []guard.Transition
	Unread []guard.Transition // without keys and due instants

	Pending    int // as in guard.Waiting
	Identity   bool
	KeyOffsets map[uint64]int64 // of Unread, by their numbers
}

// leaveCall applies a departure.
const leaveCall rpc.GroupCall[leaveRequest, leavingEvents] = "guard-leave"

type leaveRequest struct {
	Base      schema.BaseID
	Departure guard.Departure
}

// leavingEvents is the result of guard.Ledger.Leaving.
type leavingEvents struct {
	Events     []guard.Transition
	Incomplete bool
}

// eventMove takes the mails of some events to another contact. Package guard has the steps.
type eventMove struct {
	*Manager
	sch       *schema.Schema
	target    string
	departure guard.Departure // without a trigger
	deadline  time.Time       // until which it waits for the answer to a request
}

func newEventMove(d *Manager, sch *schema.Schema, target string, departure guard.Departure) *eventMove {
	return &eventMove{Manager: d, sch: sch, target: target, departure: departure, deadline: time.Now().Add(guard.LongestMergeWait)}
}

// MoveMails has the mails of some events wait for another contact, who must exist and be in an operation. It calls moveEvents to
// move the events themselves, and may be repeated.
func (d *Manager) MoveMails(ctx context.Context, sch *schema.Schema, from, to string, event schema.EventID, serials []uint64, moveEvents func() error) error {
	move := newEventMove(d, sch, to, guard.Departure{Contact: from, Serials: serials})
	types := map[schema.EventID]bool{event: len(serials) > 0}
	if err := move.carry(ctx, types); err != nil {
		return rpc.WriteRefusal(err)
	}
	if err := moveEvents(); err != nil {
		return err
	}
	for _, t := range move.triggers(types) {
		_, _ = move.leave(ctx, guard.Departure{Trigger: t.ID, Contact: from}) // or else the ledger discards them when they are due
	}
	return nil
}

// triggers returns those on some types whose mails follow their events. With the cause merge, each copy fires by itself instead.
func (m *eventMove) triggers(types map[schema.EventID]bool) []*catalog.Trigger {
	return slices.DeleteFunc(m.cat.Triggers(m.sch.Base), func(t *catalog.Trigger) bool {
		event, _ := t.Segment.Event()
		return t.OnEvent == nil || !types[event] || t.Guards.Chooses(transition.Merge)
	})
}

// carry gives the target what waits for the triggers on some types.
func (m *eventMove) carry(ctx context.Context, types map[schema.EventID]bool) error {
	for _, t := range m.triggers(types) {
		waiting, err := m.depart(ctx, t)
		if err == nil && len(waiting) > 0 {
			err = m.awaitOpening(ctx, t)
		}
		if err != nil {
			return err
		}
		for some := range slices.Chunk(waiting, inheritedAtOnce) {
			inherit := ledgerRequest{Base: m.sch.Base, Command: guard.InheritEvents(m.target, t.ID, some)}
			if _, err := guardStepCall.Call(ctx, m.router, rpc.GroupOfContact([]byte(m.target), m.sch), inherit); err != nil {
				return err
			}
		}
	}
	return nil
}

// awaitOpening returns when the target's ledger knows a trigger, which may be new. Until then it would ignore what it inherits.
func (m *eventMove) awaitOpening(ctx context.Context, t *catalog.Trigger) error {
	group := rpc.GroupOfContact([]byte(m.target), m.sch)
	for {
		report, err := guardStepCall.Call(ctx, m.router, group, ledgerRequest{Base: m.sch.Base, Trigger: t.ID})
		if now := m.cat.Trigger(t.Base, t.Name); err != nil || report.Sender != 0 || now == nil || now.ID != t.ID {
			return err
		}
		if time.Now().After(m.deadline) {
			return diag.New(diag.Unavailable, diag.Span{}, "the trigger %q has not started yet, so its mails cannot move to another contact", t.Name).
				WithHint("send the request again; SHOW TRIGGERS says what holds it up").Because(diag.Busy)
		}
		if err := wait.For(ctx, outcomePoll); err != nil {
			return err
		}
	}
}

// depart stops a trigger's mails of the events at their old contact, and returns them.
func (m *eventMove) depart(ctx context.Context, t *catalog.Trigger) ([]guard.Transition, error) {
	found, err := m.waitingFor(ctx, t, m.departure.Contact)
	if err != nil {
		return nil, err
	}
	unread, err := m.arrivalsOf(ctx, t, found)
	if err != nil {
		return nil, err
	}
	if !found.Identity {
		for _, a := range unread {
			if a.Kind == guard.Wanted {
				found.Read = append(found.Read, a.Transition)
			}
		}
		return found.Read, nil
	}
	if found.Pending+len(unread) == 0 {
		return nil, nil
	}
	return m.leaveAll(ctx, t, unread)
}

// leaveAll applies the departure for a trigger until no request is in the way, and returns what is leaving.
func (m *eventMove) leaveAll(ctx context.Context, t *catalog.Trigger, unread []guard.Arrival) ([]guard.Transition, error) {
	departure := m.departure
	departure.Trigger = t.ID
	for {
		departure.Unread = unread[:min(len(unread), inheritedAtOnce)]
		unread = unread[len(departure.Unread):]
		leaving, err := m.leave(ctx, departure)
		if err != nil || len(unread) == 0 && (!leaving.Incomplete || time.Now().After(m.deadline)) {
			return leaving.Events, err
		}
		if err := wait.For(ctx, outcomePoll); err != nil {
			return nil, err
		}
	}
}

func (m *eventMove) leave(ctx context.Context, departure guard.Departure) (leavingEvents, error) {
	return leaveCall.Call(ctx, m.router, rpc.GroupOfContact([]byte(departure.Contact), m.sch), leaveRequest{m.sch.Base, departure})
}

// waitingFor returns those of the events that a trigger has yet to send to a contact.
func (m *eventMove) waitingFor(ctx context.Context, t *catalog.Trigger, contact string) (waitingEvents, error) {
	position, err := watch.ParsePosition(t.Position)
	if err != nil {
		return waitingEvents{}, err
	}
	q := waitingEventsRequest{Base: m.sch.Base, Trigger: t.ID, Feed: t.Segment, Contact: contact}
	q.From, _ = position.NumberIn(change.GroupOf([]byte(q.Contact), m.sch.Options.Spread))
	found, err := waitingEventsCall.Call(ctx, m.router, rpc.GroupOfContact([]byte(q.Contact), m.sch), q)
	found.Read = slices.DeleteFunc(found.Read, func(e guard.Transition) bool { return !m.departure.Includes(&e) })
	found.Unread = slices.DeleteFunc(found.Unread, func(e guard.Transition) bool { return !m.departure.Includes(&e) || !t.Guards.Chooses(e.Cause) })
	return found, err
}

// arrivalsOf returns unread events as the sender of a trigger would give them to their ledger.
func (m *eventMove) arrivalsOf(ctx context.Context, t *catalog.Trigger, waiting waitingEvents) ([]guard.Arrival, error) {
	unread := waiting.Unread
	if len(unread) == 0 {
		return nil, nil
	}
	events := make([]eventref.Owned, len(unread))
	for i, e := range unread {
		events[i] = eventref.Owned{Contact: e.Contact, Ref: eventref.Ref(e.Event), Row: e.Row}
	}
	dues, err := triggerEvents{m.Manager, t}.Dues(ctx, events)
	var arrivals []guard.Arrival
	for i, due := range dues {
		if due.Foreign {
			continue
		}
		a := guard.Arrival{Transition: unread[i]}
		a.Due = due.At
		first := unread[i]
		first.Number += uint64(waiting.KeyOffsets[first.Number])
		a.Key = trigger.LedgerKeyOfEvent(t, &first, due)
		a.Event = string(events[i].Ref.WithoutOrigin())
		if due.Error != "" {
			a.Kind = guard.NoDue
		}
		arrivals = append(arrivals, a)
	}
	return arrivals, err
}

func leaveHere(ctx context.Context, g fsm.Replica, q leaveRequest) (leaving leavingEvents, _ error) {
	l, err := changeLedger(ctx, g, ledgerRequest{Base: q.Base, Trigger: q.Departure.Trigger, Command: q.Departure.Encode()})
	if err != nil {
		return leaving, err
	}
	row, exists, err := rowOf(g, q.Base, q.Departure.Contact)
	if exists {
		leaving.Events, leaving.Incomplete = l.Leaving(&q.Departure, row)
	}
	return leaving, err
}

func waitingEventsHere(ctx context.Context, g fsm.Replica, q waitingEventsRequest) (found waitingEvents, _ error) {
	if err := g.ReadIndex(ctx); err != nil {
		return found, err
	}
	s := g.State.Live(q.Base)
	if s == nil || s.Feed() == nil {
		return found, nil
	}
	row, exists, err := rowOf(g, q.Base, q.Contact)
	if err != nil || !exists {
		return found, err
	}
	waiting := s.Guards().WaitingOf(q.Trigger, q.Contact, row)
	found.Read = waiting.Events
	found.Pending = waiting.Pending
	found.Identity = waiting.Identity
	found.KeyOffsets = map[uint64]int64{}
	err = s.Feed().MovesOf(ctx, []byte(q.Contact), q.Feed, q.From, func(r *feed.Record, number uint64) {
		// A search that begins again repeats records.
		isNew := len(found.Unread) == 0 || number > found.Unread[len(found.Unread)-1].Number
		if isNew && r.Row == row && !r.Silent && waiting.Unread(number) {
			unread := guard.Transition{Contact: q.Contact, Row: row, Number: number, At: r.Stamp, Cause: r.Cause, Entered: true, Event: string(r.Event)}
			found.Unread = append(found.Unread, unread)
			found.KeyOffsets[number] = r.KeyOffset
		}
	})
	if errors.Is(err, feed.ErrExpired) { // the trigger says itself that it has lost events
		return found, nil
	}
	return found, err
}
