package change

import (
	"encoding/binary"
	"math"
	"slices"

	"github.com/musterdb/muster/storage/kernel"
	"github.com/musterdb/muster/storage/schema"
)

// Version is the first byte of an encoded change. The format is written down in
// docs/contributing/format-change.md. Decode still reads version 3, whose event ids repeat near ones only, version 2,
// whose schemas have no types of objects, and version 1, whose schemas have no segments either; of the kinds they
// have those up to kindDeleteObjects, DeleteEvents and Forget, and version 1 has no OpFill.
const Version = 4

const oldest = 1 // that Decode reads

// The kinds of parts in the order of their bytes: append only.
const (
	kindSchema byte = iota + 1
	kindDropBase
	kindUpsert
	kindTrack
	kindDelete
	kindMaintain
	kindForget
	kindExisting // an Upsert with Existing
	kindDeleteEvents
	kindObjects
	kindDeleteObjects // an Objects with Delete
	kindTrackIDs      // a Track with EventIDs and without NearIDs
	kindConverting    // a Schema with conversions
	kindDeleteIf      // a Delete with IfHash
	kindOnlyNew       // an Upsert with OnlyNew
	kindMessages      // the Messages of the part that follows
	kindDeleteWithTombstone
	kindTombstones
	kindKeepOrder
	kindIntegerIDs    // an Upsert with IntegerIDs
	kindTrackExisting // a Track with Existing
	kindPositions     // the positions of the part that follows
	kindCorrects      // the Track that follows has Corrects
	kindSetHashKey
	kindObjectsIf    // an Objects with If
	kindSettle       // a Maintain with Settling
	kindPrecondition // the Precondition of the part that follows

	kindEventCheck // the Check of the Track that follows
	kindIDCheck    // the IDCheck of the Track that follows
)

// Encode appends the bytes of a valid change to dst. Equal changes have equal bytes.
func Encode(dst []byte, ch *Change) []byte {
	e := encoder{append(ch.Header.Append(dst), Version)}
	e.uint(uint64(len(ch.Parts)))
	for _, p := range ch.Parts {
		e.part(p)
	}
	return e.b
}

// AppendPart appends to dst what Encode does of a change that has only a part whose bytes DecodeParts returned.
func AppendPart(dst, part []byte) []byte { return append(append(dst, Version, 1), part...) }

// maxPartsInOneByte is the number of parts up to which their count takes one byte.
const maxPartsInOneByte = 127

// AddPart returns the encoding of a change with one more part. encoded is empty, or this version's encoding of a change; it is
// appended to.
func AddPart(encoded []byte, p Part) []byte {
	if len(encoded) == 0 {
		encoded = append(encoded, Version, 0)
	}
	if encoded[1] >= maxPartsInOneByte {
		return Join([][]byte{encoded, AddPart(nil, p)})
	}
	encoded[1]++
	e := encoder{encoded}
	e.part(p)
	return e.b
}

type encoder struct{ b []byte }

func (e *encoder) byte(v byte)       { e.b = append(e.b, v) }
func (e *encoder) uint(v uint64)     { e.b = binary.AppendUvarint(e.b, v) }
func (e *encoder) int(v int64)       { e.b = binary.AppendVarint(e.b, v) }
func (e *encoder) string(s string)   { e.uint(uint64(len(s))); e.b = append(e.b, s...) }
func (e *encoder) typ(t schema.Type) { e.b = append(e.b, byte(t.Kind), t.Scale) }

func (e *encoder) bool(v bool) {
	if v {
		e.byte(1)
	} else {
		e.byte(0)
	}
}

