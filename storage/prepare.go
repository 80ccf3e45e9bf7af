package storage

import (
	"errors"
	"fmt"
	"math/bits"
	"slices"
	"sync"

	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/column"
	"github.com/musterdb/muster/storage/schema"
	"github.com/musterdb/muster/storage/tile"
)

// Prepared is a change that was checked, resolved to rows and provided with memory. It ends with Commit
// or Abort; until then the shard must not be changed otherwise. It aliases the change.
type Prepared struct {
	s     *Shard
	tx    *tile.Tx
	steps []step
	done  bool

	pooled []trackStep // from trackSteps, or nil

	maintained bool // has a Maintain
	verbatim   bool // see PrepareImport

	notesAddresses bool // as change.Header.NotesAddresses
	writesHistory  bool // an attribute with a history is written

	replaced []tile.Removed // what the last part has removed, if the next one replaces that row by row
	serials  uint64         // how many the change has drawn

	unreplaced map[*change.Track][]uint32

	schema *schema.Schema                 // as the parts so far leave it
	types  map[schema.AttrID]schema.Type  // of its attributes, once a part changed it
	next   int                            // rows as the parts so far leave them
	most   int                            // contacts that events may create
	serve  int                            // contacts after the part at hand
	reuse  int                            // swept rows taken
	gone   map[uint32]bool                // existing rows that the change deletes
	dicts  map[schema.AttrID]*column.Dict // of columns that the change makes
	each   []change.Result                // what each step did

	order     pendingOrder
	raised    watermarks    // that the change enters
	rewritten *watermarks   // take the place of the shard's; nil unless a Maintain or a SetHashKey has made them
	dropped   change.Result // counts the rows that are out of date
	found     foundRows
}

// step is the prepared work of one part. It cannot fail.
type step interface {
	commit(s *Shard, r *change.Result)
}

// ErrDropped is returned by Prepare for a DropBase: the shard's owner removes the whole shard.
var ErrDropped = errors.New("the base is dropped")

// Prepare checks a change against the shard, resolves ids to rows and texts to codes, and prepares the
// events. It changes nothing that a reader could see and may refuse, then with nothing done. Readers may
// go on meanwhile.
//
// An error means that the change does not fit the shard's schema or exceeds a limit; every replica finds
// the same. Rows that cannot be applied for their values are not errors but Rejections of the result.
func (s *Shard) Prepare(ch *change.Change) (*Prepared, error) {
	return s.PrepareFew(ch, schema.MaxRowsPerShard)
}

// PrepareFew is Prepare that refuses events as soon as the contacts that they bring along are more than most.
func (s *Shard) PrepareFew(ch *change.Change, most int) (*Prepared, error) {
	if s.Overtaken(ch) {
		return nil, ErrOvertaken
	}
	p := s.begin(most)
	p.notesAddresses = ch.Header.NotesAddresses
	if ch.Header.Leaves != 0 {
		p.leaveMarks(ch)
	}
	return p.prepare(p.current(ch.Parts))
}

// begin returns a change without parts.
func (s *Shard) begin(most int) *Prepared {
	p := &Prepared{s: s, schema: s.schema, next: s.rows, most: most}
	s.match.reset()
	s.created = s.created[:0]
	p.tx = s.store.Begin()
	if s.records {
		p.tx.Record()
	}
	p.order.since = s.orderedSince
	return p
}

// prepare adds the parts and returns p, or aborts it.
func (p *Prepared) prepare(parts []change.Part) (*Prepared, error) {
	for i := 0; i < len(parts); {
		tracks := tracksFrom(parts[i:])
		var err error
		if len(tracks) > 0 {
			err = p.track(i, tracks)
		} else {
			err = p.part(i, parts[i], parts[i+1:])
		}
		if err != nil {
			p.Abort()
			return nil, fmt.Errorf("part %d: %w", i, err)
		}
		i += max(1, len(tracks))
	}
	if p.writesHistory && !p.verbatim { // an import brings the events too
		if err := p.recordHistories(); err != nil {
			p.Abort()
			return nil, fmt.Errorf("the history of an attribute: %w", err)
		}
	}
	return p, nil
}

