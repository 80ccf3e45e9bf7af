// Package changes has what WATCH CHANGES stores and reads. A shard's feed gets a record for each set of rows that a write changes: the
// row of a contact, its events of one type at one time, or its objects of one type. The record has only the contact's row number and a
// [Ref]. The rows are read when the record is sent ([Read]).
//
// Invariants:
//
//   - Rows are read in a state that is at least as new as their record, and each later change of them has a later record. So a consumer
//     who replaces rows line by line ends with those of the base, even where a row number has gone to another contact meanwhile.
//   - The feed has no value of a contact. Only the record of a deletion has an id, which an erasure overwrites, and a [Key], which stays.
//   - What changes rows without a write, such as a dropped column, has no record. It changes the [Shape], which ends the watch.
//
// docs/contributing/format-feed.md has the bytes.
package changes

import (
	"crypto/sha256"
	"encoding/binary"
	"encoding/hex"

	"github.com/musterdb/muster/storage/schema"
)

// Key stands for a contact's id within one base, and does not reveal it.
type Key [16]byte

// KeyOf returns the key of an id. The hash is cut short, so a known key does not tell that of a longer id.
func KeyOf(of *schema.Changes, id []byte) Key {
	text := binary.LittleEndian.AppendUint64(make([]byte, 0, 128), of.Secret[0])
	text = binary.LittleEndian.AppendUint64(text, of.Secret[1])
	sum := sha256.Sum256(append(text, id...))
	return Key(sum[:len(Key{})])
}

// Append appends the key as 32 hexadecimal digits.
func (k Key) Append(dst []byte) []byte { return hex.AppendEncode(dst, k[:]) }

// Kind says what has happened. Its numbers are stored.
type Kind uint8

// The kinds.
const (
	Forgotten Kind = iota // an erasure has overwritten the reference
	Stored                // rows were only added
	Updated               // rows were changed or removed
	Deleted
	Merged
	Erased
)

// String returns the word that users read.
func (k Kind) String() string {
	return [...]string{"", "stored", "updated", "deleted", "merged", "erased"}[k]
}

// EndsContact says whether a contact is gone with all its rows.
func (k Kind) EndsContact() bool { return k >= Deleted }

// Ref is what a record has beside its table and its row.
type Ref struct {
	Kind  Kind
	Timed bool  // it is about the events at Time, and not about all rows that the contact has in the table
	Time  int64 // ms
	Key   Key   // if the Kind EndsContact
}

// Append appends what ParseRef reads.
func (r *Ref) Append(dst []byte) []byte {
	dst = append(dst, byte(r.Kind))
	switch {
	case r.Kind.EndsContact():
		return append(dst, r.Key[:]...)
	case r.Timed:
		return binary.AppendUvarint(dst, uint64(r.Time))
	}
	return dst
}

// ParseRef reads a reference. One that is unknown is Forgotten.
func ParseRef(encoded string) (r Ref) {
	if encoded == "" || Kind(encoded[0]) > Erased {
		return r
	}
	r.Kind = Kind(encoded[0])
	if r.Kind.EndsContact() {
		copy(r.Key[:], encoded[1:])
		return r
	}
	time, length := binary.Uvarint([]byte(encoded[1:]))
	r.Time, r.Timed = int64(time), length > 0
	return r
}
