package load

import (
	"errors"
	"io"
	"math"
	"os"

	"github.com/musterdb/muster/cluster/intake/valuelist"
	"github.com/musterdb/muster/engine/tabular"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/diag"
)

// input is the file that a statement names. Of a pipe that must be read more than once it keeps a copy.
type input struct {
	name *ast.Literal
	copy *os.File // has no name, so nothing is left of it however the program ends
	size int64    // of copy
}

// isStream says whether the input can be read only once.
func (in *input) isStream() bool {
	st, err := os.Stat(in.name.Text)
	return in.copy == nil && err == nil && !st.Mode().IsRegular() && !st.IsDir()
}

// keep reads a stream to its end, so that it can be opened any number of times.
func (in *input) keep() error {
	if !in.isStream() {
		return nil
	}
	from, err := os.Open(in.name.Text)
	if err != nil {
		return unreadable(in.name, err)
	}
	defer from.Close()
	if in.copy, err = os.CreateTemp("", "muster-"); err == nil {
		err = os.Remove(in.copy.Name())
	}
	if err == nil {
		in.size, err = io.Copy(in.copy, from)
	}
	if err != nil {
		return diag.New(diag.Invalid, in.name.At, "%s must be read twice, and no copy of it can be kept: %v", in.name.Text, err).
			WithHint("name a folder that has room for it in TMPDIR, or write the rows to a file first")
	}
	return nil
}

// open returns a reader of the rows from the first on.
func (in *input) open(opt tabular.Options) (*tabular.Reader, error) {
	if in.copy == nil {
		return openFile(in.name, opt)
	}
	opt.Size = in.size
	if opt.Format == tabular.Auto {
		opt.Format, _ = tabular.FormatOf(in.name.Text)
	}
	if opt.Dialect.Delimiter == 0 && tabular.Tabbed(in.name.Text) {
		opt.Dialect.Delimiter = '\t'
	}
	r, err := tabular.NewReader(io.NewSectionReader(in.copy, 0, in.size), opt)
	if err != nil {
		return nil, unreadable(in.name, err)
	}
	return r, nil
}

// checkStart refuses a web page. The input must not be a stream. What else is wrong with it is for open to say.
func (in *input) checkStart() error {
	f := in.copy
	if f == nil {
		if f, _ = os.Open(in.name.Text); f == nil {
			return nil
		}
		defer f.Close()
	}
	if _, err := valuelist.CheckStart(io.NewSectionReader(f, 0, math.MaxInt64)); errors.As(err, new(*tabular.Problem)) {
		return unreadable(in.name, err)
	}
	return nil
}

// each reads the input through. It must not be a stream.
func (in *input) each(opt tabular.Options, take func(*tabular.Batch) error) error {
	r, err := in.open(opt)
	if err != nil {
		return err
	}
	defer func() { _ = r.Close() }()
	for {
		b, err := r.Next()
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err != nil {
			return unreadable(in.name, err)
		}
		if err := take(b); err != nil {
			return err
		}
	}
}

func (in *input) close() {
	if in.copy != nil {
		_ = in.copy.Close()
	}
}
