package api

import (
	"context"
	"strings"

	"github.com/musterdb/muster/cluster/auth"
)

// Whoami is who a caller is and what it may do. All lists of roles have the included ones too.
type Whoami struct {
	Name    string      `json:"name"`              // empty without a login
	Kind    string      `json:"kind"`              // user, token, or empty without a login
	Minimum int64       `json:"minimum,omitempty"` // the fewest contacts that a number may be about, where the caller may only count
	Roles   []string    `json:"roles"`             // ON *
	Bases   []BaseRoles `json:"bases"`             // those on which it has a role
}

// BaseRoles are a caller's roles on one base.
type BaseRoles struct {
	Name  string   `json:"name"`
	Roles []string `json:"roles"`
}

// Whoami describes the caller. Without a quorum it goes by what the node last knew.
func (s *Session) Whoami(ctx context.Context) Whoami {
	who := Whoami{Roles: roleNames(auth.All | auth.Monitor), Bases: []BaseRoles{}}
	// A base may just have been created through another node. A login has synchronised the catalog already.
	if s.anonymous() {
		s.node.TrySyncCatalog(ctx)
	} else {
		who.Name = s.who.Name
		who.Kind = strings.ToLower(s.who.Kind().String())
		who.Minimum = s.who.Limits.Minimum
		who.Roles = roleNames(s.who.Holds(auth.EveryBase))
	}
	for _, sch := range s.basesWith(0) {
		who.Bases = append(who.Bases, BaseRoles{sch.Name, roleNames(s.rolesOn(sch.Base))})
	}
	return who
}

func roleNames(roles auth.Roles) []string {
	return append([]string{}, strings.Fields(strings.ReplaceAll(roles.String(), ",", ""))...)
}
