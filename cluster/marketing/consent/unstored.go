package consent

import (
	"context"
	"maps"
	"slices"
	"strings"

	"github.com/musterdb/muster/cluster/catalog/tables"
	"github.com/musterdb/muster/cluster/marketing/identity"
	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/engine/ingest"
	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
)

// A row that is rejected, parked or redirected while its load goes on still records its opt-out, and never its opt-in. Otherwise a wrong
// postcode would keep somebody on a list that they have left.
//
//   - A contact that exists gets the cells of the row that say no. That is an ordinary write, so a later yes ends it as usual.
//   - A former id withdraws for its merge target, as a redirected row does.
//   - Without a contact, the withdrawal is recorded at the row's address. The next new consent at that address ends it.
//   - An event that is an opt-out is recorded, although the event is not stored.
//   - For events and objects from which a consent is computed, see unstored_computed.go.

// Cell names a cell of a part.
type Cell struct {
	Row  int
	Attr schema.AttrID // of an object, the id of the property
}

// StoreOptOuts records the opt-outs in rows of contacts, events or objects that are not stored. It returns the cells that it has found to be
// opt-outs. A repetition changes nothing more.
func (r Record) StoreOptOuts(ctx context.Context, unstored change.Part) ([]Cell, error) {
	switch rows := unstored.(type) {
	case *change.Upsert:
		return r.storeOptOutsOfContacts(ctx, rows)
	case *change.Track:
		if err := r.storeOptOutsOfEvents(ctx, rows); err != nil {
			return nil, err
		}
		return r.StoreComputedOptOuts(ctx, rows)
	case *change.Objects:
		return r.StoreComputedOptOuts(ctx, rows)
	}
	return nil, nil
}

// storeOptOutsOfEvents records the events that are opt-outs by their role or their kind.
func (r Record) storeOptOutsOfEvents(ctx context.Context, rows *change.Track) error {
	ev, exists := r.base.EventByID(rows.Event)
	if !exists || r.choiceEventsOf(ev, sentEvents) == nil {
		return nil
	}
	var reports []Report
	ofContacts := change.Filter(rows, func(row int) bool {
		address, namesNobody := soughtAddress(string(rows.Contact(row)))
		if address != "" {
			reports = append(reports, r.OptOutsOfEvent(ev, "", address, rows.Times[row], propertiesOf(ev, rows, row))...)
		}
		return !namesNobody
	})
	more, err := r.reportsOfEvents(ctx, []change.Part{ofContacts})
	if err != nil {
		return err
	}
	_, err = r.Store(ctx, slices.DeleteFunc(append(reports, more...), func(report Report) bool { return !report.Refuses() }))
	return err
}

// soughtAddress returns the address by which an event has found no contact, or several. It is empty if the value is no address.
func soughtAddress(contact string) (address string, namesNobody bool) {
	address, namesNobody = strings.CutPrefix(contact, ingest.Nobody)
	if !namesNobody || scalar.AddressOf([]byte(address)).Medium == scalar.OtherMedium {
		return "", namesNobody
	}
	return address, true
}

func (r Record) storeOptOutsOfContacts(ctx context.Context, part *change.Upsert) ([]Cell, error) {
	// A channel may just have been declared through another node.
	if err := r.node.SyncCatalog(ctx); err != nil {
		return nil, err
	}
	channels, err := r.channels()
	if err != nil {
		return nil, err
	}
	optIns, err := cellsThatSay(channels, part, yes)
	if err != nil {
		return nil, err
	}
	written := map[Cell]bool{}
	for _, ch := range channels {
		if err := ch.storeOptOuts(ctx, part, optIns, written); err != nil {
			return nil, err
		}
	}
	optOuts, err := cellsThatSay(channels, part, no)
	if err == nil && len(written) > 0 {
		err = r.writeCells(ctx, part, written)
	}
	return slices.Collect(maps.Keys(optOuts)), err
}

// writeCells writes some cells of a part into the contacts that exist.
func (r Record) writeCells(ctx context.Context, part *change.Upsert, written map[Cell]bool) error {
	noes := &change.Upsert{Existing: true, Messages: change.Messages{AreVersions: part.Messages.AreVersions, VersionAttr: part.Messages.VersionAttr}}
	var values change.Rows
	for row := range part.Rows() {
		hasBegun := false
		for i := range part.Cols {
			c := &part.Cols[i]
			if !written[Cell{row, schema.AttrID(c.ID)}] {
				continue
			}
			if !hasBegun {
				hasBegun = true
				noes.IDs.Append(part.IDs.At(row))
				values.Begin()
			}
			values.Put(c.ID, c.Type, change.OpSet, c.Value(row))
		}
		if hasBegun && part.Messages.Times != nil {
			noes.Messages.Times = append(noes.Messages.Times, part.Messages.Times[row])
		}
	}
	noes.Cols = values.Columns()
	_, err := r.node.Write(ctx, r.schema(), &change.Change{Parts: []change.Part{noes}}, node.Batch{})
	return err
}

