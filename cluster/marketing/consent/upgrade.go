package consent

import (
	"cmp"
	"context"
	"fmt"
	"time"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/catalog/tables"
	"github.com/musterdb/muster/cluster/internal/wait"
	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/engine/reserve"
	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/storage/schema"
)

// A base from before data format 16 has the refusals of addresses, and the events of providers. The upgrade finds the persons in these.
//
//   - The catalog's leader runs it, a page at a time. The base sends no mail until the common table has tables.UpgradedKey.
//   - It only adds what the record lacks. So it needs no cursor: after a crash or an election, it skips the contacts that are done.
//   - Writes go on. One that may change an address first links its own contacts, since nothing else remembers their old addresses.
//
// A base without channels is upgraded by its first choice instead. A new base takes that way too.

func (r Record) needsUpgrade() bool {
	facts := r.factsTable()
	return !facts.IsComplete() && facts.Progress() == "" && !r.table(commonTable).IsUpgraded()
}

// isUpgradedByLeader says whether KeepAll has work in the base.
func (r Record) isUpgradedByLeader() bool {
	sch := r.node.Catalog().BaseByID(r.base.Base)
	return catalog.IsActive(sch) && len(sch.Channels) > 0 && r.needsUpgrade()
}

// open makes the record ready for new choices.
func (r Record) open(ctx context.Context) error {
	switch {
	case !r.needsUpgrade():
		return nil
	case r.isUpgradedByLeader():
		return r.createTable(ctx, commonTable)
	}
	unlock := node.LockUpgrade(r.node, r.base.Base)
	defer unlock()
	if err := r.convertTables(ctx, nil); err != nil {
		return err
	}
	return r.markUpgraded(ctx)
}

// awaitUpgrade returns when the record is complete.
func (r Record) awaitUpgrade(ctx context.Context) error {
	const pollEvery = 50 * time.Millisecond
	for r.isUpgradedByLeader() {
		if err := wait.For(ctx, pollEvery); err != nil {
			return fmt.Errorf("waiting for the upgrade of the base's refusals: %w", err)
		}
	}
	return r.open(ctx)
}

// awaitHistoryOf keeps a merge from deleting a contact whose events the upgrade still needs. It finds them under that id alone.
func (r Record) awaitHistoryOf(ctx context.Context, id string) error {
	if !r.isUpgradedByLeader() {
		return nil
	}
	h, err := r.readHistory(ctx, inTexts("contact", []string{id}), nil)
	switch {
	case err != nil:
		return err
	case len(h.entries) > 0:
		return r.awaitUpgrade(ctx)
	}
	return r.open(ctx)
}

// linkAhead gives the contacts of a write the refusals of their addresses, if the upgrade may not have done that yet.
func (ch *channel) linkAhead(ctx context.Context, contacts []contact) error {
	if !ch.needsUpgrade() {
		return nil
	}
	return ch.edit(silently(ctx), ch.definition.Name, func(e *edit) error {
		for _, c := range contacts {
			e.linkStored(c)
			e.keepSubscription(c)
		}
		return nil
	})
}

// linkOldRefusals gives a contact the refusals of its address during the upgrade. Nothing says who had the address at their time.
func (e *edit) linkOldRefusals(c contact) {
	if !e.isUpgrading {
		return
	}
	for _, refusal := range e.standing(c.Recipient).Address.Standing(c.Address.Medium) {
		if refusal.Person == 0 && !refusal.IsConsentValue() {
			e.record(refusal, c.Recipient)
		}
	}
}

// keepSubscription gives a person without choices the SUBSCRIBE of their address. It may lift an event that the upgrade has yet to add.
func (e *edit) keepSubscription(c contact) {
	if e.has(c.Person) {
		return
	}
	for _, choice := range e.standing(c.Recipient).Address.All {
		if choice.Kind == tables.Subscribe && choice.Person == 0 {
			e.record(choice, c.Recipient)
		}
	}
}

