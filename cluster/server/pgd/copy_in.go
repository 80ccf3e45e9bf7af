package pgd

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strconv"

	"github.com/apache/arrow/go/v17/arrow/array"
	"github.com/apache/arrow/go/v17/arrow/memory"
	"github.com/jackc/pgx/v5/pgproto3"

	"github.com/musterdb/muster/cluster/api"
	"github.com/musterdb/muster/cluster/intake"
	"github.com/musterdb/muster/cluster/intake/diff"
	"github.com/musterdb/muster/cluster/protocol/consistency"
	"github.com/musterdb/muster/cluster/server/pgd/internal/pgvalue"
	"github.com/musterdb/muster/engine/tabular"
	"github.com/musterdb/muster/engine/tabular/rowtext"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/names"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/storage/schema"
)

// maxBatchMemory bounds the rows that the service decodes at once.
const maxBatchMemory = 256 << 20

// copyIn loads the rows of a COPY FROM STDIN. They reach the service as CSV in Muster's own spelling, so its reader guesses nothing about
// quotes, nulls and delimiters, and its rules for types, new columns and rejected rows hold as on every protocol.
func (c *conn) copyIn(ctx context.Context, p *portal) (tag string, _ error) {
	consistency.Of(ctx).Raise() // as for every write
	sch, err := p.session.SchemaAsAsked(ctx, c.base)
	if err != nil {
		return "", err
	}
	if err := names.CheckBase(p.copy.base, sch.Name); err != nil {
		return "", err
	}
	req, exists := intake.IntoTable(sch, p.copy.table)
	if !exists {
		missing := names.UnknownTarget(sch, ast.Ident{Name: p.copy.table})
		return "", missing.WithHint("%s", phrase.JoinHints(missing.Hint, "CREATE EVENT makes one for events"))
	}
	if where := p.copy.loading.Where; where != nil && c.settings.dialect == ast.PostgreSQL {
		if err := bind.RefuseDivisionOfCells(p.text, where); err != nil {
			return "", err
		}
	}
	stream := &copyStream{c: c, ctx: ctx}
	table := tableColumns(p.session, sch, p.copy.table)
	rows, err := newCopyReader(stream, p.copy, table, c.settings.zone)
	if err != nil {
		return "", err
	}
	if err := c.hold(copyInSize); err != nil {
		return "", err
	}
	defer c.release(copyInSize)
	body := newCheckedBody(&csvBody{rows: rows}, table)
	defer body.spool.Close()
	stream.request, req.Body = rows.request(), body
	exact := tabular.Dialect{Delimiter: ',', Decimal: '.', Empty: tabular.EmptyText, ExactIDs: true, NullsKnown: true, Multiline: tabular.MultilineAlways}
	if c.settings.zone.Name() != c.baseZone.Name() {
		exact.Zone = c.settings.zone
	}
	req.Options = tabular.Options{Format: tabular.CSV, MaxMemory: maxBatchMemory, Dialect: exact}
	req.FindsPlainIDs = !p.copy.exactIDs
	loading := p.copy.loading
	loading.Parts = c.partsOfTransaction()
	req.Copy, req.Effects = &loading, p.copy.effects
	// A later part of a transaction is compared with the earlier ones, which a dry run does not know.
	if diff.HasEvents(sch, p.copy.table) && !req.Effects.DryRun && !loading.Again && c.tx.writes == 0 {
		if err := body.check(ctx, p, req); err != nil {
			return "", err
		}
	}
	result, err := p.session.Ingest(ctx, req)
	stored := result != nil && result.Rows > result.Rejected
	if err != nil {
		c.tx.brokenOff = stored || result != nil && outcomeUnknown(err)
		return "", err
	}
	for _, notice := range result.Notices() {
		c.notice(notice)
	}
	if result.DryRun {
		c.noteDryRun(result)
		return "COPY 0", nil
	}
	if result.Rejected > 0 {
		c.tx.brokenOff = stored
		return "", stateError{result.Rejection().WithHint("send the fixed rows alone"), stateBadCopy}
	}
	if stored {
		c.tx.writes++
	}
	return "COPY " + strconv.FormatInt(result.Taken(&req), 10), nil
}

// tableColumns returns the stored ones of SELECT *, or of a look-up its key and its columns.
func tableColumns(session *api.Session, sch *schema.Schema, table string) (columns []pgvalue.Column) {
	for _, item := range bind.StoredColumns(table, sch) {
		columns = append(columns, pgvalue.ColumnOf(item.Name, item.X.Type().Type))
	}
	if lookup, ok := sch.Table(table, false); ok && columns == nil {
		columns = append(columns, pgvalue.ColumnOf(lookup.Key, session.KeyType(sch, lookup)))
		for _, column := range lookup.Columns {
			columns = append(columns, pgvalue.ColumnOf(column.Name, column.Type))
		}
	}
	return columns
}

