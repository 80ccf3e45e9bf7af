package write

import (
	"slices"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/storage/schema"
)

// CheckVersion refuses the definition of a segment or a waterfall whose option if_version does not name what the schema has under its
// name. The check holds only for a change that is committed on exactly this schema.
func CheckVersion(name ast.Ident, replace bool, options []ast.Option, sch *schema.Schema) error {
	i := slices.IndexFunc(options, func(o ast.Option) bool { return o.Key.Name == ast.OptionIfVersion })
	if i < 0 {
		return nil
	}
	wanted := options[i]
	if !replace {
		return diag.New(diag.Invalid, wanted.At, "if_version names the definition that is replaced, and this statement replaces none").
			WithHint("write CREATE OR REPLACE, or leave if_version out")
	}
	stored, exists := sch.Segment(name.Name)
	switch {
	case !exists:
		return diag.New(diag.Conflict, wanted.At, "%s has been dropped or renamed since its version %s; nothing was replaced",
			phrase.Name(name.Name), phrase.Text(wanted.Value)).
			WithHint("to create it again, leave out OR REPLACE and if_version").Because(diag.StaleVersion)
	case stored.VersionID() != wanted.Value:
		// The error does not give the current version: a caller must read the definition to learn it.
		return diag.New(diag.Conflict, wanted.At, "the %s %s is not at version %s any more; nothing was replaced",
			segmentWord(stored), phrase.Name(name.Name), phrase.Text(wanted.Value)).
			WithHint("SHOW SEGMENTS has the stored definition and its version_id; make your change to that one").Because(diag.StaleVersion)
	}
	return nil
}
