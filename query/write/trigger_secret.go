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
	if secret, err = textOf(s, s.Secret, "the secret", opt); err == nil {
		overlap, err = overlapOf(s.Overlap, "secret signs", "signs")
	}
	return secret, overlap, err
}

// overlapOf returns the ms behind OVERLAP, which may be left out. The words say what the old secret does meanwhile.
func overlapOf(l *ast.Literal, itDoes, does string) (int64, error) {
	if l == nil {
		return defaultOverlap, nil
	}
	d, err := calendar.ParseDuration(l.Text)
	if err != nil || d.Months != 0 || d.MS > maxOverlap {
		return 0, diag.New(diag.Limit, l.At, "the old %s for at most %s", itDoes, calendar.FormatDuration(maxOverlap)).
			WithHint("without OVERLAP it %s for %s, and with OVERLAP 0s no more", does, calendar.FormatDuration(defaultOverlap))
	}
	return d.MS, nil
}
