package tabular

import (
	"bufio"
	"bytes"
	"unicode"

	"golang.org/x/text/unicode/norm"

	"github.com/musterdb/muster/storage/change"
)

// macUTF8 names UTF-8 with decomposed accents, as macOS writes it. Reading with this encoding normalises texts to NFC.
const macUTF8 = "utf-8-mac"

func (d *Dialect) joinsAccents() bool { return d.encoding == macUTF8 }

// accentLead is the first byte of the accents of Latin letters in UTF-8.
const accentLead = 0xcc

// accents normalises texts to NFC, or records that a file has decomposed accents.
type accents struct {
	join  bool
	apart string // the first word whose accents stand behind their letters
}

// stream joins the accents of a text before it is parsed, for the names of its columns.
func (a *accents) stream(r *bufio.Reader) *bufio.Reader {
	if !a.join || columnar(r) {
		return r
	}
	return bufio.NewReaderSize(norm.NFC.Reader(r), r.Size())
}

// read goes through the cells of a batch, since the bytes of a file do not show escapes of JSON or the texts of Parquet.
func (a *accents) read(b *Batch) {
	for i := range b.Columns {
		switch c := &b.Columns[i]; {
		case a.join:
			joinAccents(c)
		case a.apart == "":
			a.apart = c.Apart()
		}
	}
}

func joinAccents(c *Column) {
	if norm.NFC.IsNormal(c.Texts.Bytes) {
		return
	}
	var joined change.Strings
	for i := range c.Texts.Len() {
		joined.Append(norm.NFC.Bytes(c.Texts.At(i)))
	}
	c.Texts, c.Codes = joined, nil // texts of different codes may be equal now
}

// Apart is Reader.Apart for the cells of a column, and for its name in a file of text.
func (c *Column) Apart() (word string) {
	if c.Untyped {
		word = decomposedWord([]byte(c.Name))
	}
	if bytes.IndexByte(c.Texts.Bytes, accentLead) < 0 {
		return word
	}
	for i := 0; i < c.Texts.Len() && word == ""; i++ {
		word = decomposedWord(c.Texts.At(i))
	}
	return word
}

// accentReach is how many bytes around an accent are looked at.
const accentReach = 32

// decomposedWord returns the word around the first combining accent of a text, or "" if there is none or the word is already in NFC.
func decomposedWord(text []byte) string {
	i := bytes.IndexByte(text, accentLead)
	if i < 0 {
		return ""
	}
	other := func(r rune) bool { return !unicode.IsLetter(r) && !unicode.IsMark(r) }
	before := text[max(0, i-accentReach):i]
	start := i - len(before) + bytes.LastIndexFunc(before, other) + 1
	word := text[start:min(len(text), i+accentReach)]
	if end := bytes.IndexFunc(word, other); end >= 0 {
		word = word[:end]
	}
	word = bytes.TrimLeftFunc(word, other)
	if norm.NFC.IsNormal(word) {
		return ""
	}
	return string(word)
}
