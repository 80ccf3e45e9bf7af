// Code generated from cluster/client/internal/transport by go test -rewrite. DO NOT EDIT.

package transport

import (
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"time"
)

// OutcomeUnknown is the reason of an error after which a write may have taken effect.
const OutcomeUnknown = "OUTCOME_UNKNOWN"

var temporaryStatuses = []int{http.StatusTooManyRequests, http.StatusBadGateway, http.StatusServiceUnavailable, http.StatusGatewayTimeout}

// Failure is an attempt that has failed in a way that may pass. Callers get only its Err.
type Failure struct {
	Err error

	harmless   bool // the attempt is known to have changed nothing
	silent     bool // its node answers nothing
	slow       bool // it has timed out on a healthy node, and would do so again
	throttled  bool // its node works, and asks for a slower pace
	retryAfter time.Duration
}

// Error is that of Err.
func (f *Failure) Error() string { return f.Err.Error() }

// ConnectionError says that a node could not be reached, or that the connection broke.
type ConnectionError struct {
	URL       string
	Connected bool
	Err       error
}

// Error names the node and the cause.
func (e *ConnectionError) Error() string {
	if e.Connected {
		return fmt.Sprintf("the connection to %s broke: %v", e.URL, e.Err)
	}
	return fmt.Sprintf("cannot connect to %s: %v", e.URL, e.Err)
}

// Unwrap returns the cause.
func (e *ConnectionError) Unwrap() error { return e.Err }

// SlowError says that a statement has timed out on a healthy node.
type SlowError struct {
	URL   string
	After time.Duration
	Err   error // with which the attempt has ended
}

// Error names the node and the time.
func (e *SlowError) Error() string {
	return fmt.Sprintf("the statement has timed out after %v, although %s is healthy", e.After, e.URL)
}

// broken returns the failure of an attempt whose connection has ended, or was never made.
func (a *Attempt) broken(err error) *Failure {
	if wrapped, ok := errors.AsType[*url.Error](err); ok {
		err = wrapped.Err
	}
	unsent := a.unsent.Load()
	return &Failure{Err: &ConnectionError{URL: a.node.url, Connected: !unsent, Err: err}, harmless: unsent}
}

// IsTemporary says whether the status of the answer is one that may pass.
func (a *Attempt) IsTemporary() bool {
	status := a.Response.StatusCode
	return slices.Contains(temporaryStatuses, status) || status == http.StatusRequestTimeout && a.request.Key != ""
}

// Refusal returns the error of an answer, as a [Failure] if its status may pass. code and reason are those in its body. Without a code
// a proxy has answered, which cannot know what the server did.
func (a *Attempt) Refusal(said error, code, reason string) error {
	if !a.IsTemporary() {
		return said
	}
	seconds, err := strconv.ParseUint(a.Response.Header.Get("Retry-After"), 10, 32)
	return &Failure{
		Err: said, harmless: err == nil && code != "" && reason != OutcomeUnknown,
		throttled: a.Response.StatusCode == http.StatusTooManyRequests, retryAfter: time.Duration(seconds) * time.Second,
	}
}
