package write

import (
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/calendar"
	"github.com/musterdb/muster/query/diag"
)

// How long an old secret goes on signing.
const (
	defaultOverlap = calendar.Day
	maxOverlap     = 30 * calendar.Day
)

// HeaderValue returns the value of one of a trigger's headers.
func HeaderValue(s *ast.CreateTrigger, h ast.Header, opt bind.Options) (string, error) {
	return textOf(s, h.Value, "the value of a header", opt)
}

// Rotation binds ROTATE SECRET: the new secret, empty if none is given, and the overlap in ms.
func Rotation(s *ast.ControlTrigger, opt bind.Options) (secret string, overlap int64, err error) {
	if secret, err = textOf(s, s.Secret, "the secret", opt); err != nil || s.Overlap == nil {
		return secret, defaultOverlap, err
	}
	d, err := calendar.ParseDuration(s.Overlap.Text)
	if err != nil || d.Months != 0 || d.MS > maxOverlap {
		return "", 0, diag.New(diag.Limit, s.Overlap.At, "the old secret signs for at most %s", calendar.FormatDuration(maxOverlap)).
			WithHint("without OVERLAP it signs for %s, and with OVERLAP 0s no more", calendar.FormatDuration(defaultOverlap))
	}
	return secret, d.MS, nil
}
