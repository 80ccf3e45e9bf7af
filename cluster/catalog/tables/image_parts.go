package tables

import (
	"encoding/binary"
	"errors"
	"io"
	"iter"
	"math/bits"

	"github.com/musterdb/muster/cluster/internal/sharedpart"
	"github.com/musterdb/muster/cluster/replica"
	"github.com/musterdb/muster/storage/schema"
)

// The rows in the image of a large table are cut into shared parts. A part ends after a row whose key has a suitable hash. So the cuts
// depend on the rows alone: the catalog and all shards find the same parts, and a change alters only the part of its row, and seldom
// the next.

// LargeBytes is the RowBytes from which a table is stored in parts. A smaller one is not worth files of its own.
const LargeBytes = 64 << 10

// The usual size of a part grows with its table, so that most tables have a few hundred parts at most.
const (
	partsPerTable  = 256
	leastPartBytes = 64 << 10
	mostPartBytes  = sharedpart.MaxBytes / 8
)

// imagePart is a run of rows.
type imagePart struct {
	rows    int
	content sharedpart.Content
}

// imageParts encodes the rows once for each state of the table.
func (t *Table) imageParts() []imagePart {
	t.partsFound.Do(func() {
		if t.parts.Load() == nil {
			_ = t.findParts(func(imagePart, []byte) error { return nil }) // only use can fail
		}
	})
	return *t.parts.Load()
}

// findParts encodes the rows, calls use with each part and its bytes, and notes the parts in the table.
func (t *Table) findParts(use func(imagePart, []byte) error) error {
	r := t.rows()
	usual := min(max(1<<bits.Len64(uint64(r.bytes/partsPerTable)), leastPartBytes), mostPartBytes)
	var parts []imagePart
	var part []byte
	var encoder rowEncoder
	rows, left := 0, r.n
	for e := range r.all {
		before := len(part)
		part = encoder.append(part, r, e)
		rows++
		left--
		// A row ends its part with a chance that is proportional to its size. The rows are ordered by the high bits of the hash.
		isBoundary := int(Hash(encoder.key())&uint64(usual-1)) < len(part)-before
		if isBoundary && len(part) >= usual/2 || len(part) >= 4*usual || left == 0 {
			parts = append(parts, imagePart{rows, sharedpart.ContentOf(part)})
			if err := use(parts[len(parts)-1], part); err != nil {
				return err
			}
			part, rows = part[:0], 0
		}
	}
	t.parts.Store(&parts)
	return nil
}

// ImageBytes returns the length of the table's image.
func (t *Table) ImageBytes() uint64 {
	total := uint64(len(t.imageHead()))
	for _, p := range t.imageParts() {
		total += p.content.Bytes
	}
	return total
}

// WriteInParts writes the same bytes as WriteTo, with the rows as shared parts.
func (t *Table) WriteInParts(w io.Writer, base schema.BaseID, id schema.TableID) error {
	if _, err := w.Write(t.imageHead()); err != nil {
		return err
	}
	writePart := func(p imagePart, write func(io.Writer) error) error {
		return replica.WritePart(w, replica.Part{Name: sharedpart.Name(uint32(base), uint32(id), p.content), Shared: p.content}, write)
	}
	if t.parts.Load() == nil {
		return t.findParts(func(p imagePart, encoded []byte) error {
			return writePart(p, func(w io.Writer) error {
				_, err := w.Write(encoded)
				return err
			})
		})
	}
	r := t.rows()
	next, stop := iter.Pull(r.all)
	defer stop()
	var encoder rowEncoder
	var encoded []byte
	// Most parts are stored already, so the walk goes only as far as the last one that is wanted.
	walked, first := 0, 0
	for _, p := range t.imageParts() {
		err := writePart(p, func(w io.Writer) error {
			if walked > first {
				return errors.New("a part of a table was asked for twice")
			}
			encoded = encoded[:0]
			for ; walked < first+p.rows; walked++ {
				if e, _ := next(); walked >= first {
					encoded = encoder.append(encoded, r, e)
				}
			}
			_, err := w.Write(encoded)
			return err
		})
		if err != nil {
			return err
		}
		first += p.rows
	}
	return nil
}

func (t *Table) imageHead() []byte {
	return binary.AppendUvarint(binary.LittleEndian.AppendUint64(nil, t.version), uint64(t.Len()))
}

// rowEncoder writes rows as an image has them, each after its length.
type rowEncoder struct{ row []byte }

func (c *rowEncoder) append(image []byte, r *Rows, e entry) []byte {
	c.row = r.appendEncoded(c.row[:0], e)
	return append(binary.AppendUvarint(image, uint64(len(c.row))), c.row...)
}

// key returns that of the last row. It is valid until the next.
func (c *rowEncoder) key() string { return row(borrowed(c.row)).key() }
