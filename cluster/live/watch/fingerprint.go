package watch

import "github.com/musterdb/muster/cluster/live/feed"

// fingerprint identifies the history of a feed up to a number. After a backup was restored, the same numbers can mean other transitions,
// and the fingerprints then differ. That of several feeds is the sum of theirs, so it can be updated one feed at a time.
type fingerprint struct {
	hash     uint32
	branch   uint32 // see feed.Reader.Branch
	hashless int    // how many feeds are being read in compacted files, where the hash is not known
}

func fingerprintOf(f groupFeed) fingerprint {
	w := fingerprint{hash: uint32(f.Hash()), branch: f.Branch()}
	if f.Hash() == feed.NoHash && f.Number() > 0 {
		w.hashless = 1
	}
	return w
}

// replace takes one summand out, and puts another in.
func (w *fingerprint) replace(out, in fingerprint) {
	w.hash += in.hash - out.hash
	w.branch += in.branch - out.branch
	w.hashless += in.hashless - out.hashless
}

// history returns Position.history.
func (w fingerprint) history() uint32 {
	if w.hashless > 0 {
		return noHistory
	}
	return w.hash
}

// confirms says whether a position can be of this history. The hashes are compared only if both sides have one.
func (w fingerprint) confirms(p *Position) bool {
	return w.branch == p.branch && (w.history() == p.history || w.hashless > 0 || p.history == noHistory)
}

// updateFingerprint brings the subscription's fingerprint up to date with the reader of one source.
func (s *Subscription) updateFingerprint(src *feedSource) {
	now := fingerprintOf(src.reader)
	s.fingerprint.replace(src.fingerprint, now)
	src.fingerprint = now
}
