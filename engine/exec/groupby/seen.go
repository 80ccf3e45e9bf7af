package groupby

import (
	"github.com/musterdb/muster/engine/exec/aggregate"
	"github.com/musterdb/muster/engine/exec/eval"
	"github.com/musterdb/muster/engine/internal/scan"
	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/kernel"
)

// Totals that ask only which values there are, or how often, of an expression that has a coder. They note the codes that occur with
// each group's code, and look at a value once for each pair, not for each row.

// totalCoder returns the coder of such a total; nil if it has none, is another, or is faster by its words.
func (c compiler) totalCoder(t *plan.Total) *coder {
	switch t.Fn {
	case plan.TotalDistinct, plan.TotalMin, plan.TotalMax, plan.TotalMedian:
		if col, ok := eval.OnlyColumn(t.X); ok && (!aggregate.Words(t) || !plan.SameColumn(col, t.X)) {
			return c.columnCoder(col, []plan.Expr{t.X})
		}
	}
	return nil
}

// codedAccumulator is what the accumulators of such totals have in common.
type codedAccumulator struct {
	accumulatorAt
	x     *rowExpr
	bufs  *codeBufs
	codes []uint16 // of x, of the source at hand
}

// The pairs of an accumulator take at most 4 MiB.
const (
	maxSeenBits = 1 << 25
	maxTimes    = 1 << 19
)

// newCodedAccumulator returns the accumulator of a total with a coder; nil if that is too large.
func (d *dense) newCodedAccumulator(at accumulatorAt, x *rowExpr, fn plan.TotalFn) accumulator {
	words := kernel.Words(x.coder.codes)
	switch {
	case fn == plan.TotalMedian && d.codes*x.coder.codes <= maxTimes:
		return &timesAccumulator{codedAccumulator: codedAccumulator{accumulatorAt: at, x: x, bufs: d.g.codeBufs()}, times: make([]uint64, d.codes*x.coder.codes)}
	case fn != plan.TotalMedian && d.codes*words <= maxSeenBits/64:
		return &seenAccumulator{codedAccumulator: codedAccumulator{accumulatorAt: at, x: x, bufs: d.g.codeBufs()}, words: words, seen: make([]uint64, d.codes*words)}
	}
	return nil
}

func (l *codedAccumulator) begin(s *eval.Source, rows []uint64) (err error) {
	l.codes, err = l.x.coder.flatten(l.d.g.w, s, rows, l.bufs)
	return err
}

// value returns the value of x that a code stands for.
func (l *codedAccumulator) value(code int) (scalar.Value, error) {
	return l.x.Scalar.Value(eval.OneValue{Value: l.x.coder.value(code)})
}

// seenAccumulator is count(DISTINCT x), min(x) or max(x): a bit for each pair.
type seenAccumulator struct {
	codedAccumulator
	words int      // of the bits of a group's code
	seen  []uint64 // by the group's code
	texts []int32  // of each code of x: its text's number, + 1
}

func (l *seenAccumulator) add(_ *eval.Source, st *strip, _ int) error {
	switch seen := l.seen[st.off*l.words:]; {
	case st.u8 != nil:
		aggregate.MarkCodes(seen, l.words, st.u8, l.codes, st.mask)
	case st.u16 != nil:
		aggregate.MarkCodes(seen, l.words, st.u16, l.codes, st.mask)
	default:
		aggregate.Mark(seen, l.codes, st.mask)
	}
	return nil
}

func (l *seenAccumulator) flush(code int, slot int32) error {
	for x := range scan.RowsOf(l.seen[code*l.words : (code+1)*l.words]) {
		if err := l.addCode(slot, x); err != nil {
			return err
		}
	}
	return nil
}

// addCode adds the value that a code stands for.
func (l *seenAccumulator) addCode(slot int32, code int) error {
	k, g := l.x.coder, l.d.g
	switch {
	case k.evaluates(l.x):
		v, err := l.value(code)
		if err != nil {
			return err
		}
		return g.table.Add(l.total, slot, v)
	case code == k.null():
		return nil
	case k.dict == nil:
		return g.table.AddWord(l.total, slot, k.lo+int64(code))
	case !g.table.CountsTexts(l.total):
		return g.table.AddText(l.total, slot, l.text(code))
	}
	if l.texts == nil {
		l.texts = make([]int32, k.codes)
	}
	if l.texts[code] == 0 { // a count of different texts is told each text once
		n, err := g.table.Text(l.total, l.text(code))
		if err != nil {
			return err
		}
		l.texts[code] = n + 1
	}
	return g.table.AddCode(l.total, slot, l.texts[code]-1)
}

// text returns the text of a code, until the next call.
func (l *seenAccumulator) text(code int) []byte {
	l.d.g.key = append(l.d.g.key[:0], l.x.coder.dict.Text(uint32(code))...)
	return l.d.g.key
}

// timesAccumulator is median(x): a count for each pair.
type timesAccumulator struct {
	codedAccumulator
	times []uint64 // by the group's code · codes of x + code of x
}

func (l *timesAccumulator) add(s *eval.Source, st *strip, _ int) error {
	switch span := l.x.coder.codes; {
	case st.u8 != nil:
		aggregate.CountPairs(l.times[st.off*span:], span, st.u8, l.codes, st.mask)
	case st.u16 != nil:
		aggregate.CountPairs(l.times[st.off*span:], span, st.u16, l.codes, st.mask)
	default:
		aggregate.CountCodes(l.times[st.off*span:], l.codes, st.mask)
	}
	return nil
}

func (l *timesAccumulator) flush(code int, slot int32) error {
	span := l.x.coder.codes
	for x, n := range l.times[code*span : (code+1)*span] {
		if n == 0 {
			continue
		}
		v, err := l.value(x)
		if err != nil {
			return err
		}
		if err := l.d.g.table.AddValues(l.total, slot, v, n); err != nil {
			return err
		}
	}
	return nil
}
