package consent

import (
	"cmp"
	"context"
	"maps"
	"slices"

	"github.com/musterdb/muster/cluster/catalog/tables"
	"github.com/musterdb/muster/cluster/live"
	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/engine"
	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
)

// Observer records the choices in all writes of a node. It implements node.WriteObserver and node.RowObserver.
type Observer struct{ Node *node.Node }

// NewObserver is for node.Config.RestoreObserver.
func NewObserver(n *node.Node) node.WriteObserver { return Observer{Node: n} }

// BeforeFilling implements node.RowObserver.
func (o Observer) BeforeFilling(ctx context.Context, sch *schema.Schema, rows *change.Upsert) error {
	optIns, err := Of(o.Node, sch).StoreFormerRows(ctx, rows)
	SkipCells(rows, optIns)
	return err
}

// AfterRejection implements node.RowObserver. BeforeWrite has recorded the events that are opt-outs by their role.
func (o Observer) AfterRejection(ctx context.Context, sch *schema.Schema, rows *change.Track) error {
	_, err := Of(o.Node, sch).StoreComputedOptOuts(ctx, rows)
	return err
}

// BeforeWrite implements node.WriteObserver.
func (o Observer) BeforeWrite(ctx context.Context, sch *schema.Schema, parts []change.Part, isLoad bool) (after func() error, _ error) {
	r := Of(o.Node, sch)
	var endOld func() error
	if isDone, err := r.tryOldWriter(func() (err error) { endOld, err = r.beginOldWrite(ctx, parts, isLoad); return err }); isDone {
		return r.orSettle(ctx, endOld), err
	}
	isLogged, err := r.isLogged(ctx, parts)
	// An event counts before it is stored: it may fire a trigger, and a repeated load leaves stored events out.
	// Providers and merges record their choices themselves.
	var events []Report
	if err == nil && node.WriterOf(ctx) == 0 {
		events, err = r.reportsOfEvents(ctx, parts)
	}
	if err == nil {
		_, err = r.Store(ctx, slices.Clone(events))
	}
	lifts := r.liftsByEvents(parts)
	if err != nil || !isLogged && events == nil && lifts == nil {
		return nil, err
	}
	before := r.factsTable()
	return func() error {
		// The write may have created the contact of an event, under an id that was erased.
		_, err := r.Store(ctx, events)
		if isLogged && events == nil {
			err = r.settle(ctx)
		}
		if isLogged && node.WriterOf(ctx) == 0 {
			for _, messages := range r.mayBeOvertaken(parts) {
				err = cmp.Or(err, r.repeatOvertakenNoes(ctx, messages))
			}
		}
		for _, l := range lifts {
			err = cmp.Or(err, r.liftByEvents(ctx, l))
		}
		liftsOf(ctx).addSince(before, r.factsTable(), parts)
		return err
	}, nil
}

// isLogged says whether a write may change what some channel sees. It first has the keeper tell the shards of a new schema.
func (r Record) isLogged(ctx context.Context, parts []change.Part) (bool, error) {
	sch := r.schema()
	if len(sch.Channels) == 0 {
		return false, nil
	}
	state := stateOf(r.node, sch)
	w := state.watched.Load()
	if w == nil || w.sch != sch {
		bound, err := r.bindAll()
		if err != nil {
			return false, err
		}
		w = &watched{sch: sch}
		for _, ch := range bound.all {
			w.inputs = append(w.inputs, ch.inputs)
		}
	}
	isLogged := slices.ContainsFunc(w.inputs, func(in engine.Inputs) bool { return slices.ContainsFunc(parts, in.MayChange) })
	if isLogged && !w.isTold.Load() {
		if err := r.settle(ctx); err != nil {
			return false, err
		}
		w.isTold.Store(true)
	}
	state.watched.Store(w)
	return isLogged, nil
}

// MayBeOverruled implements node.WriteObserver. A contact who comes to an address that another has may be blocked by that one's no,
// which no cache shows while the address has a single holder.
func (o Observer) MayBeOverruled(ctx context.Context, sch *schema.Schema, parts []change.Part) (bool, error) {
	r := Of(o.Node, sch)
	for i := range sch.Channels {
		if r.hasOldWriter() || sch.Channels[i].ConsentOfContact || !live.Reads(sch, sch.Refusals(sch.Channels[i].Name)) {
			continue
		}
		ch, err := r.bindChannel(&sch.Channels[i], r.schema())
		if err != nil {
			return false, err
		}
		if isTaken, err := ch.entersTakenAddress(ctx, parts); isTaken || err != nil {
			return isTaken, err
		}
	}
	return false, nil
}

