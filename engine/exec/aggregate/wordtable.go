package aggregate

import (
	"encoding/binary"
	"math/bits"

	"github.com/musterdb/muster/engine/internal/recycle"
)

// WordTable interns 64-bit integers: it assigns ordinals from 0 in order of first appearance. It is a hash table with linear
// probing. The zero value is empty.
type WordTable struct {
	words        []int64     // by ordinal
	index        []wordEntry // the length is a power of two
	indexed      int         // how many words the index has
	window       []int32     // by word - first: the ordinal plus 1, or 0. The last entry is for all other words, and stays 0. May be nil
	first        int64
	prefetchSink int32 // keeps the compiler from removing the prefetching loads
}

// wordEntry has its word as bytes, so that it takes 12 bytes and not 16.
type wordEntry struct {
	bytes   [8]byte
	ordinal int32 // plus 1; 0: the entry is free
}

const wordEntryBytes = 12

func (e *wordEntry) word() int64 { return int64(binary.LittleEndian.Uint64(e.bytes[:])) }

// homeBucket returns the first bucket to probe in an index of 2^(64-shift) entries. It uses the top bits of the hash, so
// that rehashing writes sequentially.
func homeBucket(w int64, shift uint) uint64 {
	const golden = 0x9E3779B97F4A7C15
	h := uint64(w) * golden
	return (h ^ h>>32) * golden >> (shift & 63)
}

// Len returns the number of ordinals assigned.
func (t *WordTable) Len() int { return len(t.words) }

// Word returns the word that has an ordinal.
func (t *WordTable) Word(ordinal int32) int64 { return t.words[ordinal] }

func (t *WordTable) shift() uint { return uint(bits.LeadingZeros64(uint64(len(t.index))) + 1) }

// Bytes returns the memory of the table.
func (t *WordTable) Bytes() int64 {
	return 8*int64(cap(t.words)) + wordEntryBytes*int64(len(t.index)) + 4*int64(len(t.window))
}

// Growth returns the bytes that interning n words may allocate.
func (t *WordTable) Growth(n int) int64 {
	return wordEntryBytes*int64(max(0, indexLength(t.indexed, n)-len(t.index))) + t.wordsGrowth(n)
}

// wordsGrowth is Growth excluding the hash index.
func (t *WordTable) wordsGrowth(n int) int64 {
	need := len(t.words) + n
	if need <= cap(t.words) {
		return 0
	}
	return 8 * int64(capacityFor(need)-cap(t.words))
}

// grow makes room for n more words.
func (t *WordTable) grow(n int) {
	enlarge(&t.words, len(t.words)+n)
	if length := indexLength(t.indexed, n); length > len(t.index) {
		t.rehash(length)
	}
}

// rehash moves the entries into a longer index.
func (t *WordTable) rehash(length int) {
	old := t.index
	defer recycle.Free(&old)
	t.index = recycle.Make[wordEntry](length)
	index := t.index
	shift := t.shift()
	mask := uint64(length - 1)
	// Which entries are free is unpredictable, so the others are first moved together without a branch.
	used := 0
	for _, entry := range old {
		old[used] = entry
		used += int(uint32(-entry.ordinal) >> 31)
	}
	for i := range old[:used] {
		at := homeBucket(old[i].word(), shift)
		for index[at].ordinal != 0 {
			at = (at + 1) & mask
		}
		index[at] = old[i]
	}
}

// Intern sets ordinals[row] to the ordinal of words[row] for each of the rows, of which there are at most ProbeBatch.
func (t *WordTable) Intern(ordinals []int32, words []int64, rows []uint32) {
	t.grow(len(rows))
	if t.indexed == 0 || !hasRuns(words, rows) { // a window alone is as fast as finding runs
		t.internEach(ordinals, words, rows)
		return
	}
	var starts runStarts
	var buf [ProbeBatch]uint32
	markChanges(&starts, words, rows)
	heads := starts.heads(&buf, rows)
	t.internEach(ordinals, words, heads)
	starts.broadcast(ordinals, heads, rows)
}

// internEach interns each row's word, without detecting runs. There must be capacity for all.
func (t *WordTable) internEach(ordinals []int32, words []int64, rows []uint32) {
	if t.window != nil {
		var buf [ProbeBatch]uint32
		t.internByIndex(ordinals, words, t.internByWindow(ordinals, words, rows, &buf))
		return
	}
	t.internByIndex(ordinals, words, rows)
}

// internByIndex interns words outside the window. There must be capacity for all.
func (t *WordTable) internByIndex(ordinals []int32, words []int64, rows []uint32) {
	index := t.index
	shift := t.shift()
	mask := uint64(len(t.index) - 1)
	if len(index) > cachedEntries {
		t.prefetch(words, rows)
	} else {
		rows = rows[t.lookUpExisting(ordinals, words, rows):]
	}
	for _, row := range rows {
		w := words[row]
		at := homeBucket(w, shift)
		e := &index[at]
		for e.word() != w && e.ordinal != 0 {
			at = (at + 1) & mask
			e = &index[at]
		}
		if e.ordinal == 0 {
			binary.LittleEndian.PutUint64(e.bytes[:], uint64(w))
			e.ordinal = int32(len(t.words)) + 1
			t.words = t.words[:e.ordinal]
			t.words[e.ordinal-1] = w
			t.indexed++
		}
		ordinals[row] = e.ordinal - 1
	}
}

// lookUpExisting looks up words until it meets a new one, and returns the number of rows done. With few groups that is
// usually all, and a loop that never inserts keeps its variables in registers.
func (t *WordTable) lookUpExisting(ordinals []int32, words []int64, rows []uint32) int {
	index := t.index
	shift := t.shift()
	for i, row := range rows {
		w := words[row]
		at := homeBucket(w, shift)
		for index[at].word() != w && index[at].ordinal != 0 {
			at = (at + 1) & uint64(len(index)-1)
		}
		if index[at].ordinal == 0 {
			return i
		}
		ordinals[row] = index[at].ordinal - 1
	}
	return len(rows)
}

// prefetch loads the entries that the words are looked for in. No branch depends on a load, so the processor waits for many at once.
func (t *WordTable) prefetch(words []int64, rows []uint32) {
	index := t.index
	shift := t.shift()
	prefetchSink := int32(0)
	for _, row := range rows {
		prefetchSink |= index[homeBucket(words[row], shift)].ordinal
	}
	t.prefetchSink = prefetchSink
}

// internOne interns a single word.
func (t *WordTable) internOne(w int64) int32 {
	if len(t.index) > 0 {
		if e := &t.index[homeBucket(w, t.shift())]; e.word() == w && e.ordinal != 0 {
			return e.ordinal - 1
		}
	}
	var ordinal [1]int32
	t.Intern(ordinal[:], []int64{w}, []uint32{0})
	return ordinal[0]
}

// appendUnindexed assigns the next ordinal to a word that lookups will not find.
func (t *WordTable) appendUnindexed(w int64) int32 {
	t.grow(1)
	t.words = append(t.words, w)
	return int32(len(t.words) - 1)
}

// addToIndex indexes the word with the given ordinal, which must not be indexed yet.
func (t *WordTable) addToIndex(ordinal int32) {
	if length := indexLength(t.indexed, 1); length > len(t.index) {
		t.rehash(length)
	}
	at := homeBucket(t.words[ordinal], t.shift())
	for t.index[at].ordinal != 0 {
		at = (at + 1) & uint64(len(t.index)-1)
	}
	binary.LittleEndian.PutUint64(t.index[at].bytes[:], uint64(t.words[ordinal]))
	t.index[at].ordinal = ordinal + 1
	t.indexed++
}
