package api

import (
	"context"
	"net"
	"slices"
	"strconv"
	"time"

	"github.com/musterdb/muster/cluster/api/audit"
	"github.com/musterdb/muster/cluster/api/internal/policy"
	"github.com/musterdb/muster/cluster/auth"
	"github.com/musterdb/muster/cluster/auth/serveradmin"
	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/listener"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/storage/schema"
)

var errNoCredentials = diag.New(diag.Unauthenticated, diag.Span{}, "the server requires a login, and the request has none").
	WithHint("send a token, or a user and a password")

// turningLoginOn says how a server comes to require a login.
const turningLoginOn = "start the server with --login, which shows the token of a first administrator"

var errForwarded = diag.New(diag.Unauthenticated, diag.Span{},
	"the request came through a proxy, so it must log in, although this server runs without --login").
	WithHint("%s, and send a token; --insecure lets everybody who reaches the proxy do everything", turningLoginOn)

// Login returns the session of whoever has the credentials. A frontend calls it for every request, which counts against the principal's
// rate limit; client is the request's address.
//
// Unless Config.RequireLogin is set, a request without credentials may do everything. So may one with any credentials, as long as no token
// or user was ever created, because some drivers insist on a user. Neither holds for a forwarded request, unless Config.TrustForwarded is set.
func (s *Service) Login(ctx context.Context, c auth.Credentials, client string) (*Session, error) {
	session, err := s.Identify(ctx, c, client)
	if err == nil {
		err = session.CountRequest()
	}
	if err != nil {
		return nil, err
	}
	return session, nil
}

// Identify is Login without the rate limit. It is for a request that may only finish an earlier one, and must then not be refused. If the
// request turns out to be a new one, the frontend calls CountRequest.
func (s *Service) Identify(ctx context.Context, c auth.Credentials, client string) (*Session, error) {
	if session := provisionalSession(ctx, s, c, client); session != nil {
		return session, nil
	}
	session := s.As(Caller{Client: client})
	none := c.IsEmpty()
	// The credentials may just have been created through another node. A failure to synchronise is ignored, since an operator must get in
	// without a quorum.
	if !none {
		s.node.TrySyncCatalog(ctx)
	}
	if !s.cfg.RequireLogin && (none || !s.checksCredentials()) {
		if c.Forwarded && !s.cfg.TrustForwarded {
			return nil, session.refuseLogin(errForwarded)
		}
		return session, nil
	}
	var err error = errNoCredentials
	if !none {
		session.who, err = s.logins.Login(ctx, c, listener.ClientOf(hostOf(client)), time.Now())
	}
	if err != nil {
		return nil, session.refuseLogin(err)
	}
	return session, nil
}

// checksCredentials says whether credentials that are given decide what a caller may do. It matters whether there ever were principals,
// not whether there are any now: dropping the last one must not make its token valid for everything.
func (s *Service) checksCredentials() bool {
	return s.cfg.RequireLogin || s.node.Catalog().HadPrincipals()
}

// WantsCredentials says whether a protocol whose clients give credentials only on request must ask for them.
func (s *Service) WantsCredentials(ctx context.Context) bool {
	if !s.checksCredentials() {
		s.node.TrySyncCatalog(ctx) // the first token may just have been created through another node
	}
	return s.checksCredentials()
}

// CountRequest counts a request against the caller's rate, or refuses it.
func (s *Session) CountRequest() error {
	if s.anonymous() {
		return nil
	}
	if err := s.who.Admit(); err != nil {
		return s.refuseLogin(err)
	}
	return nil
}

func (s *Session) refuseLogin(why error) error {
	s.recordAudit(s.auditEvent(policy.Login("login"), ""), 0, 0, why)
	return why
}

func hostOf(client string) string {
	if host, _, err := net.SplitHostPort(client); err == nil {
		return host
	}
	return client
}

// Ticket returns a bearer token that logs in as the same principal on every node: a new one for a user who gave a password, else the one
// that the session came with. It is empty without a login.
func (s *Session) Ticket() (bearer string, err error) {
	if err := s.stillValid(); err != nil {
		return "", err
	}
	return s.who.Ticket(time.Now()), nil
}

// Principal returns a key of the caller, which is the same on every node and never that of another caller. It is empty without a login.
func (s *Session) Principal() string {
	if s.anonymous() {
		return ""
	}
	return s.who.Name + "#" + strconv.FormatUint(s.who.ID, 10)
}

