package flightd

import (
	"encoding/binary"
	"io"
	"net"

	"github.com/apache/arrow/go/v17/arrow/flight"
	"github.com/apache/arrow/go/v17/arrow/ipc"
	"github.com/apache/arrow/go/v17/arrow/memory"
)

// upload reads the FlightData of a client as the Arrow stream that they are, for the guarded readers of engine/tabular.
type upload struct {
	receive func(any) error
	unread  net.Buffers
	err     error
}

// openUpload receives the first message, which has the descriptor. The error is io.EOF if there is none.
func (c *call) openUpload() (*flight.FlightDescriptor, io.Reader, error) {
	u := &upload{receive: c.RecvMsg}
	desc, err := u.next()
	if desc == nil && err == nil {
		err = invalid("the upload does not begin with a descriptor")
	}
	return desc, u, err
}

// Read waits for a message only if none is left.
func (u *upload) Read(p []byte) (int, error) {
	for u.err == nil && len(p) > 0 {
		if n, _ := u.unread.Read(p); n > 0 {
			return n, nil
		}
		_, u.err = u.next()
	}
	return 0, u.err
}

func (u *upload) next() (*flight.FlightDescriptor, error) {
	var data flight.FlightData
	if err := u.receive(&data); err != nil || len(data.DataHeader) == 0 {
		return data.FlightDescriptor, err
	}
	// Writers differ in the padding behind the last buffer. A greater difference would shift the messages that follow.
	const padding = 64
	size, sent := bodyLength(data.DataHeader), int64(len(data.DataBody))
	if size < 0 || size >= sent+8 || size <= sent-padding {
		return nil, invalid("an Arrow message is damaged: its header does not describe its body of %d bytes", sent)
	}
	prefix := binary.LittleEndian.AppendUint32([]byte{0xff, 0xff, 0xff, 0xff}, uint32(len(data.DataHeader)))
	u.unread = net.Buffers{prefix, data.DataHeader, data.DataBody[:min(size, sent)], make([]byte, max(size-sent, 0))}
	return data.FlightDescriptor, nil
}

// bodyLength returns what the header of an IPC message says, and -1 for a damaged one, on which the library panics.
func bodyLength(header []byte) (size int64) {
	defer func() {
		if recover() != nil {
			size = -1
		}
	}()
	return ipc.NewMessage(memory.NewBufferBytes(header), memory.NewBufferBytes(nil)).BodyLen()
}
