// Package policy defines what roles allow. It reads no data and authenticates nobody: cluster/api applies it to each request.
//
// A statement passes these checks, in this order:
//
//  1. Its [Rule] names the roles that it needs (rules.go). The rule follows from the syntax tree alone.
//  2. [Mask.CheckStatement] refuses names that are hidden without the role personal (mask.go). It precedes binding, whose errors may
//     quote stored conditions.
//  3. After binding, [Policy.MaskColumns] replaces plain PERSONAL columns by null (plan.go).
//  4. [Policy.Permit] refuses a plan that still reads something hidden, or that could single out a contact for a caller who may only
//     count. Under a minimum it rewrites the plan to leave out small groups.
//  5. [Policy.MayKnow] applies the minimum to a number that no plan could filter, such as the result of COUNT.
//
// Invariants:
//
//   - Checks fail closed. The zero Rule is for administrators only, and the zero Policy permits no plan.
//   - What a query reads is judged on its plan, not on its text. So no alias or function gets around the mask.
//   - A Policy and its Mask belong to one version of a schema.
package policy

import (
	"slices"

	"github.com/musterdb/muster/cluster/auth"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/write"
)

// Scope says where the roles of a rule must be held.
type Scope uint8

// The scopes. The zero value is the strictest.
const (
	OnServer Scope = iota // admin on *, whatever Rule.Roles says
	OnBase                // all of Rule.Roles, and at least one role, on the request's base
	Anywhere              // a login is enough; the answer has only what concerns the caller
	Monitors              // monitor or admin on *; the answer has nothing of contacts
)

// Rule says what a request needs.
type Rule struct {
	Action string // names the request in errors and in the audit log; empty if there is no rule
	Scope  Scope
	Roles  auth.Roles
	// AuditFirst is set for requests that open a way to the data. Their entry in the audit log is durable before they begin.
	AuditFirst bool
	// Table is the target of an upload, as the request names it: contacts, an event type, a segment and so on.
	Table string
}

// Base returns the rule of an action that needs roles on a base.
func Base(action string, roles auth.Roles) Rule {
	return Rule{Action: action, Scope: OnBase, Roles: roles}
}

// Server returns the rule of an action for administrators of the server.
func Server(action string) Rule { return Rule{Action: action} }

// Monitor returns the rule of an action that shows the state of the server and changes nothing.
func Monitor(action string) Rule { return Rule{Action: action, Scope: Monitors} }

// Login returns the rule of an action for everybody who has logged in.
func Login(action string) Rule { return Rule{Action: action, Scope: Anywhere} }

// AuditedFirst returns the rule with AuditFirst set.
func (r Rule) AuditedFirst() Rule {
	r.AuditFirst = true
	return r
}

// Into returns the rule with a Table.
func (r Rule) Into(table string) Rule {
	r.Table = table
	return r
}

// AnyRole are the roles of a rule for which each role on the base will do.
const AnyRole auth.Roles = 0

// The functions below are the rules that depend on a statement's content. The others stand in the table of statements of cluster/api. A
// definition needs erase where values of contacts are lost, and read where its answer shows some. A statement that only takes access away
// has no AuditFirst: it must work while the audit log cannot be written.

// OfExplain returns the rule of EXPLAIN, given that of its statement. ENGLISH and JSON need the same roles as running the statement.
func OfExplain(s *ast.Explain, inner Rule) Rule {
	if s.Mode != ast.ExplainEnglish && s.Mode != ast.ExplainJSON {
		return Base("EXPLAIN", auth.Read)
	}
	return Rule{Action: "EXPLAIN", Scope: inner.Scope, Roles: inner.Roles}
}

// OfShow returns the rule of a SHOW that lists objects of one kind.
func OfShow(s *ast.Show) Rule {
	action := "SHOW " + s.Kind.String()
	switch s.Kind {
	case ast.ShowBases, ast.ShowQueries, ast.ShowGrants:
		return Login(action)
	case ast.ShowAttributes, ast.ShowEvents, ast.ShowObjects, ast.ShowLookups, ast.ShowLists, ast.ShowSegments, ast.ShowWaterfalls, ast.ShowViews:
		return Base(action, AnyRole)
	case ast.ShowTriggers:
		return Base(action, auth.Export)
	case ast.ShowDefinitions:
		return Base(action, auth.Define|auth.Export)
	case ast.ShowSources:
		return Base(action, auth.Read)
	case ast.ShowNodes, ast.ShowGroups:
		return Monitor(action)
	case ast.ShowStorage, ast.ShowUsage, ast.ShowTokens, ast.ShowUsers:
		return Server(action)
	}
	return Rule{}
}

