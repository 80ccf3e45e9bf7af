package load

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/musterdb/muster/cluster/intake/diff"
	"github.com/musterdb/muster/cluster/internal/plain"
	"github.com/musterdb/muster/cluster/protocol"
	"github.com/musterdb/muster/engine/exec/match"
	"github.com/musterdb/muster/engine/ingest"
	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/engine/tabular"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/calendar"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/query/write"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
)

// previewRows is how many rows WITH (dry_run) shows.
const previewRows = 5

// previewColumn is one column of a preview, with its source and values.
type previewColumn struct {
	name, typ, from string
	isNew           bool
	note            string
	value           func(row int) string
}

// preview reports what loading the file would do, without changing rows or schema.
func (l *loader) preview(ctx context.Context) error {
	b, err := l.nextBatch()
	if errors.Is(err, io.EOF) {
		return l.previewNoRows(ctx)
	}
	if err != nil {
		return l.file.unreadable(err)
	}
	if err := l.mapping.prepare(ctx, b); err != nil {
		return err
	}
	res, err := l.mapping.rows.Draft(ctx, b)
	if err != nil {
		return l.mapping.withHeaderHint(err, b)
	}
	var out strings.Builder
	if l.file.uploaded {
		l.report.columns = sampled(l.mapping.previewColumns(&res))
	} else if err := l.drawPreview(&out, &res); err != nil {
		return err
	}
	if err := l.draftRest(ctx, b, res); err != nil {
		return err
	}
	l.report.notes = append(l.report.notes, l.mapping.rows.Report().Notices...)
	l.addWarnings()
	l.writeCounts(&out)
	l.report.preview = out.String()
	return nil
}

// preflight performs a dry run before the first schema change, so that a load refused as ambiguous leaves no new columns or wider
// types.
func (l *loader) preflight(ctx context.Context) error {
	mayRefuse := l.comparison.MayRefuse(l.hasEventIDs(l.report.fileColumns)) || l.mapping.repeats.filesMayOverlap()
	if l.preflightDone || l.strict != nil || !mayRefuse || l.file.isStream() {
		return nil
	}
	l.preflightDone = true
	return l.newPreflight().seekQuestion(ctx)
}

// hasEventIDs says whether a file with some columns fills event_id.
func (l *loader) hasEventIDs(columns []string) bool {
	return assigned("event_id", l.Stmt) != nil || write.FieldFor("event_id", columns) != ""
}

// newPreflight returns a dry run within a real load.
func (l *loader) newPreflight() *loader {
	cfg := l.Config
	cfg.Progress, cfg.Draw, cfg.missing = silent{}, nil, nil
	dry := newLoader(cfg, l.file, newReport(), l.operation)
	dry.isPreflight = true
	dry.afterCutOff = l.hasEvents && l.comparison.FollowsCutOff()
	return dry
}

// seekQuestion runs a preflight, and returns the question at which the real load would stop.
func (l *loader) seekQuestion(ctx context.Context) error {
	err := l.load(ctx)
	stopsAtRow := l.report.rejected() > l.report.suppressed && !l.Stmt.SkipBad
	if (errors.Is(err, diff.ErrUnclear) || questionOf(err) == QuestionRepeatedKeys) && !stopsAtRow {
		return err
	}
	return nil // the real run reports any other error itself
}

// spoolIfRefusable makes a pipe rereadable if the load may stop to ask after its last row, so that preflight can precede a new column. The
// comparison would spool its rows anyway.
func (l *loader) spoolIfRefusable(ctx context.Context, event *schema.EventType, exists bool) error {
	if !l.file.isStream() || !l.hasEvents || l.storesAll() || l.dryRun {
		return nil
	}
	isRefusable := exists && event.HasID || l.replace.HasKey() || l.hasEventIDs(l.file.firstColumns)
	if exists && !isRefusable {
		stored, err := l.ask(ctx, &diff.Question{Kind: match.AskExtent, Target: l.Stmt.Target.Name})
		if err != nil {
			return err
		}
		isRefusable = !stored.Extent.Empty()
	}
	if !isRefusable {
		return nil
	}
	return l.file.makeRereadable()
}

