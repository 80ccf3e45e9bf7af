package diff

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/musterdb/muster/engine/exec/match"
	"github.com/musterdb/muster/engine/ingest"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/query/print"
	"github.com/musterdb/muster/storage/schema"
)

// A constant or a folder names either a source, as store = 'Paris' does, or a batch, as file = 'monday.csv' does. Tuesday's export
// after Monday's has the same rows as the paid orders after all orders, so only the event type can say which.
//
// An undeclared one is compared as a source. If the load would end otherwise with a batch label in its place, it asks.

// applyDeclarations takes the declared labels out of the scope, and puts the other folders into it.
func (e *events) applyDeclarations(event *schema.EventType) {
	e.declared = event.Copy
	e.sources = slices.Clone(event.Copy.Sources)
	e.storedProps = event.Props
	o := &e.Options
	o.scope = o.scope.without(e.isDeclaredLabel)
	for i, constant := range o.scope.columns {
		if !o.scope.values[i].Null() && !e.isDeclaredSource(constant.Name) && !o.IsKey(constant.Name) {
			e.undeclared = append(e.undeclared, constant.Name)
		}
	}
	for _, folder := range e.Partitions {
		name := folder.Name
		if name == "contact" || name == "time" || name == e.idName || e.isDeclaredLabel(name) {
			continue
		}
		prop, _ := event.Prop(name)
		if value := partitionValue(folder.Value, prop.Type); !value.Null() {
			o.scope = o.scope.with(name, value)
		}
		if e.isDeclaredSource(name) {
			continue
		}
		e.sources = append(e.sources, name)
		// A whole table that replaces a range gives it the same events under both meanings, unless a key joins rows of two folders.
		if !o.IsKey(name) && (!folder.IsWhole || o.replaceRange.Empty() || o.HasKey()) {
			e.undeclared = append(e.undeclared, name)
		}
	}
}

func (e *events) isDeclaredLabel(name string) bool {
	return slices.Contains(e.declared.BatchLabels, name) && !slices.Contains(e.Options.key, name)
}

func (e *events) isDeclaredSource(name string) bool { return slices.Contains(e.declared.Sources, name) }

func (e *events) isSource(name string) bool { return slices.Contains(e.sources, name) }

// MayAskForMeaning says whether the statement has a constant that could make a load into the type ask for a declaration.
func (o *Options) MayAskForMeaning(event *schema.EventType) bool {
	decided := slices.Concat(o.key, event.Copy.BatchLabels, event.Copy.Sources)
	return !o.AllNew() && slices.ContainsFunc(o.scope.columns, func(constant Column) bool {
		_, exists := event.Prop(constant.Name)
		return exists && !slices.Contains(decided, constant.Name)
	})
}

// askAboutMeaning stops a settled pass whose result depends on an undeclared constant or folder. It asks about one at a time.
func (p *pass) askAboutMeaning(ctx context.Context) error {
	if len(p.undeclared) == 0 {
		return nil
	}
	rows, matters, err := p.tryAsLabels(ctx, p.undeclared)
	if err != nil || !matters {
		return err
	}
	if len(p.undeclared) == 1 {
		return p.askAboutProperty(ctx, p.undeclared[0], rows)
	}
	for _, name := range p.undeclared {
		own, matters, err := p.tryAsLabels(ctx, []string{name})
		if err != nil {
			return err
		}
		if matters {
			return p.askAboutProperty(ctx, name, own)
		}
	}
	return p.askAboutProperty(ctx, p.undeclared[0], rows) // they matter only together
}

// tryAsLabels says whether the load would end otherwise if some properties were batch labels, and for which rows. There are none if
// only the removals of a range would differ.
func (p *pass) tryAsLabels(ctx context.Context, names []string) (rows rowSample, matters bool, _ error) {
	var tried match.ColumnSet
	for c, column := range p.columns {
		if slices.Contains(names, column.Name) {
			tried |= match.SetOf(c)
		}
	}
	// An ID finds its event under any value, so no other pass would show these.
	for differing, pairs := range p.leftOutByColumns {
		if differing&^tried == 0 {
			return *pairs, true, nil
		}
	}
	if p.mayMeetOtherValues() {
		other := p.newPass()
		other.lead = p.lead
		other.triedLabels = names
		if err := other.run(ctx); err != nil {
			return rows, false, err
		}
		if err := other.unpairRejected(ruling{rounded: p.ruling.rounded || other.equalRounded.count > p.equalRounded.count, corrections: other.corrections()}, nil); err != nil {
			return rows, false, err
		}
		for block, verdicts := range p.verdicts {
			for row, asSource := range verdicts {
				asLabel := other.verdicts[block][row]
				if asSource == unpaired && asLabel != unpaired || asLabel == alreadyIn && asSource != alreadyIn {
					rows.add(positionOf(block, row))
				}
			}
		}
	}
	if rows.count > 0 {
		return rows, true, nil
	}
	matters, err := p.rangeHasOtherValues(ctx, names)
	return rows, matters, err
}

