package operator

import (
	"cmp"
	"math"
	"math/bits"
	"slices"

	"github.com/musterdb/muster/engine/exec/aggregate"
	"github.com/musterdb/muster/engine/exec/vector"
	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/engine/scalar/exact"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/kernel"
	"github.com/musterdb/muster/storage/schema"
)

// rowStore keeps rows, which are numbered from 0, column by column.
type rowStore struct {
	e       *execution
	rows    int
	columns []storedColumn
	held    *holding // of the arrays of words
	taken   []values
	travels bool // as a broadcast, which has no place for denominators
}

// storedColumn has a word for each row, as a vector of its type does, until a value comes that has none. From then on all its values are
// encoded by aggregate.AppendValue, and the word of a row is where its value begins. Quotients are boxed from the start, but most
// are not encoded (store_quotient.go).
type storedColumn struct {
	typ     plan.Type
	words   []int64  // of a null: −1 in a column of texts, else 0
	nulls   []uint64 // a bit for each row that is null; it is empty while there is none
	texts   textCoder
	encoded []byte
	isBoxed bool
	dens    []int64 // of quotients: the denominator under each word, or 0 if the row is encoded. Empty if all are
}

func (e *execution) newStore(types []plan.Type) *rowStore {
	s := e.newBorrowingStore(types)
	for i := range s.columns {
		recycleAtClose(e, &s.columns[i].words)
	}
	return s
}

// newBorrowingStore returns a store for the arrays of another, which must not be recycled. No rows may be added to it.
func (e *execution) newBorrowingStore(types []plan.Type) *rowStore {
	s := &rowStore{e: e, held: e.newHolding(), columns: make([]storedColumn, len(types))}
	for i, t := range types {
		s.columns[i] = storedColumn{typ: t, texts: textCoder{held: e.newHolding()}}
	}
	return s
}

// reset forgets all rows.
func (s *rowStore) reset() { s.empty(s.held.isWorthKeeping()) }

// free is reset that keeps no memory.
func (s *rowStore) free() { s.empty(false) }

func (s *rowStore) empty(keeps bool) {
	for i := range s.columns {
		c := &s.columns[i]
		c.texts.reset()
		empty := storedColumn{typ: c.typ, texts: c.texts}
		if keeps {
			empty.words = c.words[:0]
			empty.nulls = c.nulls[:0]
			empty.dens = c.dens[:0]
			empty.encoded = c.encoded[:0]
		}
		*c = empty
	}
	if !keeps {
		s.held.release()
	}
	s.rows = 0
}

// add keeps the rows of a batch, as far as the store has columns.
func (s *rowStore) add(b batch) error {
	defer s.e.release(s.e.mark())
	if s.rows+b.rows > math.MaxInt32 {
		return TooLarge("2,147,483,647 rows")
	}
	for i := range s.columns {
		if err := s.addColumn(&s.columns[i], b.columns[i], b.rows); err != nil {
			return err
		}
	}
	s.rows += b.rows
	return nil
}

func (s *rowStore) addColumn(c *storedColumn, v values, rows int) error {
	if err := cmp.Or(makeRoomRecycling(s.held, &c.words, rows), s.addNulls(c, v, rows)); err != nil {
		return err
	}
	if c.typ.IsFraction() {
		return s.addQuotients(c, v, rows)
	}
	if v.boxed != nil && c.typ.Kind == schema.KindText {
		v = s.e.ofBoxedTexts(v.boxed)
	}
	if c.isBoxed || c.typ.Quotient || !v.isWords(c.typ) {
		for row := range rows {
			if err := s.addValue(c, s.e.valueAt(v, row)); err != nil {
				return err
			}
		}
		return nil
	}
	c.words = c.words[:s.rows+rows]
	added := c.words[s.rows:]
	v.vector.ReadInts(added)
	setNulls(added, v.vector.Valid, c.nullWord())
	if c.typ.Kind != schema.KindText {
		return nil
	}
	asTheyAre, err := c.texts.takesCodesOf(v.vector.Dict)
	if asTheyAre || err != nil {
		return err
	}
	if c.texts.interned == nil {
		if err := c.texts.ownCodes(s.e, c.words[:s.rows]); err != nil {
			return err
		}
	}
	return c.texts.translate(s.e, v.vector.Dict, added, true)
}

// ownTexts copies the texts of the dictionaries whose codes the rows have, so that the store may outlast these.
func (s *rowStore) ownTexts() (err error) {
	for i := 0; i < len(s.columns) && err == nil; i++ {
		if c := &s.columns[i]; c.texts.borrowed != nil && !c.isBoxed {
			err = c.texts.ownCodes(s.e, c.words)
		}
	}
	return err
}

