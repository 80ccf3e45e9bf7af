package rows

import (
	"context"
	"slices"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/array"

	"github.com/musterdb/muster/engine/exec/answer"
	"github.com/musterdb/muster/engine/exec/eval"
	"github.com/musterdb/muster/engine/exec/gather"
	"github.com/musterdb/muster/engine/exec/order"
	"github.com/musterdb/muster/engine/internal/idorder"
	"github.com/musterdb/muster/engine/reserve"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/fastpath"
	"github.com/musterdb/muster/storage/kernel"
)

// Rank answers an ordered statement as Select does. bound is shared by the shards of the statement, so that each leaves out rows
// that those of others have beaten; nil if the shard is asked alone.
func (p *Program) Rank(ctx context.Context, bound *order.Bound, emit func(arrow.Record) error) error {
	return p.rankBy(ctx, bound, emit, func(k *ranking) error {
		return k.EachSource(ctx, func(s *eval.Source, rows []uint64) (bool, error) { return false, k.rank(ctx, s, rows) })
	})
}

// RankPage is Rank for a statement that is a Page, with the shard's order of ids.
func (p *Program) RankPage(ctx context.Context, page *Page, index *idorder.Index, bound *order.Bound, emit func(arrow.Record) error) error {
	return p.rankBy(ctx, bound, emit, func(k *ranking) error { return paging{k, page, index}.rankChunks(ctx) })
}

// rankBy sorts the rows that addRows gives to a ranking.
func (p *Program) rankBy(ctx context.Context, bound *order.Bound, emit func(arrow.Record) error, addRows func(*ranking) error) error {
	q := p.Query()
	if q.Limit == 0 {
		return nil
	}
	k := &ranking{worker: p.worker(), lease: reserve.Lease{Account: reserve.From(ctx)}}
	defer k.Close()
	defer k.lease.Release()
	var columns *arrow.Schema
	columns, k.terms = k.layOut()
	k.sorter = order.NewSorter(columns, k.terms, q.Limit, bound)
	defer k.sorter.Close()
	if err := addRows(k); err != nil {
		return answer.Failure(err)
	}
	out := k.output(emit)
	out.Batch.Recycle() // the records are only kept until they are merged
	return answer.Failure(k.sorter.Send(ctx, out))
}

// output returns what makes records of PartialSchema of the sorter's rows. Their last column is the id, which is not copied once more
// if it is an item.
func (k *ranking) output(emit func(arrow.Record) error) *order.Output {
	items, partial := len(k.prog.items), answer.PartialSchema(k.prog.Query())
	if k.id == items {
		return answer.OutputOf(partial, emit)
	}
	ofItems := arrow.NewSchema(partial.Fields()[:items], nil)
	out := answer.OutputOf(ofItems, func(rec arrow.Record) error {
		ids := rec.Column(k.id).Data()
		data := array.NewData(partial.Field(items).Type, ids.Len(), ids.Buffers(), nil, ids.NullN(), 0)
		defer data.Release()
		tie := array.MakeFromData(data)
		defer tie.Release()
		whole := array.NewRecord(partial, append(slices.Clip(rec.Columns()), tie), rec.NumRows())
		defer whole.Release()
		return emit(whole)
	})
	out.Batch = gather.New(ofItems, answer.MaxBatchRows, answer.MaxBatchBytes/2) // a message has the ids twice
	return out
}

// ranking is one run of an ordered statement over a shard. The sorter's rows have a column for each item, and those that break
// ties, unless they are items: the contact's id, and of events the time and the order of arrival.
type ranking struct {
	*worker
	sorter  *order.Sorter
	terms   []order.Term
	id      int   // the column of the contact's id
	time    int   // that of an event's time
	sources int64 // that were met so far
	lease   reserve.Lease
}

// layOut returns the columns of the sorter's rows, and the terms of their order.
func (k *ranking) layOut() (*arrow.Schema, []order.Term) {
	q := k.prog.Query()
	fields := answer.PartialSchema(q).Fields()[:len(q.Items)]
	columnOf := func(is func(item) bool, t arrow.DataType) int {
		if column := slices.IndexFunc(k.prog.items, is); column >= 0 {
			return column
		}
		fields = append(fields, arrow.Field{Type: t})
		return len(fields) - 1
	}
	k.id = columnOf(func(it item) bool { return it.IsID }, arrow.BinaryTypes.String)
	terms := order.Then(answer.OrderTerms(q), order.Term{Column: k.id})
	if q.From != 0 {
		k.time = columnOf(func(it item) bool { return it.IsTime }, arrow.PrimitiveTypes.Int64)
		terms = order.Then(terms, order.Term{Column: k.time})
	}
	if k.numbersArrivals() {
		terms = append(terms, order.Term{Column: len(fields)})
		fields = append(fields, arrow.Field{Type: arrow.PrimitiveTypes.Int64})
	}
	return arrow.NewSchema(fields, nil), terms
}

