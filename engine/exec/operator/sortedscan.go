package operator

import (
	"errors"
	"math"
	"slices"

	"github.com/musterdb/muster/engine/exec/internal/bycontact"
	"github.com/musterdb/muster/engine/exec/vector"
	"github.com/musterdb/muster/engine/internal/recycle"
	"github.com/musterdb/muster/engine/internal/scan"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/query/relational"
	"github.com/musterdb/muster/storage/kernel"
	"github.com/musterdb/muster/storage/schema"
)

// sortedScan has the rows of a Scan in one range, ordered by contact. Those of a contact keep their order.
type sortedScan struct {
	e        *execution
	op       *relational.Scan
	unsorted producer
	held     *holding

	rows    int
	starts  []uint32 // by contact of the range, and one more: its first row
	columns []sortedColumn
}

// sortedForm is how a sortedColumn keeps its values. A column moves to a later form when a value does not fit, and stays there.
type sortedForm uint8

const (
	contactForm  sortedForm = iota // nothing is kept, since starts says it all
	narrowForm                     // narrow has the integers, or the codes of one dictionary
	wideForm                       // wide has the words
	indirectForm                   // unsorted has the values, and narrow their rows there
)

type sortedColumn struct {
	typ      plan.Type
	form     sortedForm
	narrow   []uint32
	wide     []int64
	unsorted *rowStore

	valid  []uint64 // empty while no value is null
	lo, hi int64    // bounds of the integers; lo is above hi while all are null
	dict   vector.Dictionary
}

var (
	errFormChanged  = errors.New("a column needs another form")
	errSortTooLarge = errors.New("the values of a range are too large to be sorted")
)

func newSortedScan(e *execution, op *relational.Scan) *sortedScan {
	s := &sortedScan{e: e, op: op, unsorted: e.scanRange(op), held: e.newHolding()}
	for i, t := range typesOf(e.refs(op.Columns)) {
		c := sortedColumn{typ: t, form: narrowForm, unsorted: e.newStore([]plan.Type{t})}
		switch {
		case plan.IsContact(op.Query.Items[i].X):
			c.form = contactForm
		case t.Kind == schema.KindTimestamp || t.Kind == schema.KindFloat || t.Kind == schema.KindBool || t.Kind == schema.KindKey:
			c.form = wideForm
		}
		s.columns = append(s.columns, c)
	}
	e.shard.atClose = append(e.shard.atClose, s.release)
	return s
}

// contactColumn returns the place of the contact, or −1. A scan without it cannot be sorted.
func (s *sortedScan) contactColumn() int {
	return slices.IndexFunc(s.columns, func(c sortedColumn) bool { return c.form == contactForm })
}

// release gives back all memory.
func (s *sortedScan) release() {
	recycle.Free(&s.starts)
	for i := range s.columns {
		c := &s.columns[i]
		recycle.Free(&c.narrow)
		recycle.Free(&c.wide)
		c.valid = nil
		c.unsorted.free()
	}
	s.held.release()
}

// sort reads the range at hand.
func (s *sortedScan) sort() error {
	contacts := s.e.shard.contacts
	counts := recycle.Dirty[uint32](kernel.Rows)
	defer recycle.Free(&counts)
	next := (*[kernel.Rows]uint32)(counts)
	own := next[contacts.first:][:contacts.len()]
	if err := resizeRecycling(s.held, &s.starts, len(own)+1); err != nil {
		return err
	}
	contacts.countRows(s.op, next)
	copy(s.starts, own)
	s.starts[len(own)] = 0
	s.rows = int(bycontact.ToStarts(s.starts))
	for {
		copy(own, s.starts)
		if err := s.scatterAll(next); !errors.Is(err, errFormChanged) {
			return err
		}
	}
}

func (s *sortedScan) scatterAll(next *[kernel.Rows]uint32) error {
	for i := range s.columns {
		if err := s.begin(&s.columns[i]); err != nil {
			return err
		}
	}
	contact := s.contactColumn()
	return s.unsorted(func(b batch) (err error) {
		for i, v := range b.columns {
			c := &s.columns[i]
			if form := c.formFor(v); form != c.form {
				c.form = form
				err = errFormChanged
			}
		}
		places := s.e.rowList(b.rows)[:b.rows]
		bycontact.Place(places, b.columns[contact].vector.U16(), next)
		for i := 0; i < len(b.columns) && err == nil; i++ {
			err = s.scatter(&s.columns[i], b.columns[i], places)
		}
		return err
	})
}

// begin empties a column, and makes room for all rows.
func (s *sortedScan) begin(c *sortedColumn) error {
	c.valid = c.valid[:0]
	c.lo, c.hi = math.MaxInt64, math.MinInt64
	c.dict = nil
	c.unsorted.reset()
	switch c.form {
	case contactForm:
		return nil
	case wideForm:
		return resizeRecycling(s.held, &c.wide, s.rows)
	}
	return resizeRecycling(s.held, &c.narrow, s.rows)
}

