package peer

import (
	"bytes"
	"encoding/gob"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/musterdb/muster/query/diag"
)

var (
	// ErrUnreachable says that no handler has run, so the call may be made again.
	ErrUnreachable = errors.New("the node cannot be reached")
	// ErrBroken says that the handler may or may not have run.
	ErrBroken = errors.New("the connection to the node broke")
	// ErrTooLarge says that a message was not sent because of its size.
	ErrTooLarge = fmt.Errorf("a message between nodes has more than %d MiB", maxMessage>>20)

	errProtocol = errors.New("the other side does not follow the protocol of Muster's nodes")
	errRefused  = errors.New("connection refused")
	errNoTLS    = errors.New("connections between nodes need certificates")
)

func unreachable(who string, cause error) error {
	return fmt.Errorf("%w: %s: %w", ErrUnreachable, who, cause)
}

// NotServed says whether a node has refused a call because it has no handler of that name. The refusal travels as a text.
func NotServed(err error) bool {
	return errors.Is(err, ErrUnreachable) && strings.Contains(err.Error(), errNotServed.Error())
}

// NotListening says whether the machine at a node's address has refused the connection, so that the node does not run there.
func NotListening(err error) bool { return errors.Is(err, errRefused) }

// opaque keeps only the text of a connection's error. Its io.EOF must not look like the end of a stream,
// nor its timeout like that of the caller's context.
func opaque(err error) error { return errors.New(err.Error()) }

// wireError is an error as it is sent.
type wireError struct {
	Text      string
	Sentinels []string
	Diag      *diag.Error
}

// remoteError has the text of another node's error and wraps what is known of its causes.
type remoteError struct {
	text   string
	causes []error
}

func (e *remoteError) Error() string   { return e.text }
func (e *remoteError) Unwrap() []error { return e.causes }

// encodeError returns no bytes for nil.
func (n *Network) encodeError(err error) []byte {
	if err == nil {
		return nil
	}
	w := wireError{Text: err.Error()}
	errors.As(err, &w.Diag)
	for _, sentinel := range n.cfg.Errors {
		if errors.Is(err, sentinel) {
			w.Sentinels = append(w.Sentinels, sentinel.Error())
		}
	}
	var b bytes.Buffer
	_ = gob.NewEncoder(&b).Encode(w) // texts and numbers into memory
	return b.Bytes()
}

func (n *Network) decodeError(data []byte) error {
	if len(data) == 0 {
		return nil
	}
	var w wireError
	if gob.NewDecoder(bytes.NewReader(data)).Decode(&w) != nil {
		return errProtocol
	}
	var causes []error
	if w.Diag != nil && !slices.Contains(w.Sentinels, w.Diag.Error()) {
		causes = append(causes, w.Diag)
	}
	for _, sentinel := range n.cfg.Errors {
		if slices.Contains(w.Sentinels, sentinel.Error()) {
			causes = append(causes, sentinel)
		}
	}
	switch {
	case len(causes) == 0 && w.Diag != nil: // a sentinel of another release
		causes = append(causes, w.Diag)
	case len(causes) == 1 && causes[0].Error() == w.Text:
		return causes[0]
	}
	return &remoteError{w.Text, causes}
}