func (ch *channel) entersTakenAddress(ctx context.Context, parts []change.Part) (bool, error) {
	if !ch.isIndexed() {
		var ofAddress engine.Inputs
		ofAddress.Add(ch.address.Text)
		return slices.ContainsFunc(parts, ofAddress.MayChange), nil
	}
	rows := rowsThatWrite(parts, ch.addressAttributes())
	if len(rows) == 0 {
		return false, nil
	}
	reader, err := ch.newRowReader()
	if err != nil {
		return false, err
	}
	entrants := map[int64]string{}
	for _, row := range rows {
		key := reader.read(row).Address.Key
		if other, isEntered := entrants[key]; isEntered && other != row.id {
			return true, nil
		} else if key != 0 {
			entrants[key] = row.id
		}
	}
	holders, err := ch.holders(ctx, slices.Collect(maps.Keys(entrants)))
	for key, ids := range holders {
		if !slices.Contains(ids, entrants[key]) {
			return true, err
		}
	}
	return false, err
}

// AfterInputChange implements node.WriteObserver.
func (o Observer) AfterInputChange(ctx context.Context, sch *schema.Schema) error {
	r := Of(o.Node, sch)
	if r.hasOldWriter() {
		return nil
	}
	return r.settle(ctx)
}

// Settle implements node.WriteObserver.
func (o Observer) Settle(ctx context.Context, sch *schema.Schema) ([]uint64, error) {
	a, err := Of(o.Node, sch).call(ctx, nil)
	return a.Passed, err
}

// Refusals implements node.WriteObserver. Of a crowded address it reads only some holders, and of one that no index has none.
func (o Observer) Refusals(ctx context.Context, sch *schema.Schema, channel string, recipients []scalar.Recipient) ([][]tables.Fact, error) {
	r := Of(o.Node, sch)
	definition, isDeclared := sch.Channel(channel)
	if !isDeclared || !r.factsTable().IsComplete() {
		return nil, nil
	}
	ch, giveBack, err := r.borrowChannel(definition)
	if err != nil {
		return nil, err
	}
	defer giveBack()
	v := newView(ch)
	if ch.isIndexed() && (ch.mayDecline() || !r.facts().isEmpty()) {
		addresses := make([]int64, len(recipients))
		for i, to := range recipients {
			addresses[i] = to.Address.Key
		}
		if err := v.loadAddresses(linearizable(ctx), addresses); err != nil {
			return nil, err
		}
	}
	rules := r.facts().On(channel)
	refusals := make([][]tables.Fact, len(recipients))
	for i, to := range recipients {
		holders := v.byAddress[to.Address.Key]
		if ch.rows.Latest != nil && (v.isCrowded[to.Address.Key] || !ch.isIndexed()) { // an unread holder may have the latest answer
			refusals[i] = rules.Refusals(scalar.Recipient{Person: to.Person, Address: scalar.Address{Medium: to.Address.Medium}}, nil, definition.ConsentOfContact)
			continue
		}
		refusals[i] = rules.Refusals(to, v.forRules(holders), definition.ConsentOfContact)
	}
	return refusals, nil
}

// Unfinished returns those of some rows that a load must write although their contacts have these values already. An earlier write of
// them may have been cut off before the record had followed it. followsCutOff says that the previous load is known to have been.
func (r Record) Unfinished(ctx context.Context, upsert *change.Upsert, unchanged []int, followsCutOff bool) ([]int, error) {
	if r.hasOldWriter() {
		return r.unfinishedOld(ctx, upsert, unchanged, followsCutOff)
	}
	return nil, r.CompleteAnswers(ctx, []change.Part{upsert})
}

// CompleteAnswers does what follows a write of some rows, for those that are stored already.
func (r Record) CompleteAnswers(ctx context.Context, parts []change.Part) error {
	if r.hasOldWriter() {
		return r.completeOldAnswers(ctx, parts)
	}
	if isLogged, err := r.isLogged(ctx, parts); !isLogged {
		return err
	}
	return r.settle(ctx)
}