// noteDryRun tells what else the rows would have done. Rows that do not fit are no error then.
func (c *conn) noteDryRun(result *intake.Result) {
	for _, line := range result.Triggers.Lines(true) {
		c.notice(line)
	}
	var reasons []string
	rows := map[string]uint64{}
	for _, bad := range result.Errors {
		reason := tabular.RowError{Column: bad.Column, Reason: bad.Reason}.Kind()
		if rows[reason] == 0 {
			reasons = append(reasons, reason)
		}
		rows[reason]++
	}
	const mostReasons = 5
	for _, reason := range reasons[:min(len(reasons), mostReasons)] {
		c.notice(reason + ": " + phrase.Counted(rows[reason], "row"))
	}
	c.notice(fmt.Sprintf("nothing was written; %d of %s would be rejected", result.Rejected, phrase.Counted(uint64(result.Rows), "row")))
}

// copyStream reads the bytes of CopyData messages. The client is asked for them at the first read, when its roles have been checked.
type copyStream struct {
	c       *conn
	ctx     context.Context
	request *pgproto3.CopyInResponse // nil once it is sent
	err     error                    // io.EOF behind CopyDone
}

// Read repeats an error, for bufio forgets one that a Peek has met.
func (s *copyStream) Read(p []byte) (n int, _ error) {
	if s.err == nil {
		n, s.err = s.read(p)
	}
	return n, s.err
}

func (s *copyStream) read(p []byte) (int, error) {
	c := s.c
	if s.request != nil {
		c.send(s.request)
		s.request, c.patience = nil, c.stall
		_ = c.flush() // the next read returns its error
	}
	for c.unread == 0 {
		if err := s.nextMessage(); err != nil {
			return 0, err
		}
	}
	n, err := c.in.Read(p[:min(len(p), c.unread)])
	c.unread -= n
	if err := c.lose(err); err != nil {
		return 0, err
	}
	return n, context.Cause(s.ctx)
}

func (s *copyStream) nextMessage() error {
	kind, err := s.c.header()
	switch {
	case err != nil:
		return err
	case kind == 'd':
		return nil
	case kind == 'f':
		return diag.New(diag.Canceled, diag.Span{}, "the client has given up its COPY")
	case kind == 'c':
		return io.EOF
	case kind == 'H', kind == 'S': // a driver may send them before it knows that the statement is a COPY
		return s.c.skipBody()
	}
	s.c.broken = violation("a message of the type %q came during a COPY", kind)
	return s.c.broken
}

// csvBody writes the rows of a COPY as CSV. Only whole rows leave it, so a stream that breaks off stores no part of one.
type csvBody struct {
	rows    *copyReader
	encoder *rowtext.Encoder
	builder *array.RecordBuilder
	text    bytes.Buffer
	err     error // comes when text is empty
}

func (b *csvBody) Read(p []byte) (int, error) {
	for b.text.Len() == 0 {
		if b.err != nil {
			return 0, b.err
		}
		if b.encoder == nil {
			b.err = b.begin()
		} else {
			b.err = b.fill()
		}
	}
	return b.text.Read(p)
}

func (b *csvBody) begin() (err error) {
	if err := b.rows.readHeader(); err != nil {
		return err
	}
	b.builder = array.NewRecordBuilder(memory.DefaultAllocator, textSchema(b.rows.names))
	if b.encoder, err = rowtext.New(rowtext.CSV, b.builder.Schema()); err == nil {
		b.text.Write(b.encoder.Head())
	}
	return err
}

func (b *csvBody) fill() (err error) {
	const batchBytes = 64 << 10
	for size := 0; size < batchBytes; size += len(b.rows.data) + len(b.rows.names) {
		if err = b.rows.next(); err != nil {
			break
		}
		for i, to := range b.builder.Fields() {
			if text, null := b.rows.cell(i); null {
				to.AppendNull()
			} else {
				to.(*array.StringBuilder).BinaryBuilder.Append(text)
			}
		}
	}
	rec := b.builder.NewRecord()
	defer rec.Release()
	text, failed := b.encoder.Append(b.text.AvailableBuffer(), rec)
	if b.text.Write(text); failed != nil && (err == nil || errors.Is(err, io.EOF)) {
		return failed
	}
	return err
}

// typesOf returns the types of some columns of a table.
func typesOf(names []string, table []pgvalue.Column) ([]pgvalue.OID, error) {
	types := make([]pgvalue.OID, len(names))
	for i, name := range names {
		k := slices.IndexFunc(table, func(c pgvalue.Column) bool { return c.Name == name })
		if k < 0 {
			return nil, diag.New(diag.Name, diag.Span{}, "the table has no column %s, whose type a binary COPY must know", phrase.Name(name)).
				WithHint("create it first, or use FORMAT csv")
		}
		types[i] = table[k].Type
	}
	return types, nil
}
