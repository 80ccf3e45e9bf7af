package kafka

import (
	"context"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"

	"github.com/musterdb/muster/cluster/intake/source/avro"
	"github.com/musterdb/muster/cluster/transport/broker"
)

// frameBytes is the length of the frame, the header that a schema registry's serializers put before a key or a value: a zero byte and the
// schema's id.
const frameBytes = 5

// maxSchemas is how many schemas a source remembers. A topic has one for each version of its records.
const maxSchemas = 64

// frameDecoder converts keys and values in the wire format of a schema registry to JSON. It is not safe for concurrent use.
type frameDecoder struct {
	registry *broker.Registry // nil: only JSON is read
	schemas  map[uint32]writerSchema
}

// writerSchema says how to decode the data with one schema id. The zero value means JSON.
type writerSchema struct {
	avro     *avro.Schema
	unusable string // why they cannot be read
}

// unwrapped is a key or a value without its frame.
type unwrapped struct {
	data        []byte       // JSON if there was a frame; with a problem the data as they were
	schema      *avro.Schema // if they were Avro
	problem     string
	wrongFormat bool // all data with this frame would have the problem
}

// unwrap removes the frame, and converts Avro to JSON. Data without a frame stay as they are. An error comes from the registry, and is
// transient.
func (f *frameDecoder) unwrap(ctx context.Context, data []byte) (unwrapped, error) {
	if len(data) == 0 || data[0] != 0 {
		return unwrapped{data: data}, nil
	}
	if len(data) < frameBytes {
		return unwrapped{data: data, wrongFormat: true, problem: "it begins with the byte 0, and is too short for the frame of a schema registry"}, nil
	}
	body := data[frameBytes:]
	if f.registry == nil {
		// Without a registry, accept only an object or a string. What looks like a JSON number may be the end of a binary key.
		if len(body) > 0 && (body[0] == '{' || body[0] == '"') && json.Valid(body) {
			return unwrapped{data: body}, nil
		}
		return unwrapped{data: data, wrongFormat: true, problem: "it begins with the byte 0, as values of a schema registry do, and is no JSON; for Avro give the option registry"}, nil
	}
	id := binary.BigEndian.Uint32(data[1:])
	schema, err := f.schemaOf(ctx, id)
	switch {
	case err != nil:
		return unwrapped{}, err
	case schema.unusable != "":
		return unwrapped{data: data, wrongFormat: true, problem: fmt.Sprintf("it has the schema id %d, and %s", id, schema.unusable)}, nil
	case schema.avro == nil && len(body) == 0:
		return unwrapped{data: data, problem: "it has no data after its frame"}, nil
	case schema.avro == nil:
		return unwrapped{data: body}, nil
	}
	text, err := schema.avro.ToJSON(body)
	if err != nil {
		return unwrapped{data: data, problem: err.Error()}, nil
	}
	return unwrapped{data: text, schema: schema.avro}, nil
}

// schemaOf fetches a schema, and caches it, since the schema of an id never changes. A missing or unusable one is cached too, until the
// source is resumed and gets a new consumer.
func (f *frameDecoder) schemaOf(ctx context.Context, id uint32) (writerSchema, error) {
	if known, ok := f.schemas[id]; ok {
		return known, nil
	}
	var schema writerSchema
	registered, err := f.registry.Schema(ctx, id)
	switch {
	case errors.As(err, new(broker.UnusableSchema)):
		schema.unusable = err.Error()
	case err != nil:
		return schema, err
	case registered.Type == broker.SchemaAvro:
		schema.avro, err = avro.Parse(registered.Texts...)
		if err != nil {
			schema.unusable = err.Error()
		}
	case registered.Type != broker.SchemaJSON:
		schema.unusable = fmt.Sprintf("its schema is of the type %.20q, while a source reads Avro and JSON", registered.Type)
	}
	if f.schemas == nil || len(f.schemas) == maxSchemas {
		f.schemas = map[uint32]writerSchema{}
	}
	f.schemas[id] = schema
	return schema, nil
}

func (f *frameDecoder) close() {
	if f.registry != nil {
		f.registry.Close()
	}
}
