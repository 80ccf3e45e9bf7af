package api

import (
	"cmp"
	"context"
	"errors"
	"math"

	"github.com/musterdb/muster/cluster/api/audit"
	"github.com/musterdb/muster/cluster/api/internal/objects"
	"github.com/musterdb/muster/cluster/api/internal/policy"
	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/intake"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/complete"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/query/print"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
)

// This file decides what goes into the audit log. The log outlives every erasure, so it gets no values and no ids of contacts.

// Close flushes the audit log. A server calls it after its frontends have stopped.
func (s *Service) Close() error { return s.audit.Close() }

// AuditStats returns the size of this node's audit log, and how often it could not be written.
func (s *Service) AuditStats() (bytes, failures int64) { return s.audit.Bytes(), s.audit.Failures() }

// auditEvent describes a request for the audit log.
func (s *Session) auditEvent(rule policy.Rule, base string) audit.Event {
	e := audit.Event{Who: s.name(), Client: hostOf(s.caller.Client), Action: cmp.Or(rule.Action, "statement")}
	// Only names that exist are logged. Any other is arbitrary text from the caller, and may be personal data.
	if sch, ok := s.node.Catalog().Base(base); ok && rule.Scope == policy.OnBase {
		e.Base = sch.Name
		if rule.Table != "" && hasTable(sch, rule.Table) {
			e.Statement = "rows of " + phrase.Name(rule.Table)
		}
	}
	return e
}

func hasTable(sch *schema.Schema, name string) bool {
	_, event := sch.Event(name)
	_, lookup := sch.Table(name, false)
	_, list := sch.Table(name, true)
	_, segment := sch.Segment(name)
	return name == bind.ContactsTable || event || lookup || list || segment
}

// recordAudit logs how a request ended, without waiting for the disk. Of an error only the code is logged, since its message may quote
// values.
func (s *Service) recordAudit(e audit.Event, rows, written int64, err error) {
	e.Outcome = audit.OK
	if known, ok := errors.AsType[*diag.Error](err); ok {
		e.Outcome = string(known.Code)
	} else if err != nil {
		e.Outcome = string(diag.Internal)
	}
	s.audit.Record(e, rows, written)
}

// commitAuditStart logs that a request begins, and returns when the entry is durable. If it fails, the request must not run.
func (s *Service) commitAuditStart(e audit.Event) error {
	e.Outcome = audit.Started
	if err := s.audit.Commit(e); err != nil {
		return diag.New(diag.Unavailable, diag.Span{}, "%s must be in the audit log first, and that cannot be written", e.Action).
			WithHint("the server's log says why")
	}
	return nil
}

// changesPrincipal says whether a statement changes a token or user. Such statements are audited with their values, except the password,
// and also without a login.
func changesPrincipal(stmt ast.Stmt) bool {
	switch stmt.(type) {
	case *ast.CreatePrincipal, *ast.AlterPrincipal, *ast.DropPrincipal, *ast.Grant:
		return true
	}
	return false
}

func (x *execution) audited() bool { return !x.anonymous() || changesPrincipal(x.admitted) }

// auditStart writes the statement to the audit log ahead of its effects, and returns when the entry is durable.
func (x *execution) auditStart() error {
	x.startAudited = true
	if !x.audited() {
		return nil
	}
	e := x.auditEvent(x.rule, x.req.Base)
	e.Statement = x.tree.forAudit(x.req.Text)
	return x.commitAuditStart(e)
}

// auditEnd logs how a statement ended.
func (x *execution) auditEnd(err error) {
	if !x.audited() {
		return
	}
	e := x.auditEvent(x.rule, x.req.Base)
	written := max(x.status.rowsChanged.Load(), rowsChanged(&x.written))
	// The text of a statement that failed without any effect is left out: what parses as a name there may be a value whose quotes were
	// forgotten.
	if err == nil || x.startAudited || x.status.answered || written > 0 {
		e.Statement = x.tree.forAudit(x.req.Text)
	}
	rows := x.status.rowsAnswered.Load()
	if err == nil {
		rows += x.resent
	}
	x.recordAudit(e, rows, written, err)
}

// countResent notes for the audit log how many contacts RESEND PARKED or RESUME … FROM START will send again. A trigger sends after the
// statement has ended, so they are counted beforehand.
func (x *execution) countResent(ctx context.Context, stmt *ast.ControlTrigger, sch *schema.Schema, t *catalog.Trigger) {
	switch {
	case !x.audited():
	case stmt.Action == ast.ResendParked:
		x.resent = int64(len(t.Parked))
	case stmt.Start:
		// If the count fails, RESUME fails too, and nothing is sent.
		if counts, err := x.node.CountLive(ctx, sch, []schema.SegmentID{t.Segment}, math.MaxInt32); err == nil {
			x.resent = counts[t.Segment].Members
		}
	}
}

// rowsChanged counts what was stored, changed or deleted, without the contacts that come with their events.
func rowsChanged(r *change.Result) int64 {
	return int64(max(r.Created+r.Updated, r.Events+r.Objects) + r.Removed + r.Deleted)
}

// forAudit returns the statement's text without values. The result is cached with the syntax tree.
func (t *parsed) forAudit(text string) string {
	if cached := t.auditText.Load(); cached != nil {
		return *cached
	}
	bare := complete.WithoutValues(text)
	// Limits and roles are what an auditor wants to see of such a statement, so only the password goes.
	if changesPrincipal(t.stmt) {
		bare = print.Stmt(withoutPassword(t.stmt))
	}
	t.auditText.Store(&bare)
	return bare
}

func withoutPassword(stmt ast.Stmt) ast.Stmt {
	hidden := &ast.Literal{Kind: ast.LitText, Text: "…"}
	if s, ok := stmt.(*ast.CreatePrincipal); ok && s.Password != nil {
		bare := *s
		bare.Password = hidden
		return &bare
	}
	if s, ok := stmt.(*ast.AlterPrincipal); ok && s.Password != nil {
		bare := *s
		bare.Password = hidden
		return &bare
	}
	return stmt
}

// rowsWritten returns how many rows were stored, given the result of a method of Session. A dry run has stored none.
func rowsWritten(result any) (rows int64) {
	switch r := result.(type) {
	case *intake.Result:
		if r != nil {
			return int64(max(r.Created+r.Updated, r.Events+r.Objects, r.Removed))
		}
	case []*intake.Result:
		for _, block := range r {
			rows += rowsWritten(block)
		}
	case MergeResult:
		return rowsChanged(mergeChanges(r))
	case SegmentResult:
		if !r.DryRun {
			return int64(r.stored)
		}
	case objects.ListResult:
		if !r.DryRun {
			return int64(r.Values)
		}
	}
	return rows
}

// tableOfBlocks returns the table that a request with blocks of a load has written to, given its result. It is empty for other results.
func tableOfBlocks(result any) string {
	if blocks, ok := result.([]*intake.Result); ok && len(blocks) > 0 {
		result = blocks[0]
	}
	if block, ok := result.(*intake.Result); ok && block != nil {
		return block.Table
	}
	return ""
}
