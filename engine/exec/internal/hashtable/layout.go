package hashtable

import (
	"math"
	"math/bits"
	"slices"

	"github.com/musterdb/muster/engine/internal/recycle"
	"github.com/musterdb/muster/query/fastpath"
	"github.com/musterdb/muster/storage/kernel"
)

// Null is a value like any other, except that it does not widen the range of its column.
const Null = math.MinInt64

// valueRange is so many integers from the first on. With a size of unbounded it is all of them.
type valueRange struct{ first, size int64 }

const (
	// A packed key of roomyBits leaves an entry room for 16 million ordinals, and one of maxPackedBits for 65,000.
	roomyBits     = 40
	maxPackedBits = 48
	unbounded     = 1 << maxPackedBits
)

func (r valueRange) last() int64 { return r.first + r.size - 1 }

// codes returns how many results code has.
func (r valueRange) codes() uint64 { return uint64(r.size) + 2 }

// code returns the offset of a value in the range. The next code is for all values outside, and the last for Null.
func (r valueRange) code(value int64) uint64 {
	if offset := uint64(value - r.first); offset < uint64(r.size) {
		return offset
	}
	return uint64(r.size) + kernel.Bit(value == Null)
}

// include widens the range to some values. It at least doubles, so that a column causes few changes of the layout.
func (r *valueRange) include(values []int64) {
	if r.size == unbounded {
		return
	}
	lo, hi := kernel.Bounds(values)
	if lo == Null {
		lo = math.MaxInt64
		for _, value := range values {
			lo = min(lo, value-1) // Null wraps around
		}
		lo++
	}
	switch {
	case hi == Null || lo >= r.first && hi <= r.last():
		return
	case lo < math.MinInt64/4 || hi > math.MaxInt64/4:
		r.size = unbounded
		return
	case r.size == 0:
	case hi > r.last():
		lo = min(lo, r.first)
		hi = max(hi, r.last()+r.size)
	default:
		lo = min(lo, r.first-r.size)
		hi = r.last()
	}
	if lo > 0 && lo <= hi/2 { // codes and counts begin at 0
		lo = 0
	}
	*r = valueRange{lo, min(hi-lo+1, unbounded)}
}

// layoutKind is one of the layouts in the package's comment.
type layoutKind uint8

const (
	plain layoutKind = iota
	packed
	windowed
	leading
	direct
)

// layout says how keys become positions, which are numbers with a digit for each field.
type layout struct {
	kind   layoutKind
	fields []field
}

type field struct {
	column int
	valueRange
}

func (l layout) hasArray() bool { return l.kind == direct || l.kind == leading || l.kind == windowed }

// positions returns how many there are, or unbounded.
func (l layout) positions() uint64 {
	product := uint64(1)
	for _, f := range l.fields {
		high, low := bits.Mul64(product, f.codes())
		if high != 0 || low >= unbounded {
			return unbounded
		}
		product = low
	}
	return product
}

func (l layout) covers(ranges []valueRange) bool {
	if l.kind == windowed {
		return true
	}
	for _, f := range l.fields {
		if r := ranges[f.column]; r.size > 0 && (r.first < f.first || r.last() > f.last()) {
			return false
		}
	}
	return true
}

func (l layout) resembles(other layout) bool {
	if l.kind == windowed && other.kind == windowed {
		return l.fields[0] == other.fields[0]
	}
	return l.kind == other.kind && (l.kind != leading || l.fields[0].column == other.fields[0].column)
}

// pack sets the position of each key of a batch.
func (l layout) pack(positions []uint64, b *batch) {
	sums, digits := viewAs[int64](positions), b.words[:b.len]
	first := l.fields[0]
	first.setDigits(sums, b.keys[first.column], b)
	packed := first.codes()
	for _, f := range l.fields[1:] {
		if max(packed, f.codes()) > math.MaxInt32 {
			f.appendDigits(positions, b.keys[f.column])
		} else {
			kernel.Mul32(sums, sums, fill(digits, int64(f.codes())))
			f.setDigits(digits, b.keys[f.column], b)
			kernel.Add(sums, sums, digits)
		}
		packed *= f.codes()
	}
}

