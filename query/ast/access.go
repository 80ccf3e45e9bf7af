package ast

// Roles are the names of the roles, in lower case.
var Roles = []string{"count", "read", "export", "ingest", "define", "erase", "personal", "admin", "monitor"}

// PrincipalOptions are the options of tokens and users, in lower case.
var PrincipalOptions = []string{"expires", "minimum", "rate", "memory", "time", "dialect", "commit_each_write", "ignore_locks"}

// PrincipalKind says how somebody logs in.
type PrincipalKind uint8

// The kinds of principals.
const (
	Token PrincipalKind = iota
	User
)

// String returns the kind as it is written.
func (k PrincipalKind) String() string { return [...]string{"TOKEN", "USER"}[k] }

// Scope is role, … ON base, … or role, … ON *.
type Scope struct {
	Roles []Ident
	Bases []Ident `ast:"optional"` // none: *
}

// CreatePrincipal is CREATE TOKEN name | USER name PASSWORD 'text' [ROLES scope] [WITH (options)].
type CreatePrincipal struct {
	Kind     PrincipalKind
	Name     Ident
	Password Expr     `ast:"optional"` // of a user: a text literal or a parameter
	Scope    *Scope   `ast:"optional"`
	Options  []Option `ast:"optional"`
}

// AlterPrincipal is ALTER TOKEN name | USER name [PASSWORD 'text'] [WITH (options)].
type AlterPrincipal struct {
	Kind     PrincipalKind
	Name     Ident
	Password Expr     `ast:"optional"`
	Options  []Option `ast:"optional"`
}

// DropPrincipal is DROP TOKEN | USER [IF EXISTS] name.
type DropPrincipal struct {
	Kind PrincipalKind
	Name Ident

	IfExists bool
}

// Grant is GRANT scope TO name, or REVOKE scope FROM name.
type Grant struct {
	Revoke bool
	Scope  Scope
	Name   Ident
}

// ShowAudit is SHOW AUDIT [OF name] [LIMIT n].
type ShowAudit struct {
	Of    *Ident   `ast:"optional"`
	Limit *Literal `ast:"optional"`
}

// MarkPersonal is ALTER ATTRIBUTE name [NOT] PERSONAL.
type MarkPersonal struct {
	Name Ident
	Not  bool
}

func (*CreatePrincipal) stmt() {}
func (*AlterPrincipal) stmt()  {}
func (*DropPrincipal) stmt()   {}
func (*Grant) stmt()           {}
func (*ShowAudit) stmt()       {}
func (*MarkPersonal) stmt()    {}
