package identity

import (
	"context"
	"slices"

	"github.com/musterdb/muster/engine/tabular"
	"github.com/musterdb/muster/storage/change"
)

// Batches and files store the id "a " as "a" and "17.0" as "17", while statements store both as they are written. All of them find a
// contact by one rule, so that one string is one contact. The first of these that holds decides:
//
//  1. A contact has the id as it is written.
//  2. That id was erased, deleted beside its plain form, or merged into another than that. Its rows must not reach somebody else.
//  3. A contact has the plain form, or that was merged or erased.

// Spelling says which form of an id a base knows.
type Spelling uint8

// The spellings.
const (
	Unknown Spelling = iota
	AsWritten
	AsPlain
)

// Plain returns an id without the blanks and decimals that a batch would remove.
func Plain(id string) string {
	if !tabular.MayMend([]byte(id)) {
		return id
	}
	plain, _, err := tabular.PlainID([]byte(id))
	if err != nil || len(plain) == 0 {
		return id
	}
	return string(plain)
}

// spelledIDs is what a base knows of some ids in both forms.
type spelledIDs struct {
	exists    map[string]bool
	pasts     map[string]Past
	wereApart map[string]bool // the ids that were removed while their plain forms were other contacts
}

func (r Registry) readSpellings(ctx context.Context, ids []string) (spelledIDs, error) {
	var both []string
	for _, id := range ids {
		if plain := Plain(id); plain != id {
			both = append(both, id, plain)
		}
	}
	known, err := r.readIDs(ctx, both)
	var records []string
	idOf := map[string]string{}
	for _, id := range both {
		if !known.exists[id] && known.exists[Plain(id)] {
			records = append(records, apartID(id))
			idOf[apartID(id)] = id
		}
	}
	if err != nil || records == nil {
		return known, err
	}
	recorded, err := r.node.Deletions(ctx, r.base, records)
	known.wereApart = map[string]bool{}
	for record := range recorded {
		known.wereApart[idOf[record]] = true
	}
	return known, err
}

// readIDs changes ids.
func (r Registry) readIDs(ctx context.Context, ids []string) (s spelledIDs, err error) {
	if len(ids) == 0 {
		return s, nil
	}
	// Existence is read first. In the other order a contact that is erased in between would be neither known nor erased.
	s.exists, err = r.existing(ctx, ids)
	if err != nil {
		return s, err
	}
	s.pasts, err = r.Pasts(ctx, slices.DeleteFunc(ids, func(id string) bool { return s.exists[id] }))
	return s, err
}

func (s spelledIDs) has(id string) bool {
	_, hasPast := s.pasts[id]
	return s.exists[id] || hasPast || s.wereApart[id]
}

func (s spelledIDs) of(id string) Spelling {
	plain := Plain(id)
	switch merges := s.pasts[id].Merges; {
	case len(merges) > 0 && merges[0].Into == plain:
		return AsPlain
	case plain == id, s.has(id):
		return AsWritten
	case s.has(plain):
		return AsPlain
	}
	return Unknown
}

// Spellings returns the form under which the base knows each id. It reads nothing if all are plain.
func (r Registry) Spellings(ctx context.Context, ids []string) ([]Spelling, error) {
	known, err := r.readSpellings(ctx, ids)
	return known.ofAll(ids), err
}

// WrittenSpellings is Spellings for a caller to whom Unknown means AsPlain. It does not look for the plain forms.
func (r Registry) WrittenSpellings(ctx context.Context, ids []string) ([]Spelling, error) {
	known, err := r.readIDs(ctx, slices.Clone(ids))
	if len(known.exists)+len(known.pasts) == 0 {
		return make([]Spelling, len(ids)), err
	}
	return known.ofAll(ids), err
}

func (s spelledIDs) ofAll(ids []string) []Spelling {
	spellings := make([]Spelling, len(ids))
	for i, id := range ids {
		spellings[i] = s.of(id)
	}
	return spellings
}

// SpellingsToRemove is Spellings for contacts that are about to be deleted or merged away. If both forms of an id are contacts, a
// repeated request must not go on to the second. So it records that they were two, for as long as a deletion is remembered.
// spared has the ids that name nobody for such a reason, although their plain form is a contact.
func (r Registry) SpellingsToRemove(ctx context.Context, ids []string) (spellings []Spelling, spared []string, _ error) {
	known, err := r.readSpellings(ctx, ids)
	if err != nil {
		return nil, nil, err
	}
	var toRecord []string
	for _, id := range ids {
		if Plain(id) != id && known.exists[id] && known.exists[Plain(id)] {
			toRecord = append(toRecord, apartID(id))
		}
		spelling := known.of(id)
		if known.has(id) {
			spelling = AsWritten
		}
		if spelling == AsWritten && !known.exists[id] && known.exists[Plain(id)] {
			spared = append(spared, id)
		}
		spellings = append(spellings, spelling)
	}
	return spellings, spared, r.deleteContacts(ctx, toRecord, change.ExpiringTombstone, nil)
}

// apartID returns the id whose tombstone says that an id and its plain form were two contacts.
func apartID(id string) string { return apartPrefix + digest("%s", id) }
