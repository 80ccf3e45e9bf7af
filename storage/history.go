package storage

import (
	"bytes"
	"math"
	"slices"

	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/column"
	"github.com/musterdb/muster/storage/schema"
)

// The events of attributes' histories (schema.Attribute.History) are a part of the change that causes them, so no reader and no observer
// sees a value without its event. They are therefore found before the commit, from the stored cells and the prepared columns. A change
// gives a contact at most one event for each attribute: from the value before it to the value after it.

// historyStep marks the contacts that have got events; the events are the transaction's.
type historyStep struct{ trackStep }

func (st *historyStep) commit(s *Shard, _ *change.Result) {
	s.touchEvents(st.batch.Event, st.batch.Rows)
}

// assignments is what a change stores in one attribute. No row occurs twice, and no operation is OpAdd or OpRemove.
type assignments struct {
	history schema.EventID
	rows    []uint32
	values  *change.Column
}

// recordHistories is the last step of preparing a change that writes an attribute with a history.
func (p *Prepared) recordHistories() error {
	var upserts []*upsertStep
	for _, st := range p.steps {
		if st, ok := st.(*upsertStep); ok {
			upserts = append(upserts, st)
		}
	}
	for _, a := range p.s.assignmentsOf(upserts) {
		if err := p.recordHistory(a, upserts); err != nil {
			return err
		}
	}
	return nil
}

func (p *Prepared) recordHistory(a assignments, upserts []*upsertStep) error {
	history, exists := p.schema.EventByID(a.history)
	if !exists { // a later part has dropped it
		return nil
	}
	stored := p.s.AttrChunks(schema.AttrID(a.values.ID))
	var changed []int
	hadValues := false
	for i, row := range a.rows {
		if c, place := p.s.livingCell(stored, row); changes(a.values, i, c, place) {
			if changed == nil {
				changed = make([]int, 0, len(a.rows)-i)
			}
			changed = append(changed, i)
			hadValues = hadValues || c != nil
		}
	}
	if changed == nil {
		return nil
	}
	st := &historyStep{}
	st.batch.Event = history.ID
	st.batch.Rows = gathered(a.rows, changed)
	st.batch.Times = slices.Repeat([]int64{upserts[0].stamp}, len(changed))
	st.batch.Props = []change.Column{newValues(history.Props[1], a.values, changed)}
	if hadValues {
		st.batch.Props = append(st.batch.Props, p.s.oldValues(history.Props[0], stored, st.batch.Rows))
	}
	events := &change.Track{Event: history.ID, Times: st.batch.Times}
	if p.s.serialSeeds != nil {
		if _, fires := p.s.serialSeeds(history.ID); fires {
			events.IDs = p.s.idsOfWritten(st.batch.Rows, upserts)
		}
	}
	if err := p.setSerials(&st.trackStep, events); err != nil {
		return err
	}
	p.steps = append(p.steps, st)
	_, err := p.tx.Append(&st.batch)
	return err
}

// livingCell is View.Cell, which is null for a contact that has yet to be created.
func (s *Shard) livingCell(stored []column.AttrChunk, row uint32) (c *column.Chunk, place int) {
	if !s.Alive(row) {
		return nil, 0
	}
	return column.CellAt(stored, row)
}

// changes says whether element i of a column gives a cell another value. The cell is null if c is nil.
func changes(values *change.Column, i int, c *column.Chunk, place int) bool {
	switch op := values.Op(i); {
	case op == change.OpNull:
		return c != nil
	case c == nil:
		return op.Sets()
	case op != change.OpSet:
		return false
	}
	switch values.Type.Kind {
	case schema.KindText:
		var buffer column.TextBuffer
		return !bytes.Equal(c.TextIn(&buffer, place), values.Text(i))
	case schema.KindFloat:
		return c.Float(place) != values.Floats[i]
	case schema.KindSet:
		return !slices.Equal(c.Value(place).Set, values.Value(i).Set)
	}
	return c.Int(place) != values.Ints[i]
}

func gathered[T any](all []T, places []int) []T {
	if all == nil {
		return nil
	}
	some := make([]T, len(places))
	for k, i := range places {
		some[k] = all[i]
	}
	return some
}

