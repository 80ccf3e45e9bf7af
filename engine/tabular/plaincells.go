package tabular

import (
	"github.com/musterdb/muster/query/calendar"
	"github.com/musterdb/muster/query/typing"
)

// Programs mostly write cells that have one reading: texts, numbers without marks, true and false, and times with the year first.
// A Survey learns nothing from these plain cells about how a column is read, or about what is to be remembered of it. So batches
// of plain cells with the same columns get the same decision, as long as their values fit.

// LeavesCellsOpen says whether the dialect says nothing of how cells are written.
func (d *Dialect) LeavesCellsOpen() bool { return d.form() == nil }

// AllPlain says whether the first rows cells of a column are plain for the use.
func (u *Use) AllPlain(c *Column, rows int) bool {
	if !c.Untyped || u.New {
		return false
	}
	if u.reads&asDate != 0 { // the times then decide whether a question is asked
		if _, candidates, _ := zoneInName(c.Name); candidates != nil {
			return false
		}
	}
	for row := range rows {
		if c.Null(row) {
			continue
		}
		kind := CellText
		if c.Kinds != nil {
			kind = c.Kinds[row]
		}
		if !u.isPlain(c.borrowedText(row), kind) {
			return false
		}
		// Whether 7.0 is the id 7 depends on the other ids.
		if u.Required && MayMend(c.Texts.At(row)) {
			return false
		}
	}
	return true
}

func (u *Use) isPlain(text string, kind CellKind) bool {
	switch {
	case kind > CellBool:
		return false
	case text == "":
		return true
	}
	switch u.reads {
	case 0:
		return !typing.MeansNoValue(text)
	case asNumber:
		digits, decimals, plain := plainNumber(text)
		return plain && digits+decimals <= longest && (decimals == 0 || kind == CellNumber)
	case asBool:
		return text == "true" || text == "false"
	case asDate:
		return isPlainTime(text)
	}
	return false
}

func isPlainTime(text string) bool {
	if _, plain := plainInstant(text, calendar.UTC); plain {
		return true
	}
	_, plain := calendar.PlainForm(text)
	return plain && yearFirst(text)
}
