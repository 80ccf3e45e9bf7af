package workbook

import (
	"cmp"
	"encoding/xml"
	"slices"
	"strings"

	"github.com/xuri/excelize/v2"
)

// outline is the sheet metadata that the library's row iterator omits. Each entry takes less memory than its XML.
type outline struct {
	hidden    []int32 // rows
	fractions []place // numbers that may have decimals
	merged    []int   // the first row of each range of merged cells
}

// place is where a cell is. Both numbers count from 1.
type place struct{ row, column int32 }

func (p place) compare(q place) int {
	return cmp.Or(cmp.Compare(p.row, q.row), cmp.Compare(p.column, q.column))
}

// sort prepares the outline for searches: a file need not have its cells in order.
func (o *outline) sort() {
	slices.Sort(o.hidden)
	slices.SortFunc(o.fractions, place.compare)
	slices.Sort(o.merged)
}

// readMerges reads what follows the rows of a sheet. Damage there costs no cell.
func (o *outline) readMerges(d *xml.Decoder) {
	for {
		token, err := d.Token()
		if err != nil {
			return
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
func (r *Rows) Hidden(row int) bool {
	_, found := slices.BinarySearch(r.outline.hidden, int32(row))
	return found
}

// IsFraction says whether a cell holds a number with a point or an exponent, and not a text that looks like one. Both count from 1.
func (r *Rows) IsFraction(row, column int) bool {
	_, found := slices.BinarySearchFunc(r.outline.fractions, place{int32(row), int32(column)}, place.compare)
	return found
}

// MergedRows returns the first row of each range of merged cells, from the top.
func (r *Rows) MergedRows() []int { return r.outline.merged }
