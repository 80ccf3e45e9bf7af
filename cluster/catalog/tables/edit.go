package tables

import (
	"github.com/musterdb/muster/query/plan"
)

// Making one state of a table's rows from another, which stays as it is.

// Edit takes whole rows, and merges them in batches. It ends with Done and is not used again.
type Edit struct {
	rows Rows
	// pending has the keys that are not merged yet, and replacements their rows.
	pending      []target
	replacements []row
}

const maxPendingRows = 4096

// Edit begins a new state.
func (r *Rows) Edit() *Edit { return &Edit{rows: *r} }

// Done returns the new state.
func (e *Edit) Done() *Rows {
	e.flush()
	done := e.rows
	done.forgetOutdatedProjection()
	return &done
}

// put stores a row in the place of the one with its key.
func (e *Edit) put(r row) { e.replace(r.key(), r) }

// remove takes the row with a key out.
func (e *Edit) remove(key string) { e.replace(key, "") }

// replace gives a key a row, or none if that is empty.
func (e *Edit) replace(key string, is row) {
	e.pending = append(e.pending, target{Hash(key), key, len(e.pending)})
	e.replacements = append(e.replacements, is)
	if len(e.pending) == maxPendingRows {
		e.flush()
	}
}

func (e *Edit) flush() {
	e.rows.merge(e.pending, func(place int, _ row) row { return e.replacements[place] })
	e.pending = e.pending[:0]
	e.replacements = e.replacements[:0]
}

// changed returns the state in which each of some rows is what next makes of the stored one. An empty row is none. The calls for
// different keys come in any order, but the error is the one that changing the rows in their own order would meet first.
func (r *Rows) changed(rows []Row, maxRows int, next func(place int, was row) (row, error)) (*Rows, error) {
	targets := make([]target, len(rows))
	for i := range rows {
		targets[i] = target{Hash(rows[i].Key), rows[i].Key, i}
	}
	var failure error
	failedAt := len(rows)
	growth := make([]int8, len(rows))
	e := r.Edit()
	e.rows.merge(targets, func(place int, was row) row {
		is, err := next(place, was)
		if err == nil {
			growth[place] = int8(is.count() - was.count())
			return is
		}
		if place < failedAt {
			failure, failedAt = err, place
		}
		return was
	})
	n := r.n
	for _, more := range growth[:failedAt] {
		n += int(more)
		if n > maxRows {
			return nil, TooManyError{}
		}
	}
	return e.Done(), failure
}

// merge changes r itself, which no reader may have yet.
func (r *Rows) merge(targets []target, next func(place int, was row) row) {
	r.root = r.root.merged(targets, func(t *target, overlaid row) row {
		settled := r.base.find(t.key)
		was := entryOf(overlaid).changed
		if overlaid == "" {
			was = r.encoded(settled)
		}
		is := next(t.place, was)
		if is == was {
			return overlaid
		}
		r.count(t.key, was, is)
		if is == "" && settled.exists() {
			is = newTombstone(t.key)
		}
		r.overlayBytes += is.size() - overlaid.size()
		r.overlayRows += is.count() - overlaid.count()
		return is
	})
}

// count adds the change of one row to the figures of the state.
func (r *Rows) count(key string, was, is row) {
	growth := is.count() - was.count()
	r.changes++
	r.bytes += is.size() - was.size()
	r.n += growth
	if _, ok := plan.IntegerKey(key); ok {
		r.integers += growth
	} else if plan.IsDecimalKey(key) {
		r.decimals += growth
	}
}
