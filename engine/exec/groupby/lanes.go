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

// lane is one total of dense groups.
type lane interface {
	// begin is called with each source and all its rows (nil: all), before its strips.
	begin(s *eval.Source, rows []uint64) error
	// add adds the n rows of a strip.
	add(s *eval.Source, st *strip, n int) error
	// end is called after the strips of a source, and after an error.
	end()
	// flush hands over what is held of a code.
	flush(code int, slot int32) error
}

// newLane returns the lane of a total.
func (d *dense) newLane(f *feed) lane {
	t, at := &d.g.prog.Query().Totals[f.total], laneAt{d: d, total: f.total}
	switch {
	case f.pairs != nil && d.codes <= maxSeen:
		return &contactLane{laneAt: at, byCode: make([]*rowBits, d.codes), bySlot: map[int32]*rowBits{}, chunk: -1}
	case f.pairs == nil && f.Scalar == nil:
		return &rowsLane{at}
	case f.idle:
		return &at
	case f.coder != nil:
		if l := d.newCodedLane(at, f.rowExpr, t.Fn); l != nil {
			return l
		}
	}
	fed := fedLane{at, f}
	if t.Fn == plan.TotalCount {
		return &countLane{fed, make([]uint64, d.codes)}
	}
	if f.values == nil || !aggregate.Words(t) {
		return &fed
	}
	switch l := (wordLane{fedLane: fed}); t.Fn {
	case plan.TotalSum, plan.TotalAvg:
		sums := &sumLane{wordLane: l, sums: make([]aggregate.Summed, d.codes)}
		if d.counter == nil {
			d.counter = sums
		}
		return sums
	case plan.TotalMin:
		return &extremeLane{wordLane: l, sign: -1, n: make([]uint64, d.codes), best: make([]int64, d.codes)}
	case plan.TotalMax:
		return &extremeLane{wordLane: l, sign: 1, n: make([]uint64, d.codes), best: make([]int64, d.codes)}
	}
	return &fed
}

// laneAt is what all lanes know, and a lane that does nothing.
type laneAt struct {
	d     *dense
	total int
}

func (laneAt) begin(*eval.Source, []uint64) error  { return nil }
func (laneAt) add(*eval.Source, *strip, int) error { return nil }
func (laneAt) end()                                {}
func (laneAt) flush(int, int32) error              { return nil }

// rowsLane is count(*): the rows that are counted anyway.
type rowsLane struct{ laneAt }

func (l *rowsLane) flush(code int, slot int32) error {
	l.d.g.table.Rows(l.total, slot, l.d.rows[code])
	return nil
}

// fedLane holds nothing: its rows go to the table, by the slots of their codes.
type fedLane struct {
	laneAt
	feed *feed
}

func (l *fedLane) begin(s *eval.Source, rows []uint64) error { return l.feed.begin(l.d.g, s, rows) }
func (l *fedLane) end()                                      { l.feed.end(l.d.g) }

func (l *fedLane) add(s *eval.Source, st *strip, _ int) error {
	rows, slots, err := l.d.slotsOf(s, st)
	if err != nil {
		return err
	}
	return l.feed.add(l.d.g, s, rows, slots)
}

// wordLane is a total of words that has a place for each code. A source whose values have no vector, or are too large to be added in
// 64 bits, is fed to the table.
type wordLane struct {
	fedLane
	v     *vector.Vector // nil: the source is fed
	most  uint64         // no value is greater in magnitude
	words []int64        // unless the vector is narrow
}

func (l *wordLane) begin(s *eval.Source, rows []uint64) error {
	if err := l.fedLane.begin(s, rows); err != nil {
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
func (l *wordLane) known(s *eval.Source, st *strip) []uint64 {
	return l.d.g.w.Both(s.Len(), st.mask, l.v.Valid)
}

// countLane is count(x).
type countLane struct {
	fedLane
	n []uint64
}

func (l *countLane) add(s *eval.Source, st *strip, n int) error {
	v := l.feed.vector
	if v == nil {
		return l.fedLane.add(s, st, n)
	}
	known := *st
	if v.Valid != nil {
		known.mask, known.hist = l.d.g.w.Both(s.Len(), st.mask, v.Valid), nil
	}
	countStrip(l.n, &known, rowsIn(s, &known))
	return nil
}

func (l *countLane) flush(code int, slot int32) error {
	l.d.g.table.Rows(l.total, slot, l.n[code])
	return nil
}

// sumLane is sum(x) and avg(x). Sums are of 64 bits as long as bound shows that none can pass them; then they
// are handed over, and begin anew.
type sumLane struct {
	wordLane
	sums  []aggregate.Summed
	bound uint64
}

func (l *sumLane) add(s *eval.Source, st *strip, n int) error {
	if l.v == nil {
		if l.d.counter == l {
			countStrip(l.d.rows, st, n)
		}
		return l.fedLane.add(s, st, n)
	}
	if err := l.admit(n); err != nil {
		return err
	}
	mask := l.known(s, st)
	switch v := l.v; v.Width() {
	case 1:
		sumStrip(l.sums, st, v.U8(), v.Base(), mask)
	case 2:
		sumStrip(l.sums, st, v.U16(), v.Base(), mask)
	case 4:
		sumStrip(l.sums, st, v.U32(), v.Base(), mask)
	default:
		sumStrip(l.sums, st, l.words, 0, mask)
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
func (l *sumLane) admit(n int) error {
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

func sumStrip[V aggregate.Word](sums []aggregate.Summed, st *strip, values []V, base int64, mask []uint64) {
	switch {
	case st.u8 != nil:
		aggregate.SumCodes(sums[st.off:], st.u8, values, base, mask)
	case st.u16 != nil:
		aggregate.SumCodes(sums[st.off:], st.u16, values, base, mask)
	default:
		n, sum := aggregate.Sum(values, base, mask)
		sums[st.off].N += n
		sums[st.off].Sum += sum
	}
}

func (l *sumLane) flush(code int, slot int32) error {
	l.d.g.table.AddSum(l.total, slot, l.sums[code].N, l.sums[code].Sum)
	return nil
}

// extremeLane is min(x) and max(x).
type extremeLane struct {
	wordLane
	sign int
	n    []uint64 // rows of each code that have a value
	best []int64
	zero []uint8
}

func (l *extremeLane) add(s *eval.Source, st *strip, n int) error {
	if l.v == nil {
		return l.fedLane.add(s, st, n)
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

func extremeStrip[V aggregate.Word](l *extremeLane, st *strip, values []V, base int64, mask []uint64) {
	if st.u8 != nil {
		aggregate.ExtremeCodes(l.n[st.off:], l.best[st.off:], l.sign, st.u8, values, base, mask)
	} else {
		aggregate.ExtremeCodes(l.n[st.off:], l.best[st.off:], l.sign, st.u16, values, base, mask)
	}
}

func (l *extremeLane) flush(code int, slot int32) error {
	if l.n[code] == 0 {
		return nil
	}
	return l.d.g.table.AddWord(l.total, slot, l.best[code])
}
