package live_test

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/catalog/tables"
	"github.com/musterdb/muster/cluster/live"
	"github.com/musterdb/muster/engine"
	"github.com/musterdb/muster/engine/enginetest"
	"github.com/musterdb/muster/engine/enginetest/oracle/random"
	"github.com/musterdb/muster/engine/enginetest/oracle/script"
	"github.com/musterdb/muster/engine/exec/answer"
	"github.com/musterdb/muster/engine/exec/population"
	"github.com/musterdb/muster/engine/incremental/boundary"
	"github.com/musterdb/muster/engine/scalar/exact"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/parse"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
	"github.com/musterdb/muster/storage/testseed"
)

// base does for a group what the catalog and a node do, and tells the oracle the same.
type base struct {
	*group
	oracle *script.Oracle
	plain  *enginetest.Base // turns writes into changes; its shard knows no live segments
	pool   *engine.Pool
	rows   map[schema.TableID]*tables.Table
	joins  bool // writes of one stamp travel as parts of one change

	parsed    map[string]ast.Expr
	inSteps   map[string]bool           // conditions whose clock moves in steps of REFRESH
	relative  map[schema.SegmentID]bool // live segments with boundaries
	computed  map[schema.SegmentID]bool // live segments that compare an instant which is not stored with the contact
	questions map[string]*question      // the conditions that ask for history
	history   []func() string           // for the report of a failure

	wentBack bool // the clock has, which may uncover history that was thinned out

	steps, compared, byRecord, duesChecked int
}

func newBase(t *testing.T, now int64, batch int, feedBytes int64) *base {
	b := &base{
		group: newGroup(t, now, feedBytes), oracle: &script.Oracle{}, plain: enginetest.NewAfresh(1, batch), pool: engine.NewPool(1),
		rows: map[schema.TableID]*tables.Table{}, parsed: map[string]ast.Expr{}, inSteps: map[string]bool{}, relative: map[schema.SegmentID]bool{},
		computed: map[schema.SegmentID]bool{}, questions: map[string]*question{},
	}
	b.plain.Keep = true
	t.Cleanup(func() {
		if t.Failed() {
			b.report()
		}
		b.plain.Close()
		b.pool.Close()
	})
	return b
}

func (b *base) note(format string, args ...any) {
	now := b.now
	b.history = append(b.history, func() string {
		return fmt.Sprintf("%d %s %.250s", now, time.UnixMilli(now).UTC().Format("2006-01-02 15:04:05.000"), fmt.Sprintf(format, args...))
	})
}

// report logs the segments and the last steps; with MUSTER_SEED all steps.
func (b *base) report() {
	lines := []string{"zone " + b.schema.Options.TimeZone}
	for _, seg := range b.schema.Segments {
		lines = append(lines, fmt.Sprintf("segment %d %q, refresh %d: %s%v", seg.ID, seg.Name, seg.Refresh, seg.Text, seg.Parts))
	}
	for _, et := range b.schema.Events {
		if et.Keep > 0 {
			lines = append(lines, fmt.Sprintf("%s KEEP %dms", et.Name, et.Keep.Milliseconds()))
		}
	}
	if _, alone := testseed.Given(b.t); !alone {
		b.history = b.history[max(0, len(b.history)-6):]
	}
	for _, line := range b.history {
		lines = append(lines, strings.ReplaceAll(line(), "\n", " "))
	}
	b.t.Log(strings.Join(lines, "\n"))
}

func (b *base) setClock(now int64) {
	by := now - b.now
	b.now, b.wentBack = now, b.wentBack || by < 0
	b.steps++
	b.note("the clock moves by %d", by)
	b.oracle.SetClock(now)
	b.plain.SetClock(now)
}

// apply does writes; those that can travel together do.
func (b *base) apply(ops ...random.Op) {
	for _, op := range ops {
		if op.Kind == random.Schema {
			b.flush()
			b.publish(op.Schema.Clone())
			continue
		}
		b.steps++
		b.noteWrite(op)
		want, got := op.Apply(b.oracle), op.Apply(b.plain)
		if (want == nil) != (got == nil) {
			b.t.Fatalf("the oracle answers a write with %v, the engine with %v", want, got)
		}
		if got == nil && (op.Kind == random.PutRow || op.Kind == random.DropRow || op.Kind == random.SetList) {
			b.flush()
			b.changeTable(op)
		}
	}
	b.flush()
}

