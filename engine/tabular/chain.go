package tabular

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"math"
	"slices"
	"sync"

	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/query/calendar"
	"github.com/musterdb/muster/storage/schema"
)

// Chain reads several files as one table, one file at a time. Columns are matched by name, and rows are numbered through all files.
// A batch has rows of one file only. It is not for concurrent use, except for FileOf.
type Chain struct {
	paths []string
	open  func(path string, opt Options) (*Reader, error)
	opt   Options
	size  int64 // bytes of all files

	heads      []Column // the columns of all files so far, without rows
	batch      Batch
	partitions map[string]Partition // by name

	current   *Reader // nil between two files
	doneSize  int64   // bytes of the files before it
	rows      int64   // source rows of the batches so far
	delimiter byte
	notes     []Notice
	moreNotes int

	mu        sync.Mutex
	firstRows []int64 // the number of the first row of each file that was begun
}

// FileError says which file of a Chain cannot be read.
type FileError struct {
	Path string
	Err  error
}

// Error names the file and the cause.
func (e *FileError) Error() string { return e.Path + ": " + e.Err.Error() }

// Unwrap returns the cause.
func (e *FileError) Unwrap() error { return e.Err }

// OpenChain reads the first rows of each file, so that a file of another table is refused before any row is returned.
func OpenChain(open func(string, Options) (*Reader, error), paths []string, opt Options) (*Chain, error) {
	c := &Chain{open: open, opt: opt, batch: Batch{names: map[string]int{}}}
	var firstEmpty error
	for _, path := range paths {
		err := c.peek(path)
		switch {
		case errors.Is(err, ErrEmpty): // a worker that had no rows still writes a compressed part
			firstEmpty = cmp.Or[error](firstEmpty, &FileError{path, err})
		case err != nil:
			return nil, &FileError{path, err}
		default:
			c.paths = append(c.paths, path)
		}
	}
	if len(c.paths) == 0 && firstEmpty != nil {
		return nil, firstEmpty
	}
	return c, nil
}

func (c *Chain) peek(path string) error {
	opt := c.opt
	opt.Unhashed = true
	r, err := c.open(path, opt)
	if err != nil {
		return err
	}
	defer func() { _ = r.Close() }()
	c.size += r.size
	c.delimiter = cmp.Or(c.delimiter, r.Delimiter())
	b, err := r.Next()
	if err != nil && !errors.Is(err, io.EOF) {
		return err
	}
	// Even a file without rows is checked: if a one-row part lacks its header, that row was read as the header.
	if err := c.checkColumns(r.batch.Columns); err != nil || b == nil {
		return err
	}
	for i := range b.Columns {
		head, column := c.headOf(&b.Columns[i]), &b.Columns[i]
		head.inFiles = head.inFiles || column.Kinds == nil || column.Filled
		if head.Untyped == column.Untyped && head.Type == column.Type && head.Local == column.Local {
			continue
		}
		// The files disagree, as when pandas has made floats of one part. The survey then finds one type for the texts of all.
		*head = Column{Name: head.Name, Untyped: true, Form: c.opt.Dialect.form().of(head.Name), inFiles: true}
	}
	return nil
}

// checkColumns lets a file have more columns than those before it, or fewer. It may have others only if none of the differing columns
// is read, because a column that is read may have been renamed to one that is not. Rows of JSON may have any keys.
func (c *Chain) checkColumns(columns []Column) error {
	isKey := func(column Column) bool { return column.Kinds != nil }
	if slices.ContainsFunc(columns, isKey) || slices.ContainsFunc(c.heads, isKey) {
		return nil
	}
	wanted := c.opt.wanted()
	added, addedIsRead := differingColumn(columns, c.heads, wanted)
	lacking, lackingIsRead := differingColumn(c.heads, columns, wanted)
	if added == nil || lacking == nil || !addedIsRead && !lackingIsRead {
		return nil
	}
	return &Problem{
		fmt.Sprintf("it has the column %s and lacks %s, unlike the files before it", scalar.Quote(added.Name), scalar.Quote(lacking.Name)),
		"the files of one COPY are parts of one table, each with its header; name only these, as in 'folder/orders-*.csv'",
	}
}

