package population

import (
	"cmp"
	"context"
	"math"
	"math/bits"
	"slices"
	"sync"

	"github.com/musterdb/muster/storage/kernel"
)

// boundary is a place in the order: before the first contact that is not before it.
type boundary struct {
	key  uint64
	tail []uint64 // a beginning is before all that begin with it; none: before all with the key
	at   place    // of the contact itself, where it was looked for
}

// place is where a contact is.
type place struct{ shard, chunk, row int }

// elsewhere is the shard of a contact that another share has.
const elsewhere = -1

// order is a population in an order of its values: contacts go by key, then by tail.
type order struct {
	*population
	desc bool
	flip uint64 // key = value XOR flip
	seek seek
}

// seek is what is looked for at a cut.
type seek uint8

const (
	theCut     seek = iota // a boundary, of no contact in particular
	theKey                 // the key of the contact behind the cut
	theContact             // the contact behind the cut, with its place
)

func (p *population) ordered(desc bool) *order {
	o := &order{population: p, desc: desc, flip: 1 << 63}
	if desc {
		o.flip = math.MaxInt64
	}
	return o
}

func (o *order) key(value int64) uint64 { return uint64(value) ^ o.flip }
func (o *order) value(key uint64) int64 { return int64(key ^ o.flip) }

// keys returns the bounds of the members' keys.
func (o *order) keys() (lo, hi uint64) {
	lo, hi = o.key(o.lo), o.key(o.hi)
	return min(lo, hi), max(lo, hi)
}

// span is the contacts between two words, both included, and the cuts between them: numbers of contacts of the
// whole order that are before a cut.
type span struct {
	lo, hi uint64
	below  uint64 // contacts before the span
	n      uint64 // contacts in it
	cuts   []int  // ascending; indexes of the cuts that are asked for
}

// words is where the contacts of a span lie that is divided: a word for each, by which they are in order.
type words interface {
	// count adds the contacts of a shard to the buckets that their words lie in.
	count(ctx context.Context, shard int, b *buckets) error
	// fetch calls f with the contacts of a shard whose words lie in spans.
	fetch(ctx context.Context, shard int, spans []span, f func(span int, b boundary) error) error
	// before returns the boundary before all contacts with a word or a greater one.
	before(word uint64) boundary
	// equal returns the words that put contacts with one word in order, and their bounds.
	equal(word uint64) (next words, lo, hi uint64, err error)
}

// cuts finds the boundaries behind so many first contacts, ascending numbers below that of all.
func (o *order) cuts(before []uint64) ([]boundary, error) {
	out := make([]boundary, len(before))
	all := make([]int, len(before))
	for i := range all {
		all[i] = i
	}
	lo, hi := o.keys()
	s := span{lo: lo, hi: hi, n: o.n, cuts: all}
	d := divider{order: o, asked: before, out: out}
	return out, d.divide(&keyWords{o}, []span{s})
}

// divider finds cuts.
type divider struct {
	*order
	asked []uint64
	out   []boundary
}

// divide finds the cuts in spans, whose contacts w knows.
func (d *divider) divide(w words, open []span) error {
	var few, same []span
	left := d.most
	for len(open) > 0 {
		rest := open[:0]
		for _, s := range open {
			switch {
			case s.lo == s.hi && d.seek == theKey:
				d.settle(&s, w.before(s.lo))
			case s.n <= min(left, d.few):
				left -= s.n
				few = append(few, s)
			case s.lo == s.hi:
				same = append(same, s)
			default:
				rest = append(rest, s)
			}
		}
		var err error
		if open, err = d.split(w, rest); err != nil {
			return err
		}
	}
	if err := d.sort(w, few); err != nil {
		return err
	}
	return d.within(w, same)
}

// settle notes the boundary of all cuts of a span.
func (d *divider) settle(s *span, b boundary) {
	for _, cut := range s.cuts {
		d.out[cut] = b
	}
}

// within finds the cuts between contacts of equal words.
func (d *divider) within(w words, same []span) error {
	for len(same) > 0 {
		few, n := 0, uint64(0)
		for few < len(same) && n+same[few].n <= d.most {
			n += same[few].n
			few++
		}
		if few > 0 {
			if err := d.sort(w, same[:few]); err != nil {
				return err
			}
			same = same[few:]
			continue
		}
		s := same[0]
		next, lo, hi, err := w.equal(s.lo)
		if err != nil {
			return err
		}
		s.lo, s.hi = lo, hi
		if err := d.divide(next, []span{s}); err != nil {
			return err
		}
		same = same[1:]
	}
	return nil
}