func (b *base) noteWrite(op random.Op) {
	switch op.Kind {
	case random.Track:
		b.note("track %.20q %s at %d %v", op.Event.Contact, op.Event.Type, op.Event.TimeMS, op.Event.Props)
	case random.Upsert:
		b.note("upsert %.20q %v", op.ID, op.Set)
	case random.Delete:
		b.note("delete %.20q", op.ID)
	case random.Retain:
		b.note("housekeeping as of %d", op.NowMS)
	default:
		b.note("write of kind %d: %s%s %.20q %v", op.Kind, op.Text, op.ID, op.IDs, op.Object)
	}
}

// flush brings the changes that the plain shard has applied to the group.
func (b *base) flush() {
	must(b.t, b.plain.Flush())
	for log := b.plain.Log[0]; len(log) > 0; {
		e, parts := entry{stamp: log[0].Stamp}, []change.Part(nil)
		for ; len(log) > 0; log = log[1:] {
			ch, err := change.Decode(log[0].Bytes)
			if must(b.t, err); len(parts) > 0 && !b.goTogether(parts[0], ch.Parts[0]) {
				break
			}
			e.changes, parts = append(e.changes, log[0].Bytes), append(parts, ch.Parts...)
		}
		if b.joins {
			e.changes = [][]byte{encoded(parts...)}
		}
		b.commit(e)
	}
	b.plain.Log[0] = nil
}

func (b *base) goTogether(first, next change.Part) bool {
	if b.joins {
		return hasRows(first) && hasRows(next)
	}
	x, _ := first.(*change.Track)
	y, _ := next.(*change.Track)
	return x != nil && y != nil && x.Event == y.Event
}

func hasRows(p change.Part) bool {
	switch p.(type) {
	case *change.Upsert, *change.Track, *change.Objects, *change.Delete:
		return true
	}
	return false
}

func (b *base) changeTable(op random.Op) {
	table, _ := b.schema.Table(op.ID, op.Kind == random.SetList)
	ch := &tables.Change{Delete: op.Kind != random.PutRow && !op.Add}
	for _, value := range op.IDs {
		ch.Rows = append(ch.Rows, tables.Row{Key: value})
	}
	if !table.List() {
		ch.Rows = []tables.Row{{Key: op.Key}}
		for i, column := range table.Columns {
			if v, ok := op.Row[column.Name]; ok {
				ch.Rows[0].Cells = append(ch.Rows[0].Cells, tables.Cell{Column: i, Value: v})
			}
		}
	}
	rows, _, err := b.rows[table.ID].Apply(ch, b.rows[table.ID].Version()+1)
	must(b.t, err)
	if b.rows[table.ID] = rows; !b.leader.Definitions().Follows(b.tables(b.schema)) {
		b.draft(b.schema)
	}
}

func (b *base) tables(sch *schema.Schema) catalog.Tables {
	rows := map[schema.TableID]*tables.Table{}
	for _, table := range sch.Tables {
		if b.rows[table.ID] == nil {
			b.rows[table.ID] = tables.New(table.Columns, 1)
		}
		rows[table.ID] = b.rows[table.ID]
	}
	return catalog.TablesOf(sch, rows)
}

// define creates or replaces a segment, a plain one if refresh is 0. The error is that of a condition that statements refuse too.
func (b *base) define(name, condition string, refresh int64) error {
	sch, seg := b.schema.Clone(), schema.Segment{Name: name, Text: condition, Refresh: refresh}
	if refresh > 0 {
		seg.LiveSince = 1
	}
	script.PutSegment(sch, seg)
	placed := &sch.Segments[slices.IndexFunc(sch.Segments, func(s schema.Segment) bool { return s.Name == name })]
	if old, ok := b.schema.Segment(name); ok {
		placed.ID = old.ID
	}
	if err := b.bind(placed, sch); err != nil {
		return err
	}
	b.note("define %q, refresh %d: %s", name, refresh, condition)
	b.publish(sch)
	return nil
}

func (b *base) drop(name string) {
	b.note("drop %q", name)
	sch := b.schema.Clone()
	sch.Version++
	sch.Segments = slices.DeleteFunc(sch.Segments, func(s schema.Segment) bool { return s.Name == name })
	b.publish(sch)
}

