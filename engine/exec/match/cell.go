package match

import (
	"math"

	"github.com/zeebo/xxh3"

	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/query/calendar"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/column"
	"github.com/musterdb/muster/storage/schema"
)

// A cell is the hash of one value. Equal values have the same cell, whether they are stored or in a row.

// nullCell is the cell of no value. The cells of values are odd.
const nullCell = 0

// hasher makes the cells of one column.
type hasher struct {
	typ    schema.Type
	zone   *calendar.Zone
	buffer column.TextBuffer
	// asPrinted takes 1.9900000095367432 for 1.99. Before data format 13, a float of 32 bits was stored as the former.
	asPrinted   bool
	anySpelling bool // see Spec
	hasDecimals bool // some text so far may have ended in .0 or .00

	ints    []int64  // of a block
	ofTexts []uint64 // the cells of a part's dictionary
	// recent has the cells of stored texts by their codes in dict. It is made once so many were hashed that it may pay.
	recent *[recentTexts]codedCell
	dict   *column.Dict
	hashed int
}

const recentTexts = 4096

// codedCell is unused while its cell is nullCell.
type codedCell struct {
	code uint32
	cell uint64
}

// hasher returns that of a column of events. A load that replaces them sees every difference, and so corrects it.
func (s *Spec) hasher(col Column, zone *calendar.Zone) hasher {
	return hasher{typ: col.Type, zone: zone, asPrinted: !s.Hashes || col.Key, anySpelling: s.anySpelling && col.Key}
}

// ofRow returns the cell of the value that row i sets.
func (h *hasher) ofRow(c *change.Column, i int) uint64 {
	switch {
	case !c.Op(i).Sets():
		return nullCell
	case c.Type != h.typ, c.Type.Kind == schema.KindSet:
		return h.ofValue(c.Value(i))
	case c.Type.Kind == schema.KindText:
		return h.textCell(c.Text(i))
	case c.Type.Kind == schema.KindFloat:
		return h.floatCell(c.Floats[i])
	}
	return intCell(c.Ints[i])
}

// ofRows writes the cells of a column's rows to every step-th element of dst.
func (h *hasher) ofRows(dst []uint64, step int, c *change.Column, rows int) {
	isWhole := c.Ops == nil && c.Type == h.typ
	switch {
	case isWhole && c.Ints != nil:
		for i, n := range c.Ints[:rows] {
			dst[i*step] = intCell(n)
		}
	case c.Type == h.typ && c.Type.Kind == schema.KindText && c.Codes != nil:
		h.ofTexts = resized(h.ofTexts, c.Texts.Len())
		clear(h.ofTexts)
		for i, code := range c.Codes[:rows] {
			if !isWhole && !c.Op(i).Sets() {
				dst[i*step] = nullCell
				continue
			}
			if h.ofTexts[code] == nullCell {
				h.ofTexts[code] = h.textCell(c.Texts.At(int(code)))
			}
			dst[i*step] = h.ofTexts[code]
		}
	default:
		for i := range rows {
			dst[i*step] = h.ofRow(c, i)
		}
	}
}

// ofEvents writes the cells of some of a block's values to every step-th element of dst. A nil chunk has only nulls.
func (h *hasher) ofEvents(dst []uint64, step int, c *column.Chunk, indexes []uint32) {
	const unpackedPerRead = 16 // so many integers are widened in the time of reading one
	if c == nil || c.Type() != h.typ || h.typ.Kind == schema.KindSet || h.typ.Kind == schema.KindFloat || len(indexes)*unpackedPerRead < c.Len() {
		for k, i := range indexes {
			dst[k*step] = h.ofStored(c, int(i))
		}
		return
	}
	h.ints = resized(h.ints, c.Len())
	c.ReadInts(h.ints, 0)
	for k, i := range indexes {
		switch {
		case c.Null(int(i)):
			dst[k*step] = nullCell
		case h.typ.Kind == schema.KindText:
			dst[k*step] = h.codeCell(c.Dict(), uint32(h.ints[i]))
		default:
			dst[k*step] = intCell(h.ints[i])
		}
	}
}

// codeCell returns the cell of a dictionary's text.
func (h *hasher) codeCell(d *column.Dict, code uint32) uint64 {
	if h.dict != d {
		h.dict, h.recent, h.hashed = d, nil, 0
	}
	if h.recent == nil {
		h.hashed++
		if h.hashed == recentTexts/4 {
			h.recent = new([recentTexts]codedCell)
		}
		return h.textCell(d.TextIn(&h.buffer, code))
	}
	known := &h.recent[code%recentTexts]
	if known.code != code || known.cell == nullCell {
		*known = codedCell{code, h.textCell(d.TextIn(&h.buffer, code))}
	}
	return known.cell
}

