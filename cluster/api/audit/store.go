package audit

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"iter"
	"math"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"sync"
	"time"

	"github.com/musterdb/muster/cluster/internal/durable"
)

// store holds the lines of a log, in a folder or in memory. resume and append are called one at a time.
type store interface {
	// resume comes before the first append. It returns the number and the hash of the last line, zero if there is none.
	resume() (*Entry, error)
	// append stores all lines or none; first is the number of the first.
	append(first uint64, lines []byte) error
	// newestFirst yields runs of whole lines.
	newestFirst() iter.Seq2[[]byte, error]
}

// fileBytes is the size from which on a new file is begun. Readers hold one file in memory.
const fileBytes = 16 << 20

// A file is named by the number of its first entry.
const fileName = "%016d.ndjson"

var fileNameForm = regexp.MustCompile(`^\d{16}\.ndjson$`)

type folder struct {
	dir       string
	fileBytes int64
	current   string    // empty: the next append begins a file
	size      int64     // of the whole lines in it
	begun     time.Time // of its first entry
	keep      Retention
}

// files returns the paths of a log's files, the oldest first.
func files(dir string) (paths []string, err error) {
	all, err := os.ReadDir(dir)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	for _, f := range all {
		if fileNameForm.MatchString(f.Name()) {
			paths = append(paths, filepath.Join(dir, f.Name()))
		}
	}
	return paths, err
}

// wholeLines reads a file without the part of a line that a crash left, or that is being written.
func wholeLines(path string) ([]byte, error) {
	text, err := os.ReadFile(path)
	return text[:bytes.LastIndexByte(text, '\n')+1], err
}

// fileSummary describes the whole lines of a file.
type fileSummary struct {
	lines       uint64
	size        int64
	first, last []byte
}

// summarise reads a file through a small buffer.
func summarise(path string) (sum fileSummary, _ error) {
	file, err := os.Open(path)
	if err != nil {
		return sum, err
	}
	defer file.Close()
	lines := bufio.NewScanner(file)
	lines.Buffer(nil, math.MaxInt) // damage may have joined any number of lines
	lines.Split(func(text []byte, _ bool) (int, []byte, error) {
		if end := bytes.IndexByte(text, '\n') + 1; end > 0 {
			return end, text[:end], nil
		}
		return 0, nil, nil
	})
	for lines.Scan() {
		sum.last = append(sum.last[:0], lines.Bytes()...)
		if sum.lines == 0 {
			sum.first = bytes.Clone(sum.last)
		}
		sum.lines++
		sum.size += int64(len(sum.last))
	}
	return sum, lines.Err()
}

// resume counts lines and does not parse them: a damaged one is for Verify to report, and must not stop the log.
func (f *folder) resume() (*Entry, error) {
	paths, err := files(f.dir)
	if err != nil {
		return nil, err
	}
	// The newest file may be empty after a crash. Then the last line is in the file before it.
	for _, path := range slices.Backward(paths) {
		file, err := summarise(path)
		if err != nil {
			return nil, err
		}
		if f.current == "" {
			durable.DropCached(path)
			f.current = path
			f.size = file.size
			first, _ := parse(file.first) // without a time the file counts as old
			f.begun = first.Time
		}
		if file.lines > 0 {
			return &Entry{Number: firstOf(path) + file.lines - 1, Hash: hashOf(file.last)}, nil
		}
	}
	f.current = ""
	return &Entry{}, nil
}

func firstOf(path string) (number uint64) {
	_, _ = fmt.Sscanf(filepath.Base(path), fileName, &number) // files has checked the form
	return number
}

func (f *folder) append(first uint64, lines []byte) error {
	// Begin a new file if the current one is full, or if somebody has removed or shortened it.
	if info, err := os.Stat(f.current); err != nil || info.Size() < f.size || f.full(time.Now()) {
		if err := os.MkdirAll(f.dir, 0o700); err != nil {
			return err
		}
		f.current = filepath.Join(f.dir, fmt.Sprintf(fileName, first))
		f.size = 0
	}
	file, err := os.OpenFile(f.current, os.O_WRONLY|os.O_CREATE|os.O_APPEND, 0o600)
	if err != nil {
		return err
	}
	defer file.Close()
	info, err := file.Stat()
	// Cut off the remains of a failed write, which would break the chain.
	if err == nil && info.Size() > f.size {
		err = file.Truncate(f.size)
	}
	if err == nil {
		_, err = file.Write(lines)
	}
	if err == nil {
		err = file.Sync()
	}
	// A new file is durable only once its folder is synced, and the folder may be new too.
	if err == nil && f.size == 0 {
		err = errors.Join(durable.Sync(f.dir), durable.Sync(filepath.Dir(f.dir)))
	}
	// The size moves only after success, so the next append knows where the whole lines end.
	if err == nil {
		if f.size == 0 {
			f.begun = time.Now()
		}
		f.size += int64(len(lines))
	}
	return err
}

func (f *folder) newestFirst() iter.Seq2[[]byte, error] {
	return func(yield func([]byte, error) bool) {
		paths, err := files(f.dir)
		if err != nil {
			yield(nil, err)
			return
		}
		for _, path := range slices.Backward(paths) {
			text, err := wholeLines(path)
			// A file that is gone was removed by retention, and so were all older ones.
			if errors.Is(err, fs.ErrNotExist) || !yield(text, err) {
				return
			}
		}
	}
}

// memoryBytes is how much a node without a data folder keeps at least.
const memoryBytes = 4 << 20

type memory struct {
	mu           sync.Mutex
	older, newer []byte
}

func (*memory) resume() (*Entry, error) { return &Entry{}, nil }

func (m *memory) append(_ uint64, lines []byte) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	if len(m.newer) >= memoryBytes {
		m.older = m.newer
		m.newer = nil
	}
	m.newer = append(m.newer, lines...)
	return nil
}

func (m *memory) newestFirst() iter.Seq2[[]byte, error] {
	m.mu.Lock()
	defer m.mu.Unlock()
	older, newer := m.older, m.newer
	return func(yield func([]byte, error) bool) {
		if yield(newer, nil) {
			yield(older, nil)
		}
	}
}
