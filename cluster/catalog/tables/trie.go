package tables

import (
	"slices"
	"strings"
)

// The overlay is a persistent trie over the xxh3_64 hashes of the keys, four bits a level from the top, whose leaves hold up to leafRows
// rows as one text. Changing a row copies one leaf and the way to it: about a kilobyte, however many rows there are.

const (
	fanBits  = 4
	leafRows = 32
)

// node is a leaf, or inner if kids is not nil. A nil node is empty.
type node struct {
	leaf leaf
	kids *kids
}

type kids struct {
	owner *Edit // that made them, until it is done: it changes them in place
	at    [1 << fanBits]*node
}

// leaf is rows in the order of their hashes, then keys.
type leaf struct {
	hashes []uint64
	ends   []uint32 // of the rows in data
	data   string
}

// get returns the row with a key, or an empty one.
func (n *node) get(key string) row {
	hash := Hash(key)
	l := n.leafOf(hash)
	if l == nil {
		return ""
	}
	i, ok := l.find(hash, key)
	if !ok {
		return ""
	}
	return l.row(i)
}

// getByHash returns a row whose key has a hash.
func (n *node) getByHash(hash uint64) row {
	l := n.leafOf(hash)
	if l == nil {
		return ""
	}
	i, ok := slices.BinarySearch(l.hashes, hash)
	if !ok {
		return ""
	}
	return l.row(i)
}

func (n *node) leafOf(hash uint64) *leaf {
	at := n
	for shift := 64 - fanBits; at != nil; shift -= fanBits {
		if at.kids == nil {
			return &at.leaf
		}
		at = at.kids.at[hash>>shift&(1<<fanBits-1)]
	}
	return nil
}

// all yields every row, by hash.
func (n *node) all(yield func(row) bool) { n.each(yield) }

func (n *node) each(f func(row) bool) bool {
	if n == nil {
		return true
	}
	if n.kids != nil {
		for _, k := range n.kids.at {
			if !k.each(f) {
				return false
			}
		}
		return true
	}
	for i := range n.leaf.hashes {
		if !f(n.leaf.row(i)) {
			return false
		}
	}
	return true
}

// find returns the place of a key, or where it would stand.
func (l *leaf) find(hash uint64, key string) (int, bool) {
	i, _ := slices.BinarySearch(l.hashes, hash)
	for ; i < len(l.hashes) && l.hashes[i] == hash; i++ {
		if c := strings.Compare(l.row(i).key(), key); c >= 0 {
			return i, c == 0
		}
	}
	return i, false
}

func (l *leaf) start(i int) uint32 {
	if i == 0 {
		return 0
	}
	return l.ends[i-1]
}

func (l *leaf) row(i int) row { return row(l.data[l.start(i):l.ends[i]]) }

func (e *Edit) putIn(n *node, shift int, hash uint64, r row) (*node, bool) {
	if n == nil {
		return &node{leaf: leaf{[]uint64{hash}, []uint32{uint32(len(r))}, string(r)}}, true
	}
	if n.kids == nil {
		l, fresh := n.leaf.with(hash, r)
		if len(l.hashes) > leafRows && shift >= 0 {
			return e.split(&l, shift), fresh
		}
		return &node{leaf: l}, fresh
	}
	k := e.own(n.kids)
	at := &k.at[hash>>shift&(1<<fanBits-1)]
	kid, fresh := e.putIn(*at, shift-fanBits, hash, r)
	*at = kid
	return k.node(n), fresh
}

// node returns the node of kids that may be those of one that is there.
func (k *kids) node(old *node) *node {
	if old.kids == k {
		return old
	}
	return &node{kids: k}
}

// own returns kids that the edit may change.
func (e *Edit) own(k *kids) *kids {
	if k.owner == e {
		return k
	}
	c := *k
	c.owner = e
	return &c
}

// split makes an inner node of a leaf that is full.
func (e *Edit) split(l *leaf, shift int) *node {
	k := &kids{owner: e}
	for from := 0; from < len(l.hashes); {
		to, slot := from, l.hashes[from]>>shift&(1<<fanBits-1)
		for to < len(l.hashes) && l.hashes[to]>>shift&(1<<fanBits-1) == slot {
			to++
		}
		part := l.part(from, to)
		kid := &node{leaf: part}
		if len(part.hashes) > leafRows && shift >= fanBits {
			kid = e.split(&part, shift-fanBits)
		}
		k.at[slot] = kid
		from = to
	}
	return &node{kids: k}
}

// part returns some neighbouring rows of a leaf.
func (l *leaf) part(from, to int) leaf {
	start := l.start(from)
	out := leaf{hashes: slices.Clone(l.hashes[from:to]), ends: make([]uint32, to-from), data: strings.Clone(l.data[start:l.ends[to-1]])}
	for i := range out.ends {
		out.ends[i] = l.ends[from+i] - start
	}
	return out
}

// with returns the leaf with a row.
func (l *leaf) with(hash uint64, r row) (leaf, bool) {
	i, found := l.find(hash, r.key())
	to := i
	if found {
		to++
	}
	return l.replace(i, to, hash, r), !found
}

// replace returns the leaf with a row, none if it is empty, in the place of those from i to before to.
func (l *leaf) replace(i, to int, hash uint64, r row) leaf {
	add := min(len(r), 1)
	start, end := l.start(i), uint32(len(l.data))
	if to < len(l.ends) {
		end = l.start(to)
	}
	n := len(l.hashes) - (to - i) + add
	out := leaf{hashes: make([]uint64, 0, n), ends: make([]uint32, 0, n), data: l.data[:start] + string(r) + l.data[end:]}
	out.hashes, out.ends = append(out.hashes, l.hashes[:i]...), append(out.ends, l.ends[:i]...)
	if add > 0 {
		out.hashes, out.ends = append(out.hashes, hash), append(out.ends, start+uint32(len(r)))
	}
	out.hashes = append(out.hashes, l.hashes[to:]...)
	for _, e := range l.ends[to:] {
		out.ends = append(out.ends, e-end+start+uint32(len(r)))
	}
	return out
}

func (e *Edit) removeIn(n *node, shift int, hash uint64, key string) (*node, bool) {
	if n == nil {
		return nil, false
	}
	if n.kids == nil {
		i, found := n.leaf.find(hash, key)
		switch {
		case !found:
			return n, false
		case len(n.leaf.hashes) == 1:
			return nil, true
		}
		return &node{leaf: n.leaf.replace(i, i+1, 0, "")}, true
	}
	slot := hash >> shift & (1<<fanBits - 1)
	kid, found := e.removeIn(n.kids.at[slot], shift-fanBits, hash, key)
	if !found {
		return n, false
	}
	k := e.own(n.kids)
	k.at[slot] = kid
	return k.joined(n), true
}

// joined returns the node of kids after one of them lost a row: a leaf again once all fit into half of one, so that
// a table that was emptied holds nothing and the same rows, however they came, take about the same memory.
func (k *kids) joined(old *node) *node {
	total := 0
	for _, n := range k.at {
		if n == nil {
			continue
		}
		total += len(n.leaf.hashes)
		if n.kids != nil || total > leafRows/2 {
			return k.node(old)
		}
	}
	if total == 0 {
		return nil
	}
	var all leaf
	var data strings.Builder
	for _, n := range k.at {
		if n == nil {
			continue
		}
		for _, end := range n.leaf.ends {
			all.ends = append(all.ends, uint32(data.Len())+end)
		}
		all.hashes = append(all.hashes, n.leaf.hashes...)
		data.WriteString(n.leaf.data)
	}
	all.data = data.String()
	return &node{leaf: all}
}
