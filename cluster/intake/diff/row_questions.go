package diff

import (
	"context"
	"errors"

	"github.com/musterdb/muster/storage/change"
)

// rowQuestions asks about some rows of many blocks, in as few requests as their limits allow. Each request makes a shard scan its events.
type rowQuestions struct {
	ask      Ask
	question *Question // without blocks
	use      func(askedRows, *Answer) error

	waiting     []askedRows
	blocks      []Block
	rows, bytes int
}

// askedRows are the rows that a question has of one block.
type askedRows struct {
	block   int
	numbers []uint32      // in that block
	track   *change.Track // has only these
	first   int           // their place among the question's rows
	total   int           // of the question's rows
}

var errOtherRows = errors.New("the answer of the comparison is about other rows than its question")

// add copies some rows of a block. columns is as in a Block.
func (r *rowQuestions) add(ctx context.Context, block int, track *change.Track, columns []int, rows []uint32) error {
	if len(rows) == 0 {
		return nil
	}
	picked := change.Pick(track, rows).(*change.Track)
	encoded := encode(nil, picked)
	mostRows := min(questionRows, questionCells/max(1, len(r.question.Columns)))
	if len(r.blocks) == MaxBlocks || r.rows+len(rows) > mostRows || r.bytes+len(encoded) > questionBytes {
		if err := r.flush(ctx); err != nil {
			return err
		}
	}
	r.waiting = append(r.waiting, askedRows{block: block, numbers: rows, track: picked, first: r.rows})
	r.blocks = append(r.blocks, Block{Columns: columns, Change: encoded})
	r.rows += len(rows)
	r.bytes += len(encoded)
	return nil
}

// flush asks about the rows that wait.
func (r *rowQuestions) flush(ctx context.Context) error {
	if r.rows == 0 {
		return nil
	}
	q := *r.question
	q.Blocks = r.blocks
	answer, err := r.ask(ctx, &q)
	for i := 0; err == nil && i < len(r.waiting); i++ {
		r.waiting[i].total = r.rows
		err = r.use(r.waiting[i], answer)
	}
	*r = rowQuestions{ask: r.ask, question: r.question, use: r.use}
	return err
}
