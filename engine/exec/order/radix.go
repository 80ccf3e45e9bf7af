package order

import (
	"context"
	"math/bits"
	"slices"
)

// entry is a row, and the eight bytes of its key that it is being sorted by.
type entry struct {
	word uint64
	row  uint32
	cell uint32 // of ByColumns: the place of the row's cell in the column at hand
}

// keyed is rows with their keys, and the memory to sort them in.
type keyed struct {
	bytes   []byte
	offsets []uint32 // of each row's key in bytes, and of the end
	entries []entry
	spare   []entry
	ties    []tie
	batch   keyBatch
}

// tie is entries whose keys have the first depth bytes in common.
type tie struct{ from, to, depth int }

// keyedBytes is what a row takes in a keyed beside its key.
const keyedBytes = 4 + 2*16

func (k *keyed) key(row uint32) Key { return k.bytes[k.offsets[row]:k.offsets[row+1]] }

// checkRows is how many rows are packed or sorted between two looks at the context: a few milliseconds.
const checkRows = 1 << 16

// pack makes an entry of each of so many rows, except for those that come after last, if it is not nil.
func (k *keyed) pack(ctx context.Context, p packer, rows, cellBytes int, last Key) error {
	bytes, offsets, entries := k.bytes[:0], append(slices.Grow(k.offsets[:0], rows+1), 0), slices.Grow(k.entries[:0], rows)
	batch, i := &k.batch, 0
	batch.n = 0
	for row := range rows {
		if i == batch.n {
			batch.pack(p, row, rows-row)
			i = 0
		}
		key := batch.key(i)
		i++
		if last == nil || string(key) <= string(last) {
			if cap(bytes)-len(bytes) < len(key) {
				bytes = slices.Grow(bytes, len(key)+keysToCome(len(bytes), row, rows, cellBytes))
			}
			bytes = append(bytes, key...)
			entries = append(entries, entry{word: key.word(0), row: uint32(row)})
		}
		offsets = append(offsets, uint32(len(bytes)))
		if row%checkRows == checkRows-1 && ctx.Err() != nil {
			return ctx.Err()
		}
	}
	k.bytes, k.offsets, k.entries = bytes, offsets, entries
	return nil
}

// keysToCome returns the bytes by which the keys grow when those of the first rows have filled their memory. Each growth leaves a copy
// that no budget counts, so it takes the other keys to be as long, and makes room for all. The first may be the longest, so the guess ends
// at the size of the rows' cells.
func keysToCome(used, done, rows, cellBytes int) int {
	const sampleBytes = 64 << 10
	if used < sampleBytes || done == 0 {
		return used + 1024
	}
	expected := (used/done + 1) * (rows - done)
	return max(used/4, min(expected+expected/16, cellBytes-used))
}

// sort puts the first limit entries in the order of their keys, and drops the others. Equal keys stay in the order of their rows.
func (k *keyed) sort(ctx context.Context, limit int) error {
	k.spare = slices.Grow(k.spare[:0], len(k.entries))[:len(k.entries)]
	k.ties = append(k.ties[:0], tie{to: len(k.entries)})
	for work := 0; len(k.ties) > 0; {
		t := k.ties[len(k.ties)-1]
		k.ties = k.ties[:len(k.ties)-1]
		part := k.entries[t.from:t.to]
		if t.depth > 0 {
			for i := range part {
				part[i].word = k.key(part[i].row).word(t.depth)
			}
		}
		sortAllWords(part, k.spare[t.from:t.to], limit-t.from)
		k.noteTies(t, limit)
		if work += len(part); work >= checkRows {
			if work = 0; ctx.Err() != nil {
				return ctx.Err()
			}
		}
	}
	k.entries = k.entries[:min(limit, len(k.entries))]
	return nil
}

// noteTies finds the entries of a tie that its next eight bytes have not told apart. Where one of their keys has ended, all have.
func (k *keyed) noteTies(t tie, limit int) {
	for from := t.from; from < min(t.to, limit); {
		to := from + 1
		for to < t.to && k.entries[to].word == k.entries[from].word {
			to++
		}
		if to-from > 1 && len(k.key(k.entries[from].row)) > t.depth+8 {
			k.ties = append(k.ties, tie{from, to, t.depth + 8})
		}
		from = to
	}
}

// fewEntries is the number of entries up to which inserting each beats counting them.
const fewEntries = 24

// sortWords sorts entries by their words, stably, as far as is needed for the first wanted ones and those that equal them. It deals
// them out by the highest bits in which they differ. Each level settles at least four bits, which bounds the recursion.
func sortWords(entries, spare []entry, wanted int) {
	if len(entries) <= fewEntries {
		insertWords(entries)
		return
	}
	differ := uint64(0)
	for i := range entries {
		differ |= entries[i].word ^ entries[0].word
	}
	if differ == 0 {
		return
	}
	width := min(8, bits.Len(uint(len(entries)))-1)
	digit := newRadixDigit(differ, width)
	var next [256]uint32 // where the next entry of each digit goes
	for i := range entries {
		next[digit.of(entries[i].word)]++
	}
	sum := uint32(0)
	for d, n := range next[:1<<width] {
		next[d], sum = sum, sum+n
	}
	for _, e := range entries {
		d := digit.of(e.word)
		spare[next[d]] = e
		next[d]++
	}
	copy(entries, spare)
	from := 0
	for _, end := range next[:1<<width] {
		if to := int(end); to-from > 1 && from < wanted {
			sortWords(entries[from:to], spare[from:to], wanted-from)
		}
		from = int(end)
	}
}

// radixDigit takes the bits of a word that entries are dealt out by. They are two runs, since the bits between them may be the same in
// all words: of a text of decimal digits, only the lower half of each byte tells anything.
type radixDigit struct {
	highShift, lowShift uint
	highMask, lowMask   uint8
}

// newRadixDigit returns a digit of so many bits, at most 8, that has the highest of the bits that differ.
func newRadixDigit(differ uint64, width int) radixDigit {
	top := bits.Len64(differ)
	highBits := bits.LeadingZeros64(^(differ << (64 - top)))
	lowBits := width - highBits
	below := differ & (1<<(top-highBits) - 1)
	if lowBits <= 0 || bits.Len64(below) < lowBits {
		return radixDigit{highShift: uint(max(0, top-width)), highMask: uint8(1<<width - 1)}
	}
	return radixDigit{
		highShift: uint(top - width),
		highMask:  uint8((1<<highBits - 1) << lowBits),
		lowShift:  uint(bits.Len64(below) - lowBits),
		lowMask:   uint8(1<<lowBits - 1),
	}
}

func (d radixDigit) of(word uint64) uint8 {
	return uint8(word>>(d.highShift&63))&d.highMask | uint8(word>>(d.lowShift&63))&d.lowMask
}

func insertWords(entries []entry) {
	for i := 1; i < len(entries); i++ {
		e, at := entries[i], i
		for ; at > 0 && entries[at-1].word > e.word; at-- {
			entries[at] = entries[at-1]
		}
		entries[at] = e
	}
}
