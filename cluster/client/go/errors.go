package muster

import (
	"crypto/tls"
	"errors"
	"fmt"

	"github.com/musterdb/muster/cluster/client/go/internal/transport"
)

// The codes that the client gives by itself.
const (
	codeUnavailable = "UNAVAILABLE"
	codeIncomplete  = "INCOMPLETE"
	codeBadAnswer   = "BAD_ANSWER"
	codeRejected    = "REJECTED"
)

// Error is an error of the server, or of the way to it. Programs decide by Code and Reason, which never change.
type Error struct {
	Code, Reason  string
	Message, Hint string
	Line, Column  int // in the statement or the script, from 1; 0 if the error has no position
	Status        int // of HTTP; 0 without an answer

	Question *Question // nil unless the input can be read in several ways
}

// Question says why a load has stopped, and how to tell what its input means.
type Question struct {
	Code     string
	Rows     []int64 // the first rows concerned
	RowCount int64   `json:"row_count"`
	Columns  []string
	Answers  []Answer
}

// Answer is one reading of the input. Run its Statement, add its Options to the WITH list, and load again. Either may be empty.
type Answer struct {
	Name, Meaning      string
	Statement, Options string
}

// Error says what is wrong, where, and what to do.
func (e *Error) Error() string {
	text := e.Code
	if e.Line > 0 {
		text += fmt.Sprintf(" at line %d, column %d", e.Line, e.Column)
	}
	if text += ": " + e.Message; e.Hint != "" {
		text += "; " + e.Hint
	}
	if e.Question == nil {
		return text
	}
	for _, a := range e.Question.Answers {
		text += "\n  -- " + a.Meaning
		if a.Statement != "" {
			text += "\n  " + a.Statement + ";"
		}
		if a.Options != "" {
			text += "\n  add to the load: WITH (" + a.Options + ")"
		}
	}
	return text
}

// Rejection is a row that the server refused.
type Rejection struct {
	Row            string // its JSON as it was sent; empty if the server does not say which row it was
	Column, Reason string
}

// WriteError says that a writer's rows were rejected, or that a batch failed.
type WriteError struct {
	Err         error       // an *Error, or that of the context of Close
	Rejected    []Rejection // since the last error
	Unconfirmed []string    // the JSON of the rows that the writer still holds; its first batch may be stored
}

// Error is that of Err, with the number of unconfirmed rows.
func (e *WriteError) Error() string {
	if len(e.Unconfirmed) == 0 {
		return e.Err.Error()
	}
	return fmt.Sprintf("%v (unconfirmed rows: %d)", e.Err, len(e.Unconfirmed))
}

// Unwrap returns Err.
func (e *WriteError) Unwrap() error { return e.Err }

// asError returns an error of the server or of the transport as callers see it, and nil for any other.
func asError(err error) *Error {
	if slow, ok := errors.AsType[*transport.SlowError](err); ok {
		said := asError(slow.Err)
		said.Message, said.Hint = slow.Error(), "raise Timeout, or see with EXPLAIN why it is slow"
		return said
	}
	failed, ok := errors.AsType[*transport.ConnectionError](err)
	if !ok {
		said, _ := errors.AsType[*Error](err)
		return said
	}
	said := &Error{Code: codeUnavailable, Message: failed.Error()}
	if errors.As(err, new(*tls.CertificateVerificationError)) {
		said.Hint = "give the text of the server's ca.crt as CA"
	} else if !failed.Connected {
		said.Hint = "is the server running there?"
	}
	return said
}
