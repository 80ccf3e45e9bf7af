// Package tracking owns the messages of Segment's tracking API, which RudderStack's SDKs send too: how a body is read, and which rows
// each message becomes. It knows nothing of HTTP, and cluster/source does the writing.
package tracking

import (
	"errors"
	"fmt"
	"strings"

	"github.com/musterdb/muster/query/diag"
)

// Limits of a request. Beyond them it is refused.
const (
	MaxBodyBytes = 8 << 20 // unpacked
	MaxMessages  = 50_000
)

// Limits of a message. Beyond them it is parked.
const (
	maxMessageBytes = 256 << 10
	maxDepth        = 16
	maxValues       = 10_000
	maxElements     = 1000 // events that its arrays of objects become
	maxNameBytes    = 100
)

// Limits of what is sent once and stored with many events. Without them a small body could take much memory.
const (
	maxSharedBytes    = 1024 // of the context of a batch
	maxInheritedBytes = 256  // of a property that elements get of their event
	maxInstantBytes   = 64
)

// Request is a body that is cut into its messages.
type Request struct {
	// Key is the write key if the body has one.
	Key string

	messages []string
	typ      string // of a message that does not say
	sentAt   string
	context  string // of a batch
}

// Len returns the number of messages.
func (r *Request) Len() int { return len(r.messages) }

var errTooManyMessages = diag.New(diag.Limit, diag.Span{}, "a batch has at most %d messages", MaxMessages).WithHint("send smaller batches")

// Read cuts a body into its messages. typ is that of the single message that the body is; it is empty for a batch.
func Read(body, typ string) (*Request, error) {
	r, s, isBatch := &Request{typ: typ}, scanner{src: strings.TrimPrefix(body, "\uFEFF")}, false
	err := s.syntaxError("an object")
	if s.accept('{') {
		err = s.each('}', func() error {
			key, err := s.key()
			if err != nil {
				return err
			}
			if typ == "" && key == "batch" && s.accept('[') {
				isBatch = true
				return s.each(']', func() error { return r.message(&s) })
			}
			return r.member(key, &s)
		})
	}
	switch {
	case errors.Is(err, errTooManyMessages):
		return nil, err
	case err == nil && !s.ended():
		err = s.syntaxError("the end")
	case err == nil && typ != "":
		r.messages, r.context = []string{s.src}, ""
	case err == nil && !isBatch:
		return nil, diag.New(diag.Invalid, diag.Span{}, "the body has no array batch").WithHint(`send {"batch": [{"type": "track", …}]}`)
	}
	if err != nil {
		return nil, diag.New(diag.Invalid, diag.Span{}, "the body is no JSON: %v", err).WithHint("send one object")
	}
	return r, nil
}

func (r *Request) message(s *scanner) error {
	if len(r.messages) == MaxMessages {
		return errTooManyMessages
	}
	raw, err := s.skip()
	r.messages = append(r.messages, raw)
	return err
}

func (r *Request) member(key string, s *scanner) (err error) {
	switch c := s.peek(); {
	case key == "writeKey" && c == '"':
		r.Key, err = s.text()
	case key == "sentAt" && c == '"':
		r.sentAt, err = s.text()
		r.sentAt = r.sentAt[:min(len(r.sentAt), maxInstantBytes)]
	case key == "context" && c == '{':
		r.context, err = s.skip()
	default:
		_, err = s.skip()
	}
	return err
}

var errTooLong = fmt.Errorf("it has more than %d bytes", maxMessageBytes)
