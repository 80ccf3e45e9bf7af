package backup

import (
	"context"
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"github.com/musterdb/muster/cluster/internal/durable"
)

// folder keeps objects as files below a directory.
type folder string

// unfinished begins the name of a file that is being written, or that a crash has left.
const unfinished = ".unfinished-"

func (f folder) path(name string) string { return filepath.Join(string(f), filepath.FromSlash(name)) }

func (f folder) put(ctx context.Context, name string, content []byte) error {
	if err := ctx.Err(); err != nil {
		return err
	}
	dir := filepath.Dir(f.path(name))
	if err := makeDirs(dir); err != nil {
		return err
	}
	file, err := os.CreateTemp(dir, unfinished)
	if err != nil {
		return err
	}
	return durable.Publish(file, content, f.path(name))
}

// makeDirs returns when the names of all directories that it made are durable.
func makeDirs(dir string) error {
	parent := filepath.Dir(dir)
	if _, err := os.Stat(dir); !errors.Is(err, fs.ErrNotExist) || parent == dir {
		return err
	}
	if err := makeDirs(parent); err != nil {
		return err
	}
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return err
	}
	return durable.Sync(parent)
}

func (f folder) read(ctx context.Context, name string) ([]byte, error) {
	if err := ctx.Err(); err != nil {
		return nil, err
	}
	file, err := os.Open(f.path(name))
	if err != nil {
		return nil, err
	}
	defer file.Close()
	return io.ReadAll(io.LimitReader(file, maxObjectBytes))
}

func (f folder) remove(ctx context.Context, name string) error {
	if err := ctx.Err(); err != nil {
		return err
	}
	if err := os.Remove(f.path(name)); err != nil {
		return unlessMissing(err)
	}
	return durable.Sync(filepath.Dir(f.path(name)))
}

// list includes unfinished files among the blobs only, so that Prune removes them.
func (f folder) list(_ context.Context, prefix string) (names []string, err error) {
	err = fs.WalkDir(os.DirFS(string(f)), strings.TrimSuffix(prefix, "/"), func(name string, e fs.DirEntry, err error) error {
		if err == nil && !e.IsDir() && (prefix == blobPrefix || !strings.HasPrefix(e.Name(), ".")) {
			names = append(names, name)
		}
		return unlessMissing(err)
	})
	return names, err
}

func (f folder) anyName(context.Context) (string, error) {
	entries, err := os.ReadDir(string(f))
	for _, e := range entries {
		if e.Name() != "lost+found" && !strings.HasPrefix(e.Name(), unfinished) {
			return e.Name(), nil
		}
	}
	return "", unlessMissing(err)
}

func unlessMissing(err error) error {
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	return err
}
