package enginetest

import (
	"context"
	"errors"
	"reflect"
	"slices"
	"sync"

	"github.com/apache/arrow/go/v17/arrow"

	"github.com/musterdb/muster/engine"
	"github.com/musterdb/muster/engine/enginetest/oracle"
	"github.com/musterdb/muster/engine/exec/affinity"
	"github.com/musterdb/muster/engine/exec/aggregate"
	"github.com/musterdb/muster/engine/exec/answer"
	"github.com/musterdb/muster/engine/exec/eval"
	"github.com/musterdb/muster/engine/exec/groupby"
	"github.com/musterdb/muster/engine/exec/operator"
	"github.com/musterdb/muster/engine/exec/population"
	"github.com/musterdb/muster/engine/exec/rows"
	"github.com/musterdb/muster/engine/exec/wire"
	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/parse"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage"
	"github.com/musterdb/muster/storage/schema"
)

// reader is a shard or a pin of one.
type reader interface {
	Count(ctx context.Context, q *plan.Query, sch *schema.Schema) (uint64, error)
	Select(ctx context.Context, q *plan.Query, sch *schema.Schema, emit func(arrow.Record) error) error
	Groups(ctx context.Context, q *plan.Query, sch *schema.Schema, emit func(arrow.Record) error) error
	GroupInto(ctx context.Context, q *plan.Query, sch *schema.Schema, t *aggregate.Table) error
}

// Eval answers a statement: its rows, and by two more questions the number of contacts or events and the ids
// of the contacts that its condition matches. Rows without ORDER BY come in any order.
func (b *Base) Eval(statement string, clockMS int64) (oracle.Answer, error) {
	if err := b.Flush(); err != nil {
		return oracle.Answer{}, err
	}
	return ask(b.reading, b.schema, b.tables, statement, max(clockMS, b.newest))
}

// reading is what a plan is asked of: the shards, and what its relatives came to for all contacts.
type reading struct {
	readers  []reader
	shards   []*engine.Shard // the same, counted together; nil of pins
	final    bool            // as Base.Final
	pool     *engine.Pool
	overall  []*scalar.Value
	affinity func(*plan.Query) (*affinity.Result, error)
	end      func()
}

// reading holds the shards still if the plan has to know of all contacts.
func (b *Base) reading(q *plan.Query) (*reading, error) {
	if len(q.Relatives) == 0 && q.Affinity == nil {
		return &reading{readers: readersOf(b.shards), shards: b.shards, final: b.Final, pool: b.pool, end: func() {}}, nil
	}
	snapshot, err := engine.NewSnapshot(context.Background(), b.pool, b.shards, q, b.schema, nil, nil)
	if err != nil {
		return nil, err
	}
	find := func(q *plan.Query) (*affinity.Result, error) {
		return snapshot.Affinity(context.Background(), b.pool, q, b.schema, nil, true)
	}
	return &reading{readersOf(snapshot.Shards()), snapshot.Shards(), b.Final, b.pool, engine.Overall(snapshot.Shards()), find, snapshot.Release}, nil
}

func readersOf(shards []*engine.Shard) []reader {
	out := make([]reader, len(shards))
	for i, s := range shards {
		out[i] = s
	}
	return out
}

func ask(read func(*plan.Query) (*reading, error), sch *schema.Schema, t tables, statement string, clock int64) (oracle.Answer, error) {
	stmt, err := parse.Statement(statement)
	if err != nil {
		return oracle.Answer{}, err
	}
	q, err := bind.Query(stmt, sch, bind.Options{Clock: clock, Tables: t})
	if err == nil {
		q, err = throughWire(q, t)
	}
	if err != nil {
		return oracle.Answer{}, err
	}
	r, err := read(q)
	if err != nil {
		return oracle.Answer{}, err
	}
	defer r.end()
	return r.answer(sch, q)
}

// throughWire returns a plan as another node receives it.
func throughWire(q *plan.Query, t tables) (*plan.Query, error) {
	sent, err := wire.Encode(q, false)
	if err != nil {
		return nil, err
	}
	received, _, err := wire.Decode(sent.Bytes, t)
	if err == nil && !reflect.DeepEqual(received, q) {
		err = errors.New("the plan is another after it was encoded and decoded")
	}
	return received, err
}