// convertTables completes all tables. memory may be nil.
func (r Record) convertTables(ctx context.Context, memory reserve.Account) error {
	if err := cmp.Or(r.node.SyncCatalog(ctx), r.createTable(ctx, commonTable)); err != nil || !r.needsUpgrade() {
		return err
	}
	h, err := r.readHistory(ctx, "TRUE", memory)
	if err != nil {
		return err
	}
	for _, name := range oldTableNames(r.schema()) {
		if err := r.convertTable(silently(ctx), name, h); err != nil {
			return err
		}
	}
	return nil
}

func (r Record) convertTable(ctx context.Context, name string, h *history) error {
	// Written again, a row gets today's form, in which it matches all spellings of a phone number.
	err := r.editKeys(ctx, name, r.table(name).PlainKeys(), func(e *edit, key int64) {
		if e.has(key) {
			e.changed[key] = e.choices(key)
		}
	})
	if err != nil {
		return err
	}
	if err := r.shareBlocks(ctx, name, h); err != nil {
		return err
	}
	ch, err := r.declared(name)
	if err != nil {
		return err
	}
	if ch == nil {
		return r.convertWithoutAddresses(ctx, name, h)
	}
	survivors, err := ch.findSurvivors(ctx, h)
	if err != nil {
		return err
	}
	return ch.linkAll(ctx, func(e *edit, c contact) {
		if !survivors.hasSubscribed(h, c.Person, name) {
			h.addTo(e, c, false)
		}
		e.linkStored(c)
		e.completeDecline(c)
	})
}

// convertWithoutAddresses gives the persons their history in the common table, or in that of a dropped channel.
func (r Record) convertWithoutAddresses(ctx context.Context, name string, h *history) error {
	if len(h.entries) == 0 {
		return nil
	}
	everybody, err := r.bindChannel(&schema.Segment{Name: name, Address: "id", Text: "TRUE"}, r.schema())
	if err != nil {
		return err
	}
	var survivors survivors
	if name != commonTable { // which no SUBSCRIBE changes
		var err error
		survivors, err = everybody.findSurvivors(ctx, h)
		if err != nil {
			return err
		}
	}
	isOnlyTable := len(oldTableNames(r.schema())) == 1
	return everybody.editContacts(ctx, func(e *edit, c contact) {
		c.Address = scalar.Address{}
		if name == commonTable || !survivors.hasSubscribed(h, c.Person, name) {
			h.addTo(e, c, isOnlyTable)
		}
	})
}

// completeDecline gives an address the decline that an interrupted upgrade has stored only under its person.
func (e *edit) completeDecline(c contact) {
	if c.answer != no {
		return
	}
	for _, refusal := range e.choices(c.Person).Standing(c.Address.Medium) {
		if refusal.IsDeclined() && refusal.Address == c.Address.Key {
			e.record(refusal, c.Recipient)
		}
	}
}

func (r Record) markUpgraded(ctx context.Context) error {
	return r.edit(silently(ctx), commonTable, func(e *edit) error {
		e.add(tables.UpgradedKey, tables.Choice{Kind: tables.Consent})
		return nil
	})
}

func (r Record) rowCount() (rows int) {
	for _, name := range oldTableNames(r.schema()) {
		rows += r.table(name).Len()
	}
	return rows
}

// upgrade fails like a statement if memory runs out. The next attempt goes on from there.
func (r Record) upgrade(ctx context.Context) error {
	log := node.Logger(r.node).With("base", r.base.Name)
	unlock := node.LockUpgrade(r.node, r.base.Base)
	defer unlock()
	log.Info("upgrading the refusals of an older release; mails wait for that", "rows", r.rowCount())
	if err := r.node.WithMemory(ctx, r.base, r.convertTables); err != nil {
		return err
	}
	// This precedes the mark, so that no crash can lose it.
	sch := r.schema()
	for _, w := range r.UnappliedEvents(ctx, sch.Events, sch.Channels) {
		log.Warn(w.Msg, "hint", w.Hint)
	}
	if err := r.markUpgraded(ctx); err != nil {
		return err
	}
	log.Info("the refusals are upgraded", "rows", r.rowCount())
	return nil
}