// setDigits sets the code of each value.
func (r valueRange) setDigits(digits, values []int64, b *batch) {
	if r.first == 0 {
		copy(digits, values)
	} else {
		kernel.Sub(digits, values, fill(digits, r.first))
	}
	outside := b.bitmap()
	clear(outside)
	if r.size > 0 {
		kernel.Range64(outside, viewAs[uint64](digits), 0, uint64(r.size-1))
	}
	kernel.NotOf(outside, outside, b.len)
	for w, word := range outside {
		for ; word != 0; word &= word - 1 {
			row := w<<6 + bits.TrailingZeros64(word)
			digits[row] = int64(r.code(values[row]))
		}
	}
}

// fill sets at most batchRows words to one value.
func fill(words []int64, value int64) []int64 {
	kernel.Widen8(words, zeroBytes[:len(words)], value)
	return words
}

var zeroBytes [batchRows]uint8

//go:noinline
func (r valueRange) appendDigits(positions []uint64, values []int64) {
	codes := r.codes()
	for i, value := range values[:len(positions)] {
		positions[i] = positions[i]*codes + r.code(value)
	}
}

const golden = 0x9E3779B97F4A7C15

// hashMask returns the bits that the hash of a position has.
func (l layout) hashMask() uint64 {
	return math.MaxUint64 << (64 - max(roomyBits, bits.Len64(l.positions()-1)))
}

// hashPositions turns positions into hashes within a mask. Each step can be undone, so different positions have different hashes.
//
//go:noinline
func hashPositions(positions []uint64, mask uint64) {
	factor := golden&mask | -mask
	for i, position := range positions {
		hash := position * factor
		positions[i] = (hash ^ hash>>(roomyBits/2)&mask) * golden
	}
}

// hashValue adds the value of a further column to a hash.
func hashValue(hash uint64, value int64) uint64 {
	hash = (hash ^ uint64(value)) * golden
	return (hash ^ hash>>32) * golden
}

// A position costs time whether or not a key has it. So an array must be repaid by its keys, or by the rows that are looked up in it
// while it fits the cache.
const (
	freePositions   = 1 << 10
	positionsPerKey = 16
	positionsPerRow = 16
	cachedPositions = 1 << 18
)

func (t *Table[T]) maxPositions(m Memory) uint64 {
	keys := max(t.len, t.expected)
	repaid := max(freePositions, positionsPerKey*keys, min(positionsPerRow*t.rows, cachedPositions))
	// Where memory is short, an array takes no more than the index that it replaces.
	return uint64(min(int64(repaid), max(m.Spare/4, 3*int64(t.len))))
}

func (t *Table[T]) includeInRanges(b *batch) {
	for i, values := range b.keys {
		t.ranges[i].include(values)
	}
}

func (t *Table[T]) allFields() []field {
	fields := make([]field, len(t.ranges))
	for column, r := range t.ranges {
		fields[column] = field{column, r}
	}
	return fields
}

func (t *Table[T]) setLayout(l layout) {
	t.layout = l
	t.hashMask = l.hashMask()
}

func (t *Table[T]) bestLayout(m Memory) layout {
	all := layout{direct, t.allFields()}
	limit := t.maxPositions(m)
	if all.positions() <= limit && fastpath.On(fastpath.DirectIndex) {
		return all
	}
	first := slices.IndexFunc(all.fields, func(f field) bool { return f.codes() <= limit && t.separatesKeys(f) })
	if first >= 0 && fastpath.On(fastpath.DirectIndex) {
		return layout{leading, all.fields[first : first+1]}
	}
	window, found := t.findWindow(limit)
	if found && fastpath.On(fastpath.DirectIndex) {
		return layout{windowed, []field{{0, window}}}
	}
	return t.hashedLayout()
}

