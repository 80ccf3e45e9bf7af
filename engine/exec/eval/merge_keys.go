package eval

import (
	"math/bits"
	"slices"

	"github.com/musterdb/muster/engine/exec/eventindex"
	"github.com/musterdb/muster/engine/internal/scan"
	"github.com/musterdb/muster/engine/internal/sequence"
	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/engine/scalar/text"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage"
	"github.com/musterdb/muster/storage/column"
	"github.com/musterdb/muster/storage/kernel"
	"github.com/musterdb/muster/storage/schema"
	"github.com/musterdb/muster/storage/tile"
)

// Where filters compare one property of each event type, events are gathered with a key: an integer that is equal where the
// values are. The key of a number is the number. For texts it is chosen when the event merge is compiled for a shard, so that workers
// only read:
//
//   - Properties that share one dictionary have their codes as keys. No text is read.
//   - Dictionaries that are small beside the events in question get a table from their codes to common numbers.
//   - Otherwise the key is the hash of the text, computed for the events that are looked at. Texts are compared where hashes meet.
//
// A text that is compared with a KEY always has its hash as its key, since that is what the KEY holds.

// keyBy has the events of an event merge gathered with their keys, where filters compare one property of each type.
func (j *eventMerge) keyBy(view *storage.View, links []link) {
	inline := false
	add := func(part int, p *plan.Prop) bool {
		for _, e := range j.parts[part].sel.events {
			t := j.typeOf(e)
			id, ok := p.ByEvent[e]
			if ok && id < schema.FirstPropID || t.keyed && t.key != id {
				return false
			}
			t.key, t.keyed = id, true
		}
		return true
	}
	for i, l := range links {
		if l.Steps == 0 {
			continue
		}
		if inline = l.Same != nil && add(i, l.Same.Prop) && add(l.Same.Step, l.Same.Other); !inline {
			break
		}
	}
	if j.inline = inline; !inline {
		for i := range j.types {
			j.types[i].key = 0
		}
		return
	}
	j.chooseTextKeys(view, links)
}

func (j *eventMerge) typeOf(e schema.EventID) *mergeType {
	for i := range j.types {
		if j.types[i].event == e {
			return &j.types[i]
		}
	}
	return nil
}

// trusts says whether events with one key have one value.
func (j *eventMerge) trusts() bool { return j.inline && !j.keysMayCollide }

// textKeys says how the codes of one event type's dictionary become keys.
type textKeys struct {
	hashed  bool     // the key is the hash of the text. Else it is the code, or what table has for it
	table   []uint64 // by code; may be nil
	classes []uint8  // by code: the key modulo maxClasses. It is there where table is
}

const (
	// maxClasses is the number of values that the bits of a word tell apart.
	maxClasses = 64
	// smallDict is the size of a dictionary whose codes have one byte. It always gets a table.
	smallDict = 256
)

// maxKeyTable is the size of the largest dictionary that gets a table. Tests change it.
var maxKeyTable = 1 << 16

// chooseTextKeys decides what the keys of texts are.
func (j *eventMerge) chooseTextKeys(view *storage.View, links []link) {
	var textWithText, textWithKey bool
	for _, l := range links {
		if l.Same == nil {
			continue
		}
		own, other := l.Same.Prop.T.Kind, l.Same.Other.T.Kind
		textWithText = textWithText || own == schema.KindText && other == schema.KindText
		textWithKey = textWithKey || own != other
	}

	dicts := j.keyDicts(view)
	texts, largest := 0, 0
	for d := range dicts {
		texts += d.Len()
		largest = max(largest, d.Len())
	}
	areCodes := len(dicts) <= 1 && !textWithKey
	// An entry of a table costs about as much as hashing two events.
	tabulate := largest <= maxKeyTable && (largest <= smallDict || !areCodes && 2*texts <= j.sizeIn(view))
	hashed := textWithKey || !areCodes && !tabulate

	numbers := keyNumbers{coder: eventindex.NewCoder(schema.Type{Kind: schema.KindText})}
	for d, types := range dicts {
		keys := textKeys{hashed: hashed}
		if tabulate || hashed && worthHashingAll(view, d, types) {
			keys.fill(d, &numbers)
		}
		for _, t := range types {
			t.texts = keys
		}
	}
	j.keysMayCollide = hashed && textWithText
	j.classesDiffer = tabulate && !hashed && numbers.count <= maxClasses
}

