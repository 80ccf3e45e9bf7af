package section

import (
	"io"
	"sync/atomic"

	"github.com/zeebo/xxh3"

	"github.com/musterdb/muster/storage/internal/splitmix"
)

// Part is some consecutive sections of an image, which can be stored apart from the others and kept while they do not change.
type Part struct {
	// Name is unique in its image. It has lower-case letters, digits and hyphens.
	Name    string
	Version Version
	Bytes   int // an estimate
	// Write may be called any number of times. The parts of one image share buffers, so they are for one goroutine.
	Write func(io.Writer) error
}

// Version stands for some content without reading it: within one process, equal versions have equal content. It is a hash of the
// identities and the last commits of all that the content depends on. Equal content may have different versions.
type Version uint64

var identities atomic.Uint64

// NewIdentity returns a version that nothing else has.
func NewIdentity() Version { return Version(0).With(identities.Add(1)) }

// With returns a version that also depends on some numbers, and on their order. It is not 0.
func (v Version) With(numbers ...uint64) Version {
	for _, number := range numbers {
		v = Version(splitmix.Mix(uint64(v)) + number)
	}
	return Version(max(splitmix.Mix(uint64(v)), 1))
}

// EncodedPart returns a part of bytes that are too few to be worth tracking their changes.
func EncodedPart(name string, content []byte) Part {
	return Part{Name: name, Version: Version(0).With(xxh3.Hash(content)), Bytes: len(content), Write: func(w io.Writer) error {
		_, err := w.Write(content)
		return err
	}}
}

// SmallPartBytes is the size below which a file's creation and sync cost more than its bytes.
const SmallPartBytes = 512 << 10

// JoinSmall joins neighbouring small parts until they are no longer small. Each result has the name of its first part.
func JoinSmall(parts []Part) (joined []Part) {
	for len(parts) > 0 {
		sum, n := parts[0], 1
		for ; n < len(parts) && max(sum.Bytes, parts[n].Bytes) < SmallPartBytes; n++ {
			sum.Bytes += parts[n].Bytes
			sum.Version = sum.Version.With(uint64(parts[n].Version))
		}
		run := parts[:n]
		sum.Write = func(w io.Writer) error { return WriteParts(w, run) }
		joined = append(joined, sum)
		parts = parts[n:]
	}
	return joined
}

// WriteParts writes parts one after the other.
func WriteParts(w io.Writer, parts []Part) error {
	for _, p := range parts {
		if err := p.Write(w); err != nil {
			return err
		}
	}
	return nil
}
