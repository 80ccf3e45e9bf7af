package tables

import (
	"github.com/musterdb/muster/storage/schema"
	"github.com/musterdb/muster/storage/section"
)

// The difference between two states of a table. Finding it skips all that the states share, so it costs about as much as the change did.

// eachDifference calls f with each row that differs. A row that one side lacks is empty.
func (r Rows) eachDifference(older Rows, f func(was, is row)) {
	var walk func(old, now *node)
	walk = func(old, now *node) {
		if old == now {
			return
		}
		if old != nil && now != nil && old.kids != nil && now.kids != nil {
			for i := range now.kids.at {
				walk(old.kids.at[i], now.kids.at[i])
			}
			return
		}
		old.each(func(was row) bool {
			if _, stays := r.get(was.key()); !stays {
				f(was, "")
			}
			return true
		})
		now.each(func(is row) bool {
			if was, _ := older.get(is.key()); was != is {
				f(was, is)
			}
			return true
		})
	}
	walk(older.root, r.root)
}

// ChangedKeys returns the keys of the rows in which a table of refusals differs from another state.
func (t *Table) ChangedKeys(older *Table) (keys []int64) {
	t.rows.eachDifference(older.rows, func(was, is row) { keys = append(keys, keyOfRefusals(max(was, is).key())) })
	return keys
}

// Digest returns a hash of all rows, given that of another state. That of an empty table is 0.
func (t *Table) Digest(older *Table, digest uint64) uint64 {
	t.rows.eachDifference(older.rows, func(was, is row) { digest += Hash(string(is)) - Hash(string(was)) })
	return digest
}

// AppendPatch writes what makes another state into this one: the version, and then 1 and the bytes of each stored row, or 0 and the key of
// a deleted one.
func (t *Table) AppendPatch(e *section.Encoder, older *Table) {
	e.Uint(t.version)
	t.rows.eachDifference(older.rows, func(was, is row) {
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
	e := t.rows.Edit()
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
