package api

import (
	"context"

	"github.com/musterdb/muster/query/diag"
)

// RequireAdmin refuses a caller who does not administer the server. what names the operator's request, such as "metrics".
func (s *Session) RequireAdmin(_ context.Context, what string) error {
	if s.anonymous() || administers(s.who.Principal) {
		return s.stillValid()
	}
	return diag.New(diag.Forbidden, diag.Span{}, "%s needs the role admin on *", what)
}
