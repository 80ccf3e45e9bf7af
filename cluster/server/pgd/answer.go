package pgd

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"
	"strings"

	"github.com/apache/arrow/go/v17/arrow"

	"github.com/musterdb/muster/cluster/api"
	"github.com/musterdb/muster/cluster/protocol/consistency"
	"github.com/musterdb/muster/cluster/server/pgd/internal/pgcatalog"
	"github.com/musterdb/muster/cluster/server/pgd/internal/pgvalue"
	"github.com/musterdb/muster/engine/reserve"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/storage/schema"
)

// Who answers a statement, and who knows its columns before that: the settings, the catalog, or the service.

// reading returns a context whose reads are as fresh as the connection asks, and see what it has read and written.
func (c *conn) reading(ctx context.Context) context.Context {
	demand := c.settings.demand
	demand.Token = c.seen
	ctx, _ = consistency.With(ctx, demand)
	return ctx
}

// answer hands the answer of a portal to a sink. It may run beside the connection's goroutine, which waits until the sink first hears of
// it; from then on it must leave the connection alone.
func (c *conn) answer(ctx context.Context, p *portal, to *sink, interrupt func()) (stats api.Stats, err error) {
	defer c.server.survive(&err)
	switch {
	case p.show != "":
		return stats, to.texts(c.showSetting(p.show))
	case p.catalog != nil:
		return stats, c.answerFromCatalog(ctx, p, to)
	}
	req, err := c.request(ctx, p.session, p.statement, p.values)
	if err != nil {
		return stats, err
	}
	req.Interrupt = interrupt
	if c.waitsForCommit(p.statement) {
		req.EarlierViews, req.OnlyTriesViews = c.tx.views, true
	}
	stats, err = p.session.Query(ctx, req, to)
	if cfg := &c.server.cfg; stats.Slow(cfg.slow()) {
		cfg.Logger.Warn("a statement over PostgreSQL's protocol was slow", "client", c.client, "base", phrase.Short(req.Base),
			"kind", stats.Kind.String(), "rows", stats.Rows, "took", stats.Elapsed)
	}
	return stats, err
}

func (c *conn) showSetting(name string) (columns []string, rows [][]string) {
	all := c.allSettings()
	if name != "all" {
		return []string{cmp.Or(spellings[name], name)}, [][]string{{all[name]}}
	}
	for _, name := range slices.Sorted(maps.Keys(all)) {
		rows = append(rows, []string{cmp.Or(spellings[name], name), all[name]})
	}
	return []string{"name", "setting"}, rows
}

func (c *conn) answerFromCatalog(ctx context.Context, p *portal, to *sink) error {
	asker := c.catalogSession(p.session)
	defer asker.Memory.Release()
	answer, err := p.catalog.Run(ctx, asker, p.paramTypes, p.values)
	if err != nil {
		return err
	}
	to.Warn(answer.Warnings)
	err = to.Begin(answer.Schema)
	const pieceRows = 1024
	for _, rec := range answer.Records {
		for from := int64(0); from < rec.NumRows() && err == nil; from += pieceRows {
			piece := rec.NewSlice(from, min(from+pieceRows, rec.NumRows()))
			err = to.Record(piece)
			piece.Release()
		}
		rec.Release()
	}
	return err
}

// catalogSession returns the caller as the catalog knows it. Its memory must be released.
func (c *conn) catalogSession(session *api.Session) pgcatalog.Session {
	return pgcatalog.Session{
		Base: cmp.Or(c.base, noDatabase), User: c.user, ProcessID: c.id, Zone: c.settings.zone, Logger: c.server.cfg.Logger, Settings: c.allSettings, Set: c.set,
		Schema: func(ctx context.Context) (*schema.Schema, error) {
			if c.base == "" {
				return nil, nil
			}
			return session.SchemaAsAsked(ctx, c.base)
		},
		KeyType: c.service.KeyType,
		ViewColumns: func(ctx context.Context, sch *schema.Schema, view string) []pgvalue.Column {
			return pgvalue.Columns(c.service.ViewColumns(ctx, sch.Base, view, ast.PostgreSQL))
		},
		Bases: func(ctx context.Context) ([]string, error) {
			var names firstColumn
			_, err := session.Query(ctx, api.Request{Text: "SHOW BASES"}, &names)
			return names, err
		},
		Memory: &reserve.Lease{Account: c.account}, MaxMemory: c.maxMemory,
	}
}

// firstColumn is a sink that keeps the first column of an answer.
type firstColumn []string

func (*firstColumn) Begin(*arrow.Schema) error { return nil }
func (*firstColumn) Message(string) error      { return nil }

func (f *firstColumn) Record(rec arrow.Record) error {
	for i := range int(rec.NumRows()) {
		*f = append(*f, strings.Clone(rec.Column(0).ValueStr(i)))
	}
	return nil
}

func (c *conn) describeCatalog(ctx context.Context, session *api.Session, st *statement) (*arrow.Schema, error) {
	asker := c.catalogSession(session)
	defer asker.Memory.Release()
	return st.catalog.Describe(ctx, asker, st.paramTypes)
}

// columnsUnbound returns the columns of a statement before its parameters are known. It refuses a caller who could not run it.
func (c *conn) columnsUnbound(ctx context.Context, session *api.Session, st *statement) ([]pgvalue.Column, error) {
	switch {
	case st.moves != nil && st.hasRows():
		return c.columnsOfCursor(ctx, st.moves.cursor)
	case st.show != "":
		names, _ := c.showSetting(st.show)
		return pgvalue.Columns(textSchema(names)), nil
	case st.catalog != nil:
		return columnsOf(c.describeCatalog(ctx, session, st))
	case !st.ofService():
		return nil, nil
	}
	sig, err := c.signatureUnbound(ctx, session, st)
	switch {
	case err != nil || !st.hasRows():
		return nil, err
	case st.outline.Secret:
		return pgvalue.Columns(textSchema(messageColumns)), nil
	case sig.Columns != nil:
		return pgvalue.Columns(sig.Columns), nil
	}
	samples := make([]pgvalue.Value, len(st.paramTypes))
	for i, t := range st.paramTypes {
		samples[i] = sampleOf(t)
	}
	columns, err := c.signature(ctx, session, st, samples)
	if known, ok := errors.AsType[*diag.Error](err); ok && known.Code == diag.Invalid && strings.HasPrefix(st.text[min(known.Span.Start, len(st.text)):], "$") {
		return columnsOf(nil, nil) // it is about a sample, which the client has not sent
	}
	return columnsOf(columns, err)
}

// columnsBound returns the columns of a portal that has rows.
func (c *conn) columnsBound(ctx context.Context, p *portal) ([]pgvalue.Column, error) {
	if p.ofService() {
		if columns, err := c.signature(ctx, p.session, p.statement, p.values); err != nil || columns != nil {
			return columnsOf(columns, err)
		}
	}
	return c.columnsUnbound(ctx, p.session, p.statement)
}

func (c *conn) signature(ctx context.Context, session *api.Session, st *statement, values []pgvalue.Value) (*arrow.Schema, error) {
	req, err := c.request(ctx, session, st, values)
	if err != nil {
		return nil, err
	}
	sig, err := session.Signature(ctx, req)
	return sig.Columns, err
}

func columnsOf(answer *arrow.Schema, err error) ([]pgvalue.Column, error) {
	if err != nil {
		return nil, err
	}
	if answer == nil {
		return nil, unsupported("the columns of the statement are not known before it runs").WithHint("write its values into the text")
	}
	return pgvalue.Columns(answer), nil
}