// bind notes what the conditions of a segment refer to.
func (b *base) bind(seg *schema.Segment, sch *schema.Schema) (err error) {
	seg.Uses, seg.Tables = nil, nil
	for _, part := range append([]schema.Part{{Text: seg.Text}}, seg.Parts...) {
		if part.Text == "" {
			continue
		}
		if b.parsed[part.Text] == nil {
			if b.parsed[part.Text], err = parse.Condition(part.Text); err != nil {
				return err
			}
		}
		needs, err := bind.Stored(b.parsed[part.Text], sch, b.options(sch))
		if err != nil {
			return err
		}
		seg.Uses, seg.Tables = append(seg.Uses, needs.Uses...), append(seg.Tables, needs.Tables...)
	}
	return nil
}

func (b *base) options(sch *schema.Schema) bind.Options {
	return bind.Options{Clock: b.now, Tables: b.tables(sch), PastRetention: true}
}

// publish brings a schema, without the segments that have lost their meaning in it.
func (b *base) publish(sch *schema.Schema) {
	b.steps++
	b.note("schema %d", sch.Version)
	for i := 0; i < len(sch.Segments); i++ {
		if b.bind(&sch.Segments[i], sch) != nil {
			sch.Segments, i = slices.Delete(sch.Segments, i, i+1), -1
		}
	}
	for _, seg := range sch.Segments {
		if seg.Live() {
			opt := b.options(sch)
			opt.Sources = map[plan.Expr]ast.Expr{} // has the parts of relatives too
			q, err := bind.Query(&ast.Count{Where: b.parsed[seg.Text]}, sch, opt)
			must(b.t, err)
			b.relative[seg.ID], b.computed[seg.ID] = len(q.Relatives) > 0, slices.ContainsFunc(slices.Collect(maps.Keys(opt.Sources)), computesInstant)
		}
	}
	must(b.t, b.oracle.SetSchema(sch))
	must(b.t, b.plain.SetSchema(sch))
	b.plain.Log[0] = nil
	b.draft(sch)
}

func (b *base) draft(sch *schema.Schema) {
	to, err := b.leader.cfg.Cache.Draft(b.source(sch), b.leader.Definitions())
	if err != nil {
		b.schema = sch
		b.t.Fatal(err)
	}
	b.update(sch, to)
}

func (b *base) source(sch *schema.Schema) *live.Source {
	find := func(q *plan.Query) ([]byte, error) {
		pin, err := b.plain.Shards()[0].Pin()
		must(b.t, err)
		defer pin.Release()
		pin.Narrow(boundary.Events(q))
		views := []*storage.View{pin.View()}
		nobody := func(context.Context, *plan.History) ([][]uint64, error) { return make([][]uint64, 1), nil } // the shard answers it
		return boundary.Find(b.t.Context(), population.Base{Pool: b.pool, Schema: sch, Views: views, History: nobody, Budget: answer.DefaultBudget}, q)
	}
	return &live.Source{
		Schema: sch, Tables: b.tables(sch), Clock: b.now, Derivation: b.derivation,
		Find: find, Failed: func(_ *schema.Segment, err error) error { return unlessOverflow(err) },
	}
}

// unlessOverflow passes over the one reason for which a condition that statements take may have no boundaries.
func unlessOverflow(err error) error {
	if enginetest.CodeOf(err) == diag.Overflow {
		return nil
	}
	return err
}

// renew finds all boundaries anew, after which their segments must have the oracle's members.
func (b *base) renew() {
	var renewed []*schema.Segment
	var ids []schema.SegmentID
	d := b.leader.Definitions()
	rounds := len(d.Relative()) > 0 && d.Derivation() > 1
	if rounds {
		b.commit(entry{stamp: b.now, command: live.BeginRound(1)})
	}
	for _, seg := range d.Relative() {
		if _, _, err := b.oracle.Members(b.parsed[seg.Text], b.now); err != nil {
			continue
		}
		r, err := d.Renew(seg, b.source(b.schema))
		if must(b.t, unlessOverflow(err)); err == nil {
			b.note("renew segment %d", seg.ID)
			to, err := b.leader.cfg.Cache.With(b.leader.Definitions(), r, b.now)
			must(b.t, err)
			b.update(b.schema, to)
			renewed, ids = append(renewed, seg), append(ids, seg.ID)
		}
	}
	if rounds {
		b.commit(entry{stamp: b.now, command: live.EndRound(1, ids)})
	}
	for _, seg := range renewed {
		b.compareWithOracle(seg)
	}
}

