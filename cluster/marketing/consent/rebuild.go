package consent

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/catalog/tables"
)

// A definition, a list, a restore or a crash changes verdicts without a change in any log. A rebuild then computes them all anew.

// rebuildOutdated also empties the tables that are no longer a cache, since nothing would take an erased person out of them.
func (k *keeper) rebuildOutdated(ctx context.Context) error {
	isOutdated := func(ch *channel) bool { return k.Stale || k.Built[ch.name()] != ch.built }
	if !k.Stale && len(k.Built) == len(k.bound.all) && !slices.ContainsFunc(k.bound.all, isOutdated) {
		return nil
	}
	next := map[string]built{}
	for _, ch := range k.bound.all {
		next[ch.name()] = ch.built
		if !isOutdated(ch) {
			continue
		}
		was, wasBuilt := k.Built[ch.name()]
		origin, isAnnounced := k.Defining[ch.name()]
		isRedefined := was.Definition != ch.built.Definition && (wasBuilt || isAnnounced)
		switch {
		case isRedefined && isAnnounced:
		case k.Stale:
			origin = k.StaleBy
		default:
			origin = k.origin
		}
		d := k.newDraft(ctx, origin)
		// Closing a channel and opening it again gives it no other consent, so its withdrawals go on standing.
		releases := isRedefined && !was.IsClosed && !ch.built.IsClosed
		if err := d.rebuild(d.view(ch.name()), isRedefined, releases); err != nil {
			return err
		}
		if isRedefined {
			delete(k.Defining, ch.name())
		}
	}
	d := k.newDraft(ctx, k.origin)
	for _, name := range oldTableNames(k.bound.sch) {
		if _, wasBuilt := k.Built[name]; d.view(name) == nil && (wasBuilt || k.Stale) {
			if err := d.emptyTable(name); err != nil {
				return err
			}
		}
	}
	k.Built, k.Stale, k.StaleBy, d.mustStore = next, false, 0, true
	return d.commit()
}

func (d *draft) emptyTable(name string) error {
	table, id := d.table(name), d.schema().Refusals(name)
	keys := slices.Collect(table.RowKeys())
	for page := range slices.Chunk(keys, 2*pageSizeOf(d.ctx)) {
		for _, key := range page {
			d.cached[id] = append(d.cached[id], tables.RecordRow{Key: key})
		}
		if err := d.commit(); err != nil {
			return err
		}
	}
	return nil
}

// rebuild computes the whole cache of a channel. isRedefined says that its address or its consent is new, and releases that
// this ends the withdrawals from other consents.
func (d *draft) rebuild(v *view, isRedefined, releases bool) error {
	if isRedefined {
		if err := d.blockSuppressed(v); err != nil {
			return err
		}
	}
	return d.eachPageOfKeys(v, func(page []int64) error {
		if err := v.loadPersons(d.ctx, personsAmong(page)); err != nil {
			return err
		}
		for _, person := range personsAmong(page) {
			d.reconcile(v, person, releases)
			if err := d.flushIfFull(); err != nil {
				return err
			}
		}
		v.dirty = append(v.dirty, page...)
		return d.flush()
	})
}

// eachPageOfKeys visits all persons and addresses that may have a verdict on a channel, in sorted pages.
func (d *draft) eachPageOfKeys(v *view, visit func(page []int64) error) error {
	keys, err := v.sharedWithNoes(d.ctx)
	if err != nil {
		return err
	}
	keys = slices.AppendSeq(slices.AppendSeq(keys, d.stored.RowKeys()), d.table(v.name()).RowKeys())
	keys = slices.AppendSeq(keys, maps.Keys(d.changed))
	slices.Sort(keys)
	d.isRebuilding = true
	defer func() { d.isRebuilding = false }()
	for page := range slices.Chunk(slices.Compact(keys), v.pageSize(d.ctx, len(keys))) {
		if err := visit(page); err != nil {
			return err
		}
		d.forgetContacts()
	}
	return d.flush()
}

// personsAmong takes sorted keys.
func personsAmong(keys []int64) []int64 {
	n, _ := slices.BinarySearch(keys, int64(tables.CompletionKey))
	return keys[:n]
}

// reconcile records what the log would have said of a person, had it seen how they came to be as they are.
func (d *draft) reconcile(v *view, person int64, releases bool) {
	h := v.byPerson[person]
	if !h.exists() {
		hasWithdrawn := slices.ContainsFunc(d.row(person), func(f tables.Fact) bool { return f.Kind == tables.Withdrawal })
		if hasWithdrawn && d.record().DeletedSince(person) == 0 {
			d.add(tables.Fact{Kind: tables.Deletion, Person: person, Time: d.clock, Serial: d.nextSerial()})
		}
		return
	}
	// A base that is being restored still gets refusals, which must cross the merges that the restore undoes.
	if !catalog.IsHidden(d.schema().Name) {
		d.noteLiving(person)
	}
	d.recognise(h.Recipient)
	d.completeAddress(v, h.Recipient)
	if !releases || h.answer == no || h.rowsSayNo || h.rowsDecline {
		return
	}
	isOfOtherConsent := func(f tables.Fact) bool {
		isCurrent := f.Topic == v.topic || f.Topic == v.rows.Topic
		return f.Kind == tables.Withdrawal && f.Person == person && f.Topic != "" && !isCurrent
	}
	if slices.ContainsFunc(d.on(v).AgainstAnywhere(person), isOfOtherConsent) {
		d.add(tables.Fact{Kind: tables.Release, Channel: v.name(), Person: person, Time: d.clock, Serial: d.nextSerial()})
	}
}

// Differences compares each channel's cache with the rules, for all contacts. It describes the first few verdicts that differ.
func (r Record) Differences(ctx context.Context) (differences []string, _ error) {
	const most = 10
	bound, err := r.bindAll()
	if err != nil {
		return nil, err
	}
	for _, ch := range bound.all {
		v, rules, cache := newView(ch), r.facts().On(ch.name()), r.table(ch.name())
		ids := map[int64]string{}
		err := ch.scanHolders(ctx, nil, func(id string, h holder) {
			ids[h.Person] = strings.Clone(id)
			v.byAddress[h.Address.Key] = append(v.byAddress[h.Address.Key], h)
		})
		if err != nil {
			return nil, err
		}
		for address, holders := range v.byAddress {
			for _, h := range holders {
				if address == 0 || !h.consents() || len(differences) == most {
					continue
				}
				refusals := rules.Refusals(h.Recipient, v.forRules(holders), ch.definition.ConsentOfContact)
				if cached := cache.Standing(h.Recipient).InScopeOf(ch.definition).Refusals(); (len(refusals) > 0) != (len(cached) > 0) {
					differences = append(differences, fmt.Sprintf("contact %s on %s: the rules say %+v, and the cache %+v", ids[h.Person], ch.name(), refusals, cached))
				}
			}
		}
	}
	return differences, nil
}
