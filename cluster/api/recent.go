package api

import "container/list"

// recent keeps what was used last, up to a number of things and to a number of bytes as weight counts them. Beyond them the
// holder that has most loses what it has not used for the longest time. It is not safe for concurrent use.
type recent[K comparable, T any] struct {
	most, mostBytes int

	bytes int
	byKey map[K]*kept[K, T]
	used  list.List // of *kept[K, T], the one that was used last in front
	parts map[holder]*heldPart
}

// heldPart is what one holder has of a recent.
type heldPart struct {
	holder holder
	bytes  int
	used   list.List // as recent.used
}

type kept[K comparable, T any] struct {
	key    K
	weight int
	value  T

	part          *heldPart
	inAll, inPart *list.Element
}

// get returns what is kept under a key, which is a use of it.
func (r *recent[K, T]) get(key K) (value T, ok bool) {
	e, ok := r.byKey[key]
	if !ok {
		return value, false
	}
	r.used.MoveToFront(e.inAll)
	e.part.used.MoveToFront(e.inPart)
	return e.value, true
}

// put is putFor of what belongs to nobody.
func (r *recent[K, T]) put(key K, value T, weight int) { r.putFor(holder{}, key, value, weight) }

// putFor keeps a value under a key that is not among those kept. It says whether there was room: a holder does not push out
// others that have less than it would have.
func (r *recent[K, T]) putFor(h holder, key K, value T, weight int) bool {
	if r.byKey == nil {
		r.byKey = map[K]*kept[K, T]{}
		r.parts = map[holder]*heldPart{}
	}
	if r.parts[h] == nil {
		r.parts[h] = &heldPart{holder: h}
	}
	e := &kept[K, T]{key: key, weight: weight, value: value, part: r.parts[h]}
	e.inAll, e.inPart, r.byKey[key] = r.used.PushFront(e), e.part.used.PushFront(e), e
	r.bytes += weight
	e.part.bytes += weight
	for r.bytes > r.mostBytes {
		r.shrink(e.part, func(p *heldPart) int { return p.bytes })
	}
	for r.used.Len() > r.most {
		r.shrink(e.part, func(p *heldPart) int { return p.used.Len() })
	}
	return r.byKey[key] != nil
}

// shrink forgets one thing of the part that is largest by some size. Among equals the one that has just grown is spared.
func (r *recent[K, T]) shrink(grown *heldPart, size func(*heldPart) int) {
	largest := grown
	for _, p := range r.parts {
		if size(p) >= size(largest) && p != grown {
			largest = p
		}
	}
	r.drop(largest.used.Back().Value.(*kept[K, T]).key)
}

// drop forgets a key and says whether it was there.
func (r *recent[K, T]) drop(key K) bool {
	e, ok := r.byKey[key]
	if !ok {
		return false
	}
	delete(r.byKey, key)
	r.used.Remove(e.inAll)
	e.part.used.Remove(e.inPart)
	r.bytes -= e.weight
	e.part.bytes -= e.weight
	if e.part.used.Len() == 0 {
		delete(r.parts, e.part.holder)
	}
	return true
}

// all returns what is kept, the one that was used last in front.
func (r *recent[K, T]) all() []T {
	out := make([]T, 0, r.used.Len())
	for e := r.used.Front(); e != nil; e = e.Next() {
		out = append(out, e.Value.(*kept[K, T]).value)
	}
	return out
}
