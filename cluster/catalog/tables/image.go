package tables

import (
	"bufio"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"slices"

	"github.com/musterdb/muster/storage/schema"
)

// An image of a table: its version (u64, little endian), the number of its rows (varint), and the rows, by the hashes
// of their keys, each with its length before. Equal states have equal images.

// WriteTo writes an image of the table.
func (t *Table) WriteTo(w io.Writer) (int64, error) {
	total, err := w.Write(t.imageHead())
	var buf []byte
	var encoder rowEncoder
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
		buf = encoder.append(buf, rows, e)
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
	return ReadSharing(r, columns, nil)
}

func readHead(r *bufio.Reader) (version, rows uint64, err error) {
	var head [8]byte
	if _, err := io.ReadFull(r, head[:]); err != nil {
		return 0, 0, early(err)
	}
	rows, err = binary.ReadUvarint(r)
	if err != nil {
		return 0, 0, early(err)
	}
	if rows > schema.MaxRefusalRows {
		return 0, 0, fmt.Errorf("%w: %d rows", errBytes, rows)
	}
	return binary.LittleEndian.Uint64(head[:]), rows, nil
}

// early makes an end inside an image an error.
func early(err error) error {
	if errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) {
		return fmt.Errorf("%w: they end early", errBytes)
	}
	return err
}

// readRowBytes reads the next row into a buffer, without checking it.
func readRowBytes(r *bufio.Reader, buffer []byte) ([]byte, error) {
	size, err := binary.ReadUvarint(r)
	if err != nil {
		return nil, early(err)
	}
	if size > schema.MaxTableRow {
		return nil, fmt.Errorf("%w: a row of %d bytes", errBytes, size)
	}
	buffer = slices.Grow(buffer[:0], int(size))[:size]
	_, err = io.ReadFull(r, buffer)
	return buffer, early(err)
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
	rd.end()
	return rd.err
}
