package describe

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/apache/arrow/go/v17/arrow"

	"github.com/musterdb/muster/cluster/auth"
	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/calendar"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/names"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

// How many frequent values are shown: of each column in an overview, and of one column.
const (
	topInOverview = 3
	topOfOne      = 20
)

// shareColumn holds shares of a whole, from 0 to 1.
var shareColumn = &arrow.Decimal128Type{Precision: 18, Scale: 4}

// describe runs DESCRIBE.
func (x *Statement) describe(ctx context.Context, stmt *ast.Describe) error {
	if stmt.Kind == ast.DescribeBase {
		return x.describeBase(ctx, stmt.Name)
	}
	sch, err := x.Schema()
	if err != nil {
		return err
	}
	x.Clock = x.Node.Clock(sch)
	what, err := describedOf(stmt, sch, x.Bases(auth.Read))
	// A bare name turns out to be a segment only now, so the check of the statement's names has not covered it.
	if err == nil && what.segment != nil {
		err = x.Policy(sch).Mask.CheckSegment(what.segment.ID, stmt.Name.Span())
	}
	if err != nil {
		return err
	}
	switch {
	case what.base:
		return x.describeBase(ctx, stmt.Name)
	case what.segment != nil && what.segment.Waterfall():
		return x.describeWaterfall(ctx, sch, what.segment)
	case what.segment != nil:
		return x.describeSegment(ctx, sch, x.Policy(sch).Segment(what.segment))
	case what.view != nil:
		return x.describeView(ctx, sch, what.view)
	case what.value != nil:
		return x.describeValue(ctx, sch, what.value, stmt.Name.Span())
	case what.table != nil && what.column != nil:
		return x.describeLookupColumn(ctx, sch, what)
	case what.table != nil:
		return x.describeTable(sch, what.table)
	case what.column != nil:
		return x.describeColumn(ctx, sch, what)
	case what.event != nil:
		return x.overview(ctx, &profiler{Statement: x, sch: sch, from: what.event.ID, top: topInOverview}, "property", properties(what.event))
	}
	values, err := x.valueColumns(sch)
	if err != nil {
		return err
	}
	return x.overview(ctx, &profiler{Statement: x, sch: sch, top: topInOverview}, "attribute", append(attributes(sch), values...))
}

// described is the subject of a DESCRIBE. With no field set it is the table of contacts.
type described struct {
	base    bool
	segment *schema.Segment
	value   *schema.Segment // a named value
	view    *schema.View
	table   *schema.Table
	event   *schema.EventType // with column: the event of the property
	column  *profiled
	attr    schema.Attribute // of column, unless event is set
	prop    schema.Property  // of column, if event is set
	place   int              // of column, if table is set
}

// describedOf resolves the name of a DESCRIBE. bases are those that the caller may read.
func describedOf(stmt *ast.Describe, sch *schema.Schema, bases []*schema.Schema) (described, error) {
	if stmt.Kind == ast.DescribeAny && ast.Dotted(stmt.Name.Parts) == bind.ContactsTable {
		return described{}, nil
	}
	var found []described
	var kinds []string
	for _, kind := range describable {
		if stmt.Kind != ast.DescribeAny && stmt.Kind != kind {
			continue
		}
		d, ok := lookUp(kind, stmt.Name, sch, bases)
		isHidden := d.table != nil && d.column != nil && len(found) > 0 // by an attribute or a property
		if ok && !isHidden {
			found = append(found, d)
			kinds = append(kinds, kind.String())
		}
	}
	switch {
	case len(found) == 0:
		return described{}, notDescribed(stmt, sch)
	case len(found) > 1:
		name := phrase.Expr(&stmt.Name)
		return described{}, diag.New(diag.Invalid, stmt.Name.Span(), "the name %s is ambiguous: %s", name, strings.ToLower(strings.Join(kinds, ", "))).
			WithHint("write DESCRIBE %s %s or DESCRIBE %s %[2]s", kinds[0], name, kinds[1])
	}
	return found[0], nil
}

// describable are the kinds of what a bare name may mean.
var describable = []ast.DescribeKind{
	ast.DescribeAttribute, ast.DescribeEvent, ast.DescribeObject, ast.DescribeSegment, ast.DescribeWaterfall,
	ast.DescribeLookup, ast.DescribeList, ast.DescribeView, ast.DescribeBase,
}

