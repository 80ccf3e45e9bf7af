package groupby

import (
	"math"
	"math/bits"

	"github.com/musterdb/muster/engine/exec/aggregate"
	"github.com/musterdb/muster/engine/exec/eval"
	"github.com/musterdb/muster/engine/exec/vector"
	"github.com/musterdb/muster/engine/internal/scan"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/kernel"
	"github.com/musterdb/muster/storage/schema"
)

// accumulator is one total of dense groups.
type accumulator interface {
	// begin is called with each source and all its rows (nil: all), before its strips.
	begin(s *eval.Source, rows []uint64) error
	// add adds the n rows of a strip.
	add(s *eval.Source, st *strip, n int) error
	// end is called after the strips of a source, and after an error.
	end()
	// flush hands over what is held of a code.
	flush(code int, slot int32) error
}

// newAccumulator returns the accumulator of a total.
func (d *dense) newAccumulator(f *feed) accumulator {
	t, at := &d.g.prog.Query().Totals[f.total], accumulatorAt{d: d, total: f.total}
	switch {
	case f.pairs != nil && d.codes <= maxSeen:
		return &contactAccumulator{accumulatorAt: at, byCode: make([]*rowBits, d.codes), bySlot: map[int32]*rowBits{}, chunk: -1}
	case f.pairs == nil && f.Scalar == nil:
		return &rowsAccumulator{at}
	case f.idle:
		return &at
	case f.counted != nil:
		return &filteredAccumulator{accumulatorAt: at, condition: f.counted, n: make([]uint64, d.codes)}
	case f.coder != nil && f.local == nil:
		if l := d.newCodedAccumulator(at, f.rowExpr, t.Fn); l != nil {
			return l
		}
	}
	fed := fedAccumulator{at, f}
	if t.Fn == plan.TotalCount {
		return &countAccumulator{fed, make([]uint64, d.codes)}
	}
	if f.values == nil || !aggregate.Words(t) {
		return &fed
	}
	switch l := (wordAccumulator{fedAccumulator: fed}); t.Fn {
	case plan.TotalSum, plan.TotalAvg:
		sums := &sumAccumulator{wordAccumulator: l, sums: make([]aggregate.Summed, d.codes)}
		if d.counter == nil {
			d.counter = sums
		}
		return sums
	case plan.TotalMin:
		return &extremeAccumulator{wordAccumulator: l, sign: -1, n: make([]uint64, d.codes), best: make([]int64, d.codes)}
	case plan.TotalMax:
		return &extremeAccumulator{wordAccumulator: l, sign: 1, n: make([]uint64, d.codes), best: make([]int64, d.codes)}
	case plan.TotalMedian:
		return &medianAccumulator{wordAccumulator: l, n: make([]uint64, d.codes)}
	}
	return &fed
}

// accumulatorAt is what all accumulators know, and an accumulator that does nothing.
type accumulatorAt struct {
	d     *dense
	total int
}

func (accumulatorAt) begin(*eval.Source, []uint64) error  { return nil }
func (accumulatorAt) add(*eval.Source, *strip, int) error { return nil }
func (accumulatorAt) end()                                {}
func (accumulatorAt) flush(int, int32) error              { return nil }

// rowsAccumulator is count(*): the rows that are counted anyway.
type rowsAccumulator struct{ accumulatorAt }

func (l *rowsAccumulator) flush(code int, slot int32) error {
	l.d.g.table.Rows(l.total, slot, l.d.rows[code])
	return nil
}

// fedAccumulator holds nothing: its rows go to the table, by the slots of their codes.
type fedAccumulator struct {
	accumulatorAt
	feed *feed
}

func (l *fedAccumulator) begin(s *eval.Source, rows []uint64) error {
	return l.feed.begin(l.d.g, s, rows)
}
func (l *fedAccumulator) end() { l.feed.end(l.d.g) }

func (l *fedAccumulator) add(s *eval.Source, st *strip, _ int) error {
	rows, slots, err := l.d.slotsOf(s, st)
	if err != nil {
		return err
	}
	return l.feed.add(l.d.g, s, rows, slots)
}

