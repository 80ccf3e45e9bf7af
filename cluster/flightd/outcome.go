package flightd

import (
	"errors"
	"path"

	"google.golang.org/grpc/status"

	"github.com/musterdb/muster/cluster/internal/telemetry"
	"github.com/musterdb/muster/query/diag"
)

// finish returns the outcome of a call as gRPC sends it.
func (c *call) finish(err error) error {
	sent := statusOf(c.ServerStream, err)
	c.observe(err, sent)
	return sent
}

// observe counts a call that has ended with err, of which the client is told sent, and logs its failure. gRPC lets only the methods
// that are registered come so far.
func (c *call) observe(err, sent error) {
	svc := c.server.service.Load()
	if svc == nil {
		return
	}
	route := path.Base(c.method)
	svc.Traffic().Requests.Add(telemetry.Request{Protocol: "flight", Route: route, Status: status.Code(sent).String()}, 1)
	known, ok := errors.AsType[*diag.Error](err)
	if !ok {
		return
	}
	failure := telemetry.Failure{Code: known.Code, Reason: known.Reason}
	svc.Traffic().Failures.Add(failure, 1)
	if known.Code != diag.Unauthenticated { // the audit log has those
		c.server.failures.Log(c.ctx, "request failed", failure, "client", c.client(), "route", route)
	}
}
