package diff

import (
	"bytes"
	"context"
	"slices"

	"github.com/zeebo/xxh3"

	"github.com/musterdb/muster/engine/exec/match"
	"github.com/musterdb/muster/engine/ingest"
	"github.com/musterdb/muster/engine/tabular"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/query/write"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
)

// pandas writes 11 as 11.0 once one number of a column is missing. So a row whose id or key is not stored as it is written takes the
// spelling of the stored one, unless the rows show that decimals matter: by a fraction such as 1.5, or by having both spellings.
//
// Here the ids of any rows are a Track whose columns have their indexes in the question as their IDs.

var textType = schema.Type{Kind: schema.KindText}

// respelling finds the stored spellings of the ids of some blocks.
type respelling struct {
	rowQuestions
	found     map[rowPosition]respeltRow
	rivals    map[uint64]bool // by respeltRow.digest: another row is written so
	fractions []bool          // by column
}

type respeltRow struct {
	spellings []match.Spelling // by column
	digest    uint64           // of its contact and its id in these
}

func newRespelling(ask Ask, q *Question) *respelling {
	r := &respelling{found: map[rowPosition]respeltRow{}, rivals: map[uint64]bool{}, fractions: make([]bool, len(q.Columns))}
	r.rowQuestions = rowQuestions{ask: ask, question: q, use: r.takeAnswer}
	return r
}

// seek asks for those of some rows that have a whole number in a wanted spelling. It changes rows, and flush must follow.
func (r *respelling) seek(ctx context.Context, block int, ids *change.Track, rows []uint32, isWanted func(match.Spelling) bool) error {
	if !isWanted(match.PlainDigits) && !slices.ContainsFunc(ids.Props, hasPoint) {
		return nil
	}
	rows = slices.DeleteFunc(rows, func(row uint32) bool {
		for c, column := range r.question.Columns {
			if _, spelling := match.SpellingOf(match.TextOf(ids, c, int(row))); column.Key && spelling != match.NoInteger && isWanted(spelling) {
				return false
			}
		}
		return true
	})
	columns := make([]int, len(ids.Props))
	for i := range columns {
		columns[i] = int(ids.Props[i].ID)
	}
	return r.add(ctx, block, ids, columns, rows)
}

func (r *respelling) takeAnswer(rows askedRows, answer *Answer) error {
	width := len(r.question.Columns)
	if len(answer.Spellings) == 0 {
		return nil
	}
	if len(answer.Spellings) != rows.total*width {
		return errOtherRows
	}
	for i, row := range rows.numbers {
		if spellings := answer.Spellings[(rows.first+i)*width:][:width]; slices.Max(spellings) != match.NoInteger {
			digest := r.digestOf(rows.track, i, spellings)
			r.found[positionOf(rows.block, int(row))] = respeltRow{spellings, digest}
			r.rivals[digest] = false
		}
	}
	return nil
}

// digestOf hashes a row's contact and the texts of its id.
func (r *respelling) digestOf(ids *change.Track, row int, spellings []match.Spelling) uint64 {
	var buffer [32]byte
	digest := xxh3.Hash(ids.Contact(row))
	for c, spelling := range spellings {
		digest = match.Fold(digest, xxh3.Hash(match.Respell(buffer[:0], match.TextOf(ids, c, row), spelling)))
	}
	return digest
}

// observe looks for signs that decimals matter. It must see all blocks between flush and apply.
func (r *respelling) observe(ids *change.Track) {
	asWritten := make([]match.Spelling, len(r.fractions))
	for row := range ids.Rows() {
		for c := range r.fractions {
			r.fractions[c] = r.fractions[c] || match.IsFraction(match.TextOf(ids, c, row))
		}
		digest := r.digestOf(ids, row, asWritten)
		if _, isTaken := r.rivals[digest]; isTaken {
			r.rivals[digest] = true
		}
	}
}

// spellingsOf returns nil for a row that stays as it is.
func (r *respelling) spellingsOf(at rowPosition) []match.Spelling {
	row := r.found[at]
	for c, spelling := range row.spellings {
		if spelling != match.NoInteger && (r.fractions[c] || r.rivals[row.digest]) {
			return nil
		}
	}
	return row.spellings
}

