package load

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/musterdb/muster/engine/tabular"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/diag"
)

// A failed export leaves an empty file, and a load that deletes takes that file's rows for gone. But an idle worker of a parallel
// export leaves the same file, so such a load names it and goes on, even if it is strict.

// noteFileOf records that the file of a batch is not empty.
func (l *loader) noteFileOf(batch *tabular.Batch) {
	pathOf := fileOf(l.reader)
	if pathOf == nil || batch.Source == 0 {
		return
	}
	if l.file.hasRows == nil {
		l.file.hasRows = map[string]bool{}
	}
	l.file.hasRows[pathOf(batch.First)] = true
}

func (l *loader) noteEmptyFiles() { l.report.note(l.file.emptyFilesNote(l.Stmt)...) }

// emptyFilesNote returns one note, or none if the statement deletes nothing or no file is known to be empty.
func (in *input) emptyFilesNote(stmt *ast.CopyFrom) []string {
	deletes := cmp.Or(optionOf(stmt, ast.OptionDeleteMissing), optionOf(stmt, ast.OptionReplaceSince), optionOf(stmt, ast.OptionReplaceBefore)) != nil
	if !deletes || !in.wasRead {
		return nil
	}
	empty := slices.DeleteFunc(slices.Concat(in.zeroBytes, in.parts), func(path string) bool { return in.hasRows[path] })
	if len(empty) == 0 {
		return nil
	}
	sortParts(empty)
	return []string{fmt.Sprintf("%s without rows: %s; if an export has failed there, its rows count as missing", counted(int64(len(empty)), "file"), listOfFiles(empty))}
}

func listOfFiles(paths []string) string {
	const most = 20
	list := strings.Join(paths[:min(len(paths), most)], ", ")
	if len(paths) > most {
		list += fmt.Sprintf(" and %d more", len(paths)-most)
	}
	return list
}

// withEmptyFiles adds that note to a refusal, whose advice may be to allow more deletions.
func (j *copyJob) withEmptyFiles(err error) error {
	refusal, isRefusal := errors.AsType[*diag.Error](err)
	note := j.file.emptyFilesNote(j.Stmt)
	if !isRefusal || note == nil {
		return err
	}
	said := *refusal
	said.Msg += "; the source has " + note[0]
	return &said
}