// split counts the contacts of spans in buckets, and returns the buckets in which there are cuts.
func (d *divider) split(w words, open []span) ([]span, error) {
	if len(open) == 0 {
		return nil, nil
	}
	total, err := d.histogram(w, open)
	if err != nil {
		return nil, err
	}
	var out []span
	for i := range open {
		s := &open[i]
		b := s.bucket(total, i)
		for next := 0; next < len(s.cuts); {
			cut := d.asked[s.cuts[next]]
			in := b.with(cut)
			if cut == in.below && d.seek == theCut {
				d.out[s.cuts[next]] = w.before(in.lo)
				next++
				continue
			}
			for next < len(s.cuts) && d.asked[s.cuts[next]] < in.below+in.n {
				in.cuts = append(in.cuts, s.cuts[next])
				next++
			}
			out = append(out, in)
		}
	}
	return out, nil
}

// buckets are counters of the words of spans: a stretch of size counters for each span, of 2^shift words each.
type buckets struct {
	spans []span
	los   []uint64
	shift []uint8
	size  int
	n     []uint32
}

// layout returns the buckets of spans without their counters, most bits of them together where that can be.
func layout(spans []span, most int) buckets {
	log := max(4, most-bits.Len(uint(len(spans)-1)))
	b := buckets{spans: spans, size: 1 << log}
	for _, s := range spans {
		b.los = append(b.los, s.lo)
		b.shift = append(b.shift, uint8(max(0, bits.Len64(s.hi-s.lo)-log)))
	}
	return b
}

// of returns the counters of span i.
func (b *buckets) of(i int) []uint32 { return b.n[i*b.size : (i+1)*b.size] }

// add counts a word, if it lies in a span.
func (b *buckets) add(word uint64) {
	i, found := slices.BinarySearch(b.los, word)
	if !found {
		i--
	}
	if i >= 0 && word <= b.spans[i].hi {
		b.n[i*b.size+int((word-b.los[i])>>b.shift[i])]++
	}
}

// totals are the counters of all shards.
type totals struct {
	buckets
	n []uint64
}

// histogram counts the contacts of spans in all shards.
func (d *divider) histogram(w words, spans []span) (*totals, error) {
	t := &totals{buckets: layout(spans, d.bucketBits)}
	t.n = make([]uint64, len(spans)*t.size)
	var mu sync.Mutex
	var spare [][]uint32 // counters that no worker has. They go on counting in the next shard, unless they could overflow
	empty := func(counters []uint32) {
		for i, n := range counters {
			t.n[i] += uint64(n)
		}
		clear(counters)
	}
	err := d.each(func(ctx context.Context, shard int) error {
		b := t.buckets
		mu.Lock()
		if last := len(spare) - 1; last >= 0 {
			b.n, spare = spare[last], spare[:last]
		}
		mu.Unlock()
		if b.n == nil {
			b.n = make([]uint32, len(t.n))
		}
		if err := w.count(ctx, shard, &b); err != nil {
			return err
		}
		mu.Lock()
		defer mu.Unlock()
		if d.n > math.MaxUint32 {
			empty(b.n)
		}
		spare = append(spare, b.n)
		return nil
	})
	if err != nil {
		return nil, err
	}
	for _, counters := range spare {
		empty(counters)
	}
	return t, d.joinHistogram(t.n)
}

// walk goes through the buckets of a span.
type walk struct {
	span
	n     []uint64
	shift uint8
	at    int
	below uint64
}

func (s *span) bucket(t *totals, i int) *walk {
	return &walk{span: *s, n: t.n[i*t.size : (i+1)*t.size], shift: t.shift[i], below: s.below}
}

// with returns the bucket with a contact, by the number of those before it. The numbers that it is asked for
// ascend.
func (w *walk) with(before uint64) span {
	for w.below+w.n[w.at] <= before {
		w.below += w.n[w.at]
		w.at++
	}
	lo := w.lo + uint64(w.at)<<w.shift
	hi := lo + min(w.hi-lo, 1<<w.shift-1)
	return span{lo: lo, hi: hi, below: w.below, n: w.n[w.at]}
}

func compareBoundaries(a, b boundary) int {
	switch {
	case a.key < b.key:
		return -1
	case a.key > b.key:
		return 1
	}
	return slices.Compare(a.tail, b.tail)
}

