package listener

import (
	"encoding/binary"
	"fmt"
	"io"
	"time"
)

// Protocol is what the first bytes of a connection show.
type Protocol uint8

// The protocols that are told apart.
const (
	Unknown Protocol = iota
	HTTP1
	HTTP2 // without TLS, as gRPC speaks it
	TLS
	Postgres
)

// detectBytes is how many bytes detect needs.
const detectBytes = 4

func detect(first []byte) Protocol {
	switch string(first) {
	case "GET ", "HEAD", "POST", "PUT ", "PATC", "DELE", "OPTI", "CONN", "TRAC", "QUER":
		return HTTP1
	case "PRI ":
		return HTTP2
	}
	switch string(first[:2]) {
	case "\x16\x03":
		return TLS
	case "\x00\x00": // the length of a startup message
		return Postgres
	}
	return Unknown
}

// Explain sends a sentence in the form that clients of a protocol show to their users.
func (c *Peeked) Explain(to Protocol, sentence string) {
	switch to {
	case HTTP2:
		_ = c.SetReadDeadline(time.Now().Add(time.Second))
		refuseCalls(c, sentence)
	case Postgres:
		declineEncryption(c)
		fields := "SFATAL\x00C08P01\x00M" + sentence + "\x00\x00"
		_, _ = c.Write(append(binary.BigEndian.AppendUint32([]byte{'E'}, uint32(4+len(fields))), fields...))
	default: // TLS has no way to send a text, but many of its clients recognise an answer of HTTP
		_, _ = c.Write(httpAnswer("400 Bad Request", "", sentence))
	}
	// Closing with unread bytes resets the connection, and the client may lose the sentence.
	_ = c.CloseWrite()
	_ = c.SetReadDeadline(time.Now().Add(time.Second))
	_, _ = io.CopyN(io.Discard, c, 256<<10)
}

var tooManyConnections = httpAnswer("503 Service Unavailable", "Retry-After: 1\r\n", "The server has too many connections. Try again in a moment.")

func httpAnswer(status, headers, sentence string) []byte {
	return fmt.Appendf(nil, "HTTP/1.1 %s\r\n%sContent-Type: text/plain; charset=utf-8\r\nConnection: close\r\nContent-Length: %d\r\n\r\n%s\n",
		status, headers, len(sentence)+1, sentence)
}

// refuseCalls fails the first gRPC calls of a connection with the sentence, and then sends it in a GOAWAY frame, which drivers do not show.
func refuseCalls(c io.ReadWriter, sentence string) {
	const headers, settings, goAway = 1, 4, 7
	const prefaceBytes, endStreamAndHeaders, protocolError, maxFrames = 24, 5, 1, 32
	_, _ = c.Write(frame(settings, 0, 0, nil))
	status := headerBlock(":status", "200", "content-type", "application/grpc", "grpc-status", "9", "grpc-message", sentence)
	in, skip := io.LimitReader(c, 256<<10), int64(prefaceBytes)
	for range maxFrames {
		var head [9]byte
		_, _ = io.CopyN(io.Discard, in, skip)
		if _, err := io.ReadFull(in, head[:]); err != nil {
			break
		}
		if skip = int64(binary.BigEndian.Uint32(head[:]) >> 8); head[3] == headers {
			_, _ = c.Write(frame(headers, endStreamAndHeaders, binary.BigEndian.Uint32(head[5:]), status))
		}
	}
	_, _ = c.Write(frame(goAway, 0, 0, append(binary.BigEndian.AppendUint64(nil, protocolError), sentence...))) // behind the last stream, 0
}

func frame(kind, flags byte, stream uint32, payload []byte) []byte {
	head := append(binary.BigEndian.AppendUint32(nil, uint32(len(payload))<<8|uint32(kind)), flags)
	return append(binary.BigEndian.AppendUint32(head, stream), payload...)
}

// headerBlock writes names and values as literals of HPACK.
func headerBlock(pairs ...string) (block []byte) {
	const longLength = 127 // from here on a varint has the rest
	for i, text := range pairs {
		if i%2 == 0 {
			block = append(block, 0)
		}
		if block = append(block, byte(min(len(text), longLength))); len(text) >= longLength {
			block = binary.AppendUvarint(block, uint64(len(text)-longLength))
		}
		block = append(block, text...)
	}
	return block
}

// declineEncryption answers PostgreSQL's requests for GSSAPI and SSL, of 8 bytes each: its clients show no error
// that comes before their startup message.
func declineEncryption(c io.ReadWriter) {
	var request [8]byte
	for range 3 {
		if _, err := io.ReadFull(c, request[:]); err != nil || int(binary.BigEndian.Uint32(request[:])) != len(request) {
			return
		}
		_, _ = c.Write([]byte{'N'})
	}
}
