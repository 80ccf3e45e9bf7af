package groupby

import (
	"math"
	"math/bits"

	"github.com/musterdb/muster/engine/exec/aggregate"
	"github.com/musterdb/muster/engine/exec/eval"
	"github.com/musterdb/muster/engine/exec/vector"
	"github.com/musterdb/muster/engine/internal/scan"
	"github.com/musterdb/muster/query/fastpath"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/kernel"
	"github.com/musterdb/muster/storage/schema"
)

// accumulator computes one aggregate in dense grouping, usually in an array indexed by group code.
type accumulator interface {
	// begin reads the input for the selected rows of a source (nil selects all).
	begin(s *eval.Source, rows []uint64) error
	// add adds one part of these rows, which has n rows.
	add(s *eval.Source, part *codedRows, n int) error
	// end releases the input. It is called even after an error.
	end()
	// flush moves the state of a code to its slot in the table.
	flush(code int, slot int32) error
}

// newAccumulator picks the most specialised accumulator for an aggregate. The fallback adds rows straight to the table.
func (d *denseGrouper) newAccumulator(f *aggregateInput) accumulator {
	t := &d.g.prog.Query().Totals[f.aggIndex]
	base := baseAccumulator{d: d, aggIndex: f.aggIndex}
	switch {
	case f.pairs != nil && d.codes <= d.g.accumulatorLimit(maxContactBitmaps):
		return &contactAccumulator{baseAccumulator: base, input: f, byCode: make([]*rowBits, d.codes), bySlot: map[int32]*rowBits{}, chunk: -1}
	case f.pairs == nil && f.Scalar == nil:
		return &rowsAccumulator{base}
	case f.isShared:
		return &base
	case f.counted != nil && fastpath.On(fastpath.FilteredCount):
		return &filteredAccumulator{baseAccumulator: base, condition: f.counted, n: make([]uint64, d.codes)}
	case f.encoder != nil && f.local == nil && d.g.bufsUsed < len(d.axes)+maxAccumulators: // limited, because each needs buffers as long as a source
		if acc := d.newCodedAccumulator(base, f.rowExpr, t.Fn); acc != nil {
			return acc
		}
	}
	fallback := tableAccumulator{base, f}
	if t.Fn == plan.TotalCount {
		return &countAccumulator{fallback, make([]uint64, d.codes)}
	}
	if f.values == nil || !aggregate.AcceptsWords(t) {
		return &fallback
	}
	switch acc := (wordAccumulator{tableAccumulator: fallback}); t.Fn {
	case plan.TotalSum, plan.TotalAvg:
		sums := &sumAccumulator{wordAccumulator: acc, sums: make([]aggregate.CountSum, d.codes)}
		if d.counter == nil {
			d.counter = sums
		}
		return sums
	case plan.TotalMin:
		return &minMaxAccumulator{wordAccumulator: acc, sign: -1, n: make([]uint64, d.codes), best: make([]int64, d.codes)}
	case plan.TotalMax:
		return &minMaxAccumulator{wordAccumulator: acc, sign: 1, n: make([]uint64, d.codes), best: make([]int64, d.codes)}
	case plan.TotalMedian, plan.TotalQuantile:
		return &percentileAccumulator{wordAccumulator: acc, n: make([]uint64, d.codes)}
	}
	return &fallback
}

// baseAccumulator has the fields that all accumulators share. Its methods do nothing.
type baseAccumulator struct {
	d        *denseGrouper
	aggIndex int
}

func (baseAccumulator) begin(*eval.Source, []uint64) error      { return nil }
func (baseAccumulator) add(*eval.Source, *codedRows, int) error { return nil }
func (baseAccumulator) end()                                    {}
func (baseAccumulator) flush(int, int32) error                  { return nil }

// rowsAccumulator is count(*). It reuses the row counts that dense grouping keeps anyway.
type rowsAccumulator struct{ baseAccumulator }

func (acc *rowsAccumulator) flush(code int, slot int32) error {
	acc.d.g.table.AddCount(acc.aggIndex, slot, acc.d.rows[code])
	return nil
}

// tableAccumulator has no state of its own: it maps codes to slots and adds the rows to the table.
type tableAccumulator struct {
	baseAccumulator
	input *aggregateInput
}

func (acc *tableAccumulator) begin(s *eval.Source, rows []uint64) error {
	return acc.input.begin(acc.d.g, s, rows)
}
func (acc *tableAccumulator) end() { acc.input.end(acc.d.g) }

func (acc *tableAccumulator) add(s *eval.Source, part *codedRows, _ int) error {
	rows, slots, err := acc.d.slotsOf(s, acc.d.withoutRepeats(acc.input, s, part))
	if err != nil {
		return err
	}
	return acc.input.add(acc.d.g, s, rows, slots)
}

