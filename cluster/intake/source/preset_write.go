package source

import (
	"cmp"
	"context"
	"slices"

	"github.com/musterdb/muster/cluster/intake/source/entity"
	"github.com/musterdb/muster/cluster/live"
	"github.com/musterdb/muster/cluster/marketing/consent"
	"github.com/musterdb/muster/cluster/marketing/identity"
	"github.com/musterdb/muster/cluster/marketing/preset"
	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/engine/exec/eval"
	"github.com/musterdb/muster/engine/incremental/transition"
	"github.com/musterdb/muster/storage/change"
)

// presetWrite is a mapping of a source with a preset. It translates the records into messages, finds the contact of each
// (preset_contact.go), maps their rows, and leaves those of orders and charges to package entity.
type presetWrite struct {
	*mapping
	*provider
	registry identity.Registry
	entities *entity.Batch
	messages []*providerMessage // those that are still to be stored
	choosing []*providerMessage // those with choices, even if they are done
	profiles []*profileReport
}

// providerMessage is a message on its way into the base.
type providerMessage struct {
	entity.Report
	record int // its index in the block

	customer, ofEntity identity.Entry
	keepsOwner         bool    // its entity stays with the contact that has it
	lookup             outcome // of the source's expression for the contact
	firstID            string  // the id that its contact had before any merges
	mergedInto         *providerMessage
	alsoRefusing       []string         // the contacts that get its Refusal
	recorded           []consent.Report // one for each of its choices
	choiceIsStored     bool             // a channel has its choices
	isDone             bool             // it was parked or dropped
	isParked           bool
}

// earliest returns the time by which a tombstone judges a message. All of an order is as old as the order.
func (msg *providerMessage) earliest() int64 {
	earliest := int64(Untimed)
	for _, r := range msg.Rows {
		earliest = min(earliest, cmp.Or(r.Time, Untimed))
	}
	return earliest
}

// addsRows says whether anything would be lost with a message.
func (msg *providerMessage) addsRows() bool {
	return slices.ContainsFunc(msg.Rows, func(r preset.Row) bool { return !r.Void })
}

// writePreset maps and writes the block of a source with a preset, unless the mapping becomes stale.
func (m *mapping) writePreset(ctx context.Context) error {
	w := &presetWrite{mapping: m, provider: m.spec.provider, registry: identity.Of(m.node, m.sch)}
	w.entities = &entity.Batch{Node: m.node, Locks: &m.entityLocks, Schema: m.sch, Preset: w.Preset, Names: w.names, Query: m.queryBase, Merging: m.cfg.Merging}
	w.translate()
	ctx = node.WrittenBy(ctx, change.ByProvider)
	steps := []func(context.Context) error{
		w.followMoves, w.collectRefusals, w.applyWhere, w.collectSubscriptions, w.recall, w.lookUp, w.lookUpMovers, w.followCustomers,
		w.lookUpFormerHolders, w.spreadRefusals, w.createStrangers, w.reportSplits, w.mergeCustomers, w.noteProfiles, w.storeRefusals, w.parkHomeless,
		w.mapMessages, w.storeOptIns, w.carryNewChoices,
	}
	for _, step := range steps {
		if err := step(ctx); err != nil {
			return err
		}
		w.messages = slices.DeleteFunc(w.messages, func(msg *providerMessage) bool { return msg.isDone })
	}
	if m.stale {
		return nil
	}
	w.entities.Schema = m.sch
	w.skipAbsentFields()
	if err := w.keepChangedFields(ctx); err != nil {
		return err
	}
	err := w.store(ctx)
	if err := cmp.Or(err, w.entities.Unlock(ctx)); err != nil {
		return err
	}
	return w.confirmProfiles(ctx)
}

func (w *presetWrite) translate() {
	for i, whole := range w.wholeRows() {
		messages, err := w.Translate(w.block.Records[i], w.options)
		messages = slices.DeleteFunc(messages, func(m *preset.Message) bool {
			return w.Targets[m.Entity.Target].Optional && !slices.Contains(w.src.Others, w.names[m.Entity.Target])
		})
		if err != nil {
			w.parked = append(w.parked, Parked{Reason: err.Error(), Message: string(w.block.asSent(i))})
		} else if len(messages) == 0 {
			w.counts.Skipped++
		}
		for _, m := range messages {
			m.Version = cmp.Or(m.Version, whole.time, w.block.Clock)
			msg := &providerMessage{Report: entity.Report{Message: m}, record: i}
			if m.MergedIntoPrevious {
				msg.mergedInto = w.messages[len(w.messages)-1]
			}
			w.messages = append(w.messages, msg)
		}
	}
}