// rest compares the members of all live segments, with a replica in the lead.
func (b *base) rest(leading *replica) {
	b.note("rest, due at %d", leading.Due())
	since, earlier := leading.Clock(), b.transitions
	if b.catchUp(leading); since < b.now && b.leader.Clock() == b.now {
		b.checkDue(since, earlier)
	}
	for i := range b.schema.Segments {
		if seg := &b.schema.Segments[i]; seg.Live() {
			b.compare(seg.ID, "the snapshot", b.snapshot(leading, seg.ID))
			if question := b.questions[seg.Text]; question != nil {
				b.compareWithRecord(seg, question)
			} else if !b.relative[seg.ID] {
				b.compareWithOracle(seg)
			}
		}
	}
}

func (b *base) movesInSteps(seg *schema.Segment) bool {
	return b.inSteps[seg.Text] || len(seg.Uses) > 0 && slices.ContainsFunc(b.schema.Segments, func(s schema.Segment) bool {
		return slices.Contains(seg.Uses, s.ID) && b.movesInSteps(&s)
	})
}

// computesInstant says whether a plan compares an instant that comes from a look-up, a cast, a DATE or date_trunc. The clock moves in
// steps of REFRESH there, also in a window.
func computesInstant(x plan.Expr) (found bool) {
	var visit func(x plan.Expr, compared bool)
	visit = func(x plan.Expr, compared bool) {
		compared = compared && x.Type().Kind == schema.KindTimestamp
		switch x := x.(type) {
		case *plan.Cmp:
			compared = true
		case *plan.Arith:
			left, right := x.X.Type().Kind, x.Y.Type().Kind
			mixed := x.T.Kind == schema.KindDuration && (left == schema.KindDate) != (right == schema.KindDate)
			found = found || mixed || compared && left == schema.KindDate
		case *plan.Look, *plan.Cast:
			found = found || compared
		case *plan.Call:
			if compared && x.Fn == plan.FnDateTrunc {
				_, ofClock := x.Args[len(x.Args)-1].(*plan.Const)
				found = found || !ofClock
			}
		}
		plan.Parts(x, func(part *plan.Expr) { visit(*part, compared) })
	}
	visit(x, false)
	return found
}

func (b *base) compareWithOracle(seg *schema.Segment) {
	if len(b.open) > 0 || b.now%seg.Refresh != 0 && (b.computed[seg.ID] || b.movesInSteps(seg)) {
		return
	}
	members, undecided, err := b.oracle.Members(b.parsed[seg.Text], b.now)
	if err != nil || len(undecided) > 0 && b.relative[seg.ID] { // time can turn a window round: BETWEEN 1mo AND 30d AGO
		return
	}
	if b.hasTooManyDecimals(seg) {
		return
	}
	for _, id := range undecided {
		if b.members[seg.ID][id] {
			members = append(members, id)
		}
	}
	defer func() {
		if b.t.Failed() {
			a, err := b.plain.Eval("COUNT "+seg.Text, b.now)
			b.t.Logf("the oracle has %.20q, a statement %.20q, %v", members, a.IDs, err)
		}
	}()
	b.compare(seg.ID, "the oracle", setOf(members))
	b.compared++
}

// hasTooManyDecimals says whether a statement overflows where a cube may have more decimals than a number takes. The oracle does not
// know that limit.
func (b *base) hasTooManyDecimals(seg *schema.Segment) bool {
	fine := func(t schema.Type) bool { return 3*t.Scale > exact.MaxScale }
	some := slices.ContainsFunc(b.schema.Attrs, func(a schema.Attribute) bool { return fine(a.Type) })
	for _, e := range b.schema.Events {
		some = some || slices.ContainsFunc(e.Props, func(p schema.Property) bool { return fine(p.Type) })
	}
	if !some || !strings.Contains(seg.Text, "*") && len(seg.Uses) == 0 {
		return false
	}
	_, err := b.plain.Eval("COUNT "+seg.Text, b.now)
	return enginetest.CodeOf(err) == diag.Overflow
}
