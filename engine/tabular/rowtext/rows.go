package rowtext

import (
	"slices"
	"sync"
	"unsafe"

	"github.com/musterdb/muster/engine/internal/digits"
	"github.com/musterdb/muster/storage/schema"
)

// Rows are encoded a block at a time, in two steps. First a type-specific loop formats each column into a strip; a text column
// that needs no escaping is already one. Then the strips are interleaved into rows. That step copies in fixed units of short
// bytes, and the next cell overwrites any excess.

const (
	blockRows = 512 // numbers of so many rows stay in the nearest cache
	short     = 16  // bytes that are copied at once

	blockBytes = 1 << 20 // about the most that the texts of a column in a block take, unless one is longer
)

// strip holds a column's formatted cells, concatenated: cell i ends where i+1 begins.
type strip struct {
	joint []byte // what stands before each cell, readable to a multiple of short
	ends  []int32
	text  []byte
}

// block is memory for the strips of a block.
type block struct {
	strips []strip
	own    []strip // those that were printed
}

var blocks = sync.Pool{New: func() any { return new(block) }}

// appendRows appends rows of at least one column.
func (e *Encoder) appendRows(dst []byte, cols []column, rows int) []byte {
	b := blocks.Get().(*block)
	defer blocks.Put(b)
	b.strips = slices.Grow(b.strips[:0], len(cols))[:len(cols)]
	for len(b.own) < len(cols) {
		b.own = append(b.own, strip{})
	}
	after := e.join(cols, b.strips)
	for from := 0; from < rows; {
		to := blockEnd(cols, from, rows)
		size := (to - from) * e.joints
		for j := range cols {
			s := &b.strips[j]
			if c := &cols[j]; c.asItIs {
				s.ends, s.text = c.ends[from:to+1], c.text
			} else {
				b.own[j].print(e.form, c, from, to)
				s.ends, s.text = b.own[j].ends, b.own[j].text
			}
			size += int(s.ends[to-from] - s.ends[0])
		}
		if cap(dst)-len(dst) < size+short { // the rows to come will be much like these
			dst = slices.Grow(dst, max(size+short, min((size+short)*(1+(rows-from)/(to-from)), blockBytes)))
		}
		dst = joinRows(dst, b.strips, after, to-from)
		from = to
	}
	b.forget()
	return dst
}

// blockEnd returns where the block that begins at a row ends: where texts are long it is shorter.
func blockEnd(cols []column, from, rows int) int {
	to := min(from+blockRows, rows)
	for j := range cols {
		for to > from+1 && cols[j].textBytes(from, to) > blockBytes {
			to -= (to - from) / 2
		}
	}
	return to
}

// forget drops the references to the record, and buffers that are too large to pool.
func (b *block) forget() {
	clear(b.strips)
	for j := range b.own {
		if cap(b.own[j].text) > blockBytes {
			b.own[j] = strip{}
		}
	}
}

// join finds the columns that can be copied verbatim, chooses the separators, and returns the row terminator.
func (e *Encoder) join(cols []column, strips []strip) []byte {
	quote := 0
	for j := range cols {
		c, left := &cols[j], quote
		quote = 0
		if e.form == CSV {
			c.asItIs = c.kind == schema.KindText && c.lookalikes == nil && c.bare() && cleanCSV(c.ends, c.text)
		} else if c.kind == schema.KindText && c.valid == nil && cleanJSON(c.ends, c.text) {
			c.asItIs, quote = true, 1
		}
		strips[j].joint = e.before[j][left][quote]
	}
	return e.after[quote]
}

