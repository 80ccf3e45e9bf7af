package httpd

import (
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"sync"
	"time"

	"github.com/musterdb/muster/query/diag"
)

const (
	defaultStall = time.Minute // how long a client may send next to nothing of a body
	progress     = 16 << 10    // bytes of a body after which that time begins anew
	yieldAfter   = time.Second // how long the room for what has not come stays empty
)

// upload is the body of a request. Only the time counts in which the server waits for its client: one that the
// server itself holds up may take as long as it needs.
type upload struct {
	io.ReadCloser
	until func(time.Time) error // sets the deadline of the connection's reads
	stall time.Duration

	buffers  *inFlight // counts the bodies that are whole in memory; nil if nobody does
	buffered int64     // bytes of it that this one has
	noRoom   bool      // it was refused more, and the request with it

	mu      sync.Mutex
	left    time.Duration // how long the client may still let the server wait
	since   int           // bytes since left was whole
	last    time.Time     // when reading ends whatever comes, if somebody said so
	over    bool          // nothing more will come
	room    *inFlight     // nil if nobody counts the body
	arrived int64         // bytes of the body so far
	all     int64         // bytes of room that the body may need
	held    int64         // of these, reserved now
	waiting bool
	yield   *time.Timer // nil unless it has room to give way with
}

// patient gives up bodies that stall.
func patient(cfg Config, next http.Handler) http.Handler {
	buffers := &inFlight{most: cfg.BulkBytes}
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.ContentLength != 0 {
			u := newUpload(w, r, cfg.Stall)
			r.Body, u.buffers = u, buffers
			defer u.close()
		}
		next.ServeHTTP(w, r)
	})
}

func newUpload(w http.ResponseWriter, r *http.Request, stall time.Duration) *upload {
	return &upload{ReadCloser: r.Body, until: http.NewResponseController(w).SetReadDeadline, stall: stall, left: stall}
}

// uploadOf returns the body of a request that went through patient, or makes it one that did.
func uploadOf(w http.ResponseWriter, r *http.Request) *upload {
	u, ok := r.Body.(*upload)
	if !ok {
		u = newUpload(w, r, defaultStall)
		r.Body = u
	}
	return u
}

// endBy ends the wait for the client at an instant, whatever comes until then.
func (u *upload) endBy(at time.Time) error {
	u.mu.Lock()
	defer u.mu.Unlock()
	u.last = at
	return u.until(at)
}

// Read waits for the client, but not for ever.
func (u *upload) Read(p []byte) (int, error) {
	begin := time.Now()
	u.begin(begin)
	n, err := u.ReadCloser.Read(p)
	return n, u.end(n, time.Since(begin), err)
}

func (u *upload) begin(now time.Time) {
	u.mu.Lock()
	defer u.mu.Unlock()
	deadline := now.Add(u.left)
	if !u.last.IsZero() && u.last.Before(deadline) {
		deadline = u.last
	}
	_ = u.until(deadline) // without deadlines there are no connections that stall
	if u.yield != nil {
		u.waiting = true
		u.yield.Reset(yieldAfter)
	}
}

func (u *upload) end(n int, took time.Duration, err error) error {
	u.mu.Lock()
	defer u.mu.Unlock()
	u.waiting = false
	u.arrived += int64(n)
	u.left, u.since = u.left-took, u.since+n
	if u.since >= progress {
		u.left, u.since = u.stall, 0
	}
	u.over = u.over || err != nil
	switch {
	case errors.Is(err, os.ErrDeadlineExceeded) && u.last.IsZero():
		return stalledError{u.stall}
	case u.last.IsZero():
		_ = u.until(time.Time{}) // in HTTP/2 a deadline ends the body even while nobody reads
	}
	if u.yield != nil {
		u.yield.Stop()
		if n > 0 && u.held < u.all {
			if !u.room.take(u.all-u.held, u.held) {
				return u.room.full()
			}
			u.held = u.all
		}
	}
	return err
}

// close ends the wait for what nobody read: the answer is sent when the rest of a short body has come.
func (u *upload) close() {
	u.unreserve(u.buffered)
	u.mu.Lock()
	defer u.mu.Unlock()
	if !u.over {
		_ = u.until(time.Now().Add(leaveWithin))
	}
}

// enter reserves room for the body, and says whether there is any.
func (u *upload) enter(f *inFlight, bytes int64) bool {
	if !f.take(bytes, 0) {
		return false
	}
	u.mu.Lock()
	defer u.mu.Unlock()
	u.room, u.all, u.held = f, bytes, bytes
	if bytes > leastWeight {
		u.yield = time.AfterFunc(time.Hour, u.giveWay)
	}
	return true
}

// giveWay lets others have the room of what does not come.
func (u *upload) giveWay() {
	u.mu.Lock()
	defer u.mu.Unlock()
	if keep := max(leastWeight, u.arrived); u.waiting && u.held > keep {
		u.room.now.Add(keep - u.held)
		u.held = keep
	}
}

// leave gives all of the room back.
func (u *upload) leave() {
	u.mu.Lock()
	defer u.mu.Unlock()
	if u.yield != nil {
		u.yield.Stop()
	}
	u.room.now.Add(-u.held)
	u.room, u.held, u.yield = nil, 0, nil
}

// stalledError says that a client stopped sending.
type stalledError struct{ after time.Duration }

// Error says what was and what to do.
func (e stalledError) Error() string {
	return fmt.Sprintf("the body stalled: in %s next to nothing of it came, and the server waits no longer", e.after)
}

// As lets it be told as an error of the user.
func (e stalledError) As(to any) bool {
	d, ok := to.(**diag.Error)
	if ok {
		*d = diag.New(diag.Canceled, diag.Span{}, "%s", e.Error()).WithHint("send it again")
	}
	return ok
}
