// Package usererror decides under which code a client is told of an error that has none yet.
package usererror

import (
	"context"
	"errors"

	"github.com/musterdb/muster/query/diag"
)

// Of returns the *diag.Error in err, which callers must copy before they change it. Without one, the end of a context is CANCELED,
// since it is no fault of the server, and anything else is INTERNAL. subject names the work that ended, such as "statement".
func Of(err error, subject string) *diag.Error {
	if known, ok := errors.AsType[*diag.Error](err); ok {
		return known
	}
	if errors.Is(err, context.Canceled) || errors.Is(err, context.DeadlineExceeded) {
		return diag.New(diag.Canceled, diag.Span{}, "the %s was cancelled", subject)
	}
	return diag.New(diag.Internal, diag.Span{}, "%v", err)
}
