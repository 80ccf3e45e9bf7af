package protocol

import "encoding/binary"

// The dry run of a COPY is one body of frames. Each is its kind, its length (u32, little endian) and its bytes.
const (
	FrameFields = 1 // the fields for which the base is to get a place, as JSON
	FrameChange = 2 // a block of contacts, events or objects
	FrameRows   = 3 // a block of a look-up

	FrameHead = 5 // the bytes before those of a frame
)

// AppendFrame appends a frame of a dry run.
func AppendFrame(dst []byte, kind byte, content []byte) []byte {
	return append(binary.LittleEndian.AppendUint32(append(dst, kind), uint32(len(content))), content...)
}
