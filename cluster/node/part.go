package node

import (
	"context"
	"sync"

	"github.com/apache/arrow/go/v17/arrow"

	"github.com/musterdb/muster/engine"
	"github.com/musterdb/muster/engine/eval"
	"github.com/musterdb/muster/engine/group"
	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

// part is how groups are read, wherever they are: in the memory of this node (here), or on another node that leads
// them. It is asked for several groups at once, because their answers are cheaper together: one request, one table of groups.
// What it answers is a part of the answer, which the node that was asked joins.
type part interface {
	// count returns how many rows satisfy a plan.
	count(ctx context.Context, of []*dataGroup, q *plan.Query, sch *schema.Schema) (uint64, error)
	// rows hands out the rows of a plan without an order, from the calling goroutine.
	rows(ctx context.Context, of []*dataGroup, q *plan.Query, sch *schema.Schema, emit func(arrow.Record) error) error
	// ranked hands out those of a plan with an order: each group's in that order, group i's of several as i. add may be called by
	// many goroutines at once.
	ranked(ctx context.Context, of []*dataGroup, q *plan.Query, sch *schema.Schema, add func(i int, rec arrow.Record) error) error
	// groups returns the groups of a grouped plan.
	groups(ctx context.Context, of []*dataGroup, q *plan.Query, sch *schema.Schema) (groups, error)
	// contact returns a contact with its newest events.
	contact(ctx context.Context, of *dataGroup, sch *schema.Schema, id []byte, clock int64, limit int) (eval.Contact, bool, error)
}

// groups are those of a grouped plan, nil if there are none, and what is known of all contacts.
type groups struct {
	table   *group.Table
	overall []*scalar.Value
}

// share is groups that are asked in one place.
type share struct {
	part
	of []*dataGroup
}

// shares returns whom to ask for a plan, and for which groups. What a plan has to know of all contacts is found where all
// groups of the base are.
func (n *Node) shares(q *plan.Query, sch *schema.Schema) []share {
	of := n.asked(q, sch)
	if n.apart == 0 || len(q.Relatives) > 0 {
		return []share{{here{n}, of}}
	}
	var all []share
	for ; len(of) > n.apart; of = of[n.apart:] {
		all = append(all, share{here{n}, of[:n.apart]})
	}
	return append(all, share{here{n}, of})
}

// each asks all shares at once.
func each(ctx context.Context, all []share, ask func(ctx context.Context, i int, s share) error) error {
	if len(all) == 1 {
		return ask(ctx, 0, all[0])
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	errs := make([]error, len(all))
	var wg sync.WaitGroup
	for i, s := range all {
		wg.Go(func() {
			if errs[i] = engine.Guarded(func() error { return ask(ctx, i, s) }); errs[i] != nil {
				cancel()
			}
		})
	}
	wg.Wait()
	return cause(errs)
}

// here is the groups that this node has in memory.
type here struct{ n *Node }

func (h here) count(ctx context.Context, of []*dataGroup, q *plan.Query, sch *schema.Schema) (total uint64, err error) {
	reading, err := h.n.readOf(ctx, of, q, sch)
	if err != nil {
		return 0, err
	}
	defer reading.end()
	if len(reading.shards) == 1 && engine.AsksForOne(q) { // a worker would take longer to wake than to answer
		err := engine.Guarded(func() (err error) {
			total, err = reading.shards[0].Count(ctx, q, sch)
			return err
		})
		return total, err
	}
	return engine.Count(ctx, h.n.pool, reading.shards, q, sch)
}

func (h here) rows(ctx context.Context, of []*dataGroup, q *plan.Query, sch *schema.Schema, emit func(arrow.Record) error) error {
	reading, err := h.n.readOf(ctx, of, q, sch)
	if err != nil {
		return err
	}
	defer reading.end()
	return h.n.stream(ctx, q, sch, reading.shards, emit)
}

func (h here) ranked(ctx context.Context, of []*dataGroup, q *plan.Query, sch *schema.Schema, add func(int, arrow.Record) error) error {
	reading, err := h.n.readOf(ctx, of, q, sch)
	if err != nil {
		return err
	}
	defer reading.end()
	return h.n.pool.Each(ctx, len(reading.shards), func(ctx context.Context, i int) error {
		return reading.shards[i].Select(ctx, q, sch, func(r arrow.Record) error { return add(i, r) })
	})
}

func (h here) groups(ctx context.Context, of []*dataGroup, q *plan.Query, sch *schema.Schema) (groups, error) {
	reading, err := h.n.readOf(ctx, of, q, sch)
	if err != nil {
		return groups{}, err
	}
	defer reading.end()
	table, err := engine.GroupTable(ctx, h.n.pool, reading.shards, q, sch)
	return groups{table, engine.Overall(reading.shards)}, err
}

func (h here) contact(ctx context.Context, of *dataGroup, sch *schema.Schema, id []byte, clock int64, limit int) (c eval.Contact, ok bool, err error) {
	s, err := of.shard(ctx, sch.Base)
	if s == nil || err != nil {
		return c, false, err
	}
	return s.Contact(sch, id, clock, limit)
}
