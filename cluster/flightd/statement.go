package flightd

import (
	"cmp"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"strings"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/flight"
	"github.com/apache/arrow/go/v17/arrow/flight/flightsql"

	"github.com/musterdb/muster/cluster/api"
	"github.com/musterdb/muster/engine"
	"github.com/musterdb/muster/engine/tabular"
	"github.com/musterdb/muster/engine/tabular/rowtext"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/storage/schema"
)

// messageSchema is that of a statement without rows that is asked as a query.
var messageSchema = arrow.NewSchema([]arrow.Field{{Name: "message", Type: arrow.BinaryTypes.String, Nullable: true}}, nil)

// secretSchema is messageSchema for a statement that answers a secret.
var secretSchema = arrow.NewSchema([]arrow.Field{messageSchema.Field(0), {Name: "secret", Type: arrow.BinaryTypes.String, Nullable: true}}, nil)

// maxParams bounds the schema of a statement's parameters.
const maxParams = 2000

func (c *call) outline(h handle) (api.Outline, error) {
	return c.session.OutlineOf(c.ctx, api.Request{Base: h.base, Text: h.text})
}

func (c *call) prepare(h handle) (result flightsql.ActionCreatePreparedStatementResult, err error) {
	outline, err := c.outline(h)
	if err != nil {
		return result, err
	}
	if len(outline.Params) > maxParams {
		return result, diag.New(diag.Limit, diag.Span{}, "a prepared statement has at most %d parameters", maxParams).WithHint("send many values as one list: id IN ?")
	}
	sig, err := c.session.SignatureUnbound(c.ctx, h.base, h.text)
	if err != nil {
		return result, err
	}
	params := make([]arrow.Field, len(outline.Params))
	for i, name := range outline.Params {
		t, known := sig.ParamTypes[name]
		if !known || t.Kind == schema.KindKey {
			t = schema.Type{Kind: schema.KindText}
		}
		params[i] = tabular.Field(name, t)
	}
	result.Handle, result.ParameterSchema = h.encode(), arrow.NewSchema(params, nil)
	// JDBC takes a statement without columns for an update.
	if outline.Secret {
		result.DatasetSchema = secretSchema
	} else if outline.Rows {
		result.DatasetSchema = cmp.Or(forDrivers(columnsOf(sig)), messageSchema)
	}
	return result, nil
}

func columnsOf(sig api.Signature) *arrow.Schema {
	if sig.Watched != nil {
		return watchSchema(sig.Watched)
	}
	if sig.Columns == nil {
		return nil
	}
	return rowtext.NewZoning(sig.Columns, nil).Schema()
}

// planStatement fills in the schema and returns the ticket. A query runs when its ticket is fetched. A write runs here, because Python's
// cursor.execute asks everything as a query and may never fetch, and a proxy may fetch twice. CREATE TOKEN counts as a query: its
// secret must not be in a ticket.
func (c *call) planStatement(h handle, info *flight.FlightInfo) (ticket []byte, err error) {
	outline, err := c.outline(h)
	if err != nil {
		return nil, err
	}
	if !outline.Rows && !outline.Secret {
		var message string
		if _, message, err = c.update(h, strings.NewReader(h.values)); err != nil {
			return nil, err
		}
		info.Schema = schemaBytes(messageSchema)
		return flightsql.CreateStatementQueryTicket(handle{message: c.withWarnings(message)}.encode())
	}
	req, err := c.request(h)
	if err != nil {
		return nil, err
	}
	sig, err := c.session.Signature(c.ctx, req)
	if err != nil {
		return nil, err
	}
	info.Schema, h.run = schemaBytes(columnsOf(sig)), rand.Text()
	return flightsql.CreateStatementQueryTicket(h.encode())
}

