package load

import (
	"cmp"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/diag"
)

// findFiles expands a COPY's lists, folders and patterns. A single file name is left for openFile to check.
func (in *input) findFiles(stmt *ast.CopyFrom) error {
	seen := map[string]bool{}
	for _, name := range stmt.Files() {
		info, err := os.Stat(name.Text)
		isPattern := err != nil && strings.ContainsAny(name.Text, "*?[")
		found := []string{name.Text}
		switch {
		case isPattern || err == nil && info.IsDir():
			found, err = in.expand(name, isPattern, stmt.RejectsTo)
			if err != nil {
				return err
			}
		case len(stmt.MoreFiles) == 0:
			return nil
		case err != nil:
			return unopened(name, err)
		case !info.Mode().IsRegular():
			return diag.New(diag.Invalid, name.At, "%s is a pipe, which cannot be one of several files", name.Text).WithHint("write its rows to a file first")
		}
		for _, path := range found {
			resolved, err := filepath.EvalSymlinks(absolute(path))
			if err != nil {
				return unreadable(name, err)
			}
			if seen[resolved] {
				return diag.New(diag.Invalid, name.At, "the file %s is named twice, so its rows would be loaded twice", path).WithHint("name each file once")
			}
			seen[resolved] = true
		}
		in.parts = append(in.parts, found...)
	}
	return nil
}

func absolute(path string) string {
	if whole, err := filepath.Abs(path); err == nil {
		return whole
	}
	return path
}

// expand returns the files of a folder or a pattern, without the list of rejected rows, which may be nil.
func (in *input) expand(name *ast.Literal, isPattern bool, rejects *ast.Literal) (paths []string, err error) {
	roots := []string{name.Text}
	folder := name.Text
	if isPattern {
		folder, roots, err = matching(name.Text)
		if err != nil || strings.Contains(name.Text, "**") {
			return nil, diag.New(diag.Invalid, name.At, "%s is neither a file nor a pattern", name.Text).
				WithHint("a pattern has *, ? or [a-z] within names; a folder stands for all files below it")
		}
	}
	for _, root := range roots {
		paths, err = in.appendFiles(paths, root)
		if err != nil {
			return nil, unreadable(name, err)
		}
	}
	if rejects != nil {
		// Any other file of that name stays, so that it is not overwritten.
		paths = slices.DeleteFunc(paths, func(path string) bool { return sameFile(path, rejects.Text) && listsRejects(path) })
	}
	if len(paths) == 0 {
		return nil, diag.New(diag.Invalid, name.At, "there is no file with rows in %s", name.Text).
			WithHint("paths are relative to %s, where this client runs; names that begin with ., _ or ~$ are passed over", absolute("."))
	}
	sortParts(paths)
	for i := 0; i < len(paths) && err == nil; i++ {
		err = in.addMatch(paths[i], absolute(folder), absolute(paths[i]), hasTableLog)
	}
	return paths, err
}

func hasTableLog(dir string) bool {
	for _, log := range logFolders {
		entries, err := os.ReadDir(filepath.Join(dir, log))
		if err == nil && isHidden(log) {
			return true
		}
		for _, entry := range entries {
			if _, isLog := tableOfLog(log + "/" + entry.Name()); isLog {
				return true
			}
		}
	}
	return false
}

func sortParts(paths []string) {
	slices.SortFunc(paths, func(a, b string) int {
		return cmp.Or(cmp.Compare(paddedNumbers(a), paddedNumbers(b)), cmp.Compare(a, b))
	})
}

// matching expands a glob. Existing folders are taken literally, even if named like data[prod].
func matching(pattern string) (folder string, paths []string, _ error) {
	folder = filepath.Dir(pattern)
	rest := filepath.Base(pattern)
	for folder != filepath.Dir(folder) {
		if _, err := os.Stat(folder); err == nil {
			break
		}
		rest = filepath.Join(filepath.Base(folder), rest)
		folder = filepath.Dir(folder)
	}
	paths, err := fs.Glob(os.DirFS(folder), rest)
	if !slices.ContainsFunc(strings.Split(rest, "/"), isHidden) {
		paths = slices.DeleteFunc(paths, func(path string) bool { return slices.ContainsFunc(strings.Split(path, "/"), isHidden) })
	}
	for i := range paths {
		paths[i] = filepath.Join(folder, paths[i])
	}
	return folder, paths, err
}

// appendFiles appends the non-empty files at or below path, and notes the others. The operating system reports symlink cycles as
// errors.
func (in *input) appendFiles(paths []string, path string) ([]string, error) {
	info, err := os.Stat(path)
	switch {
	case err != nil:
		return nil, err
	case info.Mode().IsRegular() && info.Size() > 0:
		return append(paths, path), nil
	case info.Mode().IsRegular():
		in.zeroBytes = append(in.zeroBytes, path)
		return paths, nil
	case !info.IsDir():
		return paths, nil
	}
	entries, err := os.ReadDir(path)
	for _, entry := range entries {
		if err == nil && !isHidden(entry.Name()) {
			paths, err = in.appendFiles(paths, filepath.Join(path, entry.Name()))
		}
	}
	return paths, err
}

// isHidden is true of what parallel exports leave beside their parts, such as _SUCCESS and .part-0.crc, but not of _dt=2026-01-05.
// It is also true of the lock files beside an open document: ~$a.xlsx of Excel, and .~lock.a.xlsx# of LibreOffice.
func isHidden(path string) bool {
	name := filepath.Base(path)
	return name[0] == '.' || name[0] == '_' && !strings.Contains(name, "=") || strings.HasPrefix(name, "~$")
}

var digits = regexp.MustCompile(`[0-9]+`)

// paddedNumbers makes page-2 sort before page-10. The order matters, because the last row of a contact wins.
func paddedNumbers(path string) string {
	return digits.ReplaceAllStringFunc(path, func(number string) string { return fmt.Sprintf("%020s", number) })
}
