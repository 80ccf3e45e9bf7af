package aggregate

// SortByRow sorts entries by their lowest 16 bits, a contact's row, and leaves those of one row in their order. spare is as long as
// they are. It goes by one byte and then by the other, since 256 counters stay in the nearest cache and 65,536 do not.
func SortByRow(entries, spare []uint64) {
	var byLow, byHigh [256]uint32 // where the next entry with each byte goes
	for _, e := range entries {
		byLow[uint8(e)]++
		byHigh[uint8(e>>8)]++
	}
	toStarts(&byLow)
	toStarts(&byHigh)
	for _, e := range entries {
		at := byLow[uint8(e)]
		byLow[uint8(e)] = at + 1
		spare[at] = e
	}
	for _, e := range spare[:len(entries)] {
		at := byHigh[uint8(e>>8)]
		byHigh[uint8(e>>8)] = at + 1
		entries[at] = e
	}
}

// toStarts replaces each count by the sum of those before it.
func toStarts(counts *[256]uint32) {
	sum := uint32(0)
	for i, n := range counts {
		counts[i] = sum
		sum += n
	}
}
