package eval

import (
	"github.com/musterdb/muster/engine/exec/eventindex"
	"github.com/musterdb/muster/engine/exec/vector"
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
//   - Dictionaries that are small relative to the number of events get a table from their codes to shared ordinals.
//   - Otherwise the key is the hash of the text, computed on demand. Texts are compared where hashes are equal.
//
// A text that is compared with a KEY always has its hash as its key, since that is what the KEY holds.

// chooseKeys enables gathering keys with the events, if all correlations are equalities on one property of each event type.
func (merge *eventMerge) chooseKeys(view *storage.View, links []link) {
	hasKeys := false
	add := func(part int, p *plan.Prop) bool {
		for _, e := range merge.parts[part].sel.events {
			t := merge.typeOf(e)
			id, ok := p.ByEvent[e]
			if ok && id < schema.FirstPropID || t.keyed && t.key != id {
				return false
			}
			t.key = id
			t.keyed = true
		}
		return true
	}
	for i, l := range links {
		if l.Steps == 0 {
			continue
		}
		hasKeys = l.Same != nil && add(i, l.Same.Prop) && add(l.Same.Step, l.Same.Other)
		if !hasKeys {
			break
		}
	}
	merge.hasKeys = hasKeys
	if !hasKeys {
		for i := range merge.types {
			merge.types[i].key = 0
		}
		return
	}
	merge.chooseTextKeys(view, links)
}

func (merge *eventMerge) typeOf(e schema.EventID) *mergeType {
	for i := range merge.types {
		if merge.types[i].event == e {
			return &merge.types[i]
		}
	}
	return nil
}

// keysAreExact reports whether equal keys imply equal values.
func (merge *eventMerge) keysAreExact() bool { return merge.hasKeys && !merge.keysMayCollide }

// textKeys says how the codes of one event type's dictionary become keys.
type textKeys struct {
	hashed  bool     // the key is the hash of the text. Otherwise it is the code, or what table has for it
	table   []uint64 // by code; may be nil
	classes []uint8  // by code: the key modulo maxClasses; nil if table is
}

const (
	// maxClasses is the number of values that can each have their own bit in a word.
	maxClasses = 64
	// smallDict is the size of a dictionary whose codes have one byte. It always gets a table.
	smallDict = 256
)

// maxKeyTable is the size of the largest dictionary that gets a table. Tests change it.
var maxKeyTable = 1 << 16

// chooseTextKeys chooses between codes, translation tables and hashes as the keys of texts.
func (merge *eventMerge) chooseTextKeys(view *storage.View, links []link) {
	var textWithText, textWithKey bool
	for _, l := range links {
		if l.Same == nil {
			continue
		}
		own := l.Same.Prop.T.Kind
		other := l.Same.Other.T.Kind
		textWithText = textWithText || own == schema.KindText && other == schema.KindText
		textWithKey = textWithKey || own != other
	}

	dicts := merge.keyDicts(view)
	texts, largest := 0, 0
	for d := range dicts {
		texts += d.Len()
		largest = max(largest, d.Len())
	}
	areCodes := len(dicts) <= 1 && !textWithKey
	// An entry of a table costs about as much as hashing two events.
	tabulate := largest <= maxKeyTable && (largest <= smallDict || !areCodes && 2*texts <= merge.sizeIn(view))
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
	merge.keysMayCollide = hashed && textWithText
	merge.classesDiffer = tabulate && !hashed && numbers.count <= maxClasses
}

// worthHashingAll reports whether a dictionary is small beside the events of the types that use it.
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
func (merge *eventMerge) keyDicts(view *storage.View) map[*column.Dict][]*mergeType {
	dicts := map[*column.Dict][]*mergeType{}
	for i := range merge.types {
		t := &merge.types[i]
		if d := view.Events.Texts(t.event, t.key); d != nil {
			dicts[d] = append(dicts[d], t)
		}
	}
	return dicts
}

// sizeIn returns about how many events of a shard are in the windows.
func (merge *eventMerge) sizeIn(view *storage.View) (n int) {
	for chunk := range view.Chunks() {
		n += merge.size(view, chunk)
	}
	return n
}

// keyNumbers interns the texts of several dictionaries as consecutive keys.
type keyNumbers struct {
	coder *eventindex.Coder
	count uint64
}

func (n *keyNumbers) intern(s []byte) uint64 {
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
			k.table[code] = numbers.intern(s)
		}
		k.classes[code] = uint8(k.table[code] % maxClasses)
	}
}

// setKeys sets the keys of events of a block. first is the Ref of the block's first event.
func (t *mergeType) setKeys(w *Worker, b tile.Block, first uint32, events []sequence.Event) {
	defer w.Release(w.Mark())
	positions := vector.Buffer[uint32](&w.Scratch, len(events))
	for k := range events {
		positions[k] = events[k].Ref - first
	}
	keys, keyless := t.keysAt(w, b, positions)
	for k, key := range keys {
		if keyless == nil || keyless[k>>6]>>(k&63)&1 == 0 {
			events[k].Fits |= sequence.HasKey
			events[k].Key = uint64(key)
		}
	}
}

// keysAt returns the keys of some events of a block, and a bit for each whose key is null or else nil. Both are on the worker's stack.
func (t *mergeType) keysAt(w *Worker, b tile.Block, positions []uint32) (keys []int64, keyless []uint64) {
	n := len(positions)
	if n == 0 {
		return nil, nil
	}
	stored := w.props.all(b, t.key)
	keys = vector.Buffer[int64](&w.Scratch, n)
	if stored == nil {
		keyless = w.Words(n)
		kernel.Fill(keyless, n)
		return vector.Fill(keys, 0), keyless
	}
	values := vector.Take(&w.Scratch, w.OfColumn(stored, b.Len()), positions)
	if values.Valid != nil {
		keyless = w.Words(n)
		kernel.NotOf(keyless, values.Valid, n)
	}
	switch words := w.Ints(values); {
	case len(t.texts.table) > 0:
		kernel.Take(keys, kernel.Lanes[int64](t.texts.table), words)
	case t.texts.hashed:
		for k, code := range words {
			if !values.Null(k) {
				keys[k] = int64(scalar.HashKey(w.texts.Text(stored.Dict(), uint32(code))))
			}
		}
	default:
		keys = words
	}
	return keys, keyless
}
