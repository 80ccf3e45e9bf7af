package parse

import (
	"strconv"
	"strings"

	"github.com/alecthomas/participle/v2/lexer"

	"github.com/musterdb/muster/query/ast"
)

// effects are the options dry_run and triggers, for a statement whose tree has them as flags.
type effects struct{ dryRun, silent bool }

// effectsHook is a WITH list that has nothing else.
type effectsHook struct{ effects }

func (h *effectsHook) Parse(toks *lexer.PeekingLexer) error {
	return read(toks, &h.effects, func(p *parser) (e effects, _ error) {
		options, err := p.fileOptions(ast.DefinitionOptions)
		if err != nil {
			return e, err
		}
		for _, o := range options {
			on, err := strconv.ParseBool(strings.ToLower(o.Value))
			switch {
			case err != nil:
				return e, syntax(o.At, "%s is true or false", o.Key.Name).hint("write dry_run, triggers = false, or both")
			case o.Key.Name == ast.OptionDryRun:
				e.dryRun = on
			default:
				e.silent = !on
			}
		}
		return e, nil
	})
}