// cellsThatSay returns the cells by which rows give an answer to some channel. A cell counts if it gives that answer by itself, or if its
// row does so and no cell alone.
func cellsThatSay(channels []*channel, part *change.Upsert, wanted answer) (map[Cell]bool, error) {
	cells := map[Cell]bool{}
	for _, ch := range channels {
		reader, err := ch.newRowReader()
		if err != nil {
			return nil, err
		}
		attrs := ch.consentAttributes()
		for _, row := range rowsThatWrite([]change.Part{part}, attrs) {
			for _, attr := range reader.attributesThatSay(row, attrs, wanted) {
				cells[Cell{row.row, attr}] = true
			}
		}
	}
	return cells, nil
}

func (r *rowReader) attributesThatSay(row writtenRow, attrs []plan.Attr, wanted answer) []schema.AttrID {
	if r.read(row).answer != wanted {
		return nil
	}
	defer func() { r.stored = nil }()
	var all, alone []schema.AttrID
	for i := range row.part.Cols {
		c := &row.part.Cols[i]
		attr := plan.Attr{ID: schema.AttrID(c.ID), T: plan.Type{Type: c.Type}}
		if c.Op(row.row) != change.OpSet || !slices.Contains(attrs, attr) || slices.Contains(r.ofAddress, attr) {
			continue
		}
		all = append(all, attr.ID)
		r.stored = map[schema.AttrID]schema.Value{attr.ID: c.Value(row.row)}
		if r.read(writtenRow{part: &change.Upsert{}, id: row.id}).answer == wanted {
			alone = append(alone, attr.ID)
		}
	}
	if alone != nil {
		return alone
	}
	return all
}

// storeOptOuts records those noes of some rows that cannot be written into a contact, and adds the cells of the others to written.
func (ch *channel) storeOptOuts(ctx context.Context, part *change.Upsert, optIns, written map[Cell]bool) error {
	reader, err := ch.newRowReader()
	if err != nil {
		return err
	}
	attrs := ch.consentAttributes()
	rows := slices.DeleteFunc(rowsThatWrite([]change.Part{part}, attrs), func(row writtenRow) bool {
		return reader.attributesThatSay(row, attrs, no) == nil
	})
	if len(rows) == 0 {
		return nil
	}
	stored, err := ch.read(ctx, idsOf(rows))
	if err != nil {
		return err
	}
	pasts, err := identity.Of(ch.node, ch.schema()).Pasts(linearizable(ctx), idsOf(rows))
	if err != nil {
		return err
	}
	var former []writtenRow
	var withoutCell []scalar.Recipient
	for i, row := range rows {
		noes := reader.attributesThatSay(row, attrs, no)
		past, hasPast := pasts[row.id]
		switch {
		case stored[i].exists() && slices.ContainsFunc(noes, func(attr schema.AttrID) bool { return optIns[Cell{row.row, attr}] }):
			withoutCell = append(withoutCell, stored[i].Recipient) // the same value is a yes to another channel
		case stored[i].exists():
			for _, attr := range noes {
				written[Cell{row.row, attr}] = true
			}
		case len(past.Merges) > 0:
			former = append(former, row)
		case !hasPast && (!ch.definition.ConsentOfContact || row.id == ingest.Nobody): // an erased person's row is left out whole
			withoutCell = append(withoutCell, scalar.Recipient{Address: reader.read(row).Address})
		}
	}
	if err := ch.storeFormerRows(ctx, former); err != nil || withoutCell == nil {
		return err
	}
	if ch.hasOldWriter() {
		return ch.storeOldNoes(ctx, withoutCell)
	}
	_, err = ch.call(ctx, noesRequest{ch.definition.Name, withoutCell})
	return err
}

// noesRequest has those that no contact can hold.
type noesRequest struct {
	Channel    string
	Recipients []scalar.Recipient
}

func (q noesRequest) apply(d *draft, _ *reply) error {
	v := d.view(q.Channel)
	for i := 0; v != nil && i < len(q.Recipients); i++ {
		r := q.Recipients[i]
		isSame := func(f tables.Fact) bool { return f.Kind == tables.Withdrawal && f.Person == r.Person }
		if !slices.ContainsFunc(d.on(v).Refusals(r, nil, false), isSame) {
			d.addAsLatest(v.withdrawal(r))
		}
		if err := d.flushIfFull(); err != nil {
			return err
		}
	}
	return nil
}

// SkipCells has some cells of contacts or objects leave the stored values as they are.
func SkipCells(part change.Part, cells []Cell) {
	columns := change.Columns(part)
	for i := 0; i < len(columns) && len(cells) > 0; i++ {
		c := &columns[i]
		c.Ops = slices.Clone(c.Ops) // columns may share them
		for _, cell := range cells {
			if uint32(cell.Attr) != c.ID {
				continue
			}
			if c.Ops == nil {
				c.Ops = slices.Repeat([]change.Op{change.OpSet}, change.PartRowCount(part))
			}
			c.Ops[cell.Row] = change.OpSkip
		}
	}
}
