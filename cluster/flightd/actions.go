package flightd

import (
	"context"
	"sync"

	"github.com/apache/arrow/go/v17/arrow/flight"
	"github.com/apache/arrow/go/v17/arrow/flight/flightsql"
	"github.com/apache/arrow/go/v17/arrow/memory"

	"github.com/musterdb/muster/query/diag"
)

// actions is what Arrow's Flight SQL server calls.
type actions struct {
	flightsql.BaseServer
	info map[flightsql.SqlInfo]any
	runs runs
}

func newActions(version string) *actions {
	a := &actions{info: sqlInfo(version), runs: runs{calls: map[runKey]*call{}}}
	a.Alloc = memory.DefaultAllocator // the library would set it in the first calls, without a lock
	for id, value := range a.info {
		if err := a.RegisterSqlInfo(id, value); err != nil {
			panic(err) // a type in sqlInfo
		}
	}
	return a
}

// CreatePreparedStatement returns a handle with the schemas of the answer and the parameters.
func (*actions) CreatePreparedStatement(ctx context.Context, req flightsql.ActionCreatePreparedStatementRequest) (flightsql.ActionCreatePreparedStatementResult, error) {
	c := callOf(ctx)
	return c.prepare(c.newHandle(req.GetQuery()))
}

// ClosePreparedStatement has nothing to free.
func (*actions) ClosePreparedStatement(context.Context, flightsql.ActionClosePreparedStatementRequest) error {
	return nil
}

var errTransactions = unsupported("Muster has no transactions").WithHint("turn autocommit on")

// BeginTransaction refuses.
func (*actions) BeginTransaction(context.Context, flightsql.ActionBeginTransactionRequest) ([]byte, error) {
	return nil, errTransactions
}

// CancelFlightInfo ends the caller's DoGet of a ticket, if this node is sending it.
func (a *actions) CancelFlightInfo(ctx context.Context, req *flight.CancelFlightInfoRequest) (flight.CancelFlightInfoResult, error) {
	c := callOf(ctx)
	for _, endpoint := range req.GetInfo().GetEndpoint() {
		if cmd, err := c.readCommand(endpoint.GetTicket().GetTicket()); err == nil && a.runs.cancel(c, cmd.run) {
			return flight.CancelFlightInfoResult{Status: flight.CancelStatusCancelled}, nil
		}
	}
	return flight.CancelFlightInfoResult{Status: flight.CancelStatusNotCancellable}, nil
}

// runs are the calls that send answers.
type runs struct {
	mu    sync.Mutex
	calls map[runKey]*call
}

type runKey struct{ principal, run string }

func (r *runs) enter(c *call, run string) (leave func()) {
	key := runKey{c.session.Principal(), run}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.calls[key] = c
	return func() {
		r.mu.Lock()
		defer r.mu.Unlock()
		if r.calls[key] == c {
			delete(r.calls, key)
		}
	}
}

func (r *runs) cancel(by *call, run string) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	c := r.calls[runKey{by.session.Principal(), run}]
	if c == nil || run == "" {
		return false
	}
	c.end(diag.New(diag.Canceled, diag.Span{}, "the statement was cancelled"))
	return true
}
