// Package workbook reads one sheet of an .xlsx file as rows of texts. It wraps the workbook library, and leaves type inference
// to package tabular.
//
// [Open] checks the archive's uncompressed size, validates the sheet's XML, and normalises its number formats. A row is converted
// when it is first read, by combining each cell's displayed and raw value, and is kept for later readers. Dates have one notation
// whatever the author's locale, numbers are not rounded to their display format, and codes keep their leading zeros.
package workbook

import (
	"archive/zip"
	"bytes"
	"errors"
	"fmt"
	"path"
	"slices"
	"strings"

	"github.com/xuri/excelize/v2"
)

// book is a workbook that the library has opened, with the sheet to read.
type book struct {
	file    *excelize.File
	sheet   string
	outline outline
}

var oldWorkbook = []byte("\xd0\xcf\x11\xe0\xa1\xb1\x1a\xe1")

// IsOld says whether data begin as an .xls file of old or as a workbook with a password.
func IsOld(data []byte) bool { return bytes.HasPrefix(data, oldWorkbook) }

// ErrOld is the error of such a file.
var ErrOld = errors.New("the workbook is of the old .xls kind or has a password; save it as .xlsx or CSV, without one")

// Open opens the named sheet of the workbook in data, or the first visible one if sheet is empty. most limits the uncompressed
// bytes. They are first reserved through allow, as the converted rows are later.
func Open(data []byte, sheet string, most int64, allow func(bytes int) error) (opened *Sheet, err error) {
	// The library may panic on a malformed workbook.
	defer func() {
		if p := recover(); p != nil {
			opened, err = nil, fmt.Errorf("the workbook is damaged: %v", p)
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
	b := &book{file: f}
	opened, err = b.open(sheet, most, allow)
	if err != nil {
		_ = f.Close()
	}
	return opened, err
}

func (b *book) open(sheet string, most int64, allow func(bytes int) error) (_ *Sheet, err error) {
	b.sheet, err = b.choose(sheet)
	if err != nil {
		return nil, err
	}
	if err := b.checkSheet(most); err != nil {
		return nil, err
	}
	if err := allow(len(b.outline.numbers) * cellBytes); err != nil {
		return nil, err
	}
	if err := b.plainFormats(); err != nil {
		return nil, err
	}
	shown, err := b.file.Rows(b.sheet)
	if err != nil {
		return nil, err
	}
	s := &Sheet{name: b.sheet, outline: b.outline, allow: allow, shown: shown, longTexts: map[string]string{}}
	if sheet == "" {
		s.others = b.others()
	}
	return s, nil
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
	if err := allow(int(total)); err != nil {
		return err
	}
	for _, part := range z.File {
		// Sheets are checked when they are read, and pictures are not parsed.
		folder, name := path.Split(strings.ToLower(strings.ReplaceAll(part.Name, "\\", "/")))
		if folder == "xl/worksheets/" || folder == "xl/media/" || path.Ext(name) == ".bin" {
			continue
		}
		if err := checkLimits(part); err != nil {
			return err
		}
	}
	return nil
}

// choose returns the sheet to read.
func (b *book) choose(sheet string) (string, error) {
	all := b.visibleSheets()
	if sheet == "" && len(all) > 0 {
		return all[0], nil
	}
	for _, name := range b.file.GetSheetList() {
		if strings.EqualFold(name, strings.TrimSpace(sheet)) {
			return name, nil
		}
	}
	return "", fmt.Errorf("the workbook has no sheet %q; its sheets are %s", sheet, strings.Join(all, ", "))
}

// visibleSheets returns the names of the sheets that are visible.
func (b *book) visibleSheets() []string {
	return slices.DeleteFunc(b.file.GetSheetList(), func(name string) bool {
		visible, err := b.file.GetSheetVisible(name)
		return err == nil && !visible
	})
}

// maxOtherSheets bounds the sheets that others looks into.
const maxOtherSheets = 16

// others returns the names of the other visible sheets that hold anything, of the first few.
func (b *book) others() []string {
	names := b.visibleSheets()
	return slices.DeleteFunc(names[:min(len(names), maxOtherSheets)], func(name string) bool {
		return name == b.sheet || !slices.ContainsFunc(b.partsOf(name), b.holdsValue)
	})
}

func damaged(err error) error {
	if err == nil {
		return nil
	}
	return fmt.Errorf("the workbook is damaged: %w", err)
}
