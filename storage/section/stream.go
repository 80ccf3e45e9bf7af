package section

import (
	"encoding/binary"
	"errors"
	"hash/crc32"
	"io"
	"slices"
)

// The long texts of one chunk or dictionary may be most of a server's memory. Their sections are written and read through a window.

// windowBytes is how much of a body is held at once. Chunks of addresses and names fit.
const windowBytes = 2 << 20

var errUnsteady = errors.New("write a snapshot: a section has changed while it was written")

// Encode writes the section that encode appends to e, which is emptied first. The head has the length and the checksum, so encode is
// called three times for a body that exceeds the window. It must append the same bytes each time.
func (w *Writer) Encode(kind uint32, e *Encoder, encode func()) (err error) {
	pass := func(take func([]byte)) {
		e.Reset()
		e.spill = take
		encode()
		e.spill = nil
		take(e.B)
	}
	size := 0
	pass(func(b []byte) { size += len(b) })
	if size == len(e.B) {
		return w.Section(kind, e.B)
	}

	head := headOf(kind, size)
	announced := checksum(head, nil)
	pass(func(b []byte) { announced = crc32.Update(announced, castagnoli, b) })
	binary.LittleEndian.PutUint32(head[4:], announced)

	err = w.write(head)
	written := checksum(head, nil)
	pass(func(b []byte) {
		size -= len(b)
		written = crc32.Update(written, castagnoli, b)
		if err == nil {
			err = w.write(b)
		}
	})
	if err == nil && (written != announced || size != 0) {
		return errUnsteady
	}
	return err
}

// Stream is Next for a body that is read as it is decoded. Bytes that the decoder returns are valid only until its next call. The
// checksum is known to match only when End has succeeded, and the reader must not be used before.
func (r *Reader) Stream(kind uint32) (*Decoder, error) { return r.next(kind, windowBytes) }

// fill makes b hold at least n bytes, and returns false if the body has fewer.
func (d *Decoder) fill(n int) bool {
	if d.unread > 0 && n <= d.Left() {
		d.read(min(max(n, windowBytes), d.Left()))
	}
	return n <= len(d.b)
}

// skipUnread checks the rest of a body, so that damage is reported as such and not by what it has caused.
func (d *Decoder) skipUnread() {
	for d.unread > 0 {
		d.b = nil
		d.read(min(windowBytes, d.unread))
	}
}

// read makes b hold n bytes. With the last ones it compares the checksum.
func (d *Decoder) read(n int) {
	const firstStep = 64 << 10
	r := d.from
	r.buf = append(r.buf[:0], d.b...)
	var err error
	for err == nil && len(r.buf) < n {
		// The buffer grows with the bytes that are really there.
		have := len(r.buf)
		step := min(n-have, max(firstStep, 3*have))
		r.buf = slices.Grow(r.buf, step)[:have+step]
		_, err = io.ReadFull(r.r, r.buf[have:])
		d.crc = crc32.Update(d.crc, castagnoli, r.buf[have:])
		d.unread -= step
	}
	d.b = r.buf
	if err == nil && d.unread == 0 && d.crc != binary.LittleEndian.Uint32(r.head[4:]) {
		err = errCRC
	}
	if err != nil {
		r.failed = &Error{d.kind, d.at - HeadSize, short(err)}
		d.err = r.failed
		d.b = nil
		d.unread = 0
	}
}