func (e *encoder) part(p Part) {
	if g := PreconditionOf(p); g != nil {
		e.precondition(g, PartRowCount(p))
	}
	if m := MessagesOf(p); m != nil && m.Any() {
		e.messages(m, PartRowCount(p))
	}
	switch p := p.(type) {
	case *Schema:
		if len(p.To.Conversions) > 0 {
			e.byte(kindConverting)
		} else {
			e.byte(kindSchema)
		}
		e.schema(p.To)
		e.segments(p.To)
		e.objectTypes(p.To)
		if len(p.To.Conversions) > 0 {
			e.conversions(p.To)
		}
	case *DropBase:
		e.byte(kindDropBase)
	case *Upsert:
		e.upsert(p)
	case *Track:
		if p.Check != nil {
			e.eventCheck(p.Check)
		}
		if p.Corrects {
			e.byte(kindCorrects)
		}
		if p.IDCheck != nil {
			e.idCheck(p.IDCheck)
		}
		switch {
		case p.Existing:
			e.byte(kindTrackExisting)
		case p.EventIDs != nil && !p.NearIDs:
			e.byte(kindTrackIDs)
		default:
			e.byte(kindTrack)
		}
		e.track(p)
	case *Delete:
		e.delete(p)
	case *Tombstones:
		e.tombstones(p)
	case *SetHashKey:
		e.byte(kindSetHashKey)
		e.uint(p.Key[0])
		e.uint(p.Key[1])
	case *KeepOrder:
		e.byte(kindKeepOrder)
		e.int(p.Stamp)
	case *DeleteEvents:
		e.byte(kindDeleteEvents)
		e.deleteEvents(p)
	case *Objects:
		e.objects(p)
	case *Maintain:
		e.maintain(p)
	case *Forget:
		e.byte(kindForget)
	default:
		panic("change: Encode of an unknown part")
	}
}

func (e *encoder) upsert(u *Upsert) {
	switch {
	case u.IntegerIDs != nil:
		e.byte(kindIntegerIDs)
	case u.Existing:
		e.byte(kindExisting)
	case u.OnlyNew:
		e.byte(kindOnlyNew)
	default:
		e.byte(kindUpsert)
	}
	e.int(u.Stamp)
	if u.IntegerIDs != nil {
		e.deltas(u.IntegerIDs)
	} else {
		e.strings(&u.IDs)
	}
	e.columns(u.Cols)
}

// deltaRun is how many integers share the width of their deltas, so that one large step widens only its neighbours.
const deltaRun = 512

// deltas writes the number of integers, the first, and the difference of each to the one before. Ids that rise take 1 or 2 bytes so.
func (e *encoder) deltas(v []int64) {
	e.uint(uint64(len(v)))
	if len(v) == 0 {
		return
	}
	before := v[0]
	e.int(before)
	var deltas [deltaRun]int64
	for run := range slices.Chunk(v[1:], deltaRun) {
		for i, x := range run {
			deltas[i] = x - before
			before = x
		}
		e.ints(deltas[:len(run)])
	}
}

func (e *encoder) track(t *Track) {
	e.int(t.Stamp)
	e.uint(uint64(t.Event))
	e.uint(uint64(len(t.Times)))
	e.strings(&t.IDs)
	e.optional32(t.Codes)
	e.ints(t.Times)
	e.bool(t.EventIDs != nil)
	e.hashes(t.EventIDs)
	e.columns(t.Props)
}

func (e *encoder) deleteEvents(d *DeleteEvents) {
	e.uint(uint64(d.Event))
	e.uint(uint64(len(d.Times)))
	e.strings(&d.IDs)
	e.optional32(d.Codes)
	e.ints(d.Times)
	e.hashes(d.Hashes)
}

func (e *encoder) objects(o *Objects) {
	switch {
	case o.Delete:
		e.byte(kindDeleteObjects)
	case o.If != Always:
		e.byte(kindObjectsIf)
		e.byte(byte(o.If))
	default:
		e.byte(kindObjects)
	}
	e.int(o.Stamp)
	e.uint(uint64(o.Event))
	e.strings(&o.IDs)
	e.optional32(o.Codes)
	e.strings(&o.Objects)
	if !o.Delete {
		e.columns(o.Props)
	}
}

// hashes writes what is not worth narrowing. The reader knows how many there are.
func (e *encoder) hashes(v []uint64) {
	for _, h := range v {
		e.b = binary.LittleEndian.AppendUint64(e.b, h)
	}
}

func (e *encoder) columns(cols []Column) {
	e.uint(uint64(len(cols)))
	for i := range cols {
		e.column(&cols[i])
	}
}

