package storage

import (
	"errors"
	"iter"

	"github.com/zeebo/xxh3"

	"github.com/musterdb/muster/storage/change"
)

// A writer first finds out whose its rows are, and then writes them. A merge or an erasure may come in between, so each leaves a numbered
// mark on its ids. The writer reads the shard's horizon before it begins, and the shard refuses rows whose ids were marked since.
//
// A mark is a watermark that has its number in place of a time. The empty id, which no contact has, gets every mark too. So the common
// case, in which nothing was marked, looks at no row.

var allMarks = [...]change.Mark{change.MergedAway, change.Erased, change.MergedInto}

// markKey returns the key of a mark's watermark. Images hold it, so the way to compute it must never change.
func markKey(id []byte, mark change.Mark) uint64 {
	return xxh3.HashSeed(id, 0x6d61726b<<8|uint64(mark))
}

// ErrOvertaken is returned by Prepare for a change with a contact that has departed since its horizon.
var ErrOvertaken = errors.New("a contact was merged or erased while its rows were on their way")

// Horizon returns one more than the number of the last mark. Any goroutine may call it at any time.
func (s *Shard) Horizon() int64 { return s.lastMark.Load() + 1 }

// loadLastMark must follow each change of the watermarks.
func (s *Shard) loadLastMark() {
	var last int64
	for _, mark := range allMarks {
		number, _ := s.watermarks.get(markKey(nil, mark))
		last = max(last, number)
	}
	s.lastMark.Store(last)
}

// MarksSince returns which of some marks an id has got since a horizon. The view must be the shard's own.
func (v *View) MarksSince(horizon int64, id []byte, among change.Mark) (found change.Mark) {
	for _, mark := range allMarks {
		if among&mark == 0 {
			continue
		}
		if number, ok := v.watermarks.get(markKey(id, mark)); ok && number >= horizon {
			found |= mark
		}
	}
	return found
}

// HasMarked says whether a change stores data for a contact that has got one of some marks since the change's horizon, or
// removes events that a merge has taken away.
func (v *View) HasMarked(ch *change.Change, among change.Mark) bool {
	among = v.MarksSince(ch.Header.Horizon, nil, among)
	for _, part := range ch.Parts {
		relevant := among & overtakingMarks(part)
		if relevant == 0 {
			continue
		}
		for id := range contactsOf(part) {
			if v.MarksSince(ch.Header.Horizon, id, relevant) != 0 {
				return true
			}
		}
	}
	return false
}

func overtakingMarks(part change.Part) change.Mark {
	if change.AddsData(part) {
		return ^change.Mark(0)
	}
	if _, removes := part.(*change.DeleteEvents); removes {
		return change.MergedAway
	}
	return 0
}

// Overtaken says whether Prepare would return ErrOvertaken.
func (s *Shard) Overtaken(ch *change.Change) bool {
	horizon := ch.Header.Horizon
	return horizon != 0 && horizon < s.Horizon() && s.HasMarked(ch, change.Departed)
}

func contactsOf(part change.Part) iter.Seq[[]byte] {
	return func(yield func([]byte) bool) {
		ids := change.ContactIDs(part)
		for i := 0; ids != nil && i < ids.Len(); i++ {
			if !yield(ids.At(i)) {
				return
			}
		}
	}
}

// leaveMarks marks the contacts of a change's deletions and upserts.
func (p *Prepared) leaveMarks(ch *change.Change) {
	for _, part := range ch.Parts {
		var stamp int64
		switch part := part.(type) {
		case *change.Delete:
			stamp = part.Stamp
		case *change.Upsert:
			stamp = part.Stamp
		default:
			continue
		}
		number := max(change.HorizonAt(stamp), p.s.Horizon())
		p.raised.raise(watermark{markKey(nil, ch.Header.Leaves), number, expiryAfter(stamp)})
		for id := range contactsOf(part) {
			p.raised.raise(watermark{markKey(id, ch.Header.Leaves), number, expiryAfter(stamp)})
		}
	}
}
