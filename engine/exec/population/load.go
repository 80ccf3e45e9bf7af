package population

import (
	"context"
	"errors"
	"math"
	"sync"
	"sync/atomic"

	"github.com/musterdb/muster/engine/exec/eval"
	"github.com/musterdb/muster/engine/exec/vector"
	"github.com/musterdb/muster/engine/internal/scan"
	"github.com/musterdb/muster/engine/reserve"
	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/engine/scalar/exact"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage"
	"github.com/musterdb/muster/storage/column"
	"github.com/musterdb/muster/storage/kernel"
	"github.com/musterdb/muster/storage/schema"
)

// run is one call of Resolve or Summarise.
type run struct {
	ctx      context.Context
	pool     Pool
	query    *plan.Query
	schema   *schema.Schema
	views    []*storage.View
	known    []eval.Known // of each view
	history  History
	exchange Exchange
	budget   int64
	limits
	used atomic.Int64

	leaseMu sync.Mutex
	lease   reserve.Lease // for the most that was used
}

// limits say when contacts are sorted instead of counted, and in how many buckets they are counted. Tests have
// small ones, so that few contacts go through all that many do.
type limits struct {
	few, most  uint64 // contacts of one span, and of all spans together, that are fetched and sorted. Among few, OF SAME seeks no singles
	bucketBits int    // of a word that one histogram looks at, where one span is divided
	sorted     int    // contacts, at least 2, that are sorted without looking whether the statement has ended
}

var usual = limits{few: 1 << 13, most: 1 << 16, bucketBits: 16, sorted: 1 << 12}

// each runs a task for each shard on the pool's workers.
func (r *run) each(f func(ctx context.Context, shard int) error) error {
	return r.pool.Each(r.ctx, len(r.views), f)
}

// take counts bytes against the budget. What a relative needs while it is found is given back as a whole.
func (r *run) take(bytes int64) error {
	used := r.used.Add(bytes)
	if used > r.budget {
		return diag.New(diag.Limit, diag.Span{}, "what is asked of the whole population needs more than the statement's %d MiB of memory", r.budget>>20).
			WithHint("narrow the population with AMONG")
	}
	r.leaseMu.Lock()
	defer r.leaseMu.Unlock()
	return r.lease.Cover(used)
}

// population is the members of a plan.Ranked with their values, in all shards.
type population struct {
	*run
	shards []*shard
	typ    plan.Type
	// wide says that values are rounded in their order: what they do not tell apart, the tails do.
	wide    bool
	numbers bool // all ids are whole numbers
	n       uint64
	lo, hi  int64 // of the values, if there are members
}

// shard is the members in one shard.
type shard struct {
	view   *storage.View
	by     *eval.By
	chunks []chunk
}

// errWide is the error of a value that does not fit into 64 bits.
var errWide = errors.New("a value does not fit into 64 bits")

// load finds the members of a population and their values.
func (r *run) load(of *plan.Ranked) (*population, error) {
	p := &population{run: r, typ: of.By.Type()}
	p.wide = p.typ.Quotient || p.typ.Kind == schema.KindText
	took := p.used.Load()
	tooWide, err := p.loadAll(of)
	if tooWide && err == nil {
		p.used.Store(took)
		p.wide = true
		_, err = p.loadAll(of)
	}
	return p, err
}

// loadAll loads every shard, unless a value of any share does not fit into 64 bits.
func (p *population) loadAll(of *plan.Ranked) (tooWide bool, err error) {
	p.shards, p.n, p.numbers = make([]*shard, len(p.views)), 0, true
	err = p.each(func(ctx context.Context, i int) (err error) {
		p.shards[i], err = p.loadShard(ctx, i, of)
		return err
	})
	if errors.Is(err, errWide) {
		return p.joinBounds(true)
	} else if err != nil {
		return false, p.announce(err)
	}
	for _, s := range p.shards {
		for i := range s.chunks {
			c := &s.chunks[i]
			p.count(uint64(c.n), c.lo, c.hi)
		}
		p.numbers = p.numbers && numericIDs(s.view)
	}
	return p.joinBounds(false)
}