func (c *storedColumn) nullWord() int64 {
	if c.typ.Kind == schema.KindText {
		return -1
	}
	return 0
}

// setNulls gives the rows that are not valid a word.
func setNulls(words []int64, valid []uint64, null int64) {
	for first := 0; first < len(words) && valid != nil; first += 64 {
		for nulls := ^valid[first>>6]; nulls != 0; nulls &= nulls - 1 {
			if row := first + bits.TrailingZeros64(nulls); row < len(words) {
				words[row] = null
			}
		}
	}
}

func (s *rowStore) addNulls(c *storedColumn, v values, rows int) error {
	nulls := s.e.nullBits(v, rows)
	if !kernel.Any(nulls) && len(c.nulls) == 0 {
		return nil
	}
	if err := extend(s.held, &c.nulls, kernel.Words(s.rows+rows)+1); err != nil {
		return err
	}
	first, shift := s.rows>>6, s.rows&63
	for w, word := range nulls {
		c.nulls[first+w] |= word << shift
		c.nulls[first+w+1] |= word >> (64 - shift)
	}
	return nil
}

// addValue appends one value, for whose word there is room.
func (s *rowStore) addValue(c *storedColumn, v scalar.Value) error {
	if v.Null() {
		c.words = append(c.words, c.nullWord())
		return nil
	}
	if !c.isBoxed {
		word, fits := wordOf(&v, c.typ)
		if fits && !c.typ.Quotient && v.Kind != schema.KindText {
			c.words = append(c.words, word)
			return nil
		}
		if err := s.box(c); err != nil {
			return err
		}
	}
	c.words = append(c.words, int64(len(c.encoded)))
	return s.encode(c, v)
}

// box encodes the values that a column has as words.
func (s *rowStore) box(c *storedColumn) error {
	for row := range c.words {
		if c.isNull(uint32(row)) {
			continue
		}
		v := s.e.storedValue(c, uint32(row))
		c.words[row] = int64(len(c.encoded))
		if err := s.encode(c, v); err != nil {
			return err
		}
	}
	c.isBoxed = true
	return nil
}

func (s *rowStore) encode(c *storedColumn, v scalar.Value) error {
	s.e.key = aggregate.AppendLossless(s.e.key[:0], v, c.typ)
	if err := makeRoom(s.held, &c.encoded, len(s.e.key)); err != nil {
		return err
	}
	c.encoded = append(c.encoded, s.e.key...)
	return nil
}

func (c *storedColumn) isNull(row uint32) bool { return len(c.nulls) > 0 && hasBit(c.nulls, row) }

// isOrdered says whether the words of a column are in the order of its values.
func (c *storedColumn) isOrdered() bool { return !c.isBoxed && hasOrderedWords(c.typ) }

// isComparable says whether the values of a column can be compared without being decoded into boxes.
func (c *storedColumn) isComparable() bool {
	return c.isOrdered() || !c.isBoxed && (c.typ.Kind == schema.KindText || c.typ.Kind == schema.KindFloat)
}

// float returns a row of a column of FLOATs that is not boxed.
func (c *storedColumn) float(row uint32) float64 { return math.Float64frombits(uint64(c.words[row])) }

// hasModerateFloats says whether a column has only FLOATs that exact.Moments takes.
func (c *storedColumn) hasModerateFloats() bool {
	isExtreme := func(word int64) bool { return !exact.HasExactSquare(math.Float64frombits(uint64(word))) }
	return !c.isBoxed && c.typ.Kind == schema.KindFloat && !slices.ContainsFunc(c.words, isExtreme)
}

func hasOrderedWords(t plan.Type) bool {
	switch t.Kind {
	case schema.KindBool, schema.KindInt, schema.KindDecimal, schema.KindDate, schema.KindTimestamp, schema.KindDuration:
		return !t.Quotient
	}
	return false
}

// storedValue returns the value of a row, in memory of its own.
func (e *execution) storedValue(c *storedColumn, row uint32) scalar.Value {
	var room [9]byte
	var encoded []byte
	switch {
	case row == noRow || c.isNull(row):
		return scalar.Value{}
	case c.typ.IsFraction():
		return scalar.Value{Value: schema.Value{Kind: c.typ.Kind}, Num: c.quotient(row)}
	case c.isBoxed:
		encoded = c.encoded[c.words[row]:]
	case c.typ.Kind == schema.KindText:
		return scalar.Text(string(c.texts.dictionary().Text(int(c.words[row]), &e.textBuffer)))
	case c.typ.Kind == schema.KindFloat:
		encoded = aggregate.AppendFloat(room[:0], math.Float64frombits(uint64(c.words[row])))
	default:
		encoded = aggregate.AppendWord(room[:0], c.words[row])
	}
	v, _, _ := aggregate.ReadValue(encoded, c.typ) // it reads what was written here
	return v
}

