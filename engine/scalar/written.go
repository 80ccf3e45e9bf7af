package scalar

import (
	"errors"
	"fmt"
	"strings"
	"unicode"
	"unicode/utf8"

	"golang.org/x/text/currency"

	"github.com/musterdb/muster/engine/scalar/exact"
	"github.com/musterdb/muster/query/chars"
)

// Mark is a set of decimal marks.
type Mark uint8

// The decimal marks.
const (
	Point Mark = 1 << iota // 1,234.56
	Comma                  // 1.234,56

	AnyMark = Point | Comma
)

func (m Mark) character() byte {
	if m == Comma {
		return ','
	}
	return '.'
}

// ErrMark is what a number is refused with that is one by a decimal point and another by a decimal comma.
var ErrMark = errors.New("the decimal mark cannot be told from the mark between thousands")

// Written is a number as people write it, taken apart.
type Written struct {
	Marks    Mark   // by which it is a number
	Decimals [2]int // behind the point and behind the comma; the one zero of 12.0 says nothing and does not count
	Digits   int    // in front of the decimal mark; the least of both readings
	Unit     string // a currency's sign or code, or %; empty if there is none
	Plain    bool   // digits with at most a minus in front and a point among them
	Grouped  bool   // by blanks, as telephone numbers are too
	Plus     bool
	Zeros    bool // it begins with a zero that says nothing

	Exponent string // e3 of 1.5e3

	digits   string // with their marks
	negative bool
}

// ReadNumber reads a number as people write it, by one of the marks allowed: 95,30 · 1.234,56 · 1 234,56 · $1,234.50 ·
// 12 EUR · (12.50) · 12-. A number with a percent sign is a hundredth of it. ErrMark means that the allowed marks give
// different numbers, as for 1,234.
func ReadNumber(text string, allowed Mark) (exact.Number, error) {
	w, ok := TakeApart(text)
	if !ok || w.Marks&allowed == 0 {
		return exact.Number{}, exact.ErrSyntax
	}
	if w.Marks &= allowed; w.Marks == AnyMark && w.Marked() {
		return exact.Number{}, ErrMark
	}
	return w.Number(w.Marks)
}

// Marked says whether the number has a mark, so that its readings differ.
func (w *Written) Marked() bool { return strings.ContainsAny(w.digits, ".,") }

// Number returns the number by one mark.
func (w *Written) Number(m Mark) (exact.Number, error) {
	var memory [64]byte
	out := memory[:0]
	if w.negative {
		out = append(out, '-')
	}
	point := m.character()
	for i := 0; i < len(w.digits); i++ {
		switch c := w.digits[i]; {
		case c-'0' <= 9:
			out = append(out, c)
		case c == point:
			out = append(out, '.')
		}
	}
	out = append(out, w.Exponent...)
	if w.Unit == "%" && w.Exponent == "" {
		out = append(out, "e-2"...)
	}
	return exact.Parse(out)
}

// TakeApart says how a text is a number, if it is one.
func TakeApart(text string) (w Written, ok bool) {
	s := chars.Trim(text, blanks)
	if w.Plain = s == text; s == "" || len(s) > 64 {
		return w, false
	}
	if inner, cut := strings.CutPrefix(s, "("); cut {
		if s, cut = strings.CutSuffix(inner, ")"); !cut {
			return w, false
		}
		w.negative, w.Plain = true, false
	}
	s, ok = w.around(s)
	if !ok || s == "" || s[0]-'0' > 9 && (s[0] != '.' && s[0] != ',' || len(s) == 1) {
		return w, false
	}
	if i := strings.IndexFunc(s, func(r rune) bool { return r == 'e' || r == 'E' }); i > 0 {
		s, w.Exponent = s[:i], s[i:]
	}
	w.digits = s
	w.Zeros = len(s) > 1 && s[0] == '0' && s[1]-'0' <= 9
	w.Digits = len(s)
	for i, m := range []Mark{Point, Comma} {
		if whole, decimals, fits := w.by(m); fits {
			w.Marks |= m
			w.Decimals[i], w.Digits = decimals, min(w.Digits, whole)
		}
	}
	w.Plain = w.Plain && w.Unit == "" && !w.Plus && !w.Grouped && w.Marks&Point != 0 && !strings.ContainsFunc(s, func(r rune) bool { return r == ',' || r == '\'' || r == '’' })
	return w, w.Marks != 0
}

const blanks = " \t\r\n\u00a0\u202f"

// around takes off the sign and the unit, which stand before the digits or behind them in any order.
func (w *Written) around(s string) (string, bool) {
	signed := w.negative
	for s != "" {
		r, n := utf8.DecodeRuneInString(s)
		switch {
		case r <= '9' && r >= '0' || r == '.' || r == ',':
			return w.behind(s, signed)
		case (r == '-' || r == '−' || r == '+') && !signed:
			signed, w.negative, w.Plus = true, r != '+', r == '+'
			s = s[n:]
		case w.Unit == "":
			n = unitBefore(s)
			if n == 0 {
				return "", false
			}
			w.Unit, s = s[:n], chars.Trim(s[n:], blanks)
		default:
			return "", false
		}
	}
	return "", false
}

