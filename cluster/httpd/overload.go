package httpd

import (
	"cmp"
	"io"
	"net/http"
	"strings"
	"time"

	"github.com/musterdb/muster/cluster/admission"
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
		next(w, r.WithContext(admission.Refusable(r.Context())))
		reason := outcomeOf(w).failure.Reason
		if reason == diag.Busy {
			callerOf(r).session.NoteShed(cmp.Or(r.PathValue("base"), r.URL.Query().Get("base")))
		}
		isShed := reason == diag.Overloaded || reason == diag.Busy
		sendsUnasked := r.ContentLength != 0 && !strings.EqualFold(r.Header.Get("Expect"), "100-continue")
		if isShed && sendsUnasked {
			uploadOf(w, r).discard()
		}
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
