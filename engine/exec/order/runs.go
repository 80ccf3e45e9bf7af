package order

import "math/bits"

// Ids and times mostly come as a few ascending runs, one or two from each chunk. Merging these reads and writes memory from front to
// back, and takes a fraction of the time of a radix sort.

const (
	maxRuns          = 64      // six passes
	minMergedEntries = 1 << 10 // entries
)

// sortAllWords is sortWords with a fast path for input that consists of a few sorted runs.
func sortAllWords(entries, spare []entry, wanted int) {
	if len(entries) < minMergedEntries || wanted < len(entries) || !mergeRuns(entries, spare) {
		sortWords(entries, spare, wanted)
	}
}

// mergeRuns is a stable natural merge sort. It returns false, with entries unchanged, if there are more than maxRuns runs.
func mergeRuns(entries, spare []entry) bool {
	bounds := make([]int, 1, maxRuns+1) // where each run begins, and the end of the last
	for i := 1; i < len(entries); i++ {
		if entries[i].word >= entries[i-1].word {
			continue
		}
		if len(bounds) == maxRuns {
			return false
		}
		bounds = append(bounds, i)
	}
	bounds = append(bounds, len(entries))

	from, to := entries, spare
	for len(bounds) > 2 {
		runs, merged := len(bounds)-1, 0
		for run := 0; run < runs; run += 2 {
			first, middle, end := bounds[run], bounds[run+1], bounds[min(run+2, runs)]
			mergeTwo(to[first:end], from[first:end], middle-first)
			merged++
			bounds[merged] = end
		}
		bounds = bounds[:merged+1]
		from, to = to, from
	}
	if &from[0] != &entries[0] {
		copy(entries, from)
	}
	return true
}

// mergeTwo merges runs[:middle] and runs[middle:] into out. Each step depends on the previous one, so it works from both ends to
// give the CPU two independent chains.
func mergeTwo(out, runs []entry, middle int) {
	left, right, front := 0, middle, 0
	lastLeft, lastRight, back := middle-1, len(runs)-1, len(runs)-1
	for left < lastLeft && right < lastRight {
		// Which run goes on cannot be predicted, so it is chosen without a branch.
		takesRight := isLess(&runs[right], &runs[left])
		out[front] = runs[left^(left^right)&-takesRight]
		left += 1 - takesRight
		right += takesRight
		front++

		takesLeft := isLess(&runs[lastRight], &runs[lastLeft])
		out[back] = runs[lastRight^(lastRight^lastLeft)&-takesLeft]
		lastLeft -= takesLeft
		lastRight -= 1 - takesLeft
		back--
	}
	for ; left <= lastLeft && right <= lastRight; front++ {
		takesRight := isLess(&runs[right], &runs[left])
		out[front] = runs[left^(left^right)&-takesRight]
		left += 1 - takesRight
		right += takesRight
	}
	front += copy(out[front:], runs[left:lastLeft+1])
	copy(out[front:], runs[right:lastRight+1])
}

// isLess returns 1 if the word of a is less than that of b, and else 0.
func isLess(a, b *entry) int {
	_, borrow := bits.Sub64(a.word, b.word, 0)
	return int(borrow)
}
