package order

import (
	"bytes"
	"context"
	"math"
	"sort"
	"sync"

	"github.com/apache/arrow/go/v17/arrow"

	"github.com/musterdb/muster/engine/exec/gather"
	"github.com/musterdb/muster/engine/internal/recycle"
)

// Sorter buffers rows and sorts them stably. It is not safe for concurrent use.
type Sorter struct {
	schema      *arrow.Schema
	terms       []Term
	limit       int
	bound       *Bound
	rows, spare *gather.Batch
	kept        int // rows that the last Trim left
}

// closed keeps the memory of closed sorters, up to trimBytes each. The sorter of a statement's next shard needs as much.
var closed = sync.Pool{New: func() any { return &Sorter{} }}

// NewSorter returns a sorter that keeps the first limit rows, or all if limit is negative. limit must not be 0. bound is shared
// with the statement's other sorters, and may be nil.
func NewSorter(s *arrow.Schema, terms []Term, limit int64, bound *Bound) *Sorter {
	if limit < 0 || limit > math.MaxInt32 {
		limit = math.MaxInt32
	}
	if bound == nil {
		bound = &Bound{}
	}
	old := closed.Get().(*Sorter)
	if old.rows == nil || !old.schema.Equal(s) {
		old.rows = unbounded(s)
	}
	return &Sorter{schema: s, terms: terms, limit: int(limit), bound: bound, rows: old.rows}
}

// unbounded returns a batch that is never full. The caller charges Sorter.Bytes to a budget, which is far below 2 GiB.
func unbounded(s *arrow.Schema) *gather.Batch { return gather.New(s, math.MaxInt32, math.MaxInt32) }

// Close gives the sorter's memory back. The sorter must not be used then.
func (s *Sorter) Close() {
	if s.rows.Bytes() <= trimBytes {
		s.rows.Reset()
		closed.Put(&Sorter{schema: s.schema, rows: s.rows})
	}
	s.rows = nil
}

// Rows returns the batch that rows are to be added to, until the next Trim.
func (s *Sorter) Rows() *gather.Batch { return s.rows }

// sortedBytes is what a row takes while it is sorted: its number and two entries.
const sortedBytes = 4 + 2*16

// Bytes returns about what it takes to hold and sort the rows: their cells, as much again for digits or copies, and their entries.
func (s *Sorter) Bytes() int64 { return 2*int64(s.rows.Bytes()) + sortedBytes*int64(s.rows.Rows()) }

// Last returns the top-k threshold, or nil if there is none yet.
func (s *Sorter) Last() Key { return s.bound.Last() }

// Rows are trimmed when there are half as many again as are wanted, or when they take trimBytes, and a quarter of them is new.
const (
	fewRows   = 64
	trimBytes = 16 << 20
)

// Trim drops the rows beyond the limit and lowers the bound, if enough rows have been added for that to pay.
func (s *Sorter) Trim(ctx context.Context) error {
	n := s.rows.Rows()
	// The first threshold is worth an early sort, since no row can be skipped without one.
	first := n >= s.limit && s.Last() == nil
	crowded := n > s.limit && n-s.kept > n/4 && s.rows.Bytes() > trimBytes
	if !first && !crowded && n-s.limit < max(fewRows, s.limit/2) {
		return nil
	}
	if s.spare == nil {
		s.spare = unbounded(s.schema)
	}
	all := Output{Batch: s.spare, Columns: make([]int, s.schema.NumFields())}
	for k := range all.Columns {
		all.Columns[k] = k
	}
	if err := s.copySorted(ctx, &all, func(keyEncoder, []int32) {}); err != nil {
		return err
	}
	s.rows, s.spare, s.kept = s.spare, s.rows, s.spare.Rows()
	s.spare.Reset()
	return nil
}

// Send hands the wanted rows to out, in order. Nothing may be added afterwards.
func (s *Sorter) Send(ctx context.Context, out *Output) error {
	if s.rows.Rows() == 0 {
		return nil
	}
	err := s.copySorted(ctx, out, func(keys keyEncoder, rows []int32) {
		// Trim must not presize like this: its batch is unbounded, and the first rows may be far longer than the others.
		out.Batch.Expect(len(rows))
		if s.limit < math.MaxInt32 {
			s.bound.finish(keys, rows, s.limit)
		}
	})
	if err != nil {
		return err
	}
	return out.flush()
}

// copySorted sorts the buffer, which must not be empty, passes the top rows to sorted, and copies them to out.
func (s *Sorter) copySorted(ctx context.Context, out *Output, sorted func(keys keyEncoder, rows []int32)) error {
	rec := s.rows.View()
	defer rec.Release()
	arrays := gather.Arrays(rec)
	numbers := recycle.Dirty[int32](s.rows.Rows())
	defer recycle.Free(&numbers)
	in := recordRows{terms: s.terms, records: [][]gather.Array{arrays}}
	rows, err := in.sort(ctx, numbers, s.limit)
	if err != nil {
		return err
	}
	var keys keyEncoder
	if s.limit < math.MaxInt32 {
		keys = newKeyEncoder(arrays, s.terms)
		rows = s.withinBound(keys, rows)
	}
	sorted(keys, rows)
	from := out.sources(in.records)
	places := make([]gather.Place, min(len(rows), gather.Stride))
	for left := rows; len(left) > 0 && ctx.Err() == nil; left = left[len(places):] {
		places = places[:min(len(places), len(left))]
		for i := range places {
			places[i].Row = uint32(left[i])
		}
		if err := out.add(from, places); err != nil {
			return err
		}
	}
	return ctx.Err()
}

// withinBound cuts sorted rows off at the threshold, and tightens the threshold if limit rows remain.
func (s *Sorter) withinBound(keys keyEncoder, rows []int32) []int32 {
	var key Key
	if last := s.Last(); last != nil {
		rows = rows[:sort.Search(len(rows), func(i int) bool {
			key = keys.append(key[:0], int(rows[i]))
			return bytes.Compare(key, last) > 0
		})]
	}
	if len(rows) == s.limit {
		s.bound.lower(keys.append(key[:0], int(rows[s.limit-1])))
	}
	return rows
}
