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

// This file has the accumulators for aggregates that depend only on the distinct values of an encoded argument, or on their
// frequencies. They record (group code, value code) pairs, and decode a value once for each pair instead of each row.

// aggregateEncoder returns an encoder for the argument of such an aggregate. It returns nil if there is none, or reading the
// values is faster.
func (c compiler) aggregateEncoder(t *plan.Total) *encoder {
	switch t.Fn {
	case plan.TotalDistinct, plan.TotalMin, plan.TotalMax, plan.TotalMedian, plan.TotalQuantile:
		col, ok := eval.OnlyColumn(t.X)
		if ok && (!aggregate.AcceptsWords(t) || !plan.SameColumn(col, t.X)) {
			k := c.columnEncoder(col, []plan.Expr{t.X})
			if k != nil && t.Fn == plan.TotalDistinct && t.X.Type().Kind == schema.KindText && c.prefersVectors(k, false) {
				return nil
			}
			return k
		}
	}
	return nil
}

// codedAccumulator is what the accumulators of such aggregates have in common.
type codedAccumulator struct {
	baseAccumulator
	x     *rowExpr
	bufs  *codeBufs
	codes []uint16 // the codes of x in the current source
}

// The pairs of an accumulator take at most 4 MiB.
const (
	maxSeenBits    = 1 << 25
	maxFrequencies = 1 << 19
)

// newCodedAccumulator returns the accumulator of an aggregate with an encoder, or nil if that is too large.
func (d *denseGrouper) newCodedAccumulator(at baseAccumulator, x *rowExpr, fn plan.TotalFn) accumulator {
	words := kernel.Words(x.encoder.codes)
	switch {
	case fn.KeepsValues() && d.codes*x.encoder.codes <= maxFrequencies:
		return &frequencyAccumulator{codedAccumulator: codedAccumulator{baseAccumulator: at, x: x, bufs: d.g.codeBufs()}, counts: make([]uint64, d.codes*x.encoder.codes)}
	case !fn.KeepsValues() && d.codes*words <= maxSeenBits/64:
		return &seenAccumulator{codedAccumulator: codedAccumulator{baseAccumulator: at, x: x, bufs: d.g.codeBufs()}, words: words, seen: make([]uint64, d.codes*words)}
	}
	return nil
}

func (acc *codedAccumulator) begin(s *eval.Source, rows []uint64) (err error) {
	acc.codes, err = acc.x.encoder.flatten(acc.d.g.w, s, rows, acc.bufs)
	return err
}

// value returns the value of x that a code represents.
func (acc *codedAccumulator) value(code int) (scalar.Value, error) {
	return acc.x.Scalar.Value(eval.OneValue{Value: acc.x.encoder.value(code)})
}

// seenAccumulator is count(DISTINCT x), min(x) or max(x): a bit for each pair.
type seenAccumulator struct {
	codedAccumulator
	words int      // the length of one group's bitmap
	seen  []uint64 // by the group's code

	// For count(DISTINCT x) of a stored TEXT: the table's ordinal for each code seen. It is nil before the first flush.
	texts []int32
}

func (acc *seenAccumulator) add(_ *eval.Source, part *codedRows, _ int) error {
	switch seen := acc.seen[part.offset*acc.words:]; {
	case part.u8 != nil:
		aggregate.MarkCodes(seen, acc.words, part.u8, acc.codes, part.mask)
	case part.u16 != nil:
		aggregate.MarkCodes(seen, acc.words, part.u16, acc.codes, part.mask)
	default:
		aggregate.Mark(seen, acc.codes, part.mask)
	}
	return nil
}

func (acc *seenAccumulator) flush(code int, slot int32) error {
	seen := acc.seen[code*acc.words : (code+1)*acc.words]
	k := acc.x.encoder
	if k.dict != nil && !k.needsEvaluation(acc.x) && acc.d.g.table.CountsTexts(acc.aggIndex) {
		return acc.flushTexts(seen, slot)
	}
	for x := range scan.RowsOf(seen) {
		if err := acc.addCode(slot, x); err != nil {
			return err
		}
	}
	return nil
}

