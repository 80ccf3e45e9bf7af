package workbook

import (
	"math"
	"strconv"
	"strings"
	"time"
	"unicode"
)

const (
	// shownDigits is how many digits of a number spreadsheets show, and the library with them. The file has up to 17.
	shownDigits = 15
	// shortDigits is the most digits of a decimal that a longer one is taken for, which differs from it only after shownDigits.
	shortDigits = 13
)

// cellText returns the text of a cell by what it shows under the formats of plainFormats, and what it holds. A number keeps all
// its digits.
func cellText(shown, held string) string {
	if shown == held {
		return shown
	}
	f, err := strconv.ParseFloat(held, 64)
	if err != nil || math.IsNaN(f) || math.IsInf(f, 0) {
		return shown
	}
	number := numberText(held, f)
	switch {
	case shown == strconv.FormatFloat(f, 'G', shownDigits, 64):
		return number
	case strings.Contains(shown, ":") && strings.HasSuffix(shown, noMilliseconds):
		return withMilliseconds(shown, f)
	case strings.Contains(shown, ":") || strings.ContainsFunc(shown, unicode.IsLetter): // a date, a time, TRUE, No. 0012
		return shown
	case strings.ContainsAny(number, ".E"):
		return number
	}
	return inCode(shown, number)
}

// withMilliseconds returns a date that the library has rounded to the second with the milliseconds of its count of days.
func withMilliseconds(shown string, days float64) string {
	const day = 24 * time.Hour
	rounded, err := time.Parse(time.DateTime, shown)
	if err != nil { // a time of day
		return shown
	}
	ofDay := time.Duration((days - math.Floor(days)) * float64(day)).Round(time.Millisecond)
	midnight := rounded.Add(-ofDay).Round(day)
	return midnight.Add(ofDay).Format(time.DateTime + ".999")
}

// numberText writes a number without an exponent and without the error of binary arithmetic: 0.1 + 0.2 is 0.3.
func numberText(held string, f float64) string {
	if size := math.Abs(f); size > 1e30 || size < 1e-30 && size > 0 {
		return strconv.FormatFloat(f, 'G', -1, 64)
	}
	if whole, ok := wholeNumber(held); ok {
		return whole
	}
	if f != math.Trunc(f) {
		rounded, _ := strconv.ParseFloat(strconv.FormatFloat(f, 'e', shownDigits-1, 64), 64)
		if short, _ := strconv.ParseFloat(strconv.FormatFloat(f, 'e', shortDigits-1, 64), 64); short == rounded {
			f = short
		}
	}
	return strconv.FormatFloat(f, 'f', -1, 64)
}

// wholeNumber returns the digits of a whole number if the file has them all, which may be more than a float64 does.
func wholeNumber(held string) (digits string, ok bool) {
	mantissa, exponent, scaled := strings.Cut(strings.ToUpper(held), "E")
	whole, fraction, _ := strings.Cut(mantissa, ".")
	places := 0
	if scaled {
		places, _ = strconv.Atoi(exponent)
	}
	unsigned := strings.TrimPrefix(whole, "-")
	return whole + fraction, places == len(fraction) && unsigned != "" && unsigned[0]-'1' <= 8
}

// inCode returns a whole number as a format of zeros shows it, 01234 or 555-0100, with the digits that the library has rounded.
func inCode(shown, number string) string {
	digits := strings.TrimPrefix(number, "-")
	code := []byte(shown)
	for i := len(code) - 1; i >= 0; i-- {
		if code[i]-'0' > 9 {
			continue
		}
		code[i] = '0'
		if digits != "" {
			code[i], digits = digits[len(digits)-1], digits[:len(digits)-1]
		}
	}
	if digits != "" {
		return number
	}
	return string(code)
}
