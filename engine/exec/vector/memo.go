package vector

import (
	"math/bits"
	"sync/atomic"

	"github.com/musterdb/muster/engine/internal/scan"
	"github.com/musterdb/muster/storage/kernel"
	"github.com/musterdb/muster/storage/schema"
)

// A packed dictionary serves many event types and years, so a statement seldom has rows enough to pay for a table of all its texts.
// Until it has, a function is computed for the texts that rows show. Results that are small integers or booleans are remembered.

// memo has the result for each code of a dictionary that has come so far. Goroutines share it without a lock.
type memo struct {
	dict    Dictionary
	entries []atomic.Uint32
}

// An entry is memoUnknown, memoNull, or memoZero plus the result, which is less than memoLimit in magnitude.
const (
	memoUnknown = 0
	memoNull    = 1
	memoZero    = 1 << 31
	memoLimit   = 1 << 30
)

// lookupsPerText is about how many look-ups in a memo cost as much as a function of one packed text.
const lookupsPerText = 16

// usesMemo says whether the results for some values of the input go into a memo.
func (t *tabulated) usesMemo(x *Vector) bool {
	kind := t.typ.Kind
	return x.isPacked() && !t.typ.Quotient && (kind == schema.KindInt || kind == schema.KindBool || kind == schema.KindDecimal)
}

// evalPacked is eval without a table, of an input with packed texts.
func (t *tabulated) evalPacked(b *batch, x *Vector) *Vector {
	if t.usesMemo(x) {
		if m := t.memoOf(x); m != nil {
			return t.byMemo(b, x, m)
		}
	}
	if t.typ.Kind == schema.KindText && !makesTexts(t.inner) {
		return t.inner.eval(b) // it may hand the codes on, as coalesce does
	}
	return t.evalDecoded(b, x, b.wanted)
}

// makesTexts says whether an operation computes each text of its result.
func makesTexts(op operation) bool {
	switch op.(type) {
	case *textFunction, *splitter:
		return true
	}
	return false
}

// evalDecoded evaluates some rows of the batch on copies of their texts.
func (t *tabulated) evalDecoded(b *batch, x *Vector, rows []uint64) *Vector {
	known := b.copyOfRows(b.n, x.Valid)
	kernel.And(known, rows)
	list := kernel.AppendRowsFrom(Buffer[uint32](b.Scratch, b.n+64)[:0], known, 0)
	if len(list) == 0 || !t.needsText || b.overTextLimit() {
		return b.only(rows, t.inner)
	}
	taken := b.TakeTexts(x, list)
	if taken == nil {
		return b.only(rows, t.inner)
	}
	codes := zeros[int64](b.Scratch, b.n)
	for i, row := range list {
		codes[row] = int64(i)
	}
	decoded := b.OfInts(schema.KindText, codes, known, taken.Lo, taken.Hi)
	decoded.Dict = taken.Dict

	whole := b.inputs[t.input]
	b.inputs[t.input] = decoded
	out := b.only(rows, t.inner)
	b.inputs[t.input] = whole
	return out
}

// memoOf returns the memo for the codes of x; nil while clearing one would cost more than the rows so far have.
func (t *tabulated) memoOf(x *Vector) *memo {
	var others []*memo
	if memos := t.memos.Load(); memos != nil {
		others = *memos
	}
	for _, m := range others {
		if m.dict == x.Dict && x.Hi < int64(len(m.entries)) {
			return m
		}
	}
	size := x.Dict.Len()
	if size > maxCodeTable || x.Hi >= int64(size) || t.rowsWithoutMemo.Add(int64(x.n))*clearedPerRow < int64(size) {
		return nil
	}
	t.rowsWithoutMemo.Store(0)
	// Of two goroutines that add a memo at once one may lose its own, and makes another.
	m := &memo{dict: x.Dict, entries: make([]atomic.Uint32, size)}
	memos := append([]*memo{m}, others[:min(len(others), maxMemos-1)]...)
	t.memos.Store(&memos)
	return m
}

// maxMemos bounds the memos that one operation keeps: one for each shard of a base.
const maxMemos = 16

// byMemo looks the results up, and computes those that are not known.
func (t *tabulated) byMemo(b *batch, x *Vector, m *memo) *Vector {
	values := zeros[int64](b.Scratch, b.n)
	open, valid := b.copyOfRows(b.n, b.wanted), b.known(x)
	switch x.width {
	case 2:
		lookUpMemo(m, values, x.U16(), x.base, valid, open)
	case 4:
		lookUpMemo(m, values, x.U32(), x.base, valid, open)
	default:
		lookUpMemo(m, values, b.Ints(x), 0, valid, open)
	}
	// The open rows are the cache misses, and the null inputs, which have no code to be cached under.
	if kernel.Any(open) {
		results := b.conform(t.evalDecoded(b, x, open), t.typ)
		if results == nil {
			return nil
		}
		for row := range scan.RowsOf(open) {
			entry := uint32(memoNull)
			if !results.Null(row) {
				values[row] = results.Int(row)
				valid[row>>6] |= 1 << (row & 63)
				entry = memoEntry(values[row])
			}
			if !x.Null(row) {
				m.entries[x.Int(row)].Store(entry)
			}
		}
	}
	if t.typ.Kind == schema.KindBool {
		bools := zeros[uint64](b.Scratch, kernel.Words(b.n))
		for row, value := range values {
			bools[row>>6] |= uint64(value&1) << (row & 63)
		}
		return b.OfBits(b.n, bools, valid)
	}
	lo, hi := Bounds(values, valid)
	if hi < lo {
		return b.Nulls(b.n)
	}
	out := b.OfInts(t.typ.Kind, values, valid, lo, hi)
	out.Scale = t.typ.Scale
	return out
}

// lookUpMemo sets the values of the rows in valid, and leaves in it those whose result is known and not null. It takes all rows whose
// result is known out of open.
func lookUpMemo[T index](m *memo, values []int64, codes []T, base int64, valid, open []uint64) {
	entries := m.entries[base:]
	for word, rows := range valid {
		codes, values := codes[word<<6:], values[word<<6:]
		var known, notNull uint64
		for ; rows != 0; rows &= rows - 1 {
			i := bits.TrailingZeros64(rows)
			entry := int64(entries[codes[i]].Load())
			values[i] = entry - memoZero
			known |= rows & -rows & uint64((memoUnknown-entry)>>63)
			notNull |= rows & -rows & uint64((memoNull-entry)>>63)
		}
		open[word] &^= known
		valid[word] = notNull
	}
}

func memoEntry(result int64) uint32 {
	if result <= -memoLimit || result >= memoLimit {
		return memoUnknown
	}
	return uint32(result + memoZero)
}
