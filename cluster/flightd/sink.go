package flightd

import (
	"bytes"
	"encoding/binary"
	"errors"
	"slices"
	"sync"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/array"
	"github.com/apache/arrow/go/v17/arrow/ipc"
	"github.com/apache/arrow/go/v17/arrow/memory"
	"google.golang.org/protobuf/encoding/protowire"

	"github.com/musterdb/muster/cluster/protocol"
	"github.com/musterdb/muster/engine/exec/answer"
	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/engine/tabular/rowtext"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

// maxAnswerMessage is half of what gRPC's clients take by default. Only a single row may be longer.
const maxAnswerMessage = 2 << 20

// sink sends an answer. The engine's workers encode records straight into the wire form of FlightData; a piece is a run of such
// messages, each behind its length in four bytes.
type sink struct {
	secret func() bool // says whether the statement is one that answers a secret; may be nil

	zoning   *rowtext.Zoning // nil before Begin
	call     *call
	columns  *arrow.Schema
	options  []ipc.Option
	encoders sync.Pool
	piece    []byte
	watched  *bind.Watched
	segments map[schema.SegmentID]*schema.Segment // of watched
}

// Begin sends the schema. Compression is for those who ask, because JDBC and JavaScript cannot read it.
func (s *sink) Begin(columns *arrow.Schema) error {
	s.zoning = rowtext.NewZoning(columns, nil)
	columns = s.zoning.Schema()
	s.columns, s.options = columns, []ipc.Option{ipc.WithSchema(columns)}
	switch how := s.call.header("muster-compression"); how {
	case "lz4":
		s.options = append(s.options, ipc.WithLZ4())
	case "zstd":
		s.options = append(s.options, ipc.WithZstd())
	case "", "none":
	default:
		return invalid("muster-compression is lz4, zstd or none, not %.20q", how)
	}
	e := s.newEncoder(ipc.MessageSchema, ipc.WithSchema(s.call.schemaWithWarnings(forDrivers(columns)))) // records must have the schema of their writer
	if err := e.writer.Close(); err != nil {
		return err
	}
	return s.Encoded(e.piece, 0)
}

// Streams says that answers can be encoded in pieces.
func (*sink) Streams() bool { return true }

// Encode appends the messages of a record.
func (s *sink) Encode(dst []byte, rec arrow.Record) ([]byte, error) {
	e, ok := s.encoders.Get().(*encoder)
	if !ok {
		e = s.newEncoder(ipc.MessageRecordBatch)
	}
	defer s.encoders.Put(e)
	rec = s.zoning.Convert(rec)
	defer rec.Release()
	e.piece = dst
	err := e.record(rec)
	dst, e.piece = e.piece, nil
	return dst, err
}

// Encoded sends the messages of a piece.
func (s *sink) Encoded(piece []byte, _ int64) error {
	for len(piece) > 0 {
		end := 4 + binary.LittleEndian.Uint32(piece)
		if err := s.call.sendEncoded(piece[4:end]); err != nil {
			return err
		}
		piece = piece[end:]
	}
	return nil
}

// Record sends rows.
func (s *sink) Record(rec arrow.Record) (err error) {
	if s.piece, err = s.Encode(s.piece[:0], rec); err != nil {
		return err
	}
	return s.Encoded(s.piece, rec.NumRows())
}

// Message sends the text as a table, with the warnings below it. A secret has a column of its own too.
func (s *sink) Message(text string) error {
	rows := messageRows(s.call.withWarnings(text))
	if s.secret == nil || !s.secret() {
		return s.table(messageSchema, rows)
	}
	rows[0] = append(rows[0], protocol.SecretOf(text))
	return s.table(secretSchema, rows)
}

// table sends a whole answer.
func (s *sink) table(columns *arrow.Schema, rows [][]any) error {
	if err := s.Begin(columns); err != nil {
		return err
	}
	return s.rows(rows)
}

// rows sends rows whose cells have the types of the columns. Cells that are missing at the end of a row are null.
func (s *sink) rows(rows [][]any) error {
	b := array.NewRecordBuilder(memory.DefaultAllocator, s.columns)
	defer b.Release()
	for _, row := range rows {
		for i, column := range b.Fields() {
			if i >= len(row) {
				column.AppendNull()
			} else if err := appendCell(column, row[i]); err != nil {
				return err
			}
		}
	}
	rec := b.NewRecord()
	defer rec.Release()
	return s.Record(rec)
}

func appendCell(to array.Builder, cell any) error {
	switch v := cell.(type) {
	case string:
		to.(*array.StringBuilder).Append(v)
	case []byte:
		to.(*array.BinaryBuilder).Append(v)
	case bool:
		to.(*array.BooleanBuilder).Append(v)
	case int32:
		to.(*array.Int32Builder).Append(v)
	case arrow.Timestamp:
		to.(*array.TimestampBuilder).Append(v)
	case schema.Value:
		return answer.AppendCell(to, new(scalar.Of(v)), plan.Type{Type: v.Type()})
	default:
		to.AppendNull()
	}
	return nil
}

// encoder appends the IPC messages of one kind to a piece.
type encoder struct {
	writer *ipc.Writer
	kind   ipc.MessageType
	piece  []byte
}

func (s *sink) newEncoder(kind ipc.MessageType, more ...ipc.Option) *encoder {
	e := &encoder{kind: kind}
	e.writer = ipc.NewWriterWithPayloadWriter(e, slices.Concat(s.options, more)...)
	return e
}

// record encodes a record, in halves if it is too long.
func (e *encoder) record(rec arrow.Record) error {
	begin, n := len(e.piece), rec.NumRows()
	if err := e.writer.Write(rec); err != nil || len(e.piece)-begin <= maxAnswerMessage || n < 2 {
		return err
	}
	e.piece = e.piece[:begin]
	first, second := rec.NewSlice(0, n/2), rec.NewSlice(n/2, n)
	defer first.Release()
	defer second.Release()
	return errors.Join(e.record(first), e.record(second))
}

// WritePayload appends one FlightData.
func (e *encoder) WritePayload(p ipc.Payload) error {
	meta := p.Meta()
	defer meta.Release()
	message := ipc.NewMessage(meta, memory.NewBufferBytes(nil))
	defer message.Release()
	if message.Type() != e.kind {
		return nil
	}
	begin := len(e.piece)
	e.piece = protowire.AppendBytes(protowire.AppendTag(append(e.piece, 0, 0, 0, 0), headerField, protowire.BytesType), meta.Bytes())
	if size := message.BodyLen(); size > 0 {
		e.piece = protowire.AppendVarint(protowire.AppendTag(e.piece, bodyField, protowire.BytesType), uint64(size))
	}
	body := bytes.NewBuffer(e.piece)
	err := p.SerializeBody(body)
	e.piece = body.Bytes()
	binary.LittleEndian.PutUint32(e.piece[begin:], uint32(len(e.piece)-begin-4))
	return err
}

// Start is part of ipc.PayloadWriter.
func (*encoder) Start() error { return nil }

// Close is part of ipc.PayloadWriter.
func (*encoder) Close() error { return nil }
