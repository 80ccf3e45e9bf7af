package tables

import (
	"bufio"
	"encoding/binary"
	"errors"
	"fmt"
	"io"

	"github.com/musterdb/muster/storage/schema"
)

// An image of a table: its version (u64, little endian), the number of its rows (varint), and the rows, by the hashes
// of their keys, each with its length before. Equal states have equal images.

// WriteTo writes an image of the table.
func (t *Table) WriteTo(w io.Writer) (int64, error) {
	head := binary.LittleEndian.AppendUint64(nil, t.version)
	head = binary.AppendUvarint(head, uint64(t.rows().n))
	total, err := w.Write(head)
	var buf, r []byte
	flush := func() {
		if err == nil {
			var n int
			n, err = w.Write(buf)
			total += n
		}
		buf = buf[:0]
	}
	rows := t.rows()
	rows.all(func(e entry) bool {
		r = rows.appendEncoded(r[:0], e)
		buf = append(binary.AppendUvarint(buf, uint64(len(r))), r...)
		if len(buf) >= 1<<16 {
			flush()
		}
		return err == nil
	})
	flush()
	return int64(total), err
}

// Read reads the image of a table with columns of some types. It checks every byte, and reads none behind it.
func Read(r *bufio.Reader, columns []schema.Column) (*Table, error) {
	var head [8]byte
	if _, err := io.ReadFull(r, head[:]); err != nil {
		return nil, early(err)
	}
	t := New(columns, binary.LittleEndian.Uint64(head[:]))
	n, err := binary.ReadUvarint(r)
	if err != nil {
		return nil, early(err)
	}
	if n > schema.MaxRefusalRows {
		return nil, fmt.Errorf("%w: %d rows", errBytes, n)
	}
	e := t.rows().Edit()
	for range n {
		if err := t.readRow(r, e); err != nil {
			return nil, err
		}
	}
	t.stored.Store(e.Done())
	return t, nil
}

// early makes an end inside an image an error.
func early(err error) error {
	if errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) {
		return fmt.Errorf("%w: they end early", errBytes)
	}
	return err
}

func (t *Table) readRow(r *bufio.Reader, e *Edit) error {
	size, err := binary.ReadUvarint(r)
	if err != nil {
		return early(err)
	}
	if size > schema.MaxTableRow {
		return fmt.Errorf("%w: a row of %d bytes", errBytes, size)
	}
	b := make([]byte, size)
	if _, err := io.ReadFull(r, b); err != nil {
		return early(err)
	}
	stored := row(b)
	if err := t.check(stored); err != nil {
		return err
	}
	if !e.put(stored) {
		return fmt.Errorf("%w: the row %q is there twice", errBytes, stored.key())
	}
	return nil
}

// check holds the bytes of a row against the table's columns.
func (t *Table) check(r row) error {
	rd := &reader{b: string(r)}
	key := rd.text()
	if err := checkText(key, MaxKeyBytes); err != nil {
		rd.fail("the key: %v", err)
	}
	if n := rd.uvarint(); n != uint64(len(t.types)) {
		rd.fail("%d cells for %d columns", n, len(t.types))
	}
	for i := 0; i < len(t.types) && rd.err == nil; i++ {
		v := rd.cell()
		if err := checkCell(&v, t.types[i]); err != nil {
			rd.fail("column %d: %v", i, err)
		}
	}
	if rd.err == nil && rd.at < len(rd.b) {
		rd.fail("%d bytes too many", len(rd.b)-rd.at)
	}
	return rd.err
}
