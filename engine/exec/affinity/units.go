package affinity

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"sync"

	"github.com/musterdb/muster/engine/exec/eval"
	"github.com/musterdb/muster/engine/exec/vector"
	"github.com/musterdb/muster/engine/internal/scan"
	"github.com/musterdb/muster/storage/kernel"
	"github.com/musterdb/muster/storage/schema"
)

// entry is one event.
type entry struct {
	unit int64 // equal in the events of a contact that belong together
	item uint32
	row  uint16
}

const (
	entryBytes = 2 * 16 // as it is gathered, and as it is sorted
	// mostEntries is about how many events are gathered at once. A chunk with more is read in pieces.
	mostEntries = 1 << 20
)

// scratch is the memory of a reader that depends on no statement.
type scratch struct {
	gathered, sorted []entry
	ends             [kernel.Rows + 1]uint32 // of each row's events in sorted
	among, piece     [kernel.RowWords]uint64
	places           []uint32 // of the events of a block
	itemOf, unitOf   []int64  // of these events
	unit             []uint32
}

var scratches = sync.Pool{New: func() any { return &scratch{} }}

// reader reads the units of one shard.
type reader struct {
	*scratch
	ctx       context.Context
	w         *eval.Worker
	chunks    int
	events    *eval.EventScan
	item, per *eval.EventValue // per is nil where a unit is a contact
	memory    allowance

	items  numbering // the numbers of this reader
	inUnit []bool    // by these numbers: false between two units

	// Texts after PER are told apart by their codes, as long as all come from one dictionary. Otherwise they are numbered.
	perIsText bool
	perDict   vector.Dictionary
	perTexts  *numbering
}

// errManyDictionaries says that the texts after PER must be numbered.
var errManyDictionaries = errors.New("the texts of the units come from several dictionaries")

// eachShard has the workers call read with the units of each shard, after the first pass.
func (r *run) eachShard(read func(context.Context, unitSource) error) error {
	return r.Pool.Each(r.ctx, len(r.Views), func(ctx context.Context, shard int) error {
		if recorded := &r.recordings[shard]; !recorded.isLost {
			return read(ctx, recorded)
		}
		u, err := r.newReader(ctx, shard)
		if err != nil {
			return err
		}
		defer u.close()
		return read(ctx, u)
	})
}

func (r *run) newReader(ctx context.Context, shard int) (*reader, error) {
	b, err := eval.NewBuilder(r.query, r.Schema, r.Views[shard], r.Known[shard], nil)
	if err != nil {
		return nil, err
	}
	a, u := r.query.Affinity, &reader{ctx: ctx, chunks: b.Chunks(), memory: r.allowance(1)}
	if u.events, err = b.EventScan(a.Sel, a.Window); err != nil {
		return nil, err
	}
	if u.item, err = b.EventValue(a.Item); err != nil {
		return nil, err
	}
	if a.Per != nil {
		if u.per, err = b.EventValue(a.Per); err != nil {
			return nil, err
		}
		u.perIsText = a.Per.Type().Kind == schema.KindText
	}
	u.w, u.scratch = b.Finish().Worker(), scratches.Get().(*scratch)
	return u, nil
}

func (u *reader) close() {
	u.w.Close()
	u.memory.lease.Release()
	if cap(u.gathered) <= 2*mostEntries {
		scratches.Put(u.scratch)
	}
}

func (u *reader) value(item uint32) []byte { return u.items.at(item) }

func (u *reader) each(grown func(items int) error, use func(unit []uint32) error) error {
	for chunk := range u.chunks {
		clear(u.among[:])
		if err := u.w.Bits(u.ctx, chunk, u.among[:]); err != nil {
			return err
		}
		pieces := min(kernel.RowWords, 1+u.events.About(u.w, chunk)/int(max(1, min(mostEntries, u.memory.most/4/entryBytes))))
		contacts := u.w.Contacts(chunk)
		words := kernel.Words(contacts.Len())
		for piece := range pieces {
			from, to := words*piece/pieces, words*(piece+1)/pieces
			clear(u.piece[:])
			if copy(u.piece[from:to], u.among[from:to]); !kernel.Any(u.piece[from:to]) {
				continue
			}
			if err := u.gather(chunk); err != nil {
				return err
			}
			if err := grown(u.items.len()); err != nil {
				return err
			}
			if err := u.eachGathered(from*64, to*64, use); err != nil {
				return err
			}
		}
	}
	return nil
}

// gather collects the events of the contacts of the piece at hand.
func (u *reader) gather(chunk int) error {
	if u.gathered = u.gathered[:0]; u.perTexts != nil {
		u.perTexts.reset()
	}
	u.perDict = nil
	err := u.events.Each(u.w, chunk, &u.piece, u.gatherBlock)
	if errors.Is(err, errManyDictionaries) {
		u.perTexts = &numbering{}
		return u.gather(chunk)
	}
	return err
}

