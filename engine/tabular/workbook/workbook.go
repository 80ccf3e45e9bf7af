// Package workbook reads one sheet of an .xlsx file as rows of texts. It wraps the workbook library, and leaves type inference
// to package tabular.
//
// [Open] checks the archive's uncompressed size, validates the sheet's XML, and normalises its number formats. [Rows.Next] then
// combines each cell's displayed and raw value. Dates have one notation whatever the author's locale, numbers are not rounded to
// their display format, and codes keep their leading zeros.
package workbook

import (
	"archive/zip"
	"bytes"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/xuri/excelize/v2"
)

// Rows are the rows of one sheet, from the first on. They are not for concurrent use.
type Rows struct {
	file    *excelize.File
	sheet   string
	outline outline
	// The library tells either what cells show or what they hold, and not of which type they are. So both are read side by side.
	shown, held *excelize.Rows
}

var oldWorkbook = []byte("\xd0\xcf\x11\xe0\xa1\xb1\x1a\xe1")

// IsOld says whether data begin as an .xls file of old or as a workbook with a password.
func IsOld(data []byte) bool { return bytes.HasPrefix(data, oldWorkbook) }

// ErrOld is the error of such a file.
var ErrOld = errors.New("the workbook is of the old .xls kind or has a password; save it as .xlsx or CSV, without one")

// Open opens the named sheet of the workbook in data, or the first visible one if sheet is empty. most limits the uncompressed
// bytes, which are first reserved through allow.
func Open(data []byte, sheet string, most int64, allow func(bytes int) error) (rows *Rows, err error) {
	// The library may panic on a malformed workbook.
	defer func() {
		if p := recover(); p != nil {
			rows, err = nil, fmt.Errorf("the workbook is damaged: %v", p)
		}
	}()
	if IsOld(data) {
		return nil, ErrOld
	}
	if err := check(data, most, allow); err != nil {
		return nil, err
	}
	f, err := excelize.OpenReader(bytes.NewReader(data), excelize.Options{UnzipSizeLimit: most, UnzipXMLSizeLimit: most})
	if err != nil {
		return nil, fmt.Errorf("the workbook is damaged: %w", err)
	}
	r := &Rows{file: f}
	r.sheet, err = r.choose(sheet)
	if err == nil {
		err = r.checkSheet(r.sheet, most)
	}
	if err == nil {
		err = r.plainFormats()
	}
	if err == nil {
		r.shown, err = f.Rows(r.sheet)
	}
	if err == nil {
		r.held, err = f.Rows(r.sheet)
	}
	if err != nil {
		_ = f.Close()
		return nil, err
	}
	return r, nil
}

// spread is how much larger the table of texts is in memory than in its file.
const spread = 8

// check validates the declared sizes of the archive's parts before any is decompressed.
func check(data []byte, most int64, allow func(bytes int) error) error {
	z, err := zip.NewReader(bytes.NewReader(data), int64(len(data)))
	switch {
	case len(data) == 0:
		return errors.New("it is empty, as an export leaves it that failed")
	case !bytes.HasPrefix(data, []byte("PK")):
		return errors.New("it is no workbook, whatever its name says; name a text .csv or .json")
	case err != nil:
		return fmt.Errorf("the workbook is damaged: %w", err)
	}
	var total uint64
	isWorkbook := false
	for _, part := range z.File {
		size := part.UncompressedSize64
		name := strings.ToLower(strings.ReplaceAll(part.Name, "\\", "/"))
		isWorkbook = isWorkbook || strings.HasPrefix(name, "xl/")
		if !strings.HasPrefix(name, "xl/worksheets/") {
			size *= spread
		}
		total += size
		if size > uint64(most) || total > uint64(most) {
			return fmt.Errorf("the workbook takes more than %d MB when it is unpacked; save the sheet as CSV", most>>20)
		}
	}
	if !isWorkbook {
		return errors.New("the file is a ZIP archive, but no .xlsx workbook; save the table as .xlsx or CSV")
	}
	return allow(int(total))
}

// choose returns the sheet to read.
func (r *Rows) choose(sheet string) (string, error) {
	all := r.Sheets()
	if sheet == "" && len(all) > 0 {
		return all[0], nil
	}
	for _, name := range r.file.GetSheetList() {
		if strings.EqualFold(name, strings.TrimSpace(sheet)) {
			return name, nil
		}
	}
	return "", fmt.Errorf("the workbook has no sheet %q; its sheets are %s", sheet, strings.Join(all, ", "))
}

// Sheets returns the names of the sheets that are visible.
func (r *Rows) Sheets() []string {
	return slices.DeleteFunc(r.file.GetSheetList(), func(name string) bool {
		visible, err := r.file.GetSheetVisible(name)
		return err == nil && !visible
	})
}

// Sheet returns the name of the sheet that is read.
func (r *Rows) Sheet() string { return r.sheet }

// maxOtherSheets bounds the sheets that Others looks into.
const maxOtherSheets = 16

// Others returns the names of the other visible sheets that hold anything, of the first few.
func (r *Rows) Others() []string {
	names := r.Sheets()
	return slices.DeleteFunc(names[:min(len(names), maxOtherSheets)], func(name string) bool {
		return name == r.sheet || !slices.ContainsFunc(r.partsOf(name), r.holdsValue)
	})
}

// Next returns the texts of the next row, none for an empty one; ok is false after the last. Cells at the end that hold
// nothing are left out.
func (r *Rows) Next() (cells []string, ok bool, err error) {
	if !r.shown.Next() || !r.held.Next() {
		return nil, false, damaged(errors.Join(r.shown.Error(), r.held.Error()))
	}
	cells, err = r.shown.Columns()
	if err != nil {
		return nil, true, damaged(err)
	}
	held, err := r.held.Columns(excelize.Options{RawCellValue: true})
	for i, value := range held {
		if i == len(cells) { // a format may show nothing of a number
			cells = append(cells, "")
		}
		cells[i] = cellText(cells[i], value)
	}
	return cells, true, damaged(err)
}

func damaged(err error) error {
	if err == nil {
		return nil
	}
	return fmt.Errorf("the workbook is damaged: %w", err)
}

// Close releases the workbook.
func (r *Rows) Close() error { return errors.Join(r.shown.Close(), r.held.Close(), r.file.Close()) }
