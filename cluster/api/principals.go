package api

import (
	"context"
	"maps"
	"slices"
	"strings"
	"time"
	"unicode"

	"github.com/musterdb/muster/cluster/auth"
	"github.com/musterdb/muster/cluster/protocol"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/storage/schema"
)

// This file has the statements that change principals, that is, tokens and users.

const maxPrincipalName = 128 // bytes

// createPrincipal runs CREATE TOKEN and CREATE USER.
func (x *execution) createPrincipal(ctx context.Context, stmt *ast.CreatePrincipal) (err error) {
	name, now := stmt.Name.Name, time.Now()
	// HTTP's Basic scheme ends the name at a colon.
	if name == "" || len(name) > maxPrincipalName || strings.ContainsFunc(name, func(r rune) bool { return r == ':' || !unicode.IsPrint(r) }) {
		return diag.New(diag.Invalid, stmt.Name.At, "the name of a token or user has 1 to %d bytes, and neither a colon nor a control character", maxPrincipalName)
	}
	// The process itself may prepare a folder for a server that will require a login.
	if stmt.Kind == ast.User && !x.cfg.RequireLogin && x.caller.Client != "" {
		return diag.New(diag.Invalid, stmt.Name.At, "this server requires no login, so a user could do everything by leaving the password out").
			WithHint("%s, and create the user then", turningLoginOn).
			Plainly("this server requires no login, so a password would protect nothing; whoever runs it must turn logins on first")
	}
	p := &auth.Principal{Name: name, Created: now.UnixMilli()}
	p.Limits, err = p.Limits.With(stmt.Options, now)
	if err != nil {
		return err
	}
	if stmt.Scope != nil {
		p.Grants, err = x.grantsOf(stmt.Scope)
		if err != nil {
			return err
		}
	}
	shown := ""
	if stmt.Kind == ast.Token {
		// Only the hash is stored, so this answer is the one time that the secret is shown.
		token := auth.NewToken()
		p.TokenHash = auth.HashToken(token)
		shown = "; its secret" + protocol.SecretFollows + token
		if !x.checksCredentials() {
			shown = "; from now on, PostgreSQL connections need a token as their password" + shown
		}
	} else {
		p.Password, err = x.hashPassword(ctx, stmt, stmt.Password)
		if err != nil {
			return err
		}
	}
	// The change names no revision, so it conflicts if the name is taken.
	err = x.node.ChangePrincipal(ctx, &auth.Change{Name: name, Put: p})
	if hasCode(err, diag.Conflict) {
		return diag.New(diag.Exists, stmt.Name.At, "there is already a token or user %s", phrase.Name(name)).WithHint("choose another name, or drop it first")
	}
	return x.confirm(err, "%s created%s", p, shown)
}

func (x *execution) hashPassword(ctx context.Context, stmt ast.Stmt, password ast.Expr) (*auth.Verifier, error) {
	if err := bind.CheckParameters(stmt, x.req.Params); err != nil {
		return nil, err
	}
	switch given := password.(type) {
	case *ast.Literal:
		return x.logins.HashPassword(ctx, given.Text)
	case *ast.Param:
		if v := x.req.Params[given.Name]; v.Kind == schema.KindText {
			return x.logins.HashPassword(ctx, v.S)
		}
	}
	return nil, diag.New(diag.Type, password.Span(), "a password is a text")
}

// grantsOf resolves ROLES … ON …. Grants are kept by the id of the base, so a later base of the same name does not inherit them.
func (x *execution) grantsOf(scope *ast.Scope) (map[schema.BaseID]auth.Roles, error) {
	var roles auth.Roles
	for _, role := range scope.Roles {
		roles |= auth.RoleNamed(role.Name)
		if roles.Has(auth.Monitor) && len(scope.Bases) > 0 {
			return nil, diag.New(diag.Invalid, role.At, "monitor is a role on the whole server, not on a base").WithHint("write monitor ON *, in a statement of its own")
		}
	}
	grants := map[schema.BaseID]auth.Roles{}
	for _, base := range scope.Bases {
		sch, err := x.node.Schema(base.Name)
		if err != nil {
			return nil, err
		}
		grants[sch.Base] = roles
	}
	if len(scope.Bases) == 0 {
		grants[auth.EveryBase] = roles
	}
	return grants, nil
}

