// Package durable owns the steps after which a change of a file or a folder survives a power cut. It knows nothing of their contents.
package durable

import (
	"errors"
	"os"
	"path/filepath"
)

// Sync returns when the bytes of a file, or the names in a folder, are on disk.
func Sync(path string) error {
	f, err := os.Open(path)
	if err != nil {
		return err
	}
	return errors.Join(f.Sync(), f.Close())
}

// ReplaceFile puts a file, for this user only, in the place of another. After a crash the path has the old content or the new one.
// Calls for one path must not overlap, because they share the temporary file.
func ReplaceFile(path string, content []byte) error {
	f, err := os.OpenFile(path+".tmp", os.O_CREATE|os.O_WRONLY|os.O_TRUNC, 0o600)
	if err != nil {
		return err
	}
	return Publish(f, content, path)
}

// Publish writes a temporary file, closes it, and gives it its final path in the same folder. If that fails it removes the file.
func Publish(temporary *os.File, content []byte, path string) error {
	_, err := temporary.Write(content)
	// Sync first, rename second: otherwise the name could reach the disk before the bytes.
	if err = errors.Join(err, temporary.Sync(), temporary.Close()); err == nil {
		err = os.Rename(temporary.Name(), path)
	}
	if err != nil {
		return errors.Join(err, os.Remove(temporary.Name()))
	}
	return Sync(filepath.Dir(path))
}
