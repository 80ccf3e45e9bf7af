package consent

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/catalog/reach"
	"github.com/musterdb/muster/cluster/catalog/tables"
	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/storage/schema"
)

// FollowRestore implements node.WriteObserver.
func (o Observer) FollowRestore(ctx context.Context, restored *schema.Schema, how node.Restoration) (undone map[string][]string, _ error) {
	r := Of(o.Node, restored)
	q := restoreRequest{IsCopy: how.IsCopy}
	if how.IsFolder {
		if err := r.discardLogs(ctx); err != nil {
			return nil, err
		}
	}
	if how.InBackup != nil {
		inBackup, now := reach.Record(how.InBackup.Facts), r.facts()
		for source := range how.InBackup.RowKeys() {
			for _, target := range inBackup.Targets(source) {
				// An erasure has removed its links, which must not come back.
				if slices.Contains(now.Kin(source), target) && !slices.Contains(now.Targets(source), target) {
					q.Links = append(q.Links, linksRequest{Source: source, Target: target})
				}
			}
		}
	}
	if _, err := r.call(silently(ctx), q); err != nil {
		return nil, err
	}
	return r.undoneYeses(ctx, how.Yeses)
}

// discardLogs drops the changes in the shards of a restored folder. The ledger has their facts, and what has become of these since.
func (r Record) discardLogs(ctx context.Context) error {
	pages, err := node.ReadConsentChanges(linearizable(ctx), r.node, r.base, make([]uint64, node.GroupCount(r.base)))
	if err != nil {
		return err
	}
	return node.TrimConsents(ctx, r.node, r.base, pages)
}

// restoreRequest fits the record to contacts and facts that have not come through the keeper.
type restoreRequest struct {
	// Links are the merges of the backup that have ended since.
	Links  []linksRequest
	IsCopy bool
}

func (q restoreRequest) apply(d *draft, _ *reply) error {
	d.raiseSerial()
	for _, l := range q.Links {
		d.link(l.Source, l.Target)
		if err := d.commitIfFull(); err != nil {
			return err
		}
	}
	d.Stale, d.StaleBy, d.mustStore = true, unnoticed, true
	if err := cmp.Or(d.commit(), d.followContacts(q.IsCopy)); err != nil {
		return err
	}
	err := d.rebuildOutdated(d.ctx)
	d.clear()
	return err
}

// followContacts ends the merges of the ids that a contact has again. A copy is a new tenant, which may give an unused id to somebody
// else, so it keeps the choices of a person only with a contact.
func (d *draft) followContacts(isCopy bool) error {
	everybody, err := d.everybody()
	if err != nil {
		return err
	}
	var absent []int64
	for page := range slices.Chunk(personsAmong(slices.Sorted(d.stored.RowKeys())), pageSizeOf(d.ctx)) {
		v := newView(everybody)
		var kin []int64
		for _, person := range page {
			kin = append(kin, d.record().PresentKin(person)...)
		}
		if err := v.loadPersons(d.ctx, kin); err != nil {
			return err
		}
		for _, person := range page {
			if v.byPerson[person].exists() && !catalog.IsHidden(d.schema().Name) {
				d.noteLiving(person)
			}
			isPresent := func(id int64) bool { return v.byPerson[id].exists() }
			hasHeir := d.record().DeletedSince(person) != 0 && slices.ContainsFunc(d.record().PresentKin(person), isPresent)
			if isCopy && !isPresent(person) && !hasHeir {
				absent = append(absent, person)
			}
		}
		if err := d.commit(); err != nil {
			return err
		}
	}
	return cmp.Or(d.erase(absent), d.flush())
}

// undoneYeses returns, by channel, the consenting contacts whose withdrawal stands because a restore has undone their later yes.
func (r Record) undoneYeses(ctx context.Context, yeses tables.Facts) (undone map[string][]string, _ error) {
	channels, err := r.channels()
	undone = map[string][]string{}
	for _, ch := range channels {
		var persons sortedKeys
		rules := r.facts().On(ch.definition.Name)
		for _, f := range yeses {
			if f.Channel == ch.definition.Name && rules.WouldLift(f) {
				persons = append(persons, f.Person)
			}
		}
		if persons == nil {
			continue
		}
		slices.Sort(persons)
		err = cmp.Or(err, ch.scan(ctx, nil, func(id string, c contact) {
			if c.answer == yes && persons.has(c.Person) {
				undone[ch.definition.Name] = append(undone[ch.definition.Name], strings.Clone(id))
			}
		}))
	}
	return undone, err
}
