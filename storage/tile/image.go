package tile

import (
	"encoding/binary"

	"hash/crc32"
	"io"
	"unsafe"

	"github.com/musterdb/muster/storage/column"
)

// An image is a sequence of sections: kind (1 byte), length of the payload (8), CRC-32C of kind and payload
// (4), payload; all numbers little endian. A head comes first, then per event type its description and its
// dictionaries, then the groups of blocks, and an end. Equal views give equal bytes.
const (
	// imageVersion has groups of blocks. Version 3 has each tile in one section, after the dictionaries of its type.
	imageVersion = 4
	// plainVersion has a dictionary of plain texts for each property (upgrade_image.go). Version 1, which Read reads too, is the
	// same without types of objects.
	plainVersion = 2
)

const (
	secHead     = 1 + iota // version u32, number of types u32
	secType                // see imageWriter.writeType
	secDict                // up to plainVersion: slot u16, 0 texts or 1 sets u8, count u32, then length u32 and bytes of each
	secTile                // up to version 3: chunk u32, todo u32, then as imageWriter.writeBlocks
	secEnd                 // nothing
	secDictHead            // see imageWriter.writeDict
	secDictPart            // of the dictionary whose head came last: a part as column.Dict.ImageRuns gives it
	secBlocks              // see imageWriter.writeBlockGroup
	secLastBlocks
)

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// imageWriter gathers the payload of one section; the first error stays.
type imageWriter struct {
	w   io.Writer
	buf []byte
	err error

	released map[*column.Dict]int
	written  map[*column.Dict]imageProp // the first property of each dictionary so far
}

func (v *View) newImageWriter(w io.Writer) *imageWriter {
	return &imageWriter{w: w, released: v.released, written: map[*column.Dict]imageProp{}}
}

// restart sends the next sections elsewhere, also after an error.
func (w *imageWriter) restart(out io.Writer) {
	w.w = out
	w.buf = w.buf[:0]
	w.err = nil
}

func (w *imageWriter) writeHead(v *View) {
	w.u32(imageVersion)
	w.u32(uint32(len(v.types)))
	w.section(secHead)
}

func (w *imageWriter) u8(v uint8)   { w.buf = append(w.buf, v) }
func (w *imageWriter) u16(v uint16) { w.buf = binary.LittleEndian.AppendUint16(w.buf, v) }
func (w *imageWriter) u32(v uint32) { w.buf = binary.LittleEndian.AppendUint32(w.buf, v) }
func (w *imageWriter) u64(v uint64) { w.buf = binary.LittleEndian.AppendUint64(w.buf, v) }

func (w *imageWriter) section(kind uint8) {
	if w.err != nil {
		return
	}
	var head [13]byte
	head[0] = kind
	binary.LittleEndian.PutUint64(head[1:], uint64(len(w.buf)))
	binary.LittleEndian.PutUint32(head[9:], sumOf(kind, w.buf))
	for _, b := range [][]byte{head[:], w.buf} {
		if _, w.err = w.w.Write(b); w.err != nil {
			return
		}
	}
	w.buf = w.buf[:0]
}

func sumOf(kind uint8, payload []byte) uint32 {
	return crc32.Update(crc32.Checksum([]byte{kind}, castagnoli), castagnoli, payload)
}

// writeType writes id u32, flags u8 (1: HasID, 2: objects), KEEP in ms i64, number of properties u16 and per property id u32,
// kind u8, scale u8. It returns the slot in the image of each slot in memory, -1 if dropped.
func (w *imageWriter) writeType(t *eventType) []int {
	w.u32(uint32(t.info.id))
	w.u8(flagIf(t.info.hasID) | flagIf(t.info.object)<<1)
	w.u64(uint64(t.info.keep))
	slots := make([]int, len(t.info.props))
	n := 0
	for i := range t.info.props {
		slots[i] = -1
		if !t.info.props[i].dropped {
			slots[i] = n
			n++
		}
	}
	w.u16(uint16(n))
	for i, p := range t.info.props {
		if slots[i] >= 0 {
			w.u32(uint32(p.id))
			w.u8(uint8(p.typ.Kind))
			w.u8(p.typ.Scale)
		}
	}
	w.section(secType)
	return slots
}

func flagIf(b bool) uint8 {
	if b {
		return 1
	}
	return 0
}

// writeBlocks writes their number u32, then per block span u32, k u8, bytes of a
// residual u8, flags u8 (storedFlags), number of vectors u16, events u32, rows, times, residuals, ids; then per
// vector slot u16, width u8, flags u8, base i64, min i64, max i64, values and validity words. Packed values begin with
// their number of words, u32.
func (w *imageWriter) writeBlocks(blocks []Block, slots []int) {
	w.u32(uint32(len(blocks)))
	for _, b := range blocks {
		w.writeBlock(b.h, slots)
	}
}

func (w *imageWriter) writeBlock(h *header, slots []int) {
	w.u32(h.span)
	w.u8(h.k)
	w.u8(h.resw)
	w.u8(h.flags & storedFlags)
	nl := uint16(0)
	for _, l := range h.vectorList() {
		if slots[l.slot] >= 0 {
			nl++
		}
	}
	w.u16(nl)
	w.u32(h.n)
	raw(w, h.rows())
	raw(w, h.t())
	raw(w, h.res16())
	raw(w, h.res32())
	raw(w, h.ids())
	ls := h.vectorList()
	for i := range ls {
		if slots[ls[i].slot] >= 0 {
			w.writeVector(h, &ls[i], slots[ls[i].slot])
		}
	}
}

func (w *imageWriter) writeVector(h *header, l *vector, slot int) {
	flags := l.flags
	if l.packed > 0 {
		flags |= vectorPacked
	}
	w.u16(uint16(slot))
	w.u8(l.width)
	w.u8(flags)
	w.u64(uint64(l.base))
	w.u64(uint64(l.publishedMin(h.info.props[l.slot].typ.Kind)))
	w.u64(uint64(l.max))
	if l.packed > 0 {
		w.u32(l.packed)
	}
	if l.width == widthBits {
		raw(w, h.bits(l.off))
	} else {
		raw(w, h.vectorBytes(l))
	}
	raw(w, h.validity(l))
}

// vectorBytes returns the memory of a vector's values.
func (h *header) vectorBytes(l *vector) []byte {
	return sliceAt[byte](h, int(l.off)*8, l.bytesFor(int(h.n)))
}

// raw appends numbers as they lie in memory: Muster runs on little-endian machines only.
func raw[T uint8 | uint16 | uint32 | uint64](w *imageWriter, s []T) {
	w.buf = append(w.buf, bytesOf(s)...)
}

func bytesOf[T uint8 | uint16 | uint32 | uint64](s []T) []byte {
	if len(s) == 0 {
		return nil
	}
	return unsafe.Slice((*byte)(unsafe.Pointer(&s[0])), len(s)*int(unsafe.Sizeof(s[0])))
}
