package storage

import (
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
	"github.com/musterdb/muster/storage/tile"
)

// Effects is what a prepared change will do to contacts. It may name rows that stay as they are. Housekeeping and changes of
// the schema name no rows. It aliases the change.
type Effects struct {
	Created, Deleted []uint32
	Written          []Written
	Appended         []tile.Appended
	Edited           []Edited

	// NewDicts says that properties of events get other dictionaries, so that what tile.View.Cells gave is void.
	NewDicts bool
	// Recoded lists the event types whose texts get other codes. Such a change does nothing else.
	Recoded []schema.EventID
}

// Written is rows that get values of attributes.
type Written struct {
	Rows  []uint32
	Attrs []schema.AttrID
	// Columns has the cells of each of Attrs. Those that are out of date are skipped.
	Columns []*change.Column
	// Messages dates the rows, unless they come from a statement or a plain file.
	Messages *change.Messages
}

// Edited is rows that lose events of a type, or whose objects of a type change.
type Edited struct {
	Rows  []uint32
	Event schema.EventID
	// Times has the time of an event for each of Rows. It is nil for objects, and empty if no event was found.
	Times []int64
}

// RecordEffects says whether Prepared.Effects will be asked of the changes to come.
func (s *Shard) RecordEffects(on bool) { s.records = on }

// Effects returns what the change will do.
func (p *Prepared) Effects() *Effects {
	e := &Effects{Appended: p.tx.Appended(), NewDicts: p.tx.ReplacesDicts(), Recoded: p.tx.Recoded()}
	for i := range p.s.created {
		e.Created = append(e.Created, p.s.created[i].row)
	}
	for _, st := range p.steps {
		switch st := st.(type) {
		case *upsertStep:
			w := Written{Rows: st.rows, Messages: st.messages}
			for i := range st.cols {
				if attr := st.cols[i].attr; attr&hiddenColumn == 0 {
					w.Attrs = append(w.Attrs, attr)
					w.Columns = append(w.Columns, st.cols[i].src)
				}
			}
			e.Written = append(e.Written, w)
		case *deleteStep:
			e.Deleted = append(e.Deleted, st.rows...)
		case removeStep:
			e.Edited = append(e.Edited, Edited{st.rows, st.event, st.timesOfRemoved()})
		case *objectsStep:
			e.Edited = append(e.Edited, Edited{Rows: st.touched, Event: st.event})
		}
	}
	return e
}