func (x *execution) alterPrincipal(ctx context.Context, stmt *ast.AlterPrincipal) error {
	return x.editPrincipal(ctx, stmt.Name, "changed", func(p *auth.Principal) (_ *auth.Principal, err error) {
		if err := ofKind(p, stmt.Kind, stmt.Name); err != nil {
			return nil, err
		}
		p.Limits, err = p.Limits.With(stmt.Options, time.Now())
		if err == nil && stmt.Password != nil {
			p.Password, err = x.hashPassword(ctx, stmt, stmt.Password)
		}
		return p, err
	})
}

func (x *execution) dropPrincipal(ctx context.Context, stmt *ast.DropPrincipal) error {
	return x.editPrincipal(ctx, stmt.Name, "dropped", func(p *auth.Principal) (*auth.Principal, error) { return nil, ofKind(p, stmt.Kind, stmt.Name) })
}

func ofKind(p *auth.Principal, kind ast.PrincipalKind, name ast.Ident) error {
	if p.Kind() == kind {
		return nil
	}
	return diag.New(diag.Name, name.At, "the %s is no %s", p, strings.ToLower(kind.String())).WithHint("write %s in place of %s", p.Kind(), kind)
}

// grant runs GRANT and REVOKE.
func (x *execution) grant(ctx context.Context, stmt *ast.Grant) error {
	grants, err := x.grantsOf(&stmt.Scope)
	if err != nil {
		return err
	}
	return x.editPrincipal(ctx, stmt.Name, "changed", func(p *auth.Principal) (*auth.Principal, error) {
		if !stmt.Revoke {
			for base, roles := range grants {
				p.Grants[base] |= roles
			}
			return p, nil
		}
		// REVOKE … ON * also takes the roles from each single base.
		revoked := func(base schema.BaseID) auth.Roles { return grants[base] | grants[auth.EveryBase] }
		for base := range p.Grants {
			p.Grants[base] &^= revoked(base)
			if p.Grants[base] == 0 {
				delete(p.Grants, base)
			}
		}
		// A REVOKE that would leave the role in force is refused, so that nobody believes it gone.
		for _, base := range slices.AppendSeq(slices.Collect(maps.Keys(grants)), maps.Keys(p.Grants)) {
			if kept := p.Holds(base) & revoked(base); kept != 0 {
				return nil, diag.New(diag.Invalid, stmt.Name.At, "the %s would keep %s through a wider role or a role on *; nothing was changed", p, kept).
					WithHint("SHOW GRANTS lists its roles; revoke that one, and grant what is to stay")
			}
		}
		return p, nil
	})
}

// editPrincipal replaces a principal by the result of edit, which gets a copy. A nil result drops the principal.
func (x *execution) editPrincipal(ctx context.Context, name ast.Ident, did string, edit func(*auth.Principal) (*auth.Principal, error)) error {
	for {
		old := x.node.Catalog().Principal(name.Name)
		if old == nil {
			return diag.New(diag.Name, name.At, "there is no token or user %s", phrase.Name(name.Name)).WithHint("SHOW TOKENS and SHOW USERS list those there are")
		}
		// The catalog's value is shared with readers, so edit gets a deep copy.
		edited := *old
		edited.Grants = map[schema.BaseID]auth.Roles{}
		maps.Copy(edited.Grants, old.Grants)
		next, err := edit(&edited)
		if err != nil {
			return err
		}
		// Administrators must not lock themselves out. Where no login is needed, that cannot happen.
		another := func(p *auth.Principal) bool { return p.ID != old.ID && administers(p) }
		if !x.anonymous() && administers(old) && !administers(next) && !slices.ContainsFunc(x.node.Catalog().Principals(), another) {
			return diag.New(diag.Invalid, name.At, "the %s is the last administrator", old).WithHint("grant admin ON * to another token or user first")
		}
		// This is a compare-and-swap on the revision. After a conflict the edit is repeated on the newer principal.
		err = x.node.ChangePrincipal(ctx, &auth.Change{Name: old.Name, Revision: old.Revision, Put: next})
		if !hasCode(err, diag.Conflict) || ctx.Err() != nil {
			return x.confirm(err, "%s %s", old, did)
		}
	}
}
