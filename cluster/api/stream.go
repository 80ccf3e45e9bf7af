package api

import (
	"context"

	"github.com/apache/arrow/go/v17/arrow"

	"github.com/musterdb/muster/cluster/api/internal/policy"
	"github.com/musterdb/muster/cluster/auth"
	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/engine/exec/answer"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

// StreamSink is a Sink that may also take the rows of a long answer as bytes. After Begin either Record is
// called or Encode and Encoded, never both.
type StreamSink interface {
	Sink
	// Streams says whether the answer's format can be encoded in independent pieces. It is called before Begin.
	// Record then keeps nothing of a record either, not even by Retain.
	Streams() bool
	// Encode appends the rows of a record in the answer's format. The record is valid during the call. Many goroutines call it at once.
	Encode(dst []byte, rec arrow.Record) ([]byte, error)
	// Encoded takes what Encode made of so many rows, in the order of the answer. It is valid during the call,
	// and for ever if the call fails.
	Encoded(piece []byte, rows int64) error
}

// Borrower is a Sink whose Record may say that it keeps nothing of a record, not even by Retain. Records then share their memory.
type Borrower interface {
	Borrows() bool
}

// Ender is a Sink that writes much of an answer when it ends. End is called as a part of the statement, which until then is listed,
// timed, and ended with its caller's access.
type Ender interface {
	End(ctx context.Context) error
}

// Holder is a Sink that can buffer more of an answer than it usually does, so that an error can still replace it.
type Holder interface {
	// HoldBack is called before an answer that is either short or refused.
	HoldBack()
}

// refuseExport refuses an answer that is too long for the caller's roles, before it begins. A protocol may have no way to say why an
// answer breaks off. This only improves the error: releaseRows enforces the limit.
func (x *execution) refuseExport(ctx context.Context, q *plan.Query, sch *schema.Schema) error {
	if x.policy(sch).Roles.Has(auth.Export) || q.Limit >= 0 && q.Limit <= policy.MaxReadRows {
		return nil
	}
	// Counting groups costs as much as computing them. So the sink buffers the answer instead, until its length is known.
	if q.Grouped || q.Affinity != nil {
		if to, ok := x.to.Sink.(Holder); ok {
			to.HoldBack()
		}
		return nil
	}
	// Count the rows that the query would return.
	count := *q
	count.Count = true
	count.Items = nil
	count.Visible = 0
	count.Order = nil
	count.Limit = -1
	n, err := x.node.Count(ctx, &count, sch)
	if err != nil || n <= policy.MaxReadRows {
		return err
	}
	return x.authoriseExport()
}

// answerRows sends the result of a SELECT to the sink.
func (x *execution) answerRows(ctx context.Context, q *plan.Query, sch *schema.Schema) error {
	if err := x.refuseExport(ctx, q, sch); err != nil {
		return err
	}
	// Begin is delayed until there is a result, since a statement can be retried only while the sink has heard nothing.
	begin := func() error { return x.to.Begin(answer.AnswerSchema(q)) }
	// In a stream the workers encode the rows in parallel. Those bypass checkedSink.Record, so each piece is checked here.
	s, inPieces := x.to.Sink.(StreamSink)
	inPieces = inPieces && s.Streams()
	if inPieces && node.Streams(q) {
		return x.node.Stream(ctx, q, sch, begin, s.Encode, func(piece []byte, rows int64) error {
			if err := x.releaseRows(rows); err != nil {
				return err
			}
			return s.Encoded(piece, rows)
		})
	}
	selectRows := x.node.Select
	if b, ok := x.to.Sink.(Borrower); inPieces || ok && b.Borrows() {
		selectRows = x.node.SelectLent
	}
	err := selectRows(ctx, q, sch, func(rec arrow.Record) error {
		if !x.status.answered {
			if err := begin(); err != nil {
				return err
			}
		}
		return x.to.Record(rec)
	})
	// An empty result still has its columns.
	if err == nil && !x.status.answered {
		err = begin()
	}
	return err
}
