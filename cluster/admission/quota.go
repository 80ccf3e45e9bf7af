package admission

import "context"

// Quota is a limit that a statement's reservation has beside the pool. Its methods may be called under the pool's lock.
type Quota interface {
	Reserve(bytes int64) error
	// Spare is Reserve for bytes that the statement can do without.
	Spare(bytes int64) bool
	Release(bytes int64)
}

type quotaKey struct{}

// WithQuota returns a context whose statement counts all that it reserves on this node against a quota.
func WithQuota(ctx context.Context, q Quota) context.Context {
	return context.WithValue(ctx, quotaKey{}, q)
}
