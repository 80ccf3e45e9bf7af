package flightd

import (
	"fmt"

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

// codec is protobuf's, but sends a mem.Buffer as it is, and bounds what it decodes: two bytes of a repeated field take sixteen
// in memory.
type codec struct{ encoding.CodecV2 }

// Marshal encodes a message to a client.
func (c codec) Marshal(v any) (mem.BufferSlice, error) {
	if data, ok := v.(mem.Buffer); ok {
		return mem.BufferSlice{data}, nil
	}
	return c.CodecV2.Marshal(v)
}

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
