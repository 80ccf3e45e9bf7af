package tabular

import (
	"bytes"
	"encoding/binary"
	"math/bits"
	"slices"
	"unicode/utf8"

	"github.com/musterdb/muster/engine/tabular/rowtext"
	"github.com/musterdb/muster/storage/schema"
)

// Nearly all rows of a CSV are plain: one line, as many fields as the header, no quote but around a field or doubled within it, and no mark. A run of them is read
// in two steps: the fields are found, 64 bytes at a time, and then copied column by column. Any other row ends the run and is left to
// csvReader.row, which would give the same for all of them.

const (
	runFields = 4096 // about the most of a run, so that their places and bytes stay in a near cache
	scanBytes = 64   // that are searched at once
	copyBytes = 16   // that are copied at once
)

// extent is where the text of a field lies in the buffer.
type extent struct{ from, to uint32 }

// addPlain adds the plain rows at the beginning of the buffer and says whether there were any.
func (c *csvReader) addPlain(b *Batch) bool {
	if c.slowPathOnly || c.padded || c.escaped || len(c.ahead) > 0 || c.lines.line < c.slowPathUntil || c.joined.rejectTo > 0 {
		return false
	}
	// So much is searched that all that is copied at once lies in the buffer, and no field is too long.
	data := c.lines.data()
	searched := min(len(data)-copyBytes, schema.MaxTextBytes, BatchBytes-b.bytes)
	if searched < scanBytes {
		return false
	}
	width := len(c.header)
	rows, n := c.split(data[:searched], min(BatchRows-b.Source, runFields/width+1, searched/width))
	if rows == 0 {
		return false
	}
	if !utf8.Valid(data[:n]) { // the separators are ASCII, so the fields are UTF-8 if all of it is
		c.slowPathUntil = c.lines.line + int64(rows)
		return false
	}
	at := 0
	for i := range width {
		places := c.places[i : rows*width]
		if c.nameless != nil && c.nameless[i] {
			for k := 0; k < len(places); k += width {
				c.noteSkipped(i, data[places[k].from:places[k].to])
			}
			continue
		}
		if c.dialect.Nulls != nil {
			c.dropNulls(data, places)
		}
		b.Columns[at].addPlaces(b.Rows, data, places, width)
		if c.doubled[i] {
			b.Columns[at].undouble(b.Rows, c.quote)
		}
		if c.quotedMarker[i] {
			c.markQuotedMarkers(&b.Columns[at], b.Rows, data, places)
		}
		at++
	}
	for i := range rows {
		b.addRow(c.lines.line + int64(i))
	}
	b.bytes += n
	c.lines.pos += n
	c.lines.line += int64(rows)
	return true
}

// dropNulls empties the fields of a column that were said to stand for null.
func (c *csvReader) dropNulls(data []byte, places []extent) {
	for k := 0; k < len(places); k += len(c.header) {
		if p := &places[k]; c.dialect.isNull(data[p.from:p.to]) {
			p.to = p.from
		}
	}
}

// markQuotedMarkers notes the null markers in quotes among the fields of a column, which are its cells from a row on.
func (c *csvReader) markQuotedMarkers(col *Column, row int, data []byte, places []extent) {
	for k := 0; k < len(places); k += len(c.header) {
		if p := places[k]; p.from > 0 && data[p.from-1] == c.quote && isNullMarker(data[p.from:p.to]) {
			col.quotedMarkers.add(row)
		}
		row++
	}
}

// split finds the places of at most so many plain rows, and returns how many they are and their bytes.
func (c *csvReader) split(data []byte, most int) (rows, n int) {
	width, comma := len(c.header), c.comma
	c.places = slices.Grow(c.places[:0], most*width)[:most*width]
	c.doubled = append(c.doubled[:0], make([]bool, width)...)
	c.quotedMarker = append(c.quotedMarker[:0], make([]bool, width)...)
	signs := structuralBytes{ones * uint64(comma), ones * uint64(c.quote)}
	base, found := -scanBytes, uint64(0) // the bits of found are the signs in data[base:] that were not looked at
	for ; rows < most; rows++ {
		row, from := c.places[rows*width:][:width], n
		quotes := 0 // that the field has had
		for i := 0; i < width; {
			for found == 0 {
				base += scanBytes
				if base+scanBytes > len(data) {
					return rows, n
				}
				found = signs.in((*[scanBytes]byte)(data[base:]))
			}
			at := base + bits.TrailingZeros64(found)
			found &= found - 1
			sign, to := data[at], at
			if sign != comma || quotes > 0 || i == width-1 {
				switch {
				case sign == c.quote && (quotes == 1 || quotes == 0 && at == from):
					quotes++
					continue
				case quotes == 1 && sign == comma:
					continue
				case sign == c.quote && quotes == 2 && data[at-1] == c.quote && c.mayDouble(row[:i]):
					quotes, c.doubled[i] = 1, true
					continue
				case sign == c.quote, quotes == 1, (sign == '\n') != (i == width-1):
					return rows, n
				case sign == '\n' && to > from && data[to-1] == '\r':
					to--
				}
				if quotes == 2 {
					from, to, quotes = from+1, to-1, 0
					if data[to] != c.quote || !c.plainlyQuoted(data[from:to]) {
						return rows, n
					}
					if isNullMarker(data[from:to]) {
						c.quotedMarker[i] = true
					}
				}
			}
			if first := data[from]; first == '\'' || first == '=' {
				return rows, n
			}
			row[i] = extent{uint32(from), uint32(to)}
			from = at + 1
			i++
		}
		if !c.plainlyRow(data, row) {
			return rows, n
		}
		n = from
	}
	return rows, n
}

