package tile

import (
	"fmt"
	"slices"

	"github.com/zeebo/xxh3"

	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/column"
	"github.com/musterdb/muster/storage/internal/splitmix"
	"github.com/musterdb/muster/storage/schema"
)

// Objects are events at time 0, which a Block shows them as. All of a chunk in one block would make every change
// of one object copy the lot; so a block keeps the row in the place of the time: the objects of 64 rows lie in a
// span of 2^16 s of their own, and the blocks of a tile are split and merged by rows as those of events are by
// time. 2^16 rows take the span of the widest block, 2^26 s.
const placeRows = 6 // rows of a place, as a power of two

// objectSlot is the slot of schema.ObjectID, the first property that a type of objects ever had.
const objectSlot = 0

// placeOf returns the time under which a block keeps an object of a row.
func placeOf(row uint32) int64 { return int64(row&(chunkRows-1)>>placeRows) << minK * 1000 }

// keptAt returns the time under which a block keeps an event of a row at an instant.
func (t *typeInfo) keptAt(row uint32, ms int64) int64 {
	if t.object {
		return placeOf(row)
	}
	return ms
}

var zeroTimes [splitAt]uint16

// noTimes returns a zero for each event of a block.
func (h *header) noTimes() []uint16 {
	switch n := int(h.n); {
	case h.k == minK:
		return h.t() // one place fills the block
	case n <= len(zeroTimes):
		return zeroTimes[:n]
	default:
		return make([]uint16, n)
	}
}

// rollObjects takes a block's objects into the rows' hashes, in whatever order they came.
func (h *header) rollObjects(rolling, sums []uint64) {
	for e, r := range h.rows() {
		if int(r) < len(rolling) {
			rolling[r] += splitmix.Mix(sums[e])
		}
	}
}

// Objects are objects of one type to be created or changed, or to be removed.
type Objects struct {
	Event  schema.EventID
	Delete bool
	Rows   []uint32        // shard row of each object's contact
	IDs    *change.Strings // of the objects
	Props  []change.Column // as long as Rows, without schema.ObjectID; nil with Delete
	If     change.Condition
}

// ObjectCounts is what became of Objects.
type ObjectCounts struct {
	Stored   int   // elements that created or changed an object, or left it as it was
	Removed  int   // objects
	Missing  int   // elements of Delete or change.MustExist that found no object
	Skipped  int   // elements of change.MustBeNew that found one
	Misfits  []int // elements with a sum or a union that does not fit its property
	Rejected []int // elements whose contact would have more than schema.MaxObjects objects of the type
}

// PutObjects creates, changes or removes objects. Elements apply in order; properties without a column, or whose
// operation is OpSkip, stay as they are. An object that is changed arrives anew, one that is set to what it holds
// does not. It refuses what does not fit the schema; nothing of it is applied then.
func (tx *Tx) PutObjects(o *Objects) (done ObjectCounts, err error) {
	t := findType(tx.types, o.Event)
	if t == nil || !t.info.object {
		return done, fmt.Errorf("the shard's schema has no type %d of objects", o.Event)
	}
	if o.IDs.Len() != len(o.Rows) {
		return done, fmt.Errorf("objects of type %d: %d rows, %d ids", o.Event, len(o.Rows), o.IDs.Len())
	}
	if len(o.Rows) == 0 {
		return done, nil
	}
	p := &objectPut{tx: tx, o: o, info: t.info, done: &done}
	if p.cols, err = tx.encode(nil, t.info, &Batch{Rows: o.Rows, Props: o.Props}, nil); err != nil {
		return done, err
	}
	if slices.ContainsFunc(p.cols, func(v values) bool { return v.slot == objectSlot }) {
		return done, fmt.Errorf("objects of type %d: the id of an object cannot be set", o.Event)
	}
	p.readIDs()
	for elements := tx.byChunk(o.Rows); len(elements) > 0; {
		chunk := o.Rows[elements[0]] >> 16
		n := chunkRun(o.Rows, elements, chunk)
		p.inChunk(tx.draft(t, int(chunk)), elements[:n])
		elements = elements[n:]
	}
	slices.Sort(done.Rejected)
	return done, nil
}

// objectPut is the work of one PutObjects.
type objectPut struct {
	tx    *Tx
	o     *Objects
	info  *typeInfo
	codes []int64  // of the elements' ids in the shard's dictionary; noCode for one that it lacks
	cols  []values // of the elements
	done  *ObjectCounts

	// Of the chunk at hand:
	d       *draft
	entries []objectEntry
	asked   [chunkRows / 64]uint64 // rows of entries
	byKey   map[uint64]int         // index into entries
	counts  map[uint16]int         // objects of a row, as the elements so far leave them
	final   []values               // by slot: the values of the entries, as the elements so far leave them
}

// objectEntry is one object that elements speak of.
type objectEntry struct {
	row     uint32
	element uint32 // the first that names it
	code    int64
	block   int // of the object as it was, with event; -1 if there was none
	event   uint32
	there   bool // as the elements so far leave it
	changed bool // there is something to store
}

func objectKey(row uint16, code int64) uint64 { return uint64(row)<<32 | uint64(uint32(code)) }

