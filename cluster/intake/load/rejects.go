package load

import (
	"encoding/csv"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"strconv"
	"strings"

	"github.com/musterdb/muster/engine/tabular"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/diag"
)

// rejectFile lists rejected rows: line, column, reason, and of several files the file. A nil rejectFile lists nothing.
type rejectFile struct {
	f      *os.File
	w      *csv.Writer
	fileOf func(row int64) string // nil if one file is read
}

const rejectsHeader = "line,column,reason"

// listsRejects says whether a file was written as a rejectFile.
func listsRejects(path string) bool {
	f, err := os.Open(path)
	if err != nil {
		return false
	}
	defer f.Close()
	head, _ := io.ReadAll(io.LimitReader(f, int64(len(rejectsHeader))))
	return string(head) == rejectsHeader
}

// openRejects opens the REJECTS TO file, if any. On resume it keeps the rows of committed blocks and truncates the rest, because
// those blocks will be read again.
func openRejects(to *ast.Literal, read []string, fileOf func(row int64) string, keep uint64) (*rejectFile, error) {
	if to == nil {
		return nil, nil
	}
	if slices.ContainsFunc(read, func(path string) bool { return sameFile(to.Text, path) }) {
		return nil, diag.New(diag.Invalid, to.At, "the rejected rows cannot go into the file that is read").
			WithHint("give them a file of their own, for example 'rejects.csv'")
	}
	f, err := os.OpenFile(to.Text, os.O_CREATE|os.O_RDWR, 0o644)
	if err != nil {
		return nil, diag.New(diag.Invalid, to.At, "the file for rejected rows cannot be written: %v", err).
			WithHint("%s", unwritableHint(to))
	}
	end, err := endOfRejects(f, keep)
	if err == nil {
		err = f.Truncate(end)
	}
	if err == nil {
		_, err = f.Seek(end, io.SeekStart)
	}
	r := &rejectFile{f, csv.NewWriter(f), fileOf}
	if err == nil && end == 0 {
		header := strings.Split(rejectsHeader, ",")
		if fileOf != nil {
			header = append(header, "file")
		}
		err = r.w.Write(header)
	}
	if err != nil {
		f.Close()
		return nil, fmt.Errorf("the file for rejected rows cannot be written: %w", err)
	}
	return r, nil
}

func sameFile(a, b string) bool {
	x, err1 := os.Stat(a)
	y, err2 := os.Stat(b)
	return err1 == nil && err2 == nil && os.SameFile(x, y)
}

// endOfRejects returns the offset after the header and the given number of rows, or 0 to start a new list.
func endOfRejects(f *os.File, rows uint64) (int64, error) {
	if rows == 0 {
		return 0, nil
	}
	r := csv.NewReader(f)
	r.FieldsPerRecord = -1
	r.ReuseRecord = true
	end := int64(0)
	for range rows + 1 {
		if _, err := r.Read(); errors.Is(err, io.EOF) {
			break // the list of earlier runs went elsewhere
		} else if err != nil {
			return 0, err
		}
		end = r.InputOffset()
	}
	return end, nil
}

// write appends rows and flushes them, because a resumed run relies on finding them.
func (r *rejectFile) write(rows []tabular.RowError) error {
	if r == nil || len(rows) == 0 {
		return nil
	}
	for _, bad := range rows {
		fields := []string{strconv.FormatInt(bad.Line, 10), bad.Column, bad.Reason}
		if r.fileOf != nil {
			fields = append(fields, r.fileOf(bad.Row))
		}
		if err := r.w.Write(fields); err != nil {
			return err
		}
	}
	r.w.Flush()
	return r.w.Error()
}

func (r *rejectFile) close() error {
	if r == nil {
		return nil
	}
	r.w.Flush()
	return errors.Join(r.w.Error(), r.f.Close())
}