// oldValues returns the stored values of some rows, as a column of a property.
func (s *Shard) oldValues(prop schema.Property, stored []column.AttrChunk, rows []uint32) change.Column {
	out := change.NewColumn(uint32(prop.ID), prop.Type)
	out.Reserve(len(rows))
	var buffer column.TextBuffer
	for _, row := range rows {
		switch c, place := s.livingCell(stored, row); {
		case c == nil:
			out.AppendValue(schema.Value{})
		case prop.Type.Kind == schema.KindText:
			out.Ops = append(out.Ops, change.OpSet)
			out.Texts.Append(c.TextIn(&buffer, place))
		case isWhole(prop.Type):
			out.Ops = append(out.Ops, change.OpSet)
			out.Ints = append(out.Ints, c.Int(place))
		default:
			out.AppendValue(c.Value(place))
		}
	}
	if !slices.Contains(out.Ops, change.OpNull) {
		out.Ops = nil
	}
	return *out
}

// newValues returns some elements of a column, as a column of a property.
func newValues(prop schema.Property, values *change.Column, places []int) change.Column {
	out := change.NewColumn(uint32(prop.ID), prop.Type)
	if prop.Type.Kind == schema.KindSet {
		for _, i := range places {
			if values.Op(i).Sets() {
				out.AppendValue(values.Value(i))
			} else {
				out.AppendValue(schema.Value{})
			}
		}
		return *out
	}
	out.Ops = gathered(values.Ops, places)
	for k, op := range out.Ops {
		if op == change.OpFill {
			out.Ops[k] = change.OpSet
		}
	}
	switch prop.Type.Kind {
	case schema.KindFloat:
		out.Floats = gathered(values.Floats, places)
	case schema.KindText:
		// The texts are copied, so that none of an unchanged row gets into the property's dictionary.
		out.Texts.Off = make([]uint32, 1, len(places)+1)
		for _, i := range places {
			if values.Op(i).Sets() {
				out.Texts.Append(values.Text(i))
			} else {
				out.Texts.Append(nil)
			}
		}
	default:
		out.Ints = gathered(values.Ints, places)
	}
	return *out
}

// idsOfWritten returns the ids of some rows that a change writes, from which their events get serials.
func (s *Shard) idsOfWritten(rows []uint32, upserts []*upsertStep) (ids change.Strings) {
	ofNew := map[uint32][]byte{}
	for _, st := range upserts {
		for i, row := range st.rows {
			if !s.Alive(row) && st.ids != nil && st.ids.Len() == len(st.rows) {
				ofNew[row] = st.ids.At(i)
			}
		}
	}
	for _, row := range rows {
		if s.Alive(row) {
			ids.Append(s.ID(row))
		} else {
			ids.Append(ofNew[row])
		}
	}
	return ids
}

// assignmentsOf returns what some steps store in the attributes that have a history.
func (s *Shard) assignmentsOf(upserts []*upsertStep) (all []assignments) {
	only := upserts[0]
	if len(upserts) > 1 || hasRepeats(only.rows) {
		return s.foldedAssignments(upserts)
	}
	for _, u := range only.cols {
		values, ok := u.src, true
		if !u.members && (slices.Contains(u.src.Ops, change.OpAdd) || slices.Contains(u.src.Ops, change.OpRemove)) {
			values, ok = s.wholeSums(u.src, only.rows)
		}
		if !ok {
			return s.foldedAssignments(upserts)
		}
		if u.history != 0 {
			all = append(all, assignments{u.history, only.rows, values})
		}
	}
	return all
}

// isWhole says whether a change has the values of a type in Column.Ints.
func isWhole(t schema.Type) bool {
	return t.Kind != schema.KindFloat && t.Kind != schema.KindText && t.Kind != schema.KindSet
}

// wholeSums returns a column that sets what another one adds up to in different rows. ok is false unless all are whole numbers that fit.
func (s *Shard) wholeSums(terms *change.Column, rows []uint32) (_ *change.Column, ok bool) {
	if !isWhole(terms.Type) {
		return nil, false
	}
	sums := &change.Column{ID: terms.ID, Type: terms.Type, Ops: slices.Clone(terms.Ops), Ints: slices.Clone(terms.Ints)}
	stored := s.AttrChunks(schema.AttrID(terms.ID))
	for i, row := range rows {
		if sums.Ops[i] != change.OpAdd {
			continue
		}
		sums.Ops[i] = change.OpSet
		if c, place := s.livingCell(stored, row); c != nil {
			was := c.Int(place)
			if overflows(was, sums.Ints[i]) {
				return nil, false
			}
			sums.Ints[i] += was
		}
	}
	return sums, true
}

