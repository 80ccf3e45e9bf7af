package api

import (
	"cmp"
	"context"
	"time"

	"github.com/musterdb/muster/cluster/api/internal/policy"
	"github.com/musterdb/muster/cluster/auth"
	"github.com/musterdb/muster/cluster/backup"
	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/write"
	"github.com/musterdb/muster/storage/schema"
)

// Caller says where a request comes from.
type Caller struct {
	Client string // where the request comes from, as SHOW QUERIES lists it; empty for the process itself
}

// Session is the service as one caller uses it. It has no state of its own and needs no closing, so a frontend may make one for each
// request. Its methods are safe for concurrent use.
type Session struct {
	*Service
	caller Caller
	who    auth.Identity // without a principal if the caller did not have to log in
	// provisional is the bearer of a login that confirmLogin has yet to check against a current catalog.
	provisional string
	// isMasked takes the role personal from a session of the process itself.
	isMasked bool
}

// As returns a session that may do everything. Frontends get theirs from Login.
func (s *Service) As(caller Caller) *Session { return &Session{Service: s, caller: caller} }

// Local returns a session for the process itself, outside of any frontend.
func (s *Service) Local() *Session { return s.As(Caller{}) }

// statementTime returns how long a statement of the caller may take.
func (s *Session) statementTime() time.Duration {
	if s.anonymous() || s.who.Limits.Time == 0 {
		return s.cfg.StatementTime
	}
	return min(s.who.Limits.Time, s.cfg.StatementTime)
}

// Schema returns the newest schema of a base as the caller may see it: conditions of segments may be left out.
func (s *Session) Schema(base string) (*schema.Schema, error) {
	return s.SchemaAsAsked(context.Background(), base)
}

// Backup writes a consistent copy of all data, as a data folder, into a new or empty folder of the server's machine.
func (s *Session) Backup(ctx context.Context, dir string) error {
	_, err := guarded(ctx, s, policy.Server("backup").AuditedFirst(), "", func(ctx context.Context) (any, error) { return nil, s.node.Backup(ctx, dir) })
	return err
}

// BackupWith writes a backup into a store: a folder of the server's machine, or s3://BUCKET/PREFIX.
func (s *Session) BackupWith(ctx context.Context, job node.StoreBackup) (backup.Summary, error) {
	return guarded(ctx, s, policy.Server("backup").AuditedFirst(), "", func(ctx context.Context) (backup.Summary, error) { return s.node.BackupWith(ctx, job) })
}

// RestoreOnline brings one base of a backup into the running cluster.
func (s *Session) RestoreOnline(ctx context.Context, job node.OnlineRestore) (node.RestoredBase, error) {
	return guarded(ctx, s, policy.Server("restore").AuditedFirst(), "", func(ctx context.Context) (node.RestoredBase, error) {
		if job.Base == "" {
			return node.RestoredBase{}, diag.New(diag.Invalid, diag.Span{}, "a restore into a running server needs the name of a base")
		}
		if _, err := write.CreateBase(&ast.CreateBase{Name: ast.Ident{Name: cmp.Or(job.As, job.Base)}}); err != nil {
			return node.RestoredBase{}, err
		}
		return s.node.RestoreOnline(ctx, job)
	})
}

// ForgetStore ends the alarm about a store of backups that is gone.
func (s *Session) ForgetStore(ctx context.Context, location string) error {
	_, err := guarded(ctx, s, policy.Server("forget a store of backups").AuditedFirst(), "", func(ctx context.Context) (any, error) { return nil, s.node.ForgetStore(ctx, location) })
	return err
}

// ForgetBranch declares another branch of a store's ledger that of a copy.
func (s *Session) ForgetBranch(ctx context.Context, location, branch string) error {
	_, err := guarded(ctx, s, policy.Server("forget a branch of the backups").AuditedFirst(), "", func(ctx context.Context) (any, error) {
		return nil, node.ForgetBranch(ctx, s.node, location, branch)
	})
	return err
}

// BackupStats returns what the node knows of backups.
func (s *Service) BackupStats() node.BackupStats { return s.node.BackupStats() }
