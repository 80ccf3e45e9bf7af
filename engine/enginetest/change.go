package enginetest

import (
	"context"

	"github.com/apache/arrow/go/v17/arrow"

	"github.com/musterdb/muster/engine/enginetest/oracle"
	"github.com/musterdb/muster/engine/exec/answer"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/query/write"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
)

var _ oracle.Changer = (*Base)(nil)

// Change does UPDATE and DELETE FROM as a node does: it asks every shard and applies what that calls for.
func (b *Base) Change(stmt ast.Stmt, nowMS int64) (int, error) {
	if err := b.Flush(); err != nil {
		return 0, err
	}
	b.newest = max(b.newest, nowMS)
	switch s := stmt.(type) {
	case *ast.Update:
		return b.update(s)
	case *ast.TrackContacts:
		return b.sendEvents(s)
	case *ast.DeleteEvents:
		return b.deleteEvents(s)
	case *ast.DeleteContacts:
		return b.deleteContacts(s)
	}
	return 0, refuse(diag.Invalid, "UPDATE or DELETE FROM is expected")
}

func (b *Base) update(s *ast.Update) (int, error) {
	p, err := write.Update(s, b.schema, bind.Options{Clock: b.newest, Tables: b.tables})
	if err != nil {
		return 0, err
	}
	sets, err := oracle.Assignments(s, b.schema, b.newest)
	if err != nil {
		return 0, err
	}
	cells, _, err := b.cells(sets)
	if err != nil {
		return 0, err
	}
	r, err := b.reading(p.Rows)
	if err != nil {
		return 0, err
	}
	defer r.end()
	ids, err := r.matching(b.schema, p.Rows)
	if err != nil {
		return 0, err
	}
	part := &change.Upsert{Existing: true}
	var rows change.Rows
	for _, id := range ids {
		part.IDs.AppendString(id)
		rows.Begin()
		for _, c := range cells {
			rows.Put(uint32(c.attr.ID), c.attr.Type, c.op, c.value)
		}
	}
	part.Cols = rows.Columns()
	res, err := b.apply(&change.Change{Parts: []change.Part{part}}, b.newest)
	return int(res.Updated), err
}

// sendEvents does a send whose condition and values are about each contact alone, and whose values are no constants.
func (b *Base) sendEvents(s *ast.TrackContacts) (int, error) {
	p, err := write.Send(s, b.schema, bind.Options{Clock: b.newest, Tables: b.tables})
	if err != nil {
		return 0, err
	}
	id, _ := plan.AsConst(p.EventID)
	part := &change.Track{Event: p.Event.ID, Existing: true}
	var rows change.Rows
	add := func(rec arrow.Record) error {
		for row := range int(rec.NumRows()) {
			part.IDs.AppendString(textAt(rec.Column(0), row))
			part.Times = append(part.Times, p.Time)
			part.EventIDs = append(part.EventIDs, uint64(id.Value.I))
			rows.Begin()
			for _, prop := range p.RowProps {
				v, err := answer.ValueAt(rec.Column(prop.Item), row, prop.Prop.Type)
				if err != nil {
					return err
				}
				rows.Put(uint32(prop.Prop.ID), prop.Prop.Type, change.OpSet, v.Clone())
			}
		}
		return nil
	}
	for _, shard := range b.shards {
		if err := shard.Select(context.Background(), p.Rows, b.schema, add); err != nil {
			return 0, err
		}
	}
	part.Props = rows.Columns()
	res, err := b.apply(&change.Change{Parts: []change.Part{part}}, b.newest)
	return int(res.Events), err
}

func (b *Base) deleteContacts(s *ast.DeleteContacts) (int, error) {
	q, err := write.DeleteContacts(s, b.schema, bind.Options{Clock: b.newest, Tables: b.tables})
	if err != nil {
		return 0, err
	}
	r, err := b.reading(q)
	if err != nil {
		return 0, err
	}
	defer r.end()
	ids, err := r.matching(b.schema, q)
	if err != nil {
		return 0, err
	}
	part := &change.Delete{}
	for _, id := range ids {
		part.IDs.AppendString(id)
	}
	res, err := b.apply(&change.Change{Parts: []change.Part{part}}, b.newest)
	return int(res.Deleted), err
}

// deleteEvents applies each part while the shard that it came from is still being read through its pin.
func (b *Base) deleteEvents(s *ast.DeleteEvents) (int, error) {
	q, err := write.DeleteEvents(s, b.schema, bind.Options{Clock: b.newest, Tables: b.tables})
	if err != nil {
		return 0, err
	}
	removed := 0
	for i, shard := range b.shards {
		err := shard.MatchEvents(context.Background(), q, b.schema, func(d *change.DeleteEvents) error {
			res, err := b.applyBytes(i, Entry{b.newest, change.Encode(nil, &change.Change{Parts: []change.Part{d}})})
			removed += int(res.Removed)
			return err
		})
		if err != nil {
			return removed, err
		}
	}
	return removed, nil
}

// SetMembers adds contacts to a static segment or removes them.
func (b *Base) SetMembers(segment string, ids []string, add bool, nowMS int64) error {
	if err := b.Flush(); err != nil {
		return err
	}
	seg, ok := b.schema.Segment(segment)
	switch {
	case !ok:
		return refuse(diag.Name, "there is no segment %q", segment)
	case !seg.Static():
		return refuse(diag.Invalid, "segment %q is no list", segment)
	}
	b.newest = max(b.newest, nowMS)
	part := &change.Upsert{Existing: true}
	col := change.Column{ID: uint32(seg.Attr), Type: schema.MemberType}
	op := change.OpNull
	if add {
		op = change.OpFill
	}
	for _, id := range ids {
		part.IDs.AppendString(id)
		col.Ops, col.Ints = append(col.Ops, op), append(col.Ints, nowMS)
	}
	part.Cols = []change.Column{col}
	_, err := b.apply(&change.Change{Parts: []change.Part{part}}, b.newest)
	return err
}
