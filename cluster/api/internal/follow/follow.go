// Package follow finds the words in which the stored definitions of a base keep their meaning through a rename or a change of type. It
// changes nothing: the catalog takes its result in one command with the new schema.
//
// Every stored text is bound under both schemas, also one that lacks the name, since the new name may capture one of its own. After a
// rename its plan, which has ids in place of names, must be the same (rename.go). After a change of type, all that is done with the value
// must mean the same in both types (retype.go). Otherwise the change is refused. A field keeps the name under which it is received.
package follow

import (
	"context"
	"fmt"
	"reflect"
	"slices"

	"github.com/musterdb/muster/cluster/api/internal/policy"
	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/storage/schema"
)

// Change is an edit of a schema.
type Change struct {
	Before catalog.Definitions
	// Edited has the new name, or the change of type begun. Its definitions are in their old words.
	Edited   *schema.Schema
	Renaming *Renaming // nil if nothing is renamed

	Clock  int64 // ms
	Tables func(*schema.Schema) catalog.Tables
	Mask   *policy.Mask // the caller's; a refusal quotes nothing that it hides
}

// Result is what follows a change.
type Result struct {
	Rewrite   catalog.Rewrite
	followers int
	byName    []string // the sources that would create the old name again
	oldName   string
}

// HasFollowers says whether a definition is rewritten, beside the one that is renamed.
func (r *Result) HasFollowers() bool { return r.followers > 0 }

// Note returns what the answer of the statement adds.
func (r *Result) Note() (text string) {
	if r.followers > 0 {
		text = ", also in " + phrase.Counted(uint64(r.followers), "definition")
	}
	if len(r.byName) > 0 {
		text += fmt.Sprintf("; a key %s that is sent to %s creates that name again", phrase.Name(r.oldName), phrase.List(r.byName))
	}
	return text
}

// planner holds the state of one Plan.
type planner struct {
	Change
	Result
	ctx context.Context

	before, after side
	retyping      *retyping // nil unless a type changes
	visited       map[schema.SegmentID]bool
}

// side is the schema before or after the change. The one after it gets each definition as soon as that is rewritten.
type side struct {
	sch *schema.Schema
	opt bind.Options
}

// Plan returns the definitions that follow a change, or why one of them cannot.
func Plan(ctx context.Context, c Change) (*Result, error) {
	p := &planner{Change: c, ctx: ctx, visited: map[schema.SegmentID]bool{}}
	p.Rewrite.Seen = c.Before.Digest()
	after := c.Edited.Clone()
	p.retyping = retypingOf(after)
	after.FinishConversions()
	p.before, p.after = p.sideOf(c.Before.Schema), p.sideOf(after)
	if c.Renaming == nil {
		p.Renaming = &Renaming{}
	} else if a, _ := c.Before.Schema.Attr(c.Renaming.From); c.Renaming.Kind == ast.KindAttribute && a.History != 0 {
		p.Renaming = new(*c.Renaming)
		p.Renaming.hasHistory = true
	}
	for i := range after.Tables {
		if t := &after.Tables[i]; !reflect.DeepEqual(t, &c.Before.Schema.Tables[i]) {
			p.Rewrite.Tables = append(p.Rewrite.Tables, *t)
		}
	}
	for _, step := range []func() error{p.definitions, p.triggers, p.campaigns, p.sources, p.keepNamesOfOptOuts} {
		if err := step(); err != nil {
			return nil, err
		}
	}
	return &p.Result, nil
}

func (p *planner) sideOf(sch *schema.Schema) side {
	return side{sch, bind.Options{Clock: p.Clock, Tables: p.Tables(sch), PastRetention: true}}
}

// definitions rewrites the segments, named values, channels and views. A view may name a segment, and the texts of laterTexts a view.
func (p *planner) definitions() error {
	for d := range p.before.sch.Definitions() {
		if err := p.definition(d); err != nil {
			return err
		}
	}
	if err := p.views(); err != nil {
		return err
	}
	for old := range p.before.sch.Definitions() {
		d, _ := p.after.sch.Definition(old.ID)
		if err := p.laterTexts(old, d); err != nil {
			return err
		}
		follows := d.Text != old.Text || !slices.Equal(d.Parts, old.Parts) || !slices.Equal(d.Written, old.Written) || d.Address != old.Address
		if old.IsChannel() && p.guardsOfChannel(old.Name) {
			follows = true
		}
		if follows && (!old.Static() || old.Refreshes()) {
			p.followers++
		}
		if follows || d.Name != old.Name {
			d.Rewrites++
			p.Rewrite.Segments = append(p.Rewrite.Segments, *d)
		}
	}
	return nil
}

// laterTexts rewrites those that no other text depends on: that of a static segment, and those that a reader of views was written in.
func (p *planner) laterTexts(old, d *schema.Segment) error {
	e := editor{planner: p, owner: ownerOf(old, p.Mask)}
	d.Written = slices.Clone(old.Written)
	for i, text := range d.Written {
		d.Written[i] = e.text(formOf(old), text)
	}
	if old.Static() {
		d.Text = e.text(condition, old.Text)
	}
	if old.Static() && !old.Refreshes() { // its text only tells where its members came from
		return nil
	}
	return e.err
}

