package consent

import (
	"context"
	"slices"

	"github.com/musterdb/muster/cluster/catalog/reach"
	"github.com/musterdb/muster/cluster/catalog/tables"
	"github.com/musterdb/muster/cluster/live"
	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/engine/incremental/transition"
	"github.com/musterdb/muster/storage/schema"
)

// draft collects the facts of one command. Its reads see them.
type draft struct {
	*keeper
	ctx   context.Context
	clock int64 // ms
	views []*view

	stored   *tables.Table
	rows     map[int64]tables.Facts // those that were read or changed
	changed  map[int64]bool
	bytes    int // about those of the changed rows
	erasures []tables.Row
	// dirty has the addresses and persons whose verdicts may have changed on any channel.
	dirty []int64
	// cached has the rows that the command writes into each cache.
	cached map[schema.TableID][]tables.RecordRow
	ahead  storing
	// mustStore says that the progress has changed in a way that could not be found again.
	mustStore    bool
	isRebuilding bool
}

func (k *keeper) newDraft(ctx context.Context, origin transition.Origin) *draft {
	d := &draft{keeper: k, clock: k.node.Clock(k.base)}
	d.ctx = node.WithOperation(ctx, live.Operation{Cause: origin.Cause(), Silent: origin.Silent()})
	for _, ch := range k.bound.all {
		d.views = append(d.views, newView(ch))
	}
	d.clear()
	return d
}

func (d *draft) clear() {
	// The next command is probably as large as the last.
	d.rows, d.changed = make(map[int64]tables.Facts, len(d.rows)), make(map[int64]bool, len(d.changed))
	d.stored, d.cached = d.factsTable(), map[schema.TableID][]tables.RecordRow{}
	d.bytes, d.erasures, d.dirty, d.mustStore = 0, nil, nil, false
	for _, v := range d.views {
		v.dirty = nil
	}
}

// forgetContacts bounds the memory of a long piece of work.
func (d *draft) forgetContacts() {
	for _, v := range d.views {
		clear(v.byPerson)
		clear(v.byAddress)
		clear(v.isCrowded)
	}
}

// view returns nil unless the channel is declared.
func (d *draft) view(channel string) *view {
	if i := slices.IndexFunc(d.views, func(v *view) bool { return v.name() == channel }); i >= 0 {
		return d.views[i]
	}
	return nil
}

func (d *draft) row(key int64) tables.Facts {
	row, isRead := d.rows[key]
	if !isRead && key != 0 {
		row, isRead = d.ahead.rows[key]
		if !isRead {
			row = d.stored.Facts(key)
		}
		d.rows[key] = row
	}
	return row
}

func (d *draft) record() reach.Record { return d.row }

func (d *draft) on(v *view) *reach.Rules { return d.record().On(v.name()) }

func (d *draft) nextSerial() int64 {
	d.Serial = max(d.Serial+1, d.clock*tables.SerialsPerMs)
	return d.Serial
}

func (d *draft) add(f tables.Fact) {
	d.Serial = max(d.Serial, f.Serial)
	for _, key := range f.Keys() {
		if key != 0 {
			d.addTo(key, f)
		}
	}
}

func (d *draft) addTo(key int64, f tables.Fact) {
	row, isChanged := d.row(key).With(key, f)
	if !isChanged {
		return
	}
	sized := tables.Facts{f}
	if !d.changed[key] {
		sized = row
	}
	for i := range sized {
		d.bytes += 48 + len(sized[i].Channel) + len(sized[i].Reason) + len(sized[i].Origin) + len(sized[i].Topic)
	}
	d.rows[key], d.changed[key] = row, true
	switch v := d.view(f.Channel); {
	case f.Is(tables.TakesBack): // a later channel may depend on it, and it may be the last that has connected its two keys
		d.dirty = append(d.dirty, f.Person, f.Address)
	case v != nil:
		v.dirty = append(v.dirty, key)
	case f.Channel == "":
		d.dirty = append(d.dirty, key)
	}
}

// addAsLatest gives a fact its serial, and a time at which it overrules the others of its person, its address and some more persons.
func (d *draft) addAsLatest(f tables.Fact, more ...int64) {
	f.Time, f.Serial = d.timeAsLatest(&f, append(more, f.Person, f.Address)), d.nextSerial()
	d.add(f)
}

func (d *draft) timeAsLatest(f *tables.Fact, keys []int64) int64 {
	return timeAsLatest(d.row, d.clock, f, keys)
}

// timeAsLatest does not depend on the clocks being right. A refusal wins at equal times.
func timeAsLatest(facts reach.Record, clock int64, f *tables.Fact, keys []int64) int64 {
	time := clock
	for _, key := range keys {
		if key == 0 || facts(key) == nil {
			continue
		}
		for _, own := range facts.Kin(key) {
			for _, old := range facts(own) {
				switch {
				case old.Channel != f.Channel && old.Channel != "" && f.Channel != "":
				case f.Lifts() && (old.Refuses() || old.Kind == tables.Arrival):
					time = max(time, old.Time+1)
				case !f.Lifts() && old.Lifts():
					time = max(time, old.Time)
				}
			}
		}
	}
	return time
}

func traitIf(holds bool, trait tables.Traits) tables.Traits {
	if holds {
		return trait
	}
	return 0
}
