// Package debezium decodes Debezium's change events, as Kafka Connect's JSON converter writes them with their schema. It does not read
// Kafka or write rows (cluster/intake/source/kafka).
//
// [Decoder.Decode] takes these steps:
//
//  1. Split the value into schema and payload. The schema is most of each record, so parsed schemas are cached.
//  2. Read the operation, and take the row after the change, or the key for a deletion.
//  3. Write that row as plain JSON, with Debezium's encodings of decimals, dates and times converted back to the table's values
//     (values.go).
//
// Invariants:
//
//   - The same record always gives the same bytes, because a Kafka source may have to replay it.
//   - Nothing is guessed. A record without a schema is an error, and so is a decimal, a date or a time that contradicts its schema.
//   - No value that Debezium has made up is passed on. The placeholder of an unchanged long column is left out, so the stored attribute
//     stays. Of a deleted row only the key is used.
package debezium

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
)

// Op is what happened to a row.
type Op uint8

// The operations.
const (
	Insert Op = iota + 1 // also a row of a snapshot
	Update
	Delete
	Message // written into the database's log; no row has changed
)

// Change is one change event.
type Change struct {
	Op Op
	// Row is the row after the change, without the unchanged columns whose values Debezium did not get. For a Delete it is the row's key,
	// because Debezium may fill the other columns of a deleted row with made-up values such as 0.
	Row []byte
	// Time is when the database changed the row, ms; 0 if the event does not say.
	Time int64

	columns []field
}

// Columns returns the names of the table's columns.
func (c *Change) Columns() []string {
	names := make([]string, len(c.columns))
	for i := range c.columns {
		names[i] = c.columns[i].Field
	}
	return names
}

// NewKeyHeader is the header of a Delete that is the first half of a change of the primary key. Its value is the new key.
const NewKeyHeader = "__debezium.newkey"

// Key converts a record's key to plain JSON, with the column types of this change's table.
func (c *Change) Key(key []byte) ([]byte, error) {
	columns := columnsOfKey(key)
	if len(columns) == 0 {
		return nil, errors.New("the key is no JSON object")
	}
	return appendObject(nil, c.columns, columns)
}

// ErrNoSchema is the error of a value without the schema, in which a decimal cannot be told from a text, nor a date from a number.
var ErrNoSchema = errors.New("it is not Debezium's envelope with its schema")

// maxSchemas is how many schemas a decoder remembers. A topic has one for each version of its table.
const maxSchemas = 4

// Decoder decodes the values of one topic. The zero value is ready to use. It is not safe for concurrent use.
type Decoder struct{ known []*layout }

// layout is a parsed schema.
type layout struct {
	prefix  []byte // what the converter writes before the payload
	columns []field
}

type payload struct {
	Op     string
	After  map[string]json.RawMessage
	Source struct {
		Time int64 `json:"ts_ms"`
	}
}

// Decode reads a record.
func (d *Decoder) Decode(key, value []byte) (Change, error) {
	l, text, err := d.open(value)
	if err != nil {
		return Change{}, err
	}
	var p payload
	if err := json.Unmarshal(text, &p); err != nil {
		return Change{}, errors.New("the payload is not that of a change event")
	}
	c := Change{Op: Insert, Time: p.Source.Time, columns: l.columns}
	row := p.After
	switch p.Op {
	case "c", "r": // create, and read for a snapshot
	case "u":
		c.Op = Update
	case "d":
		c.Op = Delete
		row = columnsOfKey(key)
		if len(row) == 0 {
			return Change{}, errors.New("a row was deleted, and the record has no key in JSON that says which")
		}
	case "m":
		return Change{Op: Message}, nil
	case "t":
		return Change{}, errors.New("the table was truncated, which deletes nothing here")
	default:
		return Change{}, errors.New("the payload has no operation that is known")
	}
	if row == nil {
		return Change{}, errors.New("the change event has no row")
	}
	c.Row, err = appendObject(make([]byte, 0, len(text)/2), l.columns, row)
	return c, err
}

// columnsOfKey reads a key with or without its schema; nil if it is no JSON object.
func columnsOfKey(key []byte) map[string]json.RawMessage {
	var outer, inner map[string]json.RawMessage
	if json.Unmarshal(key, &outer) == nil && outer["schema"] != nil && json.Unmarshal(outer["payload"], &inner) == nil {
		return inner
	}
	return outer
}

// open splits a value into its schema and its payload.
func (d *Decoder) open(value []byte) (*layout, []byte, error) {
	// Fast path: the value begins with the very bytes of a cached schema.
	for _, l := range d.known {
		if rest, ok := bytes.CutPrefix(value, l.prefix); ok {
			if text, ok := bytes.CutSuffix(rest, []byte("}")); ok && json.Valid(text) {
				return l, text, nil
			}
		}
	}
	var envelope struct{ Schema, Payload json.RawMessage }
	if err := json.Unmarshal(value, &envelope); err != nil {
		return nil, nil, errors.New("it is not a JSON object")
	}
	var schema field
	if envelope.Payload == nil || json.Unmarshal(envelope.Schema, &schema) != nil || schema.member("op") == nil {
		return nil, nil, ErrNoSchema
	}
	l := &layout{prefix: fmt.Appendf(nil, `{"schema":%s,"payload":`, envelope.Schema)}
	if row := schema.member("after"); row != nil {
		if err := row.prepare(0); err != nil {
			return nil, nil, err
		}
		l.columns = row.Fields
	}
	d.known = append([]*layout{l}, d.known[:min(len(d.known), maxSchemas-1)]...)
	return l, envelope.Payload, nil
}
