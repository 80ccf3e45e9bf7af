package intake

import (
	"cmp"
	"context"
	"math"

	"github.com/musterdb/muster/cluster/identity"
	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/engine/ingest"
	"github.com/musterdb/muster/engine/tabular"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/storage/change"
)

// Request.Time makes the rows of a batch messages with times, as the option time of a source does. The shards decide by these which of
// two versions of a profile counts (storage/order.go).

// beginOrdering prepares the reading of that column.
func (in *upload) beginOrdering(ctx context.Context, req *Request) error {
	if req.Time == "" {
		return nil
	}
	if req.Event || req.Lookup {
		return diag.New(diag.Invalid, diag.Span{}, "time orders the versions of a contact or an object, and %q has neither; no row is in", req.Target).
			WithHint("leave it out; an event takes its time from the column time")
	}
	sch, err := in.node.Schema(in.base)
	if err != nil {
		return err
	}
	// The column is read as a COPY reads created_at, so it need not be stored, and every option of the request applies to it.
	name := func(text string) ast.Name { return ast.Name{Parts: []ast.Ident{{Name: text, Quoted: true}}} }
	stmt := &ast.CopyFrom{Target: ast.Ident{Name: bind.ContactsTable}, Map: []ast.Assign{
		{Name: name("id"), X: &ast.Literal{Kind: ast.LitText, Text: "any"}},
		{Name: name("created_at"), X: new(name(req.Time))},
	}}
	in.times = ingest.NewImport(ingest.Config{Stmt: stmt, Dialect: in.dialect, Skips: true, Options: in.options}, sch)
	if _, isKept := in.keepingOrder.Load(sch.Base); isKept || req.Effects.DryRun || req.Object {
		return nil
	}
	// All shards begin at once. Otherwise a contact's shard would decide whether a statement in between has its own write time.
	_, err = in.node.Write(ctx, sch, &change.Change{Parts: []change.Part{&change.KeepOrder{}}}, node.Batch{})
	if err == nil {
		in.keepingOrder.Store(sch.Base, true)
	}
	return err
}

// rowTimes has the times of the rows of one batch. It is nil without Request.Time.
type rowTimes struct {
	first   int64            // the number of its first row
	times   []int64          // ms, by source row; 0 for one without a time
	reasons map[int64]string // why a time cannot be read, by the number of its row
}

func (in *upload) readTimes(ctx context.Context, b *tabular.Batch) (*rowTimes, error) {
	if in.times == nil {
		return nil, nil
	}
	res, err := in.times.Draft(ctx, b)
	if err != nil {
		return nil, err
	}
	times := &rowTimes{first: b.First, times: make([]int64, b.Source), reasons: map[int64]string{}}
	for _, row := range res.Rejected {
		times.reasons[row.Row] = "the time of the row cannot be read: " + row.Reason
	}
	if part, ok := res.Part.(*change.Upsert); ok && len(part.Cols) > 0 {
		for row, i := range res.Kept(b) {
			if time := part.Cols[0].Stored(row); !time.Null() {
				times.times[b.Row[i]-b.First] = max(time.I, identity.OldestWriteTime)
			}
		}
	}
	return times, nil
}

// attach gives the mapped rows their times, and rejects those whose time cannot be read.
func (t *rowTimes) attach(b *tabular.Batch, res *ingest.Result) {
	if t == nil {
		return
	}
	for _, unstored := range res.Unstored {
		messages := change.MessagesOf(unstored.Part)
		for _, number := range unstored.Rows {
			messages.Times = append(messages.Times, t.of(number))
		}
	}
	if res.Part == nil {
		return
	}
	messages := change.MessagesOf(res.Part)
	reasons := map[int]string{}
	for row, i := range res.Kept(b) {
		messages.Times = append(messages.Times, t.of(b.Row[i]))
		if reason := t.reasons[b.Row[i]]; reason != "" {
			reasons[row] = reason
		}
	}
	res.RejectKeepingOptOuts(b, reasons)
}

// of returns the time of the row with a number. One without a time counts as made on arrival, since a shard takes none later than that.
func (t *rowTimes) of(number int64) int64 { return cmp.Or(t.times[number-t.first], math.MaxInt64) }