// Limits returns the options of the caller's token or user. Without a login there are none.
func (s *Session) Limits() auth.Limits {
	if s.anonymous() {
		return auth.Limits{}
	}
	return s.who.Limits
}

// name returns the name of the token or user. It is empty without a login.
func (s *Session) name() string {
	if s.anonymous() {
		return ""
	}
	return s.who.Name
}

// anonymous says that the caller did not have to log in, and may do everything.
func (s *Session) anonymous() bool { return s.who.Principal == nil }

// StillValid refuses a session whose access has ended since the login. A frontend that buffers rows calls it before it hands them to its
// client.
func (s *Session) StillValid() error { return s.stillValid() }

// stillValid refuses a session whose principal was dropped, restricted or has expired since the login.
func (s *Session) stillValid() error {
	switch {
	case s.anonymous():
		return nil
	case s.who.Valid().Err() != nil:
		return context.Cause(s.who.Valid())
	case s.who.Expired(time.Now().UnixMilli()):
		return s.who.ExpiryError()
	}
	return nil
}

// FirstAdmin creates the token admin if nobody administers the server, and returns its secret, which the server shows once. Otherwise
// it returns "", also on all but one of several nodes that start together. given, if not empty, is the secret to use. A secret that
// was taken away from an administrator is not used again: the server then logs what to do, and runs without an administrator.
func (s *Service) FirstAdmin(ctx context.Context, given string) (token string, err error) {
	token = given
	if token == "" {
		token = auth.NewToken()
	}
	if !auth.IsToken(token) {
		return "", diag.New(diag.Invalid, diag.Span{}, "a token is mst_ and 32 to 128 random letters and digits").
			WithHint("make one with: echo mst_$(openssl rand -hex 32)")
	}
	// Only a current catalog can tell that there is no administrator. A node that starts first must wait for the others, and for
	// a restore to repeat the drops that came after its backup.
	for synced := false; !synced; {
		synced = s.node.TrySyncCatalog(ctx) && !isBeingRestored(s.node.Catalog())
		if slices.ContainsFunc(s.node.Catalog().Principals(), administers) || ctx.Err() != nil {
			return "", ctx.Err()
		}
		if !synced {
			s.cfg.Logger.Warn("waiting for a quorum, to learn whether the cluster has an administrator")
			time.Sleep(time.Second)
		}
	}
	if given != "" && s.node.Catalog().MayBeSpent(auth.HashToken(given)) {
		s.cfg.Logger.Error("the server has no administrator, and the token of --admin-token-file is not used, because it may be one that was dropped; " +
			"start once with --recover-admin, and create an administrator with the token that it prints")
		return "", nil
	}
	err = s.createAdmin(ctx, serveradmin.FirstName, token, auth.Limits{})
	switch {
	// Another node has created the token first, and shows its secret.
	case hasCode(err, diag.Conflict):
		return "", nil
	case err != nil:
		return "", err
	}
	return token, nil
}

func isBeingRestored(cat *catalog.Catalog) bool {
	placed := cat.Placement()
	return placed != nil && placed.Restoring
}

// RecoverAdmin creates a token that administers the server for an hour, for an operator who has the machine and lost the secrets. No
// frontend offers it.
func (s *Service) RecoverAdmin(ctx context.Context) (token string, err error) {
	token = auth.NewToken()
	now := time.Now()
	name := "recovery_" + strconv.FormatInt(now.UnixMilli(), 10)
	if err := s.createAdmin(ctx, name, token, auth.Limits{Expires: now.Add(time.Hour).UnixMilli()}); err != nil {
		return "", err
	}
	return token, nil
}

func (s *Service) createAdmin(ctx context.Context, name, token string, limits auth.Limits) error {
	err := s.node.ChangePrincipal(ctx, &auth.Change{Name: name, Put: &auth.Principal{
		Created: time.Now().UnixMilli(), TokenHash: auth.HashToken(token), Limits: limits,
		Grants: map[schema.BaseID]auth.Roles{auth.EveryBase: auth.Admin},
	}})
	s.recordAudit(audit.Event{Action: "CREATE TOKEN at the start", Statement: "CREATE TOKEN " + name + " ROLES admin ON *"}, 0, 0, err)
	return err
}

func administers(p *auth.Principal) bool {
	return serveradmin.HasRole(p) && !p.Expired(time.Now().UnixMilli())
}
