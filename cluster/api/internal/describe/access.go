package describe

import (
	"context"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/apache/arrow/go/v17/arrow"

	"github.com/musterdb/muster/cluster/api/audit"
	"github.com/musterdb/muster/cluster/api/internal/policy"
	"github.com/musterdb/muster/cluster/auth"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/calendar"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/storage/schema"
)

// showPrincipals lists the tokens or the users, with their limits.
func (x *Statement) showPrincipals(kind ast.PrincipalKind) error {
	var rows [][]any
	for _, p := range x.Node.Catalog().Principals() {
		if p.Kind() != kind {
			continue
		}
		var timeLimit any
		if p.Limits.Time > 0 {
			timeLimit = calendar.FormatDuration(p.Limits.Time.Milliseconds())
		}
		rows = append(rows, []any{
			p.Name, arrow.Timestamp(p.Created), limit(arrow.Timestamp(p.Limits.Expires)), limit(p.Limits.Minimum), limit(p.Limits.Rate), limit(p.Limits.Memory), timeLimit,
			orNil(p.Limits.Dialect), p.Limits.CommitEachWrite, p.Limits.IgnoreLocks,
		})
	}
	return x.table([]column{
		{strings.ToLower(kind.String()), textColumn}, {"created", timeColumn}, {"expires", timeColumn},
		{"minimum", intColumn}, {"rate", intColumn}, {"memory", intColumn}, {"time", textColumn}, {"dialect", textColumn},
		{"commit_each_write", boolColumn}, {"ignore_locks", boolColumn},
	}, rows...)
}

// limit returns the cell of a limit, null for none.
func limit[T ~int64](n T) any {
	if n == 0 {
		return nil
	}
	return n
}

// showGrants lists everybody's roles for an administrator of the server, else the caller's own.
func (x *Statement) showGrants() error {
	principals := []*auth.Principal{x.Who}
	if x.Who == nil || x.Who.On(auth.EveryBase).Has(auth.Admin) {
		principals = x.Node.Catalog().Principals()
	}
	names := map[schema.BaseID]string{auth.EveryBase: "*"}
	// Grants are stored by the id of the base. Those on a base that was dropped have no name, and are left out.
	for _, sch := range x.Bases(policy.AnyRole) {
		names[sch.Base] = sch.Name
	}
	var rows [][]any
	for _, p := range principals {
		for _, base := range slices.Sorted(maps.Keys(p.Grants)) {
			if name, exists := names[base]; exists {
				rows = append(rows, []any{p.Name, strings.ToLower(p.Kind().String()), name, p.Grants[base].String()})
			}
		}
	}
	return x.table([]column{{"name", textColumn}, {"kind", textColumn}, {"base", textColumn}, {"roles", textColumn}}, rows...)
}

// How many entries SHOW AUDIT lists without LIMIT, and at most.
const (
	defaultEntries = 100
	maxEntries     = 10_000
)

// showAudit runs SHOW AUDIT.
func (x *Statement) showAudit(ctx context.Context, stmt *ast.ShowAudit) (err error) {
	f := audit.Filter{Limit: defaultEntries}
	if stmt.Of != nil {
		f.Who = stmt.Of.Name
	}
	if stmt.Limit != nil {
		f.Limit, err = strconv.Atoi(stmt.Limit.Text)
		if err != nil || f.Limit > maxEntries {
			return diag.New(diag.Limit, stmt.Limit.At, "SHOW AUDIT takes a written number of at most %d entries", maxEntries).
				WithHint("all of them are in the folder audit of the data folder, as lines of JSON")
		}
	}
	entries, err := x.Audit(ctx, f)
	if err != nil {
		return err
	}
	rows := make([][]any, len(entries))
	for i, e := range entries {
		rows[i] = []any{
			arrow.Timestamp(e.Time.UnixMilli()), orNil(e.Who), orNil(e.Client), orNil(e.Base), e.Action, e.Outcome,
			e.Requests, e.Rows, e.Written, orNil(e.Statement), int64(e.Number), e.Hash, e.Node,
		}
	}
	return x.tableOfNodes([]column{
		{"time", timeColumn}, {"who", textColumn}, {"client", textColumn}, {"base", textColumn}, {"action", textColumn}, {"outcome", textColumn},
		{"requests", intColumn}, {"rows", intColumn}, {"written", intColumn}, {"statement", textColumn}, {"entry", intColumn}, {"hash", textColumn},
	}, rows...)
}

// AuditEntry is an entry of one node's audit log.
type AuditEntry struct {
	audit.Entry
	Node string // empty outside of a cluster
}
