package httpd

import (
	"hash/maphash"
	"net/http"
	"sync/atomic"

	"github.com/musterdb/muster/query/diag"
)

// inFlight bounds the bodies of rows that are taken at the same time, in bytes as they are sent: what is
// decoded from them is in memory until it is in the log.
type inFlight struct {
	most int64
	now  atomic.Int64
}

// defaultBulkBytes is how much of bodies is taken at once.
const defaultBulkBytes = 256 << 20

// bulkRoom is the room for bodies of rows. Batches keep theirs while they wait for their turn, so a flood of one base can fill it. A base
// that has none of it then takes a small reserve. Bases share these by a hash, so their number is fixed.
type bulkRoom struct {
	common inFlight
	seed   maphash.Seed
	bases  [bulkReserves]struct {
		inCommon atomic.Int32 // bodies
		reserve  inFlight
	}
}

const bulkReserves = 64

func newBulkRoom(bytes int64) *bulkRoom {
	b := &bulkRoom{common: inFlight{most: bytes}, seed: maphash.MakeSeed()}
	for i := range b.bases {
		b.bases[i].reserve.most = bytes / bulkReserves
	}
	return b
}

func (b *bulkRoom) slotOf(base string) uint64 { return maphash.String(b.seed, base) % bulkReserves }

// bounded answers 503 instead of taking a body for which there is no room.
func (b *bulkRoom) bounded(next http.HandlerFunc) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		body, base := uploadOf(w, r), &b.bases[b.slotOf(r.PathValue("base"))]
		switch {
		case body.enter(&b.common, weight(r)):
			base.inCommon.Add(1)
			defer base.inCommon.Add(-1)
		case base.inCommon.Load() > 0 || !body.enter(&base.reserve, weight(r)):
			fail(w, b.common.full())
			return
		}
		defer body.leave()
		next(w, r)
	}
}

// take reserves so many bytes more for a body that has some, and says whether there is room. One body is always taken.
func (f *inFlight) take(bytes, has int64) bool {
	if now := f.now.Add(bytes); now > f.most && now > has+bytes {
		f.now.Add(-bytes)
		return false
	}
	return true
}

// full is the error of a body for which there is no room.
func (f *inFlight) full() error {
	return diag.New(diag.Unavailable, diag.Span{}, "the server takes %d MiB of rows at once, and is busy with as many", f.most>>20).
		WithHint("send the same batch again after a second").Because(diag.Busy)
}

// leastWeight is what a body takes at least.
const leastWeight = 64 << 10

// weight is what a body may take. One of unknown length is taken for a middling one.
func weight(r *http.Request) int64 {
	const unknown = 8 << 20
	if r.ContentLength < 0 {
		return unknown
	}
	return max(leastWeight, min(r.ContentLength, maxRowsBody))
}