// wordAccumulator is a total of words that has a place for each code. A source whose values have no vector, or are too large to be added in
// 64 bits, is fed to the table.
type wordAccumulator struct {
	fedAccumulator
	v     *vector.Vector // nil: the source is fed
	most  uint64         // no value is greater in magnitude
	words []int64        // unless the vector is narrow
}

func (l *wordAccumulator) begin(s *eval.Source, rows []uint64) error {
	if err := l.fedAccumulator.begin(s, rows); err != nil {
		return err
	}
	v := l.feed.vector
	if l.v = nil; v == nil || v.Den != nil || v.Kind == schema.KindNull {
		return nil
	}
	l.most = max(uint64(max(v.Lo, -v.Lo)), uint64(max(v.Hi, -v.Hi))) // −2^63 is its own negation, and 2^63 as a uint64
	if high, all := bits.Mul64(l.most, uint64(s.Len())); high == 0 && all <= math.MaxInt64 {
		l.v = v
	}
	if l.words = nil; v.Width() == 0 || v.Width() == 8 {
		l.words = l.d.g.w.Ints(v)
	}
	return nil
}

// known returns the rows of a strip that have a value: nil for all.
func (l *wordAccumulator) known(s *eval.Source, st *strip) []uint64 {
	return l.d.g.w.Both(s.Len(), st.mask, l.v.Valid)
}

// countAccumulator is count(x).
type countAccumulator struct {
	fedAccumulator
	n []uint64
}

func (l *countAccumulator) add(s *eval.Source, st *strip, n int) error {
	v := l.feed.vector
	if v == nil {
		return l.fedAccumulator.add(s, st, n)
	}
	known := *st
	if v.Valid != nil {
		known.mask, known.hist = l.d.g.w.Both(s.Len(), st.mask, v.Valid), nil
	}
	countStrip(l.n, &known, rowsIn(s, &known))
	return nil
}

func (l *countAccumulator) flush(code int, slot int32) error {
	l.d.g.table.Rows(l.total, slot, l.n[code])
	return nil
}

// sumAccumulator is sum(x) and avg(x). Sums are of 64 bits as long as bound shows that none can pass them; then they
// are handed over, and begin anew.
type sumAccumulator struct {
	wordAccumulator
	sums  []aggregate.Summed
	bound uint64
}

func (l *sumAccumulator) add(s *eval.Source, st *strip, n int) error {
	if l.v == nil {
		if l.d.counter == l {
			countStrip(l.d.rows, st, n)
		}
		return l.fedAccumulator.add(s, st, n)
	}
	if err := l.admit(n); err != nil {
		return err
	}
	mask := l.known(s, st)
	switch v := l.v; v.Width() {
	case 1:
		sumStrip(l, st, v.U8(), v.Base(), mask)
	case 2:
		sumStrip(l, st, v.U16(), v.Base(), mask)
	case 4:
		sumStrip(l, st, v.U32(), v.Base(), mask)
	default:
		sumStrip(l, st, l.words, 0, mask)
	}
	if l.d.counter == l && l.v.Valid != nil {
		null := *st
		null.mask, null.hist = l.d.g.w.Words(s.Len()), nil
		copy(null.mask, rowsOr(l.d.g.w, s, st.mask))
		kernel.AndNot(null.mask, mask)
		countStrip(l.d.rows, &null, rowsIn(s, &null))
	}
	return nil
}

// admit makes sure that n more values fit.
func (l *sumAccumulator) admit(n int) error {
	more := l.most * uint64(n) // begin has seen that it fits
	if l.bound+more <= math.MaxInt64 {
		l.bound += more
		return nil
	}
	l.bound = more
	for code, s := range l.sums {
		if s.N == 0 {
			continue
		}
		slot, err := l.d.slot(code)
		if err != nil {
			return err
		}
		l.d.g.table.AddSum(l.total, slot, 0, s.Sum)
		l.sums[code].Sum = 0
	}
	return nil
}

