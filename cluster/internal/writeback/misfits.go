package writeback

import (
	"cmp"
	"sync"

	"github.com/musterdb/muster/storage/change"
)

// Misfits counts the contacts of one statement whose new values do not fit. They stay as they are, and the others are changed.
// Batches add to it concurrently, so its fields may be used only after the last batch.
type Misfits struct {
	mu     sync.Mutex
	Count  uint64
	Reason string // why one of them does not fit
	// Suppressed says that this contact was to get a suppressed value.
	Suppressed bool
}

func (m *Misfits) add(reason error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.Count++
	m.Reason = cmp.Or(m.Reason, reason.Error())
}

// Refused are the rows of a batch that have a value which does not fit. Such a contact gets none of the new values.
type Refused struct {
	rows    map[int]bool
	Misfits *Misfits // counts each row once
}

// Add refuses a row.
func (r *Refused) Add(row int, why error) {
	if r.rows[row] {
		return
	}
	if r.rows == nil {
		r.rows = map[int]bool{}
	}
	r.rows[row] = true
	r.Misfits.add(why)
}

// TakeFrom returns a part of n rows without the refused ones, or nil if none is left.
func (r *Refused) TakeFrom(part change.Part, n int) change.Part {
	switch len(r.rows) {
	case n:
		return nil
	case 0:
		return part
	}
	fitting := make([]uint32, 0, n-len(r.rows))
	for row := range n {
		if !r.rows[row] {
			fitting = append(fitting, uint32(row))
		}
	}
	return change.Pick(part, fitting)
}

// WithoutContacts returns the events of those who are not left out, or nil if there are none.
func WithoutContacts(part *change.Track, leftOut func(id []byte) bool) *change.Track {
	omitted := Refused{rows: map[int]bool{}}
	for i := range part.IDs.Len() {
		if leftOut(part.IDs.At(i)) {
			omitted.rows[i] = true
		}
	}
	part, _ = omitted.TakeFrom(part, part.IDs.Len()).(*change.Track)
	return part
}