// request returns the statement of a handle with its one row of parameters.
func (c *call) request(h handle) (api.Request, error) {
	req := api.Request{Base: h.base, Text: h.text}
	if h.values == "" {
		return req, nil
	}
	outline, err := c.outline(h)
	if err != nil {
		return req, err
	}
	err = eachParams(strings.NewReader(h.values), outline.Params, func(params map[string]schema.Value, _ bool) error {
		if req.Params != nil {
			return invalid("a query takes one row of parameters").WithHint("send many values as one list: id IN ?")
		}
		req.Params = params
		return nil
	})
	return req, err
}

func (c *call) sendAnswer(h handle) error {
	to := &sink{call: c}
	if h.message != "" {
		return to.Message(h.message)
	}
	req, err := c.request(h)
	if err == nil {
		to.secret = func() bool {
			outline, _ := c.session.Outline(h.text) // the statement has run, so it parses
			return outline.Secret
		}
		req.Interrupt = c.interrupt
		_, err = c.query(req, to)
	}
	return err
}

// update runs a statement once for each row of parameters, and returns how many rows were changed and the last message.
func (c *call) update(h handle, values io.Reader) (count int64, message string, err error) {
	outline, err := c.outline(h)
	if err != nil {
		return 0, "", err
	}
	if outline.Rows || outline.Secret {
		return 0, "", invalid("the statement has an answer, which an update would drop").WithHint("run it as a query")
	}
	to, done := &textSink{message: "nothing changed"}, 0
	var duplicates uint64
	var series *api.Series // nil as long as there seems to be one row only
	err = eachParams(values, outline.Params, func(params map[string]schema.Value, more bool) error {
		if more && series == nil {
			series = &api.Series{}
		}
		stats, err := c.query(api.Request{Base: h.base, Text: h.text, Params: params, Series: series}, to)
		c.warnOf(stats.Warnings)
		if err != nil {
			return err
		}
		for _, notice := range stats.Widened { // an update has no message, and a series only that of its last row
			c.warn(notice)
		}
		duplicates += stats.Changed.Duplicates
		count, done = count+stats.ChangedRows(), done+1
		return c.ctx.Err()
	})
	if duplicates > 0 {
		c.warn(phrase.Counted(duplicates, "event") + " had an id that was stored already")
	}
	if known, ok := errors.AsType[*diag.Error](err); ok && done > 0 {
		err = afterRows(known, done)
	}
	if series != nil {
		if failed := series.End(c.ctx); failed != nil && err == nil { // the rows are in, and an error would have them sent again
			c.server.cfg.Logger.Warn("a group could not be told that an update is complete, and records its transitions a minute after it is back", "err", failed)
		}
	}
	return count, to.message, err
}

// afterRows is the error of an update of which some rows of parameters have taken effect.
func afterRows(cause *diag.Error, done int) error {
	hint := cause.Hint
	if cause.SaysTryAgain() {
		hint = fmt.Sprintf("in a moment, send only the rows behind the first %d", done)
	}
	said := cause.AfterChanges(hint)
	said.Msg += fmt.Sprintf("; this was row %d of the parameters, and those before it took effect", done+1)
	return said
}

func (c *call) query(req api.Request, to api.Sink) (api.Stats, error) {
	stats, err := c.session.Query(engine.WithLongPieces(c.ctx), req, to) // gRPC for Go clears a MiB for each message above 32 KiB
	if cfg := &c.server.cfg; stats.Slow(cfg.slow()) {
		cfg.Logger.Warn("a statement over Flight was slow", "client", c.client(), "base", phrase.Short(req.Base),
			"kind", stats.Kind.String(), "rows", stats.Rows, "took", stats.Elapsed)
	}
	return stats, err
}

// textSink keeps the message of an answer, or its first column.
type textSink struct {
	message string
	column  []string
}

// Begin needs no schema.
func (*textSink) Begin(*arrow.Schema) error { return nil }

// Record keeps the first column.
func (s *textSink) Record(rec arrow.Record) error {
	for i := range int(rec.NumRows()) {
		s.column = append(s.column, strings.Clone(rec.Column(0).ValueStr(i)))
	}
	return nil
}

// Message keeps the text.
func (s *textSink) Message(text string) error {
	s.message = text
	return nil
}
