package source

import (
	"fmt"
	"strings"

	"github.com/musterdb/muster/cluster/marketing/identity"
	"github.com/musterdb/muster/engine/ingest"
	"github.com/musterdb/muster/engine/tabular"
)

// Limits of the option each, which makes a row of each element of an array in a record, like UNNEST. Every such row repeats the rest of the
// record, so a small record could expand to a large size.
const (
	maxElements       = 1000
	maxRecordRowBytes = 16 << 20 // of the rows of one record
	maxBlockRowBytes  = 64 << 20 // of the rows of one request; a Kafka block is cut long before that
)

// row is the input for one contact, event or object: a whole record, or one element of its array together with the rest of the record.
type row struct {
	record   int   // its index in the block
	time     int64 // of its message, ms; 0 if that has none
	position int64 // of its message (change.Position); 0 if that has none, or only its time counts
	// contact is set if BY has looked it up, or the row was redirected to a merge target.
	contact      string
	address      string               // the value by which BY has looked it up
	merge        *identity.Merge      // of its own contact, if the row follows that to the merge target
	formerHolder *ingest.FormerHolder // if a former address has found its contact
	provided     *providedRow         // nil without a preset
	isGuess      bool                 // any other write of its attributes wins
	// absentNulls are the attributes that it clears, and that the schema lacks.
	absentNulls []string
	// Under the option each: the index of the element, and where the array and the element lie in the record. Else they are zero.
	element      int
	array, value span
}

func (r *row) isElement() bool { return r.array != span{} }

// size returns the length of what appendTo appends.
func (r *row) size(record []byte) int {
	return len(record) - (r.array.to - r.array.from) + (r.value.to - r.value.from)
}

// appendTo appends the record with the element in the place of its array.
func (r *row) appendTo(dst, record []byte) []byte {
	dst = appendLine(dst, record[:r.array.from])
	dst = appendLine(dst, r.value.of(record))
	return appendLine(dst, record[r.array.to:])
}

const placeholder = "null,"

// alone returns the record with only this row's element in its array, for parking. Nulls in front keep the element's index, from which its
// event id is derived, so that a resend gives the same id.
func (r *row) alone(record []byte) string {
	if !r.isElement() {
		return string(record)
	}
	return fmt.Sprintf("%s[%s%s]%s", record[:r.array.from], strings.Repeat(placeholder, r.element), r.value.of(record), record[r.array.to:])
}

func (s *Spec) isOfElement(key string) bool {
	return s.each != "" && (key == s.each || strings.HasPrefix(key, s.each+"."))
}

// elements makes a row of each of a record's tabular.Elements, and returns their total size. reason is set if the record is to be
// parked.
func (s *Spec) elements(record []byte, whole row) (rows []row, size int, reason string) {
	array, elements, err := tabular.Elements(record, s.each)
	if err != nil {
		return nil, 0, err.Error()
	}
	next := whole
	next.array = span{array.From, array.To}
	for _, e := range elements {
		if e.Position >= maxElements {
			return nil, 0, fmt.Sprintf("%s has more than %d elements", s.each, maxElements)
		}
		next.element = e.Position
		next.value = span{e.From, e.To}
		rows = append(rows, next)
		size += next.size(record) + next.element*len(placeholder) // as it would be parked
	}
	if size > maxRecordRowBytes {
		return nil, 0, fmt.Sprintf("the elements of %s repeat more than %d MiB of what stands beside them", s.each, maxRecordRowBytes>>20)
	}
	return rows, size, ""
}

// Size returns about how many bytes the rows of a record have.
func (s *Spec) Size(record []byte) int {
	if s.each == "" {
		return len(record)
	}
	_, size, _ := s.elements(record, row{})
	return max(size, len(record))
}

// split replaces whole records by the rows of their elements.
func (m *mapping) split(records []row) (rows []row) {
	total := 0
	for _, whole := range records {
		elements, size, reason := m.spec.elements(m.block.Records[whole.record], whole)
		if total+size > maxBlockRowBytes {
			reason = fmt.Sprintf("the elements of the request take more than %d MiB with what stands beside them; send fewer at once", maxBlockRowBytes>>20)
		}
		switch {
		case reason != "":
			m.reject(whole, reason)
		case len(elements) == 0:
			m.counts.Skipped++
		default:
			rows = append(rows, elements...)
			total += size
		}
	}
	return rows
}
