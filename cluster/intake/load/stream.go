package load

import (
	"bytes"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"

	"github.com/musterdb/muster/engine/tabular"
)

// stream is an open pipe whose beginning has been read once already.
type stream struct {
	file *os.File
	head bytes.Buffer
}

// Read implements io.Reader.
func (s *stream) Read(p []byte) (int, error) {
	if s.head.Len() > 0 {
		return s.head.Read(p)
	}
	s.head = bytes.Buffer{}
	return s.file.Read(p)
}

// openStream opens a pipe, unless that is done. The input closes it.
func (in *input) openStream() error {
	if in.stream != nil {
		return nil
	}
	file, err := os.Open(in.name.Text)
	if err != nil {
		return unopened(in.name, err)
	}
	in.stream = &stream{file: file}
	return nil
}

// sharesName says whether other loads may have other rows under the same name at the same time.
func (in *input) sharesName() bool {
	if in.uploaded || in.stream != nil || in.isStream() {
		return true
	}
	path := filepath.Clean(in.name.Text) // a redirected file is no stream
	return in.parts == nil && (path == "/dev/stdin" || strings.HasPrefix(path, "/dev/fd/") || strings.HasPrefix(path, "/proc/self/fd/"))
}

// identify tells such an input from the others by its first block. A run that resumes it has the same one.
func (in *input) identify(opt tabular.Options) (err error) {
	if in.firstBlock != "" || !in.sharesName() {
		return nil
	}
	var reader *tabular.Reader
	if in.isStream() {
		if err := in.openStream(); err != nil {
			return err
		}
		reader, err = in.readStream(io.TeeReader(in.stream.file, &in.stream.head), in.withWorkbooks(opt))
	} else {
		reader, err = in.open(opt)
	}
	if err != nil {
		return err
	}
	defer func() { _ = reader.Close() }()
	var hash uint64
	if first, err := reader.Next(); err == nil { // the load meets an error again
		hash = first.Hash
		in.firstColumns = columnNames(first)
	}
	in.firstBlock = fmt.Sprintf("-%016x", hash)
	return nil
}

func (in *input) readStream(from io.Reader, opt tabular.Options) (*tabular.Reader, error) {
	reader, err := tabular.NewReader(from, opt.Named(in.name.Text))
	if err != nil {
		return nil, unreadable(in.name, fmt.Errorf("%s: %w", in.name.Text, err))
	}
	return reader, nil
}

func columnNames(b *tabular.Batch) []string {
	names := make([]string, len(b.Columns))
	for i := range b.Columns {
		names[i] = b.Columns[i].Name
	}
	return names
}
