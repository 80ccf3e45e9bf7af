// Package policy owns what roles allow: the rule of each statement, what is masked without the role personal, and what becomes of a
// plan before it runs. It reads no data and does not know who asks: cluster/api applies it.
package policy

import (
	"github.com/musterdb/muster/cluster/auth"
	"github.com/musterdb/muster/query/ast"
)

// Scope says where the roles of a rule must be held.
type Scope uint8

// The scopes. The zero value is the strictest.
const (
	OnServer Scope = iota // admin on *, whatever Rule.Roles says
	OnBase                // all of Rule.Roles, and at least one role, on the request's base
	Anywhere              // a login is enough; the answer has only what concerns the caller
)

// Rule says what a request needs.
type Rule struct {
	Action string // names the request in errors and in the audit log; empty if there is no rule
	Scope  Scope
	Roles  auth.Roles
	// Announced requests open a way to the data. They are in the audit log on disk before they begin.
	Announced bool
}

// Base returns the rule of an action that needs roles on a base.
func Base(action string, roles auth.Roles) Rule {
	return Rule{Action: action, Scope: OnBase, Roles: roles}
}

// Server returns the rule of an action for administrators of the server.
func Server(action string) Rule { return Rule{Action: action} }

// Login returns the rule of an action for everybody who has logged in.
func Login(action string) Rule { return Rule{Action: action, Scope: Anywhere} }

// Announce returns the rule with Announced set.
func (r Rule) Announce() Rule {
	r.Announced = true
	return r
}

// AnyRole are the roles of a rule for which each role on the base will do.
const AnyRole auth.Roles = 0

// RuleOf returns the rule of a statement. One without a rule is left to administrators of the server.
func RuleOf(stmt ast.Stmt) Rule {
	switch s := stmt.(type) {
	case *ast.Count:
		return Base("COUNT", auth.Count)
	case *ast.Overlap:
		return Base("OVERLAP", auth.Count)
	case *ast.Select, *ast.CopyTo: // Policy.Permit knows from the plan whether it answers rows
		return Base("SELECT", auth.Count)
	case *ast.Watch:
		return Base("WATCH", auth.Export).Announce()
	case *ast.Explain:
		if s.Mode != ast.ExplainEnglish && s.Mode != ast.ExplainJSON {
			return Base("EXPLAIN", auth.Read)
		}
		inner := RuleOf(s.Stmt)
		return Rule{Action: "EXPLAIN", Scope: inner.Scope, Roles: inner.Roles}
	case *ast.ExplainContact:
		return Base("EXPLAIN CONTACT", auth.Read)
	case *ast.Describe:
		return Base("DESCRIBE", auth.Read)
	case *ast.ShowContact, *ast.ShowSegmentsOf:
		return Base("SHOW CONTACT", auth.Read)
	case *ast.ShowHistory:
		return Base("SHOW HISTORY", auth.Count)
	case *ast.ShowParked:
		return Base("SHOW PARKED", auth.Export)
	case *ast.Show:
		return ruleOfShow(s.Kind)
	case *ast.Use:
		return Login("USE")
	case *ast.Kill:
		return Login("KILL")
	}
	return ruleOfWrite(stmt)
}

func ruleOfShow(kind ast.ShowKind) Rule {
	action := "SHOW " + kind.String()
	switch kind {
	case ast.ShowBases, ast.ShowQueries, ast.ShowGrants:
		return Login(action)
	case ast.ShowAttributes, ast.ShowEvents, ast.ShowObjects, ast.ShowLookups, ast.ShowLists, ast.ShowSegments, ast.ShowWaterfalls:
		return Base(action, AnyRole)
	case ast.ShowTriggers:
		return Base(action, auth.Export)
	case ast.ShowStorage, ast.ShowTokens, ast.ShowUsers, ast.ShowNodes, ast.ShowGroups:
		return Server(action)
	}
	return Rule{}
}

