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

// The audit log outlives every erasure, so it gets no values and no ids of contacts.

// Close writes the rest of the audit log. A server calls it after its doors are closed.
func (s *Service) Close() error { return s.audit.Close() }

// AuditStats returns the size of this node's audit log, and how often it could not be written.
func (s *Service) AuditStats() (bytes, failures int64) { return s.audit.Bytes(), s.audit.Failures() }

// event describes a request. It has only names that exist: others are whatever a stranger sent.
func (s *Session) event(rule policy.Rule, base string) audit.Event {
	e := audit.Event{Who: s.name(), Client: hostOf(s.caller.Client), Action: cmp.Or(rule.Action, "statement")}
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

func (s *Service) record(e audit.Event, rows, written int64, err error) {
	e.Outcome = audit.OK
	if known, ok := errors.AsType[*diag.Error](err); ok {
		e.Outcome = string(known.Code)
	} else if err != nil {
		e.Outcome = string(diag.Internal)
	}
	s.audit.Record(e, rows, written)
}

func (s *Service) commitStart(e audit.Event) error {
	e.Outcome = audit.Started
	if err := s.audit.Commit(e); err != nil {
		return diag.New(diag.Unavailable, diag.Span{}, "%s must be in the audit log first, and that cannot be written", e.Action).
			WithHint("the server's log says why")
	}
	return nil
}

// changesPrincipal tells the statements that are audited with their numbers, and also without a login.
func changesPrincipal(stmt ast.Stmt) bool {
	switch stmt.(type) {
	case *ast.CreatePrincipal, *ast.AlterPrincipal, *ast.DropPrincipal, *ast.Grant:
		return true
	}
	return false
}

func (x *execution) audited() bool { return !x.anonymous() || changesPrincipal(x.admitted) }

// announce puts the statement into the audit log on disk.
func (x *execution) announce() error {
	x.announced = true
	if !x.audited() {
		return nil
	}
	e := x.event(x.rule, x.req.Base)
	e.Statement = x.tree.forAudit(x.req.Text)
	return x.commitStart(e)
}

// recordEnd audits how a statement ended. The text of one that did nothing is left out: its words may be values without quotes.
func (x *execution) recordEnd(err error) {
	if !x.audited() {
		return
	}
	e := x.event(x.rule, x.req.Base)
	written := max(x.query.done.Load(), rowsChanged(&x.written))
	if err == nil || x.announced || x.query.answered || written > 0 {
		e.Statement = x.tree.forAudit(x.req.Text)
	}
	rows := x.query.rows.Load()
	if err == nil {
		rows += x.resent
	}
	x.record(e, rows, written, err)
}

// countResent notes how many contacts a statement has a trigger send once more, as far as that is known beforehand.
func (x *execution) countResent(ctx context.Context, stmt *ast.ControlTrigger, sch *schema.Schema, t *catalog.Trigger) {
	switch {
	case !x.audited():
	case stmt.Action == ast.ResendParked:
		x.resent = int64(len(t.Parked))
	case stmt.Start:
		if counts, err := x.node.CountLive(ctx, sch, []schema.SegmentID{t.Segment}, math.MaxInt32); err == nil { // else RESUME fails too
			x.resent = counts[t.Segment].Members
		}
	}
}

// rowsChanged counts what was stored, changed or deleted, without the contacts that come with their events.
func rowsChanged(r *change.Result) int64 {
	return int64(max(r.Created+r.Updated, r.Events+r.Objects) + r.Removed + r.Deleted)
}

// forAudit returns the statement's text without values.
func (t *parsed) forAudit(text string) string {
	if cached := t.bare.Load(); cached != nil {
		return *cached
	}
	bare := complete.WithoutValues(text)
	if changesPrincipal(t.stmt) {
		bare = print.Stmt(withoutPassword(t.stmt))
	}
	t.bare.Store(&bare)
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

// rowsWritten returns how many rows the result of a method says were stored.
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

// tableOfBlocks returns what the result of a method says that blocks of a load had rows of, or "".
func tableOfBlocks(result any) string {
	if blocks, ok := result.([]*intake.Result); ok && len(blocks) > 0 {
		result = blocks[0]
	}
	if block, ok := result.(*intake.Result); ok && block != nil {
		return block.Table
	}
	return ""
}