// OfCreateSegment returns the rule of CREATE SEGMENT.
func OfCreateSegment(s *ast.CreateSegment) Rule {
	return OfDefinition(Base("CREATE SEGMENT", auth.Define|when(s.Kind == ast.SegmentStatic && s.Where != nil, auth.Read)), effectsOf(s.Options))
}

// OfCreateWaterfall returns the rule of CREATE WATERFALL.
func OfCreateWaterfall(s *ast.CreateWaterfall) Rule {
	return OfDefinition(Base("CREATE", auth.Define), effectsOf(s.Options))
}

// OfCreateValue returns the rule of CREATE ATTRIBUTE … AS.
func OfCreateValue(s *ast.CreateValue) Rule {
	return OfDefinition(Base("CREATE", auth.Define), effectsOf(s.Options))
}

// OfCreateList returns the rule of CREATE LIST.
func OfCreateList(s *ast.CreateList) Rule {
	return OfDefinition(Base("CREATE", auth.Define), effectsOf(s.Options))
}

// OfAlterSegment returns the rule of ALTER SEGMENT … ADD | REMOVE.
func OfAlterSegment(s *ast.AlterSegment) Rule {
	return OfDefinition(Base("ALTER", auth.Define), effectsOf(s.Options))
}

// OfCopyFrom returns the rule of COPY … FROM.
func OfCopyFrom(s *ast.CopyFrom) Rule {
	return OfRows(OfReplacing(Base("COPY", auth.Ingest), slices.ContainsFunc(s.Options, ast.Option.Replaces)), effectsOf(s.Options))
}

// OfReplacing returns the rule of a load that may replace events. That takes what DELETE FROM takes.
func OfReplacing(r Rule, replaces bool) Rule {
	if replaces {
		r.Action += " that replaces events"
		r.Roles |= auth.Erase | auth.Read
	}
	return r
}

// OfDefinition returns the rule of a CREATE with effects. Its dry run is there to show triggers, as SHOW TRIGGERS does.
func OfDefinition(r Rule, e write.Effects) Rule {
	if e.DryRun {
		r.Action += " with dry_run"
		r.Roles |= auth.Export
	}
	return r
}

// OfRows returns the rule of a write with effects. Hiding transitions from triggers needs define, which could do the same by replacing
// their segments.
func OfRows(r Rule, e write.Effects) Rule {
	if e.Silent {
		r.Action += " with triggers = false"
		r.Roles |= auth.Define
	}
	return r
}

// effectsOf ignores an invalid option. The statement refuses it when it runs.
func effectsOf(options []ast.Option) write.Effects {
	e, _ := write.EffectsOf(options)
	return e
}

// OfAlterAttribute returns the rule of ALTER ATTRIBUTE … TYPE.
func OfAlterAttribute(s *ast.AlterAttribute) Rule {
	return Base("ALTER", auth.Define|auth.Read|when(s.ToNull, auth.Erase))
}

// OfAlterEvent returns the rule of ALTER EVENT and ALTER OBJECT.
func OfAlterEvent(s *ast.AlterEvent) Rule {
	if s.Keep != nil && effectsOf(s.Options).DryRun {
		return Base("ALTER with dry_run", auth.Define|auth.Read)
	}
	return Base("ALTER", auth.Define|when(s.Retype != nil, auth.Read)|when(s.ToNull || s.Drop != nil || s.Keep != nil, auth.Erase))
}

// OfRename returns the rule of RENAME.
func OfRename(s *ast.Rename) Rule {
	if s.Kind == ast.KindBase {
		return Server("RENAME BASE")
	}
	return Base("RENAME", auth.Define)
}