// mayDouble says whether the next field may keep doubled quotes for now, because nothing compares its text before undouble.
func (c *csvReader) mayDouble(before []extent) bool {
	return len(before) > 0 && before[0].to > before[0].from && c.dialect.Nulls == nil
}

// plainlyQuoted says whether the quotes around a text tell nothing new of it or of the file.
func (c *csvReader) plainlyQuoted(text []byte) bool {
	if len(text) == 0 {
		return c.emptyIsNull()
	}
	return c.needless || rowtext.MayQuote(text)
}

// plainlyRow says whether a line cannot be anything but a row.
func (c *csvReader) plainlyRow(data []byte, row []extent) bool {
	for _, p := range row {
		if lead := data[p.from:p.to]; len(lead) > 0 {
			return !c.misleads(lead) && !beginsFile(lead)
		}
	}
	return false
}

func beginsFile(text []byte) bool { return bytes.HasPrefix(text, []byte(rowtext.ByteOrderMark)) }

const (
	ones = 0x0101010101010101
	lows = 0x7f7f7f7f7f7f7f7f
)

// structuralBytes has the separator and the quote, each in all bytes of a word. With the line feed they are the signs, which are ASCII.
type structuralBytes struct{ comma, quote uint64 }

// in returns a bit for each byte that is a sign.
func (s structuralBytes) in(text *[scanBytes]byte) (found uint64) {
	for i := 0; i < scanBytes; i += 8 {
		word := binary.LittleEndian.Uint64(text[i:])
		low := word & lows
		// Adding 0x7f sets the high bit of a byte unless it is 0, and carries nothing into the next.
		others := ((low^s.comma)+lows)&((low^s.quote)+lows)&((low^ones*'\n')+lows) | word
		found = found>>8 | (^(others|lows)*0x0002040810204081)&(0xff<<56) // the product gathers the high bits in its top byte
	}
	return found
}

// addPlaces appends every step-th extent as a cell, starting at row. An empty one is null. data must have copyBytes readable
// bytes after each.
func (c *Column) addPlaces(row int, data []byte, places []extent, step int) {
	rows := (len(places) + step - 1) / step
	if len(c.Texts.Off) == 0 {
		c.Texts.Off = append(c.Texts.Off, 0)
	}
	c.markAll(row, rows)
	had := len(c.Texts.Off)
	c.Texts.Off = slices.Grow(c.Texts.Off, rows)[:had+rows]
	ends, n := c.Texts.Off[had:], len(c.Texts.Bytes)
	texts := c.Texts.Bytes[:cap(c.Texts.Bytes)]
	for i := range ends {
		p := places[i*step]
		size := int(p.to - p.from)
		if n+size+copyBytes > len(texts) {
			texts = slices.Grow(texts[:n], size+copyBytes)
			texts = texts[:cap(texts)]
		}
		switch {
		case size == 0:
			c.Valid[(row+i)>>6] &^= 1 << ((row + i) & 63)
		case size <= copyBytes: // what is too much is written over by the next
			*(*[copyBytes]byte)(texts[n:]) = [copyBytes]byte(data[p.from:])
		default:
			copy(texts[n:], data[p.from:p.to])
		}
		n += size
		ends[i] = uint32(n)
	}
	c.Texts.Bytes = texts[:n]
}

// undouble leaves one of each two quotes in the cells from a row on.
func (c *Column) undouble(row int, quote byte) {
	texts, off := c.Texts.Bytes, c.Texts.Off[row:]
	from, to := off[0], off[0]
	for i := 1; i < len(off); i++ {
		for ; from < off[i]; from, to = from+1, to+1 {
			texts[to] = texts[from]
			if texts[from] == quote {
				from++
			}
		}
		off[i] = to
	}
	c.Texts.Bytes = texts[:to]
}
