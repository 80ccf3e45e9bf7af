package feed

import (
	"math"
	"slices"

	"github.com/musterdb/muster/storage/schema"
)

// This file decides what a compaction (thin.go) drops. Half of Config.Keep is for the newest files, which are not compacted. The
// segments share the other half by max-min fairness: those that take less than an equal share keep all, and the rest is divided equally
// among the others. What triggers have yet to send has a budget of its own, which is shared in the same way: up to Keep for a segment,
// and unsentKeeps times Keep for all.
const unsentKeeps = 4

// Unsent has, for each segment with a trigger, the number of the first transition that one of them has yet to send.
type Unsent map[schema.SegmentID]uint64

// claim is what the thinned files have of one segment.
type claim struct {
	bytes, unsent int64
	oldest        int // the first file that has some
}

func (c *compaction) claims() map[schema.SegmentID]*claim {
	all := map[schema.SegmentID]*claim{}
	for i, t := range c.files {
		keepsChanges := t.reaches(c.changesFrom)
		for s, p := range t.parts {
			if p.bytes == 0 || keepsChanges && s.OfChanges() {
				continue
			}
			if all[s] == nil {
				all[s] = &claim{oldest: i}
			}
			all[s].bytes += p.bytes
			if from, held := c.unsent[s]; c.live[s] && (!c.unsentKnown || held && p.end > from) {
				all[s].unsent += p.bytes
			}
		}
	}
	return all
}

// fairLevel returns the largest cap on each of some sizes under which their sum fits a budget. It sorts sizes.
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

// excess returns the bytes that each segment has beyond its share, listed under its oldest file, and the bytes of all segments in the
// shared half. The shares leave an eighth free, so that a file is rewritten for more than a few bytes.
func (c *compaction) excess() (byFile []map[schema.SegmentID]int64, shared int64) {
	keep := c.feed.cfg.Keep
	claims := c.claims()
	// First take out what the budget for unsent transitions covers.
	var unsent, rests []int64
	for _, used := range claims {
		unsent = append(unsent, min(used.unsent, keep))
	}
	held := min(keep, fairLevel(unsent, unsentKeeps*keep))
	for s, used := range claims {
		used.bytes -= min(used.unsent, held)
		shared += used.bytes
		if c.live[s] {
			rests = append(rests, used.bytes)
		}
	}
	// The rest competes for the shared half. A segment that is no longer live gets nothing.
	level := fairLevel(rests, keep/2-keep/16)
	byFile = make([]map[schema.SegmentID]int64, len(c.files))
	for s, used := range claims {
		if c.live[s] {
			used.bytes -= min(used.bytes, level)
		}
		if used.bytes == 0 {
			continue
		}
		if byFile[used.oldest] == nil {
			byFile[used.oldest] = map[schema.SegmentID]int64{}
		}
		byFile[used.oldest][s] = min(used.bytes, c.files[used.oldest].parts[s].bytes)
	}
	return byFile, shared
}

// needlessDeletions returns, by file, about how many bytes are deletions of contacts of whom nothing older is left.
func (c *compaction) needlessDeletions() []int64 {
	needless := make([]int64, len(c.files))
	if !slices.ContainsFunc(c.files, func(t *thinFile) bool { return t.deletionBytes > 0 }) {
		return needless
	}
	var alive rowBits
	for i, t := range c.files {
		var all, unneeded int64
		for row, state := range t.eachRow() {
			if state&beginsDeleted != 0 {
				all++
				if !alive.has(row) {
					unneeded++
				}
			}
			alive.put(row, state&endsAlive != 0)
		}
		needless[i] = t.deletionBytes * unneeded / max(1, all)
	}
	return needless
}

// pickFile returns the file whose rewriting frees the most bytes, and what it drops. The file is -1 if the files are within their bound.
func (c *compaction) pickFile() (file int, drop map[schema.SegmentID]int64) {
	excess, shared := c.excess()
	if shared <= c.feed.cfg.Keep/2 && !c.changed {
		return -1, nil
	}
	gains := c.needlessDeletions()
	for i := range gains {
		shared += gains[i]
		for _, bytes := range excess[i] {
			gains[i] += bytes
		}
	}
	if shared <= c.feed.cfg.Keep/2 {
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
