package world

import (
	"cmp"
	"slices"
	"time"
)

// period is the time from the first attempt of a request to its acknowledgement, or that of a fault. The end is zero until then.
type period struct{ began, ended time.Time }

func beginPeriod() *period { return &period{began: time.Now()} }

func (p *period) end() { p.ended = time.Now() }

func (p *period) endedBy(t time.Time) bool { return !p.ended.IsZero() && p.ended.Before(t) }

func (p *period) overlaps(from, to time.Time) bool { return !p.began.After(to) && !p.endedBy(from) }

func anyOverlaps(all []*period, from, to time.Time) bool {
	return slices.ContainsFunc(all, func(p *period) bool { return p.overlaps(from, to) })
}

// fact is something that happened, with the requests that have told Muster of it.
type fact struct{ deliveries []*period }

func (f *fact) wasSent() bool { return len(f.deliveries) > 0 }

// firstSent is only for a fact that was sent.
func (f *fact) firstSent() time.Time { return f.deliveries[0].began }

// firstAcknowledged is only for a fact that was acknowledged.
func (f *fact) firstAcknowledged() time.Time {
	ended := where(f.deliveries, func(d *period) bool { return !d.ended.IsZero() })
	return slices.MinFunc(ended, func(a, b *period) int { return a.ended.Compare(b.ended) }).ended
}

// sentBy says whether Muster may have known the fact at some time.
func (f *fact) sentBy(t time.Time) bool { return f.wasSent() && !f.firstSent().After(t) }

func (f *fact) acknowledgedBy(t time.Time) bool {
	return slices.ContainsFunc(f.deliveries, func(d *period) bool { return d.endedBy(t) })
}

// racedWith says whether requests of two facts were under way at the same time.
func (f *fact) racedWith(other *fact) bool {
	return slices.ContainsFunc(f.deliveries, func(d *period) bool { return anyOverlaps(other.deliveries, d.began, cmp.Or(d.ended, time.Now())) })
}

// rollback is a restore in the place of the shop. The operator accepts that it discards ordinary writes.
type rollback struct {
	period
	kind   string
	backup *period
}

// rollbacksOver returns the kinds of the restores, up to some time, that may have discarded what happened in a period.
func (w *world) rollbacksOver(p *period, until time.Time) (kinds []string) {
	for _, r := range w.rollbacks {
		if !r.began.After(until) && !p.endedBy(r.backup.began) && !r.endedBy(p.began) {
			kinds = append(kinds, r.kind)
		}
	}
	return kinds
}

// knows says whether Muster must have known a fact for all of some time.
func (w *world) knows(f *fact, from, to time.Time) bool {
	return slices.ContainsFunc(f.deliveries, func(d *period) bool { return d.endedBy(from) && w.rollbacksOver(d, to) == nil })
}

// restoredOver returns the circumstances of a fact that was acknowledged, but that restores may have discarded by some time.
func (w *world) restoredOver(f *fact, t time.Time) (c circumstances) {
	if w.knows(f, t, t) {
		return nil
	}
	for _, d := range f.deliveries {
		c = append(c, w.rollbacksOver(d, t)...)
	}
	return c.with(restored, len(c) > 0)
}

// claim is a fact that a later one can replace, such as an address or a consent.
type claim struct {
	fact
	at time.Time // when it became true
	// undated is true for the row of a file. Muster cannot know that it is older than its load.
	undated bool
}

// clockResolution is that of the providers. Muster cannot order what happened within it.
const clockResolution = time.Second

// mayFollow says whether Muster may take the claim for newer than an instant.
func (c *claim) mayFollow(t time.Time) bool {
	t = t.Add(-clockResolution)
	return c.at.After(t) || c.undated && anyOverlaps(c.deliveries, t, time.Now())
}

// replaces says whether Muster must have preferred one claim to another for all of some time.
func (w *world) replaces(newer, older *claim, from, to time.Time) bool {
	return w.knows(&newer.fact, from, to) && !older.mayFollow(newer.at)
}
