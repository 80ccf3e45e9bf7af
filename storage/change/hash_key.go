package change

import (
	"crypto/sha256"
	"encoding/binary"
)

// HashKey is the random key under which a shard stores the hashes of ids in its tombstones and other watermarks. Without it, a stored
// hash cannot be found in a table of known ids, or matched with that of another database. The zero value is no key.
type HashKey [2]uint64

// IsZero says whether there is no key.
func (k HashKey) IsZero() bool { return k == HashKey{} }

// Apply returns the stored form of a hash. It starts from the hash and not from the id, so that a shard can convert the tombstones that
// it had before its key. Images hold the results, so the way to compute them must never change.
func (k HashKey) Apply(hash uint64) uint64 {
	if k.IsZero() {
		return hash
	}
	var input [24]byte
	binary.LittleEndian.PutUint64(input[0:], k[0])
	binary.LittleEndian.PutUint64(input[8:], k[1])
	binary.LittleEndian.PutUint64(input[16:], hash)
	sum := sha256.Sum256(input[:])
	return binary.LittleEndian.Uint64(sum[:])
}

// SetHashKey gives a shard its HashKey, unless it has one.
type SetHashKey struct {
	Key HashKey
}

func (*SetHashKey) part() {}
