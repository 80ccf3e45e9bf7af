package schema

import (
	"hash/maphash"
	"maps"
	"reflect"
	"slices"
	"sync"
	"unsafe"
	"weak"
)

// The catalog, the live segments and each shard of a base read its schema from their own logs and images, and may be at different
// versions. So they cannot hand each other a pointer. They find equal lists by their content instead, which also lets the tenants of a
// platform share the definitions that they have in common.

// Interned returns an equal schema whose lists of attributes, event types and properties are shared with all other interned schemas
// that have the same. It is for a schema that will be kept for long. The result must not be edited: Clone it first.
func (s *Schema) Interned() *Schema { return s.InternedAfter(&Schema{}) }

// InternedAfter is Interned for the successor of an interned schema. It looks up only the lists of properties that have changed.
func (s *Schema) InternedAfter(previous *Schema) *Schema {
	events := slices.Clone(s.Events)
	for i := range events {
		if i < len(previous.Events) && len(events[i].Props) > 0 && slices.Equal(previous.Events[i].Props, events[i].Props) {
			events[i].Props = slices.Clip(previous.Events[i].Props)
		} else {
			events[i].Props = propertyLists.intern(events[i].Props)
		}
	}
	interned := *s
	interned.Attrs = attributeLists.intern(s.Attrs)
	interned.Events = eventLists.intern(events)
	return &interned
}

// IsCopyOf says whether a segment has the very bytes of another, as after Clone. Equal segments that were made apart have not.
func (s *Segment) IsCopyOf(other *Segment) bool {
	type bytes = [unsafe.Sizeof(Segment{})]byte
	return *(*bytes)(unsafe.Pointer(s)) == *(*bytes)(unsafe.Pointer(other))
}

var (
	listSeed       = maphash.MakeSeed()
	attributeLists = listPool[Attribute]{hash: maphash.WriteComparable[Attribute], equal: slices.Equal[[]Attribute]}
	propertyLists  = listPool[Property]{hash: maphash.WriteComparable[Property], equal: slices.Equal[[]Property]}
	eventLists     = listPool[EventType]{hash: hashEvent, equal: func(a, b []EventType) bool { return reflect.DeepEqual(a, b) }}
)

// hashEvent takes a type whose properties are interned. It has the fields in which types usually differ.
func hashEvent(h *maphash.Hash, e EventType) {
	maphash.WriteComparable(h, e.Name)
	maphash.WriteComparable(h, unsafe.SliceData(e.Props))
	maphash.WriteComparable(h, e.Keep)
	maphash.WriteComparable(h, e.Repeats)
	maphash.WriteComparable(h, e.Feed)
	maphash.WriteComparable(h, e.TimeForm)
	maphash.WriteComparable(h, e.DisplayName)
	maphash.WriteComparable(h, e.Meaning)
	maphash.WriteComparable(h, e.History)
}

// listPool knows one list for each hash and length, for as long as somebody holds that list.
type listPool[T any] struct {
	hash  func(*maphash.Hash, T)
	equal func(a, b []T) bool

	mu    sync.Mutex
	lists map[listKey]weak.Pointer[T] // to their first elements
	swept int                         // how many entries were left when those that nobody holds were last removed
}

type listKey struct {
	hash   uint64
	length int
}

// intern returns an equal list without spare capacity. It never keeps the caller's, which the caller may go on to edit.
func (p *listPool[T]) intern(list []T) []T {
	if len(list) == 0 {
		return slices.Clip(list)
	}
	var h maphash.Hash
	h.SetSeed(listSeed)
	for _, element := range list {
		p.hash(&h, element)
	}
	key := listKey{h.Sum64(), len(list)}

	p.mu.Lock()
	defer p.mu.Unlock()
	if first := p.lists[key].Value(); first != nil {
		if known := unsafe.Slice(first, key.length); p.equal(known, list) {
			return known
		}
	}
	if p.lists == nil {
		p.lists = map[listKey]weak.Pointer[T]{}
	}
	if len(p.lists) > 2*p.swept {
		maps.DeleteFunc(p.lists, func(_ listKey, first weak.Pointer[T]) bool { return first.Value() == nil })
		p.swept = len(p.lists)
	}
	list = slices.Clip(slices.Clone(list))
	p.lists[key] = weak.Make(&list[0])
	return list
}
