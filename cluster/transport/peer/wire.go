package peer

import (
	"encoding/binary"
	"io"
	"slices"
)

const (
	magic           = "MUSTER\r\n"
	protocolVersion = 1

	maxMessage = 256 << 20
	maxPreface = 4 << 10 // also of the answer to it

	callService  = ".call"
	guestService = ".guest"
)

// A frame is its kind, the length of its payload in four bytes, and the payload.
type frameKind byte

const frameHeader = 5

const (
	framePreface   frameKind = iota + 1 // after the magic: the version, four texts, and the card if there is one
	frameVerdict                        // the answer to the preface: an error, or nothing
	frameOpen                           // starts a call with a new codec: the handler's name
	frameReopen                         // the same with the codec of the call before
	frameMessage                        // one value in gob
	frameCredit                         // how many bytes of messages were taken
	frameHeartbeat                      // the sender still works on the call
	frameCancel                         // the caller has gone
	frameEnd                            // the handler has returned: its codec's position, and an error or nothing
	frameRefused                        // no handler has run: an error
)

func appendFrame(b []byte, kind frameKind, payload []byte) []byte {
	b = binary.BigEndian.AppendUint32(append(b, byte(kind)), uint32(len(payload)))
	return append(b, payload...)
}

// readFrame reads no byte beyond the frame. It allocates in step with what arrives, not with what is announced.
func readFrame(r io.Reader, limit uint32) (frameKind, []byte, error) {
	var header [frameHeader]byte
	if _, err := io.ReadFull(r, header[:]); err != nil {
		return 0, nil, err
	}
	size := binary.BigEndian.Uint32(header[1:])
	if size > limit {
		return 0, nil, errProtocol
	}
	var payload []byte
	for have := 0; have < int(size); have = len(payload) {
		more := min(int(size)-have, max(4<<20, 3*have))
		payload = slices.Grow(payload, more)[:have+more]
		if _, err := io.ReadFull(r, payload[have:]); err != nil {
			return 0, nil, err
		}
	}
	return frameKind(header[0]), payload, nil
}

// preface is what the dialling side says first. A later version may add to the card.
type preface struct {
	version                    byte
	cluster, from, to, service string
	card                       string // of Config.Card; it takes the rest of the frame
}

func (p *preface) texts() []*string { return []*string{&p.cluster, &p.from, &p.to, &p.service} }

func (p *preface) encode() []byte {
	payload := []byte{p.version}
	for _, text := range p.texts() {
		payload = append(binary.AppendUvarint(payload, uint64(len(*text))), *text...)
	}
	return appendFrame([]byte(magic), framePreface, append(payload, p.card...))
}

func readPreface(r io.Reader) (p preface, err error) {
	var start [len(magic)]byte
	if _, err := io.ReadFull(r, start[:]); err != nil {
		return p, err
	}
	if string(start[:]) != magic {
		return p, errProtocol
	}
	kind, rest, err := readFrame(r, maxPreface)
	if err != nil {
		return p, err
	}
	if kind != framePreface || len(rest) == 0 {
		return p, errProtocol
	}
	p.version, rest = rest[0], rest[1:]
	for _, text := range p.texts() {
		size, width := binary.Uvarint(rest)
		if width <= 0 || size > uint64(len(rest)-width) {
			return p, errProtocol
		}
		*text, rest = string(rest[width:][:size]), rest[width:][size:]
	}
	p.card = string(rest)
	return p, nil
}
