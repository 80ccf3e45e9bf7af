package workbook

import (
	"bytes"
	"cmp"
	"encoding/xml"
	"errors"
	"fmt"
	"path"
	"slices"
	"strconv"
	"strings"

	"github.com/xuri/excelize/v2"
)

// The library takes an error in a sheet's XML for its end, and copies a shared text for each cell that names it before it returns a
// row. So a sheet is read once before the library reads it.

const sharedTextsPart = "xl/sharedStrings.xml"

// checkSheet refuses a sheet that is damaged, or of which one row may take more than so many bytes. It keeps the outline.
func (b *book) checkSheet(most int64) error {
	maxCells := most / (b.longestSharedText() + 1)
	calculation := b.file.WorkBook.CalcPr
	awaitsCalculation := calculation != nil && calculation.FullCalcOnLoad != nil && *calculation.FullCalcOnLoad
	for _, part := range b.partsOf(b.sheet) {
		found := outline{percentStyles: b.percentStyles()}
		if err := found.readRows(b.decoder(part), maxCells, awaitsCalculation); err != nil {
			return fmt.Errorf("the sheet %q %w", b.sheet, err)
		}
		if found.hasRows && !b.outline.hasRows {
			b.outline = found
		}
	}
	b.outline.sort()
	return nil
}

func (b *book) decoder(part string) *decoder {
	stored, _ := b.file.Pkg.Load(part)
	content, _ := stored.([]byte)
	d := newDecoder(bytes.NewReader(content))
	d.CharsetReader = b.file.CharsetReader
	return d
}

// partsOf returns the part that has a sheet's rows, and maybe others, because the library does not tell which it takes. Parts in
// the folder that a link names come first: a sheet of macros may have the same name in another folder.
func (b *book) partsOf(name string) (parts []string) {
	ids, files, paths := map[string]bool{}, map[string]bool{}, map[string]bool{}
	for _, s := range b.file.WorkBook.Sheets.Sheet {
		ids[s.ID] = ids[s.ID] || strings.EqualFold(s.Name, name)
	}
	for part := range b.file.Pkg.Range {
		var links struct {
			All []struct {
				ID     string `xml:"Id,attr"`
				Target string `xml:",attr"`
			} `xml:"Relationship"`
		}
		if path.Ext(part.(string)) == ".rels" {
			_ = b.decoder(part.(string)).Decode(&links) // the library has read the one that matters
		}
		for _, link := range links.All {
			if ids[link.ID] {
				target := path.Clean(strings.ReplaceAll(link.Target, `\`, "/"))
				files[path.Base(target)] = true
				paths[lastTwoNames(target)] = true
			}
		}
	}
	for part := range b.file.Pkg.Range {
		switch part := part.(string); {
		case paths[lastTwoNames(part)]:
			parts = slices.Insert(parts, 0, part)
		case files[path.Base(part)]:
			parts = append(parts, part)
		}
	}
	return parts
}

// lastTwoNames returns the name of a part with that of its folder, which are the same in relative and absolute links.
func lastTwoNames(part string) string { return path.Join(path.Base(path.Dir(part)), path.Base(part)) }

// holdsValue says whether a part has a cell that is not empty.
func (b *book) holdsValue(part string) bool {
	for d := b.decoder(part); ; {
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
func (b *book) longestSharedText() (longest int64) {
	d := b.decoder(sharedTextsPart)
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
// awaitsCalculation says that the workbook asks to be calculated when it is opened: its writer may then have put 0 for each result.
func (o *outline) readRows(d *decoder, maxCells int64, awaitsCalculation bool) error {
	row, highest, cells := 0, 0, int64(0)
	column, numeric, inNumber := 0, false, false
	var number []byte
	hasFormula, hasResult := false, false
	for {
		token, err := d.Token()
		switch t := token.(type) {
		case nil:
			if errors.Is(err, errBeyondLimits) {
				return err
			}
			if !o.hasRows {
				return nil
			}
			return fmt.Errorf("is damaged in or after row %d (%w); save the workbook again", highest, err)
		case xml.CharData:
			if inNumber {
				number = append(number, t...)
			}
		case xml.EndElement:
			if inNumber {
				o.addNumber(place{int32(highest), int32(column)}, string(number))
				hasResult = len(number) > 0 && (!awaitsCalculation || string(number) != "0")
				inNumber, numeric = false, false
			}
			if t.Name.Local == "c" && hasFormula && !hasResult && column <= excelize.MaxColumns {
				o.uncalculated = append(o.uncalculated, place{int32(highest), int32(column)})
			}
			if t.Name.Local == "sheetData" {
				return o.readMerges(d)
			}
		case xml.StartElement:
			switch t.Name.Local {
			case "sheetData":
				o.hasRows = true
			case "row":
				row = numberOf(t, row+1)
				if row > highest {
					highest, cells, column = row, 0, 0
				}
				if hidden, _ := strconv.ParseBool(attribute(t, "hidden")); hidden || attribute(t, "ht") == "0" {
					o.hidden = append(o.hidden, int32(highest))
				}
			case "f":
				hasFormula = true
			case "is":
				hasResult = true
			case "v":
				inNumber, hasResult = numeric, true // the result of a text may be empty
				number = number[:0]
			case "c":
				column = columnOf(t, column+1)
				numeric = cmp.Or(attribute(t, "t"), "n") == "n"
				hasFormula, hasResult = false, false
				if numeric && o.percentStyles[attribute(t, "s")] {
					o.percentages = append(o.percentages, place{int32(highest), int32(column)})
				}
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
