package workbook

import (
	"cmp"
	"encoding/xml"
	"errors"
	"iter"
	"slices"
	"strings"

	"github.com/xuri/excelize/v2"
)

// outline is the sheet metadata that the library's row iterator omits. Each entry takes about as much memory as its XML, or less.
type outline struct {
	percentStyles map[string]bool // by their numbers, as cells have them

	hasRows      bool    // the part is a sheet
	numbers      []cell  // as the file has them, since the library tells only what cells show
	hidden       []int32 // rows
	fractions    []place // numbers that may have decimals
	percentages  []place // numbers whose format has a percent sign
	uncalculated []place // formulas without a result
	merged       []int   // the first row of each range of merged cells
}

// place is where a cell is. Both numbers count from 1.
type place struct{ row, column int32 }

func (p place) compare(q place) int {
	return cmp.Or(cmp.Compare(p.row, q.row), cmp.Compare(p.column, q.column))
}

func (o *outline) addNumber(at place, text string) {
	if at.column < 1 { // it is in no cell
		return
	}
	o.numbers = append(o.numbers, cell{at, text})
	if strings.ContainsAny(text, ".eE") {
		o.fractions = append(o.fractions, at)
	}
}

// sort prepares the outline for searches: a file need not have its cells in order.
func (o *outline) sort() {
	slices.SortStableFunc(o.numbers, func(a, b cell) int { return a.compare(b.place) })
	slices.Sort(o.hidden)
	slices.SortFunc(o.fractions, place.compare)
	slices.SortFunc(o.percentages, place.compare)
	slices.SortFunc(o.uncalculated, place.compare)
	slices.Sort(o.merged)
}

// readMerges reads what follows the rows of a sheet. Damage there costs no cell, so the only error is errBeyondLimits.
func (o *outline) readMerges(d *decoder) error {
	for {
		token, err := d.Token()
		if errors.Is(err, errBeyondLimits) {
			return err
		}
		if err != nil {
			return nil
		}
		start, ok := token.(xml.StartElement)
		if !ok || start.Name.Local != "mergeCell" {
			continue
		}
		first, _, _ := strings.Cut(attribute(start, "ref"), ":")
		if _, row, err := excelize.CellNameToCoordinates(first); err == nil {
			o.merged = append(o.merged, row)
		}
	}
}

func attribute(element xml.StartElement, name string) string {
	for _, a := range element.Attr {
		if a.Name.Local == name {
			return a.Value
		}
	}
	return ""
}

// Hidden says whether a filter or a person has hidden a row. Rows count from 1.
func (s *Sheet) Hidden(row int) bool {
	_, found := slices.BinarySearch(s.outline.hidden, int32(row))
	return found
}

// IsFraction says whether a cell holds a number with a point or an exponent, and not a text that looks like one. Both count from 1.
func (s *Sheet) IsFraction(row, column int) bool {
	_, found := slices.BinarySearchFunc(s.outline.fractions, place{int32(row), int32(column)}, place.compare)
	return found
}

// IsPercentage says whether a cell shows its number as a percentage. Both count from 1.
func (s *Sheet) IsPercentage(row, column int) bool {
	_, found := slices.BinarySearchFunc(s.outline.percentages, place{int32(row), int32(column)}, place.compare)
	return found
}

// MergedRows returns the first row of each range of merged cells, from the top.
func (s *Sheet) MergedRows() []int { return s.outline.merged }

// Uncalculated yields the columns in which a row has a formula whose result the file lacks. Libraries that write workbooks do not
// calculate. Both count from 1.
func (s *Sheet) Uncalculated(row int) iter.Seq[int] {
	return func(yield func(int) bool) {
		all := s.outline.uncalculated
		i, _ := slices.BinarySearchFunc(all, place{int32(row), 1}, place.compare)
		for i < len(all) && int(all[i].row) == row && yield(int(all[i].column)) {
			i++
		}
	}
}
