package replica

import (
	"io"
	"regexp"

	"github.com/musterdb/muster/cluster/internal/sharedpart"
)

// An image is one stream of bytes. A state machine may mark ranges of it as parts, such as one for each shard. Each part is stored in a
// file of its own, which later images share while it does not change. So images, purges, transfers and backups cost by what has changed.

// Part describes a range of an image.
type Part struct {
	// Name is the same in all images, and unique within one. It has up to 40 lower-case letters, digits and hyphens.
	Name string
	// Changed is a log index after which no command has changed the part. It may be 0 if none has since the last Restore.
	Changed uint64
	// Version, unless it is 0, takes the place of Changed: within one process, parts of one name and version have the same bytes.
	Version uint64
	// Origin is set by Pin.Encode. Two parts that are equal in all fields hold the same state.
	Origin uint64
	// Shared, unless it is zero, takes the place of Changed and Version: the part is known by its bytes, and other groups may have it too.
	Shared sharedpart.Content
}

func (p Part) isShared() bool { return p.Shared != sharedpart.Content{} }

// partName is checked wherever a name comes from a file or a peer, because it becomes a file's name.
var partName = regexp.MustCompile(`^[a-z0-9-]{1,40}$`)

// PartWriter is a destination of images that may have some of their parts already.
type PartWriter interface {
	io.Writer
	// WritePart adds a part at the present position. It calls write once, or not at all if it has the part. The group's own
	// store may call it twice for a part with a Version.
	WritePart(p Part, write func(io.Writer) error) error
}

// WritePart writes a part of an image to any destination.
func WritePart(w io.Writer, p Part, write func(io.Writer) error) error {
	if parts, ok := w.(PartWriter); ok {
		return parts.WritePart(p, write)
	}
	return write(w)
}

// CountingWriter is a PartWriter that counts the bytes which it passes on, for the result of Image.WriteTo.
type CountingWriter struct {
	To      io.Writer
	Written int64
}

// Write implements io.Writer.
func (c *CountingWriter) Write(p []byte) (int, error) {
	n, err := c.To.Write(p)
	c.Written += int64(n)
	return n, err
}

// WritePart implements PartWriter.
func (c *CountingWriter) WritePart(p Part, write func(io.Writer) error) error {
	before := c.Written
	return WritePart(c.To, p, func(w io.Writer) error {
		part := &CountingWriter{To: w}
		err := write(part)
		c.Written = before + part.Written
		return err
	})
}
