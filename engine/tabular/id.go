package tabular

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"regexp"
	"unicode"
	"unicode/utf8"

	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/storage/change"
)

// Mend records how a text was normalised to an id.
type Mend uint8

// What PlainID takes away.
const (
	MendBlanks   Mend = 1 << iota // blanks around it, also those that cannot be seen
	MendDecimals                  // the .0 that pandas gives to whole numbers once one of them is missing
	MendNothing                   // nothing, though it may be a number with marks between its thousands: 1,001
)

// PlainID returns the id that a cell means, a part of the cell. It refuses a number that a spreadsheet has rounded.
func PlainID(cell []byte) (id []byte, mend Mend, err error) {
	id = bytes.TrimFunc(cell, isBlank)
	if len(id) < len(cell) {
		mend = MendBlanks
	}
	digits := leadingDigits(id)
	if digits == 0 || digits == len(id) {
		return id, mend, nil
	}
	if id[digits] == '.' && (string(id[digits+1:]) == "0" || string(id[digits+1:]) == "00") {
		return id[:digits], mend | MendDecimals, nil
	}
	if digits <= 3 && grouped.Match(id) {
		mend |= MendNothing
	}
	return id, mend, CheckUnrounded(id)
}

var grouped = regexp.MustCompile(`^[1-9]\d{0,2}((,\d{3})+|(\.\d{3}){1,2}|( \d{3})+)$`)

// MayMend is a quick look at a cell: where it is false, PlainID returns the cell as it is.
func MayMend(cell []byte) bool {
	if len(cell) == 0 {
		return false
	}
	first, last := cell[0], cell[len(cell)-1]
	if first <= ' ' || last <= ' ' || first >= utf8.RuneSelf || last >= utf8.RuneSelf {
		return true
	}
	if first-'0' > 9 || last-'0' > 9 {
		return false
	}
	// It may be a number. A hexadecimal id is none, though many begin and end with a digit.
	digits := leadingDigits(cell)
	if digits == len(cell) {
		return false
	}
	mark := cell[digits]
	return mark == '.' || mark == ',' || mark == ' ' || mark|0x20 == 'e' && cell[digits+1] == '+'
}

// CheckUnrounded refuses an id such as 6.20123E+12, which several ids have become.
func CheckUnrounded(id []byte) error {
	if len(id) < 4 || leadingDigits(id) != 1 {
		return nil
	}
	rest, marked := id[1:], id[1] == '.' || id[1] == ','
	if marked {
		rest = rest[1+leadingDigits(rest[1:]):]
	}
	if len(rest) < 2 || rest[0]|0x20 != 'e' {
		return nil
	}
	exponent, signed := bytes.CutPrefix(rest[1:], []byte{'+'})
	if n := len(exponent); !marked && !signed || n == 0 || n > 3 || leadingDigits(exponent) < n { // 1e23 may be a hexadecimal code
		return nil
	}
	return advise(fmt.Errorf("%s has an exponent, as a spreadsheet shows a long number whose last digits it has lost", scalar.Quote(string(id))),
		"export the column as text, or say ids = 'exact' if that is the id", Choice{"ids", "exact"})
}

func isBlank(r rune) bool {
	return unicode.IsSpace(r) || r == '\u200b' || r == '\u2060' || r == '\ufeff'
}

// MayMendSome says whether MayMend holds for one of some texts.
func MayMendSome(texts *change.Strings) bool {
	if leadingDigits(texts.Bytes) == len(texts.Bytes) {
		return false
	}
	for i := range texts.Len() {
		if MayMend(texts.At(i)) {
			return true
		}
	}
	return false
}

func leadingDigits(text []byte) (n int) {
	const zeros, sixes, highs = 0x3030303030303030, 0x0606060606060606, 0xf0f0f0f0f0f0f0f0
	for ; n+8 <= len(text); n += 8 {
		if eight := binary.LittleEndian.Uint64(text[n:]); eight&highs != zeros || (eight+sixes)&highs != zeros {
			break
		}
	}
	for n < len(text) && text[n]-'0' <= 9 {
		n++
	}
	return n
}