// mayMeetOtherValues spares the usual load a second pass: all its rows are in already, or later than the stored events.
func (p *pass) mayMeetOtherValues() bool {
	hasSeveralFolders := slices.ContainsFunc(p.Partitions, func(folder Partition) bool { return folder.Value == "" })
	return p.outOfScope > 0 || p.Options.HasKey() && hasSeveralFolders || !p.isIdentified() && p.inExtent > p.tally.AlreadyIn
}

// rangeHasOtherValues says whether the range to replace has events that only some properties keep out of the load's scope.
func (p *pass) rangeHasOtherValues(ctx context.Context, names []string) (bool, error) {
	o := &p.Options
	if o.replaceRange.Empty() || p.stored.Empty() {
		return false, nil
	}
	own, err := p.count(ctx, o.scope, o.replaceRange)
	if err != nil {
		return false, err
	}
	// A constant whose own events are loaded again, beside others that no row matches, replaces only these and loses nothing.
	if own.Count > 0 && !slices.ContainsFunc(names, p.isPartition) {
		return false, nil
	}
	isTried := func(name string) bool { return slices.Contains(names, name) }
	wider := o.scope.without(isTried)
	var all *Answer
	if len(p.rowSources) == 0 || slices.ContainsFunc(names, p.rowSources[0].has) {
		all, err = p.Ask(ctx, wider.question(match.AskCount, p.Stmt.Target.Name, o.replaceRange))
	} else {
		all, err = p.count(ctx, wider, o.replaceRange)
	}
	return err == nil && all.Count > own.Count, err
}

// askAboutProperty offers the batch first, because a date that is declared a source doubles each event that a later export corrects.
func (p *pass) askAboutProperty(ctx context.Context, name string, rows rowSample) error {
	effect := "the range to replace has events"
	if rows.count > 0 {
		effect = counted(rows.count, "row matches an event", "rows match events")
	}
	return p.stop(ctx, doubt{
		code: QuestionLabelOrSource, rows: rows, columns: []string{name},
		problem: fmt.Sprintf("%s with another value of %s, which may label a batch or name a source", effect, phrase.Name(name)),
		answers: []diag.Answer{
			{
				Name: "batch_label", Meaning: "it labels a batch, such as a date, a file or a run: rows are the same events under any value",
				Statement: p.declaringProperty(name, p.labelOptions(name)),
			},
			{
				Name: "source", Meaning: "it names a source, such as a store or a step: each value has events of its own",
				Statement: p.declaringProperty(name, listOption(ast.OptionSources, append(slices.Clip(p.declared.Sources), name))),
			},
		},
	})
}

// labelOptions returns the options that add to the type's batch labels.
func (e *events) labelOptions(name string) string {
	options := listOption(ast.OptionBatchLabels, append(slices.Clip(e.declared.BatchLabels), name))
	// The COPY may have overridden a key that has it.
	if key := slices.DeleteFunc(slices.Clone(e.declared.Key), func(other string) bool { return other == name }); len(key) < len(e.declared.Key) {
		options += ", " + listOption(ast.OptionKey, key)
	}
	return options
}

// declaringProperty returns the statement that sets some options, after those that add the property if the load was to create it.
func (e *events) declaringProperty(name, options string) string {
	target := quotedName(e.Stmt.Target.Name)
	declare := fmt.Sprintf("ALTER EVENT %s WITH (%s)", target, options)
	typ := schema.Type{Kind: schema.KindText}
	columns := slices.Concat(e.columns, e.Options.scope.columns)
	if c := slices.IndexFunc(columns, func(column Column) bool { return column.Name == name }); c >= 0 {
		typ = columns[c].Type
	}
	isStored := slices.ContainsFunc(e.storedProps, func(prop schema.Property) bool { return prop.Name == name })
	if isStored || !e.DryRun && e.heldRows > 0 {
		return declare
	}
	add := fmt.Sprintf("ALTER EVENT %s ADD (%s %s)", target, quotedName(name), typ)
	return e.afterCreation(strings.Join([]string{add, ingest.MarkInferred(e.schema, e.Stmt.Target.Name, name), declare}, ";\n"))
}

func listOption(option string, names []string) string {
	quoted := make([]string, len(names))
	for i, name := range names {
		quoted[i] = quotedName(name)
	}
	return option + " = (" + strings.Join(quoted, ", ") + ")"
}

// quotedName has quotes only where a name needs them.
func quotedName(name string) string { return print.Name(ast.Ident{Name: name, Quoted: true}) }
