package diff

import (
	"cmp"
	"context"
	"fmt"

	"github.com/zeebo/xxh3"

	"github.com/musterdb/muster/engine/exec/match"
	"github.com/musterdb/muster/engine/ingest"
	"github.com/musterdb/muster/engine/reserve"
	"github.com/musterdb/muster/query/write"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
)

// records is a load of contacts, objects or rows of a look-up.
type records struct {
	Config
	memory *reserve.Budget
	attrs  []schema.Attribute // when the load began
	tally  Tally
	off    bool // the remaining rows are not compared

	// sent is a Bloom filter of the records written so far. A later row for such a record must be written even if it equals the stored
	// state, because the earlier row may still be in flight. A false positive costs one redundant write.
	sent []uint64
	// created has, in a dry run, the rows that would create their record. Only the first of each record does.
	created *spill
	// changed has, in a dry run, the rows that would change a stored record, so that each record is counted once.
	changed *spill
	onlyNew bool
	scratch []byte

	followsCutOff *bool // see Question
}

const sentBits = 1 << 24

func (r *records) add(ctx context.Context, mapped *ingest.Result, plan *write.MappingPlan) (change.Part, error) {
	// A dated row is written even if it has the stored values, because its time keeps older rows out. Only the shard counts it.
	if r.off || plan.VersionTime != nil && !r.DryRun {
		return mapped.Part, nil
	}
	part := mapped.Part
	if mapped.Lookup != nil {
		part = &change.Upsert{IDs: mapped.Lookup.Keys, Cols: mapped.Lookup.Columns}
	}
	answer, err := r.Ask(ctx, r.question(part, plan))
	switch {
	case err != nil:
		return nil, err
	case answer.Withheld:
		r.off = true
		r.tally = Tally{}
		if r.DryRun {
			r.tally.note("new and updated rows were not counted, because that needs the role read, and personal for PERSONAL attributes")
		}
		return mapped.Part, nil
	case len(answer.Effects) != mapped.Rows:
		return nil, fmt.Errorf("%d rows were compared, and the answer is about %d", mapped.Rows, len(answer.Effects))
	case !answer.Stored && !r.DryRun && r.sent == nil: // a first load, whose rows are all new
		r.off = true
		return mapped.Part, nil
	}
	r.followsCutOff = new(answer.CutOff)
	needed, err := r.count(part, answer.Effects, plan)
	switch {
	case err != nil, len(needed) == 0, mapped.Part == nil:
		return nil, err
	case len(needed) == mapped.Rows:
		return part, nil
	}
	return change.Pick(part, needed), nil
}

func (r *records) question(part change.Part, plan *write.MappingPlan) *Question {
	r.scratch = encode(r.scratch[:0], part)
	q := &Question{Kind: match.AskEffects, Target: r.Stmt.Target.Name, Blocks: []Block{{Change: r.scratch}}}
	q.FollowsCutOff = r.followsCutOff
	if r.AfterCutOff {
		q.FollowsCutOff = new(true)
	}
	names := namesOf(plan)
	r.addUnmapped(names, plan)
	for i, c := range change.Columns(part) {
		q.Columns = append(q.Columns, Column{Name: names[c.ID], Type: c.Type})
		q.Blocks[0].Columns = append(q.Blocks[0].Columns, i)
	}
	return q
}

// addUnmapped adds the names of the target's other columns, which delete_missing may clear.
func (r *records) addUnmapped(names map[uint32]string, plan *write.MappingPlan) {
	switch {
	case plan.Table != nil:
		for i, c := range plan.Table.Columns {
			names[uint32(i)] = c.Name
		}
	case plan.Event != nil:
		for _, p := range plan.Event.Props {
			names[uint32(p.ID)] = p.Name
		}
	default:
		for _, a := range r.attrs {
			names[uint32(a.ID)] = cmp.Or(names[uint32(a.ID)], a.Name)
		}
	}
}

// count adds the effects of a part's rows to the tally, and returns the rows that must be written.
func (r *records) count(part change.Part, effects []match.Effect, plan *write.MappingPlan) (needed []uint32, _ error) {
	if r.sent == nil {
		r.sent = make([]uint64, sentBits/64)
	}
	if r.DryRun && r.created == nil {
		r.created = newSpill(keyPartitions)
		r.changed = newSpill(keyPartitions)
	}
	r.tally.Counted = true
	r.onlyNew = plan.OnlyNew
	for i, effect := range effects {
		record := recordOf(part, i)
		switch {
		case effect == match.Creates && plan.Event == nil && !plan.CreatesContacts():
			r.tally.Missing++
		case effect == match.Creates:
			r.tally.New++
			if r.DryRun {
				if err := r.created.addByKey(&entry{contact: record}); err != nil {
					return nil, err
				}
			}
		case plan.OnlyNew:
			r.tally.Existing++
		case effect == match.Changes:
			r.tally.Updated++
			if r.DryRun {
				if err := r.changed.addByKey(&entry{contact: record}); err != nil {
					return nil, err
				}
			}
		default:
			r.tally.Unchanged++
		}

		word := &r.sent[record%sentBits/64]
		bit := uint64(1) << (record % 64)
		if effect != match.Keeps || plan.OnlyNew || *word&bit != 0 {
			*word |= bit
			needed = append(needed, uint32(i))
		}
	}
	return needed, nil
}

// recordOf returns the hash of a row's primary key.
func recordOf(part change.Part, row int) uint64 {
	if objects, ok := part.(*change.Objects); ok {
		return xxh3.HashSeed(objects.Objects.At(row), xxh3.Hash(objects.Contact(row)))
	}
	return xxh3.Hash(change.ContactIDs(part).At(row))
}

func (r *records) finish(ctx context.Context) (Tally, error) {
	r.tally.dryRun = r.DryRun
	if r.tally.Updated > 0 && r.Stmt.TimeColumn() != nil {
		r.tally.note("a dry run does not compare times, so outdated rows count as updated")
	}
	if r.created == nil || r.off {
		return r.tally, nil
	}
	// A dry run writes nothing, so every row of a missing record was counted as new. Only the first would create it.
	err := eachGroup(ctx, r.created, r.memory, func(rows []entry) error {
		later := int64(len(rows) - 1)
		r.tally.New -= later
		if r.onlyNew {
			r.tally.Existing += later
		} else {
			r.tally.Updated += later
		}
		return nil
	})
	if err != nil {
		return r.tally, err
	}
	err = eachGroup(ctx, r.changed, r.memory, func([]entry) error {
		r.tally.ChangedRecords++
		return nil
	})
	return r.tally, err
}

func (r *records) close() {
	r.created.close()
	r.changed.close()
	r.memory.Lease.Release()
}
