package load

import (
	"errors"
	"io"
	"math"
	"os"

	"github.com/musterdb/muster/cluster/backup"
	"github.com/musterdb/muster/cluster/intake/load/internal/pgsource"
	"github.com/musterdb/muster/cluster/intake/valuelist"
	"github.com/musterdb/muster/engine/tabular"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/diag"
)

// input is a statement's data source. A pipe that must be read more than once is spooled to a temporary file.
type input struct {
	name  *ast.Literal
	parts []string // the paths, if the statement names a list, a folder or a pattern
	copy  *os.File // unlinked, so that not even a crash leaves it behind
	size  int64    // of copy

	// These tell which of the files are empty (empty_files.go).
	zeroBytes []string        // files that are left out of parts for their size
	hasRows   map[string]bool // by part
	wasRead   bool            // a run has reached the end of the last part

	stream       *stream  // nil unless it is a pipe that was opened early
	firstBlock   string   // see identify; empty if the name suffices
	firstColumns []string // of that block

	query    string                       // if set, copy holds its result as an Arrow stream
	database pgsource.Result              // of query
	objects  map[string]backup.Downloaded // where in copy the parts of a bucket are

	partitions  []tabular.Partition
	onlyInPaths []tabular.Partition // those that no file has; known once the input was opened

	workbooks *tabular.Workbooks // nil until a file is opened

	uploaded bool             // copy came from a client, and name is no path on this machine
	limits   tabular.Options  // of reading copy
	proposed []tabular.Choice // the options that the last error of reading it has named
}

// isStream says whether the input can be read only once.
func (in *input) isStream() bool {
	if in.copy != nil || in.parts != nil {
		return false
	}
	if in.stream != nil {
		return true
	}
	st, err := os.Stat(in.name.Text)
	return err == nil && !st.Mode().IsRegular() && !st.IsDir()
}

// makeRereadable spools a stream, so that it can be opened any number of times.
func (in *input) makeRereadable() error {
	if !in.isStream() {
		return nil
	}
	err := in.openStream()
	if err != nil {
		return err
	}
	in.copy, in.size, err = spool(in.stream)
	if err != nil {
		return diag.New(diag.Invalid, in.name.At, "%s must be read twice, and no copy of it can be kept: %v", in.name.Text, err).
			WithHint("name a folder that has room for it in TMPDIR, or write the rows to a file first")
	}
	return nil
}

// temporaryFile creates a file and unlinks it.
func temporaryFile() (*os.File, error) {
	f, err := os.CreateTemp("", "muster-")
	if err != nil {
		return nil, err
	}
	if err := os.Remove(f.Name()); err != nil {
		_ = f.Close()
		return nil, err
	}
	return f, nil
}

// spool copies a stream into a temporaryFile.
func spool(from io.Reader) (*os.File, int64, error) {
	f, err := temporaryFile()
	if err != nil {
		return nil, 0, err
	}
	size, err := io.Copy(f, from)
	if err != nil {
		_ = f.Close()
		return nil, 0, err
	}
	return f, size, nil
}

// location identifies the input in a load's key.
func (in *input) location() string {
	if in.uploaded {
		return "upload:" + in.name.Text
	}
	if isRemote(in.name) {
		return in.name.Text + in.query
	}
	return absolute(in.name.Text)
}

// rowReader is a tabular.Reader or a tabular.Chain.
type rowReader interface {
	Next() (*tabular.Batch, error)
	Progress() (read, total int64)
	Delimiter() byte
	Unfilled(names []string) []string
	Notices() []tabular.Notice
	Close() error
}

// openAll is open for an input that may have several files.
func (in *input) openAll(opt tabular.Options) (rowReader, error) {
	if in.parts == nil {
		r, err := in.open(opt)
		if err != nil {
			return nil, err
		}
		return r, nil
	}
	chain, err := tabular.OpenChain(in.openPart, in.parts, opt)
	if err != nil {
		return nil, unreadable(in.name, err)
	}
	in.onlyInPaths = nil
	for _, p := range in.partitions {
		isNew := chain.AddPartition(p)
		if isNew {
			in.onlyInPaths = append(in.onlyInPaths, p)
		}
	}
	return chain, nil
}

func (in *input) openPart(name string, opt tabular.Options) (*tabular.Reader, error) {
	opt = in.withWorkbooks(opt)
	o, isObject := in.objects[name]
	if !isObject {
		return tabular.Open(name, opt)
	}
	opt.Size = o.Size
	return tabular.NewReader(io.NewSectionReader(in.copy, o.Offset, o.Size), opt.Named(name))
}

// paths returns the paths of all input files.
func (in *input) paths() []string {
	if in.parts == nil {
		return []string{in.name.Text}
	}
	return in.parts
}

// fileOf returns how to name the file of a row, or nil if there is only one.
func fileOf(r rowReader) func(row int64) string {
	if chain, ok := r.(*tabular.Chain); ok {
		return chain.FileOf
	}
	return nil
}

// open returns a reader of the rows from the first on.
func (in *input) open(opt tabular.Options) (*tabular.Reader, error) {
	opt = in.withWorkbooks(opt)
	if in.copy == nil && in.stream != nil {
		return in.readStream(in.stream, opt)
	}
	if in.copy == nil {
		return openFile(in.name, opt)
	}
	opt.Size = in.size
	if in.query != "" {
		opt.Format = tabular.Arrow
	}
	opt.MaxBytes = in.limits.MaxBytes
	opt.MaxRatio = in.limits.MaxRatio
	opt.MaxMemory = in.limits.MaxMemory
	opt.Account = in.limits.Account
	r, err := tabular.NewReader(io.NewSectionReader(in.copy, 0, in.size), opt.Named(in.name.Text))
	if err != nil {
		return nil, in.unreadable(err)
	}
	return r, nil
}

// unreadable returns the error for a malformed input, and keeps the options that it proposes.
func (in *input) unreadable(err error) *diag.Error {
	in.proposed = tabular.CauseOf(err).Choices
	return unreadable(in.name, err)
}

// withWorkbooks lets all readers of the input share the workbooks that they parse.
func (in *input) withWorkbooks(opt tabular.Options) tabular.Options {
	if in.workbooks == nil {
		in.workbooks = &tabular.Workbooks{}
	}
	opt.Workbooks = in.workbooks
	return opt
}

// checkStart refuses a web page, and leaves other errors to open. The input must not be a stream.
func (in *input) checkStart() error {
	f := in.copy
	if f == nil {
		f, _ = os.Open(in.name.Text)
		if f == nil {
			return nil
		}
		defer f.Close()
	}
	if _, err := valuelist.CheckStart(io.NewSectionReader(f, 0, math.MaxInt64)); errors.As(err, new(*tabular.Problem)) {
		return unreadable(in.name, err)
	}
	return nil
}

func (in *input) close() {
	in.workbooks = nil // a script keeps its inputs until its last load has ended
	if in.stream != nil {
		_ = in.stream.file.Close()
	}
	if in.copy != nil {
		_ = in.copy.Close()
	}
}
