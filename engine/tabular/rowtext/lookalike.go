package rowtext

import (
	"bytes"
	"strings"
	"unicode/utf8"

	"github.com/apache/arrow/go/v17/arrow"

	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/storage/schema"
)

// Files of other programs have lines that are not data: totals, and a repeated header where two files were joined. A reader
// leaves them out, so a row that looks like one has its first cell in quotes. Writers and readers take what looks so from here.

// totalWords are what spreadsheets and reports call a line of totals.
var totalWords = []string{
	"total", "totals", "grand total", "grand totals", "subtotal", "subtotals", "sub total", "sub-total", "overall total", "report total", "sum",
	"summe", "gesamt", "gesamtsumme", "gesamtergebnis", "zwischensumme", "insgesamt", "ergebnis",
	"total général", "total general", "totaux", "sous-total", "somme", "totales", "suma", "suma total", "total geral", "totais", "soma",
	"totale", "totale complessivo", "totale generale", "totaal", "eindtotaal", "subtotaal",
	"summa", "totalt", "totalsumma", "i alt", "yhteensä", "razem", "suma końcowa", "ogółem", "celkem", "celkový součet", "spolu",
	"összesen", "végösszeg", "toplam", "genel toplam", "σύνολο", "итого", "всего", "общий итог", "разом", "всього",
	"合計", "総計", "小計", "合计", "总计", "小计", "總計", "합계", "총합계",
}

// totalPrefixes is a hash filter over the first three bytes of these words. It rules out nearly all other cells.
var totalPrefixes, isTotalWord = func() (bits [1 << 10]uint64, all map[string]bool) {
	all = map[string]bool{}
	for _, word := range totalWords {
		all[word] = true
		letters := []rune(word)
		for _, written := range []string{word, strings.ToUpper(word), strings.ToUpper(string(letters[0])) + string(letters[1:])} {
			at := prefixHash([]byte(written))
			bits[at>>6] |= 1 << (at & 63)
		}
	}
	return bits, all
}()

// prefixHash hashes three bytes, ignoring ASCII case.
func prefixHash(text []byte) uint16 {
	return uint16((uint32(text[0]) | uint32(text[1])<<8 | uint32(text[2])<<16 | 0x202020) * 0x9e3779b1 >> 16)
}

// longestTotal is more bytes than any cell has that names totals.
const longestTotal = 64

// IsTotal says whether a cell names a line of totals: Total, SUMME:, Grand Totals (3 records), Total customers. So do the
// dashes with which sqlcmd underlines a header.
func IsTotal(cell []byte) bool {
	for len(cell) > 0 && cell[0] == ' ' {
		cell = cell[1:]
	}
	if len(cell) > 1 && cell[0] == '-' && cell[1] == '-' {
		return len(bytes.Trim(cell, "- ")) == 0
	}
	if len(cell) < 3 || len(cell) > longestTotal {
		return false
	}
	if at := prefixHash(cell); totalPrefixes[at>>6]>>(at&63)&1 == 0 {
		return false
	}
	if end := bytes.IndexAny(cell, ":("); end >= 0 {
		cell = cell[:end]
	}
	words := strings.ToLower(string(bytes.TrimSpace(cell)))
	for end, letter := range words {
		if letter == ' ' && isTotalWord[words[:end]] {
			return true
		}
	}
	return isTotalWord[words]
}

// FitsTotals says whether a cell may stand behind that word: it is a number, a dash, nothing, or such a word again.
func FitsTotals(cell []byte) bool {
	text := strings.Trim(string(cell), " -–—")
	number, ok := scalar.TakeApart(text)
	return text == "" || ok && number.Marks != 0 || IsTotal(cell)
}

// Names are the names of a file's columns.
type Names struct {
	all         [][]byte
	first, last [64]uint32 // by the class of a byte: the lengths of the names that begin or end with one, as bits
	mayMislead  [256]bool  // by its first byte: a cell may be a name or a word for totals, or begin a file
}

