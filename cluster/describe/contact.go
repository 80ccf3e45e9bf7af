package describe

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/array"

	"github.com/musterdb/muster/cluster/history"
	"github.com/musterdb/muster/cluster/policy"
	"github.com/musterdb/muster/engine/eval"
	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/lex"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/query/write"
	"github.com/musterdb/muster/storage/schema"
)

// defaultTimeline is how many events SHOW CONTACT shows without LIMIT, mostTimeline how many it may.
const (
	defaultTimeline = 100
	mostTimeline    = 100_000
)

// showContact carries out SHOW CONTACT: the attributes that are not null, the segments that the contact is in,
// its objects, its newest events and transitions, and how many older ones there are.
func (x *Statement) showContact(ctx context.Context, stmt *ast.ShowContact) error {
	sch, err := x.Schema()
	if err != nil {
		return err
	}
	opt := x.options(sch)
	params := opt.Params
	if err := bind.CheckParameters(stmt, params); err != nil {
		return err
	}
	opt.Params = bind.UsedParameters(&ast.ShowContact{ID: stmt.ID}, params)
	id, err := write.ContactID(stmt.ID, opt)
	if err != nil {
		return err
	}
	limit, err := timelineLimit(stmt.Limit, params)
	if err != nil {
		return err
	}
	c, ok, err := x.Node.Contact(ctx, sch, id, x.Clock, limit)
	if err != nil {
		return err
	}
	if !ok {
		return noContact(stmt.ID, id)
	}
	recorded, err := x.visibleHistory(ctx, sch, id, limit)
	if err != nil {
		return err
	}
	in, err := x.segmentsOf(ctx, sch, id, &c, &recorded)
	if err != nil {
		return err
	}
	rows := attributeRows(sch, &c, x.Policy(sch).Mask)
	for _, s := range in {
		rows = append(rows, []any{s.since, "segment", s.name, segmentKind(s.seg)})
	}
	rows = append(rows, objectRows(sch, &c, limit)...)
	rows = append(rows, withTransitions(sch, eventRows(sch, &c), &recorded)...)
	if c.More > 0 {
		rows = append(rows, []any{nil, "more", nil, fmt.Sprintf("%s; LIMIT %d shows all", phrase.Counted(uint64(c.More), "older event"), c.More+len(c.Events))})
	}
	return x.table(timelineColumns, rows...)
}

func timelineLimit(l *ast.Literal, params map[string]schema.Value) (int, error) {
	l, err := bind.Limit(l, params)
	if err != nil {
		return 0, err
	}
	if l == nil {
		return defaultTimeline, nil
	}
	n, err := strconv.ParseUint(l.Text, 10, 63)
	if err != nil || n > mostTimeline {
		return 0, diag.New(diag.Limit, l.At, "a timeline shows at most %d events", mostTimeline).WithHint("for more, ask SELECT … FROM the event type WHERE contact = '…'")
	}
	return int(n), nil
}

func noContact(x ast.Expr, id string) error {
	prefix := []rune(id)
	prefix = prefix[:max(1, min(3, len(prefix)-1))]
	return diag.New(diag.Name, x.Span(), "there is no contact %s", phrase.Text(id)).
		WithHint("ids are compared byte by byte; SELECT id FROM contacts WHERE id STARTS WITH %s LIMIT 10 shows some", phrase.Text(string(prefix)))
}

// visibleHistory returns a contact's newest transitions. Those of hidden segments count neither for the limit nor among the older ones.
func (x *Statement) visibleHistory(ctx context.Context, sch *schema.Schema, id string, limit int) (history.Contact, error) {
	mask := x.Policy(sch).Mask
	if mask == nil {
		return x.Node.ContactHistory(ctx, sch, id, limit)
	}
	h, err := x.Node.ContactHistory(ctx, sch, id, mostTimeline)
	visible := slices.DeleteFunc(h.Newest, func(t history.Transition) bool { return mask.Segment(t.Segment()) })
	h.Newest, h.More = visible[:min(limit, len(visible))], max(0, len(visible)-limit)
	return h, err
}

