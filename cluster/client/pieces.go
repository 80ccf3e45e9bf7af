package client

import (
	"errors"
	"io"
	"net"
	"slices"
	"sync"
)

// pieces is a body that is sent from the caller's slices without being joined. net/http may go on reading a body after it has
// returned an answer, so the caller gets its memory back by release.
type pieces struct {
	mu       sync.Mutex // held while the slices are read
	all      net.Buffers
	released bool
}

var errReleased = errors.New("the request has ended")

// Size returns the length of the body.
func (p *pieces) Size() (bytes int64) {
	for _, piece := range p.all {
		bytes += int64(len(piece))
	}
	return bytes
}

// Open returns a reader from the first byte on.
func (p *pieces) Open() (io.ReadCloser, error) {
	return io.NopCloser(&piecesReader{p, slices.Clone(p.all)}), nil
}

// release makes all further reading fail.
func (p *pieces) release() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.released = true
}

type piecesReader struct {
	of   *pieces
	rest net.Buffers
}

// Read implements io.Reader.
func (r *piecesReader) Read(dst []byte) (int, error) {
	r.of.mu.Lock()
	defer r.of.mu.Unlock()
	if r.of.released && len(r.rest) > 0 {
		return 0, errReleased
	}
	return r.rest.Read(dst)
}
