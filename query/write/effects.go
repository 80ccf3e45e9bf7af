package write

import (
	"strconv"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/phrase"
)

// Effects is what a load or a new definition says of the transitions that it causes.
type Effects struct {
	Silent bool // triggers = false: no trigger sends them
	DryRun bool // they are counted, and nothing is changed
}

// EffectsOf reads triggers and dry_run among the options of a statement.
func EffectsOf(options []ast.Option) (e Effects, _ error) {
	for _, o := range options {
		if !IsEffect(o) {
			continue
		}
		on, err := strconv.ParseBool(o.Value)
		switch {
		case err != nil:
			return Effects{}, diag.New(diag.Invalid, o.At, "%s is true or false, not %s", o.Key.Name, phrase.Text(o.Value))
		case o.Key.Name == ast.OptionDryRun:
			e.DryRun = on
		default:
			e.Silent = !on
		}
	}
	return e, nil
}

// IsEffect says whether EffectsOf reads an option.
func IsEffect(o ast.Option) bool {
	return o.Key.Name == ast.OptionDryRun || o.Key.Name == ast.OptionTriggers
}