// worthHashingAll says whether a dictionary is small beside the events of the types that use it.
func worthHashingAll(view *storage.View, d *column.Dict, types []*mergeType) bool {
	events := 0
	for _, t := range types {
		for chunk := range view.Chunks() {
			events += t.size(view, chunk)
		}
	}
	return d.Len() <= min(maxKeyTable, events/2)
}

// keyDicts returns the dictionaries of the keys that are texts, each with the types that use it.
func (j *eventMerge) keyDicts(view *storage.View) map[*column.Dict][]*mergeType {
	dicts := map[*column.Dict][]*mergeType{}
	for i := range j.types {
		t := &j.types[i]
		if d := view.Events.Texts(t.event, t.key); d != nil {
			dicts[d] = append(dicts[d], t)
		}
	}
	return dicts
}

// sizeIn returns about how many events of a shard lie in the windows.
func (j *eventMerge) sizeIn(view *storage.View) (n int) {
	for chunk := range view.Chunks() {
		n += j.size(view, chunk)
	}
	return n
}

// keyNumbers numbers different texts from 0 on.
type keyNumbers struct {
	coder *eventindex.Coder
	count uint64
}

func (n *keyNumbers) of(s []byte) uint64 {
	number := uint64(n.coder.Word(schema.Value{Kind: schema.KindText, S: text.String(s)}))
	n.count = max(n.count, number+1)
	return number
}

// fill makes the tables of a dictionary.
func (k *textKeys) fill(d *column.Dict, numbers *keyNumbers) {
	k.table = make([]uint64, d.Len())
	k.classes = make([]uint8, len(k.table))
	var reader column.TextReader
	for code := range k.table {
		s := reader.Text(d, uint32(code))
		if k.hashed {
			k.table[code] = scalar.HashKey(s)
		} else {
			k.table[code] = numbers.of(s)
		}
		k.classes[code] = uint8(k.table[code] % maxClasses)
	}
}

// setKeys sets the keys of events of a block, which are named from first on.
func (t *mergeType) setKeys(w *Worker, b tile.Block, first uint32, events []sequence.Event) {
	var c column.Chunk
	if len(events) == 0 || !b.PropInto(t.key, &c) || c.Enc() == column.AllNull {
		return
	}
	hasAllValues := c.Valid() == nil && c.Len() >= b.Len()
	var room [64]uint32
	var keys [64]uint64
	for some := range slices.Chunk(events, len(room)) {
		places := room[:len(some)]
		for k := range some {
			places[k] = some[k].Ref - first
		}
		haveValue := ^uint64(0) >> (64 - len(some))
		if !hasAllValues {
			haveValue = withValues(&c, places)
			places = scan.AppendChosen(places[:0], places, haveValue)
		}
		t.readKeys(w, keys[:len(places)], &c, places)
		for _, key := range keys[:len(places)] {
			e := &some[bits.TrailingZeros64(haveValue)]
			e.Fits |= sequence.HasKey
			e.Key = key
			haveValue &= haveValue - 1
		}
	}
}

// withValues returns a bit for each of at most 64 places at which a property is not null.
func withValues(c *column.Chunk, places []uint32) (have uint64) {
	for k, place := range places {
		have |= kernel.Bit(int(place) < c.Len() && !c.Null(int(place))) << (k & 63)
	}
	return have
}

// readKeys sets keys[k] to the key of the value at places[k], which is not null.
func (t *mergeType) readKeys(w *Worker, keys []uint64, c *column.Chunk, places []uint32) {
	switch {
	case c.Type().Kind != schema.KindText:
		for k, place := range places {
			keys[k] = uint64(c.Int(int(place)))
		}
		return
	case c.Enc() == column.Codes && c.Width() == 1:
		takeCodes(keys, c.U8(), places)
	case c.Enc() == column.Codes && c.Width() == 2:
		takeCodes(keys, c.U16(), places)
	case c.Enc() == column.Codes && c.Width() == 4:
		takeCodes(keys, c.U32(), places)
	default:
		for k, place := range places {
			keys[k] = uint64(c.Code(int(place)))
		}
	}
	if table := t.texts.table; table != nil {
		for k, code := range keys {
			keys[k] = table[code]
		}
	} else if t.texts.hashed {
		for k, code := range keys {
			keys[k] = scalar.HashKey(w.texts.Text(c.Dict(), uint32(code)))
		}
	}
}

func takeCodes[T uint8 | uint16 | uint32](keys []uint64, codes []T, places []uint32) {
	for k, place := range places {
		keys[k] = uint64(codes[place])
	}
}
