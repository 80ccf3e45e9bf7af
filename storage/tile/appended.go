package tile

import (
	"github.com/musterdb/muster/storage/column"
	"github.com/musterdb/muster/storage/schema"
)

// Appended is the events of one type that a change adds, without the duplicates that it drops. The events of one row are in
// order of arrival. It aliases the change.
type Appended struct {
	info   *typeInfo
	batch  *Batch
	values []values
	kept   []uint32 // places in batch
}

// Record has the change note what it appends.
func (tx *Tx) Record() { tx.records = true }

// Appended returns what the change has appended since Record.
func (tx *Tx) Appended() []Appended { return tx.appended }

// Event returns the type of the events.
func (a *Appended) Event() schema.EventID { return a.info.id }

// Len returns the number of events.
func (a *Appended) Len() int { return len(a.kept) }

// Row returns the row of the contact of event i.
func (a *Appended) Row(i int) uint32 { return a.batch.Rows[a.kept[i]] }

// Time returns the time of event i, ms.
func (a *Appended) Time(i int) int64 { return a.batch.Times[a.kept[i]] }

// Lineage is where an appended event comes from.
type Lineage struct {
	Corrects bool   // it takes the place of a stored event
	Origin   []byte // see schema.PropOrigin
}

// Lineage returns that of event i.
func (a *Appended) Lineage(i int) Lineage {
	if a.batch.Lineage == nil {
		return Lineage{}
	}
	return a.batch.Lineage[a.kept[i]]
}

// Cell returns the time, the id or a property of event i as column.Cell has it; false if it is null.
func (a *Appended) Cell(prop schema.PropID, i int) (int64, bool) {
	at := int(a.kept[i])
	switch {
	case prop == schema.PropTime:
		return a.batch.Times[at], true
	case prop == schema.PropEventID && a.batch.IDs != nil:
		return int64(a.batch.IDs[at]), a.batch.IDs[at] != 0
	}
	for k := range a.values {
		if v := &a.values[k]; a.info.props[v.slot].id == prop {
			return v.v[at], v.set(at)
		}
	}
	return 0, false
}

// Cells returns what turns the cells of a property into values. It is valid until the schema changes, or a change
// replaces dictionaries (Tx.ReplacesDicts).
func (v *View) Cells(event schema.EventID, prop schema.PropID) column.Cells {
	if p, ok := schema.PseudoProp(prop); ok {
		return column.Cells{Type: p.Type}
	}
	if t := v.find(event); t != nil {
		if slot, ok := t.info.slot(prop); ok {
			p := &t.info.props[slot]
			return column.Cells{Type: p.typ, Texts: p.texts, Sets: p.sets}
		}
	}
	return column.Cells{}
}
