package source

import (
	"cmp"
	"context"
	"slices"

	"github.com/musterdb/muster/cluster/intake/finder"
	"github.com/musterdb/muster/cluster/marketing/consent"
	"github.com/musterdb/muster/engine/ingest"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
)

// A mapped record is parked whole, but its opt-out must not wait for an operator. So the values that can say no are evaluated one by one,
// whatever is wrong with the others. Presets and tracking need none of this: the former report their refusals first, and the latter stores
// every value that fits, except an opt-in.

// refuser is a rejected row with its person.
type refuser struct {
	row
	id      string // of its contact; empty if it names none, or several
	address string // its value of BY, then
}

// noteRefusers sets m.refusers. whose has the outcome of the contact's expression for each rejected row.
func (m *mapping) noteRefusers(whose []outcome) {
	if m.block.Resending != nil && !m.block.Resending.isAutomatic { // their opt-outs were recorded when they were parked
		return
	}
	for i, r := range m.rejected {
		who := refuser{row: r.row, id: cmp.Or(whose[i].text, r.contact)}
		// A contact that is computed from missing keys may be the same for all such rows.
		if whose[i].several || !ValidID(who.id) || whose[i].missingKey && !isFallback(m.spec.contact()) {
			who.id, who.address = "", finder.Folded(whose[i].lookupValue)
		}
		m.refusers = append(m.refusers, who)
	}
	slices.SortStableFunc(m.refusers, func(a, b refuser) int { return a.record - b.record })
}

// keepOptOuts records the opt-outs of the rejected rows. It comes after the write, which may create their contacts.
func (m *mapping) keepOptOuts(ctx context.Context) error {
	rows := make([]row, len(m.refusers))
	for i, who := range m.refusers {
		rows[i] = who.row
	}
	ev, isEvent := m.sch.Event(m.src.Target)
	switch {
	case len(rows) == 0:
		return nil
	case m.src.Target == bind.ContactsTable:
		return m.keepOptOutsInAttributes(ctx, rows)
	case isEvent && !ev.Object:
		return cmp.Or(m.keepOptOutsInEvents(ctx, ev, rows), m.keepComputedOptOuts(ctx, ev, rows))
	case isEvent:
		return m.keepComputedOptOuts(ctx, ev, rows)
	}
	return nil
}

// keepComputedOptOuts is for events or objects from which a consent is computed.
func (m *mapping) keepComputedOptOuts(ctx context.Context, typ *schema.EventType, rows []row) error {
	record := consent.Of(m.node, m.sch)
	props, canOptOut, err := record.ConsentProperties(typ)
	if err != nil || !canOptOut {
		return err
	}
	props = slices.DeleteFunc(props, func(p schema.Property) bool { return !m.spec.maps(p.Name) || typ.Object && p.Name == schema.ObjectID })
	cells := make([][]outcome, len(props))
	for k, p := range props {
		cells[k], err = m.evaluate(ctx, m.spec.asProperty(typ, p.Name), rows)
		if err != nil {
			return err
		}
	}
	var keys []outcome
	var times []int64
	if typ.Object {
		keys, err = m.evaluate(ctx, m.spec.asProperty(typ, ""), rows)
	} else {
		times, err = m.timesOf(ctx, rows)
	}
	if err != nil {
		return err
	}
	var contacts, objects change.Strings
	var values change.Rows
	var madeAt []int64
	for i, who := range m.refusers {
		switch {
		case who.id == "" && (typ.Object || who.address == ""), typ.Object && keys[i].object == "":
			continue
		case typ.Object:
			objects.AppendString(keys[i].object)
			madeAt = append(madeAt, cmp.Or(who.time, Untimed))
		default:
			madeAt = append(madeAt, cmp.Or(times[i], m.block.Clock))
		}
		contacts.AppendString(cmp.Or(who.id, ingest.Nobody+who.address))
		values.Begin()
		for k, p := range props {
			if cell := cells[k][i]; cell.reason == "" && cell.value.Type() == p.Type {
				values.Put(uint32(p.ID), p.Type, change.OpSet, cell.value)
			}
		}
	}
	var part change.Part = &change.Track{Event: typ.ID, IDs: contacts, Times: madeAt, Props: values.Columns()}
	if typ.Object {
		part = &change.Objects{Event: typ.ID, IDs: contacts, Objects: objects, Props: change.Columns(part)}
		attachMessageInfo(m.src, part, change.Messages{Times: madeAt})
	}
	_, err = record.StoreComputedOptOuts(ctx, part)
	return err
}

// maps says whether the mapping can give a column a value.
func (s *Spec) maps(name string) bool { return takesAll(s.stmt) || assigns(s.stmt, name) }

