package schema

import "slices"

// IDCheck has a shard compare each new row with the events that its contact holds under the row's id, including those of earlier
// rows. The row is a duplicate if one of them has its values, and is rejected if they all differ. The type need not have an ID.
// Programs before data format 19 do not know it. It is never changed, so parts may share one.
type IDCheck struct {
	// ComparesTimes counts the time among the values.
	ComparesTimes bool
	// Ignored has the properties that are not compared, because they say when a row arrived.
	Ignored []PropID
	// ReportsOnly stores no row. It finds the rows that an earlier write of the same part has rejected, and needs change.Track.Existing.
	ReportsOnly bool
	// KeepsConflicts stores the rows that would be rejected, so that only duplicates are left out. It excludes ReportsOnly.
	KeepsConflicts bool
}

// Equal says whether two checks are the same. Either may be nil.
func (c *IDCheck) Equal(other *IDCheck) bool {
	if c == nil || other == nil {
		return c == other
	}
	return c.ComparesTimes == other.ComparesTimes && c.ReportsOnly == other.ReportsOnly && c.KeepsConflicts == other.KeepsConflicts &&
		slices.Equal(c.Ignored, other.Ignored)
}
