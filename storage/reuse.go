package storage

import "slices"

// reusedRows lists the rows of a chunk that last got another contact after a deletion. Only so does the id of a row change. Unlike the
// journal it is known to pins, and other writes do not displace it. It is no part of the state.
type reusedRows struct {
	last  []uint16 // oldest first; only appended to, since pins share it
	count uint64   // of all since the shard was opened
}

// keptReuses is how many of them a chunk remembers at least.
const keptReuses = 1024

func (r *reusedRows) add(row uint16) {
	if len(r.last) == 2*keptReuses {
		r.last = slices.Clone(r.last[keptReuses:])
	}
	r.last = append(r.last, row)
	r.count++
}

// Reused returns how often rows of chunk c have got another contact since the shard was opened, and the last of these rows, oldest first.
func (v *View) Reused(c int) (count uint64, last []uint16) {
	return v.live[c].reused.count, v.live[c].reused.last
}