// takeStored returns some rows of a column, of which some may be noRow.
func (e *execution) takeStored(c *storedColumn, rows []uint32) values {
	if c.isBoxed && c.typ.IsFraction() {
		return c.takeQuotients(e, rows)
	}
	if c.isBoxed {
		boxed := make([]scalar.Value, len(rows))
		first := map[uint32]int{} // a join may repeat a large set in every row
		for i, row := range rows {
			if earlier, repeated := first[row]; repeated {
				boxed[i] = boxed[earlier]
				continue
			}
			boxed[i] = e.storedValue(c, row)
			if boxed[i].Set != nil {
				first[row] = i
			}
		}
		return e.ofBoxed(c.typ, boxed)
	}
	stored := c.words
	if len(stored) == 0 {
		return e.nulls(len(rows))
	}
	words := vector.Buffer[int64](&e.scratch, len(rows))
	kernel.Take(words, stored, rows) // noRow reads the last
	valid := e.validRows(c, rows)
	if valid != nil {
		if !kernel.Any(valid) {
			return e.nulls(len(rows))
		}
		if c.typ.Kind == schema.KindText && len(c.nulls) > 0 {
			setNulls(words, valid, 0)
		}
	}
	return c.ofWords(e, words, valid)
}

// ofWords returns some words of the column as values.
func (c *storedColumn) ofWords(e *execution, words []int64, valid []uint64) values {
	dict := c.texts.dictionary()
	if dict == nil {
		return e.ofWords(c.typ, words, valid)
	}
	v := e.scratch.OfInts(schema.KindText, words, valid, 0, int64(dict.Len()-1))
	v.Dict = dict
	return values{vector: v}
}

// validRows returns a bit for each of some rows that is neither noRow nor null, or nil if all are.
func (e *execution) validRows(c *storedColumn, rows []uint32) []uint64 {
	valid := e.allBits(len(rows))
	kernel.Range32(valid, rows, 0, noRow-1)
	if len(c.nulls) > 0 {
		nulls := e.allBits(len(rows))
		kernel.In32(nulls, rows, c.nulls)
		kernel.AndNot(valid, nulls)
	}
	if kernel.Count(valid) == len(rows) {
		return nil
	}
	return valid
}

// bytes returns the memory of a store.
func (s *rowStore) bytes() int64 {
	bytes := s.held.bytes
	for i := range s.columns {
		bytes += s.columns[i].texts.held.bytes
	}
	return bytes
}

// take returns some rows of the first so many columns, until the next call.
func (s *rowStore) take(rows []uint32, columns int) batch {
	s.taken = s.taken[:0]
	for i := range s.columns[:columns] {
		s.taken = append(s.taken, s.e.takeStored(&s.columns[i], rows))
	}
	return batch{len(rows), s.taken}
}

// slice is take of so many rows from one on.
func (s *rowStore) slice(from, rows, columns int) batch {
	e := s.e
	s.taken = s.taken[:0]
	for i := range s.columns[:columns] {
		c := &s.columns[i]
		if c.isBoxed || len(c.nulls) > 0 {
			s.taken = append(s.taken, e.takeStored(c, e.rowsFrom(from, rows)))
			continue
		}
		s.taken = append(s.taken, c.ofWords(e, c.words[from:from+rows], nil))
	}
	return batch{rows, s.taken}
}

// rowsFrom lists so many rows from one on.
func (e *execution) rowsFrom(from, rows int) []uint32 {
	return countFrom(e.rowList(rows)[:rows], from)
}

// countFrom fills a list with the numbers from one on.
func countFrom(list []uint32, first int) []uint32 {
	for i := copy(list, allRows[min(first, len(allRows)):]); i < len(list); i++ {
		list[i] = uint32(first + i)
	}
	return list
}

// produce hands out all rows. next may read the store again, as a join does that builds its index at the first probe, so the batch
// does not share the columns of take.
func (s *rowStore) produce(next consumer) error {
	var columns []values
	return s.e.inBatches(s.rows, maxBatchRows, func(from, rows int) error {
		columns = append(columns[:0], s.slice(from, rows, len(s.columns)).columns...)
		return next(batch{rows, columns})
	})
}
