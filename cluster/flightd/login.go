package flightd

import (
	"cmp"
	"encoding/base64"
	"errors"
	"strings"

	"github.com/apache/arrow/go/v17/arrow/flight"
	"github.com/apache/arrow/go/v17/arrow/flight/flightsql"
	"google.golang.org/grpc/metadata"

	"github.com/musterdb/muster/cluster/auth"
	"github.com/musterdb/muster/cluster/listener"
	"github.com/musterdb/muster/cluster/protocol/consistency"
	"github.com/musterdb/muster/query/diag"
)

// noLogin is the bearer of a caller who did not have to log in. Drivers fail on a handshake without a bearer.
const noLogin = "none"

func (c *call) login() error {
	svc := c.server.service.Load()
	if svc == nil {
		c.probation().Lift() // nobody can log in yet
		return diag.New(diag.Unavailable, diag.Span{}, "recovering: the server reads its data folder, or waits to join a cluster").
			WithHint("try again in a moment; GET /readyz on its port of HTTP says which")
	}
	ctx := c.ctx
	if c.method == getFlightInfo || c.method == doGet {
		ctx = consistency.BeforeStatement(ctx)
	}
	given, err := credentialsOf(c.header("authorization"))
	given.Forwarded = listener.IsForwarded(func(header string) []string { return metadata.ValueFromIncomingContext(c.ctx, strings.ToLower(header)) })
	if err == nil {
		c.session, err = svc.Identify(ctx, given, c.client())
	}
	if err == nil && c.method != doGet && c.method != doAction {
		err = c.session.CountRequest()
	}
	if err == nil {
		c.probation().Lift()
	}
	return err
}

// These calls count against the caller's rate once their request is read, unless they only finish a statement. A driver reports
// their refusal as that of the statement, which may have written already.
const (
	doGet    = "/arrow.flight.protocol.FlightService/DoGet"
	doAction = "/arrow.flight.protocol.FlightService/DoAction"
)

const getFlightInfo = "/arrow.flight.protocol.FlightService/GetFlightInfo"

// finishingActions ask for no new work.
var finishingActions = []string{
	flightsql.ClosePreparedStatementActionType, flight.CloseSessionActionType, flight.CancelFlightInfoActionType, flightsql.CancelQueryActionType,
}

// refuse returns the error of a call whose request was not read. A ticket may be that of a write, which ran when it was given out.
func (c *call) refuse(err error) error {
	if known, ok := errors.AsType[*diag.Error](err); ok && known.SaysTryAgain() && c.method == doGet {
		return new(*known).WithHint("fetch the same ticket in a moment; do not execute a write anew, for it took effect when its ticket was given")
	}
	return err
}

func (c *call) probation() *listener.Probation { return listener.ProbationOf(c.conn.Conn) }

// holdBack waits for the turn of an answer to a call without a valid login. Such a call has no place among maxCalls.
func (c *call) holdBack() {
	if s := c.server; s.cfg.Exposed && s.service.Load() != nil {
		c.probation().CountRequest()
		s.strangers.HoldBack(c.ctx, c.client()) // if too many wait, the answer costs no more than a reset
	}
}

// client returns where the call comes from.
func (c *call) client() string {
	return listener.ClientBehind(c.server.cfg.Proxies, c.conn.RemoteAddr().String(), metadata.ValueFromIncomingContext(c.ctx, "x-forwarded-for"))
}

// credentialsOf reads the header authorization. Some drivers pad their base64 and some do not.
func credentialsOf(header string) (auth.Credentials, error) {
	scheme, value, _ := strings.Cut(header, " ")
	switch value = strings.TrimSpace(value); {
	case header == "", header == "Bearer "+noLogin:
		return auth.Credentials{}, nil
	case strings.EqualFold(scheme, "Bearer") && value != "":
		return auth.Credentials{Token: value}, nil
	case strings.EqualFold(scheme, "Bearer"):
		return auth.Credentials{}, diag.New(diag.Unauthenticated, diag.Span{}, "the header authorization has no token after Bearer").
			WithHint("check whether the variable or the file that should hold the token is empty")
	case strings.EqualFold(scheme, "Basic"):
		pair, err := base64.RawStdEncoding.DecodeString(strings.TrimRight(value, "="))
		if user, password, ok := strings.Cut(string(pair), ":"); ok && err == nil {
			return auth.Credentials{User: user, Password: password}, nil
		}
	}
	return auth.Credentials{}, diag.New(diag.Unauthenticated, diag.Span{}, "the header authorization cannot be read").
		WithHint("send Bearer and a token, or Basic and user:password in base64")
}

// Handshake gives a bearer for the credentials of the call. Some drivers look for it in the header and some in the trailer.
func (*service) Handshake(stream flight.FlightService_HandshakeServer) error {
	bearer, err := callOf(stream.Context()).session.Ticket()
	if err != nil {
		return err
	}
	header := metadata.Pairs("authorization", "Bearer "+cmp.Or(bearer, noLogin))
	stream.SetTrailer(header)
	return stream.SendHeader(header)
}