func attributeRows(sch *schema.Schema, c *eval.Contact, mask *policy.Mask) [][]any {
	var rows [][]any
	for _, a := range c.Attrs {
		if mask.Attribute(a.ID) {
			continue
		}
		attr, _ := sch.AttrByID(a.ID)
		rows = append(rows, []any{nil, "attribute", attr.Name, string(scalar.AppendText(nil, a.Value))})
	}
	return rows
}

// objectRows lists at most a number of objects and says how many there are beside them.
func objectRows(sch *schema.Schema, c *eval.Contact, limit int) [][]any {
	var rows [][]any
	for i, o := range c.Objects {
		if left := len(c.Objects) - i; i == limit {
			return append(rows, []any{nil, "more", nil, fmt.Sprintf("%s; LIMIT %d shows all", phrase.Counted(uint64(left), "more object"), len(c.Objects))})
		}
		ev, _ := sch.EventByID(o.Event)
		rows = append(rows, []any{nil, "object", ev.Name, propsText(o.Props)})
	}
	return rows
}

func eventRows(sch *schema.Schema, c *eval.Contact) [][]any {
	var rows [][]any
	for _, e := range c.Events {
		ev, _ := sch.EventByID(e.Event)
		rows = append(rows, []any{arrow.Timestamp(e.Time), "event", ev.Name, propsText(e.Props)})
	}
	return rows
}

// propsText writes the properties of an event as TRACK would: amount = 12.50, category = 'shoes'.
func propsText(props []eval.ContactProp) any {
	var text []byte
	for i, p := range props {
		if i > 0 {
			text = append(text, ", "...)
		}
		text = append(text, phrase.Name(p.Name)...)
		text = append(text, " = "...)
		value := scalar.AppendText(nil, p.Value)
		switch p.Value.Kind {
		case schema.KindText, schema.KindDate, schema.KindTimestamp:
			value = []byte(lex.Quote(string(value), '\''))
		}
		text = append(text, value...)
	}
	return orNil(string(text))
}

// showSegmentsOf carries out SHOW SEGMENTS OF CONTACT.
func (x *Statement) showSegmentsOf(ctx context.Context, stmt *ast.ShowSegmentsOf) error {
	sch, err := x.Schema()
	if err != nil {
		return err
	}
	id, err := write.ContactID(stmt.ID, x.options(sch))
	if err != nil {
		return err
	}
	c, ok, err := x.Node.Contact(ctx, sch, id, x.Clock, 0)
	if err != nil {
		return err
	}
	if !ok {
		return noContact(stmt.ID, id)
	}
	recorded, err := x.Node.ContactHistory(ctx, sch, id, 0)
	if err != nil {
		return err
	}
	in, err := x.segmentsOf(ctx, sch, id, &c, &recorded)
	if err != nil {
		return err
	}
	var rows [][]any
	for _, s := range in {
		rows = append(rows, []any{s.name, segmentKind(s.seg), s.since})
	}
	return x.table(membershipColumns, rows...)
}

// membership is a segment, or a part of a waterfall, that a contact is in, since when if that is known.
type membership struct {
	seg   *schema.Segment
	name  string
	since any // arrow.Timestamp or nil
}

// asked is a condition that is asked of a contact: of a plain segment, or of a part of a waterfall.
type asked struct {
	seg  *schema.Segment
	part int // −1 of a segment
}

func (a asked) expr() ast.Expr {
	if a.part < 0 {
		return inSegment(a.seg.Name)
	}
	return inPart(a.seg.Name, &a.seg.Parts[a.part])
}

