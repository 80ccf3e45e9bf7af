package english

import (
	"fmt"

	"github.com/musterdb/muster/query/ast"
)

// trigger leaves out the URL and the secret.
func trigger(s *ast.CreateTrigger) string {
	verb := [...]string{ast.BothDirections: "enters or leaves", ast.OnlyEntered: "enters", ast.OnlyLeft: "leaves"}[s.Direction]
	text := fmt.Sprintf("the trigger %s posts each contact who %s the segment %s to its URL", s.Name.Name, verb, s.Segment.Name)
	if len(s.Fields) == 0 {
		return sentence(text)
	}
	fields := make([]string, len(s.Fields))
	for i, f := range s.Fields {
		fields[i] = ast.Dotted(f.Parts)
	}
	return sentence(text + ", with " + list(fields, "and"))
}
