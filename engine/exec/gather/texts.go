package gather

import (
	"math/bits"

	"github.com/musterdb/muster/storage/column"
)

// addTexts adds the texts of rows, but stops when there are more than most bytes of them. It returns how
// many it added, at least one.
func (c *cells) addTexts(from *column.Chunk, rows []uint32, most int) int {
	c.begin(len(rows))
	if from.Enc() == column.Codes && from.Width() == 1 && from.Dict().Len() <= len(rows) { // short texts do not pass most by much: End cuts
		var t fewTable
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
const fewTexts = 255

// fewTable has such texts by their codes. The last one is empty, and stands for null.
type fewTable [fewTexts + 1]fewText

// fewText is a short text of a dictionary, padded.
type fewText struct {
	text [short]byte
	n    int
}

// fewOf sets t to the texts of a dictionary by code; false if it has too many or one of them is not short.
func fewOf(t *fewTable, dict *column.Dict) bool {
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

// addFewTexts is addTexts for one-byte codes of few texts.
func (c *cells) addFewTexts(from *column.Chunk, t *fewTable, rows []uint32) {
	var room [Stride]uint8
	codes := c.fewCodes(room[:len(rows)], from, rows)
	n := len(c.text)
	text := withRoom(c.text, (len(rows)+1)*short)
	text = text[:cap(text)]
	ends := c.ends[:len(c.ends)+len(rows)]
	out := ends[len(c.ends):]
	// Four texts are looked up before one is stored, since a load may have to wait for the addresses of all stores before it.
	for ; len(codes) >= 4; codes, out = codes[4:], out[4:] {
		w, x, y, z := &t[codes[0]], &t[codes[1]], &t[codes[2]], &t[codes[3]]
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
	for i, code := range codes {
		*(*[short]byte)(text[n:]) = t[code].text
		n += t[code].n
		out[i] = int32(n)
	}
	c.text, c.ends = text[:n], ends
}

// fewCodes sets codes to the place of each row in a fewTable.
func (c *cells) fewCodes(codes []uint8, from *column.Chunk, rows []uint32) []uint8 {
	stored := from.U8()
	for i, row := range rows {
		codes[i] = stored[row]
	}
	if from.Valid() == nil {
		return codes
	}
	for k, none := range c.nullsAmong(from.Valid(), rows) {
		for ; none != 0; none &= none - 1 {
			codes[k<<6|bits.TrailingZeros64(none)] = fewTexts
		}
	}
	return codes
}
