package live

import (
	"bufio"
	"bytes"
	"encoding/binary"
	"slices"

	"github.com/zeebo/xxh3"

	"github.com/musterdb/muster/cluster/catalog/tables"
	"github.com/musterdb/muster/storage/schema"
	"github.com/musterdb/muster/storage/section"
)

// A table may be large, and most changes touch a few rows. So its item travels through the log as a patch.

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
	base := patchBase(it.bytes, it.table, older).rows
	// A buffer that grew step by step to a whole table would leave several times its size as garbage.
	e := section.Encoder{B: slices.Grow(slices.Clip(it.bytes), int(max(0, it.rows.RowBytes()-base.RowBytes())))}
	it.rows.AppendPatch(&e, base)
	return e.B
}

// decodePatched is the inverse of encodeAfter for a patched item. It keeps none of the bytes. If these are only a head, the next image in
// apart has the rows. They share their memory with similar, which may be nil.
func decodePatched(older *item, encoded []byte, apart *bufio.Reader, similar *tables.Table) (*item, error) {
	end := bytes.IndexByte(encoded, '\n') + 1
	t, err := fromJSON[schema.Table](encoded[1:max(1, end)])
	if err != nil {
		return nil, err
	}
	base := patchBase(bytes.Clone(encoded[:end]), t, older)
	var rows *tables.Table
	switch patch := encoded[end:]; {
	case len(patch) == 0 && apart != nil:
		rows, err = tables.ReadSharing(apart, t.Columns, similar)
	case base != older:
		rows, err = tables.FromPatch(patch, t.Columns, similar)
	default:
		rows, err = base.rows.Patched(patch)
		// A replay passes many states that the catalog has left behind. These share their memory with the state before them.
		if err == nil && similar != nil && similar.Version() == rows.Version() {
			rows = rows.SharingWith(similar)
		}
	}
	if err != nil {
		return nil, err
	}
	return base.withRows(rows), nil
}

// HasWholeTables says whether a table is among the definitions in the form in which every change sends all its rows.
func (d *Definitions) HasWholeTables() bool {
	return slices.ContainsFunc(d.orNone().tables, func(it *item) bool { return !it.isPatched() })
}
