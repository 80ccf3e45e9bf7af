package tables

import (
	"encoding/binary"
	"errors"
	"fmt"
	"slices"
	"strconv"

	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
)

// MaxKeyBytes is the longest key, which a list's value may be; that of a look-up is at most schema.MaxIDBytes.
const MaxKeyBytes = schema.MaxSetValueBytes

// MaxChangeRows is how many rows a Change has at most.
const MaxChangeRows = 8192

// Change is rows of one table to be stored or removed, in order: the last of a key wins.
type Change struct {
	Delete bool
	Rows   []Row
	// Extended gives the bytes the conditions of rows, and the edits and scales of cells. It excludes Delete.
	Extended bool
	// Checked has each row checked as by a change.Precondition. It needs Extended or Delete.
	Checked bool
}

// Row is one row of a Change: columns without a cell stay as they are, in a new row null.
type Row struct {
	Key   string
	Cells []Cell // none with Delete
	If    change.Condition
	Read  []Cell // if the change is Checked; Edit is the operation of the precondition
}

// Cell is the value of one column, of its type; a null Value stores null.
type Cell struct {
	Column int
	Value  schema.Value
	Edit   change.Op // OpAdd or OpRemove make Value an operand
}

// Done is what a change did.
type Done struct {
	Created uint64 // rows
	Updated uint64 // rows of the change whose key was there
	Deleted uint64
	Missing uint64  // rows to remove or to change that were not there
	Skipped uint64  // rows to create that were there
	Stale   KeyList `json:",omitempty"` // of a change that is Checked
}

// Encode returns the bytes of a change.
func (c *Change) Encode() []byte {
	b := c.appendHead(nil, len(c.Rows))
	for i := range c.Rows {
		b = c.appendRow(b, &c.Rows[i])
	}
	return b
}

func (c *Change) appendHead(b []byte, rows int) []byte {
	var flags byte
	if c.Delete {
		flags = 1
	} else if c.Extended {
		flags = 2
	}
	if c.Checked {
		flags |= checkedFlag
	}
	return binary.AppendUvarint(append(b, flags), uint64(rows))
}

func (c *Change) appendRow(b []byte, r *Row) []byte {
	b = r.append(b)
	if c.Extended && !c.Delete {
		b = r.appendExtension(b)
	}
	if c.Checked {
		b = r.appendPrecondition(b)
	}
	return b
}

// Removes says whether the bytes are those of a change that removes rows.
func Removes(b []byte) bool { return len(b) > 0 && b[0]&^checkedFlag == 1 }

func (r *Row) appendExtension(b []byte) []byte {
	b = append(b, byte(r.If))
	for i := range r.Cells {
		b = append(b, byte(r.Cells[i].Edit), r.Cells[i].Value.Scale)
	}
	return b
}

func (r *reader) extension(of *Row) {
	b := r.take(1 + 2*len(of.Cells))
	if r.err != nil {
		return
	}
	of.If = change.Condition(b[0])
	for i := range of.Cells {
		c := &of.Cells[i]
		c.Edit = change.Op(b[1+2*i])
		c.Value.Scale = b[2+2*i]
		if !c.Value.Null() && !c.Value.Type().Storable() {
			r.fail("a value of kind %d and scale %d", c.Value.Kind, c.Value.Scale)
		}
	}
}

func (r *Row) append(b []byte) []byte {
	b = binary.AppendUvarint(appendText(b, r.Key), uint64(len(r.Cells)))
	for i := range r.Cells {
		b = binary.AppendUvarint(b, uint64(r.Cells[i].Column))
		b = appendCell(b, &r.Cells[i].Value)
	}
	return b
}

// Size returns how many bytes the row takes in a change at most.
func (r *Row) Size() int {
	var room [usualRowBytes]byte
	b := r.appendExtension(r.append(room[:0]))
	if r.Read != nil {
		b = r.appendPrecondition(b)
	}
	return len(b)
}

// roomForCells returns an empty slice for the cells of a row, behind those of the row before if they fit there. So many rows
// share an allocation.
func roomForCells(before []Cell, cells, rowsLeft int) []Cell {
	const shared = 256 // cells
	if cap(before)-len(before) >= cells {
		return before[len(before):]
	}
	return make([]Cell, 0, max(cells, min(cells*rowsLeft, shared)))
}

// Decode reads the bytes of a change, all of them.
func Decode(b []byte) (*Change, error) {
	rd := &reader{b: string(b)}
	c, n := rd.head()
	if n > MaxChangeRows {
		rd.fail("%d rows; a change has at most %d", n, MaxChangeRows)
	}
	c.Rows = slices.Grow(c.Rows, int(min(n, uint64(len(rd.b)-rd.at))))
	var cells []Cell
	for ; n > 0 && rd.err == nil; n-- {
		c.Rows = append(c.Rows, rd.rowOf(c, &cells, int(n)))
	}
	rd.end()
	return c, rd.err
}

// head reads what precedes the rows of a change, and their number.
func (r *reader) head() (_ *Change, rows uint64) {
	flag := r.take(1)
	c := &Change{Checked: IsChecked([]byte(flag))}
	switch flag {
	case "\x00":
	case "\x01", "\x05":
		c.Delete = true
	case "\x02", "\x06":
		c.Extended = true
	default:
		r.fail("flag %q", flag)
	}
	return c, r.uvarint()
}