// tracksFrom returns the parts from the first on that add events of one type under one check of ids. A correction must see all before it, so it begins a run.
func tracksFrom(parts []change.Part) []*change.Track {
	first, ok := parts[0].(*change.Track)
	if !ok {
		return nil
	}
	n := 1
	for n < len(parts) {
		t, ok := parts[n].(*change.Track)
		if !ok || t.Event != first.Event || t.Corrects || !t.IDCheck.Equal(first.IDCheck) {
			break
		}
		n++
	}
	out := make([]*change.Track, n)
	for i := range out {
		out[i] = parts[i].(*change.Track)
	}
	return out
}

func (p *Prepared) part(i int, part change.Part, rest []change.Part) error {
	switch c := part.(type) {
	case *change.Schema:
		return p.setSchema(c)
	case *change.Upsert:
		return p.upsert(i, c)
	case *change.Delete:
		return p.delete(c)
	case *change.DeleteEvents:
		if len(rest) > 0 && c.IsReplacedBy(rest[0]) {
			return p.replaceEvents(c, rest[0].(*change.Track))
		}
		return p.deleteEvents(c, false)
	case *change.Objects:
		return p.objects(i, c)
	case *change.Maintain:
		if p.maintained {
			return nil // one slice a change
		}
		p.maintained = true
		return p.maintain(c)
	case *change.Forget:
		return p.forget()
	case *change.Tombstones:
		p.tombstones(c)
		return nil
	case *change.SetHashKey:
		p.setHashKey(c.Key)
		return nil
	case *change.KeepOrder:
		p.keepOrder(c.Stamp)
		return nil
	case *change.DropBase:
		return ErrDropped
	}
	return fmt.Errorf("a shard cannot apply a %T", part)
}

// Commit applies the change and says what it did. Readers must be kept out; it cannot fail.
func (p *Prepared) Commit() change.Result {
	p.finish()
	p.s.commit++
	first := p.s.rows >> 16
	p.s.free = p.s.free[:len(p.s.free)-p.reuse]
	p.commitOrder()
	total := p.dropped
	p.each = make([]change.Result, len(p.steps))
	for i, st := range p.steps {
		st.commit(p.s, &p.each[i])
		total.Add(&p.each[i])
	}
	p.tx.Commit()
	p.s.level(min(first, p.s.rows>>16))
	p.s.Settle()
	p.releaseSteps()
	return total
}

// commitOrder commits what the change does to the shard's watermarks, and whether it keeps order.
func (p *Prepared) commitOrder() {
	if p.order.since != 0 {
		p.s.orderedSince = p.order.since
	}
	if p.rewritten != nil {
		p.s.watermarks = *p.rewritten
	}
	for _, m := range p.raised.log {
		p.s.watermarks.raise(m)
	}
	if p.rewritten != nil || len(p.raised.log) > 0 {
		p.s.loadLastMark()
	}
}

// Each returns what each part did of a change that was committed and only adds events.
func (p *Prepared) Each() []change.Result { return p.each }

// Settle tells the dictionaries how many contacts they serve now and makes what they hold part of the
// shard's state. Commit does it; after a change that was refused, whose texts stay in the dictionaries, the
// shard's owner does, with readers kept out: else a replica that was restored from an image would give later
// texts other codes.
func (s *Shard) Settle() {
	s.pinnedCols.Store(nil)
	for i := range s.cols {
		if col := &s.cols[i]; col.dict != nil {
			col.dict.Reclaim()
			col.dict.SetRows(s.alive)
			col.mark = col.dict.Mark()
		}
	}
}

// Abort forgets the change, up to Settle.
func (p *Prepared) Abort() {
	p.finish()
	p.tx.Abort()
	for _, st := range p.steps {
		if made, ok := st.(interface{ abort() }); ok {
			made.abort()
		}
	}
	for _, d := range p.dicts {
		d.Free()
	}
	p.releaseSteps()
}

func (p *Prepared) finish() {
	if p.done {
		panic("storage: a change is ended twice")
	}
	p.done = true
}

// resolve returns the row of a contact as the parts so far leave it.
func (p *Prepared) resolve(k *key) (row uint32, ok bool) {
	row, ok = p.s.index.lookup(&p.s.View, k)
	return p.resolveFrom(k, row, ok)
}

// resolveFrom is resolve for a key of which the index has said whether it holds it, and in which row.
func (p *Prepared) resolveFrom(k *key, row uint32, indexed bool) (uint32, bool) {
	if indexed && (len(p.gone) == 0 || !p.gone[row]) {
		return row, true
	}
	if e := p.s.match.find(k); e != nil {
		return e.row, true
	}
	return 0, false
}

