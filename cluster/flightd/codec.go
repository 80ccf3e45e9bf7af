package flightd

import (
	"fmt"
	"sync"

	"github.com/apache/arrow/go/v17/arrow/flight"
	"google.golang.org/grpc/encoding"
	"google.golang.org/grpc/mem"
	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"
)

// The fields of FlightData that hold an IPC message.
const (
	headerField protowire.Number = 2
	bodyField   protowire.Number = 1000
)

// encodedData is a FlightData in its wire form.
type encodedData []byte

// codec is protobuf's, but sends encodedData as it is, and bounds what it decodes: two bytes of a repeated field take sixteen
// in memory.
type codec struct{ encoding.CodecV2 }

// Marshal copies, because gRPC sends later.
func (c codec) Marshal(v any) (mem.BufferSlice, error) {
	if data, ok := v.(encodedData); ok {
		return mem.BufferSlice{mem.Copy(data, &sendBuffers)}, nil
	}
	return c.CodecV2.Marshal(v)
}

// sendBuffers stands in for gRPC's pool, which clears a whole MiB for every message above 32 KiB.
var sendBuffers unclearedPool

type unclearedPool struct{ pool sync.Pool }

// Get returns a buffer that the caller must fill wholly.
func (p *unclearedPool) Get(size int) *[]byte {
	buf, ok := p.pool.Get().(*[]byte)
	if !ok || cap(*buf) < size || cap(*buf) > 8*size {
		return new(make([]byte, size, size+size/4))
	}
	*buf = (*buf)[:size]
	return buf
}

// Put takes a buffer back.
func (p *unclearedPool) Put(buf *[]byte) { p.pool.Put(buf) }

var errLongRequest = fmt.Errorf("LIMIT: a message has at most %d MiB beside its rows", maxRequest>>20)

// Unmarshal decodes a message of a client.
func (c codec) Unmarshal(data mem.BufferSlice, v any) error {
	if into, ok := v.(*flight.FlightData); ok {
		return unmarshalData(data.Materialize(), into) //nolint:misspell // the library's name
	}
	if data.Len() > maxRequest {
		return errLongRequest
	}
	return c.CodecV2.Unmarshal(data, v)
}

// unmarshalData leaves the body where it is in wire.
func unmarshalData(wire []byte, into *flight.FlightData) error {
	var body, others []byte
	for len(wire) > 0 {
		field, kind, size := protowire.ConsumeField(wire)
		switch {
		case size < 0:
			return protowire.ParseError(size)
		case field == bodyField && kind == protowire.BytesType:
			_, _, tag := protowire.ConsumeTag(wire)
			body, _ = protowire.ConsumeBytes(wire[tag:])
		case len(others)+size > maxRequest:
			return errLongRequest
		default:
			others = append(others, wire[:size]...)
		}
		wire = wire[size:]
	}
	err := proto.Unmarshal(others, into)
	into.DataBody = body
	return err
}