func (u *reader) gatherBlock(s *eval.Source, taken []uint64) error {
	items, err := u.item.Read(u.w, s, taken)
	var units *vector.Vector
	if err == nil && u.per != nil {
		units, err = u.per.Read(u.w, s, taken)
	}
	switch {
	case err != nil:
	case items == nil || u.per != nil && units == nil:
		err = u.gatherEach(s, taken)
	default:
		err = u.gatherVectors(s, taken, items, units)
	}
	if err != nil {
		return err
	}
	bytes := entryBytes*int64(len(u.gathered)) + u.items.size()
	if u.perTexts != nil {
		bytes += u.perTexts.size()
	}
	return u.memory.cover(bytes)
}

func (u *reader) gatherVectors(s *eval.Source, taken []uint64, items, units *vector.Vector) error {
	for _, v := range [...]*vector.Vector{items, units} {
		switch {
		case v == nil:
		case v.Kind == schema.KindNull:
			return nil
		case v.Valid != nil:
			kernel.And(taken, v.Valid[:len(taken)])
		}
	}
	u.places = kernel.AppendRowsFrom(scan.Sized(&u.places, s.Len()+64)[:0], taken, 0)
	if len(u.places) == 0 {
		return nil
	}
	itemOf, unitOf := scan.Sized(&u.itemOf, len(u.places)), scan.Sized(&u.unitOf, len(u.places))
	if err := u.unitsOf(unitOf, units); err != nil {
		return err
	}
	u.items.ofVector(itemOf, items, u.w.Ints(items), u.places)
	rows := s.Block().Rows()
	for k, i := range u.places {
		u.gathered = append(u.gathered, entry{unitOf[k], uint32(itemOf[k]), rows[i]})
	}
	return nil
}

// unitsOf sets what tells the units of the events at the places apart.
func (u *reader) unitsOf(out []int64, v *vector.Vector) error {
	switch {
	case v == nil:
		clear(out)
		return nil
	case u.perTexts != nil:
		u.perTexts.ofVector(out, v, u.w.Ints(v), u.places)
		return nil
	case u.perIsText:
		if !v.Dict.Lasting() || u.perDict != nil && u.perDict != v.Dict {
			return errManyDictionaries
		}
		u.perDict = v.Dict
	}
	words := u.w.Ints(v)
	for k, i := range u.places {
		out[k] = words[i]
	}
	return nil
}

// gatherEach is gatherVectors for a block that has no vectors.
func (u *reader) gatherEach(s *eval.Source, taken []uint64) error {
	if u.perIsText && u.perTexts == nil {
		return errManyDictionaries
	}
	for i := range scan.RowsOf(taken) {
		item, err := u.item.At(u.w, s, i)
		unit := schema.Value{Kind: schema.KindInt}
		if err == nil && u.per != nil {
			unit, err = u.per.At(u.w, s, i)
		}
		if err != nil {
			return err
		}
		if item.Null() || unit.Null() {
			continue
		}
		if u.perIsText {
			unit.I = u.perTexts.ofValue(unit)
		}
		u.gathered = append(u.gathered, entry{unit.I, uint32(u.items.ofValue(item)), s.Block().Rows()[i]})
	}
	return nil
}

// eachGathered hands over the units of the gathered events, which are those of the rows in [from, to).
func (u *reader) eachGathered(from, to int, use func([]uint32) error) error {
	u.inUnit = append(u.inUnit, make([]bool, u.items.len()-len(u.inUnit))...)
	u.sortByRow(from, to)
	begin := uint32(0)
	for _, end := range u.ends[from:to] {
		events := u.sorted[begin:end]
		if begin = end; u.per != nil {
			sortByUnit(events)
		}
		for len(events) > 0 {
			events = events[u.firstUnit(events):]
			if err := use(u.unit); err != nil {
				return err
			}
		}
	}
	return u.ctx.Err()
}

func (u *reader) sortByRow(from, to int) {
	ends := u.ends[from:to]
	clear(ends)
	for i := range u.gathered {
		u.ends[u.gathered[i].row]++
	}
	total := uint32(0)
	for i, n := range ends {
		ends[i], total = total, total+n
	}
	sorted := scan.Sized(&u.sorted, len(u.gathered))
	for _, e := range u.gathered {
		sorted[u.ends[e.row]] = e
		u.ends[e.row]++
	}
}

// sortByUnit is quick for the usual events, which are in order or nearly so.
func sortByUnit(events []entry) {
	const movesPerEvent = 12 // beyond which insertion is given up
	moves := movesPerEvent * len(events)
	for i := 1; i < len(events) && moves >= 0; i++ {
		for k := i; k > 0 && events[k-1].unit > events[k].unit; k-- {
			events[k-1], events[k] = events[k], events[k-1]
			moves--
		}
	}
	if moves < 0 {
		slices.SortFunc(events, func(a, b entry) int { return cmp.Compare(a.unit, b.unit) })
	}
}

// firstUnit sets u.unit to the different items of the first unit of some events, and returns how many events it has.
func (u *reader) firstUnit(events []entry) (n int) {
	unit, inUnit := u.unit[:0], u.inUnit
	for ; n < len(events) && events[n].unit == events[0].unit; n++ { // which items repeat is unpredictable, so there is no branch on it
		item := events[n].item
		unit = append(unit, item)
		unit = unit[:len(unit)-int(kernel.Bit(inUnit[item]))]
		inUnit[item] = true
	}
	for _, item := range unit {
		u.inUnit[item] = false
	}
	u.unit = unit
	return n
}
