package feed

import (
	"errors"
	"maps"
	"slices"

	"github.com/musterdb/muster/storage/schema"
)

// expiryOf returns the point from which on all transitions of some segments are kept. Without segments, it is the point before which
// nothing is kept.
func (f *Feed) expiryOf(segments []schema.SegmentID) expiry {
	e := expiry{f.block(0).first, f.completeSince}
	if len(f.thinned) > 0 {
		e = expiry{f.thinned[0].first, f.thinned[0].since}
		for _, s := range segments {
			e = later(e, f.expired[s])
		}
	}
	for _, s := range segments {
		if since, imported := f.importedSince[s]; imported {
			e.since = max(e.since, since)
		}
	}
	return e
}

// First returns the number from which on all transitions of some segments are kept. Without segments, nothing is kept before it.
func (f *Feed) First(segments ...schema.SegmentID) uint64 {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.expiryOf(segments).number
}

// CompleteSince returns the instant of First: no transition of the segments from then on has expired. It is math.MinInt64 if none
// ever has.
func (f *Feed) CompleteSince(segments ...schema.SegmentID) int64 {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.expiryOf(segments).since
}

// Reach returns CompleteSince of all segments: the instant that is common to them, and the later ones of segments that have lost more.
func (f *Feed) Reach() (common int64, others map[schema.SegmentID]int64) {
	f.mu.Lock()
	defer f.mu.Unlock()
	for _, s := range slices.AppendSeq(slices.Collect(maps.Keys(f.expired)), maps.Keys(f.importedSince)) {
		if others == nil {
			others = make(map[schema.SegmentID]int64, len(f.expired))
		}
		others[s] = f.expiryOf([]schema.SegmentID{s}).since
	}
	return f.expiryOf(nil).since, others
}

// Bytes returns the size of what is kept.
func (f *Feed) Bytes() int64 {
	f.mu.Lock()
	defer f.mu.Unlock()
	bytes := f.tail.address + int64(f.tail.size) - f.block(0).address
	for _, t := range f.thinned {
		bytes += t.size
	}
	return bytes
}

// oldestStamp caches the answer of Oldest, which takes the read of a file. It is reset whenever transitions expire.
type oldestStamp struct {
	stamp        int64
	asked, known bool
}

// Oldest returns the stamp of the oldest transition that is kept, and false if there is none or it cannot be read.
func (f *Feed) Oldest() (stamp int64, ok bool) {
	f.mu.Lock()
	f.oldest.asked = true
	stamp = f.oldest.stamp
	ok = f.oldest.known
	f.mu.Unlock()
	if ok {
		return stamp, true
	}
	err := f.Visit(func(r *Record) bool {
		stamp = r.Stamp
		ok = len(r.Moves) > 0
		return !ok
	})
	f.mu.Lock()
	defer f.mu.Unlock()
	ok = ok && err == nil
	// An expiry during the read has reset asked. The stamp may then be stale, and is not cached.
	if f.oldest.asked {
		f.oldest.stamp = stamp
		f.oldest.known = ok
	}
	return stamp, ok
}

// Visit calls use with all records that are kept, until it returns false. It begins again where a file expires under it.
func (f *Feed) Visit(use func(*Record) bool) error {
	for {
		if err := f.visitOnce(use); !errors.Is(err, ErrExpired) {
			return err
		}
	}
}

func (f *Feed) visitOnce(use func(*Record) bool) error {
	r, err := f.Read(f.First())
	if err != nil {
		return err
	}
	defer r.Close()
	for {
		record, err := r.Next()
		if record == nil || (len(record.Moves) > 0 || record.Deleted) && !use(record) {
			return err
		}
	}
}
