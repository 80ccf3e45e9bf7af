package source

import (
	"encoding/json"
	"fmt"
	"strings"

	"github.com/musterdb/muster/cluster/identity"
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
	contact  string
	merge    *identity.Merge // of its own contact, if the row follows that to the merge target
	provided *providedRow    // nil without a preset
	isGuess  bool            // any other write of its attributes wins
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

// elements splits a record into a row for each element that is not null, and returns their total size. reason is set if the record is to be
// parked.
func (s *Spec) elements(record []byte, whole row) (rows []row, size int, reason string) {
	array, found := memberAt(record, s.each)
	switch {
	case !json.Valid(record):
		return nil, 0, "the record is not JSON"
	case found && string(array.of(record)) == "null":
		return nil, 0, ""
	case !found || record[array.from] != '[':
		return nil, 0, tabular.NoArray(s.each)
	}
	next := whole
	next.array = array
	for _, next.value = range children(record, array) {
		if next.element == maxElements {
			return nil, 0, fmt.Sprintf("%s has more than %d elements", s.each, maxElements)
		}
		if string(next.value.of(record)) != "null" {
			rows = append(rows, next)
			size += next.size(record) + next.element*len(placeholder) // as it would be parked
		}
		next.element++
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
