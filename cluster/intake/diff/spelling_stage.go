package diff

import (
	"context"

	"github.com/musterdb/muster/engine/exec/match"
	"github.com/musterdb/muster/engine/ingest"
	"github.com/musterdb/muster/engine/tabular"
	"github.com/musterdb/muster/query/write"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
)

// Spellings is the stage that respells the ids of rows which no comparison holds back: objects, look-ups, and events that are not
// compared. A nil Spellings does nothing.
type Spellings struct {
	Ask Ask
	// SeeksDecimals has an object's 11 find 11.0 too. That takes a read for every numbered row, which a small request cannot afford.
	SeeksDecimals bool
	// MayHaveDecimals says without such a read whether a property may hold one of some ids with decimals. It may be nil.
	MayHaveDecimals func(rows change.Part, event *schema.EventType, ids *change.Column) bool

	surveyed  map[match.Survey]bool // what a long load has found among the stored ids
	fractions bool                  // some id so far has been one
	rows      int64
}

// Notes returns what the answer says of the respelt rows.
func (s *Spellings) Notes() []string { return tabular.TextsOf(s.Notices()) }

// Notices is Notes as data.
func (s *Spellings) Notices() []tabular.Notice {
	if s == nil || s.rows == 0 {
		return nil
	}
	return []tabular.Notice{noteOfSpellings(s.rows)}
}

func (s *Spellings) run(ctx context.Context, batch *tabular.Batch, mapped *ingest.Result, plan *write.MappingPlan) error {
	if s == nil {
		return nil
	}
	switch part := mapped.Part.(type) {
	case *change.Objects:
		texts := change.Column{ID: uint32(plan.Event.Props[0].ID), Type: textType, Texts: part.Objects}
		ids := stagedIDs{target: plan.Event.Name, name: schema.ObjectID, texts: texts, isWanted: withDecimals}
		if s.SeeksDecimals || s.MayHaveDecimals != nil && s.MayHaveDecimals(part, plan.Event, &texts) {
			ids.isWanted = anySpelling
		}
		_, err := s.respell(ctx, batch, mapped, &ids)
		part.Objects = ids.texts.Texts
		return err
	case *change.Track:
		return s.respellEvents(ctx, batch, mapped, plan)
	}
	if mapped.Lookup == nil || plan.Table.ExactKeys {
		return nil
	}
	ids := stagedIDs{target: plan.Table.Name, texts: change.Column{Type: textType, Texts: mapped.Lookup.Keys}, isWanted: anySpelling}
	if plan.Table.KeyKind == schema.KindInt { // it has no key with decimals
		ids.isWanted = withDecimals
	}
	_, err := s.respell(ctx, batch, mapped, &ids)
	mapped.Lookup.Keys = ids.texts.Texts
	return err
}

func (s *Spellings) respellEvents(ctx context.Context, batch *tabular.Batch, mapped *ingest.Result, plan *write.MappingPlan) error {
	track := mapped.Part.(*change.Track)
	if !plan.Event.HasID || track.EventIDs == nil {
		return nil
	}
	ids := stagedIDs{target: plan.Event.Name, isWanted: withDecimals}
	texts := propertyOf(track, plan.Event.IDProp)
	if texts != nil && texts.Type == textType {
		prop, _ := plan.Event.PropByID(plan.Event.IDProp)
		ids.name = prop.Name
		if s.MayHaveDecimals != nil && s.MayHaveDecimals(track, plan.Event, texts) {
			ids.isWanted = anySpelling
		}
	} else {
		texts = hashedTexts(batch, mapped, plan, withDecimals)
	}
	if texts == nil {
		return nil
	}
	ids.texts = *texts
	changed, err := s.respell(ctx, batch, mapped, &ids)
	if changed != nil {
		setEventIDs(track, plan.Event.IDProp, &ids.texts, changed)
	}
	return err
}

// stagedIDs are the ids of one batch.
type stagedIDs struct {
	target   string
	name     string // of the property that has their texts; empty if there is none
	texts    change.Column
	isWanted func(match.Spelling) bool
}

// respell replaces ids.texts, and returns the rows that have changed.
func (s *Spellings) respell(ctx context.Context, batch *tabular.Batch, mapped *ingest.Result, ids *stagedIDs) (changed []int, err error) {
	texts := &ids.texts.Texts
	mayHaveDecimals := hasPoint(ids.texts)
	for i := 0; mayHaveDecimals && !s.fractions && i < texts.Len(); i++ {
		s.fractions = match.IsFraction(texts.At(i))
	}
	if s.fractions || !mayHaveDecimals && !ids.isWanted(match.PlainDigits) || !hasSpelling(texts, ids.isWanted) {
		return nil, nil
	}
	if isLong := batch.Full || batch.First > 1; isLong && ids.name != "" {
		if mayFind, err := s.mayFind(ctx, ids); !mayFind {
			return nil, err
		}
	}
	track := ids.asTrack(mapped)
	rows := make([]uint32, track.Rows())
	for row := range rows {
		rows[row] = uint32(row)
	}
	r := newRespelling(s.Ask, questionByID(ids.target, ids.name))
	if err := r.seek(ctx, 0, track, rows, ids.isWanted); err != nil {
		return nil, err
	}
	if err := r.flush(ctx); err != nil || len(r.found) == 0 {
		return nil, err
	}
	r.observe(track)
	changed = r.apply(0, track)
	ids.texts = track.Props[0]
	s.rows += int64(len(changed))
	return changed, nil
}

// asTrack gives the rows of a look-up one contact, which nothing reads.
func (ids *stagedIDs) asTrack(mapped *ingest.Result) *change.Track {
	if mapped.Part != nil {
		return idsOf(*change.ContactIDs(mapped.Part), change.ContactCodes(mapped.Part), mapped.Rows, ids.texts)
	}
	var nobody change.Strings
	nobody.AppendString("-")
	return idsOf(nobody, make([]uint32, mapped.Rows), mapped.Rows, ids.texts)
}

// mayFind says whether the stored ids have another spelling than some of a batch. It scans them once, and not for each batch.
func (s *Spellings) mayFind(ctx context.Context, ids *stagedIDs) (bool, error) {
	if s.surveyed == nil {
		s.surveyed = map[match.Survey]bool{}
	}
	for _, sought := range []match.Survey{match.SeekDigits, match.SeekDecimals} {
		isOther := func(spelling match.Spelling) bool {
			return ids.isWanted(spelling) && withDecimals(spelling) == (sought == match.SeekDigits)
		}
		found, isKnown := s.surveyed[sought]
		if isKnown && !found || !hasSpelling(&ids.texts.Texts, isOther) {
			continue
		}
		if !isKnown {
			q := questionByID(ids.target, ids.name)
			q.Survey = sought
			answer, err := s.Ask(ctx, q)
			if err != nil {
				return false, err
			}
			s.surveyed[sought] = answer.Found
		}
		if s.surveyed[sought] {
			return true, nil
		}
	}
	return false, nil
}
