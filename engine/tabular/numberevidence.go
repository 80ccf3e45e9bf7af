package tabular

import (
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/engine/scalar/exact"
	"github.com/musterdb/muster/query/calendar"
	"github.com/musterdb/muster/query/typing"
	"github.com/musterdb/muster/storage/schema"
)

const (
	// longest is the number of digits that an inferred INT has at most: longer ones are ids, which spreadsheets and JSON
	// readers would round.
	longest = 15
	// phoneDigits is the least number of digits of a telephone number.
	phoneDigits = 7
)

// numberEvidence infers the notation of a column's numbers, and the type that holds them.
type numberEvidence struct {
	marks  scalar.Mark // each of which is the only one by which some cell is a number
	open   exampleCell // the first number that has another value by the other mark
	opened scalar.Mark // the characters in such numbers

	digits    int    // in front of the mark
	decimals  [2]int // after it, by reading with a decimal point and with a comma
	fractions bool   // some plain number has decimals that are not 0
	inexact   bool   // some number only FLOAT holds

	unit            string // a currency or %
	currencies      currencies
	bare            bool // some number but 0 has no unit
	negative, short bool // some number is; short ones have fewer digits than a telephone number

	// The first cells whose spelling may say more than their value.
	zeros, long, phone, plus, exponent, percent, code, twin exampleCell

	padded              exampleCell // the first of digits alone that begins with a zero
	priced, otherPriced exampleCell // the first with a currency, and with a second one
	list                exampleCell // the first that may be a list of ids
	noLists             bool        // some cell has a sign, a unit or decimals that no list has
	touchesLetters      bool        // some code begins with letters that touch its digits or their hyphen
	parenthesised       int64       // cells

	tenths *[2][maxVersion * 10 / 64]uint64 // numbers that were written like 1.1 and like 1.10, a bit for each
}

// maxVersion bounds the numbers of which 1.1 and 1.10 are told apart: the versions of programs are small.
const maxVersion = 128

// cell observes a cell and says whether it is a number. Those of JSON have a point, and their spelling says nothing.
func (n *numberEvidence) cell(text string, json bool, line int64) bool {
	digits, decimals, plain := plainNumber(text)
	if !plain || digits+decimals > longest {
		return n.written(text, json, line)
	}
	n.plain(text, digits, decimals, json, line)
	return true
}

// fraction observes a workbook's number with decimals. It says nothing of the mark of texts, and has its decimals by either mark.
func (n *numberEvidence) fraction(text string, line int64) bool {
	marks, open, opened, before := n.marks, n.open, n.opened, n.decimals
	n.decimals = [2]int{}
	ok := n.cell(text, false, line)
	own := n.decimals[0]
	n.marks = marks
	n.open = open
	n.opened = opened
	n.decimals = [2]int{max(before[0], own), max(before[1], own)}
	return ok
}

// plainNumber counts the digits of the plainest numbers, such as -12.50, before and after their point.
func plainNumber(s string) (digits, decimals int, ok bool) {
	if s[0] == '-' {
		s = s[1:]
	}
	for digits < len(s) && s[digits]-'0' <= 9 {
		digits++
	}
	if digits == 0 || s[0] == '0' && digits > 1 {
		return 0, 0, false
	}
	if digits == len(s) {
		return digits, 0, true
	}
	for i := digits + 1; i < len(s); i++ {
		if s[i]-'0' > 9 {
			return 0, 0, false
		}
	}
	return digits, len(s) - digits - 1, s[digits] == '.' && digits+1 < len(s)
}

// mayBeThousands says whether the point of a plain number may stand between thousands, as in 1.200.
func mayBeThousands(text string) bool {
	if n := len(text); n < 5 || n > 8 || text[n-4] != '.' {
		return false
	}
	digits, _, plain := plainNumber(text)
	return plain && digits <= 3 && text[len(text)-4-digits] != '0'
}

