package backup

import (
	"crypto/rand"
	"encoding/binary"
)

// EntryKind says what an entry of the ledger records. It stands in the three highest bits of the entry's base, so programs that know
// only ErasedContact take the others for erasures in a base that is not there.
type EntryKind uint8

// The kinds. All but the first have their time in ms in 6 of their 8 last bytes.
const (
	ErasedContact EntryKind = iota
	Tombstone               // the hash is the key of an erased contact's tombstone, masked by the salt, and then HeldSince
	Suppressed              // the hash is that of a value which the base refuses from then on
	Unsuppressed            // and no longer
	ErasedEarlier           // as ErasedContact, but only in the backups up to its time: later, somebody else had the id
	ErasedBase              // the whole base; its time is when the base was created
)

const (
	kindShift = 30 // of the two low bits of a kind
	baseBits  = 29 // the third bit of a kind stands directly above these
	timeBits  = 48
)

// NewEntry returns an entry of a kind that has a time.
func NewEntry(kind EntryKind, base uint32, hash [16]byte, ms int64) (e Erasure) {
	binary.LittleEndian.PutUint32(e[:], base|uint32(kind)<<kindShift|uint32(kind>>2)<<baseBits)
	copy(e[4:], hash[:])
	binary.LittleEndian.PutUint64(e[20:], uint64(ms))
	_, _ = rand.Read(e[20+timeBits/8:]) // never fails
	return e
}

// Kind returns what the entry records.
func (e Erasure) Kind() EntryKind {
	head := binary.LittleEndian.Uint32(e[:])
	return EntryKind(head>>kindShift | (head>>baseBits&1)<<2)
}

// For returns the entries that apply to a backup.
func (l Ledger) For(m *Manifest) Ledger {
	applying := Ledger{}
	for e := range l.All() {
		if e.Kind() != ErasedEarlier || m.Time.UnixMilli() <= e.Time() {
			applying = append(applying, e[:]...)
		}
	}
	return applying
}

// ErasesBase says whether the ledger has the erasure of a base that was created at a time, in ms.
func (l Ledger) ErasesBase(base uint32, created int64) bool {
	for e := range l.All() {
		if e.Kind() == ErasedBase && e.Base() == base && e.Time() == created {
			return true
		}
	}
	return false
}

// Time returns when an entry of NewEntry was made, in ms.
func (e Erasure) Time() int64 { return int64(binary.LittleEndian.Uint64(e[20:]) & (1<<timeBits - 1)) }

// NewTombstone returns the entry for the tombstone that an erasure has left.
func (s Salt) NewTombstone(base uint32, key uint64, ms int64) Erasure {
	var hash [16]byte
	binary.LittleEndian.PutUint64(hash[:], key^s.tombstoneMask(base))
	return NewEntry(Tombstone, base, hash, ms)
}

// TombstoneKey returns the key of an entry of NewTombstone.
func (s Salt) TombstoneKey(e Erasure) uint64 {
	return binary.LittleEndian.Uint64(e[4:]) ^ s.tombstoneMask(e.Base())
}

// heldSinceAt is the offset of the second half of a tombstone's hash. It has HeldSince plus one, or 0, as always before data format 19.
const heldSinceAt = 4 + 8

// WithHeldSince returns an entry of NewTombstone that has a HeldSince.
func (e Erasure) WithHeldSince(ms int64) Erasure {
	binary.LittleEndian.PutUint64(e[heldSinceAt:], uint64(ms)+1)
	return e
}

// HeldSince returns, for an entry of NewTombstone, the time in ms before which merges of the id were those of other people than the
// erased one. It is 0 if there were none.
func (e Erasure) HeldSince() (ms int64, isKnown bool) {
	stored := binary.LittleEndian.Uint64(e[heldSinceAt:])
	return int64(stored - 1), stored != 0
}

// tombstoneMask keeps who lacks the salt from testing a guess of an id. No contact has the empty id.
func (s Salt) tombstoneMask(base uint32) uint64 {
	hash := s.Hash(base, nil)
	return binary.LittleEndian.Uint64(hash[:])
}
