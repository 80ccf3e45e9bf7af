package load

import (
	"fmt"
	"slices"

	"github.com/musterdb/muster/engine/tabular"
	"github.com/musterdb/muster/query/phrase"
)

// columnPresence records which rows have a column at all, even as null. Rows of JSON may lack one, and so may files of a folder.
type columnPresence struct {
	rows     int
	rowsWith map[string]int // by column
	files    []filePresence // those with rows; empty unless the input has several files
}

type filePresence struct {
	path    string
	lacking []string // the columns that the statement names, and that no row of the file has
}

func (p *columnPresence) isInSomeRow(column string) bool  { return p.rowsWith[column] > 0 }
func (p *columnPresence) isInEveryRow(column string) bool { return p.rowsWith[column] == p.rows }

func (l *loader) watchPresence(batch *tabular.Batch) {
	if batch.Rows == 0 {
		return
	}
	p := &l.presence
	if p.rowsWith == nil {
		p.rowsWith = map[string]int{}
	}
	p.rows += batch.Rows
	for i := range batch.Columns {
		p.rowsWith[batch.Columns[i].Name] += rowsWith(&batch.Columns[i], batch.Rows)
	}

	pathOf := fileOf(l.reader)
	if pathOf == nil {
		return
	}
	if path := pathOf(batch.First); len(p.files) == 0 || p.files[len(p.files)-1].path != path {
		p.files = append(p.files, filePresence{path, slices.Clone(l.mapping.options.Keys)})
	}
	file := &p.files[len(p.files)-1]
	file.lacking = slices.DeleteFunc(file.lacking, func(name string) bool {
		column, exists := batch.Column(name)
		return exists && rowsWith(column, batch.Rows) > 0
	})
}

func rowsWith(column *tabular.Column, rows int) int {
	with := rows
	for row := 0; len(column.Absent) > 0 && row < rows; row++ {
		if column.Missing(row) {
			with--
		}
	}
	return with
}

// noteLackingParts reports the named columns that only some files have. That stops no load, because the older files of a folder
// rightly lack a column that was added later.
func (l *loader) noteLackingParts() {
	for _, column := range slices.Compact(slices.Sorted(slices.Values(l.mapping.options.Keys))) {
		var paths []string
		for _, file := range l.presence.files {
			if slices.Contains(file.lacking, column) {
				paths = append(paths, file.path)
			}
		}
		if len(paths) > 0 && l.presence.isInSomeRow(column) {
			const text = "the statement names the column %s, which is not in %s: %s"
			l.report.note(fmt.Sprintf(text, phrase.Name(column), counted(int64(len(paths)), "file"), listOfFiles(paths)))
		}
	}
}
