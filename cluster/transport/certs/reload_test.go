package certs

import (
	"io/fs"
	"testing"
)

// A key that was unreadable until it got another owner looks as it did.
func TestReloadReadsWhatLooksUnchanged(t *testing.T) {
	var failure error
	reads := 0
	r := must(newReloading(func() (*int, error) { reads++; return new(reads), failure }, t.TempDir()))
	if err := r.reload(); err != nil || *r.current() != 2 {
		t.Errorf("after a reload the value is that of read %d: %v", *r.current(), err)
	}
	failure = fs.ErrPermission
	if err := r.reload(); err == nil || *r.current() != 2 {
		t.Errorf("after a reload that failed the value is that of read %d: %v", *r.current(), err)
	}
}
