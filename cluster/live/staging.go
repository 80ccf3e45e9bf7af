package live

import (
	"bytes"
	"slices"
	"sync"
	"weak"
)

// All shards of a base get the same update, and one that brings a whole table is as large as that. So the shards of a node collect
// equal pieces in one buffer.

// stagingBuffer only grows, so a shard may keep a slice of it.
type stagingBuffer struct {
	mu    sync.Mutex
	bytes []byte
}

// stagedUpdate is the pieces so far of one shard.
type stagedUpdate struct {
	bytes  []byte
	shared *stagingBuffer // nil unless bytes is a prefix of it
}

// stagingBuffers has the newest buffer of a node, for as long as a shard or an Update uses it, and until the next garbage collection.
type stagingBuffers struct {
	mu     sync.Mutex
	newest weak.Pointer[stagingBuffer]
}

// offer makes a buffer of some bytes the newest. They must not be changed.
func (all *stagingBuffers) offer(bytes []byte) *stagingBuffer {
	all.mu.Lock()
	defer all.mu.Unlock()
	b := &stagingBuffer{bytes: slices.Clip(bytes)}
	all.newest = weak.Make(b)
	return b
}

// beginningWith returns a buffer that begins with a piece.
func (all *stagingBuffers) beginningWith(piece []byte) *stagingBuffer {
	all.mu.Lock()
	defer all.mu.Unlock()
	if b := all.newest.Value(); b != nil && b.extend(0, piece) != nil {
		return b
	}
	b := &stagingBuffer{bytes: bytes.Clone(piece)}
	all.newest = weak.Make(b)
	return b
}

// extend returns the buffer's bytes up to the end of a piece at an offset, or nil if it has others there.
func (b *stagingBuffer) extend(at int, piece []byte) []byte {
	b.mu.Lock()
	defer b.mu.Unlock()
	if at == len(b.bytes) {
		if cap(b.bytes)-at < len(piece) {
			b.bytes = slices.Grow(b.bytes, at) // doubling leaves less garbage than append does
		}
		b.bytes = append(b.bytes, piece...)
	}
	if !bytes.HasPrefix(b.bytes[at:], piece) {
		return nil
	}
	return slices.Clip(b.bytes[:at+len(piece)])
}

// add keeps none of a piece's bytes.
func (u *stagedUpdate) add(piece []byte, buffers *stagingBuffers) {
	if len(u.bytes) == 0 && len(piece) == pieceBytes {
		u.shared = buffers.beginningWith(piece)
	}
	if u.shared != nil {
		if extended := u.shared.extend(len(u.bytes), piece); extended != nil {
			u.bytes = extended
			return
		}
		u.shared = nil
	}
	u.bytes = append(u.bytes, piece...)
}

// take returns the whole update, and leaves none.
func (u *stagedUpdate) take() []byte {
	whole := u.bytes
	*u = stagedUpdate{}
	return whole
}
