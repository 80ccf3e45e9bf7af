package storage

import (
	"fmt"
	"io"

	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/column"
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

// ImageVersion is the version of the format that WriteDenseImage and WritePlainImage write.
const ImageVersion = denseImage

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

// WriteUndividedImage is WriteImage for programs from before ImageParts.
func WriteUndividedImage(v *View, out io.Writer) error {
	return v.writeImage(out, undividedImage, v.Events.WriteTo)
}

// WriteDenseImage is WriteUndividedImage for programs from before the chunks of mostly empty attributes were sparse. The image is larger.
// A shard that is read from it holds the same, but its later images may have other bytes.
func WriteDenseImage(v *View, out io.Writer) error {
	return v.writeImage(out, denseImage, v.Events.WriteUnsettledTo)
}

// WritePlainImage is WriteDenseImage for programs from before the dictionaries of events were packed and shared. The image is
// larger, and takes longer to write and to read. A shard that is read from it holds the same, under other codes.
func WritePlainImage(v *View, out io.Writer) error {
	return v.writeImage(out, denseImage, v.Events.WritePlainTo)
}

func (v *View) writeImage(out io.Writer, version uint64, writeEvents func(io.Writer) (int64, error)) error {
	w := section.NewWriter(out)
	l := &partList{View: v}
	if err := section.WriteParts(out, append([]section.Part{l.head(version)}, l.idParts(version)...)); err != nil {
		return err
	}
	var expansion column.Expansion
	for k := range v.cols {
		if err := v.writeColumn(w, &l.encoder, &v.cols[k], version, &expansion); err != nil {
			return err
		}
	}
	if err := section.WriteParts(out, l.partsBeforeEvents()); err != nil {
		return err
	}
	if _, err := writeEvents(out); err != nil {
		return fmt.Errorf("write a snapshot, events: %w", err)
	}
	return w.Section(sectionEnd, nil)
}

func (v *View) appendHead(e *section.Encoder, version uint64) []byte {
	e.Uint(version)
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
	if version > undividedImage {
		chunks := 0
		for k := range v.cols {
			chunks += v.cols[k].filledChunks()
		}
		e.Uint(uint64(chunks))
	}
	key := v.watermarks.hashKey
	if v.orderedSince != 0 || len(v.watermarks.log) > 0 || !key.IsZero() { // else programs from before there was order can read the image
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

// appendHead appends the body of a sectionColumn, which so many of sectionChunk follow.
func (col *attrColumn) appendHead(e *section.Encoder, chunks int, state column.DictMark) {
	e.Uint(uint64(col.id))
	e.Uint(uint64(chunks))
	if col.dict != nil {
		col.dict.AppendImage(e, state)
	}
}

func (v *View) writeColumn(w *section.Writer, e *section.Encoder, col *attrColumn, version uint64, expansion *column.Expansion) error {
	err := w.Encode(sectionColumn, e, func() { col.appendHead(e, col.filledChunks(), col.mark) })
	if err != nil {
		return err
	}
	for i, c := range col.chunks {
		if c.Values() == nil {
			continue
		}
		err := w.Encode(sectionChunk, e, func() {
			e.Uint(uint64(i))
			if version > denseImage {
				c.AppendImage(e)
			} else {
				c.Dense(v.ChunkLen(i), expansion).AppendImage(e)
			}
		})
		if err != nil {
			return err
		}
	}
	return nil
}
