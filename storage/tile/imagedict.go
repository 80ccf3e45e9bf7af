package tile

import (
	"math"

	"github.com/musterdb/muster/storage/column"
	"github.com/musterdb/muster/storage/schema"
	"github.com/musterdb/muster/storage/section"
)

// imageProp is a property in an image: its type, and its slot among those that were written.
type imageProp struct {
	event schema.EventID
	slot  int
}

// Which of a property's dictionaries a section is of.
const (
	dictOfTexts = 0
	dictOfSets  = 1
)

// Whose a dictionary is.
const (
	dictOwn     = 0
	dictShared  = 1 // open to other properties; this is the first that has it
	dictEarlier = 2 // that of an earlier property
)

// addDicts adds the dictionaries of a type's properties whole, so that a store read from the image gives new
// texts the same codes.
func (l *partList) addDicts(t *eventType, slots []int) {
	for i, marks := range t.lens() {
		p := &t.info.props[i]
		if slots[i] < 0 || p.texts == nil {
			continue
		}
		at := imageProp{t.info.id, slots[i]}
		if p.sets != nil {
			l.addDict(at, dictOfSets, p.sets, marks.sets, false)
		}
		l.addDict(at, dictOfTexts, p.texts, marks.texts, p.shared)
	}
}

// addDict adds a head of slot u16, which dictionary u8 and whose u8. For that of an earlier property, its type u32 and slot
// u16 follow. Else the events released u64 do, and then the parts.
func (l *partList) addDict(at imageProp, which uint8, d *column.Dict, m column.DictMark, shared bool) {
	w := l.writer
	w.u16(uint16(at.slot))
	w.u8(which)
	if first, written := w.written[d]; written {
		w.u8(dictEarlier)
		w.u32(uint32(first.event))
		w.u16(uint16(first.slot))
		w.section(secDictHead)
		return
	}
	w.written[d] = at
	w.u8(flagIf(shared))
	w.u64(uint64(w.released[d]))
	w.section(secDictHead)
	l.addDictParts(at, which, d, m)
}

func (w *imageWriter) writeDictPart(part []byte) {
	w.buf = append(w.buf[:0], part...)
	w.section(secDictPart)
}

// dictOfSection reads which dictionary a section is of, and returns it with its property; nil with r.bad set if there is none.
func (r *imageReader) dictOfSection() (*propInfo, *column.Dict) {
	slot, which := int(r.u16()), r.u8()
	t := r.last()
	if t == nil {
		return nil, nil
	}
	if slot >= len(t.info.props) || which > dictOfSets || len(t.tiles) > 0 {
		r.fail("a dictionary of property %d, kind %d, in the wrong place", slot, which)
		return nil, nil
	}
	p := &t.info.props[slot]
	d := p.texts
	if which == dictOfSets {
		d = p.sets
	}
	if d == nil {
		r.fail("a dictionary of property %d, which has none", p.id)
	}
	return p, d
}

func (r *imageReader) readDictHead() {
	p, d := r.dictOfSection()
	whose := r.u8()
	switch {
	case r.bad != "":
		return
	case r.version <= plainVersion || p.shared || d.Len() > 0 || d.Bytes() > 0:
		r.fail("the dictionary of property %d is there twice", p.id)
		return
	case whose > dictEarlier || whose != dictOwn && p.typ.Kind != schema.KindText:
		r.fail("property %d cannot share its dictionary in way %d", p.id, whose)
		return
	case whose == dictEarlier:
		r.readEarlierDict(p)
		return
	}
	p.shared = whose == dictShared
	if released := r.i64(); released < 0 || released > math.MaxInt64/2 {
		r.fail("%d events were removed", released)
	} else if released > 0 {
		r.s.released[d] = int(released)
	}
	r.parts = column.NewDictReader(d)
}

// readEarlierDict gives a property the dictionary of another.
func (r *imageReader) readEarlierDict(p *propInfo) {
	event, slot := schema.EventID(r.u32()), int(r.u16())
	first := r.s.find(event)
	if first == nil || slot >= len(first.info.props) || !first.info.props[slot].shared {
		r.fail("property %d has a dictionary that event type %d does not share", p.id, event)
		return
	}
	p.texts = first.info.props[slot].texts
	p.shared = true
}

func (r *imageReader) readDictPart() {
	if r.parts == nil {
		r.fail("a part of a dictionary without its head")
		return
	}
	in := section.NewDecoder(r.take(len(r.p)))
	r.parts.ReadPart(in)
	if err := in.End(); err != nil {
		r.fail("%v", err)
	}
}

// endDict says whether the dictionary that was being read, if any, is whole.
func (r *imageReader) endDict() bool {
	if r.parts != nil && !r.parts.Complete() {
		r.fail("the dictionary before it is not complete")
	}
	r.parts = nil
	return r.bad == ""
}
