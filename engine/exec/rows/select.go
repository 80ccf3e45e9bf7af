package rows

import (
	"context"

	"github.com/apache/arrow/go/v17/arrow"

	"github.com/musterdb/muster/engine/exec/answer"
	"github.com/musterdb/muster/engine/exec/gather"
)

// Select answers with the shard's rows in records of PartialSchema, each a copy that is the receiver's to
// keep (after Retain): sorted if the statement is ordered, else in row order, and at most Limit of them.
// Count statements have no rows. emit's error ends it and is returned.
func (p *Program) Select(ctx context.Context, emit func(arrow.Record) error) error {
	if p.Query().Limit == 0 {
		return nil
	}
	if len(p.Query().Order) == 0 {
		return answer.Failure(p.selectPlain(ctx, emit))
	}
	return p.Rank(ctx, nil, emit)
}

// selectPlain copies rows out until the limit, chunk after chunk.
func (p *Program) selectPlain(ctx context.Context, emit func(arrow.Record) error) error {
	b, left := p.batch(), p.Query().Limit
	send := func() error {
		if b.Rows() == 0 {
			return nil
		}
		rec := b.Take()
		defer rec.Release()
		return emit(rec)
	}
	for chunk := 0; chunk < p.Chunks() && left != 0; chunk++ {
		k, err := p.Pick(ctx, chunk)
		if err != nil {
			return err
		}
		n := k.Len()
		if left >= 0 {
			n = int(min(left, int64(n)))
			left -= int64(n)
		}
		b.Expect(n)
		for at := 0; at < n; {
			if at, err = p.Gather(ctx, k, at, n, b); err != nil {
				return err
			}
			if at < n {
				if err := send(); err != nil {
					return err
				}
			}
		}
	}
	return send()
}

// batch returns a batch for the rows of an unordered SELECT, with room for one if it asks for one contact.
func (p *Program) batch() *gather.Batch {
	if p.integerIDs != nil {
		b := gather.New(p.integerIDs, answer.MaxBatchRows, answer.MaxBatchBytes)
		b.Recycle() // the records are only kept until they are written
		return b
	}
	if ids, ok := p.Query().Asks(); ok && len(ids) == 1 && p.Query().From == 0 {
		return gather.New(answer.AnswerSchema(p.Query()), 1, answer.MaxBatchBytes)
	}
	return NewBatch(p.Query())
}
