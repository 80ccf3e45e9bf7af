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
	"slices"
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

// Export runs a query in a read-only transaction and writes its rows. It needs scratch only for a numeric without a declared scale. No
// error has the password.
func Export(ctx context.Context, location, query string, to io.Writer, scratch io.ReadWriteSeeker, progress func(rows int64)) error {
	conn, err := connect(ctx, location)
	if err != nil {
		return err
	}
	defer func() { _ = conn.Close(ctx) }()
	columns, err := describe(ctx, conn, query)
	if err != nil {
		return err
	}
	formats := make([]int16, len(columns))
	scaleIsOpen := false
	for i, c := range columns {
		formats[i] = c.format
		scaleIsOpen = scaleIsOpen || c.scaleIsOpen
	}
	result := conn.ExecPrepared(ctx, "", nil, nil, formats)
	if !scaleIsOpen {
		return writeRows(result, columns, to, progress)
	}
	if err := writeRows(result, columns, scratch, progress); err != nil {
		return err
	}
	return settleScales(columns, scratch, to)
}

func connect(ctx context.Context, location string) (*pgconn.PgConn, error) {
	// The parsers' errors quote the text. A password with an unescaped / or ? would be read, and shown, as a host and a database.
	errMalformed := errors.New("the connection string is not valid, or a file that it names cannot be read; " +
		"write postgresql://USER@HOST:PORT/DATABASE, with %XX for special characters")
	_, rest, _ := strings.Cut(location, "://")
	if end := strings.IndexAny(rest, "/?#"); end >= 0 && strings.Contains(rest[end:], "@") || strings.Count(rest, "@") > 1 {
		return nil, errMalformed
	}
	cfg, err := pgconn.ParseConfig(location)
	if err != nil {
		return nil, errMalformed
	}
	cfg.ConnectTimeout = cmp.Or(cfg.ConnectTimeout, connectTimeout)
	cfg.RuntimeParams["client_encoding"] = "UTF8"
	cfg.RuntimeParams["application_name"] = cmp.Or(cfg.RuntimeParams["application_name"], "muster")
	return pgconn.ConnectConfig(ctx, cfg)
}

// describe prepares the query as the unnamed statement, and returns its columns.
func describe(ctx context.Context, conn *pgconn.PgConn, query string) ([]*column, error) {
	results, err := conn.Exec(ctx, "BEGIN READ ONLY; SELECT oid FROM pg_catalog.pg_type WHERE typcategory = 'A'").ReadAll()
	if err != nil {
		return nil, err
	}
	isArray := map[string]bool{}
	for _, result := range results {
		for _, row := range result.Rows {
			isArray[string(bytes.Join(row, nil))] = true
		}
	}
	prepared, err := conn.Prepare(ctx, "", query, nil)
	if err != nil {
		return nil, err
	}
	if len(prepared.Fields) == 0 {
		return nil, errors.New("the query has no columns")
	}
	var columns []*column
	for _, f := range prepared.Fields {
		columns = append(columns, newColumn(f, isArray[strconv.Itoa(int(f.DataTypeOID))]))
	}
	return columns, nil
}

func schemaOf(columns []*column) *arrow.Schema {
	fields := make([]arrow.Field, len(columns))
	for i, c := range columns {
		fields[i] = arrow.Field{Name: c.name, Type: c.typ, Nullable: true}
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
				return fmt.Errorf("row %d, column %s: %w", rows, columns[i].name, err)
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

// settleScales copies a stream, and gives the numerics that it has as texts the scale of their longest value.
func settleScales(columns []*column, from io.ReadSeeker, to io.Writer) error {
	if _, err := from.Seek(0, io.SeekStart); err != nil {
		return err
	}
	r, err := ipc.NewReader(from)
	if err != nil {
		return err
	}
	for _, c := range columns {
		if c.scaleIsOpen {
			c.setScale(c.longestScale)
		}
	}
	settled := schemaOf(columns)
	w := ipc.NewWriter(to, ipc.WithSchema(settled))
	for r.Next() {
		arrays := slices.Clone(r.Record().Columns())
		for i, c := range columns {
			if !c.scaleIsOpen {
				continue
			}
			arrays[i], err = c.parseAll(arrays[i].(*array.Binary))
			if err != nil {
				return fmt.Errorf("column %s: %w", c.name, err)
			}
		}
		if err := w.Write(array.NewRecord(settled, arrays, r.Record().NumRows())); err != nil {
			return err
		}
	}
	return cmp.Or(r.Err(), w.Close())
}
