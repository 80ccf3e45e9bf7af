package recorded

import (
	"archive/tar"
	"bytes"
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"testing"

	"github.com/klauspost/compress/zstd"
)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// pack writes a folder into a .tar.zst. Unlike tar.Writer.AddFS, it leaves out the owners of the files.
func pack(t *testing.T, dir, archive string) {
	t.Helper()
	var packed bytes.Buffer
	// The window reaches across the zeros of several logs, so what their groups have in common is stored once.
	compressor, err := zstd.NewWriter(&packed, zstd.WithEncoderLevel(zstd.SpeedBestCompression), zstd.WithWindowSize(32<<20))
	must(t, err)
	w := tar.NewWriter(compressor)
	must(t, fs.WalkDir(os.DirFS(dir), ".", func(name string, entry fs.DirEntry, err error) error {
		must(t, err)
		if entry.IsDir() {
			return w.WriteHeader(&tar.Header{Typeflag: tar.TypeDir, Name: name + "/", Mode: 0o700})
		}
		content, err := os.ReadFile(filepath.Join(dir, name))
		must(t, err)
		must(t, w.WriteHeader(&tar.Header{Name: name, Mode: 0o600, Size: int64(len(content))}))
		_, err = w.Write(content)
		return err
	}))
	must(t, errors.Join(w.Close(), compressor.Close()))
	must(t, os.WriteFile(archive, packed.Bytes(), 0o644))
}

// unpack extracts an archive into a temporary folder, and returns that.
func unpack(t *testing.T, archive string) string {
	t.Helper()
	dir := t.TempDir()
	packed, err := os.Open(archive)
	must(t, err)
	defer packed.Close()
	decompressor, err := zstd.NewReader(packed)
	must(t, err)
	defer decompressor.Close()
	r := tar.NewReader(decompressor)
	for {
		header, err := r.Next()
		if errors.Is(err, io.EOF) {
			return dir
		}
		must(t, err)
		path := filepath.Join(dir, header.Name)
		if header.Typeflag == tar.TypeDir {
			must(t, os.MkdirAll(path, 0o700))
			continue
		}
		content := make([]byte, header.Size)
		_, err = io.ReadFull(r, content)
		must(t, err)
		// Logs are allocated ahead, so nearly all of a folder is zeros at the ends of files. A hole takes no space.
		must(t, os.WriteFile(path, bytes.TrimRight(content, "\x00"), 0o600))
		must(t, os.Truncate(path, header.Size))
	}
}
