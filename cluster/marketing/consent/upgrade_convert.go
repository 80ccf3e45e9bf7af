package consent

import (
	"cmp"
	"context"
	"slices"

	"github.com/musterdb/muster/cluster/catalog/reach"
	"github.com/musterdb/muster/cluster/catalog/tables"
	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/storage/schema"
)

// The keeper converts an older record before it does anything else, so writes of consents and addresses wait for that, as mails do. It only
// adds facts, so after a crash it begins again. The old tables stay as they are until the facts are complete, and are then rebuilt as caches.

// reasonKeptByUpgrade is that of a refusal which only the rules of data formats 16 to 18 would let stand.
const reasonKeptByUpgrade = "kept by upgrade"

func (k *keeper) convert(ctx context.Context) error {
	if k.needsUpgrade() && (len(k.schema().Channels) > 0 || k.rowCount() > 0 || k.providerEvents() != nil) {
		if err := k.upgrade(ctx); err != nil {
			return err
		}
	}
	if err := cmp.Or(k.createTable(ctx, tables.FactsTable), k.bindChannels()); err != nil {
		return err
	}
	// A write that the old writer can no longer record must be in the logs.
	if len(k.bound.all) > 0 && !k.base.Options.Frozen {
		if err := k.define(ctx); err != nil {
			return err
		}
	}
	d := k.newDraft(ctx, unnoticed)
	k.Stale, k.StaleBy, d.mustStore = true, unnoticed, true
	if err := d.commit(); err != nil { // from now on the old writer is refused
		return err
	}
	old := oldTablesOf(k.schema(), k.node.Tables(k.schema()))
	keys := slices.Sorted(old.asFacts().keys)
	rows := len(keys)
	for _, key := range keys {
		for _, f := range old.factsOf(key) {
			d.add(f)
		}
		if err := d.commitIfFull(); err != nil {
			return err
		}
	}
	if err := d.commit(); err != nil {
		return err
	}
	for i, channel := range old.channels {
		if err := d.keepOldVerdicts(channel, old.tables[i]); err != nil {
			return err
		}
	}
	d.add(tables.Fact{Kind: tables.Completion, Person: tables.CompletionKey})
	if err := d.commit(); err != nil || rows == 0 {
		return err
	}
	return k.logNewlyBlocked(ctx, rows)
}

// commitIfFull is flushIfFull for facts whose verdicts a rebuild computes.
func (d *draft) commitIfFull() error {
	if !d.isFull() {
		return nil
	}
	return d.commit()
}

// keepOldVerdicts adds a refusal wherever only the old rules block. So nobody becomes reachable, whatever the conversion has missed.
func (d *draft) keepOldVerdicts(channel string, old *tables.Table) error {
	v := d.view(channel)
	keys := slices.Sorted(old.RowKeys())
	size := pageSizeOf(d.ctx)
	if v != nil {
		size = v.pageSize(d.ctx, len(keys))
	}
	for page := range slices.Chunk(keys, size) {
		if v != nil {
			persons := personsAmong(page)
			if err := cmp.Or(v.loadPersons(d.ctx, persons), v.loadAddresses(d.ctx, page[len(persons):])); err != nil {
				return err
			}
		}
		for _, key := range page {
			d.keepOldVerdict(channel, v, key, old.Choices(key))
			if err := d.commitIfFull(); err != nil {
				return err
			}
		}
		d.forgetContacts()
		if err := d.commit(); err != nil {
			return err
		}
	}
	return nil
}

// keepOldVerdict compares both scopes of a consent, and for a person all media. v is nil unless the channel is declared.
func (d *draft) keepOldVerdict(channel string, v *view, key int64, row tables.Choices) {
	media := []scalar.Medium{scalar.OtherMedium}
	if key < 0 {
		media = append(media, scalar.Email, scalar.Phone)
	}
	for _, ofContact := range []bool{true, false} {
		for _, medium := range media {
			standing := row.InScopeOf(&schema.Segment{ConsentOfContact: ofContact}).Standing(medium)
			standing = slices.DeleteFunc(standing, func(c tables.Choice) bool {
				// A list of email addresses has never blocked text messages: only the tables of its holders' channels got it.
				hasMedium := v != nil && v.byPerson[key].Address.Key != 0 && v.byPerson[key].Address.Medium == medium
				if key < 0 && isOfNamedAddress(c) && c.Medium != medium && !hasMedium {
					return true
				}
				// These last only while a contact has the address.
				if c.IsDeclined() {
					// A person's decline only repeats their false consent, unless a merge has made that true since.
					return v == nil || v.definition.ConsentOfContact || key < 0 && !v.byPerson[key].consents()
				}
				return c.Stay != 0 && key > 0 && v == nil
			})
			if len(standing) == 0 || len(d.verdict(channel, v, key, medium, ofContact)) > 0 {
				continue
			}
			c := (tables.Standing{Address: tables.Choices{All: standing}}).Deciding(true)
			kept := tables.Fact{Kind: c.Kind, Traits: tables.Undated, Channel: channel, Reason: reasonKeptByUpgrade, Origin: c.Origin, Topic: c.Topic, Medium: c.Medium}
			if kept.Address = max(key, 0); key < 0 {
				kept.Person, kept.Traits = key, kept.Traits|tables.OnlyPerson
			}
			kept.Time, kept.Serial = d.timeAsLatest(&kept, []int64{key}), d.nextSerial()
			d.add(kept)
			for _, name := range oldTableNames(d.schema()) {
				if channel == "" && name != commonTable { // each has its own verdict
					d.add(kept.TakenBackOn(name))
				}
			}
		}
	}
}

func (d *draft) verdict(channel string, v *view, key int64, medium scalar.Medium, ofContact bool) []tables.Fact {
	if key < 0 {
		return d.record().On(channel).Refusals(scalar.Recipient{Person: key, Address: scalar.Address{Medium: medium}}, nil, ofContact)
	}
	var holders []reach.Holder
	if v != nil {
		holders = v.forRules(v.byAddress[key])
	}
	return d.record().On(channel).Refusals(scalar.Recipient{Address: scalar.Address{Key: key, Spelled: key}}, holders, ofContact)
}

// logNewlyBlocked builds the caches, and counts the consenting contacts whom the old tables did not block. It keeps only the keys of
// these tables, so that their rows are freed as they are replaced.
func (k *keeper) logNewlyBlocked(ctx context.Context, rows int) error {
	before := map[string]sortedKeys{}
	for _, ch := range k.bound.all {
		var refused sortedKeys
		for key, row := range k.table(ch.name()).AllChoices() {
			if len(row.InScopeOf(ch.definition).StandingAnywhere()) > 0 {
				refused = append(refused, key)
			}
		}
		slices.Sort(refused)
		before[ch.name()] = refused
	}
	if err := k.catchUp(ctx); err != nil {
		return err
	}
	blocked := 0
	for _, ch := range k.bound.all {
		refused, cache := before[ch.name()], k.table(ch.name())
		err := ch.scanHolders(ctx, nil, func(_ string, h holder) {
			wasReached := h.consents() && h.Address.Key != 0 && !refused.has(h.Person) && !refused.has(h.Address.Key) && !refused.has(h.Address.Spelled)
			if wasReached && len(cache.Standing(h.Recipient).InScopeOf(ch.definition).Refusals()) > 0 {
				blocked++
			}
		})
		if err != nil {
			return err
		}
	}
	node.Logger(k.node).Info("the choices of an older release are converted", "base", k.schema().Name, "rows", rows, "newly_blocked", blocked)
	return nil
}
