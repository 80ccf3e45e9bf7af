package workbook

import (
	"cmp"
	"fmt"
	"strconv"
	"strings"

	"github.com/xuri/excelize/v2"
)

// A cell holds a number; its format makes a date, a price or a postal code of it. What is a date is read as one in one
// spelling, whatever the format of the person who saved it, and prices and shares are their numbers. Formats of zeros alone
// are kept, for the zeros they put in front belong to the code that is meant: 01234.

// How dates are read. Milliseconds count only where the cell shows them: elsewhere they may be the error of a formula, or of a
// program that writes few digits, and 23:59:59.997 would be the wrong day.
const (
	instant     = english + "yyyy-mm-dd hh:mm:ss"
	fineInstant = instant + noMilliseconds
)

// english changes no digit. But for a format that names no language, the library searches all languages for each date, which takes
// longer than to parse the sheet.
const english = "[$-409]"

// noMilliseconds is what the library shows of any milliseconds: it rounds times to the second.
const noMilliseconds = ".000"

// noFormat is the number of no format, so that the library hands a cell on. Its General shows ten digits, as a narrow column does.
const noFormat = -1

// plainFormats changes the formats of the styles, before a cell is read.
func (b *book) plainFormats() error {
	styles := b.file.Styles
	if styles == nil || styles.CellXfs == nil { // styles are optional, but NewStyle panics without them
		return nil
	}
	id, err := b.file.NewStyle(&excelize.Style{CustomNumFmt: new(instant)})
	fineID, fineErr := b.file.NewStyle(&excelize.Style{CustomNumFmt: new(fineInstant)})
	if err := cmp.Or(err, fineErr); err != nil {
		return fmt.Errorf("the workbook's styles are damaged: %w", err)
	}
	if max(id, fineID) >= len(styles.CellXfs.Xf) {
		return nil
	}
	own := map[int]string{}
	if styles.NumFmts != nil {
		for _, f := range styles.NumFmts.NumFmt {
			if f != nil {
				own[f.NumFmtID] = f.FormatCode
			}
		}
	}
	date, none := styles.CellXfs.Xf[id].NumFmtID, noFormat
	fineDate := styles.CellXfs.Xf[fineID].NumFmtID
	for i := range styles.CellXfs.Xf {
		xf := &styles.CellXfs.Xf[i]
		if xf.NumFmtID == nil {
			continue
		}
		format, known := own[*xf.NumFmtID]
		switch kindOf(*xf.NumFmtID, format, known) {
		case aDate:
			xf.NumFmtID = date
		case aFineDate:
			xf.NumFmtID = fineDate
		case aNumber:
			xf.NumFmtID = &none
		}
	}
	return nil
}

// percentStyles returns the styles that show a number as a percentage. plainFormats must not have changed them yet.
func (b *book) percentStyles() map[string]bool {
	styles := b.file.Styles
	if styles == nil || styles.CellXfs == nil {
		return nil
	}
	isPercent := map[int]bool{9: true, 10: true} // 0% and 0.00%
	if styles.NumFmts != nil {
		for _, f := range styles.NumFmts.NumFmt {
			if f != nil {
				isPercent[f.NumFmtID] = strings.Contains(withoutLiterals(f.FormatCode), "%")
			}
		}
	}
	found := map[string]bool{}
	for i, xf := range styles.CellXfs.Xf {
		if xf.NumFmtID != nil && isPercent[*xf.NumFmtID] {
			found[strconv.Itoa(i)] = true
		}
	}
	return found
}

type formatKind uint8

const (
	aNumber formatKind = iota
	aDate
	aFineDate // with parts of a second
	aCode     // or a time of day: read as it is shown
)

// kindOf says what a format makes of a number. The numbers below 164 are formats that every program knows.
func kindOf(id int, format string, own bool) formatKind {
	switch {
	case own:
		return kindOfFormat(format)
	case id >= 14 && id <= 17, id == 22, id >= 27 && id <= 31, id == 36, id >= 50 && id <= 58:
		return aDate
	case id >= 18 && id <= 21, id >= 45 && id <= 47, id >= 32 && id <= 35:
		return aCode
	}
	return aNumber
}

func kindOfFormat(format string) formatKind {
	bare := strings.ToLower(withoutLiterals(format))
	switch {
	case strings.Contains(bare, "general"):
		return aNumber
	case strings.ContainsAny(bare, "yd") && strings.Contains(bare, "s.0"):
		return aFineDate
	case strings.ContainsAny(bare, "yd"):
		return aDate
	case strings.ContainsAny(bare, "hs"):
		return aCode
	case strings.Contains(bare, "m"):
		return aDate
	}
	first, _, _ := strings.Cut(bare, ";")
	if strings.Count(first, "0") > 1 && strings.Count(first, ".") != 1 && !strings.ContainsAny(first, "#?,%e") {
		return aCode
	}
	return aNumber
}

// withoutLiterals strips the literals from a number format: quoted texts, escaped characters, and [colours] or [currencies].
func withoutLiterals(format string) string {
	var out strings.Builder
	for i := 0; i < len(format); i++ {
		switch c := format[i]; c {
		case '"', '[':
			end := strings.IndexByte(format[i+1:], map[byte]byte{'"': '"', '[': ']'}[c])
			if end < 0 {
				return out.String()
			}
			if c == '[' && end < 3 && strings.ContainsAny(format[i:i+end+1], "hHmMsS") { // [h]: hours on end
				out.WriteByte('h')
			}
			i += end + 1
		case '\\', '_', '*':
			i++
		default:
			out.WriteByte(c)
		}
	}
	return out.String()
}
