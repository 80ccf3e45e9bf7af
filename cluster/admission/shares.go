package admission

import (
	"maps"
	"time"

	"github.com/musterdb/muster/storage/schema"
)

// NoBase stands for the base of what is no statement, such as an upload. All of that has one share together.
const NoBase schema.BaseID = 0

// claimFor is how long a claim lasts that is not used. It is shorter than maxRetryWait, so that a statement can outwait one.
const claimFor = 5 * time.Second

// shares divides the pool of memory among bases. One base may have all of it as long as no other is short. A base that is refused
// while it has less than an equal part gets a claim: what it needs is kept from the others as they give memory back.
type shares struct {
	held   map[schema.BaseID]int64 // bytes, more than none
	claims map[schema.BaseID]claim
}

type claim struct {
	bytes int64
	until time.Time
}

func newShares() shares { return shares{map[schema.BaseID]int64{}, map[schema.BaseID]claim{}} }

// add notes that a base has taken bytes, or given some back.
func (s *shares) add(base schema.BaseID, bytes int64) {
	if s.held[base] += bytes; s.held[base] == 0 {
		delete(s.held, base)
	}
	if c, ok := s.claims[base]; ok && bytes > 0 && s.held[base] <= c.bytes {
		s.claims[base] = claim{c.bytes, time.Now().Add(claimFor)}
	}
}

// keptFrom returns the bytes that a base must leave to the claims of others.
func (s *shares) keptFrom(base schema.BaseID) (bytes int64) {
	maps.DeleteFunc(s.claims, func(_ schema.BaseID, c claim) bool { return time.Now().After(c.until) })
	for other, c := range s.claims {
		if other != base {
			bytes += max(0, c.bytes-s.held[other])
		}
	}
	return bytes
}

// refuse notes that a base did not get more bytes of a pool.
func (s *shares) refuse(base schema.BaseID, more, pool int64) {
	delete(s.claims, base)
	others := len(s.held)
	if s.held[base] > 0 {
		others--
	}
	for other := range s.claims {
		if s.held[other] == 0 {
			others++
		}
	}
	if needed, part := s.held[base]+more, pool/int64(others+1); others > 0 && needed <= part {
		s.claims[base] = claim{min(2*needed, part), time.Now().Add(claimFor)} // twice, since its statement is likely to grow on
	}
}

// largest returns the bytes of the base that has most.
func (s *shares) largest() (bytes int64) {
	for _, held := range s.held {
		bytes = max(bytes, held)
	}
	return bytes
}
