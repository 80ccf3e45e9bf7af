package tabular

import (
	"errors"
	"strings"

	"github.com/musterdb/muster/storage/schema"
)

// Cause is why a row was rejected, as data. A client words it by its code, and shows the reason of a row without one as it is.
type Cause struct {
	Code  CauseCode   // may be empty
	Value string      // the cell, if the code concerns one
	Type  schema.Type // that it does not fit
	// Problem is the reason without its advice on what to write. It is empty if there is no such advice.
	Problem string
	Choices []Choice // options, each of which may let the row in
}

// CauseCode names a kind of rejection. Programs act on it, so a code never changes its meaning.
type CauseCode string

// The kinds of rejections.
const (
	CauseWrongType       CauseCode = "wrong_type"       // the value does not fit the type of its field
	CauseTwoReadings     CauseCode = "two_readings"     // it can be read in several ways
	CauseNoID            CauseCode = "no_id"            // the row names no contact
	CauseNoContact       CauseCode = "no_contact"       // nobody has the value of BY
	CauseSeveralContacts CauseCode = "several_contacts" // several have it
	CauseSuppressed      CauseCode = "suppressed"       // the row is that of a person who was erased and blocked
)

// advisedError is an error that proposes options.
type advisedError struct {
	error
	advice  string // follows the message; may be empty
	choices []Choice
}

func advise(err error, advice string, choices ...Choice) error {
	return &advisedError{err, advice, choices}
}

func (e *advisedError) Error() string {
	return Notice{Text: e.error.Error(), Advice: e.advice}.String()
}
func (e *advisedError) Unwrap() error { return e.error }

// CauseOf returns the Problem and the Choices of an error of reading.
func CauseOf(err error) Cause {
	advised, ok := errors.AsType[*advisedError](err)
	if !ok {
		return Cause{}
	}
	return Cause{Problem: advised.error.Error(), Choices: advised.choices}
}

// causeOfFault returns what a row that cannot be read proposes, or nil.
func causeOfFault(reason string) *Cause {
	if !strings.HasSuffix(reason, notUTF8+"; "+sayEncoding) {
		return nil
	}
	return &Cause{Problem: notUTF8, Choices: []Choice{commonEncoding}}
}
