package aggregate

// Clear empties a table whose slots the caller assigns, and keeps its memory for the next groups. It reports false if some state has no
// fixed size. The table may then only be released.
func (t *Table) Clear() bool {
	for _, agg := range t.aggregators {
		switch y := agg.(type) {
		case *count, *quotientSum:
		case *sum:
			if len(y.carries)+len(y.exactSums) > 0 {
				return false
			}
		case *wordMinMax:
			if len(y.wide) > 0 {
				return false
			}
		default:
			return false
		}
		agg.grow(0)
	}
	t.unkeyed = 0
	t.slots = 0
	return true
}
