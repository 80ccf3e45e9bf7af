package text

import (
	"runtime"
	"sync"
	"weak"

	"github.com/musterdb/muster/storage/schema"
)

// SetOf returns the set of the texts of a plan's list. All who ask for the same long list get the same set: a statement
// is compiled for each shard, and a stored list serves many statements.
func SetOf(values []schema.Value) *Set {
	return sets.Of(values, func() *Set { return NewSet(len(values), func(i int) string { return values[i].S }) })
}

var sets PerList[*Set]

// PerList keeps something that was made of a plan's list of values, for as long as the list itself is reachable. Such lists
// never change. The zero value is ready, and may be used by several goroutines.
type PerList[T any] struct {
	made sync.Map // listKey to func() T
}

type listKey struct {
	first weak.Pointer[schema.Value]
	n     int
}

// longList is the length from which making something of a list costs more than keeping it.
const longList = 64

// Of returns what build makes of a list, and calls it once for a long one. The result must not refer to the slice,
// which could then never be collected; it may refer to the texts.
func (p *PerList[T]) Of(values []schema.Value, build func() T) T {
	if len(values) < longList {
		return build()
	}
	key := listKey{weak.Make(&values[0]), len(values)}
	once, known := p.made.LoadOrStore(key, sync.OnceValue(build)) // which lets go of build when it has run
	if !known {
		runtime.AddCleanup(&values[0], func(key listKey) { p.made.Delete(key) }, key)
	}
	return once.(func() T)()
}
