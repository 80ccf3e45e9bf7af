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
	"github.com/musterdb/muster/query/write"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
)

// This file has the two access checks. Every request passes authorise, which checks roles. Every plan passes Policy.Permit, which checks
// what the plan reads. Statements reach them through admit and bind, and all other methods of Session through guarded.
// TestEveryMethodIsGuarded and TestEveryStatementHasARule fail for one that does not.

// authorise refuses a caller who lacks the roles that a rule requires.
func (s *Session) authorise(rule policy.Rule, base string) error {
	if s.anonymous() {
		return nil
	}
	// The session has the roles of the moment of its login, so first check that none was revoked since.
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
		return s.missingRoles(rule, auth.Monitor, "*")
	}
	// Any other scope is reserved for administrators, so a missing rule fails closed.
	return s.missingRoles(rule, auth.Admin, "*")
}

// ErrNoBase is the error of a request that names no base and needs one.
var ErrNoBase = diag.New(diag.Name, diag.Span{}, "the statement needs a base and none was named").
	WithHint("name it with --base, USE or ?base=; SHOW BASES lists those there are")

// baseFor returns the newest schema of a base, if the caller has the roles of a rule on it.
func (s *Session) baseFor(rule policy.Rule, base string) (*schema.Schema, error) {
	if base == "" {
		return nil, ErrNoBase
	}
	sch, err := s.node.Schema(base)
	// For a base that does not exist only the roles on * count.
	roles := s.rolesOn(auth.EveryBase)
	if err == nil {
		roles = s.rolesOn(sch.Base)
	}
	switch {
	// This comes before the error of the missing base. A caller without a role gets the same refusal either way, and cannot probe for the
	// names of other tenants.
	case roles == 0:
		return nil, diag.New(diag.Forbidden, diag.Span{}, "the %s has no role on a base %q", s.who, base).WithHint("SHOW BASES lists those on which it has one")
	case err == nil && !roles.Has(rule.Roles):
		return nil, s.missingRoles(rule, rule.Roles&^roles, phrase.Name(base))
	}
	return sch, err
}

// missingRoles returns the error for a caller who lacks some roles on a base, or on * for the server.
func (s *Session) missingRoles(rule policy.Rule, roles auth.Roles, on string) error {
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

// basesWith returns the bases on which the caller has all of some roles, and at least one role. The system bases of sources are left out.
func (s *Session) basesWith(roles auth.Roles) []*schema.Schema {
	return slices.DeleteFunc(s.node.Catalog().Bases(), func(sch *schema.Schema) bool {
		has := s.rolesOn(sch.Base)
		return has == 0 || !has.Has(roles) || catalog.IsHidden(sch.Name)
	})
}

// policy returns what the caller may know of a base.
func (s *Session) policy(sch *schema.Schema) policy.Policy {
	if s.isMasked {
		p := policy.Unrestricted
		p.Roles, p.Mask = p.Roles&^auth.Personal, s.masks.of(sch)
		return p
	}
	if s.anonymous() {
		return policy.Unrestricted
	}
	return policy.Of(s.who.Principal, sch, s.masks.of)
}

// maskCache caches the mask of the latest schema of each base.
type maskCache struct{ byBase sync.Map }

type cachedMask struct {
	schema *schema.Schema
	mask   *policy.Mask
}

func (m *maskCache) of(sch *schema.Schema) *policy.Mask {
	// A schema is immutable, so the same pointer means the same mask.
	if cached, ok := m.byBase.Load(sch.Base); ok && cached.(cachedMask).schema == sch {
		return cached.(cachedMask).mask
	}
	mask := policy.MaskOf(sch)
	m.byBase.Store(sch.Base, cachedMask{sch, mask})
	return mask
}

// admit authorises a statement. It must come before binding, whose errors would reveal names of the schema.
func (x *execution) admit(stmt ast.Stmt) error {
	x.admitted = stmt
	x.rule = ruleOf(stmt)
	if deletion, deletes := stmt.(*ast.DeleteEvents); deletes && isUndo(x, deletion) {
		x.rule = policy.OfRows(undoRule, write.Effects{Silent: deletion.Silent})
	}
	// A statement that names its base is checked against that base, not against the request's.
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
		// Users may change their own password. They must have logged in with the old one, so that a stolen ticket cannot take the account.
		if s.Name.Name == x.who.Name && len(s.Options) == 0 && x.who.GavePassword() {
			x.rule.Scope = policy.Anywhere
		}
	}
	if err := x.authorise(x.rule, x.req.Base); err != nil || x.rule.Scope != policy.OnBase {
		return err
	}
	// Fetching the schema also checks the statement's names against the mask.
	_, err := x.schema()
	return err
}

