package operator

import (
	"cmp"
	"math"
	"slices"
	"strings"

	"github.com/musterdb/muster/engine/exec/vector"
	"github.com/musterdb/muster/engine/internal/stoppable"
	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/engine/scalar/exact"
	"github.com/musterdb/muster/engine/scalar/text"
	"github.com/musterdb/muster/storage/kernel"
	"github.com/musterdb/muster/storage/schema"
)

// How an ordering sorts one run of rows by one key.

// ranked appends an entry for each row whose key is not null, and moves the other rows to the end.
func (o *ordering) ranked(c *storedColumn, pass sortPass, rows []uint32, entries []sortEntry) (_ []sortEntry, err error) {
	const sign = 1 << 63
	nulls := 0
	for _, row := range rows {
		if c.isNull(row) {
			rows[nulls] = row
			nulls++
		} else {
			entries = append(entries, sortEntry{uint64(c.words[row]) ^ sign, row})
		}
	}
	copy(rows[len(entries):], rows[:nulls])
	switch {
	case c.isOrdered():
	case c.typ.Kind == schema.KindFloat && !c.isBoxed:
		for i := range entries {
			entries[i].rank = uint64(exact.RankFloat(math.Float64frombits(entries[i].rank^sign)+0)) ^ sign
		}
	case c.typ.IsFraction():
		err = o.rankQuotients(c, pass, entries)
	case c.typ.Kind == schema.KindText && !c.isBoxed && len(entries) > 0 && c.texts.dictionary().Len()*rowsPerRankedText <= len(c.words):
		err = o.rankByCode(c, entries)
	default:
		err = o.rankValues(c, entries)
	}
	for i := 0; i < len(entries) && pass.desc; i++ {
		entries[i].rank = ^entries[i].rank
	}
	return entries, err
}

// rowsPerRankedText is how many rows a dictionary needs for each of its texts, for ranking them all to cost less than ranking each run.
const rowsPerRankedText = 8

// rankByCode ranks the entries of a column of few texts.
func (o *ordering) rankByCode(c *storedColumn, entries []sortEntry) error {
	if len(o.textRanks) == 0 {
		dict := c.texts.dictionary()
		held := o.e.newHolding()
		defer held.release()
		var codes []sortEntry
		if err := cmp.Or(extend(held, &codes, dict.Len()), extend(o.held, &o.textRanks, dict.Len())); err != nil {
			return err
		}
		for code := range codes {
			codes[code] = sortEntry{uint64(code), uint32(code)}
		}
		if err := o.rankTexts(dict, codes, func(code uint32) int { return int(code) }); err != nil {
			return err
		}
		for code, entry := range codes {
			o.textRanks[code] = entry.rank
		}
	}
	for i := range entries {
		entries[i].rank = o.textRanks[c.words[entries[i].row]]
	}
	return nil
}

// rankValues ranks the entries of a column whose words have no order. Equal words have equal values, so each is read only once.
func (o *ordering) rankValues(c *storedColumn, entries []sortEntry) error {
	if err := o.sortEntries(entries); err != nil || len(entries) == 0 || entries[0].rank == entries[len(entries)-1].rank {
		return err
	}
	if c.typ.Kind != schema.KindText || c.isBoxed {
		valueOf := func(row uint32) (scalar.Value, int64) {
			v := o.e.storedValue(c, row)
			return v, textBytes(&v)
		}
		return rankRuns(o.e, entries, valueOf, scalar.Compare)
	}
	return o.rankTexts(c.texts.dictionary(), entries, func(row uint32) int { return int(c.words[row]) })
}

// rankTexts is rankRuns for texts.
func (o *ordering) rankTexts(dict vector.Dictionary, entries []sortEntry, codeOf func(row uint32) int) error {
	textOf := func(row uint32) (string, int64) {
		bytes := dict.Text(codeOf(row), &o.e.textBuffer)
		if _, stays := dict.(*internedTexts); stays {
			return text.String(bytes), 0
		}
		return string(bytes), int64(len(bytes))
	}
	return rankRuns(o.e, entries, textOf, strings.Compare)
}

