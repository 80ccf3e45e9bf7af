package httpd

import (
	"bytes"
	"errors"
	"io"
	"net/http"
	"strings"

	"github.com/klauspost/compress/gzip"
	"github.com/klauspost/compress/zstd"

	"github.com/musterdb/muster/query/diag"
)

const (
	freeBuffer    = 32 << 10 // bytes of a body in memory that are not counted, so that short statements always pass
	maxZstdWindow = 8 << 20  // as RFC 9659 has it for HTTP
)

// readBody reads a body that must be whole in memory, and decompresses it. The limit holds before and after that.
func readBody(w http.ResponseWriter, r *http.Request, most int64) ([]byte, error) {
	return readBodyInto(nil, w, r, most)
}

// readBodyInto is readBody that uses the memory of spare, as far as it suffices.
func readBodyInto(spare []byte, w http.ResponseWriter, r *http.Request, most int64) ([]byte, error) {
	coding, err := bodyCoding(r)
	if err != nil {
		return nil, err
	}
	u := uploadOf(w, r)
	body, err := u.buffer(spare, u, r.ContentLength, most)
	if errors.Is(err, io.ErrUnexpectedEOF) {
		return nil, diag.New(diag.Invalid, diag.Span{}, "the body ends after %d bytes, before its end", len(body)).WithHint("send it again")
	}
	if err == nil && coding != "" {
		body, err = u.decompress(coding, body, most)
	}
	if err != nil && !errors.As(err, new(*diag.Error)) {
		return nil, diag.New(diag.Invalid, diag.Span{}, "the %s cannot be read: %v", strings.TrimSpace(coding+" body"), err).
			WithHint("send it again, as its headers describe it")
	}
	return body, err
}

// bodyCoding returns gzip, zstd or nothing.
func bodyCoding(r *http.Request) (string, error) {
	switch coding := strings.ToLower(r.Header.Get("Content-Encoding")); coding {
	case "", "identity":
		return "", nil
	case "gzip", "x-gzip", "zstd":
		return strings.TrimPrefix(coding, "x-"), nil
	default:
		return "", codingError{diag.New(diag.Invalid, diag.Span{}, "a body cannot come with Content-Encoding %q", coding).WithHint("use gzip, zstd or none")}
	}
}

func (u *upload) decompress(coding string, packed []byte, most int64) ([]byte, error) {
	if coding == "gzip" {
		r, err := gzip.NewReader(bytes.NewReader(packed))
		if err != nil {
			return nil, err
		}
		return u.buffer(nil, r, -1, most)
	}
	if err := u.reserve(maxZstdWindow); err != nil {
		return nil, err
	}
	defer u.unreserve(maxZstdWindow)
	r, err := zstd.NewReader(bytes.NewReader(packed), zstd.WithDecoderConcurrency(1), zstd.WithDecoderMaxWindow(maxZstdWindow), zstd.WithDecoderMaxMemory(maxZstdWindow))
	if err != nil {
		return nil, err
	}
	defer r.Close()
	return u.buffer(nil, r, -1, most)
}

// buffer reads all of a body of an announced length, which is negative if unknown. Memory grows with what has arrived,
// not with what is announced.
func (u *upload) buffer(spare []byte, from io.Reader, length, most int64) ([]byte, error) {
	if announced := min(length, most); announced > freeBuffer { // what cannot fit is not worth reading
		if err := u.reserve(announced); err != nil {
			return nil, err
		}
		u.unreserve(announced)
	}
	if length < 0 || length > most {
		length = most
	}
	var body []byte
	if first := min(length+1, freeBuffer); int64(cap(spare)) >= first {
		body = spare[:0:first]
	} else {
		body = make([]byte, 0, first)
	}
	for {
		n, err := from.Read(body[len(body):cap(body)])
		body = body[:len(body)+n]
		switch size := int64(len(body)); {
		case size > length:
			return nil, bodyTooLarge(most)
		case errors.Is(err, io.EOF):
			return body, nil
		case err != nil:
			return body, err
		case len(body) == cap(body):
			next := min(8*size, length+1)
			if err := u.reserve(next - size); err != nil {
				return nil, err
			}
			if next <= int64(cap(spare)) { // then the body lies in it so far
				body = spare[:size:next]
			} else {
				body = append(make([]byte, 0, next), body...)
			}
		}
	}
}

// reserve counts memory until the request ends.
func (u *upload) reserve(bytes int64) error {
	if u.buffers == nil {
		return nil
	}
	if !u.buffers.take(bytes, u.buffered) {
		u.noRoom = true
		return diag.New(diag.Unavailable, diag.Span{}, "the server holds %d MiB of long requests at once, and is busy with as many", u.buffers.most>>20).
			WithHint("send the request again after a second").Because(diag.Busy)
	}
	u.buffered += bytes
	return nil
}

func (u *upload) unreserve(bytes int64) {
	if u.buffers != nil && bytes > 0 {
		u.buffers.now.Add(-bytes)
		u.buffered -= bytes
	}
}
