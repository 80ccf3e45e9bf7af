package tables

import (
	"github.com/musterdb/muster/storage/schema"
	"github.com/musterdb/muster/storage/section"
)

// The difference between two states of a table. Finding it skips all that the states share, so it costs about as much as the change did.

// eachDifference calls f with each row that differs. A row that one side lacks is empty.
func (r *Rows) eachDifference(older *Rows, f func(was, is row)) {
	compare := func(key string) {
		if was, is := older.encoded(older.get(key)), r.encoded(r.get(key)); was != is {
			f(was, is)
		}
	}
	if r.base.columns == older.base.columns {
		eachUnsharedKey(older.root, r.root, compare)
		return
	}
	for e := range older.all {
		if key := older.key(e); !r.get(key).exists() {
			compare(key)
		}
	}
	for e := range r.all {
		compare(r.key(e))
	}
}

// eachUnsharedKey calls f once with each key whose row differs between two overlays.
func eachUnsharedKey(older, newer node, f func(key string)) {
	var walk func(old, now node)
	walk = func(old, now node) {
		if old == now {
			return
		}
		if old.kids != nil && now.kids != nil {
			for i := range now.kids {
				walk(old.kids[i], now.kids[i])
			}
			return
		}
		for was := range old.all {
			if newer.get(was.key()) == "" {
				f(was.key())
			}
		}
		for is := range now.all {
			if older.get(is.key()) != is {
				f(is.key())
			}
		}
	}
	walk(older, newer)
}

// ChangedKeys returns the keys of the rows in which a table of refusals differs from another state.
func (t *Table) ChangedKeys(older *Table) (keys []int64) {
	t.rows().eachDifference(older.rows(), func(was, is row) { keys = append(keys, keyOfRefusals(max(was, is).key())) })
	return keys
}

// Digest returns a hash of all rows, given that of another state. That of an empty table is 0.
func (t *Table) Digest(older *Table, digest uint64) uint64 {
	t.rows().eachDifference(older.rows(), func(was, is row) { digest += Hash(string(is)) - Hash(string(was)) })
	return digest
}

// AppendPatch writes what makes another state into this one: the version, and then 1 and the bytes of each stored row, or 0 and the key of
// a deleted one.
func (t *Table) AppendPatch(e *section.Encoder, older *Table) {
	e.Uint(t.version)
	t.rows().eachDifference(older.rows(), func(was, is row) {
		e.Bool(is != "")
		if is != "" {
			e.Bytes([]byte(is))
		} else {
			e.Bytes([]byte(was.key()))
		}
	})
}

// Patched returns the state that a patch leads to.
func (t *Table) Patched(patch []byte) (*Table, error) {
	d := section.NewDecoder(patch)
	version := d.Uint()
	e := t.rows().Edit()
	for d.Left() > 0 && d.Err() == nil {
		isStored := d.Bool()
		bytes := string(d.Bytes(schema.MaxTableRow))
		if !isStored {
			e.remove(bytes)
			continue
		}
		if err := t.check(row(bytes)); err != nil {
			return nil, err
		}
		e.put(row(bytes))
	}
	return t.withRows(e.Done(), version), d.Err()
}
