package api

import (
	"context"
	"errors"
	"maps"
	"slices"
	"strings"

	"github.com/musterdb/muster/cluster/api/internal/describe"
	"github.com/musterdb/muster/cluster/auth"
	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/webhook"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/lex"
	"github.com/musterdb/muster/query/parse"
	"github.com/musterdb/muster/query/write"
	"github.com/musterdb/muster/storage/schema"
)

// ALTER TRIGGER is CREATE OR REPLACE TRIGGER of the stored definition with the changes made in it. So the two have the same checks,
// and an option that can be written back can be altered.

// alterAttempts bounds how often ALTER TRIGGER begins anew because the trigger has been revised meanwhile, as each erasure does.
const alterAttempts = 10

// alteration is an ALTER TRIGGER, bound.
type alteration struct {
	replacement *ast.CreateTrigger
	change      *catalog.TriggerChange
	old         *catalog.Trigger
}

func (x *execution) alterTrigger(ctx context.Context, stmt *ast.AlterTrigger) error {
	for attempt := 1; ; attempt++ {
		sch, err := x.schema()
		if err != nil {
			return err
		}
		a, err := x.boundAlteration(stmt, sch)
		if err != nil {
			return err
		}
		err = x.putTrigger(ctx, a.replacement, sch, a.change, a.old, "changed")
		if !hasCode(err, diag.Conflict) || attempt == alterAttempts {
			return err
		}
		if err := x.node.SyncCatalog(ctx); err != nil {
			return err
		}
	}
}

func checkAlterTrigger(x *execution, stmt *ast.AlterTrigger, sch *schema.Schema, _ bind.Options) error {
	_, err := x.boundAlteration(stmt, sch)
	return err
}

func (x *execution) boundAlteration(stmt *ast.AlterTrigger, sch *schema.Schema) (*alteration, error) {
	old, err := describe.FindTrigger(x.node.Catalog(), sch, stmt.Name)
	if err != nil {
		return nil, err
	}
	// The mask comes first, since the errors of binding quote the stored fields.
	if err := x.policy(sch).Mask.CheckTrigger(&old.TriggerDefinition); err != nil {
		return nil, err
	}
	// The stored text is parsed as if it followed the caller's. So the place of an error tells which of the two it is about.
	given := len(x.req.Text)
	literal := func(_, value string) string { return lex.Quote(value, '\'') }
	stored, err := parse.Statement(strings.Repeat(" ", given) + describe.TriggerText(old, sch, literal))
	if err != nil { // which may quote a secret
		return nil, diag.New(diag.Invalid, stmt.Name.At, "the trigger's definition cannot be read back").WithHint("write it whole, with CREATE OR REPLACE TRIGGER")
	}
	a := &alteration{old: old}
	a.replacement, err = write.AlteredTrigger(stored.(*ast.CreateTrigger), stmt, sch)
	if err != nil {
		return nil, err
	}
	a.change, _, err = x.boundTrigger(a.replacement, sch)
	if known, ok := errors.AsType[*diag.Error](err); ok && known.Span.End > given {
		moved := *known
		moved.Span = stmt.Name.At
		return nil, &moved
	}
	if err != nil {
		return nil, err
	}
	a.change.Expected = &catalog.TriggerRevision{ID: old.ID, Revision: old.Revision}
	return a, x.checkKeptCredentials(stmt, sch, old.Written().URL, a.change.Definition)
}

// checkKeptCredentials refuses to send stored headers or a stored password to another host, unless the caller is an administrator.
// Whoever may choose the host could read them there.
func (x *execution) checkKeptCredentials(stmt *ast.AlterTrigger, sch *schema.Schema, oldURL string, next *catalog.TriggerDefinition) error {
	sameHost := next.URL == oldURL || !next.Produces() && strings.EqualFold(webhook.Origin(next.URL), webhook.Origin(oldURL))
	if sameHost || x.policy(sch).Roles.Has(auth.Admin) {
		return nil
	}
	set := stmt.Set.Trigger()
	kept := maps.Clone(next.Headers)
	for _, h := range slices.Concat(set.Headers, stmt.Add.Trigger().Headers) {
		maps.DeleteFunc(kept, func(name, _ string) bool { return strings.EqualFold(name, h.Name.Text) })
	}
	if len(kept) == 0 && (len(next.Secrets) == 0 || set.HasOption("password")) {
		return nil
	}
	return diag.New(diag.Forbidden, stmt.URL.Span(), "the trigger's headers or its password would go to another host, which takes the role admin").
		WithHint("give them again with SET, or take them away with UNSET, in the same statement")
}