func (r *reading) answer(sch *schema.Schema, q *plan.Query) (a oracle.Answer, err error) {
	if a.Count, err = r.count(sch, q); err != nil {
		return oracle.Answer{}, err
	}
	if a.IDs, err = r.matching(sch, q); err != nil {
		return oracle.Answer{}, err
	}
	if q.Count {
		a.Columns, a.Rows = []string{"count"}, [][]oracle.Cell{{oracle.FromValue(schema.Value{Kind: schema.KindInt, I: int64(a.Count)})}}
		return a, nil
	}
	a.Rows, err = r.rows(sch, q)
	for _, it := range q.Items[:q.Visible] {
		a.Columns = append(a.Columns, it.Name)
	}
	return a, err
}

func (r *reading) count(sch *schema.Schema, q *plan.Query) (int, error) {
	only := *q
	only.Count, only.Items, only.Visible, only.Order, only.Limit = true, nil, 0, nil, -1
	only.Grouped, only.Group, only.Totals, only.Having = false, nil, nil, nil
	only.Affinity, only.Stacked = nil, 0
	if r.shards != nil {
		n, err := engine.Count(context.Background(), r.pool, r.shards, &only, sch)
		return int(n), err
	}
	m := answer.NewMerger(&only, len(r.readers), nil)
	defer m.Close()
	for _, of := range r.readers {
		n, err := of.Count(context.Background(), &only, sch)
		if err != nil {
			return 0, err
		}
		m.AddCount(n)
	}
	return int(m.Total()), nil
}

// matching asks for the ids of the contacts, in byte order; of a statement over an event there are none.
func (r *reading) matching(sch *schema.Schema, q *plan.Query) ([]string, error) {
	if q.From != 0 {
		return nil, nil
	}
	ids := *q
	ids.Grouped, ids.Group, ids.Totals, ids.Having = false, nil, nil, nil
	ids.Overs, ids.Qualify, ids.Offset = nil, nil, 0
	ids.Affinity, ids.Stacked = nil, 0
	ids.Count, ids.Visible, ids.Order, ids.Limit = false, 1, nil, -1
	ids.Items = []plan.Item{{Name: "id", X: &plan.Attr{ID: schema.AttrIDOf, T: plan.Of(schema.KindText)}}}
	cells, err := r.rows(sch, &ids)
	var out []string
	for _, row := range cells {
		out = append(out, row[0].Text)
	}
	slices.Sort(out)
	return out, err
}

// rows answers a SELECT.
func (r *reading) rows(sch *schema.Schema, q *plan.Query) ([][]oracle.Cell, error) {
	if perContact := groupby.PerContact(q, sch); perContact != nil {
		// As a node does, it asks for groups if a sum is too large for a row's cell.
		out, err := r.rows(sch, perContact)
		if d, ok := errors.AsType[*diag.Error](err); !ok || d.Code != diag.Overflow {
			return out, err
		}
	}
	var out [][]oracle.Cell
	emit := func(rec arrow.Record) error {
		out = appendRows(out, rec, q)
		return nil
	}
	q, emit = answer.Skipping(q, emit)
	if q.Affinity != nil {
		found, err := r.affinity(q)
		if err == nil {
			err = found.Send(emit)
		}
		return out, err
	}
	if q.Grouped {
		err := r.groups(sch, q, emit)
		return out, err
	}
	m := answer.NewMerger(q, len(r.readers), emit)
	defer m.Close()
	if r.final {
		err := r.selectInAllShards(sch, q, m)
		return out, err
	}
	for i, of := range r.readers {
		if m.Full() {
			break
		}
		if err := of.Select(context.Background(), q, sch, func(rec arrow.Record) error { return m.Add(i, rec) }); err != nil {
			return nil, err
		}
		if err := m.Done(i); err != nil {
			return nil, err
		}
	}
	return out, nil
}

// selectInAllShards gives a merger the rows of an ungrouped SELECT, which the pool's workers find.
func (r *reading) selectInAllShards(sch *schema.Schema, q *plan.Query, m *answer.Merger) (err error) {
	if len(q.Order) == 0 {
		// The stream has the shards in their order, so all its rows can pass for those of the first.
		err = engine.Records(context.Background(), r.pool, r.shards, q, sch, func(rec arrow.Record) error { return m.Add(0, rec) })
	} else {
		var mu sync.Mutex
		err = engine.Ranked(context.Background(), r.pool, r.shards, q, sch, func(shard int, rec arrow.Record) error {
			mu.Lock()
			defer mu.Unlock()
			return m.Add(shard, rec)
		})
	}
	for i := 0; err == nil && i < len(r.shards); i++ {
		err = m.Done(i)
	}
	return err
}

