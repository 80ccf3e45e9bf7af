package storage

import (
	"fmt"
	"slices"

	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
)

// late is the columns of a part that was made before an attribute or a property got another type, as they are under
// today's ids. The methods of a nil late are those of a part that needs nothing.
type late struct {
	part     int
	cols     []change.Column
	good     []uint32 // rows, if some do not fit
	rejected []change.Rejection
}

// late converts what a part says of ids that are gone because their values have another type now. It returns nil where
// there is nothing of the kind, as nearly always.
func (p *Prepared) late(part int, event schema.EventID, cols []change.Column, rows int) (*late, error) {
	if len(p.schema.Conversions) == 0 {
		return nil, nil
	}
	l := &late{part: part}
	var bad []string // by row
	for i := range cols {
		c, ok := p.schema.Conversion(event, cols[i].ID)
		if !ok {
			continue
		}
		if l.cols == nil {
			l.cols, bad = append(l.cols, cols...), make([]string, rows)
		}
		for ; ok; c, ok = p.schema.Conversion(event, c.To) {
			if c.Pending {
				return nil, fmt.Errorf("the values of %d are getting another type: nothing is written meanwhile", c.From)
			}
			var err error
			if l.cols[i], err = p.lateColumn(&l.cols[i], c, bad); err != nil {
				return nil, err
			}
		}
	}
	if l.cols == nil {
		return nil, nil
	}
	l.sort(bad)
	return l, nil
}

// lateEvents is late for a Track. An urgent one was made under the shard's schema, and gets its values in both types of each conversion
// that is under way. One that does not fit the new type is null there.
func (p *Prepared) lateEvents(part int, t *change.Track) (*late, error) {
	if !t.Urgent {
		return p.late(part, t.Event, t.Props, t.Rows())
	}
	l := &late{part: part, cols: slices.Clone(t.Props)}
	for i := range t.Props {
		if c, pending := p.schema.Conversion(t.Event, t.Props[i].ID); pending {
			converted, err := p.lateColumn(&t.Props[i], c, make([]string, t.Rows()))
			if err != nil {
				return nil, err
			}
			l.cols = append(l.cols, converted)
		}
	}
	return l, nil
}

// sort parts the rows that fit from those that do not.
func (l *late) sort(bad []string) {
	for row, reason := range bad {
		if reason != "" {
			l.rejected = append(l.rejected, change.Rejection{Part: l.part, Row: row, Reason: reason})
		}
	}
	if len(l.rejected) == 0 {
		return
	}
	l.good = make([]uint32, 0, len(bad)-len(l.rejected))
	for row, reason := range bad {
		if reason == "" {
			l.good = append(l.good, uint32(row))
		}
	}
}

// lateColumn converts one column by one change of type, and says of rows that do not fit why.
func (p *Prepared) lateColumn(from *change.Column, c schema.Conversion, bad []string) (change.Column, error) {
	if p.s.caster == nil {
		return change.Column{}, fmt.Errorf("the shard does not know how to cast")
	}
	if err := from.Check(len(bad)); err != nil {
		return change.Column{}, err
	}
	c.Lossy = false // a row can be rejected
	cast := p.s.caster(p.schema, c)
	var rows change.Rows
	for i := range bad {
		rows.Begin()
		op := from.Op(i)
		if op == change.OpSkip || op == change.OpNull {
			rows.Put(c.To, c.Type, op, schema.Value{})
			continue
		}
		v, ok := cast(from.Value(i))
		switch {
		case !ok:
			bad[i] = fmt.Sprintf("a value of type %v does not fit %v, which the type is since just now", from.Type, c.Type)
		case op == change.OpAdd && !c.Type.Numeric() && c.Type.Kind != schema.KindSet, op == change.OpRemove && c.Type.Kind != schema.KindSet:
			bad[i] = fmt.Sprintf("the type is %v since just now, which nothing can be added to", c.Type)
		case v.Null() && op == change.OpSet:
			op = change.OpNull
		case v.Null():
			op = change.OpSkip
		}
		if bad[i] != "" {
			op, v = change.OpSkip, schema.Value{}
		}
		rows.Put(c.To, c.Type, op, v)
	}
	cols := rows.Columns()
	if len(cols) == 0 { // no rows
		return *change.NewColumn(c.To, c.Type), nil
	}
	return cols[0], nil
}

// fitting returns the rows of a part that fit.
func (l *late) fitting(part change.Part) change.Part {
	if l.good == nil {
		return part
	}
	return change.Pick(part, l.good)
}

// reasons returns why the other rows do not.
func (l *late) reasons() []change.Rejection {
	if l == nil {
		return nil
	}
	return l.rejected
}

// rowOf returns which of the part's rows row i of those that fit is.
func (l *late) rowOf(i int) int {
	if l == nil || l.good == nil {
		return i
	}
	return int(l.good[i])
}