// reserve gives a new contact a row: a swept one if there is one, else the next.
func (p *Prepared) reserve(k *key) (uint32, error) {
	var row uint32
	switch left := len(p.s.free) - p.reuse; {
	case left > 0:
		row = p.s.free[left-1]
		p.reuse++
	case p.next >= schema.MaxRowsPerShard:
		return 0, fmt.Errorf("the shard has %d rows, as many as it can hold: spread the base over more groups", p.next)
	default:
		row = uint32(p.next)
		p.next++
	}
	p.s.match.add(k, row)
	return row, nil
}

// targets resolves ids to rows and creates contacts for those that do not exist.
type targets struct {
	ids     *change.Strings
	rows    []uint32
	created []created
}

func (p *Prepared) targets(ids *change.Strings) (*targets, error) {
	t := &targets{}
	r := resolver{p: p}
	if err := r.add(t, ids, make([]uint32, ids.Len())); err != nil {
		return nil, err
	}
	return t, r.flush()
}

// resolver finds the rows of ids in groups, whose lookups wait for memory together. A group may have the ids of many small parts.
type resolver struct {
	p     *Prepared
	keys  [together]key // that wait
	nKeys int
	runs  [together]idRun // say whose keys these are
	nRuns int
}

// idRun is some ids of one part that follow each other.
type idRun struct {
	of      *targets
	from, n int
}

// add has ids resolved into t, which gets rows for them, at the next flush or before.
func (r *resolver) add(t *targets, ids *change.Strings, rows []uint32) error {
	t.ids = ids
	t.rows = rows
	for from := 0; from < len(rows); {
		n := min(len(rows)-from, together-r.nKeys)
		for i := range n {
			r.keys[r.nKeys+i].read(ids.At(from + i))
		}
		r.runs[r.nRuns] = idRun{t, from, n}
		r.nRuns++
		r.nKeys += n
		from += n
		if r.nKeys < together {
			break
		}
		if err := r.flush(); err != nil {
			return err
		}
	}
	return nil
}

// flush resolves the ids that wait, in their order.
func (r *resolver) flush() error {
	s := r.p.s
	var rows [together]uint32
	indexed := s.index.lookupAll(&s.View, r.keys[:r.nKeys], &rows)
	areAllKnown := bits.OnesCount64(indexed) == r.nKeys && len(r.p.gone) == 0
	k := 0
	for _, run := range r.runs[:r.nRuns] {
		if areAllKnown {
			k += copy(run.of.rows[run.from:][:run.n], rows[k:])
			continue
		}
		first := len(s.created) - len(run.of.created)
		for i := range run.n {
			if err := r.p.target(run.of, run.from+i, &r.keys[k], rows[k], indexed>>k&1 != 0); err != nil {
				return err
			}
			k++
		}
		run.of.created = slices.Clip(s.created[first:])
	}
	r.nKeys = 0
	r.nRuns = 0
	return nil
}

// target resolves id i, given what the index says of it.
func (p *Prepared) target(t *targets, i int, k *key, row uint32, indexed bool) error {
	if len(k.id) == 0 || len(k.id) > schema.MaxIDBytes {
		return fmt.Errorf("row %d: a contact id of %d bytes; ids have 1 to %d", i, len(k.id), schema.MaxIDBytes)
	}
	row, ok := p.resolveFrom(k, row, indexed)
	if !ok {
		var err error
		if row, err = p.reserve(k); err != nil {
			return err
		}
		p.s.created = append(p.s.created, createdBy(i, k, row))
	}
	t.rows[i] = row
	return nil
}

// schemaStep brings the shard to another version of the schema.
type schemaStep struct {
	to   *schema.Schema
	stay map[schema.AttrID]schema.Type // the attributes of to
}