// groups answers a grouped statement: the groups of every other shard travel as records, as they would between
// nodes, and the rest are added to one table, as they are within a node.
func (r *reading) groups(sch *schema.Schema, q *plan.Query, emit func(arrow.Record) error) error {
	m := answer.NewGroupMerger(q, 1, emit)
	m.SetWindows(operator.Windows)
	m.Know(r.overall)
	defer m.Close()
	if r.final {
		table, err := engine.FinalGroupTable(context.Background(), r.pool, r.shards, q, sch)
		if err == nil {
			err = m.Join(table)
		}
		if err != nil {
			return err
		}
		return m.Done(0)
	}
	table := aggregate.New(q, answer.DefaultBudget)
	for i, of := range r.readers {
		var err error
		if i%2 == 0 {
			err = of.GroupInto(context.Background(), q, sch, table)
		} else {
			err = of.Groups(context.Background(), q, sch, func(rec arrow.Record) error { return m.Add(i, rec) })
		}
		if err != nil {
			return err
		}
	}
	if err := m.Join(table); err != nil {
		return err
	}
	return m.Done(0)
}

// Snapshot is a base as it was when it was pinned.
type Snapshot struct {
	pins   []*engine.Pin
	schema *schema.Schema
	tables tables
	newest int64
}

// Pin pins every shard.
func (b *Base) Pin() (*Snapshot, error) {
	if err := b.Flush(); err != nil {
		return nil, err
	}
	s := b.PinShards(b.schema)
	s.newest = b.newest
	return s, nil
}

// PinShards pins every shard, to be asked under a schema. Another goroutine may be writing.
func (b *Base) PinShards(sch *schema.Schema) *Snapshot {
	s := &Snapshot{schema: sch, tables: b.tables}
	for _, shard := range b.shards {
		pin, err := shard.Pin()
		if err != nil {
			panic(err) // a closed base is a bug of the test
		}
		s.pins = append(s.pins, pin)
	}
	return s
}

// Eval answers a statement from the pins.
func (s *Snapshot) Eval(statement string, clockMS int64) (oracle.Answer, error) {
	return ask(s.reading, s.schema, s.tables, statement, max(clockMS, s.newest))
}

// serial does one task after the other.
type serial struct{}

// Each runs the tasks.
func (serial) Each(ctx context.Context, tasks int, run func(ctx context.Context, task int) error) error {
	for i := range tasks {
		if err := run(ctx, i); err != nil {
			return err
		}
	}
	return nil
}

func (s *Snapshot) base() population.Base {
	views := make([]*storage.View, len(s.pins))
	for i, p := range s.pins {
		views[i] = p.View()
	}
	return population.Base{Schema: s.schema, Views: views, Pool: serial{}, Budget: answer.DefaultBudget}
}

func (s *Snapshot) reading(q *plan.Query) (*reading, error) {
	known, err := population.Resolve(context.Background(), s.base(), q)
	if err != nil {
		return nil, err
	}
	r := &reading{end: func() {}, affinity: func(q *plan.Query) (*affinity.Result, error) {
		return affinity.Find(context.Background(), affinity.Share{Base: s.base(), Known: known, First: true}, q)
	}}
	for i, p := range s.pins {
		r.readers = append(r.readers, pinned{p, known[i]})
	}
	if len(known) > 0 {
		r.overall = known[0].Overall()
	}
	return r, nil
}

// Release lets the pins go.
func (s *Snapshot) Release() {
	for _, p := range s.pins {
		p.Release()
	}
}

// pinned reads a pin.
type pinned struct {
	pin   *engine.Pin
	known eval.Known
}

// Count counts.
func (p pinned) Count(ctx context.Context, q *plan.Query, sch *schema.Schema) (uint64, error) {
	prog, err := eval.CompileWithRelatives(q, sch, p.pin.View(), p.known)
	if err != nil {
		return 0, err
	}
	return prog.Count(ctx)
}

// Select selects.
func (p pinned) Select(ctx context.Context, q *plan.Query, sch *schema.Schema, emit func(arrow.Record) error) error {
	prog, err := rows.Compile(q, sch, p.pin.View(), p.known, nil)
	if err != nil {
		return err
	}
	return prog.Select(ctx, emit)
}

// Groups groups.
func (p pinned) Groups(ctx context.Context, q *plan.Query, sch *schema.Schema, emit func(arrow.Record) error) error {
	prog, err := groupby.Compile(q, sch, p.pin.View(), p.known, nil)
	if err != nil {
		return err
	}
	return prog.Groups(ctx, emit)
}

// GroupInto adds groups to a table.
func (p pinned) GroupInto(ctx context.Context, q *plan.Query, sch *schema.Schema, t *aggregate.Table) error {
	prog, err := groupby.Compile(q, sch, p.pin.View(), p.known, nil)
	if err != nil {
		return err
	}
	return prog.GroupInto(ctx, t)
}