// readIDs resolves the ids to codes. Only an upsert adds those that are new.
func (p *objectPut) readIDs() {
	d := p.info.props[objectSlot].texts
	p.codes = make([]int64, len(p.o.Rows))
	for i := range p.codes {
		id := p.o.IDs.At(i)
		if !p.o.Delete {
			p.codes[i] = int64(d.Add(id))
			continue
		}
		p.codes[i] = noCode
		if code, ok := d.Code(id); ok {
			p.codes[i] = int64(code)
		}
	}
}

func (p *objectPut) inChunk(d *draft, elements []uint32) {
	p.d = d
	p.entries, p.byKey, p.counts = p.entries[:0], make(map[uint64]int, len(elements)), map[uint16]int{}
	p.asked = [chunkRows / 64]uint64{}
	of := p.group(elements)
	touched := p.find()
	if p.o.Delete {
		p.remove(of)
	} else {
		p.load(touched)
		p.apply(elements, of)
	}
	p.count()
	p.takeOut(touched)
	p.store()
}

// group makes an entry of each object that is named and returns each element's, -1 for one that cannot be there.
func (p *objectPut) group(elements []uint32) []int {
	of := make([]int, len(elements))
	for k, e := range elements {
		if p.codes[e] == noCode {
			of[k] = -1
			continue
		}
		key := objectKey(uint16(p.o.Rows[e]), p.codes[e])
		at, ok := p.byKey[key]
		if !ok {
			at = len(p.entries)
			p.byKey[key] = at
			p.entries = append(p.entries, objectEntry{row: p.o.Rows[e], element: e, code: p.codes[e], block: -1})
			row := uint16(p.o.Rows[e])
			p.asked[row>>6] |= 1 << (row & 63)
		}
		of[k] = at
	}
	return of
}

// find finds the entries that are there and returns the blocks, ascending, that hold them.
func (p *objectPut) find() (touched []int) {
	var asked []int
	for i := range p.entries {
		if b := p.d.find(placeOf(p.entries[i].row)); b >= 0 {
			asked = append(asked, b)
		}
	}
	slices.Sort(asked)
	for _, b := range slices.Compact(asked) {
		if p.findIn(b) {
			touched = append(touched, b)
		}
	}
	return touched
}

// findIn looks for the entries in a block and counts the objects of their rows.
func (p *objectPut) findIn(b int) (found bool) {
	h := p.d.blocks[b].h
	var sel []uint32
	rows := h.rows()
	for e, r := range rows {
		if p.asked[r>>6]>>(r&63)&1 != 0 {
			sel = append(sel, uint32(e))
			p.counts[r]++
		}
	}
	l := h.vector(objectSlot)
	c := &p.tx.s.scr.cells
	c.load(h, l, sel)
	for i, e := range sel {
		code := int64(c.v[i]) + l.base
		if at, ok := p.byKey[objectKey(rows[e], code)]; ok {
			x := &p.entries[at]
			x.block, x.event, x.there = b, e, true
			found = true
		}
	}
	return found
}

// load reads the properties of the entries that are there.
func (p *objectPut) load(touched []int) {
	p.final = make([]values, len(p.info.props))
	for slot := range p.final {
		if !p.info.props[slot].dropped {
			n := len(p.entries)
			p.final[slot] = values{slot: uint16(slot), kind: p.info.props[slot].typ.Kind, v: make([]int64, n), ok: make([]uint8, n)}
		}
	}
	ids := &p.final[objectSlot]
	for at := range p.entries {
		ids.v[at], ids.ok[at] = p.entries[at].code, 1
	}
	byBlock := p.byBlock()
	for _, b := range touched {
		p.loadBlock(p.d.blocks[b].h, byBlock[b])
	}
}

// byBlock returns the entries that are there by the block that holds them, in the order of its events.
func (p *objectPut) byBlock() map[int][]int {
	out := map[int][]int{}
	for at := range p.entries {
		if b := p.entries[at].block; b >= 0 {
			out[b] = append(out[b], at)
		}
	}
	for _, list := range out {
		slices.SortFunc(list, func(a, b int) int { return int(p.entries[a].event) - int(p.entries[b].event) })
	}
	return out
}

func (p *objectPut) loadBlock(h *header, entries []int) {
	sel := make([]uint32, len(entries))
	for i, at := range entries {
		sel[i] = p.entries[at].event
	}
	c := &p.tx.s.scr.cells
	ls := h.vectorList()
	for i := range ls {
		l := &ls[i]
		if l.slot == objectSlot || p.info.props[l.slot].dropped {
			continue
		}
		c.load(h, l, sel)
		into := &p.final[l.slot]
		for k, at := range entries {
			into.v[at], into.ok[at] = (int64(c.v[k])+l.base)*int64(c.ok[k]), c.ok[k]
		}
	}
}

