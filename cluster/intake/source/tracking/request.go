// Package tracking decodes Segment's tracking API, which RudderStack's SDKs speak too, and turns its messages into rows. It knows nothing
// of HTTP, and cluster/intake/source does the writing.
//
// A request takes these steps:
//
//  1. [Read] splits the body into messages by their brackets, without parsing them.
//  2. [Store] parses each message and maps it (message.go): track, page and screen become events, identify and group become attributes, and
//     alias links a device to a user. Keys become column names in snake case, and times are corrected for the device's clock (time.go).
//  3. For each batch of messages it finds the contacts and writes the rows (mapper.write).
//  4. It merges the visitors that have logged in.
//
// Invariants:
//
//   - Only a malformed or oversized body is refused. A bad message is parked (kept as a dead letter), and does not affect the others. A bad
//     value is left out, and its message is both stored and parked.
//   - Every event has an id before its first write, so an event type that deduplicates drops the retries of the server. It drops those of
//     the sender if the message has a messageId.
//   - A parked message carries the id, times and context that its request gave it, so it means the same when it is sent again.
//   - Limits bound how far a small body can expand in memory.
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

// Request is a request body, split into its messages.
type Request struct {
	// Key is the write key if the body has one.
	Key string

	messages []string
	typ      string // the default type of its messages
	sentAt   string
	context  string // of a batch
}

// Len returns the number of messages.
func (r *Request) Len() int { return len(r.messages) }

var errTooManyMessages = diag.New(diag.Limit, diag.Span{}, "a batch has at most %d messages", MaxMessages).WithHint("send smaller batches")

// Read splits a body into its messages. For a batch, typ is empty. Otherwise the body is a single message, and typ is its default type.
func Read(body, typ string) (*Request, error) {
	r := &Request{typ: typ}
	s := scanner{src: strings.TrimPrefix(body, "\uFEFF")}
	isBatch := false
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
		// The body is the message, and its context is the message's own.
		r.messages = []string{s.src}
		r.context = ""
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
