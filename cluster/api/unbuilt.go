package api

import (
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/diag"
)

// unbuilt refuses the statements that the language has and this release does not carry out.
func unbuilt(stmt ast.Stmt) error {
	what := ""
	switch s := stmt.(type) {
	case *ast.DeleteContacts:
		what = "DELETE FROM contacts"
	case *ast.AlterEvent:
		if s.ID != nil {
			what = "ALTER EVENT … ID"
		}
	case *ast.CreateSource:
		if s.Kind == ast.SourceKafka {
			what = "a source that reads Kafka"
		}
	case *ast.CreateTrigger:
		if s.Produce || len(s.Settings) > 0 {
			what = "a trigger that produces to Kafka"
		}
	}
	if what == "" {
		return nil
	}
	return diag.New(diag.Invalid, diag.Span{}, "this release does not have %s", what)
}
