package kafka

import (
	"bytes"
	"cmp"
	"context"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"unicode/utf8"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/intake/source"
	"github.com/musterdb/muster/cluster/intake/source/debezium"
	"github.com/musterdb/muster/cluster/transport/broker"
	"github.com/musterdb/muster/cluster/webhook"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/storage/schema"
)

const (
	maxRecordBytes = 1 << 20 // of a key and a value together
	shownBytes     = 4 << 10 // how much is parked of a value that is too long or cannot be decoded
)

// decoder turns the records of one source into JSON for its mapping. It is not safe for concurrent use.
type decoder struct {
	spec              *source.Spec
	frames            frameDecoder
	envelope          *debezium.Decoder // nil for plain JSON
	contacts, objects bool              // the kind of the target; if neither, it is an event type
	onDelete          string
	mergesKeys        bool
	hasIntegerKeys    bool
}

func newDecoder(src *catalog.Source, sch *schema.Schema, guard webhook.Guard) (*decoder, error) {
	spec, err := source.SpecOf(src)
	if err != nil {
		return nil, err
	}
	ev, ok := sch.Event(src.Target)
	d := &decoder{
		spec: spec, contacts: src.Target == bind.ContactsTable, objects: ok && ev.Object,
		onDelete: source.OnDelete(&src.SourceDefinition), mergesKeys: source.MergesKeys(&src.SourceDefinition),
		hasIntegerKeys: src.Options[catalog.OptionKeyFormat] == source.KeyFormatInteger,
	}
	if src.Options[source.OptionEnvelope] != "" {
		d.envelope = &debezium.Decoder{}
	}
	d.frames.registry, err = broker.NewRegistry(src.Options, src.Secrets, guard)
	return d, err
}

// decoded is what a record means: a row, a deletion, a key change, or a problem for which it is parked. The zero value is a record to
// ignore.
type decoded struct {
	object    []byte // the row as JSON; for a deletion or key change its key record; with a problem, the text to park
	size      int    // of the rows that it becomes
	time      int64  // of the change, ms
	keyRecord []byte // set if the object may have moved from another contact

	deletes bool
	columns []string // for a deletion: the columns of the upstream table
	newKey  []byte   // for a key change: the key record of the new key
	skipped bool

	problem     string // why it is parked
	wrongFormat bool   // the problem is that the source is not configured for the record's format
}

// movesObjects says whether an object is removed from its old contact when its upstream row names another.
func (d *decoder) movesObjects() bool { return d.objects && d.onDelete == source.OnDeleteDelete }

// decode interprets one record. A bad record is a problem in the result. An error means that the schema registry could not be reached, and
// the record must be tried again.
func (d *decoder) decode(ctx context.Context, r broker.Record) (decoded, error) {
	r.Value = bytes.TrimPrefix(r.Value, []byte("\uFEFF"))
	shown := r.Value[:min(len(r.Value), shownBytes)]
	if len(r.Key)+len(r.Value) > maxRecordBytes {
		return decoded{object: shown, problem: fmt.Sprintf("it has %d bytes, and the limit is %d", len(r.Key)+len(r.Value), maxRecordBytes)}, nil
	}
	value, err := d.frames.unwrap(ctx, r.Value)
	if err != nil || value.problem != "" {
		return decoded{object: shown, problem: value.problem, wrongFormat: value.wrongFormat}, err
	}
	r.Value = value.data
	// Debezium's decoder needs the schema, in the form that the JSON converter gives it.
	if value.schema != nil && d.envelope != nil {
		r.Value = value.schema.WithConnectSchema(r.Value)
	}
	// A binary key may look like a frame, so the registry is consulted only for a key that is needed. An unreadable key counts as missing.
	needsKey := d.envelope != nil || d.spec.NamesKey() || d.movesObjects() || r.Value == nil && d.onDelete != source.OnDeleteIgnore
	if d.hasIntegerKeys {
		r.Key = integerKey(r.Key)
	} else if needsKey {
		key, err := d.frames.unwrap(ctx, r.Key)
		if err != nil {
			return decoded{}, err
		}
		r.Key = key.data
	}
	if newKey, changed := r.Header(debezium.NewKeyHeader); changed && d.mergesKeys {
		key, err := d.frames.unwrap(ctx, newKey)
		if err != nil {
			return decoded{}, err
		}
		// Append the unwrapped key, which hides the original header. Clip keeps the reader's slice unchanged.
		r.Headers = append(slices.Clip(r.Headers), broker.Header{Key: debezium.NewKeyHeader, Value: key.data})
	}
	return d.interpret(r), nil
}

