package diff

import (
	"context"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/storage/schema"
)

// An interpreter says what the rows of a load mean where the comparison alone cannot.
type interpreter interface {
	// scopeFolder may put a folder into the scope that is no declared source. Its value is null unless all files share it.
	scopeFolder(ctx context.Context, name string, value schema.Value) error
	// finalPass returns a settled pass, given the first one.
	finalPass(ctx context.Context, first *pass) (*pass, error)
	// lostFolder names a folder whose other values would lose their events in the range, or returns "".
	lostFolder(ctx context.Context, p *pass, listed, unlabelled int64) (string, error)
}

// interpreterOf is the only way to the guesses.
func interpreterOf(e *events) interpreter {
	if e.Strict {
		return declarations{}
	}
	return guesser{e}
}

// declaredCorrections says which conflicts are one event under the option rows or a range.
func (p *pass) declaredCorrections() map[pattern]bool {
	// A pair differs in a folder of the scope only if its event was stored without that column.
	addedFolders := p.scopeColumns() & p.partitionColumns()
	corrections := map[pattern]bool{}
	for how := range p.patterns {
		if p.Options.rows == ast.RowsOverlap {
			corrections[how] = !how.flags.has(loose) && how.differing&^p.labels&^addedFolders == 0
		} else {
			corrections[how] = !how.flags.has(unlabelled) || p.lacksOnlyConstants(how)
		}
	}
	return corrections
}

// lacksOnlyConstants says whether an event would equal its row if it had the constants of the statement.
func (e *events) lacksOnlyConstants(how pattern) bool {
	return how.flags.has(unlabelled) && !how.flags.has(loose) && how.differing&^e.scopeColumns() == 0
}
