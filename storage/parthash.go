package storage

import (
	"slices"

	"github.com/musterdb/muster/storage/column"
	"github.com/musterdb/muster/storage/internal/splitmix"
	"github.com/musterdb/muster/storage/schema"
	"github.com/musterdb/muster/storage/section"
)

// rehashEvery is after how many sums an unchanged part is read again, so that a fault of the memory is still found.
const rehashEvery = 16

// PartHashes hashes the states of one shard, and keeps each part's hash for the next state. The zero value is ready.
type PartHashes struct {
	known map[section.Version]uint64
	round uint64
	// Read is the number of parts that the last Sum had to read, of All.
	Read, All int
}

// Sum covers what StateHash covers, and depends as little on the layout, but has another value. It adds a hash for each contact,
// value and event, so it can be taken part by part. Replicas compare it, so it can change only with a version of the cluster.
func (p *PartHashes) Sum(v *View) uint64 {
	h := partHasher{View: v, before: p.known, PartHashes: PartHashes{known: map[section.Version]uint64{}, round: p.round + 1}}
	// The events of a deleted contact stop counting before their blocks change.
	unswept := make([]uint64, v.Chunks())
	for _, row := range slices.Concat(v.dead, v.sweep.rows) {
		unswept[row>>16] += splitmix.Mix(uint64(row))
	}
	for c := range v.Chunks() {
		h.chunk = c
		h.contacts = h.contacts[:0]
		h.addContacts()
		h.addAttributes()
		h.addMembers()
		for _, g := range v.Events.BlockGroups(c) {
			h.add(g.Version().With(unswept[c]), func() uint64 { return g.Hash(h.contacts) })
		}
	}
	*p = h.PartHashes
	return h.sum
}

type partHasher struct {
	*View
	PartHashes
	before map[section.Version]uint64
	sum    uint64

	chunk    int
	contacts []uint64 // by row of the chunk: the hash of its id, or 0. It is empty until a part is read
	values   column.ValueHasher
}

// add adds a part's hash, which may depend on the ids of its rows: a row gets another id only after it has left all parts.
func (h *partHasher) add(version section.Version, read func() uint64) {
	version = h.identity.With(uint64(version))
	hash, isKnown := h.before[version]
	if !isKnown || (uint64(version)+h.round)%rehashEvery == 0 {
		h.hashContacts()
		hash = read()
		h.Read++
	}
	h.All++
	h.known[version] = hash
	h.sum += hash
}

func (h *partHasher) hashContacts() {
	ids := h.ids[h.chunk]
	for i := len(h.contacts); i < h.ChunkLen(h.chunk); i++ {
		hash := uint64(0)
		if !ids.values.Null(i) {
			hash = splitmix.Mix(ids.hash(i)) | 1
		}
		h.contacts = append(h.contacts, hash)
	}
}

func (h *partHasher) addContacts() {
	h.add(h.versionOfIDs(h.chunk), func() (sum uint64) {
		for _, hash := range h.contacts {
			sum += hash
		}
		return sum
	})
}

func (h *partHasher) hashCell(attr schema.AttrID, row int, value uint64) uint64 {
	return splitmix.Mix(splitmix.Mix(h.contacts[row]+uint64(attr)) ^ value)
}

func (h *partHasher) addAttributes() {
	for k := range h.cols {
		col := &h.cols[k]
		if col.id&hiddenColumn != 0 || h.chunk >= len(col.chunks) {
			continue
		}
		h.add(col.versionOfChunk(h.chunk), func() (sum uint64) {
			cells := col.chunks[h.chunk]
			for row, place := range cells.Each() {
				sum += h.hashCell(col.id, row, h.values.Hash(cells.Values(), place))
			}
			return sum
		})
	}
}

func (h *partHasher) addMembers() {
	for k := range h.rosters {
		r := &h.rosters[k]
		if h.chunk >= len(r.parts) || r.parts[h.chunk].Len() == 0 {
			continue
		}
		h.add(r.versionOfChunk(h.chunk), func() (sum uint64) {
			r.parts[h.chunk].Each(func(row int, added int64) { sum += h.hashCell(r.id, row, uint64(added)) })
			return sum
		})
	}
}