// rowOf reads a row with all that it has in a change. cells is as for changed.
func (r *reader) rowOf(c *Change, cells *[]Cell, rowsLeft int) Row {
	out := r.changed(cells, rowsLeft)
	if c.Extended {
		r.extension(&out)
	}
	if c.Checked {
		read := r.changed(cells, rowsLeft)
		r.extension(&read)
		out.Read = read.Cells
	}
	return out
}

// changed reads a row. cells has those of the row before, and gets its own.
func (r *reader) changed(cells *[]Cell, rowsLeft int) Row {
	out := Row{Key: r.text()}
	n := r.uvarint()
	if n > schema.MaxProps {
		r.fail("%d cells", n)
	}
	if n == 0 || r.err != nil {
		return out
	}
	out.Cells = roomForCells(*cells, int(n), rowsLeft)
	for ; n > 0 && r.err == nil; n-- {
		column := r.uvarint()
		if column >= schema.MaxProps {
			r.fail("column %d", column)
		}
		out.Cells = append(out.Cells, Cell{Column: int(column), Value: r.cell()})
	}
	*cells = out.Cells
	out.Cells = slices.Clip(out.Cells)
	return out
}

// TooManyError is the error of a table that would have more than schema.MaxTableRows rows.
type TooManyError struct{}

// Error says so.
func (TooManyError) Error() string {
	return fmt.Sprintf("it would have more than %d rows", schema.MaxTableRows)
}

// TooLongError is the error of a row that would take more than schema.MaxTableRow bytes.
type TooLongError struct {
	Key   string
	Bytes int
}

// Error says which row.
func (e TooLongError) Error() string {
	return fmt.Sprintf("the row %q would take %d bytes; at most %d are allowed", e.Key, e.Bytes, schema.MaxTableRow)
}

// Apply returns the state after a change, whose version is given, and what the change did. After an error, which is
// a TooManyError, a TooLongError or says that the change does not fit the table, nothing is done.
func (t *Table) Apply(c *Change, version uint64) (*Table, Done, error) {
	before := t.rows().rebased()
	var done Done
	var stale []int
	rows, err := before.changed(c.Rows, schema.MaxTableRows, func(i int, was row) (row, error) {
		if c.Checked && t.isStale(was, &c.Rows[i]) {
			stale = append(stale, i)
			return was, nil
		}
		return t.apply(&c.Rows[i], c.Delete, was, &done)
	})
	if err != nil {
		return nil, Done{}, err
	}
	slices.Sort(stale)
	var keys []byte
	for _, i := range stale {
		keys = strconv.AppendQuote(keys, c.Rows[i].Key)
	}
	done.Stale = KeyList(keys)
	next := t.withRows(rows, version)
	next.settleAfter(before)
	return next, done, nil
}

// apply returns what a row of a change makes of the stored one. An empty row is none.
func (t *Table) apply(r *Row, deletes bool, was row, done *Done) (row, error) {
	if err := checkText(r.Key, MaxKeyBytes); err != nil {
		return "", fmt.Errorf("a key: %w", err)
	}
	switch exists := was != ""; {
	case !exists && (deletes || r.If == change.MustExist):
		done.Missing++
		return "", nil
	case deletes:
		done.Deleted++
		return "", nil
	case exists && r.If == change.MustBeNew:
		done.Skipped++
		return was, nil
	case exists:
		done.Updated++
	default:
		done.Created++
	}
	return t.merged(was, r)
}

// merged returns a row as it is after its change.
func (t *Table) merged(was row, r *Row) (row, error) {
	var room [8]schema.Value
	cells := slices.Grow(room[:0], len(t.types))[:len(t.types)]
	if was != "" && (len(r.Cells) < len(t.types) || r.If == change.MustExist) {
		was.readCells(cells, t.types)
	}
	for i := range r.Cells {
		c := &r.Cells[i]
		if c.Column >= len(t.types) {
			return "", fmt.Errorf("a table of %d columns has no column %d", len(t.types), c.Column)
		}
		if err := checkCell(&c.Value, t.types[c.Column]); err != nil {
			return "", fmt.Errorf("column %d: %w", c.Column, err)
		}
		v, fits := c.appliedTo(cells[c.Column])
		if !fits {
			return "", fmt.Errorf("the row %q: %w", r.Key, ErrOverflow)
		}
		cells[c.Column] = v
	}
	out := newRow(r.Key, cells)
	if len(out) > schema.MaxTableRow {
		return "", TooLongError{r.Key, len(out)}
	}
	return out, nil
}

// ErrOverflow is wrapped by the error of a value that its column cannot hold.
var ErrOverflow = errors.New("a value does not fit the type of its column")

func (c *Cell) appliedTo(stored schema.Value) (_ schema.Value, fits bool) {
	switch {
	case !c.Edit.Edits():
		return c.Value, true
	case c.Value.Kind != schema.KindSet && !c.Value.Type().Numeric():
		return stored, false
	}
	return c.Edit.Edit(stored, c.Value)
}

// WithVersion returns the same rows under another version.
func (t *Table) WithVersion(version uint64) *Table {
	next, _, _ := t.Apply(&Change{}, version) // only rows can fail
	return next
}
