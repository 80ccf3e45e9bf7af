package tables

import (
	"cmp"
	"encoding/binary"
	"slices"
	"strings"
)

// The overlay is a persistent trie over the xxh3_64 hashes of the keys, four bits a level from the top. A change sorts its keys and is
// merged into the trie in one walk, which copies each leaf that it alters, and the way to it, once. For a single row that is about two
// kilobytes, however many rows there are.

const (
	fanBits  = 4
	leafRows = 32
	topShift = 64 - fanBits
)

// node is a leaf, or inner if kids is not nil. The zero value is empty.
type node struct {
	leaf leaf
	kids *kids
}

type kids [1 << fanBits]node

func slotOf(hash uint64, shift int) int { return int(hash >> shift & (1<<fanBits - 1)) }

// leaf is up to leafRows rows in the order of their hashes, then keys; more only if their hashes are equal. It begins with an entry for
// each row: the hash (u64) and where the row begins (u32). As one text, it costs a single allocation that the collector need not scan.
type leaf string

const leafEntryBytes = 12

type hashedRow struct {
	hash uint64
	row  row
}

func newLeaf(rows []hashedRow) leaf {
	size := len(rows) * leafEntryBytes
	start := size
	for _, r := range rows {
		size += len(r.row)
	}
	var b strings.Builder
	b.Grow(size)
	var entry [leafEntryBytes]byte
	for _, r := range rows {
		binary.LittleEndian.PutUint64(entry[:], r.hash)
		binary.LittleEndian.PutUint32(entry[8:], uint32(start))
		b.Write(entry[:])
		start += len(r.row)
	}
	for _, r := range rows {
		b.WriteString(string(r.row))
	}
	return leaf(b.String())
}

func (l leaf) len() int {
	if l == "" {
		return 0
	}
	return l.start(0) / leafEntryBytes
}

func (l leaf) hash(i int) uint64 {
	return binary.LittleEndian.Uint64([]byte(l[i*leafEntryBytes:][:8]))
}

func (l leaf) start(i int) int {
	return int(binary.LittleEndian.Uint32([]byte(l[i*leafEntryBytes+8:][:4])))
}

func (l leaf) row(i int) row {
	if i+1 == l.len() {
		return row(l[l.start(i):])
	}
	return row(l[l.start(i):l.start(i+1)])
}

// appendRows appends those from one place up to another.
func (l leaf) appendRows(dst []hashedRow, from, to int) []hashedRow {
	for i := from; i < to; i++ {
		dst = append(dst, hashedRow{l.hash(i), l.row(i)})
	}
	return dst
}

// find returns the place of a key, or where it would stand.
func (l leaf) find(hash uint64, key string) (int, bool) {
	rows := l.len()
	for i := range rows {
		switch own := l.hash(i); {
		case own > hash:
			return i, false
		case own == hash && l.row(i).key() >= key:
			return i, l.row(i).key() == key
		}
	}
	return rows, false
}

// get returns the row with a key, or an empty one.
func (n node) get(key string) row {
	hash := Hash(key)
	l := n.leafOf(hash)
	i, found := l.find(hash, key)
	if !found {
		return ""
	}
	return l.row(i)
}

// getByHash returns a row whose key has a hash.
func (n node) getByHash(hash uint64) row {
	l := n.leafOf(hash)
	i, _ := l.find(hash, "")
	if i == l.len() || l.hash(i) != hash {
		return ""
	}
	return l.row(i)
}

func (n node) leafOf(hash uint64) leaf {
	for shift := topShift; n.kids != nil; shift -= fanBits {
		n = n.kids[slotOf(hash, shift)]
	}
	return n.leaf
}

// all yields every row, by hash.
func (n node) all(yield func(row) bool) { n.each(yield) }

func (n node) each(f func(row) bool) bool {
	if n.kids != nil {
		for i := range n.kids {
			if !n.kids[i].each(f) {
				return false
			}
		}
	}
	for i := range n.leaf.len() {
		if !f(n.leaf.row(i)) {
			return false
		}
	}
	return true
}

