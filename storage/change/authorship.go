package change

import "slices"

// An authorship takes the place of a position for a sender that reports all its fields in each message, with null for those that it
// does not know. Its messages are ordered by their times, and its null clears only a value that it has written itself.
//
// From the highest bit down it has: 1, which no position has; 18 bits of a hash of the author; 1 if the author's last word on the
// attribute was null; and 44 bits of the message's time in ms. Logs and images hold it, so the layout must never change.
const (
	authoredTimeBits = 44
	authoredTimeMask = 1<<authoredTimeBits - 1
	withdrawnBit     = 1 << authoredTimeBits
	authorShift      = authoredTimeBits + 1
)

// Authorship returns the position of a message that the author with a hash has made at a time, in ms.
func Authorship(author uint64, time int64) int64 {
	return int64(1<<63|author<<authorShift) | min(max(time, 0), authoredTimeMask)
}

// IsAuthorship says whether a position is an authorship. Programs before data format 14 know none.
func IsAuthorship(position int64) bool { return position < 0 }

// HasAuthorships says whether any row of a part has one.
func HasAuthorships(p Part) bool {
	return HasPositions(p) && slices.ContainsFunc(*positionsOf(p), IsAuthorship)
}

// SameAuthor says whether two positions are authorships of one author.
func SameAuthor(a, b int64) bool { return IsAuthorship(a) && a>>authorShift == b>>authorShift }

// AuthoredAt returns the time of an authorship, in ms.
func AuthoredAt(authorship int64) int64 { return authorship & authoredTimeMask }

// Withdrawn returns an authorship as a null leaves it: whatever value the attribute has is not the author's.
func Withdrawn(authorship int64) int64 { return authorship | withdrawnBit }

// IsWithdrawn says whether a position is a result of Withdrawn.
func IsWithdrawn(position int64) bool { return IsAuthorship(position) && position&withdrawnBit != 0 }
