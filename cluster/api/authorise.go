package api

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"slices"
	"sync"
	"time"

	"github.com/apache/arrow/go/v17/arrow"

	"github.com/musterdb/muster/cluster/api/internal/policy"
	"github.com/musterdb/muster/cluster/auth"
	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/cluster/protocol/consistency"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
)

// Every request passes authorise, and every plan passes Policy.Permit. Statements come by way of admit and bind, all other methods
// of Session by way of guarded. TestEveryMethodIsGuarded and TestEveryStatementHasARule fail for one that does not.

// authorise refuses a caller who lacks what a rule asks for.
func (s *Session) authorise(rule policy.Rule, base string) error {
	if s.anonymous() {
		return nil
	}
	if err := s.stillValid(); err != nil {
		return err
	}
	switch {
	case rule.Scope == policy.OnBase:
		_, err := s.baseFor(rule, base)
		return err
	case rule.Scope == policy.Anywhere, s.administers(), rule.Scope == policy.Monitors && s.who.Monitors():
		return nil
	case rule.Scope == policy.Monitors:
		return s.lacks(rule, auth.Monitor, "*")
	}
	return s.lacks(rule, auth.Admin, "*")
}

// ErrNoBase is the error of a request that names no base and needs one.
var ErrNoBase = diag.New(diag.Name, diag.Span{}, "the statement needs a base and none was named").
	WithHint("name it with --base, USE or ?base=; SHOW BASES lists those there are")

// baseFor returns the newest schema of a base on which the caller has the roles of a rule. A base on which it has none is refused
// in the same words as one that does not exist.
func (s *Session) baseFor(rule policy.Rule, base string) (*schema.Schema, error) {
	if base == "" {
		return nil, ErrNoBase
	}
	sch, err := s.node.Schema(base)
	roles := s.rolesOn(auth.EveryBase)
	if err == nil {
		roles = s.rolesOn(sch.Base)
	}
	switch {
	case roles == 0:
		return nil, diag.New(diag.Forbidden, diag.Span{}, "the %s has no role on a base %q", s.who, base).WithHint("SHOW BASES lists those on which it has one")
	case err == nil && !roles.Has(rule.Roles):
		return nil, s.lacks(rule, rule.Roles&^roles, phrase.Name(base))
	}
	return sch, err
}

func (s *Session) lacks(rule policy.Rule, roles auth.Roles, on string) error {
	return diag.New(diag.Forbidden, diag.Span{}, "%s is not allowed: the %s lacks %s on %s", cmp.Or(rule.Action, "the statement"), s.who, roles, on).
		WithHint("an administrator allows it with GRANT %s ON %s TO %s", roles, on, phrase.Name(s.who.Name))
}

func (s *Session) rolesOn(base schema.BaseID) auth.Roles {
	if s.anonymous() {
		return auth.All
	}
	return s.who.On(base)
}

func (s *Session) administers() bool { return s.rolesOn(auth.EveryBase).Has(auth.Admin) }

// basesWith returns the bases on which the caller has some roles, and at least one.
func (s *Session) basesWith(roles auth.Roles) []*schema.Schema {
	return slices.DeleteFunc(s.node.Catalog().Bases(), func(sch *schema.Schema) bool {
		has := s.rolesOn(sch.Base)
		return has == 0 || !has.Has(roles) || catalog.IsAnnex(sch.Name)
	})
}

// policy returns what the caller may know of a base.
func (s *Session) policy(sch *schema.Schema) policy.Policy {
	if s.anonymous() {
		return policy.Unrestricted
	}
	return policy.Of(s.who.Principal, sch, s.masks.of)
}

// masks caches the mask of one version of each base.
type masks struct{ byBase sync.Map }

type cachedMask struct {
	under *schema.Schema
	mask  *policy.Mask
}

func (m *masks) of(sch *schema.Schema) *policy.Mask {
	if cached, ok := m.byBase.Load(sch.Base); ok && cached.(cachedMask).under == sch {
		return cached.(cachedMask).mask
	}
	mask := policy.MaskOf(sch)
	m.byBase.Store(sch.Base, cachedMask{sch, mask})
	return mask
}

// admit authorises a statement before anything else looks at it.
func (x *execution) admit(stmt ast.Stmt) error {
	x.admitted = stmt
	x.rule = ruleOf(stmt)
	if s, ok := stmt.(*ast.AlterBase); ok {
		x.req.Base = s.Name.Name
	}
	if x.anonymous() {
		return nil
	}
	switch s := stmt.(type) {
	case *ast.Describe:
		if s.Kind == ast.DescribeBase {
			x.req.Base = ast.Dotted(s.Name.Parts)
		}
	case *ast.AlterPrincipal:
		if s.Name.Name == x.who.Name && len(s.Options) == 0 && x.who.GavePassword() {
			x.rule.Scope = policy.Anywhere
		}
	}
	if err := x.authorise(x.rule, x.req.Base); err != nil || x.rule.Scope != policy.OnBase {
		return err
	}
	_, err := x.schema()
	return err
}

// schema returns the base's newest schema. The statement is authorised anew under each version that it sees.
func (x *execution) schema() (*schema.Schema, error) {
	sch, err := x.baseFor(x.rule, x.req.Base)
	if err == nil && sch != x.under {
		err = x.policy(sch).Mask.CheckStatement(x.admitted)
	}
	if err != nil {
		sch = nil
	}
	x.under = sch
	return sch, err
}

