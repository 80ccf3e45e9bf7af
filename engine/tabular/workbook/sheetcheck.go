package workbook

import (
	"bytes"
	"cmp"
	"encoding/xml"
	"fmt"
	"path"
	"strconv"
	"strings"

	"github.com/xuri/excelize/v2"
)

// The library takes an error in a sheet's XML for its end, and copies a shared text for each cell that names it before it returns a
// row. So a sheet is read once before the library reads it.

const sharedTextsPart = "xl/sharedStrings.xml"

// checkSheet refuses a sheet that is damaged, or of which one row may take more than so many bytes. It keeps the outline.
func (r *Rows) checkSheet(name string, most int64) error {
	maxCells := most / (r.longestSharedText() + 1)
	for _, part := range r.partsOf(name) {
		if err := r.outline.readRows(r.decoder(part), maxCells); err != nil {
			return fmt.Errorf("the sheet %q %w", name, err)
		}
	}
	r.outline.sort()
	return nil
}

func (r *Rows) decoder(part string) *xml.Decoder {
	stored, _ := r.file.Pkg.Load(part)
	content, _ := stored.([]byte)
	d := xml.NewDecoder(bytes.NewReader(content))
	d.CharsetReader = r.file.CharsetReader
	return d
}

// partsOf returns the part that has a sheet's rows, and maybe others, because the library does not tell which it takes.
func (r *Rows) partsOf(name string) (parts []string) {
	ids, files := map[string]bool{}, map[string]bool{}
	for _, s := range r.file.WorkBook.Sheets.Sheet {
		ids[s.ID] = ids[s.ID] || strings.EqualFold(s.Name, name)
	}
	for part := range r.file.Pkg.Range {
		var links struct {
			All []struct {
				ID     string `xml:"Id,attr"`
				Target string `xml:",attr"`
			} `xml:"Relationship"`
		}
		if path.Ext(part.(string)) == ".rels" {
			_ = r.decoder(part.(string)).Decode(&links) // the library has read the one that matters
		}
		for _, link := range links.All {
			if ids[link.ID] {
				files[path.Base(path.Clean(strings.ReplaceAll(link.Target, `\`, "/")))] = true
			}
		}
	}
	for part := range r.file.Pkg.Range {
		if files[path.Base(part.(string))] {
			parts = append(parts, part.(string))
		}
	}
	return parts
}

// holdsValue says whether a part has a cell that is not empty.
func (r *Rows) holdsValue(part string) bool {
	for d := r.decoder(part); ; {
		token, err := d.Token()
		if err != nil {
			return false
		}
		if start, ok := token.(xml.StartElement); ok && (start.Name.Local == "v" || start.Name.Local == "is") {
			return true
		}
	}
}

// longestSharedText returns the bytes of the longest entry in the table of texts, with its tags.
func (r *Rows) longestSharedText() (longest int64) {
	d := r.decoder(sharedTextsPart)
	for from := int64(0); ; from = d.InputOffset() {
		token, err := d.Token()
		if err != nil { // the library reports damage here
			return longest
		}
		if start, ok := token.(xml.StartElement); ok && start.Name.Local == "si" {
			_ = d.Skip() // fails again at the next token
			longest = max(longest, d.InputOffset()-from)
		}
	}
}

// readRows reads the rows of a part, if it has any. Rows whose numbers do not rise are one row for the library.
func (o *outline) readRows(d *xml.Decoder, maxCells int64) error {
	begun, row, highest, cells := false, 0, 0, int64(0)
	column, numeric, inNumber := 0, false, false
	for {
		token, err := d.Token()
		switch t := token.(type) {
		case nil:
			if !begun {
				return nil
			}
			return fmt.Errorf("is damaged in or after row %d (%w); save the workbook again", highest, err)
		case xml.CharData:
			if inNumber && bytes.ContainsAny(t, ".eE") {
				o.fractions = append(o.fractions, place{int32(highest), int32(column)})
				inNumber, numeric = false, false
			}
		case xml.EndElement:
			inNumber = false
			if t.Name.Local == "sheetData" {
				o.readMerges(d)
				return nil
			}
		case xml.StartElement:
			switch t.Name.Local {
			case "sheetData":
				begun = true
			case "row":
				row = numberOf(t, row+1)
				if row > highest {
					highest, cells, column = row, 0, 0
				}
				if hidden, _ := strconv.ParseBool(attribute(t, "hidden")); hidden || attribute(t, "ht") == "0" {
					o.hidden = append(o.hidden, int32(highest))
				}
			case "v":
				inNumber = numeric
			case "c":
				column = columnOf(t, column+1)
				numeric = cmp.Or(attribute(t, "t"), "n") == "n"
				cells++
				if cells > maxCells {
					return fmt.Errorf("has too many cells in row %d for texts as long as its longest; save the sheet as CSV", highest)
				}
			}
		}
	}
}

// numberOf returns the number that a row gives itself, or next.
func numberOf(row xml.StartElement, next int) int {
	for _, a := range row.Attr {
		if n, _ := strconv.Atoi(a.Value); a.Name.Local == "r" && n != 0 {
			return n
		}
	}
	return next
}

// columnOf returns the column that a cell gives itself, or next.
func columnOf(cell xml.StartElement, next int) int {
	if column, _, err := excelize.CellNameToCoordinates(attribute(cell, "r")); err == nil {
		return column
	}
	return next
}