func (m *mapping) keepOptOutsInAttributes(ctx context.Context, rows []row) error {
	record := consent.Of(m.node, m.sch)
	attrs, err := record.OptOutAttributes()
	if err != nil || len(attrs) == 0 {
		return err
	}
	values := make([][]outcome, len(attrs))
	for k, a := range attrs {
		if m.spec.maps(a.Name) {
			values[k], err = m.evaluate(ctx, asAttribute(a.Name, m.spec.assigned(a.Name)), rows)
		}
		if err != nil {
			return err
		}
	}
	latest := m.latestWrites()
	var unstored upsertBuilder
	var times []int64
	for i, who := range m.refusers {
		unstored.begin(cmp.Or(who.id, ingest.Nobody))
		times = append(times, cmp.Or(who.time, Untimed))
		for k, a := range attrs {
			other, isWritten := latest[contactAttr{who.id, a.ID}]
			switch {
			case a.Name == m.src.FindsBy && a.Type == textType && who.address != "":
				unstored.set(a.ID, textValue(who.address))
			case isWritten && other.record > who.record && other.time >= who.time: // a later record of the block has decided
			case values[k] != nil && values[k][i].reason == "" && !values[k][i].value.Null() && values[k][i].value.Type() == a.Type:
				unstored.set(a.ID, values[k][i].value)
			}
		}
	}
	part := &change.Upsert{IDs: unstored.ids, Cols: unstored.rows.Columns()}
	attachMessageInfo(m.src, part, change.Messages{Times: times})
	_, err = record.StoreOptOuts(ctx, part)
	return err
}

type contactAttr struct {
	contact string
	attr    schema.AttrID
}

// latestWrites returns the last row of the mapped parts that writes each attribute of each contact.
func (m *mapping) latestWrites() map[contactAttr]row {
	latest := map[contactAttr]row{}
	for _, p := range m.parts {
		contacts := p.Part.(*change.Upsert)
		for k := range contacts.Cols {
			for i, r := range p.rows {
				if c := &contacts.Cols[k]; c.Op(i) != change.OpSkip {
					latest[contactAttr{string(contacts.IDs.At(i)), schema.AttrID(c.ID)}] = r
				}
			}
		}
	}
	return latest
}

func (m *mapping) keepOptOutsInEvents(ctx context.Context, ev *schema.EventType, rows []row) error {
	record := consent.Of(m.node, m.sch)
	names, canOptOut := record.OptOutProperties(ev)
	if !canOptOut {
		return nil
	}
	texts := map[string][]outcome{}
	for _, name := range slices.DeleteFunc(names, func(name string) bool { return !m.spec.maps(name) }) {
		text := &ast.Call{Fn: ast.Ident{Name: "concat"}, Args: []ast.Expr{m.spec.assigned(name), textLiteral("")}}
		outcomes, err := m.evaluate(ctx, asText(text), rows)
		if err != nil {
			return err
		}
		texts[name] = outcomes
	}
	times, err := m.timesOf(ctx, rows)
	if err != nil {
		return err
	}
	var reports []consent.Report
	for i, who := range m.refusers {
		if who.id == "" && !finder.IsAddress(who.address) {
			continue
		}
		reports = append(reports, record.OptOutsOfEvent(ev, who.id, who.address, cmp.Or(times[i], m.block.Clock), func(name string) string {
			if texts[name] == nil {
				return ""
			}
			return texts[name][i].text
		})...)
	}
	_, err = record.Store(ctx, reports)
	return err
}

// skipOptInsOfParked keeps a tracking message from giving a consent while it is parked. An event without its answer would hide the one
// before it, so it is left out whole.
func (p *rowPlanner) skipOptInsOfParked(parts []change.Part) (kept []change.Part, _ error) {
	if len(p.reasons) == 0 {
		return parts, nil
	}
	record := consent.Of(p.node, p.sch)
	var rowsOfKept [][]*Row
	for i, part := range parts {
		rows := p.rowsOfParts[i]
		isParked := func(row int) bool { return p.reasons[p.rowsOfParts[i][row].Message] != "" }
		switch all := part.(type) {
		case *change.Upsert:
			if err := record.SkipOptIns(all, isParked); err != nil {
				return nil, err
			}
		case *change.Track:
			isYes, err := record.AnswersYes(all)
			if err != nil {
				return nil, err
			}
			rows = nil
			part = change.Filter(all, func(row int) bool {
				stays := !isParked(row) || !isYes(row)
				if stays {
					rows = append(rows, p.rowsOfParts[i][row])
				}
				return stays
			})
		}
		if part != nil {
			kept = append(kept, part)
			rowsOfKept = append(rowsOfKept, rows)
		}
	}
	p.rowsOfParts = rowsOfKept
	return kept, nil
}