// bind returns the plan of a query as the caller may run it, and the names of the columns that are masked.
func (s *Session) bind(stmt ast.Stmt, sch *schema.Schema, opt bind.Options) (q *plan.Query, masked []string, err error) {
	q, err = bind.Query(stmt, sch, opt)
	if err != nil {
		return nil, nil, err
	}
	p := s.policy(sch)
	masked = p.MaskColumns(q)
	if err := p.Permit(q); err != nil {
		return nil, nil, s.blameSegment(err, stmt, sch, opt)
	}
	return q, masked, nil
}

// plan is bind for those who do not answer the plan's columns.
func (s *Session) plan(stmt ast.Stmt, sch *schema.Schema, opt bind.Options) (*plan.Query, error) {
	q, _, err := s.bind(stmt, sch, opt)
	return q, err
}

// checkSingling refuses a condition that the caller could not count by, whatever else its roles allow.
func (s *Session) checkSingling(where ast.Expr, sch *schema.Schema, opt bind.Options) error {
	count := &ast.Count{Where: where}
	opt.Params = bind.UsedParameters(count, opt.Params)
	opt.Types = nil
	q, err := bind.Query(count, sch, opt)
	if err != nil {
		return err
	}
	return s.policy(sch).CheckSingling(q)
}

// rewriteRows is Node.Rewrite of a plan that the caller may run.
func (s *Session) rewriteRows(ctx context.Context, to node.Store, q *plan.Query, sch *schema.Schema, part func(arrow.Record) (*change.Upsert, error)) (node.Written, error) {
	if err := s.policy(sch).Permit(q); err != nil {
		return node.Written{}, err
	}
	return to.Rewrite(ctx, q, sch, part)
}

var exportRule = policy.Base(fmt.Sprintf("an answer of more than %d rows", policy.MaxReadRows), auth.Export)

func (x *execution) authoriseExport() error {
	err := x.authorise(exportRule, x.req.Base)
	if known, ok := errors.AsType[*diag.Error](err); ok && x.stillValid() == nil && x.under != nil {
		return new(*known).WithHint("write LIMIT %d, or %s", policy.MaxReadRows, known.Hint)
	}
	return err
}

// release counts rows that are about to leave, unless the caller may not have them. With the rows beyond policy.MaxReadRows an answer
// becomes an export.
func (x *execution) release(rows int64) error {
	if err := x.stillValid(); err != nil {
		return err
	}
	if !x.anonymous() && !x.announced && x.rule.Scope == policy.OnBase && x.query.rows.Load()+rows > policy.MaxReadRows {
		if err := x.authoriseExport(); err != nil {
			return err
		}
		if err := x.announce(); err != nil {
			return err
		}
	}
	x.query.rows.Add(rows)
	return nil
}

const endless = time.Duration(math.MaxInt64)

// whileValid has cancel called when the caller's principal is dropped, restricted or expires, until stop is called. A request
// that ends within some time anyway saves the timer for a later expiry.
func (s *Session) whileValid(cancel context.CancelCauseFunc, within time.Duration) (stop func()) {
	if s.anonymous() {
		return func() {}
	}
	valid := s.who.Valid()
	unwatch := context.AfterFunc(valid, func() { cancel(context.Cause(valid)) })
	left := time.Until(time.UnixMilli(s.who.Limits.Expires))
	if s.who.Limits.Expires == 0 || left > within {
		return func() { unwatch() }
	}
	expiry := time.AfterFunc(left, func() { cancel(s.who.ExpiryError()) })
	return func() {
		unwatch()
		expiry.Stop()
	}
}

// guarded carries out a request that is no statement: it authorises it, ends it when the caller's access ends, and audits it.
func guarded[T any](ctx context.Context, s *Session, rule policy.Rule, base string, do func(context.Context) (T, error)) (result T, err error) {
	consistency.Of(ctx).Raise()
	if err := s.node.SyncCatalogAsAsked(ctx); err != nil {
		return result, err
	}
	return guardedLocally(ctx, s, rule, base, do)
}

// guardedLocally is guarded by the rights that this node knows of. It is for what operators need when there is no quorum.
func guardedLocally[T any](ctx context.Context, s *Session, rule policy.Rule, base string, do func(context.Context) (T, error)) (result T, err error) {
	if s.anonymous() {
		return do(ctx)
	}
	err = s.authorise(rule, base)
	if err == nil && rule.Announced {
		err = s.commitStart(s.event(rule, base))
	}
	if err == nil {
		ctx, cancel := context.WithCancelCause(ctx)
		defer cancel(nil)
		defer s.whileValid(cancel, endless)()
		result, err = do(ctx)
		if err != nil {
			err = s.endedBy(err)
		}
	}
	rule.Table = cmp.Or(rule.Table, tableOfBlocks(result))
	s.record(s.event(rule, base), 0, rowsWritten(result), err)
	return result, err
}

// endedBy returns the error of a request, or if the caller's access ended meanwhile, that reason.
func (s *Session) endedBy(err error) error {
	why, ended := errors.AsType[*diag.Error](s.stillValid())
	if !ended {
		return err
	}
	said := *why
	return said.WithHint("rows that came before may be stored")
}

// RequireAdmin refuses a caller who does not administer the server. what names the operator's request, such as "profile".
func (s *Session) RequireAdmin(ctx context.Context, what string) error {
	return s.require(ctx, policy.Server(what))
}

// RequireMonitor is RequireAdmin for what the role monitor may see too, such as "metrics".
func (s *Session) RequireMonitor(ctx context.Context, what string) error {
	return s.require(ctx, policy.Monitor(what))
}

func (s *Session) require(ctx context.Context, rule policy.Rule) error {
	_, err := guardedLocally(ctx, s, rule, "", func(context.Context) (any, error) { return nil, nil })
	return err
}
