package api

import (
	"context"
	"maps"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/protocol"
	"github.com/musterdb/muster/cluster/webhook"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/calendar"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/write"
	"github.com/musterdb/muster/storage/schema"
)

// This file has the credentials that a trigger presents to its receiver: its secret and its headers. No message here repeats one that the
// caller gave.

// checkSecret refuses a malformed secret. given is the secret's expression in the statement, or nil if it has none.
func checkSecret(secret string, given ast.Expr) error {
	if _, err := webhook.ParseSecret(secret); given != nil && err != nil {
		return diag.New(diag.Invalid, given.Span(), "%v", err).
			WithHint("leave the option out to get one, or make one with: echo whsec_$(openssl rand -base64 24)")
	}
	return nil
}

// boundHeaders returns the headers of CREATE TRIGGER by their canonical names, nil if it has none.
func (x *execution) boundHeaders(stmt *ast.CreateTrigger, sch *schema.Schema, url string) (map[string]string, error) {
	if len(stmt.Headers) == 0 {
		return nil, nil
	}
	if len(stmt.Headers) > webhook.MaxHeaders {
		return nil, diag.New(diag.Limit, stmt.Headers[webhook.MaxHeaders].Name.At, "a trigger adds at most %d headers", webhook.MaxHeaders).
			WithHint("constants can also be sent as fields: fields = ('spring' AS campaign)")
	}
	headers := map[string]string{}
	for _, h := range stmt.Headers {
		name := http.CanonicalHeaderKey(h.Name.Text)
		switch err := webhook.CheckHeaderName(name); {
		case err != nil:
			return nil, diag.New(diag.Invalid, h.Name.At, "%v", err).WithHint("write a name such as 'Authorization' or 'X-Api-Key'")
		case headers[name] != "":
			return nil, diag.New(diag.Invalid, h.Name.At, "the header %s is given twice", name).WithHint("leave one out")
		case name == "Authorization" && webhook.HasLogin(url):
			return nil, diag.New(diag.Invalid, h.Name.At, "the URL has a user, which is sent as Authorization too").WithHint("leave one of them out")
		}
		value, err := write.HeaderValue(stmt, h, x.bindOptions(sch))
		if err != nil {
			return nil, err
		}
		if err := webhook.CheckHeaderValue(value); err != nil {
			return nil, diag.New(diag.Invalid, h.Value.Span(), "%v", err).WithHint("a token that was read from a file often ends with a line break")
		}
		headers[name] = value
	}
	return headers, nil
}

// headersLost returns the part of an answer that names the headers which a replacement did not repeat. Unlike the secret they are not
// carried over: whoever may give the trigger another URL could then read them.
func headersLost(old *catalog.Trigger, next *catalog.TriggerDefinition) string {
	lost := slices.DeleteFunc(slices.Sorted(maps.Keys(old.Headers)), func(name string) bool { return next.Headers[name] != "" })
	if len(lost) == 0 {
		return ""
	}
	return "; it no longer sends the header " + strings.Join(lost, ", nor ")
}

// boundRotation checks ROTATE SECRET. The secret is empty if the server is to make one.
func (x *execution) boundRotation(stmt *ast.ControlTrigger, sch *schema.Schema) (*catalog.Rotation, error) {
	secret, overlap, err := write.Rotation(stmt, x.bindOptions(sch))
	if err != nil {
		return nil, err
	}
	// The overlap is measured by the wall clock, as the header webhook-timestamp is, and not by the base's clock.
	now := time.Now().UnixMilli()
	return &catalog.Rotation{Secret: secret, At: now, Until: now + overlap}, checkSecret(secret, stmt.Secret)
}

// rotateSecret runs ROTATE SECRET. The old secret may go on signing for a while, so that the receiver has time to switch.
func (x *execution) rotateSecret(ctx context.Context, stmt *ast.ControlTrigger, sch *schema.Schema, t *catalog.Trigger) error {
	r, err := x.boundRotation(stmt, sch)
	if err != nil {
		return err
	}
	note := "the old one signs no more"
	if r.Until > r.At {
		note = "the old one signs too until " + calendar.FormatTimestamp(r.Until)
	}
	if stmt.Secret == nil {
		r.Secret = webhook.NewSecret()
		note += "; the new one" + protocol.SecretFollows + r.Secret
	}
	err = x.node.ChangeTrigger(ctx, sch, catalog.OpRotateSecret, &catalog.TriggerChange{Name: t.Name, Rotation: r})
	return x.confirm(err, "trigger %s has a new secret, and %s", t.Name, note)
}
