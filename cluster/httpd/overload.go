package httpd

import (
	"cmp"
	"io"
	"net/http"
	"strings"
	"time"

	"github.com/musterdb/muster/cluster/admission"
	"github.com/musterdb/muster/cluster/listener"
	"github.com/musterdb/muster/query/diag"
)

// discardWithin is how long the body of a refused request may take to arrive.
const discardWithin = 5 * time.Second

// refusable lets an overloaded server answer a write with 429, instead of having it wait.
//
// A long body is not read before its refusal. Many clients read no answer until they have sent all of it, and would see a broken
// connection, which leaves open what was stored. So the rest of it is discarded.
func refusable(next http.HandlerFunc) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		// Whatever keeps the line of waiting writes from growing must tell the queue.
		noteShed := func() { callerOf(r).session.NoteShed(cmp.Or(r.PathValue("base"), r.URL.Query().Get("base"))) }
		if listener.Crowding(r.Context()) > nearlyFull {
			noteShed()
		}
		next(w, r.WithContext(admission.Refusable(r.Context())))
		reason := outcomeOf(w).failure.Reason
		if reason == diag.Busy {
			noteShed()
		}
		sendsUnasked := r.ContentLength != 0 && !strings.EqualFold(r.Header.Get("Expect"), "100-continue")
		if isShed(reason) && sendsUnasked {
			uploadOf(w, r).discard()
		}
	}
}

func isShed(reason diag.Reason) bool { return reason == diag.Overloaded || reason == diag.Busy }

// Values of listener.Crowding.
const (
	crowded    = 7.0 / 8
	nearlyFull = 15.0 / 16
)

// closeIfCrowded has a refusal close its connection while these are getting scarce. A client in a flood opens new ones faster than it
// reads its refusals, and one that is closed at the limit does not tell it that nothing was stored.
func closeIfCrowded(w http.ResponseWriter) {
	if r := requestOf(w); r != nil && listener.Crowding(r.Context()) > crowded {
		w.Header().Set("Connection", "close")
	}
}

// discard reads the rest of a body, within bounds. If that fails, the connection is closed after the answer.
func (u *upload) discard() {
	u.mu.Lock()
	isOver := u.over
	u.mu.Unlock()
	if !isOver && u.endBy(time.Now().Add(discardWithin)) == nil {
		_, _ = io.CopyN(io.Discard, u, maxRowsBody+1)
	}
}
