package telemetry

import (
	"context"
	"sync/atomic"
)

// The text of an error may quote data, so it is not logged. The group that a request failed in reaches the log through its context.

type blameKey struct{}

// WithBlame returns the context of a request, in which Blame can note a group.
func WithBlame(ctx context.Context) context.Context {
	return context.WithValue(ctx, blameKey{}, new(atomic.Pointer[string]))
}

// Blame notes that a group could not serve a request. Of several, the last one counts.
func Blame(ctx context.Context, group string) {
	if blamed, ok := ctx.Value(blameKey{}).(*atomic.Pointer[string]); ok {
		blamed.Store(&group)
	}
}

// Blamed returns the group that Blame has noted, empty if there is none.
func Blamed(ctx context.Context) string {
	if blamed, ok := ctx.Value(blameKey{}).(*atomic.Pointer[string]); ok && blamed.Load() != nil {
		return *blamed.Load()
	}
	return ""
}
