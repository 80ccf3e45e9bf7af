// Package findfiles owns the search for files below a folder whose own path may hold any character.
package findfiles

import (
	"io/fs"
	"os"
	"path/filepath"
)

// In returns the sorted paths below dir that match a pattern of path.Match. Unlike filepath.Glob, it never takes dir as a pattern.
func In(dir, pattern string) []string {
	names, _ := fs.Glob(os.DirFS(dir), pattern) // only a malformed pattern fails
	for i, name := range names {
		names[i] = filepath.Join(dir, name)
	}
	return names
}
