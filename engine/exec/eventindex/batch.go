package eventindex

import "github.com/musterdb/muster/storage/kernel"

// Batch is events of one block that are added together. Contacts, Keys and Times are indexed by the elements of Events.
type Batch struct {
	Events   []uint32 // in the order of time, then arrival
	IsWhole  bool     // Events is 0, 1, 2 and so on, to the end of the block
	FirstRef uint32   // the Ref of an event is this plus its element of Events

	Contacts    []uint16
	Keys, Times []int64 // nil in all batches, or in none
}

// appendEvents appends the values of a batch's events to a slice that has the capacity for them. It appends none of nil.
func appendEvents[T kernel.Plain](dst, values []T, b *Batch) []T {
	if b.IsWhole || values == nil {
		return append(dst, values...)
	}
	before := len(dst)
	dst = dst[:before+len(b.Events)]
	kernel.Take(dst[before:], values, b.Events)
	return dst
}

// appendRefs is appendEvents of the Refs.
func appendRefs(dst []uint32, b *Batch) []uint32 {
	refs, first := dst[len(dst):][:len(b.Events)], b.FirstRef
	for i, event := range b.Events {
		refs[i] = first + event
	}
	return dst[:len(dst)+len(refs)]
}

// ofEvents returns the values of a batch's events. They lie in a buffer unless the batch is whole.
func ofEvents[T kernel.Plain](buffer *[]T, values []T, b *Batch) []T {
	if b.IsWhole {
		return values
	}
	*buffer = appendEvents(sized(*buffer, len(b.Events))[:0], values, b)
	return *buffer
}

func sized[T any](x []T, n int) []T {
	if cap(x) < n {
		return make([]T, n, n+n/16) // the next chunk will differ a little
	}
	return x[:n]
}