// rankRuns gives each run of entries with one rank the rank of its value. valueOf also returns how many bytes it has allocated.
func rankRuns[T any](e *execution, entries []sortEntry, valueOf func(row uint32) (T, int64), compare func(a, b T) int) error {
	type run struct {
		value    T
		from, to int32
	}
	held := e.newHolding()
	defer held.release()
	var runs []run
	for i := range entries {
		if i == 0 || entries[i].rank != entries[i-1].rank {
			value, bytes := valueOf(entries[i].row)
			if err := cmp.Or(held.add(bytes), makeRoom(held, &runs, 1)); err != nil {
				return err
			}
			runs = append(runs, run{value: value, from: int32(i)})
		}
		runs[len(runs)-1].to = int32(i + 1)
	}
	if !stoppable.Sort(e.ctx.Done(), runs, func(a, b run) int { return compare(a.value, b.value) }) {
		return e.ctx.Err()
	}
	rank := uint64(0)
	for i := range runs {
		if i > 0 && compare(runs[i-1].value, runs[i].value) != 0 {
			rank++
		}
		for k := runs[i].from; k < runs[i].to; k++ {
			entries[k].rank = rank
		}
	}
	return nil
}

// sortEntries sorts stably by rank. Events come nearly in the order of their times, so most inputs are almost sorted, or almost reversed.
func (o *ordering) sortEntries(entries []sortEntry) error {
	if len(entries) < 2 {
		return nil
	}
	if isMerged, err := o.mergeRuns(entries); isMerged || err != nil {
		return err
	}
	if entries[0].rank <= entries[len(entries)-1].rank {
		if insertionSort(entries) {
			return nil
		}
		return o.radixSort(entries)
	}
	// Sorting the reversed entries leaves each run of ties reversed.
	slices.Reverse(entries)
	if !insertionSort(entries) {
		if err := o.radixSort(entries); err != nil {
			return err
		}
	}
	for from, to := 0, 1; from < len(entries); to++ {
		if to == len(entries) || entries[to].rank != entries[from].rank {
			slices.Reverse(entries[from:to])
			from = to
		}
	}
	return nil
}

// mergeRuns sorts entries that are a few long ascending runs, as the events of a contact are after UNION ALL. Otherwise it is false.
func (o *ordering) mergeRuns(entries []sortEntry) (bool, error) {
	const minEntries, maxRuns = 16, 6
	if len(entries) < minEntries || len(entries) > kernel.Rows { // longer ones may be nearly sorted, and need no spare memory then
		return false, nil
	}
	ends := make([]int, 0, maxRuns)
	for i := 1; i < len(entries); i++ {
		if entries[i].rank < entries[i-1].rank {
			ends = append(ends, i)
			if len(ends) == maxRuns {
				return false, nil
			}
		}
	}
	ends = append(ends, len(entries))
	if err := extend(o.held, &o.spare, len(entries)); err != nil {
		return false, err
	}
	for i, end := range ends[1:] {
		merge(entries[:end], append(o.spare[:0], entries[:end]...), ends[i])
	}
	return true, nil
}

// merge merges the runs before and after a position. It does not branch on the ranks.
//
//go:noinline
func merge(dst, runs []sortEntry, middle int) {
	left, right, at := 0, middle, 0
	for ; left < middle && right < len(runs); at++ {
		isRight := int(kernel.Bit(runs[right].rank < runs[left].rank))
		dst[at] = runs[left^(left^right)&-isRight]
		left += 1 - isRight
		right += isRight
	}
	at += copy(dst[at:], runs[left:middle])
	copy(dst[at:], runs[right:])
}

// insertionSort gives up, and returns false, once it has moved more entries than a radix sort would. Ties keep their order in any case.
func insertionSort(entries []sortEntry) bool {
	moves := 1024
	for i := 1; i < len(entries); i++ {
		entry, at := entries[i], i
		for ; at > 0 && entries[at-1].rank > entry.rank; at-- {
			entries[at] = entries[at-1]
		}
		entries[at] = entry
		moves += 4 - (i - at)
		if moves < 0 {
			return false
		}
	}
	return true
}

// radixSort sorts by one byte after the other, from the lowest, and skips the bytes in which no ranks differ.
func (o *ordering) radixSort(entries []sortEntry) error {
	if err := extend(o.held, &o.spare, len(entries)); err != nil {
		return err
	}
	var differing uint64
	for i := range entries {
		differing |= entries[i].rank ^ entries[0].rank
	}
	from, to := entries, o.spare[:len(entries)]
	for shift := 0; shift < 64; shift += 8 {
		if uint8(differing>>shift) == 0 {
			continue
		}
		var positions [256]uint32
		for i := range from {
			positions[uint8(from[i].rank>>shift)]++
		}
		total := uint32(0)
		for digit, count := range positions {
			positions[digit] = total
			total += count
		}
		for _, entry := range from {
			digit := uint8(entry.rank >> shift)
			to[positions[digit]] = entry
			positions[digit]++
		}
		from, to = to, from
	}
	copy(entries, from)
	return o.e.ctx.Err()
}
