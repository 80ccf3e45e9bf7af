package kafka

import (
	"bytes"
	"errors"
	"fmt"

	"github.com/musterdb/muster/cluster/broker"
	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/source"
	"github.com/musterdb/muster/cluster/source/debezium"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/storage/schema"
)

const (
	maxRecordBytes = 1 << 20 // of a key and a value together
	shownBytes     = 4 << 10 // of a value that is parked because it is too long, or no text
)

// decoder reads the values of one source's records. It is for one goroutine.
type decoder struct {
	envelope          *debezium.Decoder // nil for plain JSON
	contacts, objects bool              // what the rows become; else events
}

func newDecoder(src *catalog.Source, sch *schema.Schema) *decoder {
	ev, ok := sch.Event(src.Target)
	d := &decoder{contacts: src.Target == bind.ContactsTable, objects: ok && ev.Object}
	if src.Options[source.OptionEnvelope] != "" {
		d.envelope = &debezium.Decoder{}
	}
	return d
}

// decoded is what a record stands for. The zero value is nothing.
type decoded struct {
	object  []byte // JSON for the mapping; with a problem what is parked
	deletes bool
	problem string
	foreign bool // the problem is that the record has another format than the source
}

func (d *decoder) decode(r broker.Record) decoded {
	r.Value = bytes.TrimPrefix(r.Value, []byte("\uFEFF"))
	shown := r.Value[:min(len(r.Value), shownBytes)]
	switch {
	case len(r.Value) == 0: // a tombstone, which lets compaction remove its key
		return decoded{}
	case r.Value[0] == 0:
		return decoded{object: shown, foreign: true, problem: "it begins with the byte 0, as Avro and other values of a schema registry do, and a source reads only JSON"}
	case len(r.Key)+len(r.Value) > maxRecordBytes:
		return decoded{object: shown, problem: fmt.Sprintf("it has %d bytes, and the most is %d", len(r.Key)+len(r.Value), maxRecordBytes)}
	case d.envelope == nil:
		return decoded{object: r.Value}
	}
	change, err := d.envelope.Decode(r.Key, r.Value)
	switch {
	case errors.Is(err, debezium.ErrNoSchema):
		return decoded{object: r.Value, foreign: true, problem: err.Error() + "; the connector needs value.converter.schemas.enable=true"}
	case err != nil:
		return decoded{object: r.Value, problem: err.Error()}
	}
	return d.changed(change)
}

func (d *decoder) changed(c debezium.Change) decoded {
	out := decoded{object: c.Row}
	switch {
	case c.Op == debezium.Update && !d.contacts && !d.objects:
		out.problem = "the row was updated, and an event that is stored does not change"
	case c.Op == debezium.Delete && !d.contacts:
		out.problem = "the row was deleted, and a source deletes only contacts"
	case c.Op == debezium.Delete:
		out.deletes = true
	}
	return out
}
