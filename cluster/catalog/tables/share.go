package tables

import (
	"bufio"
	"bytes"
	"cmp"
	"fmt"
	"iter"
	"slices"

	"github.com/musterdb/muster/storage/schema"
	"github.com/musterdb/muster/storage/section"
)

// A shard gets the tables of its live segments from its own log or image, and the catalog has the same or nearly the same rows. So the
// shard's state is built as a change of the catalog's, with which it then shares its memory. What the catalog has decides only what is
// shared, never what the table contains.

// changedTo returns the state that an edit of t has made, which is t itself if it differs in nothing.
func (t *Table) changedTo(rows, before *Rows, version uint64) *Table {
	if rows.changes == before.changes && version == t.version {
		return t
	}
	return t.withRows(rows, version)
}

// SharingWith returns an equal table that shares the rows which it has in common with another. That may be nil.
func (t *Table) SharingWith(similar *Table) *Table {
	if similar == nil || !slices.Equal(similar.types, t.types) {
		return t
	}
	before := similar.rows()
	e := before.Edit()
	t.rows().eachDifference(before, func(was, is row) { e.replace(max(was, is).key(), is) })
	return similar.changedTo(e.Done(), before, t.version)
}

// ReadSharing is Read followed by SharingWith, but it never holds a second copy of the rows that similar has.
func ReadSharing(r *bufio.Reader, columns []schema.Column, similar *Table) (*Table, error) {
	version, count, err := readHead(r)
	if err != nil {
		return nil, err
	}
	b := newSharingBuilder(columns, similar)
	defer b.stop()
	var encoded []byte
	for range count {
		encoded, err = readRowBytes(r, encoded)
		if err == nil {
			err = b.add(encoded)
		}
		if err != nil {
			return nil, err
		}
	}
	return b.finish(version)
}

// FromPatch is ReadSharing for a patch of an empty table.
func FromPatch(patch []byte, columns []schema.Column, similar *Table) (*Table, error) {
	d := section.NewDecoder(patch)
	version := d.Uint()
	b := newSharingBuilder(columns, similar)
	defer b.stop()
	for d.Left() > 0 && d.Err() == nil {
		if isStored := d.Bool(); !isStored {
			return nil, fmt.Errorf("%w: a row of an empty table is deleted", errBytes)
		}
		if err := b.add(d.Bytes(schema.MaxTableRow)); err != nil {
			return nil, cmp.Or(d.Err(), err)
		}
	}
	return b.finish(version)
}

// sharingBuilder makes a table of all its rows, as a change of an origin. It walks the origin's rows beside them. They may come in any
// order, but only in that of Rows.all do they cost no memory.
type sharingBuilder struct {
	origin *Table
	before *Rows // of the origin
	edit   *Edit
	added  int

	next       func() (entry, bool)
	stop       func() // must be called
	own        entry  // the first row of the origin that the walk has not passed, if it exists
	ownEncoded []byte
}

func newSharingBuilder(columns []schema.Column, similar *Table) *sharingBuilder {
	b := &sharingBuilder{origin: New(columns, 0)}
	if similar != nil && slices.Equal(similar.types, b.origin.types) {
		b.origin = similar
	}
	b.before = b.origin.rows()
	b.edit = b.before.Edit()
	b.next, b.stop = iter.Pull(b.before.all)
	b.advance()
	return b
}

func (b *sharingBuilder) advance() { b.own, _ = b.next() }

// add keeps none of the bytes.
func (b *sharingBuilder) add(encoded []byte) error {
	b.added++
	if b.own.exists() {
		b.ownEncoded = b.before.appendEncoded(b.ownEncoded[:0], b.own)
		if bytes.Equal(b.ownEncoded, encoded) {
			b.advance()
			return nil
		}
	}
	is := row(encoded)
	if err := b.origin.check(is); err != nil {
		return err
	}
	for ; b.own.exists() && compareKeys(b.before.key(b.own), is.key()) <= 0; b.advance() {
		if key := b.before.key(b.own); key != is.key() {
			b.edit.remove(key)
		}
	}
	b.edit.put(is)
	return nil
}

func (b *sharingBuilder) finish(version uint64) (*Table, error) {
	for ; b.own.exists(); b.advance() {
		b.edit.remove(b.before.key(b.own))
	}
	rows := b.edit.Done()
	if rows.n != b.added {
		return nil, fmt.Errorf("%w: a row is there twice", errBytes)
	}
	return b.origin.changedTo(rows, b.before, version), nil
}

// compareKeys is the order of Rows.all.
func compareKeys(a, b string) int { return cmp.Or(cmp.Compare(Hash(a), Hash(b)), cmp.Compare(a, b)) }
