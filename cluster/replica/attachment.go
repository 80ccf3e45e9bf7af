package replica

import "io"

// Attacher is a state machine with files of its own, which its images refer to. A replica that is sent an image needs them too.
type Attacher interface {
	// Attachment returns exactly size bytes that are sent after an image. They become a part of the receiver's image, so its
	// Restore reads them. Any goroutine may call it.
	Attachment() (_ io.Reader, size int64)
}

// withAttachment returns what is sent for an image of a size.
func (g *Group) withAttachment(image io.Reader, size int64) (io.Reader, int64) {
	sm, ok := g.cfg.StateMachine.(Attacher)
	if !ok {
		return image, size
	}
	attachment, more := sm.Attachment()
	return io.MultiReader(image, attachment), size + more
}