func (p *Prepared) setSchema(c *change.Schema) error {
	if c.To == nil {
		return errors.New("a schema change without a schema")
	}
	if c.To.Version <= p.schema.Version {
		return nil // seen already: deltas may arrive twice
	}
	if p.types == nil {
		p.types = typesByAttr(p.schema)
	}
	for _, a := range c.To.StoredAttributes() {
		if old, ok := p.types[a.ID]; ok && old != a.Type {
			return fmt.Errorf("attribute %q cannot change from %v to %v: drop it and create it anew", a.Name, old, a.Type)
		}
	}
	if err := p.tx.SetSchema(c.To); err != nil {
		return err
	}
	was := p.schema
	p.schema, p.types = c.To, typesByAttr(c.To)
	if len(c.To.Conversions) > 0 {
		if err := p.convert(was); err != nil {
			return err
		}
	}
	p.identify(was)
	p.steps = append(p.steps, schemaStep{c.To.InternedAfter(was), p.types})
	return nil
}

func (st schemaStep) commit(s *Shard, r *change.Result) {
	r.Pending = r.Pending || losesProps(s.schema, st.to)
	s.dropColumns(st.stay)
	s.dropRosters(st.stay)
	s.schema = st.to
}

// losesProps says whether an event type loses a property, whose values wait for Maintain.
func losesProps(from, to *schema.Schema) bool {
	for i := range from.Events {
		ev, ok := to.EventByID(from.Events[i].ID)
		if !ok {
			continue // freed by Commits
		}
		stay := to.StoredProperties(ev)
		for _, p := range from.StoredProperties(&from.Events[i]) {
			if !slices.ContainsFunc(stay, func(q schema.Property) bool { return q.ID == p.ID }) {
				return true
			}
		}
	}
	return false
}

// trackStep creates the contacts that events bring along; the events are the transaction's.
type trackStep struct {
	targets
	batch    tile.Batch
	stamp    int64
	missing  int // events that were only for contacts who exist, and found none
	rejected []change.Rejection

	replaced   []tile.Removed // by row, if rows take the places of stored events
	superseded int            // corrections that a later row of their part has made needless
}

// track adds events of one type, of several parts at once: what a tile costs for each change it costs once.
func (p *Prepared) track(part int, list []*change.Track) error {
	event := list[0].Event
	ev, ok := p.schema.EventByID(event)
	dropped := !ok && event > 0 && event < p.schema.NextEvent
	if !ok && !dropped {
		return fmt.Errorf("the base has no event type %d", event)
	}
	steps := p.newTrackSteps(len(list))
	steps[0].replaced = p.replaced
	p.replaced = nil
	if list[0].Corrects {
		last := lastOfEachID(list[0])
		steps[0].superseded = list[0].Rows() - last.Rows()
		list[0] = last
	}
	if err := p.resolveTracks(part, list, steps); err != nil {
		return err
	}
	if n := len(p.s.match.entries); n > p.most {
		return fmt.Errorf("the events bring %d contacts along, more than %d", n, p.most)
	}
	batches := make([]*tile.Batch, len(list))
	p.steps = slices.Grow(p.steps, len(list))
	for i, c := range list {
		st := &steps[i]
		st.stamp = c.Stamp
		st.batch = tile.Batch{Event: event, Rows: spread(st.rows, c.Codes), Times: c.Times, IDs: c.EventIDs, NearIDs: c.NearIDs, IDCheck: c.IDCheck}
		batches[i] = &st.batch
		if p.verbatim {
			st.batch.Props = c.Props
			st.batch.KeepDuplicates = true
		} else if !dropped {
			var err error
			st.batch.Props = c.Props
			if !c.Urgent {
				st.batch.Props = p.keptProps(ev, c.Props)
			}
			if st.batch.IDs, err = eventIDs(ev, c); err != nil {
				return err
			}
			if err := p.traceLineage(st, c); err != nil {
				return err
			}
		}
		p.steps = append(p.steps, st)
	}
	if dropped { // as if it had come before the drop: the contacts stay, the events vanish
		return nil
	}
	if _, err := p.tx.Append(batches...); err != nil {
		return err
	}
	for i, c := range list {
		for _, row := range batches[i].Conflicts {
			steps[i].rejected = append(steps[i].rejected, c.IDConflict(part+i, int(row)))
		}
	}
	return nil
}

