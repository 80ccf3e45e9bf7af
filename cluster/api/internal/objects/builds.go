package objects

import (
	"sync"
)

// Builds has the tables or static segments that this process is filling. One that is marked as Building and is not among them was left
// by a request that could not clean up. The zero value is ready.
type Builds[Key comparable] struct{ active sync.Map }

// Begin notes that something is being filled.
func (b *Builds[Key]) Begin(key Key) { b.active.Store(key, true) }

// End undoes Begin.
func (b *Builds[Key]) End(key Key) { b.active.Delete(key) }

// Has says whether something is being filled.
func (b *Builds[Key]) Has(key Key) bool {
	_, has := b.active.Load(key)
	return has
}
