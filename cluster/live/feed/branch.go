package feed

import (
	"slices"

	"github.com/musterdb/muster/storage/section"
)

// branch is a number at which the feed continued from a restored backup. The original may have given the numbers from there on to other
// transitions. The running hash tells the two histories apart too, but it is not known among thinned records.
type branch struct {
	number uint64
	mark   uint32 // never 0
}

// maxBranches is how many restores a feed remembers. Positions from before the oldest no longer fit.
const maxBranches = 256

// Branch records that the feed was restored from a backup at an instant. It must be called before the first reader opens.
func (f *Feed) Branch(stamp int64) {
	f.mu.Lock()
	defer f.mu.Unlock()
	kept := f.branches[max(0, len(f.branches)+1-maxBranches):]
	f.branches = append(slices.Clip(kept), branch{f.end.number, max(1, uint32(stamp))}) // readers and checkpoints hold the old ones
}

// RestoredBy returns an instant that is not before the feed's last restore, ms, or 0 if it was never restored. A mark has only 32 bits
// of the instant, so it is exact if that was less than 49 days before now.
func (f *Feed) RestoredBy(now int64) int64 {
	f.mu.Lock()
	defer f.mu.Unlock()
	if len(f.branches) == 0 {
		return 0
	}
	return now - int64(uint32(now)-f.branches[len(f.branches)-1].mark)
}

// Branch returns a mark of the last restore before the record that Hash is of, 0 if there was none.
func (r *Reader) Branch() uint32 {
	for _, b := range slices.Backward(r.branches) {
		if b.number < r.at.number {
			return b.mark
		}
	}
	return 0
}

func encodeBranches(e *section.Encoder, all []branch) {
	e.Uint(uint64(len(all)))
	for _, b := range all {
		e.Uint(b.number)
		e.Uint(uint64(b.mark))
	}
}

func decodeBranches(d *section.Decoder) (all []branch) {
	for range d.Count(maxBranches) {
		all = append(all, branch{d.Uint(), d.Uint32()})
	}
	return all
}
