package live

import (
	"bytes"
	"encoding/binary"
	"slices"

	"github.com/zeebo/xxh3"

	"github.com/musterdb/muster/cluster/catalog/tables"
	"github.com/musterdb/muster/cluster/internal/channelplan"
	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/storage"
	"github.com/musterdb/muster/storage/schema"
	"github.com/musterdb/muster/storage/section"
)

// A channel's refusals change all the time, a few rows at once. So their item travels as a patch, and a shard evaluates only the contacts
// that the changed rows are about.

// patchMark begins an item of tableKind whose rows are a patch: of those in the item that it replaces if that has the same head, and
// else of an empty table. The head is the mark, the table as JSON, and a line break. Such an item keeps only its head as bytes.
const patchMark = 'P'

func (it *item) isPatched() bool { return it.rows != nil && it.bytes[0] == patchMark }

// patchBase returns the item to which a patch with some head applies. older may be nil.
func patchBase(head []byte, t *schema.Table, older *item) *item {
	if older != nil && bytes.Equal(older.bytes, head) {
		return older
	}
	return &item{bytes: head, table: t, rows: tables.New(t.Columns, 0)}
}

// withRows returns a patched item with other rows.
func (it *item) withRows(rows *tables.Table) *item {
	next := &item{bytes: it.bytes, table: it.table, rows: rows, digest: rows.Digest(it.rows, it.digest)}
	next.hash = xxh3.HashSeed(binary.AppendUvarint(slices.Clip(it.bytes), rows.Version()), next.digest)
	return next
}

// encodeAfter returns the bytes of an item for a shard that has another in its place, which may be nil.
func (it *item) encodeAfter(older *item) []byte {
	if !it.isPatched() {
		return it.bytes
	}
	e := section.Encoder{B: slices.Clip(it.bytes)}
	it.rows.AppendPatch(&e, patchBase(it.bytes, it.table, older).rows)
	return e.B
}

// decodeAfter is the inverse of encodeAfter. It keeps none of the bytes.
func decodeAfter(older *item, of kind, encoded []byte) (*item, error) {
	end := bytes.IndexByte(encoded, '\n') + 1
	if of != tableKind || end == 0 || encoded[0] != patchMark {
		return decodeItem(of, bytes.Clone(encoded))
	}
	t, err := fromJSON[schema.Table](encoded[1:end])
	if err != nil {
		return nil, err
	}
	base := patchBase(bytes.Clone(encoded[:end]), t, older)
	rows, err := base.rows.Patched(encoded[end:])
	if err != nil {
		return nil, err
	}
	return base.withRows(rows), nil
}

// rowsToRedefine returns the only contacts whose memberships other definitions can change. It returns false unless these differ in
// refusals alone, and an index can tell whose they are. Either way the same transitions follow.
func (s *Shard) rowsToRedefine(to *Definitions) (rows []uint32, known bool) {
	from := s.Definitions()
	if len(from.items) != len(to.items) {
		return nil, false
	}
	for k, it := range to.items {
		old := from.items[k]
		if old != nil && old.hash == it.hash {
			continue
		}
		if old == nil || !it.isPatched() || !old.isPatched() {
			return nil, false
		}
		found, complete := s.findRecipients(to, it.table.Name, it.rows.ChangedKeys(old.rows))
		if !complete {
			return nil, false
		}
		rows = append(rows, found...)
	}
	return rows, true
}

// findRecipients returns the contacts that some keys of a channel's refusals are about.
func (s *Shard) findRecipients(d *Definitions, channel string, keys []int64) (rows []uint32, complete bool) {
	sch, lookups := d.items.schema()
	ch, declared := sch.Channel(channel)
	if !declared {
		return nil, false
	}
	address, err := channelplan.BindAddress(ch, sch, bind.Options{Clock: s.Clock(), Tables: lookups})
	if err != nil || !address.IsStored {
		return nil, false
	}
	slices.Sort(keys)
	persons, _ := slices.BinarySearch(keys, 0)
	add := func(_ int64, _ *storage.View, row uint32) { rows = append(rows, row) }
	complete, err = s.data.FindRecipients(nil, scalar.Env{}, keys[:persons], add)
	if complete && err == nil {
		complete, err = s.data.FindRecipients(address.Text, address.Env, keys[persons:], add)
	}
	return rows, complete && err == nil
}
