package groupby

import (
	"slices"

	"github.com/musterdb/muster/engine/exec/aggregate"
	"github.com/musterdb/muster/engine/exec/eval"
	"github.com/musterdb/muster/engine/internal/scan"
	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/kernel"
	"github.com/musterdb/muster/storage/schema"
)

// Totals that ask only which values there are, or how often, of an expression that has a coder. They note the codes that occur with
// each group's code, and look at a value once for each pair, not for each row.

// totalCoder returns the coder of such a total; nil if it has none, is another, or is faster by its words.
func (c compiler) totalCoder(t *plan.Total) *coder {
	switch t.Fn {
	case plan.TotalDistinct, plan.TotalMin, plan.TotalMax, plan.TotalMedian:
		if col, ok := eval.OnlyColumn(t.X); ok && (!aggregate.Words(t) || !plan.SameColumn(col, t.X)) {
			k := c.columnCoder(col, []plan.Expr{t.X})
			if k != nil && t.Fn == plan.TotalDistinct && t.X.Type().Kind == schema.KindText && c.prefersVectors(k, false) {
				return nil
			}
			return k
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

	// Of count(DISTINCT x) of a stored TEXT: the number that the table has for each code that was seen; nil before the first flush.
	texts []int32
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
	seen := l.seen[code*l.words : (code+1)*l.words]
	if k := l.x.coder; k.dict != nil && !k.evaluates(l.x) && l.d.g.table.CountsTexts(l.total) {
		return l.flushTexts(seen, slot)
	}
	for x := range scan.RowsOf(seen) {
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
	}
	return g.table.AddText(l.total, slot, l.text(code))
}

// flushTexts adds the texts of some codes to a count of different texts.
func (l *seenAccumulator) flushTexts(seen []uint64, slot int32) error {
	g := l.d.g
	if l.texts == nil {
		if err := l.numberTexts(); err != nil {
			return err
		}
	}
	codes, slots := l.textCodes(seen), scan.Sized(&g.slots, len(l.texts))
	for _, code := range codes {
		slots[code] = slot
	}
	return g.table.AddDistinct(l.total, slots, l.texts, codes)
}

// numberTexts tells the table each text that was seen with any group, once.
func (l *seenAccumulator) numberTexts() error {
	g, k := l.d.g, l.x.coder
	all := make([]uint64, l.words)
	for group := range slices.Chunk(l.seen, l.words) {
		kernel.Or(all, group)
	}
	l.texts = make([]int32, k.codes)
	numberBatch := func(numbers []int32, batch *aggregate.TextBatch) error {
		return g.table.NumberDistinct(l.total, numbers, batch)
	}
	return g.inBatches(l.texts, l.textCodes(all), numberBatch, k.dict.AppendText)
}

// textCodes lists the codes of some bits without that of null, until the next call.
func (l *seenAccumulator) textCodes(seen []uint64) []uint32 {
	codes := kernel.AppendRowsFrom(scan.Sized(&l.d.g.list, l.x.coder.codes+64)[:0], seen, 0)
	if last := len(codes) - 1; last >= 0 && int(codes[last]) == l.x.coder.null() {
		return codes[:last]
	}
	return codes
}

// text returns the text of a code, until the next call.
func (l *seenAccumulator) text(code int) []byte {
	l.d.g.key = l.x.coder.dict.AppendText(l.d.g.key[:0], uint32(code))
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
