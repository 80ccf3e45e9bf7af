// Package auth owns who may log in and with which roles: tokens, users, their secrets and limits. Directory is the replicated
// state, which cluster/catalog keeps; Authenticator checks credentials against it on one node. It does not know statements:
// cluster/api says which roles each of them needs.
package auth

import (
	"slices"
	"strings"

	"github.com/musterdb/muster/query/ast"
)

// Roles is a set of roles. The bits are stored in the catalog.
type Roles uint16

// The roles, in the order of ast.Roles.
const (
	Count Roles = 1 << iota
	Read
	Export
	Ingest
	Define
	Erase
	Personal
	Admin
	// Monitor is about the server and is held on EveryBase only. It is no role on any base: see Principal.Monitors.
	Monitor

	// All is what Admin includes on a base.
	All = Admin<<1 - 1
)

// RoleNamed returns the role with a name, or none.
func RoleNamed(name string) Roles {
	if i := slices.Index(ast.Roles, name); i >= 0 {
		return 1 << i
	}
	return 0
}

// Has says whether r has all of some roles.
func (r Roles) Has(some Roles) bool { return r&some == some }

// WithIncluded returns the roles with those that they include.
func (r Roles) WithIncluded() Roles {
	switch {
	case r.Has(Admin):
		return All
	case r.Has(Export):
		return r | Read | Count
	case r.Has(Read):
		return r | Count
	}
	return r
}

// String returns the names, as GRANT takes them.
func (r Roles) String() string {
	var names []string
	for i, name := range ast.Roles {
		if r.Has(1 << i) {
			names = append(names, name)
		}
	}
	return strings.Join(names, ", ")
}
