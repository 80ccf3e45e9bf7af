package schema

import (
	"cmp"
	"encoding/binary"
	"iter"
)

// Lineage has the earlier ids of a base. A restore into a running cluster gives a base a new id, but hashes of the old one live on.
type Lineage struct {
	// Origin is the id with which the base was created, perhaps in another cluster.
	Origin BaseID `json:",omitempty"`
	// Ledger is the LedgerID of the base of this cluster whose place it has taken, and SystemLedger that of its system base. They are 0
	// in a copy.
	Ledger       BaseID `json:",omitempty"`
	SystemLedger BaseID `json:",omitempty"`
}

// OriginID returns the id that goes into hashes which must outlast a restore. Several bases may have the same.
func (s *Schema) OriginID() BaseID { return cmp.Or(s.Options.Lineage.Origin, s.Base) }

// LedgerID returns the id under which the base's erasures are recorded, so that they reach the backups of its predecessors too.
func (s *Schema) LedgerID() BaseID { return cmp.Or(s.Options.Lineage.Ledger, s.Base) }

// Scoped makes a hash of the OriginID differ from that of every other base with the same origin. It is its own inverse, so a restore can
// convert a stored hash without knowing what it is of.
func (s *Schema) Scoped(hash [16]byte) [16]byte {
	if s.Options.Lineage.Origin != 0 {
		last := hash[12:]
		binary.LittleEndian.PutUint32(last, binary.LittleEndian.Uint32(last)^uint32(s.Base))
	}
	return hash
}

// Original is a tenant of whose backup a base is a copy, perhaps through other copies. The copy may give the same ids to other people, so
// the contacts that came from the backup are marked. Shards store the marks as the members of a static segment.
type Original struct {
	Tenant string
	Taken  int64 // when the backup was made, ms
	// Names are those that the tenant had in the backup, and when it was copied. They are nil if the backup is another database's.
	Names []string `json:",omitempty"`
	// Known is the sequence number in the log of protections up to which the copy has the tenant's choices. It is 0 without Names.
	Known int64 `json:",omitempty"`
	// Segment and Attr are taken from the counters of the copy's schema, as those of a static segment are.
	Segment SegmentID
	Attr    AttrID
}

// AddOriginal takes the ids for the marks of a copy, and returns their attribute.
func (s *Schema) AddOriginal(added Original) AttrID {
	added.Segment, added.Attr = max(s.NextSegment, 1), s.NextAttr
	s.NextSegment = added.Segment + 1
	s.NextAttr++
	s.Originals = append(s.Originals[:len(s.Originals):len(s.Originals)], added)
	return added.Attr
}

// MemberSets yields the sets of contacts that shards store under a hidden attribute: static segments, and the marks of Originals.
func (s *Schema) MemberSets() iter.Seq2[SegmentID, AttrID] {
	return func(yield func(SegmentID, AttrID) bool) {
		for i := range s.Segments {
			if g := &s.Segments[i]; g.Static() && !yield(g.ID, g.Attr) {
				return
			}
		}
		for _, o := range s.Originals {
			if !yield(o.Segment, o.Attr) {
				return
			}
		}
	}
}
