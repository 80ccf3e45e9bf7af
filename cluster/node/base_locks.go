package node

import (
	"sync"

	"github.com/musterdb/muster/cluster/internal/wait"
	"github.com/musterdb/muster/storage/schema"
)

// baseLocks is a mutex for each base, so that no tenant waits for another. Only those that are held or awaited take memory.
type baseLocks struct {
	mu    sync.Mutex
	inUse map[schema.BaseID]*baseLock
}

type baseLock struct {
	wait.Mutex
	users int // guarded by baseLocks.mu
}

// Lock waits for the mutex of a base.
func (all *baseLocks) Lock(base schema.BaseID) {
	all.mu.Lock()
	if all.inUse == nil {
		all.inUse = map[schema.BaseID]*baseLock{}
	}
	l := all.inUse[base]
	if l == nil {
		l = new(baseLock)
		all.inUse[base] = l
	}
	l.users++
	all.mu.Unlock()
	l.Lock()
}

// Unlock releases the mutex of a base.
func (all *baseLocks) Unlock(base schema.BaseID) {
	all.mu.Lock()
	defer all.mu.Unlock()
	l := all.inUse[base]
	l.users--
	if l.users == 0 {
		delete(all.inUse, base)
	}
	l.Unlock()
}
