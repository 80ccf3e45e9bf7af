package diff

import (
	"context"
	"fmt"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/phrase"
)

// The files guess*.go infer from the rows what a load has not declared. Jobs of earlier releases depend on their outcomes, so they are
// frozen: add no rule and no threshold. Where the rows cannot decide, add a declaration instead.
//
// No other file names anything of them but guesser, in interpreterOf.

// guesser is the interpreter that infers.
type guesser struct{ *events }

func (g guesser) finalPass(ctx context.Context, first *pass) (*pass, error) {
	// Labels change the scope and hence the pairs, so they must be found before the pairs are judged.
	first, err := g.withoutBatchLabels(ctx, first)
	if err != nil {
		return nil, err
	}
	// Only the final pairs show whether it matters what a folder means. Each round but the last makes one folder a source.
	unsettled := g.tally
	for {
		p, err := g.judgeAndSettle(ctx, first)
		if err != nil {
			return nil, err
		}
		hasNewSource, err := p.decideFolders(ctx)
		if err != nil || !hasNewSource {
			return p, err
		}
		g.tally = unsettled
		first = g.newPass()
		if err := first.run(ctx); err != nil {
			return nil, err
		}
	}
}

func (e *events) judgeAndSettle(ctx context.Context, first *pass) (*pass, error) {
	if err := first.checkEventsWithoutSource(); err != nil {
		return nil, err
	}
	p, ruling, err := e.judge(ctx, first)
	if err != nil {
		return nil, err
	}
	if err := p.settle(ruling); err != nil {
		return nil, err
	}
	p.noteIgnoredPartitions()
	p.proposeDeclaration(ruling, p.otherEvents)
	return p, nil
}

// proposeDeclaration names the value of rows that says what an undeclared load has had to infer.
func (p *pass) proposeDeclaration(r ruling, otherEvents int64) {
	if p.Options.isDeclared() || p.Options.Replaces() {
		return
	}
	met := p.pairs + p.identified
	rows := ast.RowsRepeat
	switch {
	case !r.equal:
		rows = ast.RowsNew
	case otherEvents > p.tally.Differing, met == 0:
		rows = ast.RowsOverlap
	}
	if met+p.outOfScope > 0 {
		p.tally.note(fmt.Sprintf("what the rows are to the stored events was inferred; to declare it, run ALTER EVENT %s WITH (rows = '%s')",
			phrase.Name(p.Stmt.Target.Name), rows))
	}
	// A declaration also changes what rounded times, constants and a remembered key mean.
	if min(otherEvents, p.tally.Differing) == 0 && p.equalRounded.count == 0 && p.scopeColumns() == 0 && !p.Options.HasKey() {
		p.tally.Rows = rows
	}
}