// newNode returns the trie of some sorted rows.
func newNode(rows []hashedRow, shift int) node {
	if len(rows) <= leafRows || shift < 0 {
		return node{leaf: newLeaf(rows)}
	}
	k := new(kids)
	for len(rows) > 0 {
		slot, run := slotOf(rows[0].hash, shift), 1
		for run < len(rows) && slotOf(rows[run].hash, shift) == slot {
			run++
		}
		k[slot] = newNode(rows[:run], shift-fanBits)
		rows = rows[run:]
	}
	return node{kids: k}
}

// target is a key whose row a change may replace.
type target struct {
	hash  uint64
	key   string
	place int // in the change
}

func compareTargets(a, b target) int {
	if a.hash != b.hash {
		return cmp.Compare(a.hash, b.hash)
	}
	return cmp.Or(strings.Compare(a.key, b.key), a.place-b.place)
}

// merged returns the trie in which each target has the row that next makes of its present one. An empty row is none. The targets of one
// key take turns in the order of their places. It sorts the targets.
func (n node) merged(targets []target, next func(t *target, was row) row) node {
	if len(targets) == 0 {
		return n
	}
	slices.SortFunc(targets, compareTargets)
	m := merger{next: next}
	n, _ = m.into(n, topShift, targets)
	return n
}

type merger struct {
	next    func(t *target, was row) row
	rows    []hashedRow // of the leaf that is being made
	removed int
}

// into returns n itself unless a row has changed, so that states keep sharing it.
func (m *merger) into(n node, shift int, targets []target) (_ node, isChanged bool) {
	if n.kids == nil {
		return m.intoLeaf(n.leaf, shift, targets)
	}
	removedBefore := m.removed
	for len(targets) > 0 {
		slot, run := slotOf(targets[0].hash, shift), 1
		for run < len(targets) && slotOf(targets[run].hash, shift) == slot {
			run++
		}
		kid, isKidChanged := m.into(n.kids[slot], shift-fanBits, targets[:run])
		targets = targets[run:]
		if !isKidChanged {
			continue
		}
		if !isChanged {
			n.kids = new(*n.kids)
			isChanged = true
		}
		n.kids[slot] = kid
	}
	if m.removed > removedBefore {
		n = m.joined(n)
	}
	return n, isChanged
}

func (m *merger) intoLeaf(l leaf, shift int, targets []target) (_ node, isChanged bool) {
	m.rows = m.rows[:0]
	passed := 0
	for len(targets) > 0 {
		hash, key := targets[0].hash, targets[0].key
		at, found := l.find(hash, key)
		m.rows = l.appendRows(m.rows, passed, at)
		passed = at
		var was row
		if found {
			was = l.row(at)
			passed++
		}
		is := was
		for ; len(targets) > 0 && targets[0].hash == hash && targets[0].key == key; targets = targets[1:] {
			is = m.next(&targets[0], is)
		}
		isChanged = isChanged || is != was
		if is != "" {
			m.rows = append(m.rows, hashedRow{hash, is})
		} else if found {
			m.removed++
		}
	}
	if !isChanged {
		return node{leaf: l}, false
	}
	m.rows = l.appendRows(m.rows, passed, l.len())
	return newNode(m.rows, shift), true
}

// joined makes an inner node a leaf again once all its rows fit into half of one. So a table that was emptied holds nothing, and the
// same rows take about the same memory, however they came.
func (m *merger) joined(n node) node {
	m.rows = m.rows[:0]
	for _, kid := range n.kids {
		if kid.kids != nil || len(m.rows)+kid.leaf.len() > leafRows/2 {
			return n
		}
		m.rows = kid.leaf.appendRows(m.rows, 0, kid.leaf.len())
	}
	return node{leaf: newLeaf(m.rows)}
}
