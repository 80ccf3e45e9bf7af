package pgd

import (
	"math"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/array"
	"github.com/apache/arrow/go/v17/arrow/memory"

	"github.com/musterdb/muster/cluster/protocol"
	"github.com/musterdb/muster/cluster/server/pgd/internal/pgvalue"
	"github.com/musterdb/muster/query/calendar"
	"github.com/musterdb/muster/query/diag"
)

// event is a part of an answer on its way to the client. One of its fields is set.
type event struct {
	columns  []pgvalue.Column
	warnings []diag.Warning
	message  string
	piece    piece
}

// piece is rows in their wire form, each a message.
type piece struct {
	messages []byte
	rows     int64
}

// cut splits a piece behind some rows.
func (p piece) cut(rows int64) (first, rest piece) {
	if rows >= p.rows {
		return p, piece{}
	}
	end := 0
	for range rows {
		end += 1 + int(be.Uint32(p.messages[end+1:]))
	}
	return piece{p.messages[:end], rows}, piece{p.messages[end:], p.rows - rows}
}

// sink turns an answer into events. The engine's workers encode the rows.
type sink struct {
	emit         func(event) error // a piece is valid during the call
	described    []pgvalue.Column  // nil if the client has not been told any
	codes        formatCodes
	copy         *copyStatement
	secret       bool
	zone         *calendar.Zone
	isoIntervals bool

	formats []pgvalue.Format
	buffer  []byte
}

// messageColumns are those of a statement that answers a secret.
var messageColumns = []string{"message", "secret"}

// Begin settles the types in which the columns are sent.
func (s *sink) Begin(answer *arrow.Schema) error {
	columns := s.described
	if columns == nil {
		columns = pgvalue.Columns(answer)
	} else if !fits(answer, columns) {
		return errOtherColumns
	}
	if len(columns) > math.MaxInt16 {
		return diag.New(diag.Limit, diag.Span{}, "an answer over PostgreSQL's protocol has at most %d columns", math.MaxInt16)
	}
	if !s.codes.fit(len(columns)) {
		return violation("the answer has %d columns, and %d formats were given", len(columns), len(s.codes))
	}
	s.formats = make([]pgvalue.Format, len(columns))
	for i, column := range columns {
		s.formats[i] = pgvalue.Format{Type: column.Type, Binary: s.codes.binary(i), Zone: s.zone, ISOIntervals: s.isoIntervals}
	}
	return s.emit(event{columns: columns})
}

func fits(answer *arrow.Schema, described []pgvalue.Column) bool {
	if answer.NumFields() != len(described) {
		return false
	}
	for i, column := range described {
		if f := answer.Field(i); f.Name != column.Name || pgvalue.OfField(f) != column.Type && !pgvalue.Fits(f.Type, column.Type) {
			return false
		}
	}
	return true
}

// Streams says that answers can be encoded in pieces.
func (*sink) Streams() bool { return true }

// Encode appends a message for each row.
func (s *sink) Encode(dst []byte, rec arrow.Record) ([]byte, error) {
	if rec.NumRows() == 0 {
		return dst, nil
	}
	columns := make([]cells, len(s.formats))
	for i, format := range s.formats {
		if err := pgvalue.CheckRange(rec.Column(i), format.Type); err != nil {
			return dst, err
		}
		columns[i] = cellsOf(rec.Column(i), format)
		columns[i].isBare = s.copy != nil && s.copy.isBare(&columns[i], rec.Column(i).DataType())
	}
	kind := byte('D')
	if s.copy != nil {
		kind = 'd'
		if s.copy.format != "binary" {
			return s.copy.appendLines(dst, columns, int(rec.NumRows())), nil
		}
	}
	for row := range int(rec.NumRows()) {
		begin := len(dst)
		dst = appendFramedRow(append(dst, kind, 0, 0, 0, 0), columns, row)
		be.PutUint32(dst[begin+1:], uint32(len(dst)-begin-1))
	}
	return dst, nil
}

// Encoded passes rows on.
func (s *sink) Encoded(messages []byte, rows int64) error {
	if rows == 0 {
		return nil
	}
	return s.emit(event{piece: piece{messages, rows}})
}

// Record encodes rows and passes them on.
func (s *sink) Record(rec arrow.Record) (err error) {
	if s.buffer, err = s.Encode(s.buffer[:0], rec); err != nil {
		return err
	}
	return s.Encoded(s.buffer, rec.NumRows())
}

// Message passes on what a statement without rows has done.
func (s *sink) Message(text string) error {
	if s.secret {
		return s.texts(messageColumns, [][]string{{text, protocol.SecretOf(text)}})
	}
	return s.emit(event{message: text})
}

// Warn passes warnings on. If that fails, so does the next part of the answer.
func (s *sink) Warn(warnings []diag.Warning) { _ = s.emit(event{warnings: warnings}) }

// texts passes on a whole answer.
func (s *sink) texts(columns []string, rows [][]string) error {
	b := array.NewRecordBuilder(memory.DefaultAllocator, textSchema(columns))
	defer b.Release()
	if err := s.Begin(b.Schema()); err != nil {
		return err
	}
	for _, row := range rows {
		for i, cell := range row {
			b.Field(i).(*array.StringBuilder).Append(cell)
		}
	}
	rec := b.NewRecord()
	defer rec.Release()
	return s.Record(rec)
}

func textSchema(columns []string) *arrow.Schema {
	fields := make([]arrow.Field, len(columns))
	for i, name := range columns {
		fields[i] = arrow.Field{Name: name, Type: arrow.BinaryTypes.String, Nullable: true}
	}
	return arrow.NewSchema(fields, nil)
}
