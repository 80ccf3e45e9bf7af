package intake

import (
	"fmt"

	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/storage/schema"
)

// IntoTable returns the request for a stream of rows from a protocol that knows only tables. An unknown name is a new event type.
func IntoTable(sch *schema.Schema, table string) (req Request, exists bool) {
	req = Request{Base: sch.Name, Target: table, Bulk: true}
	if table == bind.ContactsTable {
		return req, true
	}
	if ev, ok := sch.Event(table); ok {
		req.Event = !ev.Object
		req.Object = ev.Object
		return req, true
	}
	_, req.Lookup = sch.Table(table, false)
	req.Event = !req.Lookup
	return req, req.Lookup
}

// Rejection returns the rejected rows as an error, for a protocol whose clients seldom look at a count.
func (r *Result) Rejection() *diag.Error {
	refusal := diag.New(diag.Invalid, diag.Span{}, "%d of %d rows were rejected, and the others are in", r.Rejected, r.Rows)
	for _, row := range r.Errors[:min(3, len(r.Errors))] {
		refusal.Msg += "; "
		if row.Row > 0 {
			refusal.Msg += fmt.Sprintf("row %d: ", row.Row)
		}
		refusal.Msg += row.Reason
	}
	return refusal
}

// Taken returns how many rows of a request were stored, for a protocol whose answer is one number. A row that overwrites a record
// counts even if it has changed nothing.
func (r *Result) Taken(req *Request) int64 {
	if req.Event {
		return int64(r.Events)
	}
	return r.Rows - r.Rejected - r.Filtered - r.Erased - int64(r.Skipped+r.Missing)
}