func hasRepeats(rows []uint32) bool {
	if !slices.IsSorted(rows) {
		rows = slices.Clone(rows)
		slices.Sort(rows)
	}
	for i := 1; i < len(rows); i++ {
		if rows[i] == rows[i-1] {
			return true
		}
	}
	return false
}

// draftColumn is the values that the rows so far have given an attribute.
type draftColumn struct {
	of     *upsertColumn // the first that writes it
	stored []column.AttrChunk
	rows   []uint32 // in the order of their first writes
	values []schema.Value
	places map[uint32]int // by row
}

// foldedAssignments is assignmentsOf for any steps. It plays their rows in order, as their commits will.
func (s *Shard) foldedAssignments(upserts []*upsertStep) (all []assignments) {
	// A sum that does not fit has its whole row rejected, so attributes with sums are followed even if they have no history.
	var drafts []*draftColumn
	byAttr := map[schema.AttrID]*draftColumn{}
	for _, st := range upserts {
		for k := range st.cols {
			if u := &st.cols[k]; byAttr[u.attr] == nil && (u.history != 0 || !u.members && slices.Contains(u.src.Ops, change.OpAdd)) {
				byAttr[u.attr] = &draftColumn{of: u, stored: s.AttrChunks(u.attr), places: make(map[uint32]int, len(st.rows))}
				byAttr[u.attr].values = make([]schema.Value, 0, len(st.rows))
				drafts = append(drafts, byAttr[u.attr])
			}
		}
	}
	for _, st := range upserts {
		s.play(st, byAttr)
	}
	for _, d := range drafts {
		if d.of.history == 0 {
			continue
		}
		values := change.NewColumn(uint32(d.of.attr), d.of.src.Type)
		values.Reserve(len(d.values))
		for _, v := range d.values {
			values.AppendValue(v)
		}
		all = append(all, assignments{d.of.history, d.rows, values})
	}
	return all
}

// play applies the rows of a step to the attributes that have drafts.
func (s *Shard) play(st *upsertStep, byAttr map[schema.AttrID]*draftColumn) {
	var drafts []*draftColumn
	var columns []*change.Column
	for _, u := range st.cols {
		if d := byAttr[u.attr]; d != nil {
			drafts = append(drafts, d)
			columns = append(columns, u.src)
		}
	}
	next := make([]schema.Value, len(drafts))
	for i, row := range st.rows {
		fits := true
		for k := 0; k < len(drafts) && fits; k++ {
			next[k], fits = applied(s.draftValue(drafts[k], row), columns[k], i)
		}
		for k := 0; k < len(drafts) && fits; k++ {
			drafts[k].put(row, next[k])
		}
	}
}

func (s *Shard) draftValue(d *draftColumn, row uint32) schema.Value {
	if place, isWritten := d.places[row]; isWritten {
		return d.values[place]
	}
	if c, place := s.livingCell(d.stored, row); c != nil {
		return c.Value(place)
	}
	return schema.Value{}
}

func (d *draftColumn) put(row uint32, v schema.Value) {
	if place, isWritten := d.places[row]; isWritten {
		d.values[place] = v
		return
	}
	d.places[row] = len(d.rows)
	d.rows = append(d.rows, row)
	d.values = append(d.values, v)
}

// applied is writer.apply and writer.misfit for a value that is not stored.
func applied(v schema.Value, c *change.Column, i int) (_ schema.Value, fits bool) {
	switch op := c.Op(i); {
	case op == change.OpNull:
		return schema.Value{}, true
	case op == change.OpSet, op == change.OpFill && v.Null():
		return c.Value(i), true
	case op == change.OpRemove:
		removed := c.Value(i).Set
		v.Set = slices.DeleteFunc(slices.Clone(v.Set), func(text string) bool {
			_, found := slices.BinarySearch(removed, text)
			return found
		})
		return v, true
	case op != change.OpAdd:
		return v, true
	}
	sum := c.Value(i)
	switch sum.Kind {
	case schema.KindSet:
		sum.Set = append(sum.Set, v.Set...)
		slices.Sort(sum.Set)
		sum.Set = slices.Compact(sum.Set)
		return sum, len(sum.Set) <= schema.MaxSetValues
	case schema.KindFloat:
		sum.F += v.F
		return sum, v.Null() || !math.IsInf(sum.F, 0) && !math.IsNaN(sum.F)
	}
	fits = !overflows(v.I, sum.I)
	sum.I += v.I
	return sum, fits
}
