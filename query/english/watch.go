package english

import "github.com/musterdb/muster/query/ast"

func watch(s *ast.Watch) string {
	if len(s.Tables) > 0 {
		return watchChanges(s)
	}
	segments := "the segment "
	if len(s.Others) > 0 {
		segments = "the segments "
	}
	segments += list(segmentNames(s.Segments()), "and")
	if s.All {
		segments = "each live segment"
	}
	text := "reports who enters and who leaves " + segments + " from now on"
	switch {
	case s.Start:
		text = "lists the members of " + segments + ", then reports who enters and who leaves"
	case s.From != nil:
		text = "reports who enters and who leaves " + segments + " after the position " + value(s.From)
	}
	return sentence(text + withFields(s.Columns()))
}

func watchChanges(s *ast.Watch) string {
	names := make([]string, len(s.Tables))
	for i, table := range s.Tables {
		names[i] = table.Name
	}
	tables := list(names, "and")
	switch {
	case s.Start:
		return sentence("lists the rows of " + tables + ", then reports their changes")
	case s.From != nil:
		return sentence("reports the changes of " + tables + " after the position " + value(s.From))
	}
	return sentence("reports the changes of " + tables + " from now on")
}

// withFields names what a watch or a trigger sends with each transition.
func withFields(items []ast.Item) string {
	if len(items) == 0 {
		return ""
	}
	fields := make([]string, len(items))
	for i, item := range items {
		fields[i] = value(item.X)
	}
	return ", with " + list(fields, "and")
}