func (e *encoder) column(c *Column) {
	e.uint(uint64(c.ID))
	e.typ(c.Type)
	e.bool(c.Ops != nil)
	e.b = append(e.b, asBytes(c.Ops)...)
	switch c.Type.Kind {
	case schema.KindFloat:
		for _, v := range c.Floats {
			e.b = binary.LittleEndian.AppendUint64(e.b, math.Float64bits(v))
		}
	case schema.KindText:
		e.strings(&c.Texts)
		e.optional32(c.Codes)
	case schema.KindSet:
		e.strings(&c.Texts)
		e.optional32(c.Codes)
		e.steps(c.SetOff)
	default:
		e.ints(c.Ints)
	}
}

// strings writes the number of texts, their lengths and their bytes.
func (e *encoder) strings(s *Strings) {
	e.uint(uint64(s.Len()))
	e.steps(s.Off)
	e.b = append(e.b, s.Bytes...)
}

// steps writes the differences of rising offsets that start at 0: one fewer than there are offsets.
func (e *encoder) steps(off []uint32) {
	if len(off) < 2 {
		return
	}
	lo, hi := ^uint32(0), uint32(0)
	for i := 1; i < len(off); i++ {
		d := off[i] - off[i-1]
		lo, hi = min(lo, d), max(hi, d)
	}
	w := e.narrow(int64(lo), uint64(hi-lo))
	to := e.room(len(off)-1, w)
	switch w {
	case 1:
		for i := range to {
			to[i] = byte(off[i+1] - off[i] - lo)
		}
	case 2:
		for i := range len(to) / 2 {
			binary.LittleEndian.PutUint16(to[2*i:], uint16(off[i+1]-off[i]-lo))
		}
	case 4:
		for i := range len(to) / 4 {
			binary.LittleEndian.PutUint32(to[4*i:], off[i+1]-off[i]-lo)
		}
	}
}

// optional32 writes an array that may be nil: its length + 1, or 0.
func (e *encoder) optional32(v []uint32) {
	if v == nil {
		e.uint(0)
		return
	}
	e.uint(uint64(len(v)) + 1)
	if len(v) > 0 {
		writeNarrow(e, v, slices.Min(v), slices.Max(v))
	}
}

// ints writes integers as differences to the least, in as many bytes as the greatest needs. The reader
// knows how many there are.
func (e *encoder) ints(v []int64) {
	if len(v) > 0 {
		lo, hi := kernel.Bounds(v)
		writeNarrow(e, v, lo, hi)
	}
}

// writeNarrow writes some values, given the least and the greatest.
func writeNarrow[T int64 | uint32](e *encoder, v []T, lo, hi T) {
	w := e.narrow(int64(lo), uint64(hi)-uint64(lo))
	to := e.room(len(v), w)
	switch w {
	case 1:
		for i, x := range v {
			to[i] = byte(x - lo)
		}
	case 2:
		for i, x := range v {
			binary.LittleEndian.PutUint16(to[2*i:2*i+2:2*i+2], uint16(x-lo))
		}
	case 4:
		for i, x := range v {
			binary.LittleEndian.PutUint32(to[4*i:4*i+4:4*i+4], uint32(x-lo))
		}
	case 8:
		for i, x := range v {
			binary.LittleEndian.PutUint64(to[8*i:8*i+8:8*i+8], uint64(x)-uint64(lo))
		}
	}
}

// room appends n values of a width and returns their bytes, to be written.
func (e *encoder) room(n int, width byte) []byte {
	at := len(e.b)
	e.b = slices.Grow(e.b, n*int(width))[:at+n*int(width)]
	return e.b[at:]
}

// narrow writes the head of a narrow array: bytes per value and the least value.
func (e *encoder) narrow(lo int64, span uint64) (width byte) {
	switch {
	case span == 0:
	case span <= math.MaxUint8:
		width = 1
	case span <= math.MaxUint16:
		width = 2
	case span <= math.MaxUint32:
		width = 4
	default:
		width = 8
	}
	e.byte(width)
	e.int(lo)
	return width
}

func (e *encoder) maintain(p *Maintain) {
	if p.Settling == (Settling{}) {
		e.byte(kindMaintain)
		e.int(p.Stamp)
		return
	}
	e.byte(kindSettle)
	e.int(p.Stamp)
	e.uint(uint64(p.Settling.MergeBelow))
	e.byte(p.Settling.MaxSpanLog2)
	e.uint(uint64(p.Settling.PackFrom))
	e.bool(p.Settling.Only)
}
