package guard

import (
	"encoding/binary"
	"slices"
)

// A mail is remembered as its instant and 14 bits of its key, by which a merge that is repeated knows it again.
const tagBits = 14

func mailOf(at int64, key Key) uint64 {
	return uint64(max(at, 1))<<tagBits&valueMask | uint64(binary.LittleEndian.Uint16(key[:]))>>(16-tagBits)
}

func instantOf(mail uint64) int64 { return int64(mail >> tagBits) }

// mails are those that the contacts of a shard have had of one trigger or on one channel.
type mails struct {
	byRow  rowTable
	keep   int64 // ms; an older one goes when a row near its own gets a new one
	newest int64
}

// add gives a row some mails.
func (m *mails) add(row uint32, now int64, more ...uint64) {
	all := append(m.byRow.values(row), more...)
	slices.Sort(all)
	m.byRow.set(row, all[max(len(all)-maxCap, 0):], uint64(max(now-m.keep, 0))<<tagBits)
	m.newest = max(m.newest, now)
}

func (m *mails) remove(row uint32, mail uint64) {
	all := m.byRow.values(row)
	if i := slices.Index(all, mail); i >= 0 {
		m.byRow.set(row, slices.Delete(all, i, i+1), 0)
	}
}

// oldestOfLast returns the instant of the earliest of a row's last n mails, if it has had so many.
func (m *mails) oldestOfLast(row uint32, n int) (at int64, ok bool) {
	page, from, to := m.byRow.span(row)
	if to-from < n {
		return 0, false
	}
	return instantOf(page[to-n] & valueMask), true
}

// idle says that none of the mails counts any more.
func (m *mails) idle(now int64) bool { return m.newest <= now-m.keep }

func (m *mails) clone() mails { return mails{slices.Clone(m.byRow), m.keep, m.newest} }