// interpret classifies a record whose key and value are unwrapped. Only a null value is a tombstone; an empty one is a record that is no JSON.
func (d *decoder) interpret(r broker.Record) decoded {
	origin := source.Origin{Time: r.Time, Header: r.Header}
	switch {
	case r.Value == nil && d.envelope != nil: // Debezium sends a delete event before each tombstone, and that has been handled
		return decoded{}
	case r.Value == nil:
		origin.Key = keyAsJSON(r.Key)
		return d.deleted(origin, decoded{time: r.Time})
	case d.envelope == nil:
		if d.spec.NamesKey() || d.movesObjects() {
			origin.Key = keyAsJSON(r.Key)
		}
		return d.stored(r.Value, origin, r.Time)
	}
	change, err := d.envelope.Decode(r.Key, r.Value)
	switch {
	case errors.Is(err, debezium.ErrNoSchema):
		return decoded{object: r.Value, wrongFormat: true, problem: err.Error() + "; the connector needs Avro, or the JsonConverter with value.converter.schemas.enable=true"}
	case err != nil:
		return decoded{object: r.Value, problem: err.Error()}
	}
	return d.changed(&change, &r, origin)
}

func (d *decoder) stored(value []byte, origin source.Origin, time int64) decoded {
	out := decoded{object: d.spec.WithOrigin(value, origin), time: time}
	out.size = d.spec.Size(out.object)
	if d.movesObjects() {
		out.keyRecord = d.spec.KeyRecord(origin, true)
	}
	return out
}

// deleted applies the option on_delete to the deletion of an upstream row.
func (d *decoder) deleted(origin source.Origin, out decoded) decoded {
	out.object = d.spec.KeyRecord(origin, d.objects)
	switch {
	case d.onDelete == source.OnDeleteIgnore:
		return decoded{skipped: true}
	case d.onDelete == source.OnDeletePark && (d.contacts || d.objects):
		out.problem = "the row was deleted; with on_delete = delete the source would follow that"
	case d.onDelete == source.OnDeletePark:
		out.problem = "the row was deleted, and a source deletes no events"
	case origin.Key == nil:
		out.problem = "it has no value, and no key in text or JSON that says what to delete; for Java's Long or Integer, give the option key_format = integer"
	default:
		out.deletes = true
	}
	return out
}

// changed interprets a change event of Debezium.
func (d *decoder) changed(c *debezium.Change, r *broker.Record, origin source.Origin) decoded {
	time := cmp.Or(c.Time, r.Time)
	if c.Op == debezium.Delete {
		origin.Key = c.Row
	} else if d.spec.NamesKey() || d.movesObjects() {
		origin.Key, _ = c.Key(r.Key) // a table without a primary key has none
	}
	newKey, keyChanged := r.Header(debezium.NewKeyHeader)
	switch {
	case c.Op == debezium.Message:
		return decoded{}
	case c.Op == debezium.Delete && keyChanged && d.mergesKeys:
		return d.keyChanged(c, origin, newKey)
	case c.Op == debezium.Delete:
		return d.deleted(origin, decoded{time: time, columns: c.Columns()})
	case c.Op == debezium.Update && !d.contacts && !d.objects:
		return decoded{object: d.spec.WithOrigin(c.Row, origin), problem: "the row was updated, and an event that is stored does not change"}
	}
	return d.stored(c.Row, origin, time)
}

// keyChanged turns the delete event of a changed primary key into a merge. If the new key is unreadable it parks the record, and never
// falls back to deleting: the contact has the only copy of its history.
func (d *decoder) keyChanged(c *debezium.Change, origin source.Origin, newKey []byte) decoded {
	out := decoded{object: d.spec.KeyRecord(origin, false)}
	var err error
	origin.Key, err = c.Key(newKey)
	if err != nil {
		out.problem = fmt.Sprintf("the key of the row has changed, and its header %s cannot be read: %v; MERGE CONTACT joins the two", debezium.NewKeyHeader, err)
		return out
	}
	out.newKey = d.spec.KeyRecord(origin, false)
	return out
}

// keyAsJSON converts a record's key to JSON. A JSON object or string stays as it is, without the schema of Kafka Connect. Other text
// becomes a string. A binary key gives nil.
func keyAsJSON(key []byte) []byte {
	if len(key) == 0 || key[0] == 0 || !utf8.Valid(key) {
		return nil
	}
	if key[0] != '{' && key[0] != '"' || !json.Valid(key) {
		quoted, _ := json.Marshal(string(key)) // cannot fail for a string
		return quoted
	}
	var connect map[string]json.RawMessage
	if json.Unmarshal(key, &connect) == nil && len(connect) == 2 && connect["schema"] != nil && connect["payload"] != nil {
		return connect["payload"]
	}
	return key
}

// integerKey returns the digits of a key that Java's LongSerializer or IntegerSerializer has written, or nil if it has another length.
func integerKey(key []byte) []byte {
	switch len(key) {
	case 8:
		return strconv.AppendInt(nil, int64(binary.BigEndian.Uint64(key)), 10)
	case 4:
		return strconv.AppendInt(nil, int64(int32(binary.BigEndian.Uint32(key))), 10)
	}
	return nil
}
