package admission

import (
	"sync"

	"github.com/musterdb/muster/query/diag"
)

const (
	// freeUpload is what the decoded rows of a request may take without asking, so that usual batches are never refused.
	freeUpload = 4 << 20
	// uploadCopies is how often rows are in memory on their way to the log: read, mapped, split by group and encoded.
	uploadCopies = 4
)

// Upload is what the rows of one request have of the node's pool. They are not refused as statements are: a 429 promises that nothing
// was written.
type Upload struct {
	mu          sync.Mutex
	reservation *Reservation // nil grants everything
	bytes       int64
}

// NewUpload returns an empty Upload, which Close must end.
func (m *Memory) NewUpload() *Upload { return &Upload{reservation: m.NewReservation(NoBase)} }

func pooled(bytes int64) int64 { return uploadCopies * max(0, bytes-freeUpload) }

// Reserve takes room for so many more bytes of decoded rows.
func (u *Upload) Reserve(bytes int64) error {
	u.mu.Lock()
	defer u.mu.Unlock()
	needed := pooled(u.bytes + bytes)
	if more := needed - pooled(u.bytes); more > 0 && u.reservation != nil && u.reservation.Reserve(more) != nil {
		if u.reservation.Outgrown() {
			return diag.New(diag.Limit, diag.Span{}, "the rows need at least %d MiB of memory when they are unpacked, which is more than the server has for them", needed>>20).
				WithHint("write smaller row groups or record batches, or give the server more memory (serve --memory)")
		}
		return diag.New(diag.Unavailable, diag.Span{}, "the rows need at least %d MiB of memory when they are unpacked, and the server does not have that free", needed>>20).
			WithHint("send them again after a second, or in smaller batches").Because(diag.Busy)
	}
	u.bytes += bytes
	return nil
}

// Release gives the room for some bytes back.
func (u *Upload) Release(bytes int64) {
	u.mu.Lock()
	defer u.mu.Unlock()
	if less := pooled(u.bytes) - pooled(u.bytes-bytes); less > 0 && u.reservation != nil {
		u.reservation.Release(less)
	}
	u.bytes -= bytes
}

// Close gives all room back. Nothing may reserve meanwhile.
func (u *Upload) Close() { u.Release(u.bytes) }