// those returns the messages that are not done, and for which a condition holds.
func (w *presetWrite) those(condition func(*providerMessage) bool) []*providerMessage {
	return slices.DeleteFunc(slices.Clone(w.messages), func(msg *providerMessage) bool { return msg.isDone || !condition(msg) })
}

func (w *presetWrite) parkMessage(msg *providerMessage, contact, reason string) {
	parked := Parked{Contact: contact, Reason: reason, Message: string(w.block.asSent(msg.record))}
	if msg.earliest() != Untimed {
		parked.Earliest = msg.earliest()
	}
	w.parked = append(w.parked, parked)
	msg.isDone = true
	msg.isParked = true
}

// drop counts the rows of a message that is not stored.
func (msg *providerMessage) drop(counter *uint64) {
	*counter += uint64(max(1, len(msg.Rows)))
	msg.isDone = true
}

func isOfEntity(msg *providerMessage) bool { return msg.Entity.ID != "" }

// mapMessages maps the rows of the messages, each with the mapping of its target.
func (w *presetWrite) mapMessages(ctx context.Context) error {
	w.chooseRowsOfUpdates()
	blocks := make([]Block, len(w.Targets))
	rows := make([][]row, len(w.Targets))
	add := func(msg *providerMessage, r *preset.Row, contact string) {
		b := &blocks[r.Target]
		rows[r.Target] = append(rows[r.Target], row{record: len(b.Records), time: r.Time, contact: contact, address: msg.lookup.lookupValue, provided: &providedRow{msg, r}})
		b.Records = append(b.Records, r.JSON)
		b.Sent = append(b.Sent, w.block.asSent(msg.record))
	}
	for _, msg := range w.messages {
		for i := range msg.Rows {
			if isOfEntity(msg) {
				add(msg, &msg.Rows[i], cmp.Or(msg.Owner, msg.ofEntity.Owner))
			} else if !msg.Rows[i].Void {
				add(msg, &msg.Rows[i], cmp.Or(msg.firstID, msg.Owner)) // followMerges decides what a late message may still change
			}
		}
		for _, contact := range msg.alsoRefusing {
			add(msg, msg.Refusal, contact)
		}
	}
	for target := range blocks {
		if err := w.mapTarget(ctx, target, &blocks[target], rows[target]); err != nil {
			return err
		}
	}
	return nil
}

// providedRow is where a row of a preset comes from.
type providedRow struct {
	message *providerMessage
	*preset.Row
}

func (w *presetWrite) mapTarget(ctx context.Context, target int, block *Block, rows []row) error {
	if len(rows) == 0 {
		return nil
	}
	// The mapping itself goes on with this target, so that a change of the schema marks the parts of earlier ones as stale.
	m := w.mapping
	defer func(spec *Spec, whole *Block) { m.spec, m.block = spec, whole }(m.spec, m.block)
	block.Clock = m.block.Clock
	m.block = block
	m.spec = w.specOf(target, m.sch, m.src.Options[optionProperties] == "")
	m.checked = false
	err := m.inBatches(rows, func(subset []row) error { return m.mapBatch(ctx, subset, len(subset) == len(rows)) }, m.refuse)
	for _, r := range m.rejected {
		msg := r.provided.message
		if !msg.Partial {
			m.parked = append(m.parked, Parked{Contact: r.contact, Reason: r.reason, Question: r.question, Message: string(block.asSent(r.record)), Earliest: r.time})
		}
		msg.Partial = true
	}
	m.rejected = nil
	return err
}

// store writes the mapped rows.
func (w *presetWrite) store(ctx context.Context) error {
	ofEntities := w.those(isOfEntity)
	if len(ofEntities) > 0 {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, entity.MaxWork)
		defer cancel()
		if err := w.applyToEntities(ctx, ofEntities); err != nil {
			return err
		}
	}
	for _, p := range w.parts {
		change.Reassign(p.Part, func(i int, _ []byte) []byte { return []byte(p.rows[i].contact) })
	}
	step := w.node.NewStep(live.Operation{Cause: transition.Write})
	err := w.writeInStep(ctx, step)
	_, notEnded := step.End(ctx)
	if err != nil || notEnded != nil {
		return cmp.Or(err, notEnded)
	}
	w.noteArrivals()
	return w.entities.Confirm(ctx)
}

