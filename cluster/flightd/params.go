package flightd

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"slices"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/ipc"

	"github.com/musterdb/muster/engine/tabular/guard"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/storage/schema"
)

// Limits of parameters.
const (
	maxValueBytes = 3 << 20 // of one row; a handle holds them, and clients take messages of 4 MiB
	maxParamRows  = 1 << 20 // of one batch; columns of nulls have any length at no cost
)

var errLongValues = diag.New(diag.Limit, diag.Span{}, "the parameters of a statement take at most %d MiB", maxValueBytes>>20).
	WithHint("keep many values in a list or a static segment")

// readValues returns an Arrow stream of parameters as a handle keeps it.
func readValues(body io.Reader) (string, error) {
	values, err := io.ReadAll(io.LimitReader(body, maxValueBytes+1))
	if len(values) > maxValueBytes {
		return "", errLongValues
	}
	return string(values), err
}

// eachParams calls run for each row of an Arrow stream, and once without values if the stream has no columns. names are those of the
// statement's parameters by position. It reads one row ahead, to tell run whether more follow.
func eachParams(stream io.Reader, names []string, run func(params map[string]schema.Value, more bool) error) error {
	r := &paramReader{frames: guard.NewFrames(stream, maxUploadMessage, false), names: names}
	params, err := r.next()
	if errors.Is(err, io.EOF) && r.columns == nil {
		return run(nil, false)
	}
	for err == nil {
		row := params
		params, err = r.next()
		if failed := run(row, err == nil); failed != nil {
			return failed
		}
	}
	if errors.Is(err, io.EOF) {
		return nil
	}
	return err
}

type paramReader struct {
	frames    *guard.Frames
	names     []string
	records   *ipc.Reader
	columns   []string // the parameter of each
	row, rows int      // of the current record
	ended     bool     // the stream is at its end; a damaged compressed buffer gives io.EOF too
}

// next returns the next row, or io.EOF.
func (r *paramReader) next() (params map[string]schema.Value, err error) {
	defer func() {
		if cause := recover(); cause != nil { // the library panics on what passes the checks
			err = fmt.Errorf("%v", cause)
		}
		if _, known := errors.AsType[*diag.Error](err); err != nil && !known && (!errors.Is(err, io.EOF) || !r.ended) {
			err = invalid("the parameters cannot be read as Arrow: %v", err)
		}
	}()
	for r.row == r.rows {
		if err := r.nextRecord(); err != nil {
			return nil, cmp.Or(r.frames.Err(), err)
		}
	}
	params = make(map[string]schema.Value, len(r.columns))
	cells := cellReader{room: maxValueBytes}
	for i, name := range r.columns {
		cells.param = name
		if params[name], err = cells.value(r.records.Record().Column(i), r.row); err != nil {
			return nil, err
		}
	}
	r.row++
	return params, nil
}

func (r *paramReader) nextRecord() (err error) {
	if r.records == nil {
		if r.records, err = ipc.NewReaderFromMessageReader(r.frames, ipc.WithAllocator(guard.NewMemory(maxUploadMessage))); err != nil {
			r.ended = errors.Is(err, io.EOF)
			return err
		}
		if len(r.frames.Scales) > 0 {
			return invalid("a parameter cannot be a decimal of 32 or 64 bits").WithHint("send decimal128")
		}
		if r.columns, err = matchColumns(r.records.Schema(), r.names); err != nil {
			return err
		}
	}
	if !r.records.Next() {
		r.ended = r.records.Err() == nil
		return cmp.Or(r.records.Err(), io.EOF)
	}
	// A batch without columns has no parameters, but must be received: a client that is still sending when its call ends reports an error.
	if r.columns == nil {
		return nil
	}
	rec := r.records.Record()
	if rec.NumRows() > maxParamRows {
		return diag.New(diag.Limit, diag.Span{}, "a batch of parameters has at most %d rows", maxParamRows).WithHint("use bulk ingest")
	}
	r.row, r.rows = 0, int(rec.NumRows())
	return guard.CheckRecord(rec)
}

// matchColumns returns the parameter of each column: by name if a column is called as a named parameter, else by position. Numbers
// are no names, because ADBC counts its columns from 0.
func matchColumns(columns *arrow.Schema, names []string) ([]string, error) {
	if columns.NumFields() == 0 {
		return nil, nil
	}
	if columns.NumFields() != len(names) {
		err := invalid("the statement has %s and got %s", phrase.Counted(uint64(len(names)), "parameter"), phrase.Counted(uint64(columns.NumFields()), "value"))
		if len(names) > 0 && columns.NumFields() > len(names) {
			err = err.WithHint(`a list is one value, in Python (["PL", "DE"],)`)
		}
		return nil, err
	}
	if !slices.ContainsFunc(names, func(name string) bool { return name[0] > '9' && columns.HasField(name) }) {
		return names, nil
	}
	byName := make([]string, len(names))
	for i := range byName {
		byName[i] = columns.Field(i).Name
	}
	return byName, nil
}
