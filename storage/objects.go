package storage

import (
	"fmt"
	"slices"

	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
	"github.com/musterdb/muster/storage/tile"
)

// objectsStep creates the contacts that objects bring along and says what became of these, which are the
// transaction's.
type objectsStep struct {
	*targets // nil for a Delete
	event    schema.EventID
	touched  []uint32 // rows whose objects change
	stamp    int64
	done     tile.ObjectCounts
	rejected []change.Rejection
}

func (p *Prepared) objects(part int, c *change.Objects) error {
	ev, ok := p.schema.EventByID(c.Event)
	if !ok && (c.Event == 0 || c.Event >= p.schema.NextEvent) || ok && !ev.Object {
		return fmt.Errorf("the base has no type %d of objects", c.Event)
	}
	if c.Delete {
		return p.deleteObjects(c, ok)
	}
	late, err := p.late(part, c.Event, c.Props, c.Rows())
	if err != nil {
		return err
	}
	if late != nil {
		all := *c
		all.Props = late.cols
		c = late.fitting(&all).(*change.Objects)
	}
	rowOf := late.rowOf
	orphans := 0
	if c.If == change.MustExist {
		kept := p.ofExistingContacts(c)
		orphans = c.Rows() - len(kept)
		rowOf = func(i int) int { return late.rowOf(int(kept[i])) }
		c = change.Pick(c, kept).(*change.Objects)
	}
	t, err := p.targets(&c.IDs)
	if err != nil {
		return err
	}
	st := &objectsStep{targets: t, event: c.Event, touched: t.rows, stamp: c.Stamp}
	p.steps = append(p.steps, st)
	if !ok { // as if it had come before the drop: the contacts stay, the objects vanish
		st.done.Stored = c.Rows()
		return nil
	}
	st.done, err = p.tx.PutObjects(&tile.Objects{Event: c.Event, Rows: spread(t.rows, c.Codes), IDs: &c.Objects, Props: p.keptProps(ev, c.Props), If: c.If})
	st.done.Missing += orphans
	st.rejected = late.reasons()
	for _, i := range st.done.Rejected {
		st.rejected = append(st.rejected, change.Rejection{Part: part, Row: rowOf(i),
			Reason: fmt.Sprintf("the contact has %d objects of the type %q already, the most that one may have", schema.MaxObjects, ev.Name)})
	}
	for _, i := range st.done.Misfits {
		st.rejected = append(st.rejected, change.Rejection{Part: part, Row: rowOf(i), Reason: fmt.Sprintf("a sum or a set does not fit its property of %q", ev.Name)})
	}
	return err
}

// ofExistingContacts returns the rows of a part whose contacts exist.
func (p *Prepared) ofExistingContacts(c *change.Objects) (rows []uint32) {
	for row, id := range change.Contacts(c) {
		k := keyOf(id)
		if _, exists := p.resolve(&k); exists {
			rows = append(rows, uint32(row))
		}
	}
	return rows
}

// spread returns the row of each element.
func spread(rows, codes []uint32) []uint32 {
	if codes == nil {
		return rows
	}
	out := make([]uint32, len(codes))
	for i, k := range codes {
		out[i] = rows[k]
	}
	return out
}

// deleteObjects removes objects; there says whether the type has not been dropped since.
func (p *Prepared) deleteObjects(c *change.Objects, there bool) error {
	if len(c.Props) > 0 {
		return fmt.Errorf("objects to remove have %d properties", len(c.Props))
	}
	st := &objectsStep{}
	p.steps = append(p.steps, st)
	rows, known := p.rowsOf(&c.IDs)
	of := tile.Objects{Event: c.Event, Delete: true, IDs: &change.Strings{}}
	for i := range c.Rows() {
		at := i
		if c.Codes != nil {
			at = int(c.Codes[i])
		}
		if known[at] && there {
			of.Rows = append(of.Rows, rows[at])
			of.IDs.Append(c.Objects.At(i))
		}
	}
	if !there {
		st.done.Missing = c.Rows()
		return nil
	}
	st.event, st.touched = c.Event, of.Rows
	done, err := p.tx.PutObjects(&of)
	st.done = done
	st.done.Missing += c.Rows() - len(of.Rows)
	return err
}

func (st *objectsStep) commit(s *Shard, r *change.Result) {
	if st.targets != nil {
		s.createAll(st.targets, st.stamp, nil)
		r.Created += uint64(len(st.created))
	}
	s.touchEvents(st.event, st.touched)
	r.Objects += uint64(st.done.Stored)
	r.Removed += uint64(st.done.Removed)
	r.Missing += uint64(st.done.Missing)
	r.Skipped += uint64(st.done.Skipped)
	r.Rejected = slices.Concat(r.Rejected, st.rejected)
}
