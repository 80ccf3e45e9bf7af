package column

import (
	"encoding/binary"
	"unsafe"

	"github.com/musterdb/muster/storage/slab"
)

// setStore holds the sets of an attribute's chunk. As in an Arrow list, the codes of the rows lie one behind the other.
// Unlike there, they are cut into groups of rows, so that changing a row moves a few hundred bytes, and a row has a byte
// for its length instead of four for its offset. The lengths are the chunk's data.
type setStore struct {
	groups []setGroup     // up to the last row with a code in a group
	large  map[int][]byte // the entries of sets of more than maxInline codes, by row; their length in the chunk is 0
}

const (
	groupRows = 256
	stride    = 16  // rows whose lengths are two words
	maxInline = 255 // fits a byte, and the codes of a group can be counted in 16 bits
)

// setGroup is the codes of groupRows rows.
type setGroup struct {
	codeList
	starts [groupRows / stride]uint16 // how many codes lie before the first row of each stride
}

// codeList is codes of 1, 2 or 4 bytes each, in little endian.
type codeList struct {
	bytes []byte
	shift uint8 // a code has 2^shift bytes
}

// listOf returns the codes of an entry.
func listOf(entry []byte) codeList {
	if len(entry) == 0 {
		return codeList{}
	}
	return codeList{entry[1:], entry[0] >> 1}
}

func (l codeList) len() int { return len(l.bytes) >> l.shift }

func (l codeList) at(j int) uint32 {
	switch l.shift {
	case 0:
		return uint32(l.bytes[j])
	case 1:
		return uint32(binary.LittleEndian.Uint16(l.bytes[2*j:]))
	}
	return binary.LittleEndian.Uint32(l.bytes[4*j:])
}

// put stores codes, which fit, from place j on.
func (l codeList) put(j int, codes []uint32) {
	switch to := l.bytes[j<<l.shift:]; l.shift {
	case 0:
		for k, code := range codes {
			to[k] = byte(code)
		}
	case 1:
		for k, code := range codes {
			binary.LittleEndian.PutUint16(to[2*k:], uint16(code))
		}
	default:
		for k, code := range codes {
			binary.LittleEndian.PutUint32(to[4*k:], code)
		}
	}
}

// resize makes the list n codes long, and wide enough for a code. It keeps the codes that remain, and moves if a quarter
// of its memory would be unused.
func (l *codeList) resize(a *slab.Arena, n int, code uint32) {
	old := *l
	l.shift = max(l.shift, entryWidth(code)>>1)
	size := n << l.shift
	if l.shift == old.shift && size <= cap(l.bytes) && 4*slab.Size(size) > 3*cap(l.bytes) {
		l.bytes = l.bytes[:size]
		return
	}
	l.bytes = a.Allocate(size)
	if l.shift == old.shift {
		copy(l.bytes, old.bytes)
	} else {
		for j := range min(n, old.len()) {
			l.put(j, []uint32{old.at(j)})
		}
	}
	a.Free(old.bytes)
}

// replace puts ascending codes in the place of n codes from place j on.
func (l *codeList) replace(a *slab.Arena, j, n int, codes []uint32) {
	before, greatest := l.len(), uint32(0)
	if len(codes) > 0 {
		greatest = codes[len(codes)-1]
	}
	after := before - n + len(codes)
	l.resize(a, max(before, after), greatest)
	copy(l.bytes[(j+len(codes))<<l.shift:], l.bytes[(j+n)<<l.shift:before<<l.shift])
	l.put(j, codes)
	l.resize(a, after, 0)
}

// sumLengths adds up the first n lengths of the stride that begins at a row. The memory of lengths has whole strides.
func sumLengths(lengths []byte, first, n int) int {
	const even = 0x00ff00ff00ff00ff
	words := lengths[first : first+stride]
	low := binary.LittleEndian.Uint64(words) & (1<<(8*n) - 1)
	high := binary.LittleEndian.Uint64(words[8:]) & (1<<(8*max(n-8, 0)) - 1)
	return int((low&even + low>>8&even + high&even + high>>8&even) * 0x0001000100010001 >> 48)
}

// start returns how many codes of the group lie before a row of the chunk.
func (g *setGroup) start(lengths []byte, row int) int {
	return int(g.starts[row%groupRows/stride]) + sumLengths(lengths, row-row%stride, row%stride)
}

// recount sets the starts of the group that begins at a row.
func (g *setGroup) recount(lengths []byte, first int) {
	before := 0
	for k := range g.starts {
		g.starts[k] = uint16(before)
		if row := first + stride*k; row < len(lengths) {
			before += sumLengths(lengths, row, stride)
		}
	}
}

