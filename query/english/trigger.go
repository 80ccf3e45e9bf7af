package english

import (
	"fmt"

	"github.com/musterdb/muster/query/ast"
)

// trigger leaves out the URL and the secret.
func trigger(s *ast.CreateTrigger) string {
	verb := [...]string{ast.BothDirections: "enters or leaves", ast.OnlyEntered: "enters", ast.OnlyLeft: "leaves"}[s.Direction]
	text := fmt.Sprintf("the trigger %s posts each contact who %s the segment %s to its URL", s.Name.Name, verb, s.Segment.Name)
	if s.Produce {
		text = fmt.Sprintf("the trigger %s produces each contact who %s the segment %s to its topic", s.Name.Name, verb, s.Segment.Name)
	}
	if text += withFields(s.Columns()); s.Guards != nil {
		text += ", as far as its guards allow"
	}
	return sentence(text)
}
