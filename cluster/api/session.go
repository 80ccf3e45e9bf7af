package api

import (
	"context"

	"github.com/musterdb/muster/cluster/auth"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

// Caller is who asks.
type Caller struct {
	Client string // where the request comes from, as SHOW QUERIES lists it; empty for the process itself
}

// Session is the service as one caller uses it. It has no state of its own and needs no closing, so a door may make one
// for each request. Its methods are safe for concurrent use.
type Session struct {
	*Service
	caller Caller
	who    auth.Identity // without a principal if the caller did not have to log in
}

// As returns a session of a caller.
func (s *Service) As(caller Caller) *Session { return &Session{Service: s, caller: caller} }

// Local returns a session of the process itself, which comes through no door.
func (s *Service) Local() *Session { return s.As(Caller{}) }

// bind returns the plan of a COUNT, SELECT or OVERLAP, also of one that EXPLAIN, DESCRIBE or SHOW asks on the caller's
// behalf. It is the one place where such a plan and its caller meet.
//
// The caches singles and frequent answer without binding and are shared by all callers. That is right as long as a plan
// does not depend on the caller.
func (s *Session) bind(stmt ast.Stmt, sch *schema.Schema, opt bind.Options) (*plan.Query, error) {
	return bind.Query(stmt, sch, opt)
}

// Schema returns the newest schema of a base.
func (s *Session) Schema(base string) (*schema.Schema, error) { return s.node.Schema(base) }

// Backup writes a data folder with all that there is at one moment into a new or empty folder of the server's machine.
func (s *Session) Backup(ctx context.Context, dir string) error { return s.node.Backup(ctx, dir) }