// schema returns the newest schema of the statement's base. Every call checks the caller's roles again.
func (x *execution) schema() (*schema.Schema, error) {
	sch, err := x.baseFor(x.rule, x.req.Base)
	// Each new version may have made an attribute PERSONAL, so the mask is checked again too.
	if err == nil && sch != x.boundSchema {
		err = x.policy(sch).Mask.CheckStatement(x.admitted)
	}
	if err != nil {
		sch = nil
	}
	x.boundSchema = sch
	return sch, err
}

// restrict applies the caller's rules of access to the plan of a query, and returns the names of the columns that are masked.
func (s *Session) restrict(q *plan.Query, stmt ast.Stmt, sch *schema.Schema, opt bind.Options) (masked []string, _ error) {
	p := s.policy(sch)
	// Masking comes first. It replaces plain PERSONAL columns by null, so Permit refuses only the other uses of them.
	masked = p.MaskColumns(q)
	if err := p.Permit(q); err != nil {
		return nil, s.blameSegment(err, stmt, sch, opt)
	}
	return masked, reserveForPrograms(opt.Budget, q, sch)
}

// plan returns a query that must be one plan of the shards, restricted to what the caller may see.
func (s *Session) plan(stmt ast.Stmt, sch *schema.Schema, opt bind.Options) (*plan.Query, error) {
	opt.StoredKeysOnly = s.policy(sch).StoredKeysOnly()
	q, err := bind.Query(stmt, sch, opt)
	if err != nil {
		return nil, err
	}
	if _, err := s.restrict(q, stmt, sch, opt); err != nil {
		return nil, err
	}
	return q, nil
}

// planUniqueKeys returns the plan by which an INSERT finds its conflicts among the objects or events of some contacts. The role ingest
// suffices, so its rows must not reach the caller, who learns only whether the keys that it has sent exist.
func (s *Session) planUniqueKeys(t *write.Target, contacts []string) (*plan.Query, error) {
	if err := s.authorise(policy.Base("INSERT", auth.Ingest), t.Schema.Name); err != nil {
		return nil, err
	}
	return bind.Query(t.SelectUniqueKeys(contacts), t.Schema, bind.Options{Clock: s.node.Clock(t.Schema)})
}

// checkSingling refuses a condition that could single out one contact for a caller without the role read.
func (s *Session) checkSingling(where ast.Expr, sch *schema.Schema, opt bind.Options) error {
	count := &ast.Count{Where: where}
	opt.Params = bind.UsedParameters(count, opt.Params)
	opt.Types = nil
	opt.StoredKeysOnly = s.policy(sch).StoredKeysOnly()
	q, err := bind.Query(count, sch, opt)
	if err != nil {
		return err
	}
	return s.policy(sch).CheckSingling(q)
}

// refusePersonalTime refuses an AT that reads a PERSONAL attribute, whatever the caller's roles. Callers without the role personal may
// read the times of choices. For them, the mask would also turn each time into null.
func (x *execution) refusePersonalTime(at ast.Expr, sch *schema.Schema, opt bind.Options) error {
	q, err := bind.Query(&ast.Select{Items: []ast.Item{{X: at}}, From: ast.Ident{Name: bind.ContactsTable}}, sch, opt)
	if err != nil || x.masks.of(sch).CheckPlan(q) == nil {
		return err
	}
	return diag.New(diag.Invalid, at.Span(), "AT depends on a PERSONAL attribute, and the times of choices are not masked").
		WithHint("to publish the times, store them in an attribute that is declared NOT PERSONAL, and use that")
}

// rewriteRows is Node.Rewrite, after a check that the caller may run the plan.
func (s *Session) rewriteRows(ctx context.Context, to node.Store, q *plan.Query, sch *schema.Schema, part func(arrow.Record) (*change.Upsert, error)) (node.Written, error) {
	if err := s.policy(sch).Permit(q); err != nil {
		return node.Written{}, err
	}
	return to.Rewrite(ctx, q, sch, part)
}

var exportRule = policy.Base(fmt.Sprintf("an answer of more than %d rows", policy.MaxReadRows), auth.Export)

// authoriseExport refuses a caller without the role export.
func (x *execution) authoriseExport() error {
	err := x.authorise(exportRule, x.req.Base)
	// LIMIT is worth suggesting only if the role is all that is missing.
	if known, ok := errors.AsType[*diag.Error](err); ok && x.stillValid() == nil && x.boundSchema != nil {
		return new(*known).WithHint("write LIMIT %d, or %s", policy.MaxReadRows, known.Hint)
	}
	return err
}

