package storage

import (
	"encoding/binary"
	"math"
	"slices"

	"github.com/zeebo/xxh3"

	"github.com/musterdb/muster/storage/column"
	"github.com/musterdb/muster/storage/schema"
	"github.com/musterdb/muster/storage/tile"
)

// StateHash returns a hash of what a view holds: the sum over its contacts of hashes of id, values and
// events. It does not depend on rows, encodings, order of writing beyond what the language can see, or
// spread: the sum over a base's shards is the same however many there are.
func StateHash(v *View) uint64 {
	h := hasher{v: v}
	for c := range v.Chunks() {
		h.chunk(c)
	}
	return h.sum
}

type hasher struct {
	v   *View
	sum uint64
	buf []byte
}

func (h *hasher) chunk(c int) {
	events := make([]uint64, h.v.ChunkLen(c))
	h.v.Events.AddHashes(c, events)
	attrs := append(schema.SystemAttributes()[1:], h.v.schema.StoredAttributes()...)
	slices.SortFunc(attrs, func(a, b schema.Attribute) int { return int(a.ID) - int(b.ID) })
	for i := range h.v.ChunkLen(c) {
		row := uint32(c<<16 | i)
		if !h.v.Alive(row) {
			continue
		}
		h.buf = h.v.AppendID(h.buf[:0], row)
		h.buf = binary.LittleEndian.AppendUint64(h.buf, events[i])
		h.buf = h.v.appendAttributes(h.buf, attrs, row)
		h.sum += xxh3.Hash(h.buf)
	}
}

// ContactHash returns a hash of the attributes, static segments, events and objects of one contact. It is odd, and the same
// on every replica. The log holds such hashes (change.Delete), so the way to compute them must never change.
func (v *View) ContactHash(row uint32) uint64 {
	le := binary.LittleEndian
	buf := v.appendAttributes(nil, append(schema.SystemAttributes()[1:], v.schema.StoredAttributes()...), row)
	hash := xxh3.Hash(buf)
	var readers []tile.PropReader // one for each property, since neighbouring events mostly share a block
	for _, e := range v.Events.Timeline(nil, row) {
		ev, ok := v.schema.EventByID(e.Event)
		if !ok {
			continue
		}
		buf = le.AppendUint64(le.AppendUint32(le.AppendUint64(buf[:0], hash), uint32(e.Event)), uint64(e.Time))
		if len(readers) < len(ev.Props) {
			readers = make([]tile.PropReader, len(ev.Props))
		}
		for k, p := range ev.Props {
			if col, i := readers[k].At(e.Block, p.ID, e.Index); col != nil {
				buf = appendCell(le.AppendUint32(buf, uint32(p.ID)), col, i)
			}
		}
		hash = xxh3.Hash(buf)
	}
	return hash | 1
}

// appendAttributes appends the ids and values of those that a contact has.
func (v *View) appendAttributes(dst []byte, attrs []schema.Attribute, row uint32) []byte {
	le := binary.LittleEndian
	for _, a := range attrs {
		if col, i := v.Cell(a.ID, row); col != nil {
			dst = appendCell(le.AppendUint32(dst, uint32(a.ID)), col, i)
		} else if at, ok := v.Joined(a.ID, row); ok {
			dst = le.AppendUint64(le.AppendUint32(dst, uint32(a.ID)), uint64(at))
		}
	}
	return dst
}

// appendCell appends the bytes of a value that is not null; each begins with its length.
func appendCell(dst []byte, c *column.Chunk, i int) []byte {
	switch c.Type().Kind {
	case schema.KindText:
		var buf column.TextBuffer
		return appendText(dst, c.TextIn(&buf, i))
	case schema.KindSet:
		texts := make([]string, 0, c.SetLen(i))
		for j := range c.SetLen(i) {
			texts = append(texts, c.Dict().Text(c.SetCode(i, j)))
		}
		slices.Sort(texts)
		dst = binary.LittleEndian.AppendUint64(dst, uint64(len(texts)))
		for _, t := range texts {
			dst = appendText(dst, []byte(t))
		}
		return dst
	case schema.KindFloat:
		return binary.LittleEndian.AppendUint64(dst, math.Float64bits(c.Float(i)))
	}
	return binary.LittleEndian.AppendUint64(dst, uint64(c.Int(i)))
}

func appendText(dst, text []byte) []byte {
	dst = binary.LittleEndian.AppendUint64(dst, uint64(len(text)))
	return append(dst, text...)
}
