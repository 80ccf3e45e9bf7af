package consentlog

import (
	"bytes"
	"cmp"
	"encoding/json"
	"slices"

	"github.com/musterdb/muster/cluster/internal/channelplan"
	"github.com/musterdb/muster/engine"
	"github.com/musterdb/muster/engine/incremental/transition"
	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
)

// definitions is all of a schema that its channels need. A shard is told of no definition, so these go through its log.
type definitions struct {
	Schema *schema.Schema
	Clock  int64
}

// Define returns the command that has a shard follow the channels of a schema. identity is a line that stays while these read the same.
func Define(identity string, sch *schema.Schema, clock int64) ([]byte, error) {
	needed := &schema.Schema{Base: sch.Base, Options: sch.Options, Attrs: sch.Attrs, Events: sch.Events, Tables: sch.Tables}
	for _, d := range sch.ReadBy(sch.Channels) {
		bare := *d
		bare.Description, bare.Labels, bare.Author, bare.DisplayName = "", nil, "", ""
		needed.AppendDefinition(&bare)
	}
	if len(sch.Channels) == 0 {
		needed = &schema.Schema{}
	}
	encoded, err := json.Marshal(definitions{needed, clock})
	return slices.Concat([]byte{opDefine}, []byte(identity+"\n"), encoded), err
}

func identityOf(encoded []byte) string {
	identity, _, _ := bytes.Cut(encoded, []byte("\n"))
	return string(identity)
}

// InputsOf returns what a shard watches for a channel.
func InputsOf(ch *channelplan.Channel) engine.Inputs {
	in := inputsOfConsent(ch)
	in.Add(ch.Address.Text)
	return in
}

func inputsOfConsent(ch *channelplan.Channel) (in engine.Inputs) {
	for _, x := range append([]plan.Expr{ch.Consent.No, ch.Rows.No}, ch.Rows.Listed...) {
		in.Add(x)
	}
	return in
}

// Write is a command that may change contacts.
type Write struct {
	// Parts is nil if they are not known, as those of the mails that a trigger records.
	Parts  []change.Part
	Header change.Header
	Origin transition.Origin
	Stamp  int64
}

func (w *Write) mayChange(in *engine.Inputs) bool {
	return slices.ContainsFunc(w.Parts, in.MayChange) || w.Parts == nil && in.Events != nil
}

// watcher is the channels, bound to one shard.
type watcher struct {
	shard    *engine.Shard // nil until the next write
	channels []*watchedChannel
	active   []engine.Observer
	write    Write
	found    []Change
}

type watchedChannel struct {
	channelplan.Channel
	engine.ValueWatch[Reading]
	// moves has the events and objects that only the address reads. They are watched apart, since they must not count as HasNewRows.
	moves   engine.ValueWatch[Reading]
	of      *watcher
	table   schema.TableID
	sch     *schema.Schema
	clock   int64
	address *engine.AttributeReader // nil unless it is stored
	yes, no *engine.AttributeReader // nil unless the consent reads attributes
}

// Follow calls apply, and logs what that does to the contacts of a shard. l may be nil.
func (l *Log) Follow(s *engine.Shard, w Write, apply func()) {
	if !l.Concerns(s, w) {
		apply()
		return
	}
	l.watcher.write = w
	s.Watch(l.watcher.active)
	apply()
	s.Watch(nil)
	l.add(l.watcher.found, w.Header.Leaves&change.Erased == 0)
	l.watcher.write, l.watcher.found = Write{}, nil
}

// Concerns says whether a write may change what a channel sees. l may be nil.
func (l *Log) Concerns(s *engine.Shard, write Write) bool {
	if l == nil {
		return false
	}
	w := &l.watcher
	if w.shard != s {
		w.bind(s, l.definitions)
	}
	w.active = w.active[:0]
	for _, ch := range w.channels {
		if write.mayChange(&ch.Inputs) {
			w.active = append(w.active, &ch.ValueWatch)
		}
		if len(ch.moves.Events) > 0 && write.mayChange(&ch.moves.Inputs) {
			w.active = append(w.active, &ch.moves)
		}
	}
	return len(w.active) > 0
}

// bind leaves out a channel that cannot be bound. The writer of the record has bound it, so that takes a fault of the program.
func (w *watcher) bind(s *engine.Shard, encoded []byte) {
	w.shard, w.channels = s, nil
	var d definitions
	if _, text, _ := bytes.Cut(encoded, []byte("\n")); json.Unmarshal(text, &d) != nil {
		return
	}
	for i := range d.Schema.Channels {
		ch := &watchedChannel{of: w, table: d.Schema.Refusals(d.Schema.Channels[i].Name), sch: d.Schema, clock: d.Clock}
		if ch.bind(&d.Schema.Channels[i], s.OwnView()) == nil {
			w.channels = append(w.channels, ch)
		}
	}
}