// lookUp resolves a name as one kind of object.
func lookUp(kind ast.DescribeKind, n ast.Name, sch *schema.Schema, bases []*schema.Schema) (described, bool) {
	name := ast.Dotted(n.Parts)
	switch kind {
	case ast.DescribeAttribute:
		if v, ok := sch.Value(name); ok {
			return described{value: v}, true
		}
		a, ok := sch.Attr(name)
		return described{column: attributeColumn(a), attr: a}, ok
	case ast.DescribeSegment, ast.DescribeWaterfall:
		seg, ok := sch.Segment(name)
		return described{segment: seg}, ok && seg.Waterfall() == (kind == ast.DescribeWaterfall)
	case ast.DescribeLookup, ast.DescribeList:
		t, ok := sch.Table(name, kind == ast.DescribeList)
		if !ok && kind == ast.DescribeLookup {
			return lookupColumn(n, sch)
		}
		return described{table: t}, ok
	case ast.DescribeView:
		v, ok := sch.View(name)
		return described{view: v}, ok
	case ast.DescribeBase:
		return described{base: true}, slices.ContainsFunc(bases, func(s *schema.Schema) bool { return s.Name == name })
	}
	return lookUpEvent(n, sch, kind == ast.DescribeObject)
}

// lookUpEvent returns the event, type of objects or property that has a name.
func lookUpEvent(n ast.Name, sch *schema.Schema, object bool) (described, bool) {
	if ev, ok := sch.Event(ast.Dotted(n.Parts)); ok {
		return described{event: ev}, ev.Object == object
	}
	ev, ok := sch.Event(n.Parts[0].Name)
	if !ok || len(n.Parts) == 1 || ev.Object != object {
		return described{}, false
	}
	prop, ok := names.FindProp(ev, ast.Dotted(n.Parts[1:]))
	return described{event: ev, prop: prop, column: propertyColumn(ev, prop)}, ok
}

// notDescribed returns the error for an unknown name, with a suggestion if a known one is similar.
func notDescribed(stmt *ast.Describe, sch *schema.Schema) error {
	first := stmt.Name.Parts[0]
	switch stmt.Kind {
	case ast.DescribeAttribute:
		return names.UnknownAttribute(sch, &stmt.Name)
	case ast.DescribeSegment, ast.DescribeWaterfall:
		return names.UnknownSegment(sch, whole(stmt.Name))
	case ast.DescribeView:
		return names.UnknownView(sch, whole(stmt.Name))
	case ast.DescribeLookup, ast.DescribeList:
		return names.UnknownTable(sch, whole(stmt.Name), stmt.Kind == ast.DescribeList)
	}
	if ev, ok := sch.Event(first.Name); ok && len(stmt.Name.Parts) > 1 {
		return names.NoProperty(stmt.Name.Span(), []*schema.EventType{ev}, ast.Dotted(stmt.Name.Parts[1:]))
	}
	if stmt.Kind == ast.DescribeEvent {
		return names.UnknownEvent(sch, first)
	}
	all := slices.Concat(names.RelationNames(names.Relations(sch)), names.Attributes(sch))
	for i := range sch.Segments {
		all = append(all, sch.Segments[i].Name)
	}
	name := ast.Dotted(stmt.Name.Parts)
	e := diag.New(diag.Name, stmt.Name.Span(), "there is no attribute, event, segment or base %s", phrase.Name(name))
	if near, ok := diag.Suggest(name, all); ok {
		return e.WithHint("did you mean %s?", phrase.Name(near))
	}
	return e.WithHint("DESCRIBE contacts shows the attributes; SHOW EVENTS, SHOW SEGMENTS and SHOW BASES the rest")
}

// whole returns a dotted name as one identifier.
func whole(n ast.Name) ast.Ident { return ast.Ident{Name: ast.Dotted(n.Parts), At: n.Span()} }

// overview shows a row of statistics for each column of a table.
func (x *Statement) overview(ctx context.Context, p *profiler, what string, cols []*profiled) error {
	masked := func(c *profiled) bool {
		mask := x.Policy(p.sch).Mask
		return mask.Column(c.x) || mask.Segment(c.value)
	}
	// A masked column is listed with its type, and is not read.
	if err := p.profileAll(ctx, slices.DeleteFunc(slices.Clone(cols), masked)); err != nil {
		return err
	}
	var rows [][]any
	var displayNames []string
	for _, c := range cols {
		displayNames = append(displayNames, displayNameOf(p.sch, p.from, c.name))
		if masked(c) {
			rows = append(rows, []any{c.name, c.typ.String(), nil, nil, nil, nil, nil, nil, nil})
			continue
		}
		// Frequent values say something only if values repeat, and there are few enough of them.
		if n, ok := c.distinct.(int64); ok && n <= fewValues && (n < c.values || c.typ.Kind == schema.KindSet) {
			if err := p.frequent(ctx, c, topInOverview); err != nil {
				return err
			}
		} else {
			c.top = nil
		}
		rows = append(rows, []any{c.name, c.typ.String(), c.values, c.rows - c.values, share(c.rows-c.values, c.rows), c.distinct, c.min, c.max, c.topText()})
	}
	columns := []column{
		{what, textColumn}, {"type", textColumn}, {"values", intColumn}, {"nulls", intColumn}, {"null_share", shareColumn},
		{"distinct", intColumn}, {"min", textColumn}, {"max", textColumn}, {"top", textColumn},
	}
	// An event type has no row of its own, so each of its properties has its display name too.
	if ev, ok := p.sch.EventByID(p.from); ok && ev.DisplayName != "" {
		columns = append(columns, column{phrase.EventKind(ev) + "_display_name", textColumn})
		for i := range rows {
			rows[i] = append(rows[i], ev.DisplayName)
		}
	}
	if ev, ok := p.sch.EventByID(p.from); ok && len(ev.Copy.BatchLabels)+len(ev.Copy.Sources) > 0 {
		columns = append(columns, column{"declared_as", textColumn})
		for i, c := range cols {
			rows[i] = append(rows[i], declaredAs(ev.Copy, c.name))
		}
	}
	return x.namedTable(columns, rows, displayNames)
}