// addCode adds the value that a code represents.
func (acc *seenAccumulator) addCode(slot int32, code int) error {
	k := acc.x.encoder
	g := acc.d.g
	switch {
	case k.needsEvaluation(acc.x):
		v, err := acc.value(code)
		if err != nil {
			return err
		}
		return g.table.Add(acc.aggIndex, slot, v)
	case code == k.nullCode():
		return nil
	case k.dict == nil:
		return g.table.AddWord(acc.aggIndex, slot, k.lo+int64(code))
	}
	return g.table.AddText(acc.aggIndex, slot, acc.text(code))
}

// flushTexts adds the texts of the given codes to a count of different texts.
func (acc *seenAccumulator) flushTexts(seen []uint64, slot int32) error {
	g := acc.d.g
	if acc.texts == nil {
		if err := acc.internTexts(); err != nil {
			return err
		}
	}
	codes := acc.textCodes(seen)
	slots := scan.Sized(&g.slots, len(acc.texts))
	for _, code := range codes {
		slots[code] = slot
	}
	return g.table.AddDistinct(acc.aggIndex, slots, acc.texts, codes)
}

// internTexts interns each text that any group has seen.
func (acc *seenAccumulator) internTexts() error {
	g := acc.d.g
	k := acc.x.encoder
	all := make([]uint64, acc.words)
	for group := range slices.Chunk(acc.seen, acc.words) {
		kernel.Or(all, group)
	}
	acc.texts = make([]int32, k.codes)
	internBatch := func(ordinals []int32, batch *aggregate.TextBatch) error {
		return g.table.InternDistinct(acc.aggIndex, ordinals, batch)
	}
	return g.internInBatches(acc.texts, acc.textCodes(all), internBatch, k.dict.AppendText)
}

// textCodes lists the non-null codes in a bitmap. The result is valid until the next call.
func (acc *seenAccumulator) textCodes(seen []uint64) []uint32 {
	codes := kernel.AppendRowsFrom(scan.Sized(&acc.d.g.list, acc.x.encoder.codes+64)[:0], seen, 0)
	if last := len(codes) - 1; last >= 0 && int(codes[last]) == acc.x.encoder.nullCode() {
		return codes[:last]
	}
	return codes
}

// text returns the text of a code, until the next call.
func (acc *seenAccumulator) text(code int) []byte {
	acc.d.g.key = acc.x.encoder.dict.AppendText(acc.d.g.key[:0], uint32(code))
	return acc.d.g.key
}

// frequencyAccumulator is a percentile: it keeps a count for each pair.
type frequencyAccumulator struct {
	codedAccumulator
	counts []uint64 // by the group's code · codes of x + code of x
}

func (acc *frequencyAccumulator) add(s *eval.Source, part *codedRows, _ int) error {
	switch span := acc.x.encoder.codes; {
	case part.u8 != nil:
		aggregate.CountPairs(acc.counts[part.offset*span:], span, part.u8, acc.codes, part.mask)
	case part.u16 != nil:
		aggregate.CountPairs(acc.counts[part.offset*span:], span, part.u16, acc.codes, part.mask)
	default:
		aggregate.CountCodes(acc.counts[part.offset*span:], acc.codes, part.mask)
	}
	return nil
}

func (acc *frequencyAccumulator) flush(code int, slot int32) error {
	span := acc.x.encoder.codes
	for x, n := range acc.counts[code*span : (code+1)*span] {
		if n == 0 {
			continue
		}
		v, err := acc.value(x)
		if err != nil {
			return err
		}
		if err := acc.d.g.table.AddValues(acc.aggIndex, slot, v, n); err != nil {
			return err
		}
	}
	return nil
}