// wordAccumulator is the base of the accumulators over 64-bit values. It falls back to tableAccumulator for a source that
// has no vector, or whose sum could overflow.
type wordAccumulator struct {
	tableAccumulator
	v      *vector.Vector // nil if the current source uses the fallback
	maxAbs uint64         // bounds the magnitude of the values
	words  []int64        // the widened values; nil if the vector is read in its narrow form
}

func (acc *wordAccumulator) begin(s *eval.Source, rows []uint64) error {
	if err := acc.tableAccumulator.begin(s, rows); err != nil {
		return err
	}
	v := acc.input.vector
	acc.v = nil
	if v == nil || v.Den != nil || v.Kind == schema.KindNull {
		return nil
	}
	acc.maxAbs = max(uint64(max(v.Lo, -v.Lo)), uint64(max(v.Hi, -v.Hi))) // -2^63 is its own negation, and 2^63 as a uint64
	high, all := bits.Mul64(acc.maxAbs, uint64(s.Len()))
	if high == 0 && all <= math.MaxInt64 {
		acc.v = v
	}
	acc.words = nil
	if v.Width() == 0 || v.Width() == 8 {
		acc.words = acc.d.g.w.Ints(v)
	}
	return nil
}

// nonNullRows returns the rows of a part that have a value, or nil for all.
func (acc *wordAccumulator) nonNullRows(s *eval.Source, part *codedRows) []uint64 {
	return acc.d.g.w.Both(s.Len(), part.mask, acc.v.Valid)
}

// countAccumulator is count(x).
type countAccumulator struct {
	tableAccumulator
	n []uint64
}

func (acc *countAccumulator) add(s *eval.Source, part *codedRows, n int) error {
	v := acc.input.vector
	if v == nil {
		return acc.tableAccumulator.add(s, part, n)
	}
	nonNull := *part
	if v.Valid != nil {
		nonNull.mask = acc.d.g.w.Both(s.Len(), part.mask, v.Valid)
		nonNull.histogram = nil
	}
	countByCode(acc.n, &nonNull, rowsIn(s, &nonNull))
	return nil
}

func (acc *countAccumulator) flush(code int, slot int32) error {
	acc.d.g.table.AddCount(acc.aggIndex, slot, acc.n[code])
	return nil
}

// sumAccumulator is sum(x) and avg(x) in 64 bits. bound is the largest magnitude that any sum can have reached. Before it
// overflows, the sums move to the table and restart at zero.
type sumAccumulator struct {
	wordAccumulator
	sums  []aggregate.CountSum
	bound uint64
}

func (acc *sumAccumulator) add(s *eval.Source, part *codedRows, n int) error {
	if acc.v == nil {
		if acc.d.counter == acc {
			countByCode(acc.d.rows, part, n)
		}
		return acc.tableAccumulator.add(s, part, n)
	}
	if err := acc.flushBeforeOverflow(n); err != nil {
		return err
	}
	mask := acc.nonNullRows(s, part)
	switch v := acc.v; v.Width() {
	case 1:
		sumByCode(acc, part, v.U8(), v.Base(), mask)
	case 2:
		sumByCode(acc, part, v.U16(), v.Base(), mask)
	case 4:
		sumByCode(acc, part, v.U32(), v.Base(), mask)
	default:
		sumByCode(acc, part, acc.words, 0, mask)
	}

	// The sums count only non-null rows, so the group sizes need the null rows too.
	if acc.d.counter == acc && acc.v.Valid != nil {
		null := *part
		null.mask = acc.d.g.w.Words(s.Len())
		null.histogram = nil
		copy(null.mask, rowsOrAll(acc.d.g.w, s, part.mask))
		kernel.AndNot(null.mask, mask)
		countByCode(acc.d.rows, &null, rowsIn(s, &null))
	}
	return nil
}

// flushBeforeOverflow moves the sums to the table if n more values could overflow them.
func (acc *sumAccumulator) flushBeforeOverflow(n int) error {
	more := acc.maxAbs * uint64(n) // begin checked that this cannot overflow
	if acc.bound+more <= math.MaxInt64 {
		acc.bound += more
		return nil
	}
	acc.bound = more
	for code, s := range acc.sums {
		if s.N == 0 {
			continue
		}
		slot, err := acc.d.slot(code)
		if err != nil {
			return err
		}
		acc.d.g.table.AddSum(acc.aggIndex, slot, 0, s.Sum)
		acc.sums[code].Sum = 0
	}
	return nil
}

func sumByCode[V aggregate.Word](acc *sumAccumulator, part *codedRows, values []V, base int64, mask []uint64) {
	sums := acc.sums
	switch {
	case part.u8 != nil:
		aggregate.SumCodes(sums[part.offset:], part.u8, values, base, mask, acc.maxAbs)
	case part.u16 != nil:
		aggregate.SumCodes(sums[part.offset:], part.u16, values, base, mask, acc.maxAbs)
	default:
		n, sum := aggregate.Sum(values, base, mask)
		sums[part.offset].N += n
		sums[part.offset].Sum += sum
	}
}

