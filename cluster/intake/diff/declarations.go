package diff

import (
	"cmp"
	"context"
	"slices"

	"github.com/musterdb/muster/engine/tabular"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/storage/schema"
)

// declarations is the interpreter of a strict load. It pairs a row only with an event that has its id, its key or its exact time.
type declarations struct{}

func (declarations) scopeFolder(context.Context, string, schema.Value) error { return nil }

func (declarations) lostFolder(context.Context, *pass, int64, int64) (string, error) { return "", nil }

func (declarations) finalPass(ctx context.Context, p *pass) (*pass, error) {
	if err := p.checkEventsWithoutSource(); err != nil {
		return nil, err
	}
	// replace_by_id says nothing of rows without an id, and a range nothing of events without the statement's constants.
	if p.pairs > 0 && !p.Options.isDeclared() {
		return nil, p.ambiguityOf(cmp.Or(p.conflicts(anyPattern), p.equal, p.equalRounded))
	}
	if relabelled := p.conflicts(p.lacksOnlyConstants); p.Options.rows == "" && relabelled.count > 0 {
		return nil, p.ambiguityOf(relabelled)
	}
	if rows := p.equalRounded.count; rows > 0 {
		p.tally.noteOn(tabular.TopicSimilarEvents, counted(rows, "row equals", "rows equal")+
			" a stored event but for seconds that one of the two may have lost; counted as new; if they are the same events, declare a key")
	}
	if p.rivalEvents > 0 && p.Options.rows == ast.RowsCorrected {
		p.tally.noteOn(tabular.TopicSimilarEvents, "the file lacks "+counted(p.rivalEvents, "stored event", "stored events")+
			" with the contact and the time of a corrected row, so similarity chose which event is replaced; declare a key")
	}
	if err := p.checkShiftedTimes(ctx); err != nil {
		return nil, err
	}
	return p, p.settle(ruling{equal: true, corrections: p.declaredCorrections()})
}

// Undeclared returns what a strict load of events must still declare, whatever its rows are. folders names the properties that are
// filled from paths.
func (o *Options) Undeclared(stmt *ast.CopyFrom, declared schema.CopyDefaults, folders []string) (notices []tabular.Notice) {
	if o.AllNew() {
		return nil
	}
	if !o.isDeclared() && !o.replaceByID {
		notices = append(notices, tabular.Notice{Text: "nothing says what the rows are to the stored events", Remedies: []string{
			"WITH (rows = 'overlap') -- equal rows are in already, and all others are new events",
			"WITH (rows = 'repeat') -- rows that differ from their events are left out",
			"WITH (rows = 'corrected') -- they replace their events",
			"WITH (rows = 'new') -- all rows are new events",
		}})
	}
	names := slices.Clone(folders)
	for i, constant := range o.scope.columns {
		if !o.scope.values[i].Null() && !slices.Contains(o.key, constant.Name) {
			names = append(names, constant.Name)
		}
	}
	e := &events{Config: Config{Stmt: stmt, Options: *o}, declared: declared, sources: declared.Sources}
	names = slices.DeleteFunc(names, func(name string) bool {
		return e.isSource(name) || e.isDeclaredLabel(name) || name == "contact" || name == "time" || name == "event_id"
	})
	if len(names) == 0 {
		return notices
	}
	meaning := tabular.Notice{Text: "nothing says whether " + phrase.List(names) + " labels a batch or names a source"}
	if len(names) > 1 {
		meaning.Text += "; " + ifMeaningsDiffer
	}
	labels := slices.DeleteFunc(slices.Clone(names), func(name string) bool { return slices.Contains(o.key, name) })
	if len(labels) > 0 {
		meaning.Remedies = append(meaning.Remedies, e.labelStatement(labels...)+"; -- "+meaningOfBatch)
	}
	meaning.Remedies = append(meaning.Remedies, e.sourceStatement(names...)+"; -- "+meaningOfSource)
	return append(notices, meaning)
}
