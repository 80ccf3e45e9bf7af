package workbook

import (
	"cmp"
	"fmt"
	"io"
	"sort"
	"sync"

	"github.com/xuri/excelize/v2"
)

// Sheet is the converted rows of one sheet. Any number of readers may share it. It converts only the rows that one of them asks for, so
// that the limits of a reader also bound this work.
type Sheet struct {
	name    string
	others  []string
	outline outline
	allow   func(bytes int) error

	mu        sync.Mutex
	rows      int               // converted so far
	cells     []cell            // of those rows, in order and without the empty ones
	shown     *excelize.Rows    // the further rows; nil once they have ended
	longTexts map[string]string // the file stores a repeated text once, and so must cells
	err       error             // why they have ended: io.EOF after the last
}

// cell is a text with its place.
type cell struct {
	place
	text string
}

const (
	cellBytes = 24 // the size of a cell without its text
	longText  = 32 // bytes from which an entry in longTexts costs less than a copy
)

// Name returns the name of the sheet.
func (s *Sheet) Name() string { return s.name }

// Others returns the names of the first few other visible sheets that hold anything. It returns none if the sheet was chosen by its name.
func (s *Sheet) Others() []string { return s.others }

// Row returns the texts of a row without the empty cells at its end, and io.EOF after the last row. Rows count from 1.
func (s *Sheet) Row(number int) ([]string, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for s.rows < number && s.err == nil {
		s.err = s.convertRow()
	}
	if s.err != nil { // this lets go of the library's copy of the workbook
		s.shown, s.longTexts, s.outline.numbers = nil, nil, nil
	}
	if s.rows < number {
		return nil, s.err
	}
	return textsOf(rowOf(s.cells, number)), nil
}

// convertRow appends the next row to the cells.
func (s *Sheet) convertRow() (err error) {
	// A panic of the library must end the rows for all readers, or the next would go on after a row that is lost.
	defer func() {
		if p := recover(); p != nil {
			err = fmt.Errorf("the workbook is damaged: %v", p)
		}
	}()
	if !s.shown.Next() {
		return cmp.Or(damaged(s.shown.Error()), io.EOF)
	}
	texts, err := s.shown.Columns()
	if err != nil {
		return damaged(err)
	}
	row := s.rows + 1
	for _, number := range rowOf(s.outline.numbers, row) {
		texts = withColumn(texts, number.column) // a format may show nothing of a number
		texts[number.column-1] = cellText(texts[number.column-1], number.text)
	}
	for i, text := range texts {
		if text == "" {
			continue
		}
		if err := s.keep(place{int32(row), int32(i + 1)}, text); err != nil {
			return err
		}
	}
	s.rows = row
	return nil
}

func (s *Sheet) keep(at place, text string) error {
	if len(text) >= longText {
		if known, ok := s.longTexts[text]; ok {
			s.cells = append(s.cells, cell{at, known})
			return s.allow(cellBytes)
		}
		s.longTexts[text] = text
	}
	s.cells = append(s.cells, cell{at, text})
	return s.allow(cellBytes + len(text))
}

// rowOf returns those of some sorted cells that are in a row.
func rowOf(cells []cell, row int) []cell {
	cells = cells[sort.Search(len(cells), func(i int) bool { return int(cells[i].row) >= row }):]
	return cells[:sort.Search(len(cells), func(i int) bool { return int(cells[i].row) > row })]
}

func textsOf(row []cell) []string {
	if len(row) == 0 {
		return nil
	}
	texts := make([]string, row[len(row)-1].column)
	for _, c := range row {
		texts[c.column-1] = c.text
	}
	return texts
}

// withColumn pads a row with empty texts up to a column.
func withColumn(texts []string, column int32) []string {
	return append(texts, make([]string, max(0, int(column)-len(texts)))...)
}
