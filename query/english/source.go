package english

import (
	"fmt"

	"github.com/musterdb/muster/query/ast"
)

// source leaves out the URL and the options, which may have secrets.
func source(s *ast.CreateSource) string {
	if s.Into == nil {
		return sentence(fmt.Sprintf("the source %s stores what tracking SDKs post as contacts and events", s.Name.Name))
	}
	rows := "what is posted to it"
	if s.Kind == ast.SourceKafka {
		rows = "the records of its topic"
	}
	if s.Where != nil {
		rows += ", as far as its condition holds,"
	}
	return sentence(fmt.Sprintf("the source %s writes %s into %s", s.Name.Name, rows, s.Into.Name))
}
