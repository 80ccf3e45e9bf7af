package population

import (
	"context"
	"math"
	"math/big"
	"math/bits"
	"slices"

	"github.com/musterdb/muster/engine/exec/eval"
	"github.com/musterdb/muster/engine/internal/scan"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/kernel"
	"github.com/musterdb/muster/storage/schema"
)

// top finds the contacts that IN TOP or BOTTOM is true of.
func (r *run) top(x *plan.Top) (int64, error) {
	p, err := r.load(&x.Ranked)
	if err != nil {
		return 0, err
	}
	n, err := members(x, p.n)
	if err != nil {
		return 0, err
	}
	out := make([]eval.Relative, len(p.shards))
	if n >= p.n || n == 0 {
		for i, s := range p.shards {
			out[i].Bits = s.members(n > 0)
		}
		return r.know(out), nil
	}
	o := p.ordered(!x.Bottom)
	cut, err := o.cuts([]uint64{n})
	if err != nil {
		return 0, err
	}
	err = r.each(func(ctx context.Context, i int) (err error) {
		out[i].Bits, err = o.before(ctx, i, cut[0])
		return err
	})
	return r.know(out), err
}

// members returns how many contacts of a population a Top asks for.
func members(x *plan.Top, population uint64) (uint64, error) {
	n, ok := rational(x.N)
	if !ok {
		return 0, diag.New(diag.Internal, diag.Span{}, "TOP asks for %v contacts", x.N)
	}
	if x.Percent {
		n.Mul(n, new(big.Rat).SetFrac(new(big.Int).SetUint64(population), big.NewInt(100)))
	}
	if n.Sign() <= 0 {
		return 0, nil
	}
	up := new(big.Int).Add(n.Num(), n.Denom())
	up.Sub(up, big.NewInt(1)).Quo(up, n.Denom())
	if !up.IsUint64() {
		return math.MaxUint64, nil
	}
	return up.Uint64(), nil
}

// rational returns the exact value of a number.
func rational(v schema.Value) (*big.Rat, bool) {
	switch v.Kind {
	case schema.KindInt, schema.KindDecimal:
		ten := new(big.Int).Exp(big.NewInt(10), big.NewInt(int64(v.Scale)), nil)
		return new(big.Rat).SetFrac(big.NewInt(v.I), ten), true
	case schema.KindFloat:
		r := new(big.Rat).SetFloat64(v.F)
		return r, r != nil
	}
	return nil, false
}

// members returns the bits of all members, or of none.
func (s *shard) members(all bool) [][]uint64 {
	out := make([][]uint64, len(s.chunks))
	for k := range s.chunks {
		if all {
			out[k] = s.chunks[k].members
		}
	}
	return out
}

// before returns the members of a shard that are before a boundary.
func (o *order) before(ctx context.Context, i int, b boundary) ([][]uint64, error) {
	s := o.shards[i]
	out := make([][]uint64, len(s.chunks))
	t := o.tailer(i)
	defer t.close()
	var same []uint64
	for k := range s.chunks {
		c := &s.chunks[k]
		if c.n == 0 {
			continue
		}
		if err := ctx.Err(); err != nil {
			return nil, err
		}
		out[k] = make([]uint64, len(c.members))
		if err := o.take(int64(8 * len(c.members))); err != nil {
			return nil, err
		}
		o.below(c, out[k], b.key)
		if b.tail == nil {
			continue
		}
		same = slices.Grow(same[:0], len(c.members))[:len(c.members)]
		v := o.value(b.key)
		c.within(same, v, v)
		err := t.each(ctx, k, same, func(row int, tail []uint64) error {
			if slices.Compare(tail, b.tail) < 0 {
				out[k][row>>6] |= 1 << (row & 63)
			}
			return nil
		})
		if err != nil {
			return nil, err
		}
	}
	return out, nil
}

// below sets out to the members of a chunk whose keys are below one.
func (o *order) below(c *chunk, out []uint64, key uint64) {
	if key == 0 {
		clear(out)
		return
	}
	first, last := o.value(0), o.value(key-1)
	c.within(out, min(first, last), max(first, last))
}

// ntile finds the part of each contact.
func (r *run) ntile(x *plan.Ntile) (int64, error) {
	if x.N == 0 || x.N > schema.MaxTiles {
		return 0, diag.New(diag.Limit, diag.Span{}, "ntile makes 1 to %d parts, not %d", schema.MaxTiles, x.N)
	}
	p, err := r.load(&x.Ranked)
	if err != nil {
		return 0, err
	}
	var found []boundary
	o := p.ordered(x.Desc)
	if p.n > 0 {
		if found, err = o.cuts(partEnds(p.n, x.N)); err != nil {
			return 0, err
		}
	}
	out := make([]eval.Relative, len(p.shards))
	parts := newParts(o, found)
	err = r.each(func(ctx context.Context, i int) (err error) {
		out[i].Codes, err = parts.codes(ctx, i)
		return err
	})
	return r.know(out), err
}

// partEnds returns how many contacts are before the end of each part but the last, as SQL's NTILE cuts n contacts
// in parts. Parts that get none are left out.
func partEnds(n, parts uint64) []uint64 {
	size, larger := n/parts, n%parts
	var ends []uint64
	for i := uint64(1); i < parts; i++ {
		end := i*size + min(i, larger)
		if end >= n {
			break
		}
		ends = append(ends, end)
	}
	return ends
}

