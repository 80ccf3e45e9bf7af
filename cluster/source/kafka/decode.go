package kafka

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"unicode/utf8"

	"github.com/musterdb/muster/cluster/broker"
	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/source"
	"github.com/musterdb/muster/cluster/source/debezium"
	"github.com/musterdb/muster/cluster/webhook"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/storage/schema"
)

const (
	maxRecordBytes = 1 << 20 // of a key and a value together
	shownBytes     = 4 << 10 // of a value that is parked because it is too long, or no text
)

// decoder reads the records of one source. It is for one goroutine.
type decoder struct {
	spec              *source.Spec
	frames            frameDecoder
	envelope          *debezium.Decoder // nil for plain JSON
	contacts, objects bool              // what the rows become; else events
	onDelete          string
	mergesKeys        bool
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
	}
	if src.Options[source.OptionEnvelope] != "" {
		d.envelope = &debezium.Decoder{}
	}
	d.frames.registry, err = broker.NewRegistry(src.Options, src.Secrets, guard)
	return d, err
}

// decoded is what a record stands for. The zero value is nothing.
type decoded struct {
	object    []byte // JSON for the mapping; of a deletion the record of its key; with a problem what is parked
	size      int    // of the rows that it becomes
	time      int64  // of the change, ms
	keyRecord []byte // if an object is to leave its former contact

	deletes bool
	columns []string // of the table whose row it deletes
	newKey  []byte   // the record of the key that the row has now, if its contact is to be merged
	skipped bool

	problem     string
	wrongFormat bool // the problem is that the record has another format than the source
}

// movesObjects says whether an object leaves its contact when its row gets another.
func (d *decoder) movesObjects() bool { return d.objects && d.onDelete == source.OnDeleteDelete }

// decode fails only if the schema registry does.
func (d *decoder) decode(ctx context.Context, r broker.Record) (decoded, error) {
	r.Value = bytes.TrimPrefix(r.Value, []byte("\uFEFF"))
	shown := r.Value[:min(len(r.Value), shownBytes)]
	if len(r.Key)+len(r.Value) > maxRecordBytes {
		return decoded{object: shown, problem: fmt.Sprintf("it has %d bytes, and the most is %d", len(r.Key)+len(r.Value), maxRecordBytes)}, nil
	}
	value, err := d.frames.unwrap(ctx, r.Value)
	if err != nil || value.problem != "" {
		return decoded{object: shown, problem: value.problem, wrongFormat: value.wrongFormat}, err
	}
	r.Value = value.data
	if value.schema != nil && d.envelope != nil {
		r.Value = value.schema.WithConnectSchema(r.Value)
	}
	// A binary key may look like a frame, so the registry is asked only about a key that is needed. One that cannot be read is none.
	needsKey := d.envelope != nil || d.spec.NamesKey() || d.movesObjects() || len(r.Value) == 0 && d.onDelete != source.OnDeleteIgnore
	if needsKey {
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
		r.Headers = append(slices.Clip(r.Headers), broker.Header{Key: debezium.NewKeyHeader, Value: key.data})
	}
	return d.interpret(r), nil
}

// interpret reads a record whose frames are opened.
func (d *decoder) interpret(r broker.Record) decoded {
	origin := source.Origin{Time: r.Time, Header: r.Header}
	switch {
	case len(r.Value) == 0 && d.envelope != nil: // the change event before this tombstone has said what happened
		return decoded{}
	case len(r.Value) == 0:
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

// deleted completes the deletion of the row with a key.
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
		out.problem = "it has no value, and no key in text or JSON that says what to delete"
	default:
		out.deletes = true
	}
	return out
}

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

// keyChanged never deletes: the contact has the only copy of its history.
func (d *decoder) keyChanged(c *debezium.Change, origin source.Origin, newKey []byte) decoded {
	out := decoded{object: d.spec.KeyRecord(origin, false)}
	var err error
	if origin.Key, err = c.Key(newKey); err != nil {
		out.problem = fmt.Sprintf("the key of the row has changed, and its header %s cannot be read: %v; MERGE CONTACT joins the two", debezium.NewKeyHeader, err)
		return out
	}
	out.newKey = d.spec.KeyRecord(origin, false)
	return out
}

// keyAsJSON returns a key that is a JSON object or a JSON string as that, without the schema of Kafka Connect, and any other text as
// a string. It returns nil for a key that is no text.
func keyAsJSON(key []byte) []byte {
	if len(key) == 0 || key[0] == 0 || !utf8.Valid(key) {
		return nil
	}
	if key[0] != '{' && key[0] != '"' || !json.Valid(key) {
		quoted, _ := json.Marshal(string(key)) // a text always can be
		return quoted
	}
	var connect map[string]json.RawMessage
	if json.Unmarshal(key, &connect) == nil && len(connect) == 2 && connect["schema"] != nil && connect["payload"] != nil {
		return connect["payload"]
	}
	return key
}
