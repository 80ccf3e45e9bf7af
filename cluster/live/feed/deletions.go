package feed

import (
	"context"
	"errors"
	"math"

	"github.com/zeebo/xxh3"
)

// An id names a contact only until that is deleted: the next contact with the id is another person. Whoever reads a contact's values for
// an earlier transition therefore asks afterwards whether the id was deleted in between.

// Moment is when an id meant a certain contact.
type Moment struct {
	At int64 // ms
	// After is the number after the contact's transition, which orders it within its millisecond. It is 0 for a listed member, and for a
	// transition that was stored without its number.
	After uint64
}

// recentDeletions has upper bounds of the last deletion of each id, so that hardly any question needs a search. Ids whose hashes are
// equal modulo recentEntries share an entry, which only makes the bounds larger. It is no part of the feed's state.
type recentDeletions struct {
	last       []Moment // nil until the first deletion
	lacksOlder bool     // the feed was opened with deletions that are not in last yet
}

func (d *recentDeletions) note(id []byte, deletion Moment) {
	if d.last == nil {
		d.last = make([]Moment, recentEntries)
		for i := range d.last {
			d.last[i].At = math.MinInt64
		}
	}
	last := &d.last[xxh3.Hash(id)%recentEntries]
	last.At = max(last.At, deletion.At)
	last.After = max(last.After, deletion.After)
}

func (d *recentDeletions) mayFollow(id []byte, m Moment) bool {
	if d.last == nil {
		return false
	}
	last := d.last[xxh3.Hash(id)%recentEntries]
	if m.After != 0 {
		return last.After >= m.After
	}
	return last.At >= m.At
}

// DeletedSince says whether the contact that had an id at a moment has been deleted, or merged into another, as far as the feed is kept.
func (f *Feed) DeletedSince(ctx context.Context, id []byte, m Moment) (deleted bool, err error) {
	if err := f.noteOlderDeletions(); err != nil {
		return false, err
	}
	f.mu.Lock()
	mayFollow := f.deletions.mayFollow(id, m)
	f.mu.Unlock()
	if !mayFollow {
		return false, nil
	}
	deleted, err = f.searchDeletion(ctx, id, m)
	if errors.Is(err, ErrExpired) { // a compaction has replaced a block during the search
		f.Undisturbed(func() { deleted, err = f.searchDeletion(ctx, id, m) })
	}
	return deleted, err
}

func (f *Feed) searchDeletion(ctx context.Context, id []byte, m Moment) (deleted bool, _ error) {
	s := idSearch{feed: f, id: id}
	if m.After == 0 {
		s.use = func(r *Record) {
			if r.Deleted {
				deleted = deleted || r.Stamp >= m.At
			} else if r.Stamp == m.At { // this may be the transition itself, after a deletion in the same millisecond
				deleted = false
			}
		}
		err := s.run(ctx, func(b *block, _ uint64) bool { return b.newest >= m.At })
		return deleted, err
	}
	found := false
	s.use = func(r *Record) {
		for i := range r.Moves {
			found = found || s.decoder.numberOf(r, i)+1 == m.After
		}
		deleted = deleted || found && r.Deleted
	}
	err := s.run(ctx, func(_ *block, end uint64) bool { return end >= m.After })
	if err == nil && !found && m.After <= f.First() {
		return f.searchDeletion(ctx, id, Moment{At: m.At})
	}
	// A transition that is kept, but no longer under its id, is that of an erased contact.
	return deleted || !found, err
}

// noteOlderDeletions reads the feed once for the deletions from before it was opened.
func (f *Feed) noteOlderDeletions() error {
	f.mu.Lock()
	lacksOlder := f.deletions.lacksOlder
	f.mu.Unlock()
	if !lacksOlder {
		return nil
	}
	err := f.Visit(func(r *Record) bool {
		if r.Deleted {
			f.mu.Lock()
			// Thinning may have split the record's moves, so its end is taken to be as late as it can be.
			f.deletions.note(r.ID, Moment{At: r.Stamp, After: f.recent.opened})
			f.mu.Unlock()
		}
		return true
	})
	if err == nil {
		f.mu.Lock()
		f.deletions.lacksOlder = false
		f.mu.Unlock()
	}
	return err
}