// OfAlterBase returns the rule of ALTER BASE. A tenant cannot raise its own quota, or thaw its base during a move.
func OfAlterBase(s *ast.AlterBase) Rule {
	if s.Sets("quota") || s.Sets("frozen") {
		return Server("ALTER BASE")
	}
	return Base("ALTER BASE", auth.Define)
}

// OfDrop returns the rule of DROP.
func OfDrop(s *ast.Drop) Rule {
	if s.Kind == ast.KindBase {
		return Server("DROP BASE")
	}
	return Base("DROP "+s.Kind.String(), auth.Define|when(s.Kind == ast.KindAttribute || s.Kind == ast.KindEvent || s.Kind == ast.KindObject, auth.Erase))
}

// OfCreateSource returns the rule of CREATE SOURCE. Its creator needs the roles for all that the source will do.
func OfCreateSource(s *ast.CreateSource) Rule {
	// The rule is decided before parameters are known, so an option that is a parameter is taken to have the value that needs more.
	mayBe := func(option, word string) (given, may bool) {
		i := slices.IndexFunc(s.Settings, func(o ast.Setting) bool { return o.Name.Name == option && len(o.Values) > 0 })
		if i < 0 {
			return false, false
		}
		value, isLiteral := s.Settings[i].Values[0].(*ast.Literal)
		return true, !isLiteral || value.Text == word
	}
	changes, _ := mayBe("envelope", "debezium")
	chosen, deletes := mayBe("on_delete", "delete")
	_, merges := mayBe("on_key_change", "merge")
	intoContacts := s.Kind == ast.SourceKafka && s.Into != nil && s.Into.Name == "contacts"
	// Debezium's changes delete contacts by default, unless on_delete says otherwise or the contacts are found by an attribute.
	deletes = intoContacts && (deletes || merges || changes && !chosen && s.By == nil)
	// The fate of a record that finds its contact by an attribute reveals who has its value, so that needs read.
	return Base("CREATE SOURCE", auth.Define|auth.Ingest|when(deletes, auth.Erase)|when(s.By != nil, auth.Read)).AuditedFirst()
}

// OfControlSource returns the rule of a statement about a source that exists.
func OfControlSource(s *ast.ControlSource) Rule {
	rule := Base(s.Action.String()+" SOURCE", auth.Define|auth.Ingest)
	rule.AuditFirst = s.Action == ast.ResumeSource || s.Action == ast.RotateKey || s.Action == ast.ResendSourceParked
	return rule
}

// OfControlTrigger returns the rule of a statement about a trigger that exists.
func OfControlTrigger(s *ast.ControlTrigger) Rule {
	rule := Base(s.Action.String()+" TRIGGER", auth.Define|auth.Export)
	rule.AuditFirst = s.Action == ast.ResumeTrigger || s.Action == ast.ResendParked
	return rule
}

// OfMarkPersonal returns the rule of ALTER ATTRIBUTE … [NOT] PERSONAL.
func OfMarkPersonal(s *ast.MarkPersonal) Rule {
	if s.Not {
		return Base("ALTER ATTRIBUTE NOT PERSONAL", auth.Admin).AuditedFirst()
	}
	return Base("ALTER ATTRIBUTE PERSONAL", auth.Admin)
}

// OfCreatePrincipal returns the rule of CREATE TOKEN and CREATE USER.
func OfCreatePrincipal(s *ast.CreatePrincipal) Rule {
	return Server("CREATE " + s.Kind.String()).AuditedFirst()
}

// OfAlterPrincipal returns the rule of ALTER TOKEN and ALTER USER.
func OfAlterPrincipal(s *ast.AlterPrincipal) Rule {
	return Server("ALTER " + s.Kind.String()).AuditedFirst()
}

// OfDropPrincipal returns the rule of DROP TOKEN and DROP USER.
func OfDropPrincipal(s *ast.DropPrincipal) Rule {
	return Server("DROP " + s.Kind.String())
}

// OfGrant returns the rule of GRANT and REVOKE.
func OfGrant(s *ast.Grant) Rule {
	if s.Revoke {
		return Server("REVOKE")
	}
	return Server("GRANT").AuditedFirst()
}

func when(condition bool, roles auth.Roles) auth.Roles {
	if condition {
		return roles
	}
	return 0
}
