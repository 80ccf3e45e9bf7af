package api

import (
	"context"
	"time"

	"github.com/musterdb/muster/cluster/auth"
	"github.com/musterdb/muster/cluster/protocol/consistency"
)

// A login must see what was just granted or revoked through another node, which costs a round trip. A statement makes that trip
// anyway. So a request that is one statement is logged in provisionally, by what this node knows, and again once the statement has
// synchronised the catalog. That is before its access check, so a provisional login opens nothing.

// provisionalSession returns the session of a bearer that this node knows, or nil if the login must synchronise the catalog itself.
func provisionalSession(ctx context.Context, s *Service, c auth.Credentials, client string) *Session {
	// A password is left out: one that was just changed would count as a failed guess.
	if c.Token == "" || !consistency.StatementFollows(ctx) {
		return nil
	}
	// A node without others synchronises for nothing, and keeps the fast path of point queries.
	if cluster := s.node.Catalog().Placement(); cluster == nil || len(cluster.Nodes) < 2 {
		return nil
	}
	who, err := s.logins.Login(ctx, c, "", time.Now())
	if err != nil {
		return nil
	}
	return &Session{Service: s, caller: Caller{Client: client}, who: who, provisional: c.Token}
}

// confirmLogin returns the session that a provisional one has by the catalog as it is now. Any other is returned as it is. isCurrent
// says that the catalog was just synchronised.
func confirmLogin(ctx context.Context, s *Session, isCurrent bool) (*Session, error) {
	if s.provisional == "" {
		return s, nil
	}
	if !isCurrent {
		s.node.TrySyncCatalog(ctx) // a failure is ignored, as in Identify
	}
	who, err := s.logins.Login(ctx, auth.Credentials{Token: s.provisional}, "", time.Now())
	if err != nil {
		return s, err
	}
	return &Session{Service: s.Service, caller: s.caller, who: who}, nil
}
