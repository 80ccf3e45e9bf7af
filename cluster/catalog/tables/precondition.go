package tables

import (
	"slices"
	"strconv"

	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
)

// checkedFlag is set in the first byte of a change that is Checked.
const checkedFlag = 4

// IsChecked says whether the bytes are those of a change that is Checked.
func IsChecked(b []byte) bool { return len(b) > 0 && b[0]&checkedFlag != 0 }

// appendPrecondition writes the cells that were read as a row without a key.
func (r *Row) appendPrecondition(b []byte) []byte {
	read := Row{Cells: r.Read}
	return read.appendExtension(read.append(b))
}

// isStale says whether a row of a change is not as its writer has read it.
func (t *Table) isStale(stored row, r *Row) bool {
	if exists := stored != ""; r.If == change.MustBeNew || !exists {
		return exists == (r.If == change.MustBeNew)
	}
	cells := make([]schema.Value, len(t.types))
	stored.readCells(cells, t.types)
	return slices.ContainsFunc(r.Read, func(c Cell) bool { return c.Column >= len(cells) || !c.Edit.Expects(cells[c.Column], c.Value) })
}

// KeyList is quoted keys, one after the other. It is a text so that a Done can be compared, and two lists joined with +.
type KeyList string

// Keys returns the keys.
func (l KeyList) Keys() (keys []string) {
	for {
		quoted, err := strconv.QuotedPrefix(string(l))
		if err != nil {
			return keys
		}
		key, _ := strconv.Unquote(quoted) // QuotedPrefix has checked it
		keys = append(keys, key)
		l = l[len(quoted):]
	}
}