// get returns the codes of a row; they alias the store.
func (s *setStore) get(lengths []byte, row int) codeList {
	n := int(lengths[row])
	if n == 0 {
		return listOf(s.large[row])
	}
	g := &s.groups[row/groupRows]
	from := g.start(lengths, row)
	return codeList{g.bytes[from<<g.shift : (from+n)<<g.shift], g.shift}
}

// group returns the group of a row, to be written.
func (s *setStore) group(row int) *setGroup {
	for len(s.groups) <= row/groupRows {
		s.groups = append(s.groups, setGroup{})
	}
	return &s.groups[row/groupRows]
}

// set replaces the codes of a row.
func (s *setStore) set(a *slab.Arena, lengths []byte, row int, codes []uint32) {
	if entry, ok := s.large[row]; ok {
		a.Free(entry)
		delete(s.large, row)
	}
	if len(codes) > maxInline {
		s.putLarge(a, row, codes)
		codes = nil
	}
	old := int(lengths[row])
	if old == 0 && len(codes) == 0 {
		return
	}
	g := s.group(row)
	g.replace(a, g.start(lengths, row), old, codes)
	lengths[row] = byte(len(codes))
	for k := row%groupRows/stride + 1; k < len(g.starts); k++ {
		g.starts[k] += uint16(len(codes) - old)
	}
}

func (s *setStore) putLarge(a *slab.Arena, row int, codes []uint32) {
	if s.large == nil {
		s.large = map[int][]byte{}
	}
	size := 1 + len(codes)*int(entryWidth(codes[len(codes)-1]))
	s.large[row] = appendEntry(a.Allocate(size)[:0], codes)
}

// setRun is the sets of neighbouring rows: that of the i-th is codes[off[i]:off[i+1]], if it is present.
type setRun struct {
	codes, off []uint32
	present    Present
}

func (r *setRun) len() int { return len(r.off) - 1 }

func (r *setRun) at(i int) []uint32 {
	if !r.present.At(i) {
		return nil
	}
	return r.codes[r.off[i]:r.off[i+1]]
}

// appendRun stores the sets of the rows from first on, before which all other sets lie.
func (s *setStore) appendRun(a *slab.Arena, lengths []byte, first int, run *setRun) {
	for from, end := first, first+run.len(); from < end; {
		to := min(from-from%groupRows+groupRows, end)
		if run.present == nil && s.appendInline(a, lengths, from, run.codes, run.off[from-first:to-first+1]) {
			from = to
			continue
		}
		added, greatest := 0, uint32(0)
		for row := from; row < to; row++ {
			if codes := run.at(row - first); len(codes) > maxInline {
				s.putLarge(a, row, codes)
			} else if len(codes) > 0 {
				lengths[row] = byte(len(codes))
				added, greatest = added+len(codes), max(greatest, codes[len(codes)-1])
			}
		}
		if added > 0 {
			g := s.group(from)
			at := g.len()
			g.resize(a, at+added, greatest)
			for row := from; row < to; row++ {
				codes := run.at(row - first)[:lengths[row]]
				g.put(at, codes)
				at += len(codes)
			}
			g.recount(lengths, from-from%groupRows)
		}
		from = to
	}
}

// appendInline is appendRun for rows of one group, whose codes it copies at once. It returns false if a set is too large for that.
func (s *setStore) appendInline(a *slab.Arena, lengths []byte, first int, codes, off []uint32) bool {
	own := lengths[first:][:len(off)-1]
	for i := range own {
		length := off[i+1] - off[i]
		if length > maxInline {
			return false
		}
		own[i] = byte(length)
	}
	codes = codes[off[0]:off[len(own)]]
	if len(codes) > 0 {
		g := s.group(first)
		at := g.len()
		g.resize(a, at+len(codes), unionOf(codes))
		g.put(at, codes)
		g.recount(lengths, first-first%groupRows)
	}
	return true
}

func (s *setStore) clone(a *slab.Arena) setStore {
	d := setStore{groups: append([]setGroup(nil), s.groups...)}
	for k := range d.groups {
		d.groups[k].bytes = slab.Clone(a, d.groups[k].bytes)
	}
	if len(s.large) > 0 {
		d.large = make(map[int][]byte, len(s.large))
	}
	for row, entry := range s.large {
		d.large[row] = slab.Clone(a, entry)
	}
	return d
}

func (s *setStore) free(a *slab.Arena) {
	for k := range s.groups {
		a.Free(s.groups[k].bytes)
	}
	for _, entry := range s.large {
		a.Free(entry)
	}
}

// mapEntryBytes is about what a map takes for a small key and a slice.
const mapEntryBytes = 56

func (s *setStore) bytes() int64 {
	n := cap(s.groups) * int(unsafe.Sizeof(setGroup{}))
	for k := range s.groups {
		n += cap(s.groups[k].bytes)
	}
	for _, entry := range s.large {
		n += mapEntryBytes + cap(entry)
	}
	return int64(n)
}
