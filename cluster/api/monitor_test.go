package api

import (
	"testing"

	"github.com/musterdb/muster/cluster/api/internal/policy"
	"github.com/musterdb/muster/query/diag"
)

func TestMonitorIsNoRoleOnAnyBase(t *testing.T) {
	t.Parallel()
	root := openService(t)
	secret := newToken(t, root, "m ROLES monitor ON *")
	s := loggedIn(t, root, secret)
	if err := s.RequireMonitor(t.Context(), "metrics"); err != nil {
		t.Error(err)
	}
	wantCode(t, s.require(t.Context(), policy.Server("profile")), diag.Forbidden)
	for _, base := range []string{"shop", "shoq"} {
		_, err := s.Schema(base)
		wantCode(t, err, diag.Forbidden)
	}
	converse(t, s, `SHOW BASES =>
		SHOW ATTRIBUTES => FORBIDDEN
		SHOW GRANTS => m | token | * | monitor`)
	converse(t, root, `GRANT monitor ON shop TO m => INVALID
		CREATE TOKEN boss ROLES admin, monitor ON *
		REVOKE monitor ON * FROM boss => INVALID
		GRANT count ON shop TO m`)
	converse(t, s, "SHOW BASES") // a grant ends no session
	converse(t, root, "REVOKE monitor ON * FROM m")
	for _, s := range []*Session{s, loggedIn(t, root, secret)} {
		wantCode(t, s.RequireMonitor(t.Context(), "metrics"), diag.Forbidden)
	}

}
