package idorder

import (
	"bytes"
	"encoding/binary"
	"slices"

	"github.com/musterdb/muster/engine/internal/recycle"
	"github.com/musterdb/muster/storage"
	"github.com/musterdb/muster/storage/column"
	"github.com/musterdb/muster/storage/schema"
)

// idReader reads the ids of a chunk as texts.
type idReader struct {
	ids    *storage.IDs
	digits [20]byte
}

// at returns the id of a live row, valid until the next call.
func (r *idReader) at(row uint16) []byte {
	if values := r.ids.Chunk(); values.Enc() == column.Plain {
		return values.Text(int(row))
	}
	return r.ids.Append(r.digits[:0], int(row))
}

func sortChunk(v *storage.View, chunk int) []uint16 {
	rows := make([]uint16, 0, v.ChunkLive(chunk))
	live := v.Live(chunk)
	for row := range v.ChunkLen(chunk) {
		if has(live, uint16(row)) {
			rows = append(rows, uint16(row))
		}
	}
	sortRows(v.IDColumn(chunk), rows)
	return rows
}

// A key has keyBytes of an id, padded with zeros, and below them the row.
const (
	keyBytes = 6
	rowBits  = 16
	rowMask  = 1<<rowBits - 1
)

func sortRows(ids *storage.IDs, rows []uint16) {
	room := recycle.Dirty[uint64](2 * len(rows))
	defer recycle.Free(&room)
	keys, spare := room[:len(rows)], room[len(rows):]
	for i, row := range rows {
		keys[i] = uint64(row)
	}
	sortFrom(&idReader{ids: ids}, keys, spare, 0)
	for i, key := range keys {
		rows[i] = uint16(key)
	}
}

// sortFrom sorts the keys of rows whose ids are equal before an offset.
func sortFrom(r *idReader, keys, spare []uint64, offset int) {
	if offset >= schema.MaxIDBytes { // they differ only in the zeros at their ends
		slices.SortFunc(keys, func(a, b uint64) int { return bytes.Compare(r.ids.ID(int(a&rowMask)), r.ids.ID(int(b&rowMask))) })
		return
	}
	for i, key := range keys {
		var padded [8]byte
		id := r.at(uint16(key))
		copy(padded[:keyBytes], id[min(offset, len(id)):])
		keys[i] = binary.BigEndian.Uint64(padded[:]) | key&rowMask
	}
	sortKeys(keys, spare[:len(keys)])
	for len(keys) > 0 {
		tied := 1
		for tied < len(keys) && keys[tied]>>rowBits == keys[0]>>rowBits {
			tied++
		}
		if tied > 1 {
			sortFrom(r, keys[:tied], spare, offset+keyBytes)
		}
		keys = keys[tied:]
	}
}

// sortKeys is a radix sort. It takes an even number of passes, so the result is in keys.
func sortKeys(keys, spare []uint64) {
	const fewKeys = 256
	if len(keys) <= fewKeys || slices.IsSorted(keys) {
		slices.Sort(keys)
		return
	}
	for shift := rowBits; shift < 64; shift += 8 {
		var places [256]int
		for _, key := range keys {
			places[byte(key>>shift)]++
		}
		before := 0
		for digit, count := range places {
			places[digit] = before
			before += count
		}
		for _, key := range keys {
			digit := byte(key >> shift)
			spare[places[digit]] = key
			places[digit]++
		}
		keys, spare = spare, keys
	}
}
