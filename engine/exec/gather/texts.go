package gather

import (
	"slices"

	"github.com/apache/arrow/go/v17/arrow"

	"github.com/musterdb/muster/storage/column"
)

// addTexts adds the texts of rows, but stops when there are more than most bytes of them. It returns how
// many it added, at least one.
func (c *cells) addTexts(from *column.Chunk, rows []uint32, most int) int {
	c.begin(len(rows))
	if from.Enc() == column.Codes && from.Width() == 1 { // short texts do not pass most by much: End cuts
		var t [fewTexts]fewText
		if fewOf(&t, from.Dict()) {
			c.addFewTexts(from, &t, rows)
			return len(rows)
		}
	}
	if from.Enc() == column.Plain {
		n := len(c.ends)
		c.text, c.ends = from.AppendTexts(withRoom(c.text, len(rows)*short), c.ends, rows, most)
		return len(c.ends) - n
	}
	valid, dict := from.Valid(), from.Dict()
	text, ends := c.text, c.ends // kept in registers: a store into c would be seen by the collector each time
	defer func() { c.text, c.ends = text, ends }()
	for i, row := range rows {
		if i%column.FetchCodes == 0 {
			from.FetchRows(rows[i:])
		}
		if valid == nil || valid[row>>6]>>(row&63)&1 != 0 {
			text = dict.AppendText(text, from.Code(int(row)))
		}
		ends = append(ends, int32(len(text)))
		if len(text) > most {
			return i + 1
		}
	}
	return len(rows)
}

// short is the length up to which texts are copied as two words.
const short = 16

// fewTexts is the most texts of a dictionary that are looked up once for a stride, not for each row.
const fewTexts = 128

// fewText is a short text of a dictionary, padded.
type fewText struct {
	text [short]byte
	n    int
}

// fewOf sets t to the texts of a dictionary by code; false if it has too many or one of them is not short.
func fewOf(t *[fewTexts]fewText, dict *column.Dict) bool {
	n := dict.Len() // read once: the writer may add to it
	if n > fewTexts {
		return false
	}
	for code := range n {
		text := dict.Text(uint32(code))
		if len(text) > short {
			return false
		}
		t[code].n = copy(t[code].text[:], text)
	}
	return true
}

// addFewTexts is addTexts for one-byte codes of few texts. Null rows have code 0.
func (c *cells) addFewTexts(from *column.Chunk, t *[fewTexts]fewText, rows []uint32) {
	valid, codes := from.Valid(), from.U8()
	n := len(c.text)
	text := withRoom(c.text, (len(rows)+1)*short)
	text = text[:cap(text)]
	ends := c.ends[:len(c.ends)+len(rows)]
	out := ends[len(c.ends):]
	// Four texts are looked up before one is stored, since a load may have to wait for the addresses of all stores before it.
	for ; valid == nil && len(rows) >= 4; rows, out = rows[4:], out[4:] {
		w, x, y, z := &t[codes[rows[0]]%fewTexts], &t[codes[rows[1]]%fewTexts], &t[codes[rows[2]]%fewTexts], &t[codes[rows[3]]%fewTexts]
		to, atX := (*[4 * short]byte)(text[n:]), w.n
		atY := atX + x.n
		atZ := atY + y.n
		size := atZ + z.n
		*(*[short]byte)(to[:]) = w.text
		*(*[short]byte)(to[atX:]) = x.text
		*(*[short]byte)(to[atY:]) = y.text
		*(*[short]byte)(to[atZ:]) = z.text
		out[3], out[2], out[1], out[0] = int32(n+size), int32(n+atZ), int32(n+atY), int32(n+atX)
		n += size
	}
	for i, row := range rows {
		few := &t[codes[row]%fewTexts]
		*(*[short]byte)(text[n:]) = few.text
		if valid == nil || valid[row>>6]>>(row&63)&1 != 0 {
			n += few.n
		}
		out[i] = int32(n)
	}
	c.text, c.ends = text[:n], ends
}

// setScratch is memory to sort the elements of one set in.
type setScratch struct {
	codes []uint32
	texts []string
}

// of returns the elements of a row's set, sorted bytewise, until the next call.
func (s *setScratch) of(from *column.Chunk, row int) []string {
	dict := from.Dict()
	s.codes, s.texts = from.AppendSet(s.codes[:0], row), s.texts[:0]
	for _, code := range s.codes {
		s.texts = append(s.texts, dict.Text(code))
	}
	slices.Sort(s.texts)
	return slices.Compact(s.texts)
}

// beginElems makes the offsets of a SET's elements begin.
func (c *cells) beginElems() {
	if c.typ.ID() == arrow.LIST && len(c.elems) == 0 {
		c.elems = append(slices.Grow(c.elems, max(c.was.elems, 1)), 0)
	}
}

// addSets is addTexts for sets, whose elements are sorted bytewise.
func (c *cells) addSets(from *column.Chunk, rows []uint32, most int, s *setScratch) int {
	c.begin(len(rows))
	c.beginElems()
	for i, row := range rows {
		for _, text := range s.of(from, int(row)) {
			c.text = append(c.text, text...)
			c.elems = append(c.elems, int32(len(c.text)))
		}
		c.ends = append(c.ends, int32(len(c.elems)-1))
		if len(c.text) > most {
			return i + 1
		}
	}
	return len(rows)
}