// numbersArrivals says whether the order of arrival needs a column. Without a limit, events are added in that order.
func (k *ranking) numbersArrivals() bool {
	return k.prog.Query().From != 0 && k.prog.Query().Limit >= 0
}

// firstSample is how many rows of a source are ranked at least before the others are compared with the bound again.
const firstSample = 128

// rank adds the rows of a source that may be in the answer. With a limit it takes samples that grow: each tightens the bound, and
// rows beyond the bound are passed over without being copied.
func (k *ranking) rank(ctx context.Context, s *eval.Source, rows []uint64) error {
	k.sources++
	limit := k.prog.Query().Limit
	p := k.projector(s)
	defer p.close()
	left, sample := k.Words(s.Len()), k.Words(s.Len())
	copy(left, rows)
	for i := range p.masks {
		p.masks[i] = k.Words(s.Len())
	}
	for size := max(firstSample, min(limit, int64(s.Len()))); ; size *= 2 {
		if last := k.sorter.Last(); last != nil && fastpath.On(fastpath.TopRows) {
			if err := p.prune(left, k.terms, last); err != nil {
				return err
			}
		}
		n := int64(kernel.Count(left))
		if n == 0 {
			return nil
		}
		if err := p.read(left); err != nil {
			return err
		}
		if limit < 0 || n <= 2*size {
			return k.add(ctx, p, left)
		}
		takeSample(sample, left, int(n/size))
		if err := k.add(ctx, p, sample); err != nil {
			return err
		}
	}
}

// takeSample moves the last of the words that have rows to sample, and each step-th before it. The sample is spread over the source
// because the rows of many columns rise, so that the first ones would tell nothing of the bound.
func takeSample(sample, rows []uint64, step int) {
	skip := 0
	for i, word := range slices.Backward(rows) {
		if sample[i] = 0; word == 0 {
			continue
		}
		if skip == 0 {
			sample[i], rows[i], skip = word, 0, step
		}
		skip--
	}
}

// add copies rows of a source into the sorter.
func (k *ranking) add(ctx context.Context, p *projector, rows []uint64) error {
	for c := cursorOf(rows, 0); ; {
		stride := c.take(p.numbers[:0], gather.Stride)
		if len(stride) == 0 {
			return nil
		}
		for len(stride) > 0 {
			b := k.sorter.Rows()
			taken, err := p.stride(b, stride)
			if err != nil {
				return err
			}
			stride = stride[b.End(k.addTies(p, b, stride[:taken])):]
			if err := k.sorter.Trim(ctx); err != nil {
				return err
			}
			if err := k.hold(); err != nil {
				return err
			}
		}
	}
}

// addTies adds the columns that are no items, and returns how many rows they took.
func (k *ranking) addTies(p *projector, b *gather.Batch, rows []uint32) int {
	column := len(k.prog.items)
	if k.id == column {
		rows = rows[:p.copyIDs(b, column, rows)]
		column++
	}
	if p.s.IsBlock() && k.time == column {
		b.Words(column, p.s.Block().TimesAt(p.words[:], rows), nil)
		column++
	}
	if k.numbersArrivals() {
		arrivals := p.words[:len(rows)]
		for i, row := range rows {
			arrivals[i] = k.sources<<32 | int64(row)
		}
		b.Words(column, arrivals, nil)
	}
	return len(rows)
}

// hold counts the sorter's rows against the budget, and reserves them.
func (k *ranking) hold() error {
	bytes, budget := k.sorter.Bytes(), k.prog.Budget()
	if bytes > budget {
		return diag.New(diag.Limit, diag.Span{}, "the statement needs more than its %d MiB of memory", budget>>20).
			WithHint("add a LIMIT, narrow the condition, or leave out ORDER BY")
	}
	return k.lease.Cover(bytes)
}