// joinRows interleaves strips into rows. dst must have capacity for them, plus short bytes.
func joinRows(dst []byte, strips []strip, after []byte, rows int) []byte {
	quick := rows
	for j := range strips {
		quick = strips[j].quick(quick)
	}
	n := len(dst)
	to := unsafe.Pointer(unsafe.SliceData(dst))
	for i := range quick {
		for j := range strips {
			// All is read before anything is written, since a load may have to wait for the addresses of the stores before it.
			s := &strips[j]
			ends := (*[2]int32)(unsafe.Add(unsafe.Pointer(unsafe.SliceData(s.ends)), 4*i)) // i is below quick
			cell, size := unsafe.Add(unsafe.Pointer(unsafe.SliceData(s.text)), ends[0]), int(ends[1]-ends[0])
			n += put(unsafe.Add(to, n), unsafe.Pointer(unsafe.SliceData(s.joint)), len(s.joint))
			n += put(unsafe.Add(to, n), cell, size)
		}
		n += put(unsafe.Add(to, n), unsafe.Pointer(unsafe.SliceData(after)), len(after))
	}
	dst = dst[:n]
	for i := quick; i < rows; i++ { // behind these there may be no bytes to read
		for j := range strips {
			s := &strips[j]
			dst = append(append(dst, s.joint...), s.text[s.ends[i]:s.ends[i+1]]...)
		}
		dst = append(dst, after...)
	}
	return dst
}

// quick returns how many leading rows can safely be read short bytes past their end.
func (s *strip) quick(rows int) int {
	last := len(s.text) - short
	for rows > 0 && int(s.ends[rows]) > last {
		rows--
	}
	return rows
}

// put copies a text in steps of short bytes and returns its length. Up to short bytes more are read and written.
func put(to, from unsafe.Pointer, n int) int {
	*(*[short]byte)(to) = *(*[short]byte)(from)
	for k := short; k < n; k += short {
		*(*[short]byte)(unsafe.Add(to, k)) = *(*[short]byte)(unsafe.Add(from, k))
	}
	return n
}

// print makes the strip of rows of a column.
func (s *strip) print(f Form, c *column, from, to int) {
	s.ends = append(slices.Grow(s.ends[:0], to-from+1), 0)
	s.text = slices.Grow(s.text[:0], (to-from+1)*len(digits.Room{}))
	null := "null"
	if f == CSV {
		null = ""
	}
	switch c.kind {
	case schema.KindInt:
		s.printInts(c, null, from, to)
	case schema.KindDecimal:
		s.printDecimals(c, null, from, to)
	case schema.KindTimestamp:
		if c.zone == nil && !c.isWallClock {
			s.printTimestamps(c, null, f != CSV, from, to)
		} else {
			s.printAny(f, c, null, from, to)
		}
	case schema.KindText:
		if f != CSV && cleanJSON(c.ends[from:to+1], c.text) {
			s.printCleanStrings(c, from, to)
		} else {
			s.printAny(f, c, null, from, to)
		}
	case schema.KindSet:
		if c.elems.ends != nil && cleanJSON(c.elems.ends[c.ends[from]:c.ends[to]+1], c.elems.text) {
			s.printCleanSets(f, c, null, from, to)
		} else {
			s.printAny(f, c, null, from, to)
		}
	default:
		s.printAny(f, c, null, from, to)
	}
	s.text = slices.Grow(s.text, short)
	s.text = s.text[:len(s.text)+short] // to be read, not to be used
}

func (s *strip) printInts(c *column, null string, from, to int) {
	n, text := 0, s.text[:cap(s.text)]
	ends := s.ends[:to-from+1]
	for i, v := range c.ints[from:to] {
		if c.valid != nil && c.null(from+i) {
			n += copy(text[n:], null)
		} else {
			n += digits.PutInt((*digits.Room)(text[n:]), v)
		}
		ends[i+1] = int32(n)
	}
	s.ends, s.text = ends, text[:n]
}

func (s *strip) printDecimals(c *column, null string, from, to int) {
	text, ends := s.text, s.ends[:to-from+1]
	for i, v := range c.decimals[from:to] {
		n := len(text)
		switch low := int64(v.LowBits()); {
		case c.valid != nil && c.null(from+i):
			text = append(text, null...)
		case c.scale == 2 && low>>63 == v.HighBits() && cap(text)-n >= len(digits.Room{}):
			text = text[:n+digits.PutMoney((*digits.Room)(text[n:n+len(digits.Room{})]), low)]
		default:
			text = appendDecimal(text, v, c.scale)
		}
		ends[i+1] = int32(len(text))
	}
	s.ends, s.text = ends, text
}

