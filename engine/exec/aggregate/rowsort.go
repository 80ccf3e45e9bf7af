package aggregate

import "github.com/musterdb/muster/engine/exec/internal/bycontact"

// SortByRow is a stable radix sort by the low 16 bits, which hold a contact's row. spare must be as long as entries. It
// makes two passes of one byte, because 256 counters fit the L1 cache and 65,536 do not.
func SortByRow(entries, spare []uint64) {
	var byLow, byHigh [256]uint32 // where the next entry with each byte goes
	for _, e := range entries {
		byLow[uint8(e)]++
		byHigh[uint8(e>>8)]++
	}
	bycontact.ToStarts(byLow[:])
	bycontact.ToStarts(byHigh[:])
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
