package hashtable

import (
	"math/bits"
	"unsafe"

	"github.com/musterdb/muster/engine/internal/recycle"
)

// Memory is the budget of a table.
type Memory struct {
	// Charge reserves bytes, or gives them back if they are negative. nil sets no limit.
	Charge func(bytes int64) error
	// Spare is how large an array may be that only saves time.
	Spare int64
}

func (m Memory) charge(bytes int64) error {
	if m.Charge == nil || bytes == 0 {
		return nil
	}
	return m.Charge(bytes)
}

// doublingLimit is the capacity from which on arrays grow by a quarter. Doubling them would leave up to half of a budget unused.
const doublingLimit = 1 << 22

// CapacityFor returns the capacity of an array of n elements. It depends on n alone, so that memory can be reserved before it is
// allocated.
func CapacityFor(n int) int {
	if n <= 1 {
		return n
	}
	capacity := min(1<<bits.Len(uint(n-1)), doublingLimit)
	for capacity < n {
		capacity += capacity / 4
	}
	return capacity
}

func bytesOf[T any](elements int) int64 {
	var element T
	return int64(elements) * int64(unsafe.Sizeof(element))
}

// enlarge gives *s the capacity for n elements.
func enlarge[T any](m Memory, s *[]T, n int) error {
	if n <= cap(*s) {
		return nil
	}
	capacity := CapacityFor(n)
	if err := m.charge(bytesOf[T](capacity - cap(*s))); err != nil {
		return err
	}
	larger := append(recycle.Dirty[T](capacity)[:0], *s...)
	recycle.Free(s)
	*s = larger
	return nil
}

// replace makes *s exactly n zeros.
func replace[T any](m Memory, s *[]T, n int) error {
	if err := m.charge(bytesOf[T](n - cap(*s))); err != nil {
		return err
	}
	recycle.Free(s)
	*s = recycle.Make[T](n)
	return nil
}
