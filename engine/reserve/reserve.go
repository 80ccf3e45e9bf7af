// Package reserve is how the parts of a statement that grow with the data ask for memory: tables of groups, rows to be
// ordered, populations and gathered events. Decoders of uploads ask in the same way. It does not know how much there is; the
// Account in the statement's context does.
package reserve

import "context"

// Account is the memory of one statement on one node. Many goroutines may use it at once. Its owner releases what is
// left when the statement ends.
type Account interface {
	// Reserve does not wait for other statements, since its caller may hold a worker or a latch that they need.
	Reserve(bytes int64) error
	Release(bytes int64)
}

type accountKey struct{}

// With returns a context whose statement reserves from an account.
func With(ctx context.Context, a Account) context.Context {
	return context.WithValue(ctx, accountKey{}, a)
}

// From returns the account of a context, or nil.
func From(ctx context.Context) Account {
	a, _ := ctx.Value(accountKey{}).(Account)
	return a
}

const (
	// allowance is what a lease covers without asking, so that small statements take no lock and are never refused.
	allowance = 256 << 10
	// leastStep is how far a lease reserves ahead of its use at least.
	leastStep = 512 << 10
)

// Lease is what one growing structure has reserved. It is used by one goroutine at a time.
type Lease struct {
	Account Account // nil grants everything
	held    int64
}

// Covers says whether the structure may have so many bytes in all without asking.
func (l *Lease) Covers(bytes int64) bool { return bytes <= l.held+allowance }

// Cover lets the structure have so many bytes in all, or returns the account's refusal.
func (l *Lease) Cover(bytes int64) error {
	if l.Covers(bytes) {
		return nil
	}
	return l.grow(bytes)
}

func (l *Lease) grow(bytes int64) error {
	bytes += max(leastStep, bytes/16)
	if l.Account != nil {
		if err := l.Account.Reserve(bytes - l.held); err != nil {
			return err
		}
	}
	l.held = bytes
	return nil
}

// Shrink gives back what a structure of so many bytes does not need, if that is much.
func (l *Lease) Shrink(bytes int64) {
	kept := bytes + bytes/8 + 2*leastStep
	if l.held-kept < leastStep {
		return
	}
	if l.Account != nil {
		l.Account.Release(l.held - kept)
	}
	l.held = kept
}

// Release gives everything back, for a structure that ends before its statement.
func (l *Lease) Release() {
	if l.Account != nil && l.held > 0 {
		l.Account.Release(l.held)
	}
	l.held = 0
}
