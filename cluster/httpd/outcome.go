package httpd

import (
	"cmp"
	"net/http"
	"strconv"

	"github.com/musterdb/muster/cluster/internal/telemetry"
	"github.com/musterdb/muster/cluster/internal/usererror"
)

// otherRoute stands for all requests that reach no route. Their paths and methods are of the client's making.
const otherRoute = "other"

// outcome is what the handlers note of a request for the metrics.
type outcome struct {
	route   string
	failure telemetry.Failure // zero if there was none; an answer that has begun can fail behind its status 200
}

// outcomeOf returns that of the request that an answer belongs to.
func outcomeOf(w http.ResponseWriter) *outcome {
	if n := negotiatorOf(w); n != nil {
		return &n.outcome
	}
	return new(outcome)
}

// failureOf is for an error whose Problem is not needed.
func failureOf(err error) telemetry.Failure {
	known := usererror.Of(err, "request")
	return telemetry.Failure{Code: known.Code, Reason: known.Reason}
}

func (p Problem) failure() telemetry.Failure {
	return telemetry.Failure{Code: p.Code, Reason: p.Reason}
}

// observed counts each request at its end, also one that is cut off by a panic. It logs the failures of the server, and the refusals
// of a rate, that no handler has logged.
func (s *server) observed(next http.Handler) http.Handler {
	traffic := s.svc.Traffic()
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		defer func() {
			n := negotiatorOf(w)
			route, status, failure := cmp.Or(n.outcome.route, otherRoute), cmp.Or(n.status, http.StatusOK), n.outcome.failure
			traffic.Requests.Add(telemetry.Request{Protocol: "http", Route: route, Status: strconv.Itoa(status)}, 1)
			if failure.Code == "" {
				return
			}
			traffic.Failures.Add(failure, 1)
			if !callerOf(r).failureLogged && (failure.OfServer() || status == http.StatusTooManyRequests) {
				s.requestLog.failures.Log(r.Context(), "request failed", failure, append(from(r), "route", route)...)
			}
		}()
		next.ServeHTTP(w, r)
	})
}
