package nodecodes

import (
	"cmp"
	"context"
	"errors"
	"math"
	"math/bits"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/musterdb/muster/engine/reserve"
	"github.com/musterdb/muster/storage/column"
	"github.com/musterdb/muster/storage/kernel"
)

// matcher extends the maps of a space. It looks each new text up in the hash tables of the other dictionaries, so it needs none of
// its own.
type matcher struct {
	space *Space
	dicts []*column.Dict
	maps  []Map  // by dictionary
	next  uint32 // node code

	seen      bloomFilter // of the covered texts; nil if too few are missing to pay for it
	lease     reserve.Lease
	allocated int64 // bytes

	reader column.TextReader
	texts  []byte
}

// batchTexts is how many texts are matched at once, and batchBytes about how many of their bytes.
const (
	batchTexts = min(64, column.FetchCodes)
	batchBytes = 64 << 10
)

var errTooManyCodes = errors.New("the shards have too many texts in common")

func (m *matcher) missing() (texts int) {
	for i, d := range m.dicts {
		texts += d.Len() - m.maps[i].covered
	}
	return texts
}

// matchAll covers the texts that the dictionaries have now.
func (m *matcher) matchAll(ctx context.Context) error {
	m.lease.Account = reserve.From(ctx)
	if err := m.fillFilter(ctx); err != nil {
		return err
	}
	for i, d := range m.dicts {
		err := eachBatch(ctx, m.maps[i].covered, d.Len(), func(codes []uint32) error {
			if err := m.match(i, m.possibleRepeats(d, codes)); err != nil {
				return err
			}
			m.maps[i].covered += len(codes)
			return nil
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// eachBatch calls f with the codes of a range, which it may overwrite.
func eachBatch(ctx context.Context, from, to int, f func(codes []uint32) error) error {
	var buf [batchTexts]uint32
	for ; from < to; from += batchTexts {
		codes := buf[:min(batchTexts, to-from)]
		for k := range codes {
			codes[k] = uint32(from + k)
		}
		if err := cmp.Or(f(codes), ctx.Err()); err != nil {
			return err
		}
	}
	return nil
}

// fillFilter makes the filter if hashing all texts once is cheaper than looking for the missing ones in each dictionary.
func (m *matcher) fillFilter(ctx context.Context) error {
	all := 0
	for _, d := range m.dicts {
		all += d.Len()
	}
	if m.missing()*len(m.dicts) < all {
		return nil
	}
	words := all/textsPerFilterWord + 1
	if err := m.allocate(8 * words); err != nil {
		return err
	}
	m.seen = make(bloomFilter, words)
	for i, d := range m.dicts {
		err := eachBatch(ctx, 0, m.maps[i].covered, func(codes []uint32) error {
			m.possibleRepeats(d, codes)
			return nil
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// possibleRepeats adds texts to the filter, and keeps the codes of those that it may have had. Ids are not decoded for that.
func (m *matcher) possibleRepeats(d *column.Dict, codes []uint32) []uint32 {
	if m.seen == nil {
		return codes
	}
	var hashes [batchTexts]uint64
	m.reader.Fingerprints(hashes[:len(codes)], d, codes)
	kept := 0
	for k, code := range codes {
		codes[kept] = code
		kept += int(kernel.Bit(m.seen.add(hashes[k])))
	}
	return codes[:kept]
}

// match gives node codes to those texts of dictionary i that are among the covered ones of another.
func (m *matcher) match(i int, codes []uint32) error {
	var ends [batchTexts]int32
	for len(codes) > 0 {
		texts, decoded := m.dicts[i].AppendTexts(m.texts[:0], ends[:0], codes, batchBytes)
		m.texts = texts
		open := openTexts{codes: codes[:len(decoded)], bytes: texts}
		for k, end := range decoded {
			open.offsets[k+1] = uint32(end)
		}
		for other := range m.dicts {
			if err := m.matchWith(i, other, &open); err != nil {
				return err
			}
		}
		codes = codes[len(decoded):]
	}
	return nil
}

// openTexts is a batch of texts that have not been found yet.
type openTexts struct {
	codes   []uint32
	bytes   []byte
	offsets [batchTexts + 1]uint32
}

// matchWith takes the texts that another dictionary has out of open. One find is enough, since all covered copies of a text agree.
func (m *matcher) matchWith(i, other int, open *openTexts) error {
	covered := m.maps[other].covered
	if other == i || covered == 0 || len(open.codes) == 0 {
		return nil
	}
	var found [batchTexts]uint32
	offsets := open.offsets
	m.dicts[other].Codes(open.bytes, offsets[:], found[:len(open.codes)])
	left := 0
	for k, code := range open.codes {
		if int(found[k]) < covered && (offsets[k] < offsets[k+1] || m.isEmptyText(i, code)) {
			if err := m.join(i, code, other, found[k]); err != nil {
				return err
			}
			continue
		}
		length := copy(open.bytes[open.offsets[left]:], open.bytes[offsets[k]:offsets[k+1]])
		open.offsets[left+1] = open.offsets[left] + uint32(length)
		open.codes[left] = code
		left++
	}
	open.codes = open.codes[:left]
	return nil
}

// isEmptyText tells the code of the empty text from those of swept texts, which read the same.
func (m *matcher) isEmptyText(i int, code uint32) bool {
	empty, ok := m.dicts[i].Code(nil)
	return ok && empty == code
}

// join gives a code of dictionary i the node code of its twin in another, which may get its first.
func (m *matcher) join(i int, code uint32, other int, twin uint32) error {
	if m.next == math.MaxInt32 {
		return errTooManyCodes
	}
	if err := cmp.Or(m.extend(i, code), m.extend(other, twin)); err != nil {
		return err
	}
	entry := &m.maps[other].codes[twin]
	if entry.Load() == None {
		entry.Store(m.next)
		m.next++
	}
	m.maps[i].codes[code].Store(entry.Load())
	return nil
}

// extend gives a code of dictionary i an entry. Readers keep the array that they have.
func (m *matcher) extend(i int, code uint32) error {
	m.maps[i].shared = nil // the entry is about to change
	old := m.maps[i].codes
	length := max(len(old), int(code)+1)
	if length <= cap(old) {
		m.maps[i].codes = old[:length]
		return nil
	}
	texts := m.dicts[i].Len()
	capacity := min(8*length, texts+texts/staleShare)
	if err := m.allocate(4 * (capacity - cap(old))); err != nil {
		return err
	}
	m.maps[i].codes = make([]atomic.Uint32, length, capacity)
	copy(m.maps[i].codes, old) // only this goroutine writes
	return nil
}

// forget takes some codes of dictionary i out of a copy of its map. Pins may still need them in the original.
func (m *matcher) forget(i int, gone []uint64) {
	codes := slices.Clone(m.maps[i].codes)
	for word, some := range gone {
		for ; some != 0; some &= some - 1 {
			if code := word<<6 + bits.TrailingZeros64(some); code < len(codes) {
				codes[code] = atomic.Uint32{}
			}
		}
	}
	m.maps[i].codes = codes
	m.maps[i].shared = nil
}

// allocate reserves bytes from the statement's account.
func (m *matcher) allocate(bytes int) error {
	m.allocated += int64(bytes)
	return m.lease.Cover(m.allocated)
}

// result returns the maps for readers. The matcher must not match afterwards.
func (m *matcher) result() []*Map {
	result := make([]*Map, len(m.maps))
	for i := range m.maps {
		m.maps[i].space = m.space
		m.maps[i].limit = m.next
		if m.maps[i].shared == nil {
			m.maps[i].shared = sync.OnceValue(m.maps[i].findShared)
		}
		result[i] = &m.maps[i]
	}
	return result
}

// bytes returns what keeping the result takes.
func (m *matcher) bytes() (total int64) {
	const headerBytes = 256 // of a Map and a dictState
	for i := range m.maps {
		codes := int64(cap(m.maps[i].codes))
		total += headerBytes + 4*codes + codes/8 // the last for Map.Shared
	}
	return total
}

// bloomFilter is a blocked Bloom filter: a hash selects four bits of one word.
type bloomFilter []uint64

// textsPerFilterWord gives about one false positive in 200.
const textsPerFilterWord = 4

// add adds a hash, and reports whether the filter may have had it.
func (f bloomFilter) add(hash uint64) bool {
	at, _ := bits.Mul64(hash, uint64(len(f)))
	pattern := uint64(1)<<(hash&63) | 1<<(hash>>6&63) | 1<<(hash>>12&63) | 1<<(hash>>18&63)
	had := f[at]&pattern == pattern
	f[at] |= pattern
	return had
}
