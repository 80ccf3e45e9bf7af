package tabular

import (
	"bufio"
	"errors"
	"io"
	"strings"
)

// ErrEmpty matches the error of a file that holds nothing, or only white space once it is decompressed.
var ErrEmpty = errors.New("the file is empty")

// emptyError is ErrEmpty with the advice for one format.
type emptyError struct{ error }

// Is matches ErrEmpty.
func (emptyError) Is(target error) bool { return target == ErrEmpty }

// Unwrap returns the error that has the advice.
func (e emptyError) Unwrap() error { return e.error }

var (
	errEmpty         = emptyError{&Problem{ErrEmpty.Error(), "save or fetch it once more"}}
	errEmptyOfHeader = emptyError{&Problem{ErrEmpty.Error(), "its first line must name the columns; save or fetch it once more"}}
	errEmptyJSON     = emptyError{errors.New("it is empty; JSON is an array of objects, or one object")}
)

// holdsNothing says whether a stream has only white space. It waits for no byte after the first other one, since a request may arrive slowly.
func holdsNothing(r *bufio.Reader) bool {
	for n := 1; n <= layoutBytes; n++ {
		head, err := r.Peek(n)
		if err != nil {
			return errors.Is(err, io.EOF)
		}
		if strings.IndexByte(" \t\r\n", head[n-1]) < 0 {
			return false
		}
	}
	return false
}

// refuseEmpty returns the error of an empty file. Lines of JSON have none, because they need no header and no brackets.
func refuseEmpty(format Format, header Header) error {
	switch {
	case format == NDJSON:
		return nil
	case format == JSON:
		return errEmptyJSON
	case format == CSV && header == HeaderFirst:
		return errEmptyOfHeader
	}
	return errEmpty
}
