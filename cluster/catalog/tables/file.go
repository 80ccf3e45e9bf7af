package tables

import (
	"slices"
	"unsafe"

	"github.com/musterdb/muster/engine/ingest"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
)

// EncodeFile returns the bytes of the change that stores rows of a look-up that were read from a file.
func EncodeFile(in *ingest.LookupRows) []byte {
	const sampleRows = 64 // tell how much room all rows need
	ch, rows := Change{Extended: in.Inferred}, in.Keys.Len()
	b := ch.appendHead(nil, rows)
	var r Row
	for i := range rows {
		if i == sampleRows {
			b = slices.Grow(b, min(len(b)*rows/sampleRows, maxPieceBytes))
		}
		r.Key, r.Cells = borrowed(in.Keys.At(i)), r.Cells[:0]
		for c := range in.Columns {
			switch col := &in.Columns[c]; {
			case col.Op(i) == change.OpSet && col.Type.Kind == schema.KindText:
				r.Cells = append(r.Cells, Cell{Column: int(col.ID), Value: schema.Value{Kind: schema.KindText, S: borrowed(col.Text(i))}})
			case col.Op(i) != change.OpSkip:
				r.Cells = append(r.Cells, Cell{Column: int(col.ID), Value: col.Stored(i)})
			}
		}
		b = ch.appendRow(b, &r)
	}
	return b
}

// borrowed returns a text that is valid while the bytes stay as they are.
func borrowed(b []byte) string { return unsafe.String(unsafe.SliceData(b), len(b)) }
