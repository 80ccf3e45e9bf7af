package english

import "github.com/musterdb/muster/query/ast"

func watch(s *ast.Watch) string {
	segments := "the segment "
	if len(s.Others) > 0 {
		segments = "the segments "
	}
	segments += list(segmentNames(s.Segments()), "and")
	text := "reports who enters and who leaves " + segments + " from now on"
	switch {
	case s.Start:
		text = "lists the members of " + segments + ", then reports who enters and who leaves"
	case s.From != nil:
		text = "reports who enters and who leaves " + segments + " after the position " + value(s.From)
	}
	var fields []string
	for i := range s.Fields {
		fields = append(fields, value(&s.Fields[i]))
	}
	if len(fields) > 0 {
		text += ", with " + list(fields, "and")
	}
	return sentence(text)
}
