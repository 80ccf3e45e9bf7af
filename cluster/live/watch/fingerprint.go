package watch

import "github.com/musterdb/muster/cluster/live/feed"

// witness tells the transitions before a place from others that had the same numbers, before a backup was restored. That of several
// feeds is the sum of theirs.
type witness struct {
	hash     uint32
	branch   uint32 // see feed.Reader.Branch
	hashless int    // feeds that are read where they are thinned
}

func witnessOf(f groupFeed) witness {
	w := witness{hash: uint32(f.Hash()), branch: f.Branch()}
	if f.Hash() == feed.NoHash && f.Number() > 0 {
		w.hashless = 1
	}
	return w
}

// replace takes one summand out, and puts another in.
func (w *witness) replace(out, in witness) {
	w.hash += in.hash - out.hash
	w.branch += in.branch - out.branch
	w.hashless += in.hashless - out.hashless
}

// history returns Position.history.
func (w witness) history() uint32 {
	if w.hashless > 0 {
		return noHistory
	}
	return w.hash
}

// confirms compares what both know.
func (w witness) confirms(p *Position) bool {
	return w.branch == p.branch && (w.history() == p.history || w.hashless > 0 || p.history == noHistory)
}

// takeWitness follows the reader of a source.
func (s *Subscription) takeWitness(src *feedSource) {
	now := witnessOf(src.reader)
	s.witness.replace(src.witness, now)
	src.witness = now
}
