package api

import (
	"context"
	"sync"

	"github.com/musterdb/muster/cluster/admission"
)

// Cursor accounts for the memory of a query whose client fetches some rows at a time. Once the query has waited for its client, it can
// hold its reservations for any time, so they count against the connection quota of the token or user. A query that ends within its first
// fetch is never charged, and may be as large as any other.
type Cursor struct {
	account *connectionAccount

	mu       sync.Mutex
	reserved int64 // bytes that the query has reserved from the pool
	counted  bool  // they are charged to the connection quota too
}

// NewCursor returns a cursor, and the context in which its query must run. The end of the query gives everything back.
func (s *Session) NewCursor(ctx context.Context, base string) (context.Context, *Cursor) {
	c := &Cursor{account: s.connectionAccount(base)}
	return admission.WithQuota(ctx, cursorQuota{c}), c
}

// Suspend must be called before the query waits for its client. If it fails, the query must be ended.
func (c *Cursor) Suspend() error {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.counted {
		return nil
	}
	err := c.account.count(c.reserved)
	c.counted = err == nil
	return err
}

// cursorQuota is the admission.Quota of a cursor.
type cursorQuota struct{ *Cursor }

// Reserve is part of admission.Quota.
func (q cursorQuota) Reserve(bytes int64) error {
	q.mu.Lock()
	defer q.mu.Unlock()
	if q.counted {
		if err := q.account.count(bytes); err != nil {
			return err
		}
	}
	q.reserved += bytes
	return nil
}

// Spare grants memory that only makes a query faster. It uses just the first half of the quota, which leaves capacity for more cursors.
func (q cursorQuota) Spare(bytes int64) bool {
	q.mu.Lock()
	defer q.mu.Unlock()
	a, needed := q.account, bytes
	if !q.counted {
		needed += q.reserved
	}
	if !a.quota.add(a.owner, needed, a.limit/2) {
		return false
	}
	// The cursor is not charged yet, so this was only a test whether it would fit.
	if !q.counted {
		a.quota.add(a.owner, -needed, a.limit)
	}
	q.reserved += bytes
	return true
}

// Release is part of admission.Quota.
func (q cursorQuota) Release(bytes int64) {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.reserved -= bytes
	if q.counted {
		q.account.quota.add(q.account.owner, -bytes, q.account.limit)
	}
}
