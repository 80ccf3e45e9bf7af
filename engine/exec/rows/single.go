package rows

import (
	"github.com/apache/arrow/go/v17/arrow"

	"github.com/musterdb/muster/engine/exec/answer"
	"github.com/musterdb/muster/engine/exec/eval"
	"github.com/musterdb/muster/engine/exec/gather"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage"
	"github.com/musterdb/muster/storage/schema"
)

// Single is a SELECT of stored columns of one contact by its id. It is made once of a plan and answers for any id under
// the plan's schema: neither binding nor compiling is left to do then. It is safe for concurrent use.
type Single struct {
	query *plan.Query
	attrs []schema.AttrID
	rows  *gather.Rows
}

// SingleOf returns what a plan is as a Single; nil if it asks for more.
func SingleOf(q *plan.Query) *Single {
	if q.Count || q.Grouped || q.Affinity != nil || q.From != 0 || q.Limit == 0 || q.Offset > 0 || len(q.Order)+len(q.Relatives) > 0 {
		return nil
	}
	if _, ok := plan.IDEquals(q.Where); !ok {
		return nil
	}
	s := &Single{query: q}
	texts := map[schema.AttrID]bool{}
	for _, it := range q.Items {
		a, ok := it.X.(*plan.Attr)
		if !ok || texts[a.ID] { // copies of a long text must be held against the budget
			return nil
		}
		texts[a.ID] = a.T.Kind == schema.KindText || a.T.Kind == schema.KindSet
		s.attrs = append(s.attrs, a.ID)
	}
	s.rows = gather.NewRows(answer.AnswerSchema(q))
	return s
}

// Schema returns the schema of the answer.
func (s *Single) Schema() *arrow.Schema { return s.rows.Schema() }

// Read returns the row of a contact, which has memory of its own until it is released; nil if there is no such contact.
// An error is a CONFLICT, as that of Compile.
func (s *Single) Read(v *storage.View, id []byte) (arrow.Record, error) {
	if err := eval.CheckSchema(s.query, v.Schema()); err != nil {
		return nil, err
	}
	at, ok := v.Lookup(id)
	if !ok {
		return nil, nil
	}
	chunk, i := int(at/schema.ChunkRows), int(at%schema.ChunkRows)
	row := s.rows.Begin()
	for k, attr := range s.attrs {
		row.From(k, v.AttrChunk(attr, chunk))
	}
	row.Read(i)
	for k, attr := range s.attrs {
		if attr == schema.AttrIDOf {
			row.SetText(k, id)
		}
	}
	return row, nil
}