// plain does for a plain number what written does, only faster.
func (n *numberEvidence) plain(text string, digits, decimals int, json bool, line int64) {
	n.digits = max(n.digits, digits)
	n.short = n.short || digits < phoneDigits
	n.negative = n.negative || text[0] == '-'
	n.bare = n.bare || text != "0"
	n.noLists = n.noLists || decimals > 0 || text[0] == '-'
	switch {
	case decimals == 0:
		return
	case json:
		n.decimals = [2]int{max(n.decimals[0], typing.InferredScale), max(n.decimals[1], typing.InferredScale)}
		n.inexact = n.inexact || len(strings.TrimRight(text[len(text)-decimals:], "0")) > typing.InferredScale
		return
	case mayBeThousands(text):
		n.open.keep(text, line)
		n.opened |= scalar.Point
	default:
		n.marks |= scalar.Point
	}
	n.fractions = n.fractions || strings.Trim(text[len(text)-decimals:], "0") != ""
	if decimals > 1 || text[len(text)-1] != '0' { // 12.0 is how some programs write 12
		n.decimals[0] = max(n.decimals[0], decimals)
	}
	if (decimals == 1 || decimals == 2 && text[len(text)-1] == '0') && digits <= 3 {
		n.version(text, digits, decimals, line)
	}
}

// version notes a number such as 1.1 or 1.10, and whether the column has it in the other spelling too.
func (n *numberEvidence) version(text string, digits, decimals int, line int64) {
	if text[0] == '-' || text[digits+1] == '0' {
		return
	}
	at := 0
	for _, c := range []byte(text[:digits]) {
		at = at*10 + int(c-'0')
	}
	if at >= maxVersion {
		return
	}
	at = at*10 + int(text[digits+1]-'0')
	if n.tenths == nil {
		n.tenths = new([2][maxVersion * 10 / 64]uint64)
	}
	n.tenths[decimals-1][at/64] |= 1 << (at % 64)
	if n.tenths[2-decimals][at/64]>>(at%64)&1 == 1 {
		n.twin.keep(text[:digits+2], line)
	}
}

// written observes any number as people write it.
func (n *numberEvidence) written(text string, json bool, line int64) bool {
	short, isArtefact := typing.Shortened(text)
	if !isArtefact && typing.IsRemainder(text) {
		short, isArtefact = "0", true
	}
	if isArtefact {
		digits, decimals, _ := plainNumber(short)
		n.plain(short, digits, decimals, json, line)
		return true
	}
	if json {
		n.byValue(text, typing.InferredScale)
		return true
	}
	if mayBeList(text) {
		n.list.keep(text, line)
	} else {
		n.noLists = n.noLists || !isDigits(text)
	}
	w, ok := scalar.TakeApart(usualDigits(text))
	if !ok {
		if looksLikePhone(narrow(text)) {
			n.phone.keep(text, line)
		}
		return false
	}
	text = narrow(text)
	n.spelling(&w, text, line)
	switch {
	case w.Marks != scalar.AnyMark:
		n.marks |= w.Marks
	case w.Marked() && strings.Contains(text, ","):
		n.open.keep(text, line)
		n.opened |= scalar.Comma
	case w.Marked():
		n.open.keep(text, line)
		n.opened |= scalar.Point
	}
	if w.Exponent != "" {
		x, err := w.Number(w.Marks & -w.Marks)
		n.inexact = n.inexact || err != nil
		n.byValue(x.String(), 0)
		return true
	}
	n.digits = max(n.digits, w.Digits)
	n.decimals = [2]int{max(n.decimals[0], w.Decimals[0]), max(n.decimals[1], w.Decimals[1])}
	return true
}

// spelling notes what a number's text says beside its value.
func (n *numberEvidence) spelling(w *scalar.Written, text string, line int64) {
	whole := w.Decimals == [2]int{} && w.Unit == ""
	switch {
	case w.Zeros:
		n.zeros.keep(text, line)
	case w.Exponent != "":
		n.exponent.keep(text, line)
	case whole && w.Digits >= phoneDigits && (w.Plus || w.Grouped):
		n.phone.keep(text, line)
	case w.Plus:
		n.plus.keep(text, line)
	case whole && w.Digits > longest:
		n.long.keep(text, line)
	}
	n.short = n.short || w.Digits < phoneDigits || !whole
	n.negative = n.negative || strings.ContainsFunc(text, func(r rune) bool { return r == '-' || r == '−' || r == '(' }) && w.Exponent == ""
	if w.Zeros && isDigits(text) {
		n.padded.keep(text, line)
	}
	if text[0] == '(' {
		n.parenthesised++
	}
	n.bare = n.bare || w.Unit == ""
	if w.Unit != "" {
		n.withUnit(w.Unit, text, line)
	}
}