func (w *Written) behind(s string, signed bool) (string, bool) {
	last := len(s) - 1
	for last >= 0 && s[last]-'0' > 9 {
		last--
	}
	if last < 0 {
		return "", false
	}
	number, rest := s[:last+1], s[last+1:]
	if rest == "" {
		return number, true
	}
	if strings.HasPrefix(rest, ".") || strings.HasPrefix(rest, ",") { // 12. is a number, and 12,- a price
		rest = strings.TrimPrefix(rest[1:], "-")
	}
	if after, cut := strings.CutPrefix(rest, "-"); cut && !signed {
		w.negative, rest = true, after
	}
	if rest = strings.TrimLeft(rest, blanks); rest == "" {
		return number, true
	}
	if w.Unit != "" || rest != "%" && !isCurrency(rest) {
		return "", false
	}
	w.Unit = rest
	return number, true
}

// unitBefore returns the length of the currency with which s begins.
func unitBefore(s string) int {
	i := strings.IndexFunc(s, func(r rune) bool { return r >= '0' && r <= '9' || strings.ContainsRune(".,-+ \u00a0\u202f−", r) })
	if i <= 0 || !isCurrency(s[:i]) {
		return 0
	}
	return i
}

// currencySigns are signs of letters; those of one character are told by Unicode.
var currencySigns = []string{"zł", "Kč", "kr", "kr.", "Ft", "lei", "лв", "Fr.", "R$", "US$", "A$", "C$", "руб.", "Rs", "RM", "S/"}

func isCurrency(s string) bool {
	if r, n := utf8.DecodeRuneInString(s); n == len(s) && unicode.Is(unicode.Sc, r) {
		return true
	}
	if len(s) == 3 && s[0]-'A' < 26 && s[1]-'A' < 26 && s[2]-'A' < 26 {
		_, err := currency.ParseISO(s)
		return err == nil
	}
	for _, sign := range currencySigns {
		if s == sign {
			return true
		}
	}
	return false
}

// by counts the digits before and behind a decimal mark; fits says whether the number can be read by it: groups of
// thousands have three digits, all separated alike, and the first is no zero.
func (w *Written) by(m Mark) (whole, decimals int, fits bool) {
	s := w.digits
	if i := strings.IndexByte(s, m.character()); i >= 0 {
		decimals = len(s) - i - 1
		if chars.LeadingDigits(s[i+1:]) < decimals {
			return 0, 0, false
		}
		if decimals == 1 && s[i+1] == '0' {
			decimals = 0
		}
		s = s[:i]
	}
	i := chars.LeadingDigits(s)
	if i == len(s) {
		return len(s), decimals, true
	}
	_, n := utf8.DecodeRuneInString(s[i:])
	between := s[i : i+n]
	if !strings.Contains(".,' \u00a0\u202f’", between) || i == 0 || i > 3 || s[0] == '0' {
		return 0, 0, false
	}
	for whole = i; i < len(s); i += n + 3 {
		if len(s) < i+n+3 || s[i:i+n] != between || chars.LeadingDigits(s[i+n:i+n+3]) < 3 {
			return 0, 0, false
		}
		whole += 3
	}
	w.Grouped = w.Grouped || between == " "
	return whole, decimals, true
}

// ReadFixed reads a number as people write it as the unscaled value of a DECIMAL (scale 0: an INT). No mark allows all.
func ReadFixed(text string, scale uint8, allowed Mark) (int64, error) {
	x, err := readNumber(text, allowed)
	if err != nil {
		return 0, err
	}
	if v, ok := x.Fits(scale); ok {
		return v, nil
	}
	return 0, fixedError(Quote(text), x, scale)
}

// ReadFloat reads a number as people write it as a FLOAT. No mark allows all.
func ReadFloat(text string, allowed Mark) (float64, error) {
	x, err := readNumber(text, allowed)
	return x.Float64(), err
}

func readNumber(text string, allowed Mark) (exact.Number, error) {
	if allowed == 0 {
		allowed = AnyMark
	}
	x, err := ReadNumber(text, allowed)
	switch {
	case errors.Is(err, ErrMark):
		return x, fmt.Errorf("the mark in %s may stand before decimals or between thousands; say decimal = ',' or decimal = '.'", Quote(text))
	case err != nil && allowed == Comma:
		return x, fmt.Errorf("%s is not a number with a decimal comma", Quote(text))
	case err != nil:
		return x, numberError(text, err)
	}
	return x, nil
}
