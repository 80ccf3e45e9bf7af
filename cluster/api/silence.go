package api

import (
	"github.com/musterdb/muster/engine/incremental/transition"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/names"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/query/views"
	"github.com/musterdb/muster/storage/schema"
)

// What a request changes, if that has no name. Rows may create contacts, and so concern every condition.
const (
	anyRows    = ""
	anyChoices = "reachable"
)

// checkSilence refuses triggers = false for a change that a later refresh would bring to a trigger all the same. That refresh cannot
// tell it from the changes that must be sent. changed is the name of a definition or a table, or one of the constants above.
func (s *Session) checkSilence(sch *schema.Schema, isSilent bool, changed string) error {
	if !isSilent {
		return nil
	}
	for _, t := range s.node.Catalog().Triggers(sch.Base) {
		for _, seg := range sch.RefreshedBy(t.Segment) {
			if t.Campaign != nil || !t.Guards.Chooses(transition.Definition) || seg.Name == changed {
				continue
			}
			reads := views.Mentions(seg.Text, sch)
			if changed == anyRows || reads[changed] || changed == anyChoices && reads[names.ChoicesTable] {
				return diag.New(diag.Conflict, diag.Span{}, "triggers = false cannot hold: the next refresh of the segment %s would bring this change to a trigger", phrase.Name(seg.Name)).
					WithHint("leave the option out if the trigger may send it. Otherwise first replace the segment without REFRESH EVERY, " +
						"and afterwards with it and WITH (triggers = false)")
			}
		}
	}
	return nil
}

// definedName returns the name of what a statement with the option triggers defines.
func definedName(stmt ast.Stmt) string {
	switch s := stmt.(type) {
	case *ast.CreateSegment:
		return s.Name.Name
	case *ast.CreateWaterfall:
		return s.Name.Name
	case *ast.CreateValue:
		return s.Name.Name
	case *ast.CreateView:
		return s.Name.Name
	case *ast.CreateList:
		return s.Name.Name
	case *ast.AlterEvent:
		return s.Name.Name
	}
	return anyRows
}