// count adds to the number of members and to the bounds of their values.
func (p *population) count(n uint64, lo, hi int64) {
	if n == 0 {
		return
	}
	if p.n == 0 {
		p.lo, p.hi = lo, hi
	}
	p.lo, p.hi = min(p.lo, lo), max(p.hi, hi)
	p.n += n
}

func (p *population) loadShard(ctx context.Context, i int, of *plan.Ranked) (*shard, error) {
	v := p.views[i]
	by, err := eval.CompileBy(p.query, of.Among, of.By, p.schema, v, p.known[i])
	if err != nil {
		return nil, err
	}
	s := &shard{view: v, by: by, chunks: make([]chunk, v.Chunks())}
	l := loader{population: p, w: by.Worker()}
	defer l.w.Close()
	for k := range s.chunks {
		if err := l.load(ctx, s, k); err != nil {
			return nil, err
		}
	}
	return s, nil
}

// loader fills the chunks of one shard.
type loader struct {
	*population
	w *eval.ByWorker
}

func (l *loader) load(ctx context.Context, s *shard, k int) error {
	c := &s.chunks[k]
	n := s.view.ChunkLen(k)
	members := make([]uint64, kernel.Words(n))
	if err := l.w.Bits(ctx, k, members); err != nil || !kernel.Any(members) {
		return err
	}
	c.members = members
	values, err := l.w.Vector(ctx, k, members)
	if err != nil {
		return err
	}
	numbers := l.numbersOf(values, members)
	if numbers == nil {
		if numbers, err = l.byRow(ctx, k, n, members); err != nil {
			return err
		}
	}
	return l.take(int64(8*len(members)) + c.setNumbers(&l.w.Scratch, numbers, numbers == values && l.w.Stored(k)))
}

// numbersOf returns what number does of some rows of a vector; nil if there is no vector, or 64 bits may not suffice.
func (l *loader) numbersOf(v *vector.Vector, rows []uint64) *vector.Vector {
	s := &l.w.Scratch
	if v != nil && v.Kind == schema.KindDuration {
		v = s.Round(v, 0)
	}
	if v == nil || v.Kind == schema.KindNull || !l.wide && v.Kind != schema.KindFloat {
		return v
	}
	numbers, rows := vector.Buffer[int64](s, v.Len()), s.Both(v.Len(), rows, v.Valid)
	if v.Kind == schema.KindText {
		var buf column.TextBuffer
		for i := range scan.RowsOf(rows) {
			numbers[i] = textNumber(v.Text(i, &buf))
		}
	} else {
		for i, f := range s.Floats(v) {
			numbers[i] = exact.RankFloat(f)
		}
	}
	return s.OfInts(schema.KindInt, numbers, rows, math.MinInt64, math.MaxInt64)
}

// byRow evaluates the numbers of some of the n rows of a chunk one by one.
func (l *loader) byRow(ctx context.Context, k, n int, rows []uint64) (*vector.Vector, error) {
	numbers, have := make([]int64, n), make([]uint64, len(rows))
	err := l.w.Each(ctx, k, rows, func(row int, v scalar.Value) (err error) {
		numbers[row], err = l.number(v)
		have[row>>6] |= 1 << (row & 63)
		return err
	})
	return l.w.OfInts(schema.KindInt, numbers, have, math.MinInt64, math.MaxInt64), err
}

// textNumber returns the number of a text: its first bytes, in their order.
func textNumber(text []byte) int64 {
	w, _ := textWord(text)
	return int64(w ^ 1<<63)
}

// number returns the whole number that a value is ranked by: the value itself, unless the population is wide.
func (p *population) number(v scalar.Value) (int64, error) {
	switch {
	case v.Kind == schema.KindText:
		return textNumber([]byte(v.S)), nil
	case p.wide || p.typ.Kind == schema.KindFloat:
		return exact.RankFloat(numberOf(v).Float64()), nil
	case !v.IsNumber():
		return v.I, nil
	}
	x, ok := v.Num.Fits(p.typ.Scale)
	if !ok {
		return 0, errWide
	}
	return x, nil
}

// numberOf returns the number of a value that has one.
func numberOf(v scalar.Value) exact.Number {
	if v.IsNumber() {
		return v.Num
	}
	return exact.FromInt(v.I)
}