// declaredAs returns what a property means to COPY, or nil.
func declaredAs(declared schema.CopyDefaults, property string) any {
	switch {
	case slices.Contains(declared.BatchLabels, property):
		return "batch label"
	case slices.Contains(declared.Sources, property):
		return "source"
	}
	return nil
}

// topText writes the frequent values with their counts and shares of the values: PL 120 (60 %), DE 80 (40 %).
func (c *profiled) topText() any {
	var parts []string
	for _, t := range c.top {
		parts = append(parts, fmt.Sprintf("%s %d (%s %%)", phrase.Short(t.value), t.count, percent(t.count, c.values)))
	}
	return orNil(strings.Join(parts, ", "))
}

// percent writes part ÷ whole in percent with at most one decimal.
func percent(part, whole int64) string {
	text := fmt.Sprintf("%.1f", 100*float64(part)/float64(max(whole, 1)))
	return strings.TrimSuffix(text, ".0")
}

// describeColumn shows the statistics of one attribute or property, and the segments that use it.
func (x *Statement) describeColumn(ctx context.Context, sch *schema.Schema, d described) error {
	p := &profiler{Statement: x, sch: sch, top: topOfOne}
	c := d.column
	if d.event != nil {
		p.from = d.event.ID
	}
	if err := p.profileAll(ctx, []*profiled{c}); err != nil {
		return err
	}
	if err := p.average(ctx, c); err != nil {
		return err
	}
	if !c.id {
		if err := p.frequent(ctx, c, topOfOne); err != nil {
			return err
		}
	}
	rows := c.facts()
	if d.value != nil {
		rows = slices.Insert(rows, 1, fact("expression", d.value.Text))
	}
	if name := displayNameOf(sch, p.from, c.name); name != "" {
		rows = append(rows, fact("display name", name))
	}
	if users := segmentNames(sch, d.isUsedBy); len(users) > 0 {
		rows = append(rows, fact("used by", "segments "+phrase.List(users)))
	}
	if users := valueNames(sch, d.isUsedBy); len(users) > 0 {
		rows = append(rows, fact("used by", "named values "+phrase.List(users)))
	}
	for _, t := range c.top {
		rows = append(rows, []any{"top", t.value, t.count, share(t.count, c.values)})
	}
	return x.facts(rows)
}

// facts returns the statistics of a column as rows.
func (c *profiled) facts() [][]any {
	rows := [][]any{
		fact("type", c.typ.String()),
		{"values", nil, c.values, share(c.values, c.rows)},
		{"nulls", nil, c.rows - c.values, share(c.rows-c.values, c.rows)},
	}
	distinct := []any{"distinct", nil, c.distinct, nil}
	if c.distinct == nil {
		distinct[1] = "too many to count within a statement's memory"
	}
	rows = append(rows, distinct)
	for _, f := range []struct {
		what  string
		value any
	}{{"min", c.min}, {"max", c.max}, {"avg", c.avg}} {
		if f.value != nil {
			rows = append(rows, []any{f.what, f.value, nil, nil})
		}
	}
	return rows
}

func fact(what, value string) []any { return []any{what, value, nil, nil} }

// facts sends rows of the form what, value, count, share.
func (x *Statement) facts(rows [][]any) error {
	return x.table([]column{{"what", textColumn}, {"value", textColumn}, {"count", intColumn}, {"share", shareColumn}}, rows...)
}

// isUsedBy says whether a segment or a named value names the attribute, named value or property.
func (d described) isUsedBy(g *schema.Segment) bool {
	switch {
	case d.event != nil:
		return slices.Contains(g.Props, d.prop.ID)
	case d.value != nil:
		return slices.Contains(g.Uses, d.value.ID)
	}
	return slices.Contains(g.Attrs, d.attr.ID)
}

