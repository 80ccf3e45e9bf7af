package aggregate

import (
	"strconv"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/array"
	"github.com/apache/arrow/go/v17/arrow/memory"

	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/plan"
)

// The largest record of states, unless one row is larger.
const (
	maxRows  = 64 << 10
	maxBytes = 2 << 20
)

// Schema returns the schema of partial results: a column "key" with the concatenated encoded values of Query.Group, then one
// column of states for each aggregate. A group may span several rows, which the receiver merges.
func Schema(q *plan.Query) *arrow.Schema {
	fields := []arrow.Field{{Name: "key", Type: arrow.BinaryTypes.Binary}}
	for i := range q.Totals {
		fields = append(fields, arrow.Field{
			Name: strconv.Itoa(i), Type: newAggregator(&q.Totals[i]).stateType(), Nullable: true,
		})
	}
	return arrow.NewSchema(fields, nil)
}

// Send hands all groups to emit in records of Schema, which emit must Retain to keep. The table must not be
// used afterwards.
func (t *Table) Send(emit func(arrow.Record) error) error {
	defer t.lease.Release()
	if err := t.Complete(); err != nil {
		return err
	}
	s := sender{table: t, build: array.NewRecordBuilder(memory.DefaultAllocator, Schema(t.query)), emit: emit}
	s.numbers = make([]int32, len(t.terms))
	defer s.build.Release()
	for _, agg := range t.aggregators {
		if d, ok := agg.(splittableAggregator); ok {
			d.beginRecord()
			s.splittable = append(s.splittable, d)
		}
	}
	for slot := range int32(t.Len()) {
		if err := s.appendGroup(slot); err != nil {
			return err
		}
	}
	return s.flush()
}

// sender serialises a table into records of bounded size.
type sender struct {
	table      *Table
	splittable []splittableAggregator
	build      *array.RecordBuilder
	emit       func(arrow.Record) error
	rows       int
	bytes      int

	key     []byte  // of the current slot
	numbers []int32 // the ordinals of its terms
}

// appendGroup appends one row for a slot, and continuation rows until its large states are exhausted.
func (s *sender) appendGroup(slot int32) error {
	s.table.unpack(s.numbers, slot)
	s.key = s.key[:0]
	for term, ordinal := range s.numbers {
		s.key = s.table.terms[term].appendKey(s.key, ordinal)
	}
	s.appendRow(slot, false)
	for s.hasUnsent(slot) {
		if err := s.flushIfFull(); err != nil {
			return err
		}
		s.appendRow(slot, true)
	}
	return s.flushIfFull()
}

func (s *sender) hasUnsent(slot int32) bool {
	for _, d := range s.splittable {
		if d.hasUnsent(slot) {
			return true
		}
	}
	return false
}

// appendRow appends the states of a slot. In a continuation row all but the splittable states are empty.
func (s *sender) appendRow(slot int32, isContinuation bool) {
	s.build.Field(0).(*array.BinaryBuilder).Append(s.key)
	s.bytes += len(s.key) + 4
	for i, agg := range s.table.aggregators {
		b := s.build.Field(i + 1)
		if _, isSplittable := agg.(splittableAggregator); isContinuation && !isSplittable {
			appendEmptyState(b)
			continue
		}
		s.bytes += agg.appendState(b, slot)
	}
	s.rows++
}

// appendEmptyState appends a state whose merge changes nothing.
func appendEmptyState(b array.Builder) {
	if n, ok := b.(*array.Uint64Builder); ok {
		n.Append(0)
		return
	}
	b.AppendNull()
}

func (s *sender) flushIfFull() error {
	if s.rows < maxRows && s.bytes < maxBytes {
		return nil
	}
	return s.flush()
}

func (s *sender) flush() error {
	if s.rows == 0 {
		return nil
	}
	s.rows, s.bytes = 0, 0
	for _, d := range s.splittable {
		d.beginRecord()
	}
	rec := s.build.NewRecord()
	defer rec.Release()
	return s.emit(rec)
}

// Merge adds a record of Schema.
func (t *Table) Merge(rec arrow.Record) error {
	key, ok := rec.Column(0).(*array.Binary)
	if !ok || int(rec.NumCols()) != len(t.aggregators)+1 {
		return diag.New(diag.Internal, diag.Span{}, "a partial answer has another form than its query")
	}
	t.byKeys = true
	rows := int(rec.NumRows())
	slots := make([]int32, 0, rows)
	keys := make([][]byte, min(rows, ProbeBatch))
	for len(slots) < rows {
		keys = keys[:min(len(keys), rows-len(slots))]
		for i := range keys {
			keys[i] = key.Value(len(slots) + i)
		}
		found, err := t.slotsOfKeys(keys)
		if err != nil {
			return err
		}
		slots = append(slots, found...)
	}
	for k := range t.aggregators {
		if err := t.mergeColumn(k, slots, rec.Column(k+1)); err != nil {
			return err
		}
	}
	return nil
}

// mergeColumn adds the states of aggregate k to slots.
func (t *Table) mergeColumn(k int, slots []int32, col arrow.Array) error {
	if t.SharesInput(k) { // its states repeat those of another column
		return nil
	}
	if agg, ok := t.aggregators[k].(columnMerger); ok {
		growth, err := agg.mergeAll(slots, col)
		if err != nil {
			return err
		}
		t.used += growth
		return t.checkAggregateBudget(k)
	}
	for i, slot := range slots {
		growth, err := t.aggregators[k].mergeState(slot, col, i)
		if err != nil {
			return err
		}
		t.used += growth
		if growth > 0 {
			if err := t.checkAggregateBudget(k); err != nil {
				return err
			}
		}
	}
	return nil
}
