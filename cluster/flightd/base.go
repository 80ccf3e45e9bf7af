package flightd

import (
	"cmp"
	"context"
	"errors"
	"net/http"
	"net/url"

	"github.com/apache/arrow/go/v17/arrow/flight"
	"google.golang.org/grpc/metadata"

	"github.com/musterdb/muster/cluster/api"
	"github.com/musterdb/muster/query/phrase"
)

// baseCookie carries the session option catalog, so that the server need not remember it.
const baseCookie = "muster_base"

// base returns the base that the call names, or "".
func (c *call) base() string {
	request := http.Request{Header: http.Header{"Cookie": metadata.ValueFromIncomingContext(c.ctx, "cookie")}}
	name := c.baseHeader()
	if cookie, err := request.Cookie(baseCookie); name == "" && err == nil {
		return unescaped(cookie.Value)
	}
	return name
}

// baseHeader also takes database, which tools send that were written for other servers.
func (c *call) baseHeader() string { return unescaped(cmp.Or(c.header("base"), c.header("database"))) }

// unescaped reads %XX, without which a header holds ASCII only.
func unescaped(value string) string {
	if plain, err := url.PathUnescape(value); err == nil {
		return plain
	}
	return value
}

// withBaseHint tells a caller who named no base how this protocol names one.
func withBaseHint(err error) error {
	if !errors.Is(err, api.ErrNoBase) {
		return err
	}
	return new(*api.ErrNoBase).WithHint("send the header base: in ADBC as the option adbc.flight.sql.rpc.call_header.base, in JDBC as ?base= of the URL")
}

// SetSessionOptions takes catalog, which is the base.
func (*actions) SetSessionOptions(ctx context.Context, req *flight.SetSessionOptionsRequest) (*flight.SetSessionOptionsResult, error) {
	c := callOf(ctx)
	result := &flight.SetSessionOptionsResult{Errors: map[string]*flight.SetSessionOptionsResultError{}}
	for name, value := range req.SessionOptions {
		if name != "catalog" {
			result.Errors[name] = &flight.SetSessionOptionsResultError{Value: flight.SetSessionOptionsResultErrorInvalidName}
			continue
		}
		base := value.GetStringValue()
		if fixed := c.baseHeader(); fixed != "" && fixed != base {
			return nil, invalid("the header of this connection names the base %s", phrase.Name(fixed)).WithHint("open another connection, or leave the header out")
		}
		if _, err := c.session.Schema(base); err != nil {
			return nil, err
		}
		if err := c.SetHeader(metadata.Pairs("set-cookie", baseCookie+"="+url.PathEscape(base))); err != nil {
			return nil, err
		}
	}
	return result, nil
}

// GetSessionOptions returns the base as catalog.
func (*actions) GetSessionOptions(ctx context.Context, _ *flight.GetSessionOptionsRequest) (*flight.GetSessionOptionsResult, error) {
	options, err := flight.NewSessionOptionValues(map[string]any{"catalog": callOf(ctx).base(), "schema": ""})
	return &flight.GetSessionOptionsResult{SessionOptions: options}, err
}

// CloseSession has nothing to free.
func (*actions) CloseSession(context.Context, *flight.CloseSessionRequest) (*flight.CloseSessionResult, error) {
	return &flight.CloseSessionResult{Status: flight.CloseSessionResultClosed}, nil
}