func (t *Table[T]) hashedLayout() layout {
	all := layout{packed, t.allFields()}
	if all.positions() == unbounded {
		return layout{kind: plain}
	}
	// Unused positions cost nothing in an index, so the fields share the spare bits and seldom have to grow again.
	spareBits := max(0, roomyBits-bits.Len64(all.positions())) / len(all.fields)
	for i := range all.fields {
		f := &all.fields[i]
		more := f.size<<spareBits - f.size
		f.first -= more / 4
		f.size += more
	}
	return all
}

// separatesKeys reports whether three quarters of the keys differ in a field.
func (t *Table[T]) separatesKeys(f field) bool {
	if f.size < int64(max(t.len, t.expected, freePositions))*3/4 {
		return false
	}
	used := recycle.Make[uint64](kernel.Words(int(f.codes())))
	defer recycle.Free(&used)
	for _, value := range t.columns[f.column] {
		code := f.code(int64(value))
		used[code>>6] |= 1 << (code & 63)
	}
	return kernel.Count(used) >= t.len*3/4
}

// review chooses the layout again if a column has outgrown it, or the keys or the rows have multiplied.
func (t *Table[T]) review(m Memory, rows int) (best layout, isBetter bool) {
	t.rows += rows
	covers := !t.isStale && t.layout.covers(t.ranges)
	if covers && (t.layout.kind == direct || t.hasGoodWindow() || t.len < t.reviewAtKeys && t.rows < t.reviewAtRows) {
		return t.layout, false
	}
	t.reviewAtKeys = max(2*t.len, batchRows)
	t.reviewAtRows = 4 * t.rows
	best = t.bestLayout(m)
	return best, !covers || !best.resembles(t.layout)
}

// rebuild puts all keys into another layout.
func (t *Table[T]) rebuild(m Memory, l layout) error {
	if err := m.charge(-t.index.Bytes()); err != nil {
		return err
	}
	t.index.free()
	t.setLayout(l)
	t.isStale = false
	positions, hashed := 0, max(t.len, t.expected)
	if l.hasArray() {
		positions, hashed = int(l.positions()), 0
	}
	if err := replace(m, &t.array, positions); err != nil {
		return err
	}
	if err := t.index.Reserve(m, hashed, t.len); err != nil {
		return err
	}
	b := newBatch(len(t.columns))
	defer b.release()
	for from := 0; from < t.len; from += batchRows {
		loadRange(b, t.columns, from, min(from+batchRows, t.len))
		if err := t.reinsert(m, b, from); err != nil {
			return err
		}
	}
	return nil
}

// reinsert adds a batch of the table's own keys, whose ordinals begin at first.
func (t *Table[T]) reinsert(m Memory, b *batch, first int) error {
	rows := allRows[:b.len]
	if first>>6 < len(t.unindexed) {
		kernel.Fill(b.bitmap(), b.len)
		for i, word := range t.unindexed[first>>6 : min(len(t.unindexed), kernel.Words(first+b.len))] {
			b.bits[i] &^= word
		}
		rows = kernel.AppendRowsFrom(b.pending[:0], b.bitmap(), 0)
	}
	if t.layout.hasArray() {
		t.layout.pack(b.positions[:b.len], b)
		collided := b.pending[:0]
		for _, row := range rows {
			if cell := &t.array[b.positions[row]]; *cell == 0 && !t.layout.isOutlier(b.positions[row]) {
				*cell = int32(first) + int32(row) + 1
			} else {
				collided = append(collided, row)
			}
		}
		rows = collided
	}
	if err := t.index.Reserve(m, len(rows), t.len); err != nil {
		return err
	}
	t.hash(b, rows)
	t.index.Prefetch(b.hashes[:], rows)
	for _, row := range rows {
		place, _ := t.index.Probe(b.hashes[row], func(int32) bool { return false })
		t.index.Set(place, b.hashes[row], int32(first)+int32(row))
	}
	return nil
}
