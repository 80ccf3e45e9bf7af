// Package pgsource reads the result of a PostgreSQL query as an Arrow stream, with the types that the database has. It knows nothing of
// bases or loads.
package pgsource

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"strconv"
	"strings"
	"time"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/array"
	"github.com/apache/arrow/go/v17/arrow/ipc"
	"github.com/apache/arrow/go/v17/arrow/memory"
	"github.com/jackc/pgx/v5/pgconn"
)

const (
	connectTimeout = 30 * time.Second // unless the URL has connect_timeout
	// A record ends at either of these, which bounds the memory.
	recordRows  = 8192
	recordBytes = 4 << 20
)

// IsURL says whether a text is a connection string of PostgreSQL.
func IsURL(text string) bool {
	return strings.HasPrefix(text, "postgresql://") || strings.HasPrefix(text, "postgres://")
}

// Query is what is read from a database.
type Query struct {
	Location string
	Text     string
	Bounds   []string // the values of $1 and $2, as far as the text has them
	// Complete says that the load deletes what the result lacks. Row-level security then fails the query instead of hiding rows.
	Complete bool
}

// Result is what the stream of rows does not show.
type Result struct {
	Zone       string   // of the session
	LocalTimes []string // the columns of timestamps without a zone
	HasBounds  bool
}

// Export runs a query in a read-only transaction and writes its rows. No error has the password.
func Export(ctx context.Context, q Query, to io.Writer, progress func(rows int64)) (Result, error) {
	cfg, err := configOf(q.Location)
	if err != nil {
		return Result{}, err
	}
	conn, err := pgconn.ConnectConfig(ctx, cfg)
	if err != nil {
		return Result{}, err
	}
	defer func() { _ = conn.Close(ctx) }()
	q.Complete = q.Complete && cfg.RuntimeParams["row_security"] == ""
	result, err := q.export(ctx, conn, to, progress)
	if refusal, ok := errors.AsType[*pgconn.PgError](err); ok && q.Complete && refusal.Routine == "check_enable_rls" {
		err = fmt.Errorf("%w; the load would delete the hidden rows: read as a user with BYPASSRLS, or add row_security=on to the URL if that is meant", err)
	}
	return result, err
}

func (q Query) export(ctx context.Context, conn *pgconn.PgConn, to io.Writer, progress func(rows int64)) (Result, error) {
	isArray, err := q.begin(ctx, conn)
	if err != nil {
		return Result{}, err
	}
	prepared, err := conn.Prepare(ctx, "", q.Text, nil)
	switch {
	case err != nil:
		return Result{}, err
	case len(prepared.Fields) == 0:
		return Result{}, errors.New("the query has no columns")
	case len(prepared.ParamOIDs) > len(q.Bounds):
		return Result{}, fmt.Errorf("$%d has no value; the parameters of a query are the statement's replace_since and replace_before", len(prepared.ParamOIDs))
	}
	var bounds [][]byte
	for i := range prepared.ParamOIDs {
		bounds = append(bounds, []byte(q.Bounds[i]))
	}
	result := Result{Zone: conn.ParameterStatus("TimeZone"), HasBounds: len(bounds) > 0}
	var columns []*column
	var formats []int16
	for _, f := range prepared.Fields {
		c := newColumn(f, isArray[strconv.Itoa(int(f.DataTypeOID))])
		columns = append(columns, c)
		formats = append(formats, c.format)
		if f.DataTypeOID == timestampOID {
			result.LocalTimes = append(result.LocalTimes, f.Name)
		}
	}
	return result, writeRows(conn.ExecPrepared(ctx, "", bounds, nil, formats), columns, to, progress)
}

// begin opens the transaction and returns the OIDs of the array types.
func (q Query) begin(ctx context.Context, conn *pgconn.PgConn) (map[string]bool, error) {
	begin := "BEGIN READ ONLY; "
	if q.Complete {
		begin += "SET LOCAL row_security = off; "
	}
	results, err := conn.Exec(ctx, begin+"SELECT oid FROM pg_catalog.pg_type WHERE typcategory = 'A'").ReadAll()
	const undefinedObject = "42704"
	if refusal, ok := errors.AsType[*pgconn.PgError](err); ok && q.Complete && refusal.Code == undefinedObject {
		// Other servers of the protocol, such as Muster itself, have no such setting.
		q.Complete = false
		_ = conn.Exec(ctx, "ROLLBACK").Close() // the next statement meets any trouble
		return q.begin(ctx, conn)
	}
	isArray := map[string]bool{}
	for _, result := range results {
		for _, row := range result.Rows {
			isArray[string(bytes.Join(row, nil))] = true
		}
	}
	return isArray, err
}

func schemaOf(columns []*column) *arrow.Schema {
	fields := make([]arrow.Field, len(columns))
	for i, c := range columns {
		fields[i] = c.Field
	}
	return arrow.NewSchema(fields, nil)
}

func writeRows(result *pgconn.ResultReader, columns []*column, to io.Writer, progress func(int64)) error {
	b := array.NewRecordBuilder(memory.DefaultAllocator, schemaOf(columns))
	w := ipc.NewWriter(to, ipc.WithSchema(b.Schema()))
	var rows int64
	size := 0
	for result.NextRow() {
		rows++
		values := result.Values()
		if len(values) != len(columns) {
			return fmt.Errorf("row %d has %d values for %d columns", rows, len(values), len(columns))
		}
		for i, value := range values {
			if err := columns[i].appendTo(b.Field(i), value); err != nil {
				return fmt.Errorf("row %d, column %s: %w", rows, columns[i].Name, err)
			}
			size += valueBytes + len(value)
		}
		if held := b.Field(0).Len(); held == recordRows || size >= recordBytes {
			if err := w.Write(b.NewRecord()); err != nil {
				return err
			}
			b.Reserve(held)
			size = 0
			progress(rows)
		}
	}
	if _, err := result.Close(); err != nil {
		return err
	}
	return cmp.Or(w.Write(b.NewRecord()), w.Close())
}