// formFor returns the first form that has room for the values so far, and for some more.
func (c *sortedColumn) formFor(v values) sortedForm {
	x := v.vector
	switch {
	case c.form == contactForm || x != nil && x.Kind == schema.KindNull:
		return c.form
	case c.typ.Quotient || !v.isWords(c.typ):
		return indirectForm
	case c.typ.Kind == schema.KindText:
		if !hasStableCodes(x.Dict) || c.dict != nil && c.dict != x.Dict {
			return indirectForm
		}
	case x.Lo < 0 || x.Hi > math.MaxUint32:
		return max(c.form, wideForm)
	}
	return c.form
}

func (s *sortedScan) scatter(c *sortedColumn, v values, places []uint32) error {
	e, x := s.e, v.vector
	switch {
	case c.form == contactForm:
		return nil
	case c.form == indirectForm:
		// Ranges are cut by their rows, whose texts and sets may have any size.
		if c.unsorted.bytes()*int64(len(s.columns)) > e.shard.contacts.chunk.shard.fragment.rangeBytes() {
			return errSortTooLarge
		}
		bycontact.Scatter(c.narrow, allRows[:], uint32(c.unsorted.rows), places)
		return c.unsorted.add(batch{len(places), []values{v}})
	case x.Kind == schema.KindNull:
		return s.scatterNulls(c, v, places)
	case c.form == narrowForm:
		scatterWords(&e.scratch, c.narrow, x, places)
	default:
		scatterWords(&e.scratch, c.wide, x, places)
	}
	c.dict = x.Dict
	c.lo, c.hi = min(c.lo, x.Lo), max(c.hi, x.Hi)
	return s.scatterNulls(c, v, places)
}

func scatterWords[T uint32 | int64](scratch *vector.Scratch, dst []T, v *vector.Vector, places []uint32) {
	switch v.Width() {
	case 1:
		bycontact.Scatter(dst, v.U8(), T(v.Base()), places)
	case 2:
		bycontact.Scatter(dst, v.U16(), T(v.Base()), places)
	case 4:
		bycontact.Scatter(dst, v.U32(), T(v.Base()), places)
	default:
		bycontact.Scatter(dst, scratch.Ints(v), 0, places)
	}
}

func (s *sortedScan) scatterNulls(c *sortedColumn, v values, places []uint32) error {
	nulls := s.e.nullBits(v, len(places))
	if len(c.valid) == 0 && kernel.Any(nulls) {
		if err := extend(s.held, &c.valid, kernel.Words(s.rows)); err != nil {
			return err
		}
		kernel.Fill(c.valid, s.rows)
	}
	for row := range scan.RowsOf(nulls) {
		clearBit(c.valid, int(places[row]))
	}
	return nil
}

// produce hands out the rows of a morsel. columns is room for those of a batch.
func (s *sortedScan) produce(m morsel, columns []values, next consumer) error {
	e, contacts := s.e, s.e.shard.contacts
	defer e.release(e.mark())
	start, end := int(s.starts[m.from]), int(s.starts[m.to])
	owners := vector.Buffer[uint16](&e.scratch, end-start+bycontact.RepeatSlack)
	bycontact.Repeat(owners, contacts.first+uint16(m.from), uint32(start), s.starts[m.from+1:m.to+1])
	return e.inBatches(end-start, maxBatchRows, func(from, rows int) error {
		for i := range s.columns {
			if c := &s.columns[i]; c.form == contactForm {
				columns[i] = values{vector: contacts.chunk.ids.vectorOf(&e.scratch, owners[from:from+rows])}
			} else {
				columns[i] = c.slice(e, start+from, rows)
			}
		}
		return next(batch{rows, columns})
	})
}

// slice returns so many rows from one on.
func (c *sortedColumn) slice(e *execution, from, rows int) values {
	var all *vector.Vector
	switch {
	case c.form == indirectForm:
		return e.takeStored(&c.unsorted.columns[0], c.narrow[from:from+rows])
	case c.lo == math.MaxInt64 && c.hi == math.MinInt64:
		return e.nulls(rows)
	case c.form == narrowForm:
		all = vector.OfCounts(&e.scratch, c.narrow, 0)
	default:
		all = e.scratch.OfInts(schema.KindInt, c.wide, nil, 0, 0)
	}
	if len(c.valid) > 0 {
		all.Valid = c.valid
	}
	v := e.scratch.Slice(all, from, rows)
	if c.typ.Kind == schema.KindBool {
		return e.ofWords(c.typ, v.I64(), v.Valid)
	}
	v.Kind, v.Scale = c.typ.Kind, c.typ.Scale
	v.Lo, v.Hi = c.lo, c.hi
	v.Dict = c.dict
	return values{vector: v}
}