// ruleOfWrite asks for read where a write has a condition: its answer says exactly how many rows matched.
func ruleOfWrite(stmt ast.Stmt) Rule {
	switch stmt.(type) {
	case *ast.Upsert, *ast.UpsertObject, *ast.UpsertLookup:
		return Base("UPSERT", auth.Ingest)
	case *ast.Track:
		return Base("TRACK", auth.Ingest)
	case *ast.CopyFrom:
		return Base("COPY", auth.Ingest)
	case *ast.DeleteObject:
		return Base("DELETE OBJECT", auth.Ingest)
	case *ast.DeleteLookup:
		return Base("DELETE LOOKUP", auth.Ingest)
	case *ast.Update:
		return Base("UPDATE", auth.Ingest|auth.Read)
	case *ast.DeleteContact:
		return Base("DELETE CONTACT", auth.Erase)
	case *ast.MergeContact:
		return Base("MERGE CONTACT", auth.Ingest|auth.Erase)
	case *ast.DeleteEvents:
		return Base("DELETE FROM", auth.Erase|auth.Read)
	}
	return ruleOfDefinition(stmt)
}

// ruleOfDefinition asks for erase where values of contacts are lost, and for read where the answer shows some.
func ruleOfDefinition(stmt ast.Stmt) Rule {
	switch s := stmt.(type) {
	case *ast.CreateAttribute, *ast.CreateEvent, *ast.CreateObject, *ast.CreateLookup, *ast.CreateList, *ast.CreateWaterfall:
		return Base("CREATE", auth.Define)
	case *ast.CreateSegment:
		return Base("CREATE SEGMENT", auth.Define|when(s.Kind == ast.SegmentStatic && s.Where != nil, auth.Read))
	case *ast.AlterSegment, *ast.AlterList:
		return Base("ALTER", auth.Define)
	case *ast.AlterAttribute:
		return Base("ALTER", auth.Define|auth.Read|when(s.ToNull, auth.Erase))
	case *ast.AlterEvent:
		return Base("ALTER", auth.Define|when(s.Retype != nil, auth.Read)|when(s.ToNull || s.Drop != nil, auth.Erase))
	case *ast.Rename:
		if s.Kind == ast.KindBase {
			return Server("RENAME BASE")
		}
		return Base("RENAME", auth.Define)
	case *ast.Drop:
		if s.Kind == ast.KindBase {
			return Server("DROP BASE")
		}
		return Base("DROP "+s.Kind.String(), auth.Define|when(s.Kind == ast.KindAttribute || s.Kind == ast.KindEvent || s.Kind == ast.KindObject, auth.Erase))
	case *ast.AlterBase:
		return Base("ALTER BASE", auth.Define)
	case *ast.CreateBase:
		return Server("CREATE BASE")
	case *ast.CreateTrigger:
		return Base("CREATE TRIGGER", auth.Define|auth.Export).Announce()
	case *ast.ControlTrigger:
		return Base(s.Action.String()+" TRIGGER", auth.Define|auth.Export)
	}
	return ruleOfAccess(stmt)
}

// ruleOfAccess does not announce what only takes access away: that must work while the audit log cannot be written.
func ruleOfAccess(stmt ast.Stmt) Rule {
	switch s := stmt.(type) {
	case *ast.MarkPersonal:
		if s.Not {
			return Base("ALTER ATTRIBUTE NOT PERSONAL", auth.Admin).Announce()
		}
		return Base("ALTER ATTRIBUTE PERSONAL", auth.Admin)
	case *ast.CreatePrincipal:
		return Server("CREATE " + s.Kind.String()).Announce()
	case *ast.AlterPrincipal:
		return Server("ALTER " + s.Kind.String()).Announce()
	case *ast.DropPrincipal:
		return Server("DROP " + s.Kind.String())
	case *ast.Grant:
		if s.Revoke {
			return Server("REVOKE")
		}
		return Server("GRANT").Announce()
	case *ast.ShowAudit:
		return Server("SHOW AUDIT")
	}
	return Rule{}
}

func when(condition bool, roles auth.Roles) auth.Roles {
	if condition {
		return roles
	}
	return 0
}
