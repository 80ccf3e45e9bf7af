package aggregate

import (
	"encoding/binary"
	"math/bits"

	"github.com/musterdb/muster/engine/internal/recycle"
)

// WordTable numbers 64-bit integers from 0, in the order in which they are first seen. It is a hash table with linear probing.
// The zero value is empty.
type WordTable struct {
	words   []int64     // by number
	index   []wordEntry // the length is a power of two
	indexed int         // how many words the index has
	window  []int32     // by word - first: the number plus 1, or 0. The last entry is for all other words, and stays 0. May be nil
	first   int64
	loaded  int32 // takes the loads of prefetch, which the compiler would drop otherwise
}

// wordEntry has its word as bytes, so that it takes 12 bytes and not 16.
type wordEntry struct {
	bytes  [8]byte
	number int32 // plus 1; 0: the entry is free
}

const wordEntryBytes = 12

func (e *wordEntry) word() int64 { return int64(binary.LittleEndian.Uint64(e.bytes[:])) }

// home returns where a word is looked for first in an index of 2^(64-shift) entries. It takes the highest bits of the hash, so
// that an index is copied into a longer one from front to back.
func home(w int64, shift uint) uint64 {
	const golden = 0x9E3779B97F4A7C15
	h := uint64(w) * golden
	return (h ^ h>>32) * golden >> (shift & 63)
}

// Len returns how many numbers were given out.
func (t *WordTable) Len() int { return len(t.words) }

// Word returns the word that has a number.
func (t *WordTable) Word(number int32) int64 { return t.words[number] }

func (t *WordTable) shift() uint { return uint(bits.LeadingZeros64(uint64(len(t.index))) + 1) }

// Bytes returns the memory of the table.
func (t *WordTable) Bytes() int64 {
	return 8*int64(cap(t.words)) + wordEntryBytes*int64(len(t.index)) + 4*int64(len(t.window))
}

// Growth returns how many bytes the table allocates when it is asked for n words.
func (t *WordTable) Growth(n int) int64 {
	return wordEntryBytes*int64(max(0, indexLength(t.indexed, n)-len(t.index))) + t.wordsGrowth(n)
}

// wordsGrowth is Growth without that of the index.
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
	index, shift, mask := t.index, t.shift(), uint64(length-1)
	// Which entries are free cannot be predicted, so the others are first moved together without a branch.
	used := 0
	for _, entry := range old {
		old[used] = entry
		used += int(uint32(-entry.number) >> 31)
	}
	for i := range old[:used] {
		at := home(old[i].word(), shift)
		for index[at].number != 0 {
			at = (at + 1) & mask
		}
		index[at] = old[i]
	}
}

// Number sets numbers[row] to the number of words[row] for each of the rows, of which there are at most ProbeBatch.
func (t *WordTable) Number(numbers []int32, words []int64, rows []uint32) {
	t.grow(len(rows))
	if t.window != nil {
		var room [ProbeBatch]uint32
		t.numberByIndex(numbers, words, t.numberByWindow(numbers, words, rows, &room))
		return
	}
	t.numberByIndex(numbers, words, rows)
}

// numberByIndex is Number of words outside the window, for which there is room.
func (t *WordTable) numberByIndex(numbers []int32, words []int64, rows []uint32) {
	index, shift, mask := t.index, t.shift(), uint64(len(t.index)-1)
	if len(index) > cachedEntries {
		t.prefetch(words, rows)
	} else {
		rows = rows[t.numberKnown(numbers, words, rows):]
	}
	for _, row := range rows {
		w := words[row]
		at := home(w, shift)
		e := &index[at]
		for e.word() != w && e.number != 0 {
			at = (at + 1) & mask
			e = &index[at]
		}
		if e.number == 0 {
			binary.LittleEndian.PutUint64(e.bytes[:], uint64(w))
			e.number = int32(len(t.words)) + 1
			t.words = t.words[:e.number]
			t.words[e.number-1] = w
			t.indexed++
		}
		numbers[row] = e.number - 1
	}
}

// numberKnown is Number up to the first row whose word is new, and returns how many rows came before it. With few groups that is
// usually all, and a loop that never adds has its variables in registers.
func (t *WordTable) numberKnown(numbers []int32, words []int64, rows []uint32) int {
	index, shift := t.index, t.shift()
	for i, row := range rows {
		w := words[row]
		at := home(w, shift)
		for index[at].word() != w && index[at].number != 0 {
			at = (at + 1) & uint64(len(index)-1)
		}
		if index[at].number == 0 {
			return i
		}
		numbers[row] = index[at].number - 1
	}
	return len(rows)
}

// prefetch loads the entries that the words are looked for in. No branch depends on a load, so the processor waits for many at once.
func (t *WordTable) prefetch(words []int64, rows []uint32) {
	index, shift, loaded := t.index, t.shift(), int32(0)
	for _, row := range rows {
		loaded |= index[home(words[row], shift)].number
	}
	t.loaded = loaded
}

// numberOf is Number of one word.
func (t *WordTable) numberOf(w int64) int32 {
	if len(t.index) > 0 {
		if e := &t.index[home(w, t.shift())]; e.word() == w && e.number != 0 {
			return e.number - 1
		}
	}
	var number [1]int32
	t.Number(number[:], []int64{w}, []uint32{0})
	return number[0]
}

// appendUnindexed gives out the next number for a word that no lookup will find. It grows as for one word.
func (t *WordTable) appendUnindexed(w int64) int32 {
	t.grow(1)
	t.words = append(t.words, w)
	return int32(len(t.words) - 1)
}