func (ch *watchedChannel) bind(definition *schema.Segment, v *storage.View) (err error) {
	if ch.Channel, err = channelplan.Bind(definition, ch.sch, bind.Options{Clock: ch.clock, Tables: emptyTables{}}); err != nil {
		return err
	}
	all, ofConsent := InputsOf(&ch.Channel), inputsOfConsent(&ch.Channel).Events
	ch.ValueWatch = engine.ValueWatch[Reading]{Inputs: engine.Inputs{Attrs: all.Attrs, Events: ofConsent}, View: v, Read: ch.read, Report: ch.report}
	ch.moves = engine.ValueWatch[Reading]{View: v, Read: ch.read, Report: ch.reportMove}
	ch.moves.Events = slices.DeleteFunc(all.Events, func(id schema.EventID) bool { return slices.Contains(ofConsent, id) })
	ofAddress := channelplan.Attributes(ch.Address.Text)
	for _, a := range channelplan.Attributes(ch.Consent.No) {
		if !slices.Contains(ofAddress, a) {
			ch.Assignable = append(ch.Assignable, a.ID)
		}
	}
	var errs [3]error
	if ch.Address.IsStored {
		ch.address, errs[0] = engine.NewAttributeReader(ch.Address.Text, ch.Address.Env)
	}
	if ch.Assignable != nil {
		ch.yes, errs[1] = engine.NewAttributeReader(ch.Consent.Yes, ch.Address.Env)
		ch.no, errs[2] = engine.NewAttributeReader(ch.Consent.No, ch.Address.Env)
	}
	return cmp.Or(errs[:]...)
}

func (ch *watchedChannel) read(rows []uint32, readings []Reading) {
	for i, row := range rows {
		r := &readings[i]
		if ch.address != nil {
			a := ch.address.Address(ch.View, row)
			r.Address, r.Medium = a.Key, a.Medium
		}
		if ch.yes != nil {
			isYes := ch.yes.IsTrue(ch.View, row)
			r.OfAttributes = channelplan.AnswerOf(isYes, !isYes && ch.no.IsTrue(ch.View, row))
		}
	}
	for part, conditions := range ch.Rows.Parts {
		if conditions.No == nil {
			continue
		}
		ch.eachRowWhere(conditions.Yes, rows, func(i int) { readings[i].OfRows[part] = channelplan.Yes })
		ch.eachRowWhere(conditions.No, rows, func(i int) { readings[i].OfRows[part] = channelplan.No })
	}
}

func (ch *watchedChannel) eachRowWhere(condition plan.Expr, rows []uint32, visit func(i int)) {
	q := plan.Query{Base: ch.sch.Base, Clock: ch.clock, Zone: ch.Address.Env.Zone.Name(), Where: condition}
	_ = engine.EachRowWhere(ch.View, q, ch.sch, rows, visit) // what cannot be computed is no answer
}

func (ch *watchedChannel) report(v *engine.ValueChange[Reading]) {
	isMessage := v.MadeAt != 0 && !v.IsVersion
	// A repeated yes may lift a withdrawal that a restore has kept. A repeated no in a message is a later no.
	repeats := v.Assigned && (v.Is.OfAttributes == channelplan.Yes || v.Is.OfAttributes == channelplan.No && isMessage)
	mayHaveChangedUnseen := ch.address == nil || ch.Rows.Listed != nil || v.HasNewRows && ch.Rows.Latest != nil
	if v.Was == v.Is && !repeats && !mayHaveChangedUnseen {
		return
	}
	w := ch.of
	c := Change{Person: scalar.PersonKey(v.ID), Time: w.write.Stamp, Was: v.Was, Is: v.Is, Channel: ch.table, Writer: w.write.Header.Writer, Origin: w.write.Origin}
	if v.MadeAt != 0 {
		c.Time = min(v.MadeAt, c.Time)
	}
	c.Flags = flagIf(v.Created, Created) | flagIf(v.Deleted, Deleted) | flagIf(v.Assigned, Assigned) | flagIf(v.HasNewRows, HasNewRows) |
		flagIf(isMessage, IsMessage) | flagIf(v.IsVersion, IsVersion)
	w.found = append(w.found, c)
}

// reportMove logs that a contact may have another address, which only the keeper can compute. The answers stay as they are.
func (ch *watchedChannel) reportMove(v *engine.ValueChange[Reading]) {
	if !v.Deleted {
		ch.report(&engine.ValueChange[Reading]{ID: v.ID, Was: v.Is, Is: v.Is})
	}
}

func flagIf(holds bool, flag Flags) Flags {
	if holds {
		return flag
	}
	return 0
}

// emptyTables stands in for the look-ups and lists, which no watched term reads.
type emptyTables struct{}

func (emptyTables) Lookup(schema.TableID) plan.LookupRows { return emptyTables{} }
func (emptyTables) List(schema.TableID) bind.ListRows     { return emptyTables{} }
func (emptyTables) Version() uint64                       { return 0 }
func (emptyTables) Len() int                              { return 0 }
func (emptyTables) Values(schema.Type) []schema.Value     { return nil }
func (emptyTables) Value(string, int) schema.Value        { return schema.Value{} }
func (emptyTables) ValueByHash(uint64, int) schema.Value  { return schema.Value{} }