// withUnit observes a price or a percentage.
func (n *numberEvidence) withUnit(unit, text string, line int64) {
	if n.unit == "" {
		n.unit = strings.Clone(unit)
	}
	if unit == "%" {
		n.percent.keep(text, line)
		return
	}
	n.currencies.add(unit, line)
	n.priced.keep(text, line)
	if len(n.currencies) > 1 {
		n.otherPriced.keep(text, line)
	}
	touches := touchesDigits(unit, text)
	n.touchesLetters = n.touchesLetters || touches && strings.HasPrefix(text, unit)
	if touches || strings.HasPrefix(text, unit) && slices.Contains(wordsAndCurrencies, unit) {
		n.code.keep(text, line)
	}
}

// wordsAndCurrencies are the currencies that are also words in front of whole numbers, as in TOP 10.
var wordsAndCurrencies = []string{"ALL", "AMD", "BOB", "CUP", "GEL", "MAD", "MOP", "PEN", "PHP", "RM", "SOS", "TOP", "TRY"}

// touchesDigits says whether a letter of a currency stands directly at the digits or their hyphen, as in TRY10 and SOS-1001.
func touchesDigits(unit, text string) bool {
	const digitsAndHyphen = "0123456789-"
	before, after, _ := strings.Cut(text, unit)
	first, _ := utf8.DecodeRuneInString(unit)
	last, _ := utf8.DecodeLastRuneInString(unit)
	if strings.ContainsAny(after, digitsAndHyphen[:10]) {
		return unicode.IsLetter(last) && strings.TrimLeft(after, digitsAndHyphen) != after
	}
	return unicode.IsLetter(first) && strings.TrimRight(before, digitsAndHyphen) != before
}

func isDigits(text string) bool {
	return text != "" && !strings.ContainsFunc(text, func(r rune) bool { return r < '0' || r > '9' })
}

// mayBeList says whether a text may be whole numbers with commas between them. In 7,05 and 1,000 the zero shows that it is one number.
func mayBeList(text string) bool {
	for item := range strings.SplitSeq(text, ",") {
		if !isDigits(item) || len(item) > 1 && item[0] == '0' {
			return false
		}
	}
	return strings.Contains(text, ",")
}

// byValue observes a number whose scale must be derived from its value. If it has decimals, its scale counts as least or more.
func (n *numberEvidence) byValue(text string, least int) {
	x, err := exact.Parse(text)
	for d := 0; d <= typing.InferredScale && err == nil; d++ {
		if v, fits := x.Fits(uint8(d)); fits {
			if d == 0 && (least == 0 || x.Scale() == 0) {
				least = 0
			}
			n.digits = max(n.digits, min(len(fmt.Sprint(max(v, -v)))-d, 18))
			n.decimals = [2]int{max(n.decimals[0], d, least), max(n.decimals[1], d, least)}
			return
		}
	}
	n.inexact = true
}

// looksLikePhone says whether a text is of digits with what stands between those of telephone numbers.
func looksLikePhone(s string) bool {
	digits := 0
	for i := range len(s) {
		switch c := s[i]; {
		case c-'0' <= 9:
			digits++
		case c != ' ' && c != '-' && c != '(' && c != ')' && c != '/' && c != '.' && (c != '+' || i > 0):
			return false
		}
	}
	_, date := calendar.Spell(s)
	_, noAddress := netip.ParseAddr(s)
	return digits >= phoneDigits && !date && noAddress != nil
}

// whole says whether no number has decimals by a mark.
func (n *numberEvidence) whole(mark scalar.Mark) bool { return !n.inexact && n.scale(mark) == 0 }

func (n *numberEvidence) scale(mark scalar.Mark) int {
	switch {
	case mark == scalar.Comma:
		return n.decimals[1]
	case mark == 0 && n.marks == scalar.AnyMark:
		return max(n.decimals[0], n.decimals[1])
	}
	return n.decimals[0]
}

// typeBy returns the narrowest type of the numbers, read by a form.
func (n *numberEvidence) typeBy(f *Form) schema.Type {
	decimals := n.scale(f.Mark)
	if n.unit == "%" && !f.percentPoints {
		decimals += 2
	}
	if n.inexact {
		return schema.Type{Kind: schema.KindFloat}
	}
	// Numbers of JSON count as having the most decimals, which gives them the one scale of typing.ValueScales.
	return typing.NumberType(n.digits, decimals, typing.TextScales)
}
