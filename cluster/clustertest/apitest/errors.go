package apitest

import (
	"errors"
	"fmt"
	"testing"

	"github.com/musterdb/muster/query/diag"
)

// Code returns an error's code and its message.
func Code(err error) (diag.Code, string) {
	var known *diag.Error
	if !errors.As(err, &known) {
		return "", fmt.Sprint(err)
	}
	return known.Code, known.Msg
}

// HasCode says whether an error has a code.
func HasCode(err error, want diag.Code) bool {
	got, _ := Code(err)
	return got == want
}

// WantCode fails the test unless an error has a code.
func WantCode(t *testing.T, err error, want diag.Code) {
	t.Helper()
	if !HasCode(err, want) {
		t.Errorf("%v, want %s", err, want)
	}
}
