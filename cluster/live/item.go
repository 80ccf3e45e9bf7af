package live

import (
	"bufio"
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"slices"

	"github.com/zeebo/xxh3"

	"github.com/musterdb/muster/cluster/catalog/tables"
	"github.com/musterdb/muster/cluster/replica/command"
	"github.com/musterdb/muster/engine/incremental/boundary"
	"github.com/musterdb/muster/storage/schema"
)

// key names an item: its kind, and the id of its segment or table.
type key struct {
	kind kind
	id   uint32
}

type kind uint8

// The kinds of items, as they are written: append only.
const (
	namesKind      kind = iota + 1 // the base's options, attributes and events: a schema.Schema as JSON
	segmentKind                    // a live segment, or a segment or named value that such refers to: a storedSegment
	tableKind                      // a look-up or list: a schema.Table as JSON, a line break, its rows
	boundariesKind                 // of a live segment with ranks or populations: a boundary.Set
	derivationKind                 // one byte, the version of the derivation; without this item it is 1
	listedKind                     // one byte 1, of a live segment that goes on with lists of ids as its history: see keepsLists
)

func compareKeys(a, b key) int { return cmp.Or(cmp.Compare(a.kind, b.kind), cmp.Compare(a.id, b.id)) }

// item is a part of Definitions that travels through the log when it changes: whole, or as a patch (patch.go). It is immutable.
type item struct {
	bytes []byte
	hash  uint64

	// What the bytes say, by kind.
	names      *schema.Schema
	segment    *schema.Segment
	table      *schema.Table
	rows       *tables.Table
	digest     uint64 // of the rows, if they travel as patches
	boundaries *boundary.Set
}

func newItem(encoded []byte) *item { return &item{bytes: encoded, hash: xxh3.Hash(encoded)} }

// decodeItem reads an item and keeps the bytes. They come with a checksum, so what cannot be read is of a newer program.
func decodeItem(of kind, encoded []byte) (it *item, err error) {
	it = newItem(encoded)
	switch of {
	case namesKind:
		it.names, err = fromJSON[schema.Schema](encoded)
		it.names = it.names.Interned()
	case segmentKind:
		it.segment, err = decodeSegment(encoded)
	case tableKind:
		head, rows, _ := bytes.Cut(encoded, []byte("\n"))
		it.table, err = fromJSON[schema.Table](head)
		if err == nil {
			it.rows, err = tables.Read(bufio.NewReader(bytes.NewReader(rows)), it.table.Columns)
		}
	case boundariesKind:
		it.boundaries, err = boundary.Decode(encoded)
	case listedKind:
	case derivationKind:
		if len(encoded) != 1 || encoded[0] > NewestDerivation {
			err = fmt.Errorf("the derivation %v", encoded)
		}
	default:
		err = fmt.Errorf("an item of kind %d", of)
	}
	if err != nil {
		return nil, fmt.Errorf("%w: the definitions of live segments: %w", command.ErrVersion, err)
	}
	return it, nil
}

func fromJSON[T any](encoded []byte) (*T, error) {
	v := new(T)
	dec := json.NewDecoder(bytes.NewReader(encoded))
	dec.DisallowUnknownFields()
	return v, dec.Decode(v)
}

// itemOf returns the item that has a value as JSON. It returns older if that has the same bytes.
func itemOf(of kind, value any, older *item) (*item, error) {
	encoded, err := json.Marshal(value)
	if err != nil || older != nil && bytes.Equal(older.bytes, encoded) {
		return older, err
	}
	return decodeItem(of, encoded)
}

// tableItem is itemOf for a table, whose rows are shared with the catalog.
func tableItem(t schema.Table, rows *tables.Table, older *item) (*item, error) {
	// No stored condition reads the key as a column, so its type must not make a live segment look redefined.
	t.KeyKind = schema.KindNull
	// Nor must the way in which files are read.
	t.ExactKeys = false
	t.Columns = slices.Clone(t.Columns)
	for i := range t.Columns {
		t.Columns[i].Form = schema.Form{}
	}
	var encoded bytes.Buffer
	encoded.WriteByte(patchMark)
	if err := json.NewEncoder(&encoded).Encode(t); err != nil {
		return nil, err
	}
	if older != nil && older.rows.Version() == rows.Version() && bytes.HasPrefix(older.bytes, encoded.Bytes()) {
		return older, nil
	}
	return patchBase(encoded.Bytes(), &t, older).withRows(rows), nil
}