// sort fetches the contacts of a few spans and finds the cuts between them.
func (d *divider) sort(w words, spans []span) error {
	if len(spans) == 0 {
		return nil
	}
	slices.SortFunc(spans, func(a, b span) int {
		if a.lo < b.lo {
			return -1
		}
		return 1
	})
	found := make([][]boundary, len(spans))
	for i, s := range spans {
		found[i] = make([]boundary, 0, s.n)
	}
	var mu sync.Mutex
	size := int64(0)
	add := func(span int, b boundary) error {
		mu.Lock()
		defer mu.Unlock()
		found[span] = append(found[span], b)
		more := int64(8*len(b.tail) + entryBytes)
		size += more
		return d.take(more)
	}
	err := d.each(func(ctx context.Context, shard int) error { return w.fetch(ctx, shard, spans, add) })
	if err == nil {
		err = d.joinFetched(found, add)
	}
	if err != nil {
		return err
	}
	d.used.Add(-size)
	for i, s := range spans {
		if err := d.arrange(found[i], s.below, s.cuts); err != nil {
			return err
		}
		for _, cut := range s.cuts {
			d.out[cut] = found[i][d.asked[cut]-s.below]
		}
	}
	return nil
}

// arrange puts the boundaries that cuts ask for in their places; below is how many contacts are before the list. It
// divides the list as quicksort does, and leaves alone what no cut lies in.
func (d *divider) arrange(list []boundary, below uint64, cuts []int) error {
	if len(cuts) == 0 {
		return nil
	}
	if err := d.ctx.Err(); err != nil {
		return err
	}
	if len(list) <= d.sorted {
		slices.SortFunc(list, compareBoundaries)
		return nil
	}
	mid := partition(list)
	right, _ := slices.BinarySearchFunc(cuts, below+uint64(mid), func(cut int, first uint64) int { return cmp.Compare(d.asked[cut], first) })
	if err := d.arrange(list[:mid], below, cuts[:right]); err != nil {
		return err
	}
	return d.arrange(list[mid:], below+uint64(mid), cuts[right:])
}

// partition moves three or more boundaries so that those before the returned place, which is none of the ends, are not after any of
// the others (Hoare's scheme).
func partition(list []boundary) int {
	three := []boundary{list[0], list[len(list)/2], list[len(list)-1]}
	slices.SortFunc(three, compareBoundaries)
	pivot := three[1]
	for i, j := 0, len(list)-1; ; i, j = i+1, j-1 {
		for compareBoundaries(list[i], pivot) < 0 {
			i++
		}
		for compareBoundaries(list[j], pivot) > 0 {
			j--
		}
		if i >= j {
			return i
		}
		list[i], list[j] = list[j], list[i]
	}
}

// entryBytes is what a contact that was fetched takes beside its tail, and while slices grow.
const entryBytes = 128

// spanOf returns which of ascending spans a word lies in, or −1.
func spanOf(spans []span, word uint64) int {
	lo, hi := 0, len(spans)
	for lo < hi {
		mid := int(uint(lo+hi) >> 1)
		if spans[mid].hi < word {
			lo = mid + 1
		} else {
			hi = mid
		}
	}
	if lo < len(spans) && spans[lo].lo <= word {
		return lo
	}
	return -1
}

// keyWords are the keys of all members.
type keyWords struct{ *order }

func (w *keyWords) before(word uint64) boundary { return boundary{key: word} }

func (w *keyWords) count(ctx context.Context, shard int, b *buckets) error {
	for k := range w.shards[shard].chunks {
		if err := ctx.Err(); err != nil {
			return err
		}
		if c := &w.shards[shard].chunks[k]; c.n > 0 {
			w.countChunk(c, b)
		}
	}
	return nil
}

// chunkKeys returns the bounds of the keys of a chunk.
func (o *order) chunkKeys(c *chunk) (lo, hi uint64) {
	lo, hi = o.key(c.lo), o.key(c.hi)
	return min(lo, hi), max(lo, hi)
}

// overlap returns the spans, from and up to an index, that share words with [lo, hi].
func overlap(spans []span, lo, hi uint64) (from, to int) {
	for from < len(spans) && spans[from].hi < lo {
		from++
	}
	for to = from; to < len(spans) && spans[to].lo <= hi; {
		to++
	}
	return from, to
}

// fewScans is the number of scans of a chunk that cost less than one search for each of its rows.
const fewScans = 32

func (w *keyWords) countChunk(c *chunk, b *buckets) {
	lo, hi := w.chunkKeys(c)
	from, to := overlap(b.spans, lo, hi)
	switch {
	case from == to:
	case c.u8 != nil:
		w.countBytes(c, b)
	case to == from+1:
		w.countOne(c, c.members, b.of(from), b.los[from], b.shift[from])
	case to-from <= fewScans:
		rows := make([]uint64, len(c.members))
		for i := from; i < to; i++ {
			w.rowsOf(c, rows, &b.spans[i])
			w.countOne(c, rows, b.of(i), b.los[i], b.shift[i])
		}
	default:
		_ = eachBit(c.members, func(row int) error {
			b.add(w.key(c.value(row)))
			return nil
		})
	}
}

