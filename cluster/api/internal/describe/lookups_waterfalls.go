package describe

import (
	"context"
	"slices"
	"strings"

	"github.com/apache/arrow/go/v17/arrow"

	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/names"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/storage/schema"
)

// keysShown is how many values of a list DESCRIBE shows.
const keysShown = 20

func tableKind(t *schema.Table) string {
	if t.Refusals || names.IsTransitions(t) {
		return "table"
	}
	if t.List() {
		return "list"
	}
	return "look-up"
}

// showLookups lists the look-ups.
func (x *Statement) showLookups(sch *schema.Schema) error {
	held := x.Node.Tables(sch)
	var rows [][]any
	for i := range sch.Tables {
		if t := &sch.Tables[i]; !t.List() && !t.Refusals {
			rows = append(rows, []any{t.Name, t.Key, columnsText(t), int64(held.Table(t.ID).Len()), arrow.Timestamp(t.Created)})
		}
	}
	return x.table([]column{{"lookup", textColumn}, {"key", textColumn}, {"columns", textColumn}, {"rows", intColumn}, {"created", timeColumn}}, rows...)
}

// columnsText writes the columns of a look-up as CREATE LOOKUP does.
func columnsText(t *schema.Table) string {
	parts := make([]string, len(t.Columns))
	for i, c := range t.Columns {
		parts[i] = phrase.Name(c.Name) + " " + c.Type.String()
	}
	return strings.Join(parts, ", ")
}

// showLists lists the lists, also those that are being filled.
func (x *Statement) showLists(sch *schema.Schema) error {
	held := x.Node.Tables(sch)
	var rows [][]any
	for i := range sch.Tables {
		t := &sch.Tables[i]
		if !t.List() {
			continue
		}
		state := "complete"
		if t.Building {
			state = "being filled"
		}
		rows = append(rows, []any{t.Name, state, int64(held.Table(t.ID).Len()), arrow.Timestamp(t.Created)})
	}
	return x.table([]column{{"list", textColumn}, {"state", textColumn}, {"values", intColumn}, {"created", timeColumn}}, rows...)
}

// showWaterfalls lists the waterfalls with their parts, in order.
func (x *Statement) showWaterfalls(sch *schema.Schema) error {
	var rows [][]any
	for i := range sch.Segments {
		seg := x.Policy(sch).Segment(&sch.Segments[i])
		for _, p := range seg.Parts {
			rows = append(rows, []any{seg.Name, p.Name, orNil(p.Text), arrow.Timestamp(seg.Created)})
		}
	}
	return x.table([]column{{"waterfall", textColumn}, {"part", textColumn}, {"condition", textColumn}, {"created", timeColumn}}, rows...)
}

// describeTable shows the definition, the size and some keys of a look-up or a list.
func (x *Statement) describeTable(sch *schema.Schema, t *schema.Table) error {
	held := x.Node.Tables(sch).Table(t.ID)
	created := scalar.AppendText(nil, schema.Value{Kind: schema.KindTimestamp, I: t.Created})
	rows := [][]any{fact("kind", tableKind(t))}
	if !t.List() {
		rows = append(rows, fact("key", t.Key))
	}
	for _, c := range t.Columns {
		rows = append(rows, fact("column", phrase.Name(c.Name)+" "+c.Type.String()))
	}
	rows = append(rows, []any{"rows", nil, int64(held.Len()), nil}, []any{"bytes", nil, held.Bytes(), nil}, fact("created", string(created)))
	for _, name := range segmentNames(sch, func(g *schema.Segment) bool { return slices.Contains(g.Tables, t.ID) }) {
		rows = append(rows, fact("used by", "segment "+phrase.Name(name)))
	}
	// The keys may be values of a PERSONAL attribute, and nothing records whether they are. So any mask hides them.
	if x.Policy(sch).Mask != nil {
		return x.facts(rows)
	}
	keys := held.Keys(keysShown)
	slices.Sort(keys)
	for _, key := range keys {
		rows = append(rows, fact("for example", key))
	}
	return x.facts(rows)
}

// describeWaterfall shows the parts of a waterfall with their members.
func (x *Statement) describeWaterfall(ctx context.Context, sch *schema.Schema, seg *schema.Segment) error {
	created := scalar.AppendText(nil, schema.Value{Kind: schema.KindTimestamp, I: seg.Created})
	rows := [][]any{fact("kind", segmentKind(seg))}
	stats, err := x.Node.Stats(ctx, sch)
	if err != nil {
		return err
	}
	opt := bind.Options{Clock: x.Clock, Tables: x.Node.Tables(sch)}
	for i := range seg.Parts {
		p := &seg.Parts[i]
		q, err := x.Bind(&ast.Count{Where: inPart(seg.Name, p)}, sch, opt)
		if err != nil {
			return err
		}
		members, err := x.Node.Count(ctx, q, sch)
		if err != nil {
			return err
		}
		text := p.Name
		if p.Text != "" {
			text += ": " + p.Text
		}
		rows = append(rows, []any{"part", text, int64(members), share(int64(members), stats.Contacts)})
	}
	rows = append(rows, fact("created", string(created)))
	return x.facts(slices.Concat(rows, descriptionFacts(seg), x.relations(sch, seg)))
}

// relations returns the rows that say what a segment uses, and what uses it.
func (x *Statement) relations(sch *schema.Schema, seg *schema.Segment) [][]any {
	var rows [][]any
	for _, u := range uses(sch, seg) {
		rows = append(rows, fact("uses", u))
	}
	for _, name := range segmentNames(sch, func(g *schema.Segment) bool { return slices.Contains(g.Uses, seg.ID) }) {
		rows = append(rows, fact("used by", "segment "+phrase.Name(name)))
	}
	return rows
}

// inPart is IN SEGMENT waterfall.part; a nil part is none.
func inPart(name string, p *schema.Part) ast.Expr {
	n := ast.SegmentName{Name: ast.Ident{Name: name, Quoted: true}}
	if p != nil {
		n.Part = &ast.Ident{Name: p.Name, Quoted: true}
	}
	return &ast.InSegment{Names: []ast.SegmentName{n}}
}
