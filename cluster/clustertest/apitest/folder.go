package apitest

import (
	"bytes"
	"io/fs"
	"os"
	"path/filepath"
	"testing"
)

// Found returns the files below a folder that hold some bytes.
func Found(t *testing.T, dir string, what []byte) (files []string) {
	t.Helper()
	err := filepath.WalkDir(dir, func(path string, d fs.DirEntry, err error) error {
		if err != nil || d.IsDir() {
			return err
		}
		text, err := os.ReadFile(path)
		if bytes.Contains(text, what) {
			files = append(files, path)
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return files
}

// Put copies a part of one data folder over that of another.
func Put(t *testing.T, to, from, part string) {
	t.Helper()
	if err := os.RemoveAll(filepath.Join(to, part)); err != nil {
		t.Fatal(err)
	}
	if err := os.CopyFS(filepath.Join(to, part), os.DirFS(filepath.Join(from, part))); err != nil {
		t.Fatal(err)
	}
}

// Copied returns a copy of a data folder.
func Copied(t *testing.T, dir string) string {
	t.Helper()
	to := t.TempDir()
	if err := os.CopyFS(to, os.DirFS(dir)); err != nil {
		t.Fatal(err)
	}
	return to
}
