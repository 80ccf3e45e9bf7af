package api

import "container/list"

// lruCache is a cache with a limit of entries and a limit of bytes, which several owners share fairly. Beyond a limit, the owner with the
// largest share loses its least recently used entry. It is not safe for concurrent use.
type lruCache[K comparable, T any] struct {
	maxEntries, maxBytes int

	bytes  int
	byKey  map[K]*lruEntry[K, T]
	used   list.List // of *lruEntry[K, T], the most recently used first
	shares map[quotaOwner]*lruShare
}

// lruShare is the part of an lruCache that one owner has.
type lruShare struct {
	owner quotaOwner
	bytes int
	used  list.List // the owner's entries, in the order of lruCache.used
}

type lruEntry[K comparable, T any] struct {
	key    K
	weight int
	value  T

	share          *lruShare
	inAll, inShare *list.Element // its places in lruCache.used and in lruShare.used
}

// get returns the value of a key, and marks it as used.
func (r *lruCache[K, T]) get(key K) (value T, ok bool) {
	e, ok := r.byKey[key]
	if !ok {
		return value, false
	}
	r.used.MoveToFront(e.inAll)
	e.share.used.MoveToFront(e.inShare)
	return e.value, true
}

// put is putFor for a cache without owners.
func (r *lruCache[K, T]) put(key K, value T, weight int) { r.putFor(quotaOwner{}, key, value, weight) }

// putFor adds a value under a key that is not in the cache. It says whether the value has stayed: an owner cannot evict the entries of
// others who have less.
func (r *lruCache[K, T]) putFor(owner quotaOwner, key K, value T, weight int) bool {
	if r.byKey == nil {
		r.byKey = map[K]*lruEntry[K, T]{}
		r.shares = map[quotaOwner]*lruShare{}
	}
	if r.shares[owner] == nil {
		r.shares[owner] = &lruShare{owner: owner}
	}
	e := &lruEntry[K, T]{key: key, weight: weight, value: value, share: r.shares[owner]}
	// Insert first and evict afterwards, so that the new entry counts towards its owner's share.
	e.inAll = r.used.PushFront(e)
	e.inShare = e.share.used.PushFront(e)
	r.byKey[key] = e
	r.bytes += weight
	e.share.bytes += weight
	for r.bytes > r.maxBytes {
		r.evictOne(e.share, func(p *lruShare) int { return p.bytes })
	}
	for r.used.Len() > r.maxEntries {
		r.evictOne(e.share, func(p *lruShare) int { return p.used.Len() })
	}
	return r.byKey[key] != nil
}

// evictOne drops the least recently used entry of the largest share. In a tie, the share that has just grown is spared.
func (r *lruCache[K, T]) evictOne(grown *lruShare, size func(*lruShare) int) {
	largest := grown
	for _, p := range r.shares {
		if size(p) >= size(largest) && p != grown {
			largest = p
		}
	}
	r.drop(largest.used.Back().Value.(*lruEntry[K, T]).key)
}

// drop removes a key, and says whether it was there.
func (r *lruCache[K, T]) drop(key K) bool {
	e, ok := r.byKey[key]
	if !ok {
		return false
	}
	delete(r.byKey, key)
	r.used.Remove(e.inAll)
	e.share.used.Remove(e.inShare)
	r.bytes -= e.weight
	e.share.bytes -= e.weight
	if e.share.used.Len() == 0 {
		delete(r.shares, e.share.owner)
	}
	return true
}

// all returns the values, the most recently used first.
func (r *lruCache[K, T]) all() []T {
	out := make([]T, 0, r.used.Len())
	for e := r.used.Front(); e != nil; e = e.Next() {
		out = append(out, e.Value.(*lruEntry[K, T]).value)
	}
	return out
}
