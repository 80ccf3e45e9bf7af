package tile

import (
	"bytes"
	"fmt"
	"io"
	"math"

	"github.com/musterdb/muster/storage/column"
	"github.com/musterdb/muster/storage/section"
)

// ImageParts returns the image of the view in parts: the types with their dictionaries, the groups of blocks, and the end.
// Dropped properties, free room and indexes are left out, lifetime columns too: reading makes them again.
// The versions hold among the views of one store.
func (v *View) ImageParts() []section.Part {
	list := &partList{}
	w := v.newImageWriter(&list.pending)
	list.writer = w
	w.writeHead(v)
	slots := make(map[*eventType][]int, len(v.types))
	chunks := 0
	for i := range v.types {
		t := &v.types[i]
		slots[t] = w.writeType(t)
		list.addDicts(t, slots[t])
		chunks = max(chunks, len(t.tiles))
	}
	list.addPending("types")
	list.parts = section.JoinSmall(list.parts)

	for c := range chunks {
		for _, g := range v.BlockGroups(c) {
			list.add(g.name, g.Version(), g.bytesUpTo(math.MaxInt), func() { w.writeBlockGroup(g, slots) })
		}
	}
	w.section(secEnd)
	list.addPending("end")
	return list.parts
}

// partList collects parts. Descriptions are encoded at once, and texts and blocks only when their part is written.
type partList struct {
	writer  *imageWriter
	pending bytes.Buffer // descriptions that are in no part yet
	parts   []section.Part
}

func (l *partList) addPending(name string) {
	if l.pending.Len() > 0 {
		l.parts = append(l.parts, section.EncodedPart(name, bytes.Clone(l.pending.Bytes())))
		l.pending.Reset()
	}
}

func (l *partList) add(name string, version section.Version, size int, write func()) {
	l.parts = append(l.parts, section.Part{Name: name, Version: version, Bytes: size, Write: func(out io.Writer) error {
		l.writer.restart(out)
		write()
		return l.writer.err
	}})
}

func (l *partList) addDictParts(at imageProp, which uint8, d *column.Dict, m column.DictMark) {
	name := fmt.Sprintf("e%d-%d", at.event, 2*at.slot+int(which))
	l.addPending(name)
	for _, run := range d.ImageRuns(m) {
		l.add(name+"-"+run.Name, run.Version, run.Bytes, func() { run.Write(l.writer.writeDictPart) })
	}
}

// writeBlockGroup writes a section for each type: its id u32, chunk u32, number of blocks u32, and the blocks. Those of the tail end
// with the tile's todo u32 and its number of blocks u32.
func (w *imageWriter) writeBlockGroup(g BlockGroup, slots map[*eventType][]int) {
	for _, r := range g.runs {
		w.u32(uint32(r.typ.info.id))
		w.u32(uint32(g.chunk))
		w.writeBlocks(r.blocks(), slots[r.typ])
		if !g.isTail {
			w.section(secBlocks)
			continue
		}
		w.u32(r.tile.todo)
		w.u32(uint32(len(r.tile.blocks)))
		w.section(secLastBlocks)
	}
}
