package aggregate

import (
	"github.com/musterdb/muster/engine/internal/recycle"
	"github.com/musterdb/muster/engine/reserve"
)

// memos are arrays in which the shards that add to a table note ordinals for each other. A statement can do without them, so they
// have their own budget.
type memos struct {
	byKey map[any][]int32
	bytes int64
	lease reserve.Lease
}

// Memo returns the array for a comparable key, which the first call makes of n zeros. It lasts as long as the table's ordinals. It
// is nil if there is no memory for it.
func (t *Table) Memo(key any, n int) []int32 {
	m := &t.memos
	if memo, ok := m.byKey[key]; ok {
		return memo
	}
	bytes := m.bytes + 4*int64(n)
	m.lease.Account = t.lease.Account
	if bytes > t.budget/8 || m.lease.Cover(bytes) != nil {
		return nil
	}
	if m.byKey == nil {
		m.byKey = map[any][]int32{}
	}
	m.bytes = bytes
	m.byKey[key] = recycle.Make[int32](n)
	return m.byKey[key]
}

func (m *memos) release() {
	for _, memo := range m.byKey {
		recycle.Free(&memo)
	}
	m.lease.Release()
	*m = memos{}
}
