package load

import (
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"

	"github.com/musterdb/muster/engine/tabular"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/diag"
)

// openFile opens the file that COPY names, relative to the folder the client runs in.
func openFile(name *ast.Literal, opt tabular.Options) (*tabular.Reader, error) {
	r, err := tabular.Open(name.Text, opt)
	if err != nil {
		return nil, unopened(name, err)
	}
	return r, nil
}

// unopened returns the error for a file that cannot be opened.
func unopened(name *ast.Literal, err error) error {
	if errors.Is(err, os.ErrNotExist) {
		dir, _ := os.Getwd()
		e := diag.New(diag.Invalid, name.At, "there is no file %s", name.Text)
		if near, ok := nearFile(name.Text); ok {
			return e.WithHint("did you mean '%s'?", near)
		}
		return e.WithHint("paths are relative to %s, where this client runs", dir)
	}
	return unreadable(name, err)
}

// unreadable returns the error for a malformed or truncated file.
func unreadable(name *ast.Literal, err error) *diag.Error {
	if part, ok := errors.AsType[*tabular.FileError](err); ok {
		name = &ast.Literal{Text: part.Path, At: name.At}
	}
	if asked, ok := errors.AsType[*diag.Error](err); ok && asked.Question != nil {
		return diag.New(asked.Code, name.At, "%s cannot be read: %s", name.Text, asked.Msg).Asking(asked.Question)
	}
	if errors.Is(err, io.ErrUnexpectedEOF) {
		return diag.New(diag.Invalid, name.At, "the file %s is cut off: it ends in the middle", name.Text).
			WithHint("fetch or write it once more; a copy that was still under way looks like this")
	}
	var known *tabular.Problem
	if errors.As(err, &known) {
		return diag.New(diag.Invalid, name.At, "%s cannot be read: %v", name.Text, known).WithHint("%s", known.Do)
	}
	e := diag.New(diag.Invalid, name.At, "the file cannot be read: %v", err)
	if how, ok := optionHint(err.Error()); ok {
		return e.WithHint("%s", how)
	}
	return e.WithHint("COPY reads CSV, .tsv, .xlsx, JSON, NDJSON, Parquet and Arrow, each also as .gz or .zst")
}

// nearFile returns a file of the same folder whose name is nearly the one that was written.
func nearFile(path string) (string, bool) {
	entries, err := os.ReadDir(filepath.Dir(path))
	if err != nil {
		return "", false
	}
	var names []string
	for _, e := range entries {
		if !e.IsDir() {
			names = append(names, e.Name())
		}
	}
	near, ok := diag.Suggest(filepath.Base(path), names)
	return filepath.Join(filepath.Dir(path), near), ok
}

// optionHint returns a hint on where to write the option that a row error suggests, if it suggests one.
func optionHint(reason string) (string, bool) {
	for _, name := range tabular.DialectOptions() {
		if strings.Contains(reason, " "+name+" = '") {
			return fmt.Sprintf("write it behind the file's name: WITH (%s = '…')", name), true
		}
	}
	return "", false
}
