package vector

import "context"

// Shared returns the one value that all shards under a SharedLookups have for a comparable key. Shards that ask at once may each
// call create. Under another context each call creates its own.
func Shared[T any](ctx context.Context, key any, create func() T) T {
	s, ok := ctx.Value(sharedLookupsKey{}).(*SharedLookups)
	if !ok {
		return create()
	}
	value, ok := s.values.Load(key)
	if !ok {
		value, _ = s.values.LoadOrStore(key, create())
	}
	return value.(T)
}