// writeInStep writes the parts and the entities. That is one change, unless stored events must be rearranged first.
func (w *presetWrite) writeInStep(ctx context.Context, step *node.Step) (err error) {
	if touch := w.entities.Touch(); touch != nil {
		// Live segments must not see an order without its refunds, and a mail that moves needs its new contact's address.
		step.Hold(w.sch)
		ctx = step.Context(ctx)
		w.corrections = []change.Part{touch}
		if err := w.write(ctx); err != nil {
			return err
		}
		w.parts, w.parked, w.created = nil, nil, newContacts{}
	}
	w.corrections, err = w.entities.Prepare(ctx)
	if err != nil {
		return err
	}
	return w.write(ctx)
}

// applyToEntities takes the events of entities out of the parts, and compares them with the stored ones.
func (w *presetWrite) applyToEntities(ctx context.Context, messages []*providerMessage) error {
	w.parts = slices.DeleteFunc(w.parts, w.takeEvents)
	reports := make([]*entity.Report, len(messages))
	for i, msg := range messages {
		reports[i] = &msg.Report
	}
	if err := w.entities.Lock(ctx, reports); err != nil {
		return err
	}
	if err := w.entities.Apply(ctx); err != nil {
		return err
	}
	w.counts.Duplicates += w.entities.Duplicates
	for _, msg := range messages {
		switch msg.Outcome {
		case entity.Ownerless:
			w.giveUp(msg)
		case entity.Ambiguous:
			w.await(msg, awaitsFailedRefund(msg.Entity.ID))
		case entity.Outdated:
			w.counts.Outdated++
		case entity.Applied:
		}
	}
	w.keepAppliedObjects()
	return nil
}

// takeEvents gives the events of a part to their reports, and says whether it has any.
func (w *presetWrite) takeEvents(p mappedPart) bool {
	events, isEvents := p.Part.(*change.Track)
	if !isEvents {
		return false
	}
	typ, _ := w.sch.EventByID(events.Event)
	for i, r := range p.rows {
		e := entity.Event{Row: r.provided.Row, ContactEvent: eval.ContactEvent{Event: typ.ID, Time: events.Times[i], ID: events.EventIDs[i]}}
		for name := range children(e.Row.JSON, span{0, len(e.Row.JSON)}) {
			prop, _ := typ.Prop(name)
			if at := slices.IndexFunc(events.Props, func(c change.Column) bool { return c.ID == uint32(prop.ID) }); at >= 0 {
				e.Props = append(e.Props, eval.ContactProp{Name: prop.Name, Value: events.Props[at].Stored(i)})
			}
		}
		r.provided.message.Events = append(r.provided.message.Events, e)
	}
	return true
}

// keepAppliedObjects gives the rows of subscriptions their owners, and drops the outdated ones.
func (w *presetWrite) keepAppliedObjects() {
	var parts []mappedPart
	for _, p := range w.parts {
		var kept []row
		p.Part = change.Filter(p.Part, func(i int) bool {
			r := p.rows[i]
			if msg := r.provided.message; isOfEntity(msg) {
				if msg.Outcome != entity.Applied {
					return false
				}
				r.contact = msg.Owner
			}
			kept = append(kept, r)
			return true
		})
		if p.Part != nil {
			parts = append(parts, mappedPart{p.Part, kept, p.records})
		}
	}
	w.parts = parts
}

// requireContacts keeps the parts of a preset from creating a contact again that exists now, and is merged away before they arrive.
// It must come before followMerges, which sees the earlier merges.
func (m *mapping) requireContacts(ctx context.Context) (required bool, err error) {
	if m.spec.provider == nil {
		return false, nil
	}
	parts := slices.Clone(m.corrections)
	for _, p := range m.parts {
		parts = append(parts, p.Part)
	}
	for _, part := range parts {
		var existing *bool
		switch part := part.(type) {
		case *change.Track:
			existing = &part.Existing
		case *change.Upsert:
			existing = &part.Existing
		default:
			continue
		}
		*existing, err = m.allExist(ctx, identity.ListOf(change.ContactIDs(part)))
		if err != nil {
			return false, err
		}
		required = required || *existing
	}
	return required, nil
}

// allExist says whether each id is a contact, or was merged into one.
func (m *mapping) allExist(ctx context.Context, ids []string) (bool, error) {
	known, err := m.node.Known(ctx, m.sch, ids)
	if err != nil || !slices.Contains(known, false) {
		return err == nil, err
	}
	merged, err := identity.Of(m.node, m.sch).Merged(ctx, ids)
	for i, id := range ids {
		if !known[i] && merged[id].RedirectOf(Untimed, true) == nil {
			return false, err
		}
	}
	return true, err
}
