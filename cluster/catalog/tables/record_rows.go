package tables

import (
	"encoding/binary"
	"errors"
	"strconv"
	"strings"

	"github.com/musterdb/muster/storage/schema"
)

// How the writer of the record changes the table of facts and the channels' caches. Its rows are whole, and a list of opt-outs has four
// for each address, so they go into the bytes of a Change and from there into the table without becoming cells.

// RecordRow replaces the row of an address or a person. With only a Key, it removes that row.
type RecordRow struct {
	Key  int64
	text string
}

// IsRemoval says whether the key is left without a row.
func (r RecordRow) IsRemoval() bool { return r.text == "" }

// Size returns how many bytes the row takes in a change at most.
func (r RecordRow) Size() int {
	const besidesText = 21 + 1 + 3 + 5 + 3 // the key, the number of cells, and the three cells
	return besidesText + len(r.text)
}

func (r RecordRow) isRefusal() bool { return strings.HasPrefix(r.text, verdictMark) }

// EncodeRecordRows returns the bytes of a Change of at most MaxChangeRows rows, or nil for none.
func EncodeRecordRows(rows []RecordRow) []byte {
	if len(rows) == 0 {
		return nil
	}
	size := 1 + binary.MaxVarintLen16
	for _, r := range rows {
		size += r.Size()
	}
	b := binary.AppendUvarint(make([]byte, 1, size), uint64(len(rows)))
	var digits [20]byte
	for _, r := range rows {
		cells := refusalCells(r.isRefusal(), r.text, 0)
		b = (&Row{Key: string(strconv.AppendInt(digits[:0], r.Key, 10)), Cells: cells[:]}).append(b)
	}
	return b
}

// HasRow says whether a table of facts or refusals is as Replace would leave it with a row.
func (t *Table) HasRow(r RecordRow) bool { return t.rows().textOf(r.Key) == r.text }

var errPartialRefusal = errors.New("a row of refusals must have all its columns")

// Replace returns the state after a change that EncodeRecordRows has made.
func (t *Table) Replace(change []byte, version uint64) (*Table, error) {
	rd := &reader{b: string(change)}
	if flag := rd.take(1); flag != "\x00" {
		rd.fail("flag %q", flag)
	}
	e := t.rows().Edit()
	var stored []byte
	for n := rd.uvarint(); n > 0 && rd.err == nil; n-- {
		key := rd.text()
		isWhole := rd.uvarint() == uint64(len(t.types))
		stored = appendRowHead(stored[:0], key, len(t.types))
		for column := range t.types {
			isWhole = isWhole && rd.uvarint() == uint64(column)
			stored = append(stored, rd.cellBytes()...)
		}
		if !isWhole {
			return nil, errPartialRefusal
		}
		is := row(stored)
		if err := t.check(is); err != nil {
			return nil, err
		}
		if is.cell(schema.RefusalReasonColumn, schema.Type{}).S == "" {
			is = ""
		}
		e.replace(key, is)
	}
	rd.end()
	rows := e.Done()
	switch {
	case rd.err != nil:
		return nil, rd.err
	case rows.n > schema.MaxRefusalRows:
		return nil, TooManyError{}
	}
	return t.withRows(rows, version), nil
}