func sumStrip[V aggregate.Word](l *sumAccumulator, st *strip, values []V, base int64, mask []uint64) {
	sums := l.sums
	switch {
	case st.u8 != nil:
		aggregate.SumCodes(sums[st.off:], st.u8, values, base, mask, l.most)
	case st.u16 != nil:
		aggregate.SumCodes(sums[st.off:], st.u16, values, base, mask, l.most)
	default:
		n, sum := aggregate.Sum(values, base, mask)
		sums[st.off].N += n
		sums[st.off].Sum += sum
	}
}

func (l *sumAccumulator) flush(code int, slot int32) error {
	l.d.g.table.AddSum(l.total, slot, l.sums[code].N, l.sums[code].Sum)
	return nil
}

// extremeAccumulator is min(x) and max(x).
type extremeAccumulator struct {
	wordAccumulator
	sign int
	n    []uint64 // rows of each code that have a value
	best []int64
	zero []uint8
}

func (l *extremeAccumulator) add(s *eval.Source, st *strip, n int) error {
	if l.v == nil {
		return l.fedAccumulator.add(s, st, n)
	}
	mask := l.known(s, st)
	one := *st
	if one.constant() {
		one.u8 = scan.Sized(&l.zero, s.Len())
	}
	switch v := l.v; v.Width() {
	case 1:
		extremeStrip(l, &one, v.U8(), v.Base(), mask)
	case 2:
		extremeStrip(l, &one, v.U16(), v.Base(), mask)
	case 4:
		extremeStrip(l, &one, v.U32(), v.Base(), mask)
	default:
		extremeStrip(l, &one, l.words, 0, mask)
	}
	return nil
}

func extremeStrip[V aggregate.Word](l *extremeAccumulator, st *strip, values []V, base int64, mask []uint64) {
	if st.u8 != nil {
		aggregate.ExtremeCodes(l.n[st.off:], l.best[st.off:], l.sign, st.u8, values, base, mask)
	} else {
		aggregate.ExtremeCodes(l.n[st.off:], l.best[st.off:], l.sign, st.u16, values, base, mask)
	}
}

func (l *extremeAccumulator) flush(code int, slot int32) error {
	if l.n[code] == 0 {
		return nil
	}
	return l.d.g.table.AddWord(l.total, slot, l.best[code])
}

// medianAccumulator is median(x) and the other percentiles. It holds no value: it hands them to the table by their codes.
type medianAccumulator struct {
	wordAccumulator
	n    []uint64 // rows of each code that have a value
	zero []uint8
}

func (l *medianAccumulator) add(s *eval.Source, st *strip, n int) error {
	if l.v == nil || st.u16 != nil {
		return l.fedAccumulator.add(s, st, n)
	}
	known := *st
	if l.v.Valid != nil {
		known.mask, known.hist = l.known(s, st), nil
	}
	slots, err := l.slotsByCode(s, &known)
	if err != nil {
		return err
	}
	codes := known.u8
	if known.constant() {
		codes = scan.Sized(&l.zero, s.Len())
	}
	switch v, table := l.v, l.d.g.table; v.Width() {
	case 1:
		return aggregate.PileCodes(table, l.total, slots, codes, v.U8(), v.Base(), known.mask)
	case 2:
		return aggregate.PileCodes(table, l.total, slots, codes, v.U16(), v.Base(), known.mask)
	case 4:
		return aggregate.PileCodes(table, l.total, slots, codes, v.U32(), v.Base(), known.mask)
	default:
		return aggregate.PileCodes(table, l.total, slots, codes, l.words, 0, known.mask)
	}
}

// slotsByCode returns the slots of a strip's codes of one byte. A code that no row has had may lack one, since it must not become a group.
func (l *medianAccumulator) slotsByCode(s *eval.Source, st *strip) ([]int32, error) {
	d := l.d
	countStrip(l.n, st, rowsIn(s, st))
	d.missing = d.missing[:0]
	for code := st.off; code < min(st.off+256, d.codes); code++ {
		if l.n[code] > 0 && d.slots[code] < 0 {
			d.missing = append(d.missing, code)
		}
	}
	return d.slots[st.off:], d.findAll(d.missing)
}
