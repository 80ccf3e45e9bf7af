package consent

import (
	"cmp"
	"context"
	"maps"
	"slices"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/catalog/tables"
	"github.com/musterdb/muster/cluster/internal/channelplan"
	"github.com/musterdb/muster/cluster/marketing/identity"
	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/storage/change"
)

func (r Record) isShop(origin string) bool {
	return origin != "" && slices.ContainsFunc(r.node.Catalog().Sources(r.base.Base), func(src *catalog.Source) bool {
		p := presetOf(src)
		return src.Name == origin && p != nil && p.HasCustomers()
	})
}

// StoreFormerRows records the opt-outs in rows under the ids of merged contacts, which only fill the gaps of their targets. It returns
// the cells that are opt-ins, which must fill none.
func (r Record) StoreFormerRows(ctx context.Context, rows *change.Upsert) ([]Cell, error) {
	if err := r.node.SyncCatalog(ctx); err != nil {
		return nil, err
	}
	channels, err := r.channels()
	for _, ch := range channels {
		err = cmp.Or(err, ch.storeFormerRows(ctx, rowsThatWrite([]change.Part{rows}, channelplan.Attributes(ch.consent.No))))
	}
	if err != nil {
		return nil, err
	}
	optIns, err := cellsThatSay(channels, rows, yes)
	return slices.Collect(maps.Keys(optIns)), err
}

func (ch *channel) storeFormerRows(ctx context.Context, rows []writtenRow) error {
	if len(rows) == 0 {
		return nil
	}
	reader, err := ch.newRowReader()
	if err != nil {
		return err
	}
	current, err := identity.Of(ch.node, ch.schema()).Current(linearizable(ctx), idsOf(rows))
	if err != nil {
		return err
	}
	if ch.hasOldWriter() {
		return ch.storeOldFormerRows(ctx, rows, reader, current)
	}
	request := formerRowsRequest{Channel: ch.definition.Name}
	for i, row := range rows {
		written := reader.read(row)
		if current[i] != row.id && (written.answer == no || written.answer == yes && ch.definition.ConsentOfContact) {
			request.Rows = append(request.Rows, formerRow{written.Recipient, written.answer, current[i]})
		}
	}
	if request.Rows != nil {
		_, err = ch.call(ctx, request)
	}
	return err
}

// formerRow is what a row says under the id of a merged contact.
type formerRow struct {
	scalar.Recipient
	Answer answer
	Target string
}

type formerRowsRequest struct {
	Channel string
	Rows    []formerRow
}

func (q formerRowsRequest) apply(d *draft, _ *reply) error {
	v := d.view(q.Channel)
	if v == nil {
		return nil
	}
	ids := make([]string, len(q.Rows))
	for i, row := range q.Rows {
		ids[i] = row.Target
	}
	if err := v.loadIDs(d.ctx, ids); err != nil {
		return err
	}
	for _, row := range q.Rows {
		if target := v.byPerson[personKey(row.Target)]; target.exists() {
			d.addFormerRow(v, row, target)
		}
		if err := d.flushIfFull(); err != nil {
			return err
		}
	}
	return nil
}

func (d *draft) addFormerRow(v *view, row formerRow, target holder) {
	last := d.lastValue(v, row.Person, 0)
	switch {
	case row.Answer == yes:
		d.noteFormerConsent(v, row.Person, target.Person)
	case last.Kind != tables.Withdrawal:
		d.link(row.Person, target.Person)
		at := cmp.Or(row.Address, target.Address)
		withdrawal := v.withdrawal(scalar.Recipient{Person: row.Person, Address: at})
		if last.Kind == 0 || !v.definition.ConsentOfContact {
			withdrawal.Topic = ""
		}
		if target.answer == yes {
			withdrawal.Reason, withdrawal.Traits = tables.ReasonMerged, tables.Dropped
		}
		d.addAsLatest(withdrawal, target.Person)
	}
}

// noteFormerConsent records that the consent under a former id was true, where only that makes a later no under this id count.
func (d *draft) noteFormerConsent(v *view, former, target int64) {
	if v.definition.ConsentOfContact && v.consentAttributes() != nil && d.lastValue(v, former, 0).Kind == 0 {
		d.link(former, target)
		d.add(tables.Fact{Kind: tables.Lapse, Person: former, Channel: v.name(), Time: d.clock, Serial: d.nextSerial()})
	}
}