// countBytes counts values of a byte each by themselves first.
func (w *keyWords) countBytes(c *chunk, b *buckets) {
	var n [256]uint64
	c.countRaw(&n)
	for raw, rows := range n {
		if rows == 0 {
			continue
		}
		word := w.key(c.base + int64(raw))
		if i := spanOf(b.spans, word); i >= 0 {
			b.of(i)[(word-b.los[i])>>b.shift[i]] += uint32(rows)
		}
	}
}

// countOne counts the keys of some members of a chunk in the buckets of one span. The distance of a key from lo is that of the
// values, upwards or downwards.
func (w *keyWords) countOne(c *chunk, rows []uint64, n []uint32, lo uint64, shift uint8) {
	first := uint64(w.value(lo)) - uint64(c.base)
	sign, off := uint64(0), -first
	if w.desc {
		sign, off = ^uint64(0), first+1 // first − raw = first + ^raw + 1
	}
	switch {
	case c.u16 != nil:
		countInto(n, c.u16, rows, sign, off, shift)
	case c.u32 != nil:
		countInto(n, c.u32, rows, sign, off, shift)
	default:
		countInto(n, c.u64, rows, sign, off, shift)
	}
}

func countInto[T unsigned](n []uint32, values []T, rows []uint64, sign, off uint64, shift uint8) {
	for w, word := range rows {
		if word == 0 {
			continue
		}
		part := values[w<<6 : min(w<<6+64, len(values))]
		if word == ^uint64(0) {
			for _, v := range part {
				if at := ((uint64(v) ^ sign) + off) >> (shift & 63); at < uint64(len(n)) {
					n[at]++
				}
			}
			continue
		}
		for ; word != 0; word &= word - 1 {
			v := part[bits.TrailingZeros64(word)]
			if at := ((uint64(v) ^ sign) + off) >> (shift & 63); at < uint64(len(n)) {
				n[at]++
			}
		}
	}
}

// fetch gives the contacts whose keys lie in the spans.
func (w *keyWords) fetch(ctx context.Context, shard int, spans []span, f func(span int, b boundary) error) error {
	t := w.tailer(shard)
	defer t.close()
	var some []uint64
	for k := range w.shards[shard].chunks {
		if err := ctx.Err(); err != nil {
			return err
		}
		c := &w.shards[shard].chunks[k]
		if c.n == 0 {
			continue
		}
		lo, hi := w.chunkKeys(c)
		from, to := overlap(spans, lo, hi)
		if from == to {
			continue
		}
		some = slices.Grow(some[:0], len(c.members))[:len(c.members)]
		w.rowsIn(c, some, spans[from:to])
		err := t.each(ctx, k, some, func(row int, tail []uint64) error {
			key := w.key(c.value(row))
			return f(spanOf(spans, key), boundary{key, slices.Clone(tail), place{shard, k, row}})
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// rowsIn sets out to the members of a chunk whose keys lie in spans.
func (w *keyWords) rowsIn(c *chunk, out []uint64, spans []span) {
	clear(out)
	if len(spans) <= fewScans {
		rows := make([]uint64, len(out))
		for i := range spans {
			w.rowsOf(c, rows, &spans[i])
			kernel.Or(out, rows)
		}
		return
	}
	_ = eachBit(c.members, func(row int) error {
		if spanOf(spans, w.key(c.value(row))) >= 0 {
			out[row>>6] |= 1 << (row & 63)
		}
		return nil
	})
}

// rowsOf sets out to the members of a chunk whose keys lie in a span.
func (o *order) rowsOf(c *chunk, out []uint64, s *span) {
	lo, hi := o.value(s.lo), o.value(s.hi)
	c.within(out, min(lo, hi), max(lo, hi))
}

// equal returns the tails of the contacts with a key.
func (w *keyWords) equal(word uint64) (words, uint64, uint64, error) {
	v := w.value(word)
	t := &tailWords{order: w.order, key: word, rows: make([][][]uint64, len(w.shards))}
	err := w.each(func(_ context.Context, i int) error {
		s := w.shards[i]
		t.rows[i] = make([][]uint64, len(s.chunks))
		for k := range s.chunks {
			c := &s.chunks[k]
			if c.n == 0 || v < c.lo || c.hi < v {
				continue
			}
			rows := make([]uint64, len(c.members))
			if c.within(rows, v, v); kernel.Any(rows) {
				t.rows[i][k] = rows
				if err := w.take(int64(8 * len(rows))); err != nil {
					return err
				}
			}
		}
		return nil
	})
	if err != nil {
		return nil, 0, 0, err
	}
	lo, hi, err := t.spread()
	return t, lo, hi, err
}
