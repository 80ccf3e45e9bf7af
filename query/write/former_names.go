package write

import (
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/storage/schema"
)

// RenamedData returns the name that a rename takes away. It is false if programs write nothing under that name, as for a segment.
func RenamedData(kind ast.ObjectKind, table, from string) (schema.DataName, bool) {
	switch kind {
	case ast.KindAttribute:
		return schema.DataName{Owner: schema.ContactsOwner, Name: from}, true
	case ast.KindEvent, ast.KindObject, ast.KindLookup:
		return schema.DataName{Owner: table, Name: from}, true
	}
	return schema.DataName{}, false
}

// Rename returns the schema in which something has its new name. The texts that name it are the caller's to rewrite. Bases are the
// catalog's, whose names BaseName checks.
func Rename(s *ast.Rename, sch *schema.Schema) (*schema.Schema, error) {
	out, err := rename(s, sch)
	if err != nil {
		return nil, err
	}
	table, from := "", s.Name.Name
	if s.Column != nil {
		table, from = s.Name.Name, s.Column.Name
	}
	_, isComputed := sch.Value(from)
	if name, isData := RenamedData(s.Kind, table, from); isData && (s.Kind != ast.KindAttribute || !isComputed) {
		out.NoteRename(name, s.To.Name)
	}
	return out, nil
}

// notRenamed refuses to let a write create a name that a channel has left behind. A declaration may take it.
func notRenamed(sch *schema.Schema, owner, name string) error {
	now, isRenamed := sch.Renamed(schema.DataName{Owner: owner, Name: name})
	if !isRenamed {
		return nil
	}
	old, present := phrase.Name(name), phrase.Name(now.Name)
	reader := "the role unsubscribed"
	if ch := sch.ChannelReading(now); ch != nil {
		reader = "the channel " + phrase.Name(ch.Name)
	}
	err := diag.New(diag.Name, diag.Span{}, "%s is called %s now, and %s would not see what is written under the old name", old, present, reader)
	if owner == "" {
		return err.WithHint("write to %s; if %s is something else, create it first", present, old)
	}
	return err.WithHint("write to %s, in a COPY with the mapping (*, %[1]s = %s); if %[2]s is something else, declare it first", present, old)
}
