package api

import (
	"context"

	"github.com/apache/arrow/go/v17/arrow"

	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/engine/exec/answer"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

// StreamSink is a Sink that may also take the rows of a long answer as bytes. After Begin either Record is
// called or Encode and Encoded, never both.
type StreamSink interface {
	Sink
	// Streams says, before Begin, whether the answer's form can be made in pieces.
	Streams() bool
	// Encode appends the rows of a record, which is valid during the call, as they leave. Many goroutines
	// call it at once.
	Encode(dst []byte, rec arrow.Record) ([]byte, error)
	// Encoded takes what Encode made of so many rows, in the order of the answer. It is valid during the call,
	// and for ever if the call fails.
	Encoded(piece []byte, rows int64) error
}

// rows hands the answer to a SELECT to the sink, which hears of it once there is one: before that the statement may be
// carried out anew.
func (x *execution) rows(ctx context.Context, q *plan.Query, sch *schema.Schema) error {
	begin := func() error { return x.to.Begin(answer.AnswerSchema(q)) }
	if s, ok := x.to.Sink.(StreamSink); ok && node.Streams(q) && s.Streams() {
		return x.node.Stream(ctx, q, sch, begin, s.Encode, func(piece []byte, rows int64) error {
			if err := x.release(rows); err != nil {
				return err
			}
			return s.Encoded(piece, rows)
		})
	}
	err := x.node.Select(ctx, q, sch, func(rec arrow.Record) error {
		if !x.query.answered {
			if err := begin(); err != nil {
				return err
			}
		}
		return x.to.Record(rec)
	})
	if err == nil && !x.query.answered {
		err = begin()
	}
	return err
}
