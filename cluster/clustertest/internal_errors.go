package clustertest

import (
	"context"
	"fmt"
	"log/slog"
	"sync/atomic"
	"testing"

	"github.com/musterdb/muster/cluster/api"
	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/query/diag"
)

// An INTERNAL error is a fault of Muster whatever the test is about. A test that repeats failed requests, or takes them for unknown
// outcomes, would hide it. So the services of tests report it themselves.

// NewService returns a service whose INTERNAL errors fail the test, until stop is called. That must come before the node is closed
// under running requests. logger may be nil.
func NewService(t testing.TB, n *node.Node, logger *slog.Logger) (_ *api.Service, stop func()) {
	h := &failingHandler{Handler: slog.DiscardHandler, t: t}
	if logger != nil {
		h.Handler = logger.Handler()
	}
	service := api.New(n, api.Config{Logger: slog.New(h)})
	return service, func() {
		if h.stopped.Swap(true) {
			return
		}
		// The frontends count the requests that are no statements, such as batches.
		for failure, count := range service.Traffic().Failures.All() {
			if failure.Code == diag.Internal && count > 0 {
				t.Errorf("%d requests have failed with INTERNAL", count)
			}
		}
	}
}

// failingHandler fails a test with what a service logs as an error. A service logs nothing but its own faults at that level.
type failingHandler struct {
	slog.Handler
	t       testing.TB
	stopped atomic.Bool
}

// Enabled is part of slog.Handler.
func (h *failingHandler) Enabled(ctx context.Context, level slog.Level) bool {
	return level >= slog.LevelError || h.Handler.Enabled(ctx, level)
}

// Handle is part of slog.Handler.
func (h *failingHandler) Handle(ctx context.Context, r slog.Record) error {
	if r.Level >= slog.LevelError && !h.stopped.Load() {
		text := r.Message
		r.Attrs(func(a slog.Attr) bool {
			text += fmt.Sprintf(" %s", a)
			return true
		})
		h.t.Errorf("INTERNAL: %s", text)
	}
	return h.Handler.Handle(ctx, r)
}
