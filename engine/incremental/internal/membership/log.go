// Package membership owns what a shard knows of each contact's history in one live segment: whether it is a member, and when it
// entered and left. Only segments whose history other live segments ask for have a Log. It is a part of the group's state, and
// unlike a feed it loses nothing that a question can still reach. The package does not decide what is recorded (engine/incremental).
package membership

import (
	"math"
	"slices"

	"github.com/musterdb/muster/engine/incremental/internal/rowset"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

// Log is the history of one segment in one shard.
type Log struct {
	// Since is the instant from which on it has each contact's last entry and last exit, and WholeSince that from which on it has
	// all of them, ms.
	Since, WholeSince int64
	// Deleted are the rows that lost their contact since older history was asked for; nil if none is awaited.
	Deleted rowset.Set

	pages []page
}

const (
	pageRows  = 256
	pageWords = pageRows / 64
)

// page has 256 rows. Its marks are replaced and never changed, so a copy of a Log shares them.
type page struct {
	members [pageWords]uint64
	marks   []mark // by row, and within a row as they were recorded
}

// mark is one transition: the row within its page, the stamp, and 1 for an entry.
type mark uint64

const rowShift = 56

func markOf(row uint32, stamp int64, entered bool) mark {
	m := mark(row%pageRows)<<rowShift | mark(max(stamp, 0))<<1
	if entered {
		m |= 1
	}
	return m
}

func (m mark) row() uint32   { return uint32(m >> rowShift) }
func (m mark) stamp() int64  { return int64(m & (1<<rowShift - 1) >> 1) }
func (m mark) entered() bool { return m&1 != 0 }

// New returns the log of a segment without members, whose history is known from an instant on.
func New(since int64) *Log { return &Log{Since: since, WholeSince: since} }

func (l *Log) page(row uint32) *page {
	if more := int(row/pageRows) + 1 - len(l.pages); more > 0 {
		l.pages = append(l.pages, make([]page, more)...)
	}
	return &l.pages[row/pageRows]
}

// span returns where the marks of a row lie.
func (p *page) span(row uint32) (from, to int) {
	row %= pageRows
	from, _ = slices.BinarySearchFunc(p.marks, row, func(m mark, row uint32) int { return int(m.row()) - int(row) })
	for to = from; to < len(p.marks) && p.marks[to].row() == row; {
		to++
	}
	return from, to
}

// edit replaces the marks of a row by what a function makes of a copy of them.
func (l *Log) edit(row uint32, f func([]mark) []mark) {
	p := l.page(row)
	from, to := p.span(row)
	p.marks = slices.Concat(p.marks[:from], f(slices.Clone(p.marks[from:to])), p.marks[to:])
}

// SetMembers notes who is a member in a chunk.
func (l *Log) SetMembers(chunk int, words []uint64) {
	for i, word := range words {
		l.page(uint32(chunk*schema.ChunkRows + i*64)).members[i%pageWords] = word
	}
}

// SetMember notes whether one contact is a member.
func (l *Log) SetMember(row uint32, member bool) {
	word, bit := &l.page(row).members[row%pageRows/64], uint64(1)<<(row%64)
	if *word &^= bit; member {
		*word |= bit
	}
}

// Add records a transition. Of the contact's transitions before wholeFrom only the last entry and the last exit stay, which answer
// every window that ends now.
func (l *Log) Add(row uint32, stamp int64, entered bool, wholeFrom int64) {
	l.SetMember(row, entered)
	l.edit(row, func(marks []mark) []mark { return l.thin(append(marks, markOf(row, stamp, entered)), wholeFrom) })
}

func (l *Log) thin(marks []mark, wholeFrom int64) []mark {
	var later [2]bool
	kept := len(marks)
	for _, m := range slices.Backward(marks) {
		if later[m&1] && m.stamp() < wholeFrom {
			l.WholeSince = max(l.WholeSince, m.stamp()+1)
			continue
		}
		later[m&1], kept = true, kept-1
		marks[kept] = m
	}
	return marks[kept:]
}

// Transition is one of a contact's, as a feed has it.
type Transition struct {
	Stamp   int64 // ms
	Entered bool
}

// Learn adds the transitions of a contact that a feed has, the oldest first. The log may have some of them, and earlier and later ones.
func (l *Log) Learn(row uint32, known []Transition) {
	if l.Deleted.Has(row) || len(known) == 0 {
		return
	}
	l.edit(row, func(own []mark) (all []mark) {
		for _, t := range known {
			all = append(all, markOf(row, t.Stamp, t.Entered))
		}
		learnt := slices.Sorted(slices.Values(all))
		for _, m := range own {
			if _, twice := slices.BinarySearch(learnt, m); !twice {
				all = append(all, m)
			}
		}
		slices.SortStableFunc(all, func(a, b mark) int { return int(a.stamp() - b.stamp()) })
		return all
	})
}

// Delete forgets a contact.
func (l *Log) Delete(row uint32) {
	if l.Deleted != nil {
		l.Deleted.Add(row)
	}
	l.SetMember(row, false)
	if from, to := l.page(row).span(row); from < to {
		l.edit(row, func([]mark) []mark { return nil })
	}
}

// Holds answers a question about a contact for a window, as plan.History describes it. Of nil every answer is false.
func (l *Log) Holds(row uint32, fn plan.HistoryFn, from, to int64) bool {
	if l == nil || int(row/pageRows) >= len(l.pages) {
		return false
	}
	p := &l.pages[row/pageRows]
	first, end := p.span(row)
	member := p.members[row%pageRows/64]>>(row%64)&1 != 0
	for _, m := range slices.Backward(p.marks[first:end]) {
		switch {
		case m.stamp() > to:
			member = !m.entered()
		case m.stamp() < from:
		case fn == plan.Stayed:
			return false
		case m.entered() == (fn == plan.Entered):
			return true
		}
	}
	return fn == plan.Stayed && member
}

func (l *Log) pagesOf(chunk int) []page {
	const perChunk = schema.ChunkRows / pageRows
	if l == nil {
		return nil
	}
	return l.pages[min(chunk*perChunk, len(l.pages)):min((chunk+1)*perChunk, len(l.pages))]
}

// Rows sets the words of a chunk to the rows of which Holds is true.
func (l *Log) Rows(chunk int, fn plan.HistoryFn, from, to int64, words []uint64) {
	clear(words)
	for i, p := range l.pagesOf(chunk) {
		if fn == plan.Stayed && i*pageWords < len(words) {
			copy(words[i*pageWords:], p.members[:])
		}
		last := uint32(math.MaxUint32)
		for _, m := range p.marks {
			if row := uint32(i*pageRows) + m.row(); row != last && m.stamp() >= min(from, to) {
				last = row
				if words[row/64] &^= 1 << (row % 64); l.Holds(uint32(chunk*schema.ChunkRows)+row, fn, from, to) {
					words[row/64] |= 1 << (row % 64)
				}
			}
		}
	}
}

// Each calls f with the row within a chunk and the stamp of each of its transitions.
func (l *Log) Each(chunk int, f func(row int, stamp int64)) {
	for i, p := range l.pagesOf(chunk) {
		for _, m := range p.marks {
			f(i*pageRows+int(m.row()), m.stamp())
		}
	}
}