// ofStored returns the cell of value i of a chunk. A nil chunk has only nulls.
func (h *hasher) ofStored(c *column.Chunk, i int) uint64 {
	switch {
	case c == nil, c.Null(i):
		return nullCell
	case c.Type() != h.typ, h.typ.Kind == schema.KindSet:
		return h.ofValue(c.Value(i))
	case h.typ.Kind == schema.KindText:
		return h.textCell(c.TextIn(&h.buffer, i))
	case h.typ.Kind == schema.KindFloat:
		return h.floatCell(c.Float(i))
	}
	return intCell(c.Int(i))
}

// ofValue is the slow way, for sets and for values of another type.
func (h *hasher) ofValue(v schema.Value) uint64 {
	if !v.Null() && v.Type() != h.typ {
		// A value that does not fit the type stays as it is, and so differs from those that do.
		if converted, fits := scalar.Convert(v, h.typ, h.zone, false); fits {
			v = converted
		}
	}
	switch v.Kind {
	case schema.KindNull:
		return nullCell
	case schema.KindText:
		return xxh3.HashString(v.S) | 1
	case schema.KindFloat:
		return h.floatCell(v.F)
	case schema.KindSet:
		cell := uint64(len(v.Set))
		for _, element := range v.Set {
			cell = xxh3.HashStringSeed(element, cell)
		}
		return cell | 1
	}
	return intCell(v.I)
}

func (h *hasher) textCell(text []byte) uint64 {
	if n := len(text); n > 2 && (text[n-2] == '.' || text[n-3] == '.') && text[n-1] == '0' {
		h.hasDecimals = true
		if h.anySpelling {
			text, _ = SpellingOf(text)
		}
	}
	return xxh3.Hash(text) | 1
}

// floatCell takes -0 for 0, as storage does.
func (h *hasher) floatCell(f float64) uint64 {
	if h.asPrinted && float64(float32(f)) == f {
		f = scalar.FromFloat32(float32(f))
	}
	return mix(math.Float64bits(f+0)) | 1
}

func intCell(n int64) uint64 { return mix(uint64(n)) | 1 }

func idCell(id uint64) uint64 {
	if id == 0 {
		return nullCell
	}
	return mix(id) | 1
}

// mix is the finalizer of splitmix64.
func mix(x uint64) uint64 {
	x += 0x9E3779B97F4A7C15
	x = (x ^ x>>30) * 0xBF58476D1CE4E5B9
	x = (x ^ x>>27) * 0x94D049BB133111EB
	return x ^ x>>31
}

// cellTable holds the cells of some rows or stored events, those of one next to each other.
type cellTable struct {
	width int
	cells []uint64
}

func (t *cellTable) of(i int) []uint64 { return t.cells[i*t.width : (i+1)*t.width] }

// digest returns one hash of all cells of a row.
func (t *cellTable) digest(i int) uint64 {
	var sum uint64
	for _, cell := range t.of(i) {
		sum = Fold(sum, cell)
	}
	return sum
}

// Fold adds a cell to a hash of several.
func Fold(sum, cell uint64) uint64 { return mix(sum ^ cell) }

// Width returns how many cells a row has: one for each column, and with CompareIDs a last one for the event id.
func (s *Spec) Width() int {
	if s.CompareIDs {
		return len(s.Columns) + 1
	}
	return len(s.Columns)
}

// FillCells writes the cells of some rows into a zeroed array, row after row. The cell of no value is 0.
func (s *Spec) FillCells(cells []uint64, part *change.Track, zone *calendar.Zone) {
	table := cellTable{s.Width(), cells}
	for c := range part.Props {
		col := &part.Props[c]
		h := s.hasher(s.Columns[col.ID], zone)
		if part.Rows() > 0 {
			h.ofRows(cells[col.ID:], table.width, col, part.Rows())
		}
	}
	if s.CompareIDs {
		for i, id := range part.EventIDs {
			table.of(i)[len(s.Columns)] = idCell(id)
		}
	}
}

// IdentityOf returns what identifies a row within its contact: the hash of its key, or else its event id; 0 if it has neither. Only a
// key needs the row's cells.
func (s *Spec) IdentityOf(part *change.Track, row int, cells []uint64) uint64 {
	if !s.ByKey && s.ByID && part.EventIDs != nil {
		return part.EventIDs[row]
	}
	if !s.ByKey {
		return 0
	}
	digest := s.keySeed(part.Times[row])
	for c, col := range s.Columns {
		if col.Key {
			digest = Fold(digest, cells[c])
		}
	}
	return digest
}

// ScopeOf returns one hash of the cells that a row has in the columns of the scope.
func (s *Spec) ScopeOf(cells []uint64) (digest uint64) {
	for c, col := range s.Columns {
		if col.Scope {
			digest = Fold(digest, cells[c])
		}
	}
	return digest
}

func (s *Spec) keySeed(ms int64) uint64 {
	if s.TimeInKey {
		return intCell(ms)
	}
	return 0
}