// parts tells of each contact how many boundaries are not behind it.
type parts struct {
	*order
	count int
	keys  []uint64     // of the boundaries, ascending, each once
	upTo  []uint32     // the number of boundaries with smaller keys
	plain []uint32     // of those with the key that are before all contacts with it
	tied  [][]boundary // the others, ascending
	first [][]uint64   // the first words of their tails
}

func newParts(o *order, found []boundary) *parts {
	slices.SortFunc(found, compareBoundaries)
	p := &parts{order: o, count: len(found) + 1}
	for i, b := range found {
		last := len(p.keys) - 1
		if last < 0 || p.keys[last] != b.key {
			p.keys, p.upTo = append(p.keys, b.key), append(p.upTo, uint32(i))
			p.plain, p.tied, p.first = append(p.plain, 0), append(p.tied, nil), append(p.first, nil)
			last++
		}
		if b.tail == nil {
			p.plain[last]++
		} else {
			p.tied[last], p.first[last] = append(p.tied[last], b), append(p.first[last], b.tail[0])
		}
	}
	return p
}

// of returns the part of the contacts with a key, and the index of the boundaries between them, −1 if there are
// none.
func (p *parts) of(key uint64) (part uint32, tied int) {
	lo, hi := 0, len(p.keys)
	for lo < hi {
		mid := int(uint(lo+hi) >> 1)
		if p.keys[mid] < key {
			lo = mid + 1
		} else {
			hi = mid
		}
	}
	if lo == len(p.keys) {
		return uint32(p.count), -1
	}
	part = p.upTo[lo] + 1
	if p.keys[lo] != key {
		return part, -1
	}
	part += p.plain[lo]
	if p.tied[lo] == nil {
		return part, -1
	}
	return part, lo
}

// codes returns the parts of the contacts of a shard.
func (p *parts) codes(ctx context.Context, i int) ([]scan.Codes, error) {
	s := p.shards[i]
	out := make([]scan.Codes, len(s.chunks))
	t := p.tailer(i)
	defer t.close()
	for k := range s.chunks {
		if s.chunks[k].n == 0 {
			continue
		}
		if err := ctx.Err(); err != nil {
			return nil, err
		}
		var err error
		switch n := s.view.ChunkLen(k); {
		case p.count <= math.MaxUint8:
			out[k].U8, err = codesOf[uint8](ctx, p, t, k, n)
		case p.count <= math.MaxUint16:
			out[k].U16, err = codesOf[uint16](ctx, p, t, k, n)
		default:
			out[k].U32, err = codesOf[uint32](ctx, p, t, k, n)
		}
		if err != nil {
			return nil, err
		}
	}
	return out, nil
}

// codesOf returns the parts of the contacts of one chunk.
func codesOf[T unsigned](ctx context.Context, p *parts, t *tailer, k, n int) ([]T, error) {
	c := &t.s.chunks[k]
	out := make([]T, n)
	if err := p.take(int64(n * bits.Len64(uint64(^T(0))) / 8)); err != nil {
		return nil, err
	}
	tied := make([]uint64, len(c.members))
	if 2*len(p.keys) <= fewScans {
		byScans(p, c, out, tied)
	} else {
		_ = eachBit(c.members, func(row int) error {
			part, among := p.of(p.key(c.value(row)))
			out[row] = T(part)
			tied[row>>6] |= kernel.Bit(among >= 0) << (row & 63)
			return nil
		})
	}
	if !kernel.Any(tied) {
		return out, nil
	}
	last, among := uint64(0), -1 // most ties are in one key
	return out, t.each(ctx, k, tied, func(row int, tail []uint64) error {
		if key := p.key(c.value(row)); key != last || among < 0 {
			_, among = p.of(key)
			last = key
		}
		out[row] += T(p.between(among, tail))
		return nil
	})
}

// byScans sets out to what of says of each member of a chunk, and tied to those that have boundaries between them. It finds
// the members between two keys of boundaries, and those with one, by a scan each.
func byScans[T unsigned](p *parts, c *chunk, out []T, tied []uint64) {
	rows := make([]uint64, len(tied))
	assign := func(lo, hi uint64) {
		p.rowsOf(c, rows, &span{lo: lo, hi: hi})
		part, among := p.of(lo)
		for row := range scan.RowsOf(rows) {
			out[row] = T(part)
		}
		if among >= 0 {
			kernel.Or(tied, rows)
		}
	}
	next := uint64(0)
	for _, key := range p.keys {
		if next < key {
			assign(next, key-1)
		}
		assign(key, key)
		if next = key + 1; next == 0 { // the greatest key there is
			return
		}
	}
	assign(next, math.MaxUint64)
}

// between returns how many of the boundaries between contacts with one key are not behind a tail.
func (p *parts) between(among int, tail []uint64) int {
	first := p.first[among]
	lo, hi := 0, len(first)
	for lo < hi { // the number of those whose first word is smaller
		mid := int(uint(lo+hi) >> 1)
		if first[mid] < tail[0] {
			lo = mid + 1
		} else {
			hi = mid
		}
	}
	for lo < len(first) && first[lo] == tail[0] && slices.Compare(p.tied[among][lo].tail, tail) <= 0 {
		lo++
	}
	return lo
}