// differingColumn returns one of these columns that those lack, preferably one that is read. It returns nil if there is none.
func differingColumn(these, those []Column, wanted *wanted) (column *Column, isRead bool) {
	for i := range these {
		if slices.ContainsFunc(those, func(other Column) bool { return other.Name == these[i].Name }) {
			continue
		}
		if wanted.has(these[i].Name, i) {
			return &these[i], true
		}
		column = cmp.Or(column, &these[i])
	}
	return column, false
}

// headOf returns the head with the name of a column, which is added if it is new.
func (c *Chain) headOf(column *Column) *Column {
	i, known := c.batch.names[column.Name]
	if !known {
		i = len(c.heads)
		c.batch.names[column.Name] = i
		head := Column{Name: column.Name, Type: column.Type, Untyped: column.Untyped, Local: column.Local, Unsupported: column.Unsupported, Form: column.Form}
		if column.Kinds != nil {
			head.Kinds = []CellKind{}
		}
		c.heads = append(c.heads, head)
	}
	return &c.heads[i]
}

// Next is Reader.Next. Its errors other than io.EOF are FileErrors.
func (c *Chain) Next() (*Batch, error) {
	for c.current != nil || len(c.firstRows) < len(c.paths) {
		b, err := c.nextOfFile()
		switch {
		case errors.Is(err, io.EOF):
			c.endFile()
		case err != nil:
			return nil, &FileError{c.paths[len(c.firstRows)-1], err}
		default:
			return b, nil
		}
	}
	return nil, io.EOF
}

func (c *Chain) nextOfFile() (b *Batch, err error) {
	if c.current == nil {
		path := c.paths[len(c.firstRows)]
		c.mu.Lock()
		c.firstRows = append(c.firstRows, c.rows+1)
		c.mu.Unlock()
		c.current, err = c.open(path, c.opt)
		if err != nil {
			return nil, damagedIfEOF(err)
		}
	}
	b, err = c.current.Next()
	if err != nil {
		return nil, err
	}
	return &c.batch, c.align(b)
}

// damagedIfEOF keeps an error of opening from passing for the end of the rows.
func damagedIfEOF(err error) error {
	if errors.Is(err, io.EOF) {
		return damaged(err)
	}
	return err
}

func (c *Chain) endFile() {
	const mostNotes = 20
	notes := c.current.Notices()
	if c.current.OnlyHeader() {
		notes = append(notes, c.current.HeaderNotice("its only line was taken for the names of the columns"))
	}
	for _, note := range notes {
		// A load must learn of each guess, however many notes came before.
		isNewGuess := note.Guess != nil && !slices.ContainsFunc(c.notes, func(n Notice) bool {
			return n.Guess != nil && n.Guess.Question.Code == note.Guess.Question.Code && n.Guess.Subject == note.Guess.Subject
		})
		if len(c.notes) >= mostNotes && !isNewGuess {
			c.moreNotes++
			continue
		}
		file := c.paths[len(c.firstRows)-1] + ": "
		note.Text = file + note.Text
		if note.Guess != nil {
			note.Guess = new(*note.Guess)
			note.Guess.Problem = file + note.Guess.Problem
		}
		c.notes = append(c.notes, note)
	}
	c.doneSize += c.current.size
	_ = c.Close() // it was only read
}