// releaseRows must be called before each batch of rows goes to the client. It checks that the caller may have them, and counts them.
func (x *execution) releaseRows(rows int64) error {
	// This check is synchronous, so no row leaves between a revocation and the cancellation of the statement.
	if err := x.stillValid(); err != nil {
		return err
	}
	if err := x.checkExport(x.status.rowsAnswered.Load() + rows); err != nil {
		return err
	}
	x.status.rowsAnswered.Add(rows)
	return nil
}

// checkExport is called before the values of so many rows in all leave.
func (x *execution) checkExport(rows int64) error {
	// Beyond policy.MaxReadRows an answer becomes an export. That needs its own role, and must be in the audit log before the rows leave.
	if x.anonymous() || x.startAudited || x.rule.Scope != policy.OnBase || rows <= policy.MaxReadRows {
		return nil
	}
	if err := x.authoriseExport(); err != nil {
		return err
	}
	return x.auditStart()
}

// endless is the time limit of a request that has none.
const endless = time.Duration(math.MaxInt64)

// cancelOnRevocation calls cancel when the caller's token or user is dropped, loses a role or expires, until stop is called. within is the
// request's time limit.
func (s *Session) cancelOnRevocation(cancel context.CancelCauseFunc, within time.Duration) (stop func()) {
	if s.anonymous() {
		return func() {}
	}
	valid := s.who.Valid()
	unwatch := context.AfterFunc(valid, func() { cancel(context.Cause(valid)) })
	left := time.Until(time.UnixMilli(s.who.Limits.Expires))
	// A request that ends before the expiry anyway needs no timer.
	if s.who.Limits.Expires == 0 || left > within {
		return func() { unwatch() }
	}
	expiry := time.AfterFunc(left, func() { cancel(s.who.ExpiryError()) })
	return func() {
		unwatch()
		expiry.Stop()
	}
}

// guarded runs a request that is not a statement. It authorises the request, cancels it when the caller's access ends, and audits it.
func guarded[T any](ctx context.Context, s *Session, rule policy.Rule, base string, do func(context.Context) (T, error)) (result T, err error) {
	// These requests may write, so they read the catalog linearizably, whatever consistency the client chose.
	consistency.Of(ctx).Raise()
	if err := s.node.SyncCatalogAsAsked(ctx); err != nil {
		return result, err
	}
	return guardedLocally(ctx, s, rule, base, do)
}

// guardedLocally is guarded without synchronising the catalog: it goes by the roles that this node knows of. It is for requests that
// operators need when there is no quorum.
func guardedLocally[T any](ctx context.Context, s *Session, rule policy.Rule, base string, do func(context.Context) (T, error)) (result T, err error) {
	if s.anonymous() {
		return do(ctx)
	}
	err = s.authorise(rule, base)
	// The start is logged after the role check, so that a refused caller cannot force writes to the disk.
	if err == nil && rule.AuditFirst {
		err = s.commitAuditStart(s.auditEvent(rule, base))
	}
	if err == nil {
		ctx, cancel := context.WithCancelCause(ctx)
		defer cancel(nil)
		defer s.cancelOnRevocation(cancel, endless)()
		result, err = do(ctx)
		if err != nil {
			err = s.withRevocation(err)
		}
	}
	// Refusals are audited too. A request with blocks names its table only inside them, so that is taken from the result.
	rule.Table = cmp.Or(rule.Table, tableOfBlocks(result))
	s.recordAudit(s.auditEvent(rule, base), 0, rowsWritten(result), err)
	return result, err
}

// withRevocation returns the error of a request. If the caller's access has ended meanwhile, it returns that reason instead.
func (s *Session) withRevocation(err error) error {
	why, ended := errors.AsType[*diag.Error](s.stillValid())
	if !ended {
		return err
	}
	// The error is shared by all requests of the principal, so a copy gets the hint.
	copied := *why
	return copied.WithHint("rows that came before may be stored")
}

// RequireMonitor is RequireAdmin for what the role monitor may see too, such as "metrics".
func (s *Session) RequireMonitor(ctx context.Context, what string) error {
	return s.require(ctx, policy.Monitor(what))
}

func (s *Session) require(ctx context.Context, rule policy.Rule) error {
	_, err := guardedLocally(ctx, s, rule, "", func(context.Context) (any, error) { return nil, nil })
	return err
}