func segmentNames(sch *schema.Schema, which func(*schema.Segment) bool) []string {
	var out []string
	for i := range sch.Segments {
		if which(&sch.Segments[i]) {
			out = append(out, sch.Segments[i].Name)
		}
	}
	return out
}

// describeSegment shows a segment's definition, size and dependencies.
func (x *Statement) describeSegment(ctx context.Context, sch *schema.Schema, seg *schema.Segment) error {
	q, err := x.Bind(&ast.Count{Where: inSegment(seg.Name)}, sch, bind.Options{Clock: x.Clock, Tables: x.Node.Tables(sch)})
	if err != nil {
		return err
	}
	members, err := x.Node.Count(ctx, q, sch)
	if err != nil {
		return err
	}
	created := scalar.AppendText(nil, schema.Value{Kind: schema.KindTimestamp, I: seg.Created})
	rows := [][]any{fact("kind", segmentKind(seg))}
	if seg.Text != "" {
		rows = append(rows, fact("condition", seg.Text))
	}
	stats, err := x.Node.Stats(ctx, sch)
	if err != nil {
		return err
	}
	rows = append(rows, []any{"members", nil, int64(members), share(int64(members), stats.Contacts)}, fact("created", string(created)))
	live, err := x.liveFacts(ctx, sch, seg)
	if err != nil {
		return err
	}
	return x.facts(slices.Concat(rows, descriptionFacts(seg), live, upkeepFacts(sch, seg), x.relations(sch, seg)))
}

// uses names what a segment's condition needs.
func uses(sch *schema.Schema, seg *schema.Segment) []string {
	var out []string
	for _, id := range seg.Attrs {
		a, _ := sch.AttrByID(id)
		out = append(out, "attribute "+phrase.Name(a.Name))
	}
	for _, id := range seg.Events {
		if ev, ok := sch.EventByID(id); ok {
			out = append(out, phrase.EventKind(ev)+" "+phrase.Name(ev.Name))
		}
	}
	for i := range sch.Tables {
		if t := &sch.Tables[i]; slices.Contains(seg.Tables, t.ID) {
			out = append(out, tableKind(t)+" "+phrase.Name(t.Name))
		}
	}
	for i := range sch.Events {
		for _, p := range sch.Events[i].Props {
			if slices.Contains(seg.Props, p.ID) {
				out = append(out, "property "+phrase.Name(sch.Events[i].Name)+"."+phrase.Name(p.Name))
			}
		}
	}
	for _, name := range segmentNames(sch, func(g *schema.Segment) bool { return slices.Contains(seg.Uses, g.ID) }) {
		out = append(out, "segment "+phrase.Name(name))
	}
	return out
}

// describeBase shows what a base is and how much it holds.
func (x *Statement) describeBase(ctx context.Context, n ast.Name) error {
	sch, err := x.Node.Schema(ast.Dotted(n.Parts))
	if err != nil {
		return err
	}
	contacts, err := x.countRows(ctx, &plan.Query{Base: sch.Base, Schema: sch.Version, Clock: x.Node.Clock(sch), Zone: sch.ZoneName(), Count: true, Limit: -1}, sch)
	if err != nil {
		return err
	}
	stats, err := x.Node.Stats(ctx, sch)
	if err != nil {
		return err
	}
	rows := [][]any{
		fact("timezone", sch.ZoneName()), fact("schema", sch.Options.Mode.String()), fact("widen_to_text", strconv.FormatBool(!sch.Options.KeepKinds)),
		{"spread", nil, int64(sch.Options.Spread), nil}, {"contacts", nil, int64(contacts), nil},
		{"attributes", nil, int64(len(sch.Attrs)), nil},
	}
	if changes := sch.Options.Changes; changes.Given() {
		rows = append(rows, fact("changes", calendar.FormatDuration(changes.Keep.Milliseconds())))
	}
	for i := range sch.Events {
		ev := &sch.Events[i]
		rows = append(rows, []any{phrase.EventKind(ev), ev.Name, stats.Events[ev.ID], nil})
	}
	held := x.Node.Tables(sch)
	for i := range sch.Tables {
		if t := &sch.Tables[i]; t.Nameable() {
			rows = append(rows, []any{tableKind(t), t.Name, int64(held.Table(t.ID).Len()), nil})
		}
	}
	rows = append(rows, []any{"segments", nil, int64(len(sch.Segments)), nil})
	for _, u := range stats.Usage {
		if u.Part == "total" {
			rows = append(rows, []any{"bytes", nil, u.Bytes, nil})
		}
	}
	return x.facts(rows)
}

// Check returns an error if the name of a DESCRIBE is unknown or ambiguous. It reads no data.
func Check(stmt *ast.Describe, sch *schema.Schema, bases []*schema.Schema) error {
	_, err := describedOf(stmt, sch, bases)
	return err
}