// apply does what the elements say to the entries.
func (p *objectPut) apply(elements []uint32, of []int) {
	for k, e := range elements {
		x := &p.entries[of[k]]
		switch {
		case p.o.If == change.MustExist && !x.there:
			p.done.Missing++
			continue
		case p.o.If == change.MustBeNew && x.there:
			p.done.Skipped++
			continue
		case p.o.If == change.MustExist && !p.editsFit(int(e), of[k]):
			p.done.Misfits = append(p.done.Misfits, int(e))
			continue
		}
		if !x.there {
			row := uint16(x.row)
			if p.counts[row] >= schema.MaxObjects {
				p.done.Rejected = append(p.done.Rejected, int(e))
				continue
			}
			p.counts[row]++
			x.there, x.changed = true, true
		}
		p.done.Stored++
		for i := range p.cols {
			if p.o.Props[i].Op(int(e)) != change.OpSkip && p.cell(i, int(e), of[k]) {
				x.changed = true
			}
		}
	}
}

// cell gives an entry an element's value of a column and says whether that is another one.
func (p *objectPut) cell(col, element, at int) bool {
	from := &p.cols[col]
	into := &p.final[from.slot]
	v, ok := int64(0), uint8(0)
	if from.set(element) {
		v, ok = from.v[element], 1
	} else if edited, _ := p.edited(col, element, at); !edited.Null() {
		prop := &p.info.props[from.slot]
		v, ok = column.Cell(edited, prop.texts, prop.sets), 1
	}
	if into.v[at] == v && into.ok[at] == ok {
		return false
	}
	into.v[at], into.ok[at] = v, ok
	return true
}

// edited returns what an element's OpAdd or OpRemove makes of an entry's value. It is null for any other operation.
func (p *objectPut) edited(col, element, at int) (_ schema.Value, fits bool) {
	from := &p.o.Props[col]
	if !from.Op(element).Edits() {
		return schema.Value{}, true
	}
	var stored schema.Value
	if slot := p.cols[col].slot; p.final[slot].set(at) {
		prop := &p.info.props[slot]
		cells := column.Cells{Type: prop.typ, Texts: prop.texts, Sets: prop.sets}
		stored = cells.Value(p.final[slot].v[at])
	}
	return from.Op(element).Edit(stored, from.Value(element))
}

func (p *objectPut) editsFit(element, at int) bool {
	for col := range p.cols {
		if _, fits := p.edited(col, element, at); !fits {
			return false
		}
	}
	return true
}

// remove takes the entries away that elements name.
func (p *objectPut) remove(of []int) {
	for _, at := range of {
		if at < 0 || !p.entries[at].there {
			p.done.Missing++
			continue
		}
		p.entries[at].there, p.entries[at].changed = false, true
		p.done.Removed++
	}
}

// count brings the lifetime columns in line.
func (p *objectPut) count() {
	var ops []lifeOp
	for i := range p.entries {
		switch x := &p.entries[i]; {
		case x.there && x.block < 0:
			ops = append(ops, lifeOp{row: uint16(x.row), add: 1})
		case !x.there && x.block >= 0:
			ops = append(ops, lifeOp{ms: -1, row: uint16(x.row), add: -1})
		}
	}
	if len(ops) > 0 {
		p.tx.live(p.d, len(ops), func(i int) lifeOp { return ops[i] })
	}
}

// takeOut removes what the entries were from their blocks.
func (p *objectPut) takeOut(touched []int) {
	gone := map[int]map[uint32]bool{}
	for i := range p.entries {
		if x := &p.entries[i]; x.block >= 0 && x.changed {
			if gone[x.block] == nil {
				gone[x.block] = map[uint32]bool{}
			}
			gone[x.block][x.event] = true
		}
	}
	for i := len(touched) - 1; i >= 0; i-- { // from the last block on: removing moves those behind
		b := touched[i]
		if len(gone[b]) == 0 {
			continue
		}
		keep := make([]uint32, 0, p.d.blocks[b].h.n)
		for e := range p.d.blocks[b].h.n {
			if !gone[b][e] {
				keep = append(keep, e)
			}
		}
		p.tx.keepOnly(p.d, b, keep)
	}
}

// store adds the entries that are new or another than before.
func (p *objectPut) store() {
	var list []int
	for at := range p.entries {
		if p.entries[at].there && p.entries[at].changed {
			list = append(list, at)
		}
	}
	if len(list) == 0 {
		return
	}
	b := &Batch{Event: p.o.Event, Rows: make([]uint32, len(list)), Times: make([]int64, len(list)), IDs: make([]uint64, len(list))}
	for i, at := range list {
		x := &p.entries[at]
		b.Rows[i], b.Times[i], b.IDs[i] = x.row, placeOf(x.row), xxh3.Hash(p.o.IDs.At(int(x.element)))
	}
	var cols []values
	for slot := range p.final {
		if v := &p.final[slot]; v.v != nil {
			cols = append(cols, v.pick(list))
		}
	}
	p.tx.store(p.d, b, cols, p.tx.place(p.d, b.Rows, b.Times, p.tx.s.scr.all(len(list))))
}

// pick returns some of the values.
func (v *values) pick(list []int) values {
	out := values{slot: v.slot, kind: v.kind, v: make([]int64, len(list))}
	for i, at := range list {
		if v.ok[at] == 0 {
			out.null(i, len(list))
		}
		out.v[i] = v.v[at]
	}
	return out
}
