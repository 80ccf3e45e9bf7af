package operator

import (
	"errors"
	"fmt"
	"sync/atomic"
	"unsafe"

	"github.com/musterdb/muster/engine/exec/internal/hashtable"
	"github.com/musterdb/muster/engine/internal/recycle"
	"github.com/musterdb/muster/engine/reserve"
	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/storage/kernel"
)

// memory is the account of all operators of a statement on one node. Many goroutines may use it at once.
type memory struct {
	budget  int64
	used    atomic.Int64
	account reserve.Account // nil: the node sets no limit
}

func newMemory(budget int64, account reserve.Account) *memory {
	if pooled, ok := account.(pooledAccount); ok {
		account = nodeAccount{pooled}
	}
	return &memory{budget: budget, account: account}
}

// pooledAccount draws on a pool that all statements of a node share.
type pooledAccount interface {
	reserve.Account
	// Outgrown says that the statement would be refused even if it ran alone.
	Outgrown() bool
}

// nodeAccount makes a refusal final where another attempt would not help. Only the node that refuses can tell.
type nodeAccount struct{ pooledAccount }

// Reserve is part of reserve.Account.
func (a nodeAccount) Reserve(bytes int64) error {
	err := a.pooledAccount.Reserve(bytes)
	if refusal, ok := errors.AsType[*diag.Error](err); ok && refusal.Reason == diag.Overloaded && a.Outgrown() {
		return TooLargeForNode()
	}
	return err
}

// TooLargeForNode is TooLarge for the free memory of a node.
func TooLargeForNode() error {
	return TooLarge("what the node has free of its memory (serve --memory)")
}

// TooLarge returns the error of a statement whose operators need more than some memory. It names the form that scales.
func TooLarge(memory string) error {
	return diag.New(diag.Limit, diag.Span{}, "the rows that one node must join, group or sort need more than %s", memory).
		WithHint("the shards compute joins and windows by contact, joins to a look-up, and GROUP BY over one table, at any size: " +
			"group or filter each table in a subselect before it is joined; EXPLAIN shows what runs where")
}

func (m *memory) tooLarge() error {
	return TooLarge(fmt.Sprintf("the statement's %d MiB of memory", m.budget>>20))
}

// Reserve takes bytes of the budget, and of the node's memory.
func (m *memory) Reserve(bytes int64) (err error) {
	if m.used.Add(bytes) > m.budget {
		err = m.tooLarge()
	} else if m.account != nil {
		err = m.account.Reserve(bytes)
	}
	if err != nil {
		m.used.Add(-bytes)
	}
	return err
}

// Release gives bytes back.
func (m *memory) Release(bytes int64) {
	m.used.Add(-bytes)
	if m.account != nil && bytes > 0 {
		m.account.Release(bytes)
	}
}

func (m *memory) releaseAll() { m.Release(m.used.Load()) }

// holding is the memory of one structure. All holdings of an execution share one lease, so that many small ones count too.
type holding struct {
	e     *execution
	bytes int64
}

func (e *execution) newHolding() *holding { return &holding{e: e} }

// add reserves bytes that are about to be allocated. Negative ones have been freed.
func (h *holding) add(bytes int64) error {
	if err := h.e.lease.Cover(h.e.heldBytes + bytes); err != nil {
		return err
	}
	h.bytes += bytes
	h.e.heldBytes += bytes
	return nil
}

// memory returns the holding as the budget of a hash table.
func (h *holding) memory() hashtable.Memory {
	return hashtable.Memory{Charge: h.add, Spare: h.e.Budget/8 - h.e.memory.used.Load()/4}
}

// shrinkTo gives back what is held beyond so many bytes.
func (h *holding) shrinkTo(bytes int64) {
	if bytes < h.bytes {
		h.e.heldBytes -= h.bytes - bytes
		h.bytes = bytes
		h.e.lease.Shrink(h.e.heldBytes)
	}
}

func (h *holding) release() { h.shrinkTo(0) }

// keptBytes is how much memory a structure keeps from one outer row to the next.
const keptBytes = 64 << 10

// isWorthKeeping says whether an emptied structure should keep its arrays. In a shard, the next range of contacts needs as much.
func (h *holding) isWorthKeeping() bool { return h.e.shard != nil || h.bytes <= keptBytes }

// makeRoom gives a slice the capacity for more elements.
func makeRoom[T any](held *holding, s *[]T, more int) error {
	return grow(held, s, more, func(capacity int) { *s = append(make([]T, 0, capacity), *s...) })
}

// makeRoomRecycling is makeRoom for an array to which nothing else refers. It takes and leaves those of package recycle.
func makeRoomRecycling[T kernel.Integer](held *holding, s *[]T, more int) error {
	return grow(held, s, more, func(capacity int) {
		larger := append(recycle.Dirty[T](capacity)[:0], *s...)
		recycle.Free(s)
		*s = larger
	})
}

// resizeRecycling gives such an array a length, and arbitrary elements.
func resizeRecycling[T kernel.Integer](held *holding, s *[]T, length int) error {
	*s = (*s)[:0]
	if err := makeRoomRecycling(held, s, length); err != nil {
		return err
	}
	*s = (*s)[:length]
	return nil
}

// recycleAtClose leaves such an array to later statements, if it is kept from one range of contacts to the next.
func recycleAtClose[T kernel.Integer](e *execution, s *[]T) {
	if e.shard != nil {
		e.shard.atClose = append(e.shard.atClose, func() { recycle.Free(s) })
	}
}

func grow[T any](held *holding, s *[]T, more int, reallocate func(capacity int)) error {
	if len(*s)+more <= cap(*s) {
		return nil
	}
	var element T
	size := int(unsafe.Sizeof(element))
	// Small arrays double, since copying them is what costs. Large ones grow by less, since their memory does.
	capacity := 2 * cap(*s)
	if cap(*s)*size > 4<<20 {
		capacity = cap(*s) + cap(*s)/2
	}
	capacity = max(capacity, len(*s)+more)
	if err := held.add(int64((capacity - cap(*s)) * size)); err != nil {
		return err
	}
	reallocate(capacity)
	return nil
}

// extend appends zeros to a slice until it has at least a length.
func extend[T any](held *holding, s *[]T, length int) error {
	before := len(*s)
	if length <= before {
		return nil
	}
	if err := makeRoom(held, s, length-before); err != nil {
		return err
	}
	*s = (*s)[:length]
	clear((*s)[before:])
	return nil
}

// zeroed makes a slice so many zeros.
func zeroed[T any](held *holding, s *[]T, length int) error {
	*s = (*s)[:0]
	return extend(held, s, length)
}

// stackMark is where the memory of batches stands.
type stackMark struct {
	scratch int
	texts   int64
}

func (e *execution) mark() stackMark { return stackMark{e.scratch.Mark(), e.batchTexts.bytes} }

// release frees all that was computed since a mark.
func (e *execution) release(mark stackMark) {
	e.scratch.Release(mark.scratch)
	e.batchTexts.shrinkTo(mark.texts)
}

const valueBytes = int64(unsafe.Sizeof(scalar.Value{}))

func textBytes(v *scalar.Value) int64 {
	const stringHeader = 16
	bytes := len(v.S)
	for _, s := range v.Set {
		bytes += stringHeader + len(s)
	}
	return int64(bytes)
}