// classOf is the same for a letter and its capital.
func classOf(c byte) byte { return c&31 | c>>1&32 }

// NewNames returns the names of a header.
func NewNames(names []string) *Names {
	n := &Names{}
	for _, name := range names {
		name = strings.Trim(name, " ")
		if name != "" {
			n.all = append(n.all, []byte(name))
			n.first[classOf(name[0])] |= 1 << (len(name) & 31)
			n.last[classOf(name[len(name)-1])] |= 1 << (len(name) & 31)
		}
	}
	for c := range n.mayMislead {
		n.mayMislead[c] = c >= utf8.RuneSelf || c == ' ' || c == '-' || n.first[classOf(byte(c))] != 0
	}
	for _, word := range totalWords {
		n.mayMislead[word[0]] = true
		n.mayMislead[word[0]&^0x20] = true
	}
	return n
}

func namesOf(s *arrow.Schema) *Names {
	names := make([]string, s.NumFields())
	for i := range names {
		names[i] = s.Field(i).Name
	}
	return NewNames(names)
}

// Has says whether a cell is one of the names, ignoring case and surrounding spaces.
func (n *Names) Has(cell []byte) bool {
	if len(cell) > 0 && (cell[0] == ' ' || cell[len(cell)-1] == ' ') {
		cell = bytes.Trim(cell, " ")
	}
	if len(cell) == 0 || (n.first[classOf(cell[0])]&n.last[classOf(cell[len(cell)-1])])>>(len(cell)&31)&1 == 0 {
		return false
	}
	for _, name := range n.all {
		if len(name) == len(cell) && bytes.EqualFold(name, cell) {
			return true
		}
	}
	return false
}

// MayQuote says whether a writer of this package may put a text in quotes wherever it stands.
func MayQuote(text []byte) bool {
	return len(text) == 0 || beginsWithApostrophe(text) || text[0] == ' ' || text[len(text)-1] == ' ' || bytes.ContainsAny(text, ",;\t|\"\r\n") || beginsFile(text)
}

func beginsFile(text []byte) bool { return bytes.HasPrefix(text, []byte(ByteOrderMark)) }

// markLookalikes marks the cells that must be quoted so that a reader does not mistake their row for totals or a header.
func (n *Names) markLookalikes(cols []column, rows int) {
	if len(cols) == 0 || cols[0].kind != schema.KindText && cols[0].kind != schema.KindNull && cols[0].valid == nil {
		return
	}
	first := &cols[0]
	isText := first.kind == schema.KindText
	for row := range rows {
		// Most rows are told by their first byte.
		if isText && first.ends[row] < first.ends[row+1] && !n.mayMislead[first.text[first.ends[row]]] && !first.null(row) {
			continue
		}
		for j := range cols {
			c := &cols[j]
			if c.null(row) || c.kind == schema.KindText && c.ends[row] == c.ends[row+1] {
				continue
			}
			if c.kind == schema.KindText && n.misleads(cols, j, row) {
				if c.lookalikes == nil {
					c.lookalikes = map[int]bool{}
				}
				c.lookalikes[row] = true
			}
			break
		}
	}
}

// misleads looks at the first cell of a row that holds something, a text in column j.
func (n *Names) misleads(cols []column, j, row int) bool {
	cell := cols[j].cell(row)
	switch {
	case j == 0 && beginsFile(cell):
		return true
	case len(cols) == 1:
		return len(cell) > 1 && n.Has(cell) // a reader takes one letter for a value
	}
	totals, header := IsTotal(cell), n.Has(cell)
	for k := j + 1; k < len(cols) && (totals || header); k++ {
		switch c := &cols[k]; {
		case c.null(row):
			header = false
		case c.kind == schema.KindText:
			totals, header = totals && FitsTotals(c.cell(row)), header && n.Has(c.cell(row))
		default:
			totals, header = totals && FitsTotals(c.appendPlain(nil, row)), false
		}
	}
	return totals || header
}
