package parse

import (
	"hash/maphash"
	"slices"
	"strings"
	"sync"

	"github.com/musterdb/muster/query/lex"
)

// Limits of the shape cache.
const (
	maxCacheBytes      = 16 << 20
	maxEntryBytes      = 1 << 20
	maxCachedTextBytes = 64 << 10
	maxCachedRunBytes  = 4 << 10 // a longer run of values is read faster than it is copied
	maxSeenOnce        = 1 << 15
	entryOverheadBytes = 200 // the map's slot, the entry and the template's header
)

// shapeCache keeps a tree for each recent shape of a query or a condition (see cache_key.go). Copying a tree takes a fraction of the
// time that participle needs, so queries that differ only in their constants, and stored segments, are parsed just twice.
//
// Callers cannot tell a hit from a miss: each gets a tree of its own, and every error comes from the parser.
type shapeCache struct {
	mu      sync.RWMutex
	entries map[string]cacheEntry
	bytes   int
	// seenOnce has the hashes of keys that missed. A key is stored at its second miss, so that shapes which never return evict nothing.
	seenOnce map[uint64]struct{}
	seed     maphash.Seed
}

// cacheEntry has either a template, or the slots whose values must be appended to the key to find one. A slot is pinned like that if the
// parser has translated it, such as the numbers of BETWEEN 2 AND 5 TIMES.
type cacheEntry struct {
	template *template
	pinned   []int
	bytes    int
}

var shapes = newShapeCache()

func newShapeCache() *shapeCache {
	return &shapeCache{entries: map[string]cacheEntry{}, seenOnce: map[uint64]struct{}{}, seed: maphash.MakeSeed()}
}

// isQuery tells the statements that are cached. The others rarely repeat, and may hold secrets.
func (s scannedText) isQuery() bool {
	switch strings.ToUpper(s.spelling(0)) {
	case "COUNT", "SELECT", "WITH", "FUNNEL", "AFFINITY", "OVERLAP":
		return true
	}
	return false
}

func isLongRun(t lex.Token) bool { return t.Kind == valueRun && t.End-t.Start > maxCachedRunBytes }

// cached returns the tree of a text from the cache, or else from parse.
func cached[T any](c *shapeCache, s scannedText, start startRule, parse func() (T, error)) (T, error) {
	if len(s.text) > maxCachedTextBytes || slices.ContainsFunc(s.tokens, isLongRun) {
		return parse()
	}
	shape, slots := s.shape(start)
	known, key := c.find(s, shape)
	if known != nil {
		if tree, ok := known.instantiate(s); ok {
			return tree.(T), nil
		}
	}
	tree, err := parse()
	if err == nil && c.admits(key) {
		c.add(s, shape, slots, tree)
	}
	return tree, err
}

// find returns the template for a text or nil, and the last key that it tried.
func (c *shapeCache) find(s scannedText, shape []byte) (_ *template, key []byte) {
	c.mu.RLock()
	defer c.mu.RUnlock()
	entry := c.entries[string(shape)]
	if entry.pinned == nil {
		return entry.template, shape
	}
	key = s.appendPinned(shape, entry.pinned)
	return c.entries[string(key)].template, key
}

// admits notes a miss, and tells whether the key has missed before.
func (c *shapeCache) admits(key []byte) bool {
	hash := maphash.Bytes(c.seed, key)
	c.mu.Lock()
	defer c.mu.Unlock()
	_, seen := c.seenOnce[hash]
	if len(c.seenOnce) >= maxSeenOnce {
		clear(c.seenOnce)
	}
	c.seenOnce[hash] = struct{}{}
	return seen
}

func (c *shapeCache) add(s scannedText, shape []byte, slots []int, tree any) {
	t, pinned := newTemplate(s, slots, tree)
	if t == nil || t.bytes > maxEntryBytes {
		return
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if pinned != nil {
		c.put(string(shape), cacheEntry{pinned: pinned, bytes: sizeOf(pinned)})
	}
	c.put(string(s.appendPinned(shape, pinned)), cacheEntry{template: t, bytes: t.bytes})
}

// put evicts at random. Then a hit writes nothing, and a pass over more segments than fit still finds some of them.
func (c *shapeCache) put(key string, entry cacheEntry) {
	entry.bytes += len(key) + entryOverheadBytes
	c.remove(key)
	for victim := range c.entries {
		if c.bytes+entry.bytes <= maxCacheBytes {
			break
		}
		c.remove(victim)
	}
	c.entries[key] = entry
	c.bytes += entry.bytes
}

func (c *shapeCache) remove(key string) {
	c.bytes -= c.entries[key].bytes
	delete(c.entries, key)
}
