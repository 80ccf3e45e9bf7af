package tile

import (
	"math"
	"slices"

	"github.com/zeebo/xxh3"

	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/column"
	"github.com/musterdb/muster/storage/schema"
)

// Session ids, URLs and SKUs occur in many event types. TEXT properties of one name therefore share a dictionary: each text
// is stored once, and equal codes are equal texts across the types.
//
// A property begins with a dictionary of its own, and keeps it while its codes fit a byte. So a property with few values stays
// narrow and quick to group, whatever others of its name hold. With more texts it moves, once: its texts are added to the shared
// dictionary and its blocks are written anew. The first of a name has nothing to move, and its dictionary becomes the shared one.

const (
	// maxOwnTexts is the number of texts up to which a property keeps its own dictionary.
	maxOwnTexts = 256
	// maxMoved bounds the events and the texts of a move, which holds up the shard's writes. A type that has so many events
	// before it has many texts keeps its dictionary: its texts repeat, so there is little to save.
	maxMoved = 1 << 20
)

// outgrown says whether it is time for a property to share its dictionary.
func (p *propInfo) outgrown() bool {
	return !p.shared && p.typ.Kind == schema.KindText && !p.dropped && p.texts.Len() > maxOwnTexts
}

// NeedsSharing says whether Share has something to do. It is for the writer.
func (s *Store) NeedsSharing() bool { return len(s.outgrown) > 0 || s.sparse }

// Share moves the properties that have outgrown their own dictionaries, and renumbers the dictionaries that sweeps have left
// sparse. It must stand alone in its change, and be committed.
func (tx *Tx) Share() {
	if tx.s.sparse {
		tx.s.sparse = false
		tx.renumberSparse()
	}
	for _, event := range tx.s.outgrown {
		tx.shareType(event, maxMoved)
	}
	tx.s.outgrown = nil
}

// ShareAll is Share without a bound, for a store that was read from an image of plain dictionaries. It follows SetSchema, which
// names the properties, and there must be no readers yet. Each type is committed by itself, which frees its memory for the next.
func (s *Store) ShareAll() {
	for _, event := range s.outgrown {
		tx := s.Begin()
		tx.shareType(event, math.MaxInt)
		tx.Commit()
	}
	s.outgrown = nil
}

// Recoded returns the types whose texts have got other codes in the change.
func (tx *Tx) Recoded() []schema.EventID { return tx.recoded }

// move is a property's way into another dictionary.
type move struct {
	slot    uint16
	newCode func(old uint32) uint32
}

func (tx *Tx) shareType(event schema.EventID, maxSize int) {
	typ := slices.IndexFunc(tx.types, func(t eventType) bool { return t.info.id == event })
	if typ < 0 {
		return
	}
	var moves []move
	info, events := tx.types[typ].info, tx.types[typ].events()
	for slot := range info.props {
		if !info.props[slot].outgrown() || info.object && slot == objectSlot { // the ids of other types are other things
			continue
		}
		target := tx.sharedDict(info.props[slot].name)
		p := tx.editProp(propPlace{typ, slot})
		p.shared = true
		if target == nil || events > maxSize || p.texts.Len() > maxSize {
			continue
		}
		own := dictUse{p.texts, []propPlace{{typ, slot}}}
		moves = append(moves, move{uint16(slot), tx.addUsedTexts(target, own)})
		tx.discardDict(p.texts)
		p.texts = target
	}
	if len(moves) > 0 {
		tx.recodeType(&tx.types[typ], moves)
	}
}

// shareAhead gives an empty type the shared dictionaries that its first events would outgrow their own for. A load's first commit has
// thousands of texts, which would otherwise all be added, packed and moved at once. It returns the type as the Tx has it then.
func (tx *Tx) shareAhead(t *eventType, list []*Batch) *eventType {
	event := t.info.id
	isDrafted := func(d *draft) bool { return d.key.event == event }
	// Who follows the effects of changes keeps programs with the dictionaries in them.
	if tx.records || t.events() > 0 || slices.ContainsFunc(tx.order, isDrafted) {
		return t
	}
	typ := slices.IndexFunc(tx.types, func(t eventType) bool { return t.info.id == event })
	for slot, own := range t.info.props {
		if own.shared || own.dropped || own.typ.Kind != schema.KindText {
			continue
		}
		if target := tx.sharedDict(own.name); target != nil && haveManyTexts(list, &own) {
			p := tx.editProp(propPlace{typ, slot})
			tx.discardDict(p.texts)
			p.texts, p.shared = target, true
		}
	}
	return &tx.types[typ]
}

// haveManyTexts says whether some batches have more different texts of a property than maxOwnTexts.
func haveManyTexts(list []*Batch, p *propInfo) bool {
	seen := map[uint64]struct{}{}
	for _, b := range list {
		at := slices.IndexFunc(b.Props, func(col change.Column) bool { return col.ID == uint32(p.id) && col.Type == p.typ })
		if at < 0 || b.Props[at].Check(len(b.Rows)) != nil {
			continue
		}
		texts := &b.Props[at].Texts // of a column with codes, each is there once
		for i := 0; i < texts.Len() && len(seen) <= maxOwnTexts; i++ {
			if text := texts.At(i); len(text) > 0 {
				seen[xxh3.Hash(text)] = struct{}{}
			}
		}
	}
	return len(seen) > maxOwnTexts
}

// sharedDict returns the largest dictionary that is open to properties of a name, or nil.
func (tx *Tx) sharedDict(name string) *column.Dict {
	var largest *column.Dict
	for i := range tx.types {
		props := tx.types[i].info.props
		for slot := range props {
			p := &props[slot]
			if p.shared && !p.dropped && p.name == name && (largest == nil || p.texts.Len() > largest.Len()) {
				largest = p.texts
			}
		}
	}
	return largest
}

// addUsedTexts adds the texts that the events of a dictionary's properties hold to another dictionary. It returns what gives
// the code there for the old code of such a text.
func (tx *Tx) addUsedTexts(target *column.Dict, from dictUse) (newCode func(old uint32) uint32) {
	ranks := newCodeRanks(tx.usedCodes(from))
	var codes []uint32 // by rank, since the old dictionary may have far more codes than texts
	var r column.TextReader
	for code := range uint32(from.dict.Len()) {
		if ranks.has(code) {
			codes = append(codes, target.Add(r.Text(from.dict, code)))
		}
	}
	return func(old uint32) uint32 { return codes[ranks.of(old)] }
}

// recodeType writes the blocks of a type anew, whose properties have their new dictionaries.
func (tx *Tx) recodeType(t *eventType, moves []move) {
	tx.recoded = append(tx.recoded, t.info.id)
	for _, d := range tx.drafts(t) {
		for i := range d.blocks {
			tx.recodeBlock(d, i, moves)
		}
	}
}

// recodeBlock writes block i anew with the new codes of the properties that move.
func (tx *Tx) recodeBlock(d *draft, i int, moves []move) {
	h := d.blocks[i].h
	var made []values
	for _, m := range moves {
		l := h.vector(m.slot)
		if l == nil {
			continue
		}
		c := &tx.s.scr.cells
		c.load(h, l, tx.s.scr.all(int(h.n)))
		v := values{slot: m.slot, kind: schema.KindText, v: make([]int64, h.n), ok: slices.Clone(c.ok)}
		for e, code := range c.v {
			if c.ok[e] != 0 {
				v.v[e] = int64(m.newCode(uint32(code)))
			}
		}
		made = append(made, v)
	}
	tx.rewriteWith(d, i, made)
}
