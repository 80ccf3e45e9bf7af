package wait

import (
	"context"
	"math"
	"sync"

	"golang.org/x/sync/semaphore"
)

// Mutex is a lock that may be held while its holder waits for a timer, Raft or the network. The clock of testing/synctest stands
// still while a goroutine waits for a sync.Mutex, so in a simulation such a holder would never wake up.
//
// It has the methods of sync.RWMutex, and serves its waiters in order. The zero value is unlocked.
type Mutex struct {
	once   sync.Once
	shares *semaphore.Weighted
}

// allShares is what a writer takes. A reader takes one share.
const allShares = math.MaxInt32

func (m *Mutex) semaphore() *semaphore.Weighted {
	m.once.Do(func() { m.shares = semaphore.NewWeighted(allShares) })
	return m.shares
}

func (m *Mutex) acquire(shares int64) {
	_ = m.semaphore().Acquire(context.Background(), shares) // it fails only when its context ends
}

// Lock waits until nobody else holds the lock.
func (m *Mutex) Lock() { m.acquire(allShares) }

// TryLock takes the lock if that needs no waiting.
func (m *Mutex) TryLock() bool { return m.semaphore().TryAcquire(allShares) }

// Unlock undoes Lock.
func (m *Mutex) Unlock() { m.semaphore().Release(allShares) }

// RLock waits for the writers that came before it.
func (m *Mutex) RLock() { m.acquire(1) }

// TryRLock takes the lock for reading if that needs no waiting.
func (m *Mutex) TryRLock() bool { return m.semaphore().TryAcquire(1) }

// RUnlock undoes RLock.
func (m *Mutex) RUnlock() { m.semaphore().Release(1) }
