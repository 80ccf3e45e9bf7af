package peer

import (
	"bytes"
	"encoding/binary"
	"encoding/gob"
	"fmt"
	"sync/atomic"
)

// maxKeptMessage bounds what an idle link holds, because gob keeps its largest buffer.
const maxKeptMessage = 256 << 10

// codec is the state of gob at one end of a link. Gob describes a type once, so a codec serves the next call
// only if each end has decoded all that the other began to encode.
type codec struct {
	encoder *gob.Encoder
	decoder *gob.Decoder
	out     bytes.Buffer // frames that are not written yet
	in      bytes.Reader

	encoded, decoded atomic.Uint32 // messages
	large            atomic.Bool
}

const positionSize = 8

func newCodec() *codec {
	c := &codec{}
	c.encoder, c.decoder = gob.NewEncoder(&c.out), gob.NewDecoder(&c.in)
	return c
}

// encode adds a message to out and returns the size of its frame.
func (c *codec) encode(v any) (int, error) {
	start := c.out.Len()
	c.out.Write([]byte{byte(frameMessage), 0, 0, 0, 0})
	err := c.encoder.Encode(v)
	size := c.out.Len() - start - frameHeader
	if size > maxKeptMessage {
		c.large.Store(true)
	}
	if size > maxMessage {
		err = ErrTooLarge
	}
	if err != nil {
		c.out.Truncate(start)
		return 0, fmt.Errorf("sending to another node: %w", err)
	}
	binary.BigEndian.PutUint32(c.out.Bytes()[start+1:], uint32(size))
	return frameHeader + size, nil
}

func (c *codec) decode(message []byte, v any) error {
	if len(message) > maxKeptMessage {
		c.large.Store(true)
	}
	c.in.Reset(message)
	err := c.decoder.Decode(v)
	c.in.Reset(nil)
	if err != nil {
		return fmt.Errorf("reading a message of another node: %w", opaque(err))
	}
	c.decoded.Add(1)
	return nil
}

func (c *codec) position() []byte {
	b := binary.BigEndian.AppendUint32(make([]byte, 0, positionSize), c.encoded.Load())
	return binary.BigEndian.AppendUint32(b, c.decoded.Load())
}

// reusable says whether the codec is small, and in step with the other end's position.
func (c *codec) reusable(other []byte) bool {
	return len(other) == positionSize && !c.large.Load() &&
		binary.BigEndian.Uint32(other) == c.decoded.Load() && binary.BigEndian.Uint32(other[4:]) == c.encoded.Load()
}
