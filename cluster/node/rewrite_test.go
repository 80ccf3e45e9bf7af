package node

import (
	"errors"
	"fmt"
	"testing"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/array"
	"github.com/apache/arrow/go/v17/arrow/memory"

	"github.com/musterdb/muster/engine/exec/answer"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
)

// TestRewriteSurvivesPanics: a bug met while rows are changed fails the statement, not the server.
func TestRewriteSurvivesPanics(t *testing.T) {
	n := open(t, Config{Clock: func() int64 { return 1_000_000 }})
	sch := withEvent(t, n, 4)
	up := &change.Upsert{}
	for i := range 100 {
		up.IDs.AppendString(fmt.Sprintf("c%d", i))
	}
	if _, err := n.Write(t.Context(), sch, &change.Change{Parts: []change.Part{up}}, Batch{}); err != nil {
		t.Fatal(err)
	}
	q, err := bind.Rows(bind.ContactsTable, nil, sch, bind.Options{Clock: n.Clock(sch)})
	if err != nil {
		t.Fatal(err)
	}
	_, err = n.Rewrite(t.Context(), q, sch, func(arrow.Record) (*change.Upsert, error) { panic("a bug") })
	var bug *answer.PanicError
	if !errors.As(err, &bug) || bug.Stack == "" {
		t.Fatalf("Rewrite = %v, want a PanicError with its stack", err)
	}
}

// Each batch waits for a sync, so one of numbers is large. It is still cut where one hold of the latch would be long.
func TestBatchesOfAnUpdate(t *testing.T) {
	recordOf := func(values arrow.DataType) arrow.Record {
		fields := arrow.NewSchema([]arrow.Field{{Type: arrow.PrimitiveTypes.Int64}, {Type: values}}, nil)
		return array.NewRecordBuilder(memory.DefaultAllocator, fields).NewRecord()
	}
	if rows := batchRowsOf(recordOf(arrow.BinaryTypes.String)); rows != rewriteRows {
		t.Errorf("a batch of texts has %d rows", rows)
	}
	rows := batchRowsOf(recordOf(&arrow.Decimal128Type{Precision: 38}))
	up := &change.Upsert{Existing: true, IntegerIDs: make([]int64, rows)}
	for columns, want := range []int{1, 2, 4, 4} {
		up.Cols = append(up.Cols, change.Column{ID: uint32(columns), Type: schema.Type{Kind: schema.KindInt}, Ints: make([]int64, rows)})
		pieces, err := cut(&change.Change{Parts: []change.Part{up}})
		if err != nil || rows <= rewriteRows || len(pieces) != want {
			t.Errorf("%d rows of %d numbers are %d commands, want %d: %v", rows, len(up.Cols), len(pieces), want, err)
		}
	}
}