// align maps a file's batch to the chain's columns and row numbers.
func (c *Chain) align(b *Batch) error {
	out := &c.batch
	rowsBefore := c.rows + 1 - b.First
	c.rows += int64(b.Source)
	out.First = b.First + rowsBefore
	out.Source = b.Source
	out.Rows = b.Rows
	out.Hash = b.Hash
	out.Full = b.Full
	out.Answered = b.Answered
	out.Line = b.Line
	out.halved = b.halved
	out.Row = out.Row[:0]
	for _, row := range b.Row {
		out.Row = append(out.Row, row+rowsBefore)
	}
	out.unsplit = b.unsplit
	out.RowErrors = slices.Clone(b.RowErrors)
	for i := range out.RowErrors {
		out.RowErrors[i].Row += rowsBefore
	}

	for i := range b.Columns {
		c.headOf(&b.Columns[i])
	}
	out.Columns = out.Columns[:0]
	for i := range c.heads {
		head := &c.heads[i]
		column, has := b.Column(head.Name)
		value, inPath := c.partitions[head.Name].Values[c.paths[len(c.firstRows)-1]]
		switch {
		case inPath && (!has || column.Kinds != nil && !column.Filled):
			column = constantColumn(*head, value, b.Rows)
		case !has:
			column = absentColumn(*head, b.Rows)
		case head.Untyped && !column.Untyped:
			column = untypedColumn(*head, column, b.Rows)
		case head.Untyped != column.Untyped || !head.Untyped && head.Type != column.Type:
			return &Problem{"its column " + scalar.Quote(head.Name) + " does not have the type of the other files", "load it by a COPY of its own"}
		}
		// What one file has shown of a column holds for all.
		head.Filled = head.Filled || column.Filled
		head.HasObjects = head.HasObjects || column.HasObjects
		out.Columns = append(out.Columns, *column)
		out.Columns[i].Filled = head.Filled
		out.Columns[i].HasObjects = head.HasObjects
	}
	return nil
}

// absentColumn returns a column that is missing in every row, like an omitted JSON key. It therefore clears no attribute.
func absentColumn(column Column, rows int) *Column {
	for row := range rows {
		column.null(row)
	}
	column.Absent = slices.Repeat([]uint64{math.MaxUint64}, (rows+63)/64)
	return &column
}

// untypedColumn writes typed values as the cells of JSON, whose numbers depend on no decimal mark.
func untypedColumn(column Column, typed *Column, rows int) *Column {
	column.Kinds = make([]CellKind, 0, rows)
	column.Unsupported = typed.Unsupported
	var text []byte
	for row := range rows {
		value := typed.Value(row, calendar.UTC)
		if value.Null() {
			column.null(row)
			continue
		}
		if typed.Local {
			value.I = typed.Ints[row]
		}
		text = scalar.AppendText(text[:0], value)
		kind := CellText
		switch {
		case typed.Local:
			text = bytes.TrimSuffix(text, []byte("Z"))
		case typed.Type.Numeric():
			kind = CellNumber
		case value.Kind == schema.KindBool:
			kind = CellBool
		case value.Kind == schema.KindSet:
			kind = CellSet
			text, _ = json.Marshal(append([]string{}, value.Set...)) // texts
		}
		column.text(row, text)
		column.Kinds = append(column.Kinds, kind)
		column.Filled = true
	}
	return &column
}

// FileOf returns the path of the file that has a row which was read.
func (c *Chain) FileOf(row int64) string {
	c.mu.Lock()
	defer c.mu.Unlock()
	after, _ := slices.BinarySearch(c.firstRows, row+1)
	return c.paths[max(0, after-1)]
}

// Progress returns how many bytes of all files have been read, and how many there are.
func (c *Chain) Progress() (read, total int64) {
	if c.current != nil {
		read, _ = c.current.Progress()
	}
	return c.doneSize + read, c.size
}

// Delimiter returns that of the first CSV, or 0.
func (c *Chain) Delimiter() byte { return c.delimiter }

// Unfilled is Reader.Unfilled.
func (c *Chain) Unfilled(names []string) []string {
	if len(c.batch.Columns) == 0 {
		return nil
	}
	return c.batch.unfilled(names)
}

// Notices returns those of the files that were read to their ends.
func (c *Chain) Notices() []Notice {
	if c.moreNotes > 0 {
		return append(slices.Clip(c.notes), Notice{Text: fmt.Sprintf("and %d notes on further files", c.moreNotes)})
	}
	return c.notes
}

// Close closes the file that is being read.
func (c *Chain) Close() error {
	if c.current == nil {
		return nil
	}
	err := c.current.Close()
	c.current = nil
	return err
}