func (l *loader) previewNoRows(ctx context.Context) error {
	if l.isPreflight {
		l.addWarnings()
	}
	text := "nothing would be written: the file has no rows"
	if file, isOne := l.reader.(*tabular.Reader); isOne && file.OnlyHeader() {
		text = "nothing would be written: " + onlyTop
	}
	if err := l.countHeld(ctx); err != nil {
		return err
	}
	l.report.note(text)
	l.report.preview = strings.Join(slices.Concat([]string{text}, l.report.outcomes(), l.file.emptyFilesNote(l.Stmt)), "; ")
	return nil
}

// draftRest runs the dry run over b and all later batches.
func (l *loader) draftRest(ctx context.Context, b *tabular.Batch, res ingest.Result) error {
	for ctx.Err() == nil {
		if err := l.checkBatch(b, &res); err != nil {
			return err
		}
		l.report.sum.add(l.mapping.rows.Plan(), &res)
		counts := block{source: int64(b.Source)}
		_, err := l.stage(ctx, b, &res, &counts)
		if err != nil {
			return err
		}
		l.report.suppressed += int64(res.Refused)
		l.report.count(counts)
		done, total := l.progress()
		l.Progress.Update(l.report.read, done, total)

		b, err = l.nextBatch()
		if errors.Is(err, io.EOF) {
			return cmp.Or(l.checkRepeatedKeys(), l.countHeld(ctx))
		}
		if err != nil {
			return l.file.unreadable(err)
		}
		if err := l.mapping.prepare(ctx, b); err != nil {
			return err
		}
		res, err = l.mapping.rows.Draft(ctx, b)
		if err != nil {
			return err
		}
	}
	return ctx.Err()
}

// countHeld finishes the comparison of a dry run.
func (l *loader) countHeld(ctx context.Context) error {
	if l.comparison == nil {
		return nil
	}
	tally, err := l.comparison.Finish(ctx, func(_ *change.Change, rows int) error {
		l.report.count(block{stored: int64(rows)})
		return nil
	}, nil)
	if err == nil {
		l.report.count(rejectionsOf(&tally))
		l.report.compared(&tally)
	}
	return err
}

// writeCounts ends the report of a dry run with what would become of all rows.
func (l *loader) writeCounts(out *strings.Builder) {
	r := l.report
	for _, bad := range r.rejections[:min(len(r.rejections), previewRows)] {
		out.WriteString(l.where(bad) + " does not fit: " + reason(bad) + "\n")
	}
	counts := r.outcomes()
	if r.tally == nil || r.tally.Summary() == "" {
		counts = slices.Insert(counts, 0, phrase.Thousands(r.good)+" to be stored")
	}
	rejected := r.rejected()
	fmt.Fprintf(out, "Of %s: %s, %s rejected", counted(r.read, "row"), strings.Join(counts, ", "), phrase.Thousands(rejected))
	r.writeReasons(out)
	if rejected > r.suppressed && !l.Stmt.SkipBad {
		out.WriteString("\nthese are the numbers with ON ERROR SKIP; without it the COPY stops at the first row that does not fit")
	}
	if l.cutOff != nil && !l.restarts {
		out.WriteString("\na load of this file was cut off; the COPY goes on after its " + counted(int64(l.cutOff.Rows), "row"))
	}
	for _, note := range r.lines() {
		out.WriteString("\n" + note)
	}
}

// sampled returns columns with their first values.
func sampled(columns []previewColumn, rows int) (out []protocol.CopiedColumn) {
	for _, c := range columns {
		values := make([]string, min(rows, previewRows))
		for row := range values {
			values[row] = c.value(row)
		}
		out = append(out, protocol.CopiedColumn{Name: c.name, Type: c.typ, From: c.from, New: c.isNew, Note: plain.Message(c.note), Values: values})
	}
	return out
}

// drawPreview begins the report of a dry run with the columns and the first rows.
func (l *loader) drawPreview(out *strings.Builder, res *ingest.Result) error {
	columns, rows := l.mapping.previewColumns(res)
	out.WriteString("Nothing was written. The file would become:\n")
	about := make([][]string, len(columns))
	for i, c := range columns {
		if c.isNew {
			c.note = strings.TrimSuffix("new, "+c.note, ", ")
		}
		about[i] = []string{c.name, c.typ, c.from, c.note}
	}
	err := l.draw(out, []string{l.Stmt.Target.Name, "type", "from", ""}, about)
	if rows > 0 {
		out.WriteString("The first rows:\n")
		names := make([]string, len(columns))
		cells := make([][]string, min(rows, previewRows))
		for i, c := range columns {
			names[i] = c.name
			for row := range cells {
				cells[row] = append(cells[row], c.value(row))
			}
		}
		err = errors.Join(err, l.draw(out, names, cells))
	}
	return err
}

