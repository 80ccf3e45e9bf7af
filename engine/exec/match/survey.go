package match

import (
	"fmt"
	"regexp"
	"slices"
	"strconv"

	"github.com/musterdb/muster/storage/schema"
	"github.com/musterdb/muster/storage/tile"
)

// Survey is a yes-or-no question about the stored events in a span and a scope. It shows no value, so a load may ask it without the
// right to read.
type Survey string

// The surveys.
const (
	// SeekUndated looks for a value without a date in a surveyed column.
	SeekUndated Survey = "undated"
	// SeekCopies looks for two events of one contact and instant that have different values in the surveyed columns, and are equal
	// in all others.
	SeekCopies Survey = "copies"
	// SeekDigits looks for a text such as 11 in the first column, and SeekDecimals for one such as 11.0.
	SeekDigits   Survey = "digits"
	SeekDecimals Survey = "decimals"
)

func (s Shard) survey(q *Question) (found bool, err error) {
	if !slices.Contains([]Survey{SeekUndated, SeekCopies, SeekDigits, SeekDecimals}, q.Survey) {
		return false, fmt.Errorf("a shard cannot answer a survey of the kind %.40q", q.Survey)
	}
	reserved := 0 // events of the largest block so far
	s.eachIn(q.Spec.Event, q.Span, Cursor{}, func(_ int, block tile.Block, indexes []uint32) bool {
		indexes = s.inScope(q, block, indexes, false)
		err = s.Memory.Take(max(0, len(indexes)-reserved) * rowBytes)
		reserved = max(reserved, len(indexes))
		switch {
		case err != nil:
		case q.Survey == SeekDigits, q.Survey == SeekDecimals:
			found = s.hasIntegers(&q.Spec, block, indexes, q.Survey == SeekDecimals)
		case q.Survey == SeekUndated:
			found = s.hasUndated(&q.Spec, block, indexes)
		default:
			found = s.hasCopies(&q.Spec, block, indexes)
		}
		return err == nil && !found
	})
	return found, err
}

func (s Shard) hasUndated(spec *Spec, block tile.Block, indexes []uint32) bool {
	var memory tile.PropReader
	for _, col := range spec.Columns {
		if !col.Surveyed {
			continue
		}
		h := spec.hasher(col, s.Zone)
		values := s.property(spec.Event, block, col.ID, &memory)
		checked := map[uint64]bool{nullCell: true}
		for _, i := range indexes {
			cell := h.ofStored(values, int(i))
			if checked[cell] {
				continue
			}
			if !ContainsDate(values.Value(int(i))) {
				return true
			}
			checked[cell] = true
		}
	}
	return false
}

// hasCopies needs only one block, because the events of a contact and an instant are never in two.
func (s Shard) hasCopies(spec *Spec, block tile.Block, indexes []uint32) bool {
	type digests struct {
		surveyed, rest uint64
		lacksValue     bool // in a surveyed column
	}
	events := make([]digests, len(indexes))
	rows, ids := block.Rows(), block.IDs()
	for k, i := range indexes {
		events[k].rest = Fold(mix(uint64(rows[i])), intCell(block.Time(int(i))))
		if spec.CompareIDs && ids != nil {
			events[k].rest = Fold(events[k].rest, idCell(ids[i]))
		}
	}
	var memory tile.PropReader
	for _, col := range spec.Columns {
		h := spec.hasher(col, s.Zone)
		values := s.property(spec.Event, block, col.ID, &memory)
		for k, i := range indexes {
			cell := h.ofStored(values, int(i))
			if event := &events[k]; col.Surveyed {
				event.surveyed = Fold(event.surveyed, cell)
				event.lacksValue = event.lacksValue || cell == nullCell
			} else {
				event.rest = Fold(event.rest, cell)
			}
		}
	}
	events = slices.DeleteFunc(events, func(event digests) bool { return event.lacksValue })
	surveyedOf := make(map[uint64]uint64, len(events))
	for _, event := range events {
		if other, seen := surveyedOf[event.rest]; seen && other != event.surveyed {
			return true
		}
		surveyedOf[event.rest] = event.surveyed
	}
	return false
}

// The parts of a date in a name.
const (
	yearPattern      = `(19|20)\d\d`
	monthPattern     = `(0?[1-9]|1[0-2])`
	dayPattern       = `(0?[1-9]|[12]\d|3[01])`
	monthNamePattern = `(jan(uary)?|feb(ruary)?|mar(ch)?|apr(il)?|may|june?|july?|aug(ust)?|sep(t|tember)?|oct(ober)?|nov(ember)?|dec(ember)?)`
	gapPattern       = `[-_./ ]`
)

var datePattern = regexp.MustCompile(`(?i)(^|\D)(` +
	yearPattern + gapPattern + monthPattern + gapPattern + dayPattern + `|` +
	dayPattern + gapPattern + monthPattern + gapPattern + yearPattern + `|` +
	monthPattern + gapPattern + dayPattern + gapPattern + yearPattern + `|` +
	dayPattern + gapPattern + `?` + monthNamePattern + gapPattern + `?` + yearPattern + `|` +
	monthNamePattern + gapPattern + dayPattern + `,?` + gapPattern + yearPattern + `|` +
	yearPattern + `(0[1-9]|1[0-2])(0[1-9]|[12]\d|3[01])(([01]\d|2[0-3])([0-5]\d){0,2})?` + // perhaps with a time of day
	`)(\D|$)`)

// ContainsDate says whether a value is a date or a time, or spells a year, a month and a day, as 'orders-2026-01-05.csv' and 20260105 do.
func ContainsDate(v schema.Value) bool {
	switch v.Kind {
	case schema.KindText:
		return datePattern.MatchString(v.S)
	case schema.KindInt:
		return datePattern.MatchString(strconv.FormatInt(v.I, 10))
	}
	return v.Kind == schema.KindDate || v.Kind == schema.KindTimestamp
}