// segmentsOf returns the segments that a contact is in, in the order in which they were made.
func (x *Statement) segmentsOf(ctx context.Context, sch *schema.Schema, id string, c *eval.Contact, recorded *history.Contact) ([]membership, error) {
	since := make(map[schema.AttrID]int64, len(c.Lists))
	for _, l := range c.Lists {
		since[l.ID] = l.Value.I
	}
	holds, err := x.conditionsOf(ctx, sch, id)
	if err != nil {
		return nil, err
	}
	var in []membership
	for i := range sch.Segments {
		seg := &sch.Segments[i]
		if at, ok := since[seg.Attr]; ok && seg.Static() {
			in = append(in, membership{seg, seg.Name, arrow.Timestamp(at)})
			continue
		}
		if holds[asked{seg, -1}] {
			in = append(in, membership{seg, seg.Name, enteredAt(recorded, seg)})
		}
		for k, p := range seg.Parts {
			if holds[asked{seg, k}] {
				in = append(in, membership{seg, partName(seg, p), nil})
			}
		}
	}
	return in, nil
}

// askedAtOnce is how many conditions one statement asks of a contact: each is a column.
const askedAtOnce = 64

// conditionsOf returns the plain segments and parts of waterfalls whose conditions hold for a contact.
func (x *Statement) conditionsOf(ctx context.Context, sch *schema.Schema, id string) (map[asked]bool, error) {
	holds := map[asked]bool{}
	var all []asked
	mask := x.Policy(sch).Mask
	for i := range sch.Segments {
		seg := &sch.Segments[i]
		if mask.Segment(seg.ID) {
			continue
		}
		for k := range seg.Parts {
			all = append(all, asked{seg, k})
		}
		if !seg.Static() && !seg.Waterfall() {
			all = append(all, asked{seg, -1})
		}
	}
	for some := range slices.Chunk(all, askedAtOnce) {
		if err := x.askAll(ctx, sch, id, some, holds); err != nil {
			return nil, err
		}
	}
	return holds, nil
}

// askAll asks conditions together, or where they are too much for one statement half of them and then the others.
func (x *Statement) askAll(ctx context.Context, sch *schema.Schema, id string, conds []asked, holds map[asked]bool) error {
	err := x.askConditions(ctx, sch, id, conds, holds)
	if len(conds) == 1 && errors.As(err, new(history.DroppedError)) { // one segment that cannot be told must not hide the contact
		return nil
	}
	var d *diag.Error
	if len(conds) == 1 || !errors.As(err, &d) || d.Code != diag.Limit {
		return err
	}
	half := len(conds) / 2
	if err := x.askAll(ctx, sch, id, conds[:half], holds); err != nil {
		return err
	}
	return x.askAll(ctx, sch, id, conds[half:], holds)
}

func (x *Statement) askConditions(ctx context.Context, sch *schema.Schema, id string, conds []asked, holds map[asked]bool) error {
	stmt := &ast.Select{
		From:  ast.Ident{Name: bind.ContactsTable},
		Where: &ast.Binary{Op: ast.OpEq, X: nameExpr("id"), Y: &ast.Literal{Kind: ast.LitText, Text: id}},
	}
	for _, a := range conds {
		stmt.Items = append(stmt.Items, ast.Item{X: &ast.Paren{X: a.expr()}})
	}
	return x.internal(ctx, sch, stmt, func(rec arrow.Record) error {
		for i, a := range conds {
			if b, ok := rec.Column(i).(*array.Boolean); ok && rec.NumRows() > 0 && b.Value(0) {
				holds[a] = true
			}
		}
		return nil
	})
}

// internal carries out a statement that is made here, under the clock of the one that it is part of.
func (x *Statement) internal(ctx context.Context, sch *schema.Schema, stmt *ast.Select, use func(arrow.Record) error) error {
	q, err := x.Bind(stmt, sch, bind.Options{Clock: x.Clock, Tables: x.Node.Tables(sch)})
	if err != nil {
		return err
	}
	return x.Node.Select(ctx, q, sch, use)
}

func nameExpr(parts ...string) *ast.Name {
	n := &ast.Name{}
	for _, p := range parts {
		n.Parts = append(n.Parts, ast.Ident{Name: p, Quoted: true})
	}
	return n
}

func inSegment(name string) ast.Expr { return inPart(name, nil) }