func (s *strip) printTimestamps(c *column, null string, inQuotes bool, from, to int) {
	text := slices.Grow(s.text, (to-from)*(len(timeRoom{})+2))
	text = text[:cap(text)]
	n, ends, tables := 0, s.ends[:to-from+1], tablesOfTimes()
	for i, ms := range c.ints[from:to] {
		switch {
		case c.valid != nil && c.null(from+i):
			n += copy(text[n:], null)
		case inQuotes:
			text[n] = '"'
			n += 1 + tables.putTimestamp((*timeRoom)(text[n+1:]), ms)
			text[n] = '"'
			n++
		default:
			n += tables.putTimestamp((*timeRoom)(text[n:]), ms)
		}
		ends[i+1] = int32(n)
	}
	s.ends, s.text = ends, text[:n]
}

// printCleanStrings prints texts that need no escapes as JSON strings, and the nulls among them.
func (s *strip) printCleanStrings(c *column, from, to int) {
	const null = "null"
	text := slices.Grow(s.text, c.textBytes(from, to)+(to-from)*len(null)+short)
	text = text[:cap(text)]
	n, ends := 0, s.ends[:to-from+1]
	for i := from; i < to; i++ {
		if c.null(i) {
			n += copy(text[n:n+len(null)], null)
		} else {
			text[n] = '"'
			n += 2 + putText(text[n+1:], c.text[c.ends[i]:], int(c.ends[i+1]-c.ends[i]))
			text[n-1] = '"'
		}
		ends[i-from+1] = int32(n)
	}
	s.ends, s.text = ends, text[:n]
}

// printCleanSets prints sets whose elements need no escapes. In CSV such an array stands in quotes, and so has its own twice.
func (s *strip) printCleanSets(f Form, c *column, null string, from, to int) {
	opening, between, closing := newMark(`["`), newMark(`","`), newMark(`"]`)
	if f == CSV {
		opening, between, closing = newMark(`"[""`), newMark(`"",""`), newMark(`""]"`)
	}
	marks := to - from + int(c.ends[to]-c.ends[from])
	text := slices.Grow(s.text, c.textBytes(from, to)+marks*len(mark{}.text)+short)
	text = text[:cap(text)]
	n, ends := 0, s.ends[:to-from+1]
	for i := from; i < to; i++ {
		switch {
		case c.null(i):
			n += copy(text[n:], null)
		case c.ends[i] == c.ends[i+1]:
			n += copy(text[n:], "[]")
		default:
			before := &opening
			for e := c.ends[i]; e < c.ends[i+1]; e++ {
				n += before.put(text[n:])
				n += putText(text[n:], c.elems.text[c.elems.ends[e]:], int(c.elems.ends[e+1]-c.elems.ends[e]))
				before = &between
			}
			n += closing.put(text[n:])
		}
		ends[i-from+1] = int32(n)
	}
	s.ends, s.text = ends, text[:n]
}

// mark is some punctuation, padded so that one instruction copies it.
type mark struct {
	text [8]byte
	n    int
}

func newMark(text string) (m mark) {
	m.n = copy(m.text[:], text)
	return m
}

func (m *mark) put(dst []byte) int {
	*(*[8]byte)(dst) = m.text
	return m.n
}

// putText copies the first n bytes of a text to dst, which has room for short bytes more.
func putText(dst, text []byte, n int) int {
	if n > short || len(text) < short {
		return copy(dst, text[:n])
	}
	*(*[short]byte)(dst) = [short]byte(text)
	return n
}

// printAny prints cells of any type, nulls among them.
func (s *strip) printAny(f Form, c *column, null string, from, to int) {
	for i := from; i < to; i++ {
		switch {
		case c.null(i):
			s.text = append(s.text, null...)
		case f == CSV:
			s.text = c.appendCSV(s.text, i)
		default:
			s.text = c.appendJSON(s.text, i)
		}
		s.ends = append(s.ends, int32(len(s.text)))
	}
}
