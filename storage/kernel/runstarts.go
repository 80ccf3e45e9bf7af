package kernel

// The lines of an order and the views of a session are neighbours, so keys often come in runs, of which only the first row needs work.

// MarkChanges sets bit 0 of starts, and bit i where x[i] differs from x[i−1]. It clears none, so the columns of a key add up.
func MarkChanges[T Integer](starts []uint64, x []T) {
	if len(x) == 0 {
		return
	}
	starts = starts[:Words(len(x))]
	starts[0] |= 1
	if wideMarkChanges(starts, x) {
		return
	}
	before := x[0]
	for w := range starts {
		changed := uint64(0)
		for i, value := range x[w<<6 : min(w<<6+64, len(x))] {
			changed |= Bit(value != before) << (i & 63)
			before = value
		}
		starts[w] |= changed
	}
}

// SpreadRuns gives each element of dst the value of its run. starts has a bit for the first of each run.
func SpreadRuns[T ~int32 | ~uint32](dst, ofRuns []T, starts []uint64) {
	numbers := sameMemory[uint32](dst)
	done := wideNumberRuns(numbers, starts[:Words(len(dst))])
	run := -1
	if done > 0 {
		run = int(numbers[done-1])
		Take(dst, ofRuns, numbers[:done])
	}
	for i := done; i < len(dst); i++ {
		run += int(starts[i>>6] >> (i & 63) & 1)
		dst[i] = ofRuns[run]
	}
}