// apply gives the ids of a block their stored spellings, and returns the rows that have changed.
func (r *respelling) apply(block int, ids *change.Track) (changed []int) {
	byRow := make([][]match.Spelling, ids.Rows())
	for row := range byRow {
		byRow[row] = r.spellingsOf(positionOf(block, row))
		if byRow[row] != nil {
			changed = append(changed, row)
		}
	}
	for i := range ids.Props {
		column := &ids.Props[i]
		if column.Type != textType || changed == nil {
			continue
		}
		var texts change.Strings
		for row, spellings := range byRow {
			text := match.TextOf(ids, int(column.ID), row)
			if spellings != nil {
				text = match.Respell(nil, text, spellings[column.ID])
			}
			texts.Append(text)
		}
		column.Texts = texts
		column.Codes = nil
	}
	return changed
}

func noteOfSpellings(rows int64) tabular.Notice {
	return tabular.Notice{
		Text:   counted(rows, "row has", "rows have") + " an id or a key that is stored in another spelling, as 11.0 is for 11, and took the stored one",
		Advice: "ids = 'exact' takes them as they are written", Choices: []tabular.Choice{{Name: "ids", Value: "exact"}},
	}
}

// questionByID asks for the spellings of the ids of events or objects, or of a look-up's keys.
func questionByID(target, name string) *Question {
	return &Question{Kind: match.AskSpellings, Target: target, Columns: []Column{{Name: name, Type: textType, Key: true}}}
}

// idsOf returns ids of one column. contacts and codes are as in a Track.
func idsOf(contacts change.Strings, codes []uint32, rows int, texts change.Column) *change.Track {
	texts.ID = 0
	return &change.Track{IDs: contacts, Codes: codes, Times: make([]int64, rows), Props: []change.Column{texts}}
}

// propertyOf returns the column of a property, or nil.
func propertyOf(track *change.Track, id schema.PropID) *change.Column {
	if i := slices.IndexFunc(track.Props, func(c change.Column) bool { return c.ID == uint32(id) }); i >= 0 && id != 0 {
		return &track.Props[i]
	}
	return nil
}

// hashedTexts returns the texts of some event ids that are stored only as hashes. It is nil unless they come straight from a column,
// and some have a wanted spelling.
func hashedTexts(batch *tabular.Batch, mapped *ingest.Result, mapping *write.MappingPlan, isWanted func(match.Spelling) bool) *change.Column {
	if prop, isProperty := mapping.Event.PropByID(mapping.Event.IDProp); isProperty && prop.Type.Kind != schema.KindKey {
		return nil
	}
	x := mapping.EventID
	for cast, isCast := x.(*plan.Cast); isCast && cast.Must; cast, isCast = x.(*plan.Cast) {
		x = cast.X
	}
	prop, isColumn := x.(*plan.Prop)
	if !isColumn || ingest.ColumnOf(prop) >= len(batch.Columns) {
		return nil
	}
	cells := &batch.Columns[ingest.ColumnOf(prop)].Texts
	if cells.Len() != batch.Rows || !hasSpelling(cells, isWanted) {
		return nil
	}
	texts := &change.Column{Type: textType}
	for _, i := range mapped.Kept(batch) {
		texts.Texts.Append(cells.At(i))
	}
	return texts
}

func hasSpelling(texts *change.Strings, isWanted func(match.Spelling) bool) bool {
	for i := range texts.Len() {
		if _, spelling := match.SpellingOf(texts.At(i)); spelling != match.NoInteger && isWanted(spelling) {
			return true
		}
	}
	return false
}

func hasPoint(texts change.Column) bool { return bytes.IndexByte(texts.Texts.Bytes, '.') >= 0 }

func anySpelling(match.Spelling) bool { return true }

func withDecimals(spelling match.Spelling) bool { return spelling > match.PlainDigits }

// setEventIDs gives some rows the ids in a column of texts. idProp is the type's ID, or 0.
func setEventIDs(track *change.Track, idProp schema.PropID, texts *change.Column, rows []int) {
	prop := propertyOf(track, idProp)
	for _, row := range rows {
		if track.EventIDs == nil || track.EventIDs[row] == 0 || !texts.Op(row).Sets() {
			continue
		}
		track.EventIDs[row] = xxh3.Hash(texts.Text(row))
		if prop != nil && prop.Type.Kind == schema.KindKey {
			prop.Ints[row] = int64(track.EventIDs[row])
		}
	}
	if prop != nil && prop.Type == textType {
		prop.Texts = texts.Texts
		prop.Codes = texts.Codes
	}
}
