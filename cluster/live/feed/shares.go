package feed

import (
	"math"
	"slices"

	"github.com/musterdb/muster/storage/schema"
)

// Half of Config.Keep is for the newest files, which are whole. The segments share the other half: those that take less than an equal
// share keep all, and the rest is divided equally among the others. What triggers have yet to send counts apart, up to Keep for a
// segment and unsentKeeps times Keep for all, which is shared in the same way.
const unsentKeeps = 4

// Unsent has, for each segment with a trigger, the number of the first transition that one of them has yet to send.
type Unsent map[schema.SegmentID]uint64

// claim is what the thinned files have of one segment.
type claim struct {
	bytes, unsent int64
	oldest        int // the first file that has some
}

func (d *draft) claims() map[schema.SegmentID]*claim {
	all := map[schema.SegmentID]*claim{}
	for i, t := range d.files {
		for s, p := range t.parts {
			if p.bytes == 0 {
				continue
			}
			if all[s] == nil {
				all[s] = &claim{oldest: i}
			}
			all[s].bytes += p.bytes
			if from, held := d.unsent[s]; d.live[s] && (!d.unsentKnown || held && p.end > from) {
				all[s].unsent += p.bytes
			}
		}
	}
	return all
}

// fairLevel returns the most that each may keep of some sizes, so that all together keep no more than a budget.
func fairLevel(sizes []int64, budget int64) int64 {
	slices.Sort(sizes)
	for i, size := range sizes {
		if share := budget / int64(len(sizes)-i); size > share {
			return share
		}
		budget -= size
	}
	return math.MaxInt64
}

// excess returns what the segments have beyond their shares, by the file from which each loses first, and how much they have of what
// is shared. The shares leave an eighth free, so that a file is rewritten for more than a few bytes.
func (d *draft) excess() (byFile []map[schema.SegmentID]int64, shared int64) {
	keep := d.feed.cfg.Keep
	claims := d.claims()
	var unsent, rests []int64
	for _, c := range claims {
		unsent = append(unsent, min(c.unsent, keep))
	}
	held := min(keep, fairLevel(unsent, unsentKeeps*keep))
	for s, c := range claims {
		c.bytes -= min(c.unsent, held)
		shared += c.bytes
		if d.live[s] {
			rests = append(rests, c.bytes)
		}
	}
	level := fairLevel(rests, keep/2-keep/16)
	byFile = make([]map[schema.SegmentID]int64, len(d.files))
	for s, c := range claims {
		if d.live[s] {
			c.bytes -= min(c.bytes, level)
		}
		if c.bytes == 0 {
			continue
		}
		if byFile[c.oldest] == nil {
			byFile[c.oldest] = map[schema.SegmentID]int64{}
		}
		byFile[c.oldest][s] = min(c.bytes, d.files[c.oldest].parts[s].bytes)
	}
	return byFile, shared
}

// needlessDeletions returns, by file, about how many bytes are deletions of contacts of whom nothing older is left.
func (d *draft) needlessDeletions() []int64 {
	needless := make([]int64, len(d.files))
	if !slices.ContainsFunc(d.files, func(t *thinFile) bool { return t.deletionBytes > 0 }) {
		return needless
	}
	var alive rowBits
	for i, t := range d.files {
		var all, inVain int64
		for row, state := range t.eachRow() {
			if state&beginsDeleted != 0 {
				all++
				if !alive.has(row) {
					inVain++
				}
			}
			alive.put(row, state&endsAlive != 0)
		}
		needless[i] = t.deletionBytes * inVain / max(1, all)
	}
	return needless
}

// mostToGain returns the file whose rewriting frees most, and what it drops. The file is -1 if the files are within their bound.
func (d *draft) mostToGain() (file int, drop map[schema.SegmentID]int64) {
	excess, shared := d.excess()
	if shared <= d.feed.cfg.Keep/2 && !d.changed {
		return -1, nil
	}
	gains := d.needlessDeletions()
	for i := range gains {
		shared += gains[i]
		for _, bytes := range excess[i] {
			gains[i] += bytes
		}
	}
	if shared <= d.feed.cfg.Keep/2 {
		return -1, nil
	}
	file = slices.Index(gains, slices.Max(gains))
	return file, excess[file]
}

// aliveAfter returns a test for the rows whose last record in some files is no deletion. It reads their tables at its first call.
func aliveAfter(files []*thinFile) func(row uint32) bool {
	var alive rowBits
	return func(row uint32) bool {
		for ; len(files) > 0; files = files[1:] {
			for row, state := range files[0].eachRow() {
				alive.put(row, state&endsAlive != 0)
			}
		}
		return alive.has(row)
	}
}

// rowBits has a bit for each row, and grows as they are set.
type rowBits []uint64

func (b rowBits) has(row uint32) bool { return int(row>>6) < len(b) && b[row>>6]>>(row&63)&1 != 0 }

func (b *rowBits) put(row uint32, set bool) {
	if set {
		*b = append(*b, make([]uint64, max(0, int(row>>6)+1-len(*b)))...)
		(*b)[row>>6] |= 1 << (row & 63)
	} else if b.has(row) {
		(*b)[row>>6] &^= 1 << (row & 63)
	}
}
