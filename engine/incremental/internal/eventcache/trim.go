package eventcache

import "math"

// Events leave a record as soon as no window reaches them. Each row, page and chunk knows when that is next, so that the work follows
// the events that leave and not those that stay.

// trimBytes is about how much of the records one step of warming goes through to trim them, in less than a ms.
const trimBytes = 256 << 10

// second is an instant in whole seconds, rounded down: a row has 4 bytes for it.
type second uint32

func secondOf(ms int64) second { return second(min(max(0, ms/1000), math.MaxUint32)) }

func (s second) ms() int64 { return int64(s) * 1000 }

// expireAt notes that an event of record i is out of reach from a clock on.
func (c *chunk) expireAt(i int, clock int64) {
	if clock != never {
		c.rowExpiry[i] = min(c.rowExpiry[i], secondOf(clock))
		c.pageExpiry[i/pageRows] = min(c.pageExpiry[i/pageRows], clock)
		c.expiry = min(c.expiry, clock)
	}
}

// expireAll has all records looked at again.
func (c *chunk) expireAll() {
	clear(c.rowExpiry)
	clear(c.pageExpiry)
	c.expiry = 0
}

// trimSlice trims the pages of a chunk that are due, until it has gone through trimBytes.
func (x *Index) trimSlice(c *chunk) {
	left, expiry := trimBytes, int64(never)
	for at := range c.pages {
		if c.pageExpiry[at] <= x.clock {
			if left <= 0 {
				return
			}
			left -= x.trimPage(c, at)
		}
		expiry = min(expiry, c.pageExpiry[at])
	}
	c.expiry = expiry
}

// trimPage trims the records of a page that are due, and returns how many bytes it has gone through.
func (x *Index) trimPage(c *chunk, at int) (read int) {
	c.pageExpiry[at] = never
	for i := at * pageRows; i < (at+1)*pageRows; i++ {
		switch expiry := c.rowExpiry[i]; {
		case expiry.ms() <= x.clock:
			read += x.trim(c, i)
		case expiry != math.MaxUint32:
			c.pageExpiry[at] = min(c.pageExpiry[at], expiry.ms())
		}
	}
	return pageHead + read
}

// trim drops the events of record i that are out of reach, notes when the next one is, and returns the size that the record had. One
// of an older layout stays as it is until it is loaded.
func (x *Index) trim(c *chunk, i int) (size int) {
	c.rowExpiry[i] = math.MaxUint32
	p := c.pages[i/pageRows]
	record := p.record(i % pageRows)
	if c.versions[i] != x.version {
		return 0
	}
	kept, expiry := 0, int64(never)
	for at := 0; at < len(record); {
		slot, time, n := skim(x.layout, record[at:])
		if ends := x.layout[slot].expiry(time); ends > x.clock {
			if kept != at {
				copy(record[kept:], record[at:at+n])
			}
			kept, expiry = kept+n, min(expiry, ends)
		}
		at += n
	}
	if c.expireAt(i, expiry); kept < len(record) {
		x.put(c, i/pageRows, p.shortened(x.alloc, i%pageRows, len(record)-kept))
	}
	return len(record)
}
