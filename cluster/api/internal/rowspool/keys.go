package rowspool

import (
	"cmp"
	"encoding/binary"
	"math/rand/v2"
	"slices"

	"github.com/zeebo/xxh3"

	"github.com/musterdb/muster/cluster/internal/spool"
)

const (
	partitions    = 256
	bufferedKeys  = 1 << 16
	sightingBytes = 40
)

// seed keeps anybody from choosing keys or values whose hashes are equal.
var seed = rand.Uint64()

// Hash returns that of some encoded values.
func Hash(encoded []byte) uint64 { return xxh3.HashSeed(encoded, seed) }

// Sighting is a row in which a run of the query has found a key.
type Sighting struct {
	key      xxh3.Uint128
	Run, Row uint32
	// The hashes of what is to be written, and of what the query has read of the row.
	Written, Read uint64
}

// Keys finds the rows that have the same key. The zero value is ready, and Close must end it.
type Keys struct {
	buffer  []Sighting
	spool   spool.Spool
	flushes []flush
	scratch []byte
}

// flush is a former buffer, ordered by partition.
type flush struct {
	at     spool.Extent
	starts [partitions + 1]int32 // in sightings
}

func (s *Sighting) partition() int { return int(s.key.Hi % partitions) }

// Close removes the keys.
func (k *Keys) Close() { k.spool.Close() }

// Add notes a row with its encoded key.
func (k *Keys) Add(key []byte, s Sighting) error {
	s.key = xxh3.Hash128Seed(key, seed)
	k.buffer = append(k.buffer, s)
	if len(k.buffer) < bufferedKeys {
		return nil
	}
	return k.flush()
}

func (k *Keys) flush() (err error) {
	var f flush
	for i := range k.buffer {
		f.starts[k.buffer[i].partition()+1]++
	}
	for p := range partitions {
		f.starts[p+1] += f.starts[p]
	}
	next := f.starts
	k.scratch = slices.Grow(k.scratch[:0], len(k.buffer)*sightingBytes)[:len(k.buffer)*sightingBytes]
	for i := range k.buffer {
		s := &k.buffer[i]
		s.encode(k.scratch[int(next[s.partition()])*sightingBytes:])
		next[s.partition()]++
	}
	k.buffer = k.buffer[:0]
	f.at, err = k.spool.Append(k.scratch)
	k.flushes = append(k.flushes, f)
	return err
}

func (s *Sighting) encode(to []byte) {
	for i, word := range [...]uint64{s.key.Hi, s.key.Lo, uint64(s.Run)<<32 | uint64(s.Row), s.Written, s.Read} {
		binary.LittleEndian.PutUint64(to[8*i:], word)
	}
}

func decodeSighting(from []byte) Sighting {
	word := func(i int) uint64 { return binary.LittleEndian.Uint64(from[8*i:]) }
	return Sighting{xxh3.Uint128{Hi: word(0), Lo: word(1)}, uint32(word(2) >> 32), uint32(word(2)), word(3), word(4)}
}

// EachKey calls use with the sightings of each key, in the order in which they were added. They are valid during the call.
func (k *Keys) EachKey(use func([]Sighting) error) error {
	return k.eachPartition(func(sightings []Sighting) error { return eachKey(sightings, use) })
}

// EachRepeatedKey is EachKey for the keys with several sightings. These are mostly few, so a filter spares the others the sort.
func (k *Keys) EachRepeatedKey(use func([]Sighting) error) error {
	return k.eachPartition(func(sightings []Sighting) error {
		counts := make([]uint8, 16*len(sightings)) // up to 2
		count := func(s *Sighting) *uint8 { return &counts[s.key.Lo%uint64(len(counts))] }
		for i := range sightings {
			n := count(&sightings[i])
			*n = min(2, *n+1)
		}
		var suspects []Sighting
		for i := range sightings {
			if *count(&sightings[i]) > 1 {
				suspects = append(suspects, sightings[i])
			}
		}
		return eachKey(suspects, func(all []Sighting) error {
			if len(all) == 1 {
				return nil
			}
			return use(all)
		})
	})
}

func (k *Keys) eachPartition(use func([]Sighting) error) (err error) {
	if k.flushes == nil {
		return use(k.buffer)
	}
	if err := k.flush(); err != nil {
		return err
	}
	var sightings []Sighting
	for p := range partitions {
		sightings, err = k.readPartition(sightings[:0], p)
		if err == nil {
			err = use(sightings)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

func (k *Keys) readPartition(sightings []Sighting, p int) (_ []Sighting, err error) {
	for i := range k.flushes {
		f := &k.flushes[i]
		at := f.at
		at.Offset += int64(f.starts[p]) * sightingBytes
		at.Size = int(f.starts[p+1]-f.starts[p]) * sightingBytes
		k.scratch, err = k.spool.Read(k.scratch[:0], at)
		if err != nil {
			return nil, err
		}
		for encoded := range slices.Chunk(k.scratch, sightingBytes) {
			sightings = append(sightings, decodeSighting(encoded))
		}
	}
	return sightings, nil
}

func eachKey(sightings []Sighting, use func([]Sighting) error) error {
	slices.SortFunc(sightings, func(a, b Sighting) int {
		if a.key.Lo != b.key.Lo {
			return cmp.Compare(a.key.Lo, b.key.Lo)
		}
		return cmp.Or(cmp.Compare(a.key.Hi, b.key.Hi), cmp.Compare(a.Run, b.Run), cmp.Compare(a.Row, b.Row))
	})
	for len(sightings) > 0 {
		n := 1
		for n < len(sightings) && sightings[n].key == sightings[0].key {
			n++
		}
		if err := use(sightings[:n]); err != nil {
			return err
		}
		sightings = sightings[n:]
	}
	return nil
}
