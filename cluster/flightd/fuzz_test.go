package flightd

import (
	"bytes"
	"context"
	"errors"
	"io"
	"runtime"
	"slices"
	"testing"
	"time"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/flight"
	"github.com/apache/arrow/go/v17/arrow/flight/flightsql"
	pb "github.com/apache/arrow/go/v17/arrow/flight/gen/flight"
	"github.com/apache/arrow/go/v17/arrow/ipc"
	"google.golang.org/grpc"
	"google.golang.org/grpc/encoding"
	"google.golang.org/grpc/mem"
	"google.golang.org/grpc/metadata"
	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/anypb"

	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/storage/testseed"
)

// script is a stream whose client has sent messages, each behind its length, and takes any answer.
type script struct {
	grpc.ServerStream
	wire []byte
}

func (s *script) Send(data *flight.FlightData) error {
	wire, err := proto.Marshal(data)
	s.wire = protowire.AppendBytes(s.wire, wire)
	return err
}

func (s *script) RecvMsg(m any) error {
	wire, size := protowire.ConsumeBytes(s.wire)
	if size < 0 {
		return io.EOF
	}
	s.wire = s.wire[size:]
	return codec{encoding.GetCodecV2("proto")}.Unmarshal(mem.BufferSlice{mem.SliceBuffer(wire)}, m)
}

func (*script) SendMsg(any) error           { return nil }
func (*script) SetHeader(metadata.MD) error { return nil }

// play runs a method without the recovery of call.handle, so that a panic fails the test.
func (d *frontend) play(t *testing.T, impl *service, method string, wire []byte) error {
	ctx, cancel := context.WithTimeout(metadata.NewIncomingContext(t.Context(), metadata.Pairs("base", "shop")), 2*time.Second)
	defer cancel()
	c := &call{ServerStream: &script{wire: wire}, server: d.server, session: d.svc.Local(), conn: &meteredConn{budget: &d.server.uploads}}
	c.ctx = context.WithValue(ctx, callKey{}, c)
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	defer func() {
		d.server.uploads.release(c.held)
		if runtime.ReadMemStats(&after); after.HeapSys > before.HeapSys+4*maxBatchMemory {
			t.Errorf("%d bytes made the heap grow by %d", len(wire), after.HeapSys-before.HeapSys)
		}
	}()
	for _, m := range pb.FlightService_ServiceDesc.Methods {
		if m.MethodName == method {
			_, err := m.Handler(impl, c.ctx, c.RecvMsg, nil)
			return err
		}
	}
	streams := pb.FlightService_ServiceDesc.Streams
	return streams[slices.IndexFunc(streams, func(s grpc.StreamDesc) bool { return s.StreamName == method })].Handler(impl, c)
}

func packed(m proto.Message) []byte {
	inner, _ := anypb.New(m)
	wire, _ := proto.Marshal(inner)
	return wire
}

// uploads returns an ingest and an update with parameters, plain and compressed.
func (d *frontend) uploads() (all [][]byte) {
	rec := d.record("id", textType, `["u", "v"]`, "age", intType, "[1, null]", "tags", arrow.ListOf(textType), `[["p", "q"], []]`,
		"country", &arrow.DictionaryType{IndexType: arrow.PrimitiveTypes.Int8, ValueType: textType}, `["PL", "PL"]`,
		"ltv", &arrow.Decimal128Type{Precision: 9, Scale: 2}, `["1.50", null]`, "seen", arrow.FixedWidthTypes.Timestamp_ms, "[1, 2]")
	for _, cmd := range [][]byte{
		packed(&pb.CommandStatementIngest{Table: "contacts"}), []byte("UPSERT CONTACT ? SET age = ?, tags = ?, country = ?, ltv = ?, seen = ?"),
	} {
		for _, options := range [][]ipc.Option{nil, {ipc.WithLZ4()}, {ipc.WithZstd()}} {
			var s script
			w := flight.NewRecordWriter(&s, append(options, ipc.WithSchema(rec.Schema()))...)
			w.SetFlightDescriptor(&flight.FlightDescriptor{Type: flight.DescriptorCMD, Cmd: cmd})
			d.must(w.Write(rec))
			all = append(all, s.wire)
		}
	}
	return all
}

// The library's own reader panics or asks for terabytes on a third of these.
func TestFlippedBits(t *testing.T) {
	d, impl := newFrontend(t, false, Config{}), newService("")
	for _, wire := range d.uploads() {
		d.must(d.play(t, impl, "DoPut", wire))
	}
	for _, wire := range testseed.Sample(t, d.uploads()) {
		for bit := 0; bit < 8*len(wire); bit += 43 {
			damaged := slices.Clone(wire)
			damaged[bit/8] ^= 1 << (bit % 8)
			if known, ok := errors.AsType[*diag.Error](d.play(t, impl, "DoPut", damaged)); ok && known.Code == diag.Internal {
				t.Errorf("bit %d: %v", bit, known)
			}
		}
	}
}

func FuzzUpload(f *testing.F) {
	d, impl := newFrontend(f, false, Config{}), newService("")
	for _, wire := range d.uploads() {
		f.Add(wire)
	}
	f.Fuzz(func(t *testing.T, wire []byte) { d.play(t, impl, "DoPut", wire) })
}

func FuzzRequest(f *testing.F) {
	d, impl := newFrontend(f, false, Config{}), newService("")
	var values bytes.Buffer
	rec := d.record("", arrow.ListOf(intType), "[[1, 30]]", "", textType, `["7d"]`)
	d.must(ipc.NewWriter(&values, ipc.WithSchema(rec.Schema())).Write(rec))
	h := handle{base: "shop", text: "SELECT id FROM contacts WHERE age IN $1 AND DID buy WITHIN $2", values: values.String()}
	f.Add(packed(&pb.TicketStatementQuery{StatementHandle: h.encode()}), "Basic YTpi")
	f.Add(packed(&pb.CommandGetTables{TableNameFilterPattern: new(`b\_%`), IncludeSchema: true}), flight.SetSessionOptionsActionType)
	f.Add(packed(&pb.ActionCreatePreparedStatementRequest{Query: h.text}), flightsql.CreatePreparedStatementActionType)
	f.Add([]byte("UPDATE contacts SET age = ? WHERE ltv > ?"), flight.CancelFlightInfoActionType)
	f.Fuzz(func(t *testing.T, body []byte, word string) {
		credentialsOf(word)
		desc := &flight.FlightDescriptor{Type: flight.DescriptorCMD, Cmd: body}
		for method, m := range map[string]proto.Message{
			"GetFlightInfo": desc, "GetSchema": desc, "DoGet": &flight.Ticket{Ticket: body}, "DoAction": &flight.Action{Type: word, Body: body},
		} {
			wire, _ := proto.Marshal(m)
			d.play(t, impl, method, protowire.AppendBytes(nil, wire))
		}
	})
}
