package schema

import (
	"cmp"
	"encoding/binary"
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