func (l *loader) draw(w io.Writer, names []string, cells [][]string) error {
	if l.Draw == nil {
		return nil
	}
	return l.Draw(w, names, cells)
}

// previewColumns returns the preview columns and row count of a mapped batch.
func (m *mapping) previewColumns(res *ingest.Result) (out []previewColumn, rows int) {
	p := m.rows.Plan()
	text := schema.Type{Kind: schema.KindText}
	if p == nil {
		return nil, 0
	}
	key := func(name string, x plan.Expr, of func(int) []byte) {
		out = append(out, previewColumn{name, text.String(), m.from(name, x), false, "", func(i int) string { return string(of(i)) }})
	}
	cell := func(name string, t schema.Type, x plan.Expr, c *change.Column) {
		isNew, note := m.rows.Describe(name)
		out = append(out, previewColumn{phrase.Name(name), t.String(), m.from(name, x), isNew, note, func(i int) string { return cellText(c, i) }})
	}
	columns := map[uint32]*change.Column{}
	by := func(cols []change.Column) {
		for i := range cols {
			columns[cols[i].ID] = &cols[i]
		}
	}
	switch part := res.Part.(type) {
	case *change.Upsert:
		key("id", p.Contact, part.IDs.At)
		by(part.Cols)
	case *change.Track:
		key("contact", p.Contact, codedAt(&part.IDs, part.Codes))
		out = append(out, previewColumn{"time", "TIMESTAMP", m.from("time", p.Time), false, "", func(i int) string { return calendar.FormatTimestamp(part.Times[i]) }})
		by(part.Props)
	case *change.Objects:
		key("contact", p.Contact, codedAt(&part.IDs, part.Codes))
		key("id", p.Key, part.Objects.At)
		by(part.Props)
	}
	if res.Lookup != nil {
		key(p.Table.Key, p.Key, res.Lookup.Keys.At)
		by(res.Lookup.Columns)
	}
	if c := columns[uint32(schema.AttrCreatedAt)]; c != nil && p.Event == nil && p.Table == nil {
		cell("created_at", c.Type, p.Time, c)
	}
	for _, a := range p.Attrs {
		cell(a.Attr.Name, a.Attr.Type, a.X, columns[uint32(a.Attr.ID)])
	}
	for _, a := range p.Props {
		cell(a.Prop.Name, a.Prop.Type, a.X, columns[uint32(a.Prop.ID)])
	}
	for _, c := range p.Columns {
		col := p.Table.Columns[c.Column]
		cell(col.Name, col.Type, c.X, columns[uint32(c.Column)])
	}
	return out, res.Rows
}

// codedAt returns an accessor for texts, which are dictionary-encoded unless codes is nil.
func codedAt(texts *change.Strings, codes []uint32) func(int) []byte {
	return func(i int) []byte {
		if codes != nil {
			i = int(codes[i])
		}
		return texts.At(i)
	}
}

// from returns a field's source for display: its expression in the statement, or else its column.
func (m *mapping) from(name string, x plan.Expr) string {
	for _, a := range m.stmt.Map {
		if ast.Dotted(a.Name.Parts) != name {
			continue
		}
		if m.stmt.By != nil && name == m.stmt.ContactField() {
			return "BY " + phrase.Expr(m.stmt.By) + " = " + phrase.Expr(a.X)
		}
		return phrase.Expr(a.X)
	}
	if cast, ok := x.(*plan.Cast); ok {
		x = cast.X
	}
	if prop, ok := x.(*plan.Prop); ok {
		return phrase.Name(prop.Name)
	}
	return ""
}

// cellText returns a value as a file has it; NULL where it is cleared, nothing where it stays as it is.
func cellText(c *change.Column, i int) string {
	if c == nil {
		return ""
	}
	switch c.Op(i) {
	case change.OpSkip:
		return ""
	case change.OpNull:
		return "NULL"
	}
	return string(scalar.AppendText(nil, c.Value(i)))
}
