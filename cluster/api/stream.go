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
	// Streams says, before Begin, whether the answer's form can be made in pieces.
	Streams() bool
	// Encode appends the rows of a record, which is valid during the call, as they leave. Many goroutines
	// call it at once.
	Encode(dst []byte, rec arrow.Record) ([]byte, error)
	// Encoded takes what Encode made of so many rows, in the order of the answer. It is valid during the call,
	// and for ever if the call fails.
	Encoded(piece []byte, rows int64) error
}

// Ender is a Sink that writes much of an answer when it ends. End is called as a part of the statement, which until then is listed,
// timed, and ended with its caller's access.
type Ender interface {
	End(ctx context.Context) error
}

// Holder is a Sink that can keep more of an answer from its client than it usually does.
type Holder interface {
	// HoldBack comes before an answer that is short unless it is refused.
	HoldBack()
}

// refuseExport refuses too long an answer before it begins, for a protocol may have no way to say why one breaks off. Groups cannot be
// counted for less than their answer costs. release has the last word.
func (x *execution) refuseExport(ctx context.Context, q *plan.Query, sch *schema.Schema) error {
	if x.policy(sch).Roles.Has(auth.Export) || q.Limit >= 0 && q.Limit <= policy.MaxReadRows {
		return nil
	}
	if q.Grouped || q.Affinity != nil {
		if to, ok := x.to.Sink.(Holder); ok {
			to.HoldBack()
		}
		return nil
	}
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

// rows hands the answer to a SELECT to the sink, which hears of it once there is one: before that the statement may be
// carried out anew.
func (x *execution) rows(ctx context.Context, q *plan.Query, sch *schema.Schema) error {
	if err := x.refuseExport(ctx, q, sch); err != nil {
		return err
	}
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
