package ingest

import (
	"context"
	"fmt"
	"slices"
	"unicode/utf8"

	"github.com/zeebo/xxh3"

	"github.com/musterdb/muster/engine/tabular"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
)

// FindIDs says of some contact ids with blanks or decimals whether each names another contact than the import would create for it.
// With exact ids that is the contact with its plain form, and otherwise the one that has it as it is written. A nil answer says that
// no id of the import does.
type FindIDs func(ctx context.Context, ids change.Strings) ([]bool, error)

// idFinder asks a FindIDs for one import.
type idFinder struct {
	find func(change.Strings) ([]bool, error) // nil if there is nothing to ask
	err  error

	// A table of contacts that has both forms of an id tells them apart. Under exact ids these have the hashes of its ids so far.
	unsorted []uint64
	written  map[uint64]bool
}

// finderOfIDs returns the import's finder for one batch.
func (im *Import) finderOfIDs(ctx context.Context) *idFinder {
	f := &im.ids
	f.find = nil
	if find := im.cfg.FindIDs; find != nil {
		f.find = func(ids change.Strings) ([]bool, error) {
			found, err := find(ctx, ids)
			if found == nil && err == nil {
				im.cfg.FindIDs = nil
			}
			return found, err
		}
	}
	return f
}

func (f *idFinder) wasWritten(id []byte) bool {
	if f.written == nil {
		f.written = map[uint64]bool{}
	}
	for _, hash := range f.unsorted {
		f.written[hash] = true
	}
	f.unsorted = f.unsorted[:0]
	return f.written[xxh3.Hash(id)]
}

func (t *mappedBatch) findsIDs() bool {
	return t.ids != nil && t.m.finder != nil && t.m.finder.find != nil && (t.m.plan.By == "" || t.m.plan.By == "id")
}

// otherContacts returns for each row the answer of FindIDs, or nil if it is no for all.
func (t *mappedBatch) otherContacts() []bool {
	if !t.findsIDs() {
		return nil
	}
	var ids change.Strings
	var rows []int
	for i := range t.b.Rows {
		cell := t.ids.Text(i)
		if !tabular.MayMend(cell) || len(cell) > schema.MaxIDBytes || !utf8.Valid(cell) {
			continue
		}
		if plain, _, _ := tabular.PlainID(cell); len(plain) > 0 && len(plain) < len(cell) {
			ids.Append(cell)
			rows = append(rows, i)
		}
	}
	if rows == nil {
		return nil
	}
	found, err := t.m.finder.find(ids)
	if err == nil && found != nil && len(found) != len(rows) {
		err = fmt.Errorf("%d ids were sought, and the answer is about %d", len(rows), len(found))
	}
	if err != nil {
		t.m.finder.err = err
	}
	if err != nil || !slices.Contains(found, true) {
		return nil
	}
	byRow := make([]bool, t.b.Rows)
	for i, row := range rows {
		byRow[row] = found[i]
	}
	return byRow
}

// findPlainIDs gives exact ids that no contact has the plain form that one has.
func (t *mappedBatch) findPlainIDs() {
	if !t.findsIDs() {
		return
	}
	finder := t.m.finder
	for i := 0; t.m.plan.Event == nil && i < t.b.Rows; i++ {
		finder.unsorted = append(finder.unsorted, xxh3.Hash(t.ids.Text(i)))
	}
	isPlain := t.otherContacts()
	if isPlain == nil {
		return
	}
	fractions := t.hasFractions()
	var ids change.Strings
	for i := range t.b.Rows {
		id := t.ids.Text(i)
		plain, mend, _ := tabular.PlainID(id)
		if isPlain[i] && !finder.wasWritten(plain) && (mend&tabular.MendDecimals == 0 || !fractions) {
			id = plain
		}
		ids.Append(id)
	}
	t.ids.Texts = ids
}