func formOf(d *schema.Segment) form {
	if d.Value {
		return value
	}
	return condition
}

// definition rewrites what one means, after those that it uses.
func (p *planner) definition(old *schema.Segment) error {
	if p.visited[old.ID] || old.Static() {
		return nil
	}
	p.visited[old.ID] = true
	for _, id := range old.Uses {
		if used, exists := p.before.sch.Definition(id); exists {
			if err := p.definition(used); err != nil {
				return err
			}
		}
	}
	d, _ := p.after.sch.Definition(old.ID)
	e := editor{planner: p, owner: ownerOf(old, p.Mask)}
	d.Text = e.text(formOf(old), old.Text)
	d.Parts = slices.Clone(old.Parts)
	for i := range d.Parts {
		d.Parts[i].Text = e.text(condition, d.Parts[i].Text)
	}
	if e.err != nil {
		return e.err
	}
	d.Address = p.Renaming.attribute(old.Address)
	// These two have rules beside those of an expression.
	if old.IsChannel() || old.ForGuards {
		if err := bind.Valid(d, p.after.sch, p.after.opt); err != nil && bind.Valid(old, p.before.sch, p.before.opt) == nil {
			return e.invalid(err)
		}
	}
	return nil
}

// guardsOfChannel rewrites them, and says whether they have changed.
func (p *planner) guardsOfChannel(name string) bool {
	ch := p.Before.Channels[name]
	if ch == nil {
		return false
	}
	rules := ch.Guards.Renamed(p.Renaming.attribute, p.Renaming.event)
	if reflect.DeepEqual(rules, ch.Guards) {
		return false
	}
	p.Rewrite.PutGuards(name, rules)
	return true
}

func ownerOf(d *schema.Segment, mask *policy.Mask) owner {
	o := owner{kind: "segment", name: d.Name, statement: "CREATE OR REPLACE SEGMENT", isHidden: mask.Segment(d.ID), segment: d}
	switch {
	case d.Value:
		o.kind, o.statement = "named value", "CREATE OR REPLACE ATTRIBUTE"
	case d.IsChannel():
		o.kind, o.statement = "channel", "ALTER CHANNEL"
	case d.Static():
		o.statement = "CREATE OR REPLACE STATIC SEGMENT"
	case d.Waterfall():
		o.kind, o.statement = "waterfall", "CREATE OR REPLACE WATERFALL"
	}
	return o
}

// Renaming is a new name.
type Renaming struct {
	Kind ast.ObjectKind // a waterfall counts as a segment, and an object as an event
	// Table is the event type or the look-up that Kind is about, if From is one of its columns.
	Table    string
	From, To string

	hasHistory bool // it is an attribute, and the event type of its history is renamed with it
}

// RenamingOf returns what a statement renames.
func RenamingOf(s *ast.Rename) *Renaming {
	r := &Renaming{Kind: s.Kind, From: s.Name.Name, To: s.To.Name}
	switch s.Kind {
	case ast.KindWaterfall:
		r.Kind = ast.KindSegment
	case ast.KindObject:
		r.Kind = ast.KindEvent
	}
	if s.Column != nil {
		r.Table, r.From = s.Name.Name, s.Column.Name
	}
	return r
}

// name returns what something of a kind is called afterwards.
func (r *Renaming) name(kind ast.ObjectKind, name string) string {
	if r.Kind == kind && r.Table == "" && r.From == name {
		return r.To
	}
	if r.hasHistory && kind == ast.KindEvent && name == schema.HistoryName(r.From) {
		return schema.HistoryName(r.To)
	}
	return name
}

// replacement returns the new name for one that is written in a text, if that may be renamed.
func (r *Renaming) replacement(name string) (_ string, mayBeRenamed bool) {
	if r.hasHistory && name == schema.HistoryName(r.From) {
		return schema.HistoryName(r.To), true
	}
	return r.To, name == r.From
}

func (r *Renaming) attribute(name string) string { return r.name(ast.KindAttribute, name) }
func (r *Renaming) event(name string) string     { return r.name(ast.KindEvent, name) }

// isPropertyOf says whether a property of an event type is renamed.
func (r *Renaming) isPropertyOf(event string) bool {
	return r.Kind == ast.KindEvent && r.Table == event && event != ""
}

// needs returns a copy of a list, which may be nil, in which all that it needs has its new name.
func (r *Renaming) needs(l *catalog.SelectList) *catalog.SelectList {
	if l == nil {
		return nil
	}
	out := *l
	for kind, names := range map[ast.ObjectKind]*[]string{
		ast.KindAttribute: &out.Attrs, ast.KindEvent: &out.Events, ast.KindSegment: &out.Segments, ast.KindLookup: &out.Lookups, ast.KindList: &out.Lists,
	} {
		*names = slices.Clone(*names)
		for i, name := range *names {
			(*names)[i] = r.name(kind, name)
		}
	}
	out.Props = slices.Clone(l.Props)
	for i, prop := range out.Props {
		out.Props[i][0] = r.event(prop[0])
		if r.isPropertyOf(prop[0]) && prop[1] == r.From {
			out.Props[i][1] = r.To
		}
	}
	return &out
}
