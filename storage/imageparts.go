package storage

import (
	"bytes"
	"fmt"
	"io"
	"slices"

	"github.com/musterdb/muster/storage/section"
)

// ImageParts returns what WriteImage writes, in parts of about a megabyte. It encodes only the head, so whoever has the parts of an
// earlier view pays by what has changed since. The parts are valid as long as the view.
func ImageParts(v *View) []section.Part {
	l := &partList{View: v}
	parts := section.JoinSmall(append([]section.Part{l.head()}, l.idParts()...))

	var dictionaries []section.Part
	for k := range v.cols {
		dictionaries = append(dictionaries, l.dictionary(&v.cols[k]))
	}
	parts = append(parts, section.JoinSmall(dictionaries)...)

	// No part has attributes of two chunks, so an erasure rewrites those of one.
	for c := range v.Chunks() {
		parts = append(parts, section.JoinSmall(l.attributeParts(c))...)
	}
	parts = append(parts, section.JoinSmall(l.partsBeforeEvents())...)

	events := v.Events.ImageParts()
	last := len(events) - 1
	parts = append(parts, events[:last]...)
	parts = append(parts, section.JoinSmall([]section.Part{events[last], l.marker("end", sectionEnd)})...)

	// Each shard counts its commits from 0.
	for i := range parts {
		parts[i].Version = v.identity.With(uint64(parts[i].Version))
	}
	return parts
}

// partList makes a part of each section of a view's image.
type partList struct {
	*View
	encoder section.Encoder
}

// part returns a section that is encoded when it is written.
func (l *partList) part(name string, kind uint32, version section.Version, size int, encode func(*section.Encoder)) section.Part {
	return section.Part{Name: name, Version: version, Bytes: size, Write: func(out io.Writer) error {
		return section.NewWriter(out).Encode(kind, &l.encoder, func() { encode(&l.encoder) })
	}}
}

func (l *partList) marker(name string, kind uint32) section.Part {
	return l.part(name, kind, section.Version(kind), 0, func(*section.Encoder) {})
}

func (l *partList) head() section.Part {
	var head bytes.Buffer
	_ = section.NewWriter(&head).Section(sectionHead, l.appendHead(new(section.Encoder))) // a buffer never fails
	return section.EncodedPart("head", head.Bytes())
}

func (v *View) versionOfIDs(c int) section.Version {
	return section.Version(sectionIDs).With(uint64(c), v.live[c].changed)
}

func (col *attrColumn) versionOfChunk(c int) section.Version {
	return section.Version(sectionAttrChunk).With(uint64(col.id), uint64(c), markAt(col.changed, c))
}

func (r *roster) versionOfChunk(c int) section.Version {
	return section.Version(sectionMember).With(uint64(r.id), uint64(c), r.parts[c].changed)
}

func (l *partList) idParts() (parts []section.Part) {
	for c, ids := range l.ids {
		parts = append(parts, l.part(fmt.Sprintf("c%d-ids", c), sectionIDs, l.versionOfIDs(c), ids.values.ImageBytes(), func(e *section.Encoder) {
			section.Array(e, l.live[c].words)
			e.Bool(ids.numeric())
			ids.values.AppendImage(e)
		}))
	}
	return parts
}

// dictionary returns the section of a column without its chunks.
func (l *partList) dictionary(col *attrColumn) section.Part {
	version := section.Version(sectionColumn).With(uint64(col.id))
	// The rows that a dictionary serves are the shard's contacts. They would change this part with each new one.
	state := col.mark.WithoutRows()
	if col.dict != nil {
		version = version.With(uint64(col.dict.Version(state)))
	}
	return l.part(fmt.Sprint("a", col.id), sectionColumn, version, state.ImageBytes(), func(e *section.Encoder) {
		e.Uint(uint64(col.id))
		e.Uint(0) // no sectionChunk follows
		if col.dict != nil {
			col.dict.AppendImage(e, state)
		}
	})
}

func (l *partList) attributeParts(c int) (parts []section.Part) {
	for k := range l.cols {
		col := &l.cols[k]
		if c >= len(col.chunks) || col.chunks[c].Values() == nil {
			continue
		}
		name, size := fmt.Sprintf("c%d-a%d", c, col.id), col.chunks[c].Values().ImageBytes()
		parts = append(parts, l.part(name, sectionAttrChunk, col.versionOfChunk(c), size, func(e *section.Encoder) {
			e.Uint(uint64(col.id))
			e.Uint(uint64(c))
			col.chunks[c].AppendImage(e)
		}))
	}
	return parts
}

func (l *partList) partsBeforeEvents() []section.Part {
	return append(slices.Concat(l.memberParts(), l.watermarkParts()), l.marker("events", sectionEvents))
}

func (l *partList) memberParts() (parts []section.Part) {
	for k := range l.rosters {
		r := &l.rosters[k]
		for c := range r.parts {
			members := &r.parts[c]
			if members.Len() == 0 {
				continue
			}
			name := fmt.Sprintf("c%d-m%d", c, r.id)
			parts = append(parts, l.part(name, sectionMember, r.versionOfChunk(c), int(members.Bytes()), func(e *section.Encoder) {
				e.Uint(uint64(r.id))
				e.Uint(uint64(c))
				members.AppendImage(e)
			}))
		}
	}
	return parts
}

func (l *partList) watermarkParts() (parts []section.Part) {
	const bytesOfOne = 22
	for some := range slices.Chunk(l.watermarks.log, watermarksPerSection) {
		version := l.watermarks.identity.With(uint64(len(parts)), uint64(len(some)))
		parts = append(parts, l.part(fmt.Sprint("w", len(parts)), sectionWatermarks, version, bytesOfOne*len(some), func(e *section.Encoder) {
			encodeWatermarks(e, some)
		}))
	}
	return parts
}
