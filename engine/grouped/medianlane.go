package grouped

import (
	"math"

	"github.com/musterdb/muster/engine/eval"
	"github.com/musterdb/muster/engine/group"
	"github.com/musterdb/muster/engine/scan"
)

// medianLane is median(x) of words: how often each value of a stretch of them is there with each code. What lies
// outside goes to its group row by row.
type medianLane struct {
	wordLane
	lo    int64
	span  int      // values of the stretch; 0: none yet
	times []uint64 // by code · span + value − lo
	zero  []uint8  // codes of rows that have none
}

// A lane's times take 4 MiB at most. Where it is not known which values there are, the stretch is short.
const (
	maxTimes    = 1 << 19
	guessedSpan = 1 << 10
)

// newMedianLane returns the lane of a median of words.
func (d *dense) newMedianLane(l wordLane) lane {
	m := &medianLane{wordLane: l}
	if col, ok := eval.ColumnOf(l.x.ints); ok {
		if k := (&coder{col: col}); k.byValue(d.g.prog.Program) {
			m.stretch(k.lo, k.codes-1)
		}
	}
	return m
}

// stretch says which values are counted.
func (l *medianLane) stretch(lo int64, span int) {
	l.lo, l.span = lo, max(1, min(span, maxTimes/max(1, l.d.codes)))
	l.times = make([]uint64, l.d.codes*l.span)
}

func (l *medianLane) add(s *eval.Source, st *strip, n int) error {
	if done, err := l.passed(s, st, n); done || err != nil {
		return err
	}
	mask := l.known(st)
	one := *st
	if one.u8 == nil && one.u16 == nil {
		one.u8 = scan.Sized(&l.zero, s.Len())
	}
	switch v := &l.vals; {
	case v.U8 != nil:
		return medianStrip(l, &one, v.U8, v.Base, mask)
	case v.U16 != nil:
		return medianStrip(l, &one, v.U16, v.Base, mask)
	case v.U32 != nil:
		return medianStrip(l, &one, v.U32, v.Base, mask)
	case v.U64 != nil:
		return medianStrip(l, &one, v.U64, v.Base, mask)
	default:
		return medianStrip(l, &one, v.I64, 0, mask)
	}
}

func medianStrip[V group.Word](l *medianLane, st *strip, values []V, base int64, mask []uint64) error {
	if l.span == 0 {
		l.stretch(lowest(values, base, mask), guessedSpan)
	}
	other := func(code int, v int64) error {
		slot, err := l.d.slot(st.off + code)
		if err != nil {
			return err
		}
		return l.d.g.table.AddWord(l.total, slot, v)
	}
	times := l.times[st.off*l.span:]
	if st.u8 != nil {
		return group.CountValues(times, l.lo, l.span, st.u8, values, base, mask, other)
	}
	return group.CountValues(times, l.lo, l.span, st.u16, values, base, mask, other)
}

// lowest returns the least of base + the values of rows (nil: all), 0 of none.
func lowest[V group.Word](values []V, base int64, mask []uint64) int64 {
	low, any := int64(math.MaxInt64), false
	for i := range values {
		if mask == nil || mask[i>>6]>>(i&63)&1 == 1 {
			low, any = min(low, base+int64(values[i])), true
		}
	}
	if !any {
		return 0
	}
	return low
}

func (l *medianLane) flush(code int, slot int32) error {
	if l.span == 0 {
		return nil
	}
	for i, n := range l.times[code*l.span : (code+1)*l.span] {
		if n == 0 {
			continue
		}
		if err := l.d.g.table.AddWords(l.total, slot, l.lo+int64(i), n); err != nil {
			return err
		}
	}
	return nil
}

// medianCodesLane is median(x) of what has a coder: how often each code of x is there with each group's code.
type medianCodesLane struct {
	codesLane
	times []uint64 // by the group's code · codes of x + code of x
	zero  []uint8
}

// newMedianCodesLane returns the lane of a median with a coder; nil if that is too large.
func (d *dense) newMedianCodesLane(l codesLane) lane {
	if d.codes*l.k.codes > maxTimes {
		return nil
	}
	return &medianCodesLane{codesLane: l, times: make([]uint64, d.codes*l.k.codes)}
}

func (l *medianCodesLane) add(s *eval.Source, st *strip, n int) error {
	if l.slow {
		return l.rows.add(s, st, n)
	}
	times, values := l.times[st.off*l.k.codes:], l.codes[:s.Len()]
	switch {
	case st.u8 != nil:
		return group.CountValues(times, 0, l.k.codes, st.u8, values, 0, st.mask, nil)
	case st.u16 != nil:
		return group.CountValues(times, 0, l.k.codes, st.u16, values, 0, st.mask, nil)
	}
	return group.CountValues(times, 0, l.k.codes, scan.Sized(&l.zero, s.Len()), values, 0, st.mask, nil)
}

func (l *medianCodesLane) flush(code int, slot int32) error {
	x := l.d.g.prog.groups.totals[l.total].Scalar
	for i, n := range l.times[code*l.k.codes : (code+1)*l.k.codes] {
		if n == 0 {
			continue
		}
		v, err := x.Value(eval.OneValue{Value: l.k.value(i)})
		if err != nil {
			return err
		}
		if err := l.d.g.table.AddValues(l.total, slot, v, n); err != nil {
			return err
		}
	}
	return nil
}
