package stall

import (
	"errors"
	"testing"
)

func TestStallNamesNoContact(t *testing.T) {
	for text, want := range map[string]string{
		`the segment "a b" failed: the events of contact "an\"na" are many`: `the segment "a b" failed: the events of contact '…' are many`,
		`it failed: the statement's value ('o''neil') is the base's`:        `it failed: the statement's value ('…') is the base's`,
	} {
		if got := Text(errors.New(text)); got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}