// resolveTracks gives each step the rows of its part's contacts. A part that loses events on the way is replaced in the list.
func (p *Prepared) resolveTracks(part int, list []*change.Track, steps []trackStep) error {
	ids := 0
	for _, c := range list {
		ids += c.IDs.Len()
	}
	rows := make([]uint32, ids)
	r := resolver{p: p}
	for i, c := range list {
		late, err := p.lateEvents(part+i, c)
		if err != nil {
			return err
		}
		if late != nil {
			all := *c
			all.Props = late.cols
			c = late.fitting(&all).(*change.Track)
		}
		st := &steps[i]
		st.rejected = late.reasons()
		if st.replaced != nil {
			for row := range c.Rows() {
				st.replaced[row] = st.replaced[late.rowOf(row)]
			}
		}
		if c.Existing {
			err = r.flush() // the contacts that earlier parts bring along exist
			c = p.existingEvents(st, c)
		} else {
			n := c.IDs.Len()
			err = r.add(&st.targets, &c.IDs, rows[:n:n])
			rows = rows[n:]
		}
		if err != nil {
			return err
		}
		list[i] = c
		if len(p.s.match.entries) > p.most { // the caller refuses the change
			break
		}
	}
	return r.flush()
}

// trackSteps holds memory for the steps of a change. Those of a shared log entry are many, and larger than their rows.
var trackSteps = sync.Pool{New: func() any { return new([maxPooledSteps]trackStep) }}

const maxPooledSteps = 32

// newTrackSteps returns n empty steps, which last until the change has ended.
func (p *Prepared) newTrackSteps(n int) []trackStep {
	outlast := p.s.records // the effects refer to their batches
	if outlast || p.pooled != nil || n > maxPooledSteps {
		return make([]trackStep, n)
	}
	p.pooled = trackSteps.Get().(*[maxPooledSteps]trackStep)[:n]
	return p.pooled
}

// releaseSteps is the last that Commit and Abort do.
func (p *Prepared) releaseSteps() {
	p.steps = nil
	if p.pooled != nil {
		clear(p.pooled)
		trackSteps.Put((*[maxPooledSteps]trackStep)(p.pooled[:maxPooledSteps]))
	}
}

// keptProps returns the columns without those of properties that were dropped since the change was made.
func (p *Prepared) keptProps(ev *schema.EventType, cols []change.Column) []change.Column {
	dropped := func(c change.Column) bool {
		_, ok := ev.PropByID(schema.PropID(c.ID))
		return !ok && c.ID >= uint32(schema.FirstPropID) && c.ID < uint32(p.schema.NextProp)
	}
	if !slices.ContainsFunc(cols, dropped) {
		return cols
	}
	return slices.DeleteFunc(slices.Clone(cols), dropped)
}

func (st *trackStep) commit(s *Shard, r *change.Result) {
	s.createAll(&st.targets, st.stamp, nil)
	s.touchEvents(st.batch.Event, st.rows)
	r.Created += uint64(len(st.created))
	r.Events += uint64(len(st.batch.Rows) - st.batch.Dropped)
	r.Duplicates += uint64(st.batch.Dropped - len(st.batch.Conflicts) + st.superseded)
	r.Missing += uint64(st.missing)
	r.Rejected = append(r.Rejected, st.rejected...)
}

// ErrContactChanged is returned by Prepare for a Delete whose IfHash is not that of the contact.
var ErrContactChanged = errors.New("the contact has changed since it was read")

// deleteStep removes contacts.
type deleteStep struct {
	rows    []uint32
	missing int
}

func (p *Prepared) delete(c *change.Delete) error {
	st := &deleteStep{}
	for i := range c.IDs.Len() {
		k := keyOf(c.IDs.At(i))
		row, ok := p.resolve(&k)
		if c.IfHash != 0 && (!ok || p.s.match.find(&k) != nil || p.s.ContactHash(row) != c.IfHash) {
			return ErrContactChanged
		}
		if c.Tombstone != change.NoTombstone {
			p.leaveTombstone(c, i)
		}
		if !ok {
			st.missing++
			continue
		}
		if e := p.s.match.find(&k); e != nil {
			e.gone = true
		} else {
			if p.gone == nil {
				p.gone = map[uint32]bool{}
			}
			p.gone[row] = true
		}
		st.rows = append(st.rows, row)
	}
	p.steps = append(p.steps, st)
	return nil
}

func (st *deleteStep) commit(s *Shard, r *change.Result) {
	for _, row := range st.rows {
		s.remove(row)
	}
	s.leaveAll(st.rows)
	r.Deleted += uint64(len(st.rows))
	r.Pending = r.Pending || len(st.rows) > 0 // their events wait for a sweep
	r.Missing += uint64(st.missing)
}
