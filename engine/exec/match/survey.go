package match

import (
	"fmt"
	"slices"

	"github.com/musterdb/muster/storage/tile"
)

// Survey is a yes-or-no question about the stored events in a span and a scope. It shows no value, so a load may ask it without the
// right to read.
type Survey string

// The surveys.
const (
	// SeekDigits looks for a text such as 11 in the first column, and SeekDecimals for one such as 11.0.
	SeekDigits   Survey = "digits"
	SeekDecimals Survey = "decimals"
)

func (s Shard) survey(q *Question) (found bool, err error) {
	if !slices.Contains([]Survey{SeekDigits, SeekDecimals}, q.Survey) {
		return false, fmt.Errorf("a shard cannot answer a survey of the kind %.40q", q.Survey)
	}
	reserved := 0 // events of the largest block so far
	s.eachIn(q.Spec.Event, q.Span, Cursor{}, func(_ int, block tile.Block, indexes []uint32) bool {
		indexes = s.inScope(q, block, indexes, false)
		err = s.Memory.Take(max(0, len(indexes)-reserved) * rowBytes)
		reserved = max(reserved, len(indexes))
		found = err == nil && s.hasIntegers(&q.Spec, block, indexes, q.Survey == SeekDecimals)
		return err == nil && !found
	})
	return found, err
}