func (acc *sumAccumulator) flush(code int, slot int32) error {
	acc.d.g.table.AddSum(acc.aggIndex, slot, acc.sums[code].N, acc.sums[code].Sum)
	return nil
}

// minMaxAccumulator is min(x) and max(x).
type minMaxAccumulator struct {
	wordAccumulator
	sign int
	n    []uint64 // by code: 0 until a row has a value
	best []int64
}

func (acc *minMaxAccumulator) add(s *eval.Source, part *codedRows, n int) error {
	if acc.v == nil {
		return acc.tableAccumulator.add(s, part, n)
	}
	mask := acc.nonNullRows(s, part)
	if part.isConstant() {
		acc.addToCode(part.offset, acc.d.g.w.Ints(acc.v), mask)
		return nil
	}
	switch v := acc.v; v.Width() {
	case 1:
		minMaxByCode(acc, part, v.U8(), v.Base(), mask)
	case 2:
		minMaxByCode(acc, part, v.U16(), v.Base(), mask)
	case 4:
		minMaxByCode(acc, part, v.U32(), v.Base(), mask)
	default:
		minMaxByCode(acc, part, acc.words, 0, mask)
	}
	return nil
}

// addToCode adds the words of the given rows (nil selects all) that have one code.
func (acc *minMaxAccumulator) addToCode(code int, words []int64, mask []uint64) {
	if mask != nil && !kernel.Any(mask) {
		return
	}
	var lo, hi int64
	if mask == nil {
		lo, hi = kernel.Bounds(words)
	} else {
		lo, hi = vector.Bounds(words, mask)
	}
	aggregate.ExtremeCodes(acc.n[code:], acc.best[code:], acc.sign, []uint8{0, 0}, []int64{lo, hi}, 0, nil)
}

func minMaxByCode[V aggregate.Word](acc *minMaxAccumulator, part *codedRows, values []V, base int64, mask []uint64) {
	if part.u8 != nil {
		aggregate.ExtremeCodes(acc.n[part.offset:], acc.best[part.offset:], acc.sign, part.u8, values, base, mask)
	} else {
		aggregate.ExtremeCodes(acc.n[part.offset:], acc.best[part.offset:], acc.sign, part.u16, values, base, mask)
	}
}

func (acc *minMaxAccumulator) flush(code int, slot int32) error {
	if acc.n[code] == 0 {
		return nil
	}
	return acc.d.g.table.AddWord(acc.aggIndex, slot, acc.best[code])
}

// percentileAccumulator passes values to the table's histograms by code, without computing a slot for each row.
type percentileAccumulator struct {
	wordAccumulator
	n []uint64 // rows of each code that have a value
}

func (acc *percentileAccumulator) add(s *eval.Source, part *codedRows, n int) error {
	if acc.v == nil || part.u16 != nil {
		return acc.tableAccumulator.add(s, part, n)
	}
	known := *part
	if acc.v.Valid != nil {
		known.mask = acc.nonNullRows(s, part)
		known.histogram = nil
	}
	slots, err := acc.slotsByCode(s, &known)
	if err != nil {
		return err
	}
	codes := known.u8
	if known.isConstant() {
		codes = scan.Sized(&acc.d.zeros, s.Len())
	}
	v := acc.v
	table := acc.d.g.table
	switch v.Width() {
	case 1:
		return aggregate.AddPercentileByCode(table, acc.aggIndex, slots, codes, v.U8(), v.Base(), known.mask)
	case 2:
		return aggregate.AddPercentileByCode(table, acc.aggIndex, slots, codes, v.U16(), v.Base(), known.mask)
	case 4:
		return aggregate.AddPercentileByCode(table, acc.aggIndex, slots, codes, v.U32(), v.Base(), known.mask)
	default:
		return aggregate.AddPercentileByCode(table, acc.aggIndex, slots, codes, acc.words, 0, known.mask)
	}
}

// slotsByCode returns the slots for a part with one-byte codes. Codes without rows get no slot, because that would create an
// empty group.
func (acc *percentileAccumulator) slotsByCode(s *eval.Source, part *codedRows) ([]int32, error) {
	d := acc.d
	countByCode(acc.n, part, rowsIn(s, part))
	d.missing = d.missing[:0]
	for code := part.offset; code < min(part.offset+256, d.codes); code++ {
		if acc.n[code] > 0 && d.slots[code] < 0 {
			d.missing = append(d.missing, code)
		}
	}
	return d.slots[part.offset:], d.findAll(d.missing)
}
