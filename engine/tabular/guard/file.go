package guard

import (
	"encoding/binary"
	"errors"
	"fmt"
	"io"

	"github.com/apache/arrow/go/v17/arrow/ipc"
	"github.com/apache/arrow/go/v17/arrow/memory"
)

// FileFrames reads an Arrow file as a stream of messages: schema, dictionaries, then record batches. It locates them through the
// footer, because some writers omit a readable leading schema, or put dictionaries last.
type FileFrames struct {
	Frames
	in     io.ReaderAt
	schema []byte  // nil once it is handed out
	blocks []block // that are left
	total  int
}

// block is where a message lies in a file.
type block struct{ at, bytes int64 }

// maxArrowFooter is the longest footer: 100,000 batches, and 10,000 fields with their metadata.
const maxArrowFooter = 16 << 20

// NewFileFrames reads the footer of a file of so many bytes. The bodies of its messages have at most limit bytes.
func NewFileFrames(in io.ReaderAt, size, limit int64) (*FileFrames, error) {
	tail := make([]byte, 4+len(MagicArrow))
	if size < int64(len(tail)+8) {
		return nil, errNoEnd
	}
	if _, err := in.ReadAt(tail, size-int64(len(tail))); err != nil {
		return nil, err
	}
	if string(tail[4:]) != MagicArrow {
		return nil, errNoEnd
	}
	n := int64(binary.LittleEndian.Uint32(tail))
	if n > maxArrowFooter || n > size-int64(len(tail)+8) {
		return nil, fmt.Errorf("the footer claims %d bytes; the file has %d and the most is %d", n, size, maxArrowFooter)
	}
	footer := make([]byte, n)
	if _, err := in.ReadAt(footer, size-int64(len(tail))-n); err != nil {
		return nil, err
	}
	out := &FileFrames{Frames: Frames{limit: limit}, in: in}
	return out, out.open(footer, size)
}

// open checks the footer (File.fbs) and makes a message of the schema in it.
func (f *FileFrames) open(footer []byte, size int64) error {
	b := flat{b: footer}
	root := b.u32(0)
	schema := b.table(root, footerSchema)
	b.schema(schema)
	f.Scales, f.views = b.scales, b.viewed
	left := size
	for _, part := range []uint32{footerDictionaries, footerBatch} {
		// A block is where a message begins, the bytes of its metadata and those of its body.
		pos, n := b.vector(root, part, 24)
		for ; n > 0 && !b.bad; n, pos = n-1, pos+24 {
			at, meta, body := int64(b.u64(pos)), int64(int32(b.u32(pos+8))), int64(b.u64(pos+16))
			if at < 0 || meta < 0 || body < 0 || at > size || body > size || at+meta+body > size {
				return errors.New("a record batch does not lie within the file")
			}
			left -= meta + body
			if left < 0 {
				return errors.New("the footer names record batches twice")
			}
			f.blocks = append(f.blocks, block{at, meta + body})
		}
	}
	if b.bad || schema == 0 {
		return errFlat
	}
	f.total = len(f.blocks)
	f.schema = schemaMessage(footer, schema)
	return nil
}

// schemaMessage wraps the footer's schema in a Message (Message.fbs). The new table comes first, because FlatBuffers offsets
// point forwards.
func schemaMessage(footer []byte, schema uint32) []byte {
	const table, head = 16, 32
	b := make([]byte, head, head+len(footer))
	u16, u32 := binary.LittleEndian.PutUint16, binary.LittleEndian.PutUint32
	u32(b, table)
	for i, v := range []uint16{10, 12, 8, 10, 4} { // lengths of this list and of the table; places of version, type and header
		u16(b[4+2*i:], v)
	}
	u32(b[table:], table-4) // back to the list
	u32(b[table+4:], head+schema-(table+4))
	u16(b[table+8:], uint16(ipc.MetadataV5))
	b[table+10] = headerSchema
	return append(b, footer...)
}

// Message returns the next message, io.EOF after the last.
func (f *FileFrames) Message() (*ipc.Message, error) {
	if f.schema != nil {
		m := ipc.NewMessage(memory.NewBufferBytes(f.schema), memory.NewBufferBytes(nil))
		f.schema = nil
		return m, nil
	}
	if len(f.blocks) == 0 {
		return nil, io.EOF
	}
	next := f.blocks[0]
	f.blocks = f.blocks[1:]
	f.r = io.NewSectionReader(f.in, next.at, next.bytes)
	m, err := f.message()
	if errors.Is(err, io.EOF) {
		err = errFlat
	}
	f.err = err
	return m, err
}

// Done returns how many of the messages after the schema were read, and how many there are.
func (f *FileFrames) Done() (read, all int) { return f.total - len(f.blocks), f.total }
