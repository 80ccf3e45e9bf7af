// Package debezium owns the envelope of Debezium's change events, as Kafka Connect's JSON converter writes it with its schema. It makes
// a plain JSON object of the changed row, with values as the table has them. It does not read Kafka or write rows
// (cluster/source/kafka).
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
	// Row is the row after the change, without the columns whose values Debezium did not get because they have not changed. Of
	// Delete it is the row's key: the other columns of a deleted row may have values that Debezium has made up, such as 0.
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

// Key returns a key of the changed row's table, with values as Row has them.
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

// Decoder decodes the values of one topic. The zero value is ready. It is for one goroutine.
type Decoder struct{ known []*layout }

// layout is a schema that was read.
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
	c, row := Change{Op: Insert, Time: p.Source.Time, columns: l.columns}, p.After
	switch p.Op {
	case "c", "r":
	case "u":
		c.Op = Update
	case "d":
		if c.Op, row = Delete, columnsOfKey(key); len(row) == 0 {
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

// open returns the schema and the payload of a value. The schema is most of it, and is read only once.
func (d *Decoder) open(value []byte) (*layout, []byte, error) {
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
