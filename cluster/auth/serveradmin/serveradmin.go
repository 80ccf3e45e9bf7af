// Package serveradmin says who administers a server.
package serveradmin

import "github.com/musterdb/muster/cluster/auth"

// FirstName is the name of the token that a server creates if it has no administrator.
const FirstName = "admin"

// HasRole says whether a principal, which may be nil or have expired, has the role admin on every base.
func HasRole(p *auth.Principal) bool { return p != nil && p.On(auth.EveryBase).Has(auth.Admin) }
