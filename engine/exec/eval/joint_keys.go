package eval

import (
	"sync"
	"sync/atomic"

	"github.com/musterdb/muster/engine/internal/sequence"
	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/column"
	"github.com/musterdb/muster/storage/schema"
	"github.com/musterdb/muster/storage/tile"
)

// keyBy has the events of a joint gathered with their keys, where filters compare one property of each type.
func (j *joint) keyBy(links []link) {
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
	}
}

func (j *joint) typeOf(e schema.EventID) *jointType {
	for i := range j.types {
		if j.types[i].event == e {
			return &j.types[i]
		}
	}
	return nil
}

// trusts says whether events with one key have one value.
func (j *joint) trusts() bool { return j.inline && !j.keys.doubt.Load() }

// tableTexts is the size of the largest dictionary whose hashes are kept and known to differ.
const tableTexts = 1 << 16

// keyTables are the keys of the texts of dictionaries, for all workers of a program.
type keyTables struct {
	list  atomic.Pointer[[]*keyTable]
	doubt atomic.Bool // two texts may have one key
	mu    sync.Mutex
	texts map[uint64]string
	// classes are small numbers for the keys: different ones as long as there are maxClasses at most.
	classes map[uint64]uint8
	crowded atomic.Bool
}

const maxClasses = 64

// exact says whether keys of one class are one value.
func (k *keyTables) exact() bool { return !k.crowded.Load() && !k.doubt.Load() }

// classesOf returns the classes of the texts of a dictionary, nil if it is too large.
func (k *keyTables) classesOf(d *column.Dict) []uint8 {
	n := d.Len()
	if k.of(d) == nil {
		return nil
	}
	return k.find(d, n).classes
}

// class returns the class of a key.
func (k *keyTables) class(key uint64) uint8 {
	if c, ok := k.classes[key]; ok {
		return c
	}
	if k.classes == nil {
		k.classes = map[uint64]uint8{}
	}
	n := len(k.classes)
	if n >= maxClasses {
		k.crowded.Store(true)
		return uint8(key % maxClasses)
	}
	k.classes[key] = uint8(n)
	return uint8(n)
}

// keyTable is the keys of one dictionary.
type keyTable struct {
	dict    *column.Dict
	keys    []uint64
	classes []uint8
}

// of returns the keys of a dictionary, nil if it is too large.
func (k *keyTables) of(d *column.Dict) []uint64 {
	n := d.Len()
	if t := k.find(d, n); t != nil {
		return t.keys
	}
	if n > tableTexts {
		k.doubt.Store(true)
		return nil
	}
	k.mu.Lock()
	defer k.mu.Unlock()
	if t := k.find(d, n); t != nil {
		return t.keys
	}
	t := &keyTable{dict: d, keys: make([]uint64, n), classes: make([]uint8, n)}
	for code := range t.keys {
		t.keys[code] = k.key(d.Text(uint32(code)))
		t.classes[code] = k.class(t.keys[code])
	}
	var list []*keyTable
	if old := k.list.Load(); old != nil {
		for _, o := range *old {
			if o.dict != d {
				list = append(list, o)
			}
		}
	}
	list = append(list, t)
	k.list.Store(&list)
	return t.keys
}

func (k *keyTables) find(d *column.Dict, n int) *keyTable {
	if list := k.list.Load(); list != nil {
		for _, t := range *list {
			if t.dict == d && len(t.keys) >= n {
				return t
			}
		}
	}
	return nil
}

// key returns the hash of a text, and sees whether another has the same.
func (k *keyTables) key(text string) uint64 {
	hash := scalar.HashKey(text)
	if k.texts == nil {
		k.texts = map[uint64]string{}
	}
	if was, ok := k.texts[hash]; ok && was != text {
		k.doubt.Store(true)
	}
	k.texts[hash] = text
	return hash
}

// add sets the keys of events of a block, which are named from first on.
func (k *keyTables) add(b tile.Block, prop schema.PropID, first uint32, events []sequence.Event) {
	var c column.Chunk
	if len(events) == 0 || !b.PropInto(prop, &c) || c.Enc() == column.AllNull {
		return
	}
	valid := c.Valid()
	var table []uint64
	text := c.Type().Kind == schema.KindText
	if text && c.Dict() != nil && c.Enc() != column.Plain {
		table = k.of(c.Dict())
	} else if text {
		k.doubt.Store(true)
	}
	for n := range events {
		e := &events[n]
		i := int(e.Ref - first)
		if i >= c.Len() || valid != nil && valid[i>>6]>>(i&63)&1 == 0 {
			continue
		}
		e.Fits |= sequence.HasKey
		switch {
		case table != nil:
			e.Key = table[c.Code(i)]
		case text:
			e.Key = scalar.HashKey(c.Text(i))
		default:
			e.Key = uint64(c.Int(i))
		}
	}
}
