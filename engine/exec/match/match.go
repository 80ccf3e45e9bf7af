// Package match finds the stored counterparts of rows that are about to be written to one shard: the events that a row of a
// file may be, and whether a row would change its contact or object. It only reads. What follows from a match is decided
// in cluster/intake/diff, which sees all rows of a file. Only a row that another write has overtaken is decided here (check.go).
//
// Values are compared by 64-bit hashes, and only among the events of one contact and minute, or of one id or key.
package match

import (
	"math"

	"github.com/musterdb/muster/engine/reserve"
	"github.com/musterdb/muster/query/calendar"
	"github.com/musterdb/muster/storage"
	"github.com/musterdb/muster/storage/schema"
)

// Column is an attribute or a property by which rows are compared.
type Column struct {
	// ID is that of the stored values; 0 if the base has none of this name yet.
	ID uint32
	// Type is the one in which values are compared. Those of another type are converted as a change of type would.
	Type schema.Type
	// Scope says that a stored event with another value than a row's is no counterpart of that row.
	Scope bool
	// Key says that the column is a part of the key. See Spec.ByKey.
	Key bool
	// Aside says that the column is not compared among the events of a minute. It still limits the scope.
	Aside bool
	// IsID marks the text of the event id, by which Answer.HasDecimals is found under Spec.ByID.
	IsID bool
}

// Spec says how rows are compared. In the rows themselves, the ID of a change.Column is its index in Columns.
type Spec struct {
	Event   schema.EventID // of events or objects
	Columns []Column
	// ByID says that a row with an event id is the stored event of its contact with that id, whatever its time.
	ByID bool
	// CompareIDs says that the event id is a value like those of Columns, after the last of them.
	CompareIDs bool
	// Hashes asks for the content hashes of the stored events, by which they can be removed.
	Hashes bool
	Lookup

	anySpelling bool // 11.0 is 11 in the columns of the key
}

// Lookup says among which events of its contact a row is sought. The zero Lookup takes those of its minute.
type Lookup struct {
	// ByKey takes the events in Within that have the row's values in the columns of the key, and with TimeInKey also its time.
	ByKey     bool `json:"by_key,omitempty"`
	TimeInKey bool `json:"time_in_key,omitempty"`
	Within    Span `json:"within,omitzero"`
	// Lead is how many ms early each minute begins, so that a time shares its minute with what it is rounded to.
	Lead int64 `json:"lead,omitempty"`
}

// MinuteOf returns the number of the minute that an instant belongs to.
func (l Lookup) MinuteOf(ms int64) uint64 { return uint64((ms + l.Lead) / Minute) }

// NoContact stands for the shard row of a contact that does not exist.
const NoContact = math.MaxUint32

// Shard is what rows are compared with.
type Shard struct {
	View *storage.View
	Zone *calendar.Zone // of the base, for values that are converted
	// Memory covers what a comparison holds. That grows with the rows and with the stored events at their minutes.
	Memory *reserve.Budget
}
