package node

import (
	"github.com/apache/arrow/go/v17/arrow"

	"github.com/musterdb/muster/engine/exec/answer"
	"github.com/musterdb/muster/engine/reserve"
	"github.com/musterdb/muster/query/diag"
)

// AFFINITY counts pairs of values over all contacts. Its fragments (the groups that each node reads) exchange their counts with each
// other, so the first fragment ends with the whole answer. The coordinator has nothing to merge, and only holds the records.

// wholeAnswer holds the records of an answer that needs no joining, until all fragments have ended.
type wholeAnswer struct {
	records []arrow.Record
	bytes   int64
	lease   reserve.Lease
}

// keepWhole retains a record of such an answer, within the statement's memory.
func (j *resultMerger) keepWhole(rec arrow.Record) error {
	w := &j.whole
	for _, column := range rec.Columns() {
		w.bytes += int64(column.Data().SizeInBytes())
	}
	if budget := answer.BudgetOf(j.query); w.bytes > budget {
		return diag.New(diag.Limit, diag.Span{}, "the answer needs more than the statement's %d MiB of memory", budget>>20).WithHint("lower LIMIT")
	}
	rec.Retain()
	w.records = append(w.records, rec)
	w.lease.Account = j.account
	return w.lease.Cover(w.bytes)
}

// release drops the records. Their memory goes back with that of the task.
func (w *wholeAnswer) release() {
	for _, rec := range w.records {
		rec.Release()
	}
	*w = wholeAnswer{}
}

func (w *wholeAnswer) send(emit func(arrow.Record) error) (err error) {
	for i := 0; i < len(w.records) && err == nil; i++ {
		err = emit(w.records[i])
	}
	return err
}
