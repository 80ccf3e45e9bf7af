package storage

import (
	"io"

	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/section"
)

// The versions of the format of docs/contributing/format-image.md. ReadImage reads them all: in version 3 the members of static segments
// are columns, the schema of version 2 knows no types of objects, and that of version 1 no segments either.
const (
	oldestImage    = 1
	memberImage    = 4 // the first that holds members as sets of rows
	denseImage     = 4 // the last without sparse chunks
	undividedImage = 5 // the last that is ordered by columns and types instead of chunks
	newestImage    = 6 // what WriteImage writes
)

// The kinds of sections, in the order in which they occur.
const (
	sectionEnd        = 0 // nothing: the image is complete
	sectionHead       = 1 // version, schema, row lists
	sectionIDs        = 2 // one per chunk: live bits and ids
	sectionColumn     = 3 // one per attribute with data: id and dictionary
	sectionChunk      = 4 // the column's chunks, after it
	sectionEvents     = 5 // nothing; package tile's own image follows
	sectionMember     = 6 // one per static segment and chunk with members, before the events
	sectionWatermarks = 7 // as many as they need, after the members
	sectionAttrChunk  = 8 // in place of sectionChunk: after all columns, by chunk and then by attribute
)

// WriteImage writes all of a view, of a shard under its latch or of a pin. Shards that applied the same
// changes write the same bytes, also if one of them was restored from an image in between.
func WriteImage(v *View, out io.Writer) error {
	return section.WriteParts(out, ImageParts(v))
}

func (v *View) appendHead(e *section.Encoder) []byte {
	e.Uint(newestImage)
	e.Bytes(change.EncodeSchema(nil, v.schema))
	e.Uint(uint64(v.rows))
	for _, list := range [][]uint32{v.free, v.dead, v.sweep.rows} {
		e.Uint(uint64(len(list)))
		section.Array(e, list)
	}
	e.Uint(uint64(v.sweep.from.Event))
	e.Uint(uint64(v.sweep.from.Span))
	e.Uint(uint64(len(v.cols)))
	e.Uint(uint64(v.memberChunks()))
	chunks := 0
	for k := range v.cols {
		chunks += v.cols[k].filledChunks()
	}
	e.Uint(uint64(chunks))
	key := v.watermarks.hashKey
	if v.orderedSince != 0 || len(v.watermarks.log) > 0 || !key.IsZero() { // else the head ends here
		e.Uint(uint64(v.orderedSince))
		e.Uint(uint64(v.watermarks.sections()))
	}
	if !key.IsZero() {
		e.Uint(key[0])
		e.Uint(key[1])
	}
	return e.B
}

// filledChunks returns the number of chunks that have values.
func (col *attrColumn) filledChunks() (n int) {
	for _, c := range col.chunks {
		if c.Values() != nil {
			n++
		}
	}
	return n
}
