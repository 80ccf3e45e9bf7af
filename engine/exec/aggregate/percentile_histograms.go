package aggregate

import (
	"math/bits"

	"github.com/musterdb/muster/engine/internal/recycle"
)

// This file manages the histograms of a percentile. Bulk input goes to one histogram for each slot, which is flushed into
// the slot's multiset when sorted values are needed or memory is short.

// firstWords is a log of the words of all slots, for as long as these have few each. Ending it sorts them by slot into one array, which
// costs far less than to grow a list for each slot in turns. No histogram has a word before that.
type firstWords struct {
	slots    []int32
	words    []int64
	hasEnded bool
}

const (
	loggedWordBytes = 4 + 8 + 8 // including its place in the sorted array
	// wordsPerSlot is the average at which groups are large enough for a histogram each.
	wordsPerSlot = 256
	// budgetPerLogged lets a log take about a tenth of a table's budget.
	budgetPerLogged = 10 * loggedWordBytes
)

// logWords adds words[row] to slots[row] for each of the rows, and returns the growth in bytes.
func (m *distributions) logWords(slots []int32, words []int64, rows []uint32) int64 {
	l := &m.log
	from, before := len(l.words), cap(l.words)
	enlarge(&l.slots, from+len(rows))
	enlarge(&l.words, from+len(rows))
	l.slots, l.words = l.slots[:from+len(rows)], l.words[:from+len(rows)]
	toSlots, toWords := l.slots[from:], l.words[from:]
	for i, row := range rows {
		toSlots[i], toWords[i] = slots[row], words[row]
	}
	growth := loggedWordBytes * int64(cap(l.words)-before)
	m.histogramBytes += growth
	return growth
}

// endLog makes the logged words the outliers of their histograms. What was charged for the log covers these.
func (m *distributions) endLog() {
	l := &m.log
	l.hasEnded = true
	if len(l.words) == 0 {
		return
	}
	ends := recycle.Make[int32](len(m.histograms))
	defer recycle.Free(&ends)
	for _, slot := range l.slots {
		ends[slot]++
	}
	sorted, from := make([]int64, len(l.words)), int32(0)
	for slot, n := range ends {
		m.histograms[slot].outliers = sorted[from : from+n : from+n]
		ends[slot] = from
		from += n
	}
	for i, slot := range l.slots {
		sorted[ends[slot]] = l.words[i]
		ends[slot]++
	}
	recycle.Free(&l.slots)
	recycle.Free(&l.words)
}

// histogram returns the histogram of a slot, nil if it has no words.
func (m *distributions) histogram(slot int32) *histogram {
	m.endLog()
	if int(slot) >= len(m.histograms) || m.histograms[slot].counts == nil && len(m.histograms[slot].outliers) == 0 {
		return nil
	}
	return &m.histograms[slot]
}

// growHistograms gives every slot a histogram, and returns the growth in bytes.
func (m *distributions) growHistograms() int64 {
	growth := histogramHeaderBytes * int64(len(m.multisets)-len(m.histograms))
	m.histograms = extended(m.histograms, len(m.multisets))
	m.histogramBytes += growth
	return growth
}

// addPercentileWords adds words[row] to the percentile aggregate i of slots[row], for each of the rows.
func (t *Table) addPercentileWords(i int, slots []int32, words []int64, rows []uint32) error {
	m := t.aggregators[i].(*percentile)
	growth := m.growHistograms()
	if !m.log.hasEnded && len(m.log.words)+len(rows) <= min(wordsPerSlot*len(m.histograms), int(t.budget/budgetPerLogged)) {
		return t.chargeAggregate(i, growth+m.logWords(slots, words, rows))
	}
	m.endLog()
	histograms := m.histograms
	more := int64(0)
	for _, row := range rows {
		p := &histograms[slots[row]]
		w := words[row]
		if p.increment(w) {
			continue
		}
		// A join may give one group most of the node's memory, and to charge it only after it has doubled would be too late.
		if ahead := p.largeGrowth(); ahead > 0 {
			if err := t.lease.Cover(t.used + more + ahead); err != nil {
				return err
			}
		}
		more += p.add(w)
	}
	m.histogramBytes += more
	return t.chargeAggregate(i, growth+more)
}

// AddPercentileByCode adds base + values[row] to the percentile aggregate i of slots[codes[row]], for each row in mask (nil
// selects all). Unlike AddWords it needs no arrays of rows, slots and words, which would evict the counters from the CPU
// cache.
func AddPercentileByCode[V Word](t *Table, i int, slots []int32, codes []uint8, values []V, base int64, mask []uint64) error {
	m := t.aggregators[i].(*percentile)
	growth := m.growHistograms()
	m.endLog()
	var histograms [256]*histogram
	for code, slot := range slots[:min(len(slots), len(histograms))] {
		if slot >= 0 {
			histograms[code] = &m.histograms[slot]
		}
	}
	values = values[:len(codes)]
	more := int64(0)
	if mask == nil {
		for row, code := range codes {
			p := histograms[code]
			w := base + int64(values[row])
			if !p.increment(w) {
				more += p.add(w)
			}
		}
	}
	for at, word := range mask {
		for ; word != 0; word &= word - 1 {
			row := at<<6 + bits.TrailingZeros64(word)
			p := histograms[codes[row]]
			w := base + int64(values[row])
			if !p.increment(w) {
				more += p.add(w)
			}
		}
	}
	m.histogramBytes += more
	return t.chargeAggregate(i, growth+more)
}

// mergeHistogram merges the histogram of slot from in other. If the windows are too far apart, it flushes that histogram
// into other's multiset, which the caller merges next. It returns the growth in bytes.
func (m *distributions) mergeHistogram(slot int32, other *distributions, from int32) int64 {
	o := other.histogram(from)
	if o == nil {
		return 0
	}
	growth := m.growHistograms()
	m.endLog()
	p := &m.histograms[slot]
	before := p.bytes()
	if !p.merge(o) {
		other.flushHistogram(from)
	}
	m.histogramBytes += p.bytes() - before
	return growth + p.bytes() - before
}

// flushHistogram moves a slot's histogram into its multiset, and returns the growth in bytes.
func (m *distributions) flushHistogram(slot int32) (growth int64) {
	p := m.histogram(slot)
	if p == nil {
		return 0
	}
	b := &m.multisets[slot]
	before := cap(m.multisets[slot].entries) + cap(m.scratch)
	words := p.sorted(&m.scratch)
	if len(b.entries) == 0 {
		*b = multiset{entries: words, sorted: len(words)}
	} else {
		b.entries = append(b.entries, words...)
		b.sort(&m.scratch)
	}
	freed := p.bytes()
	*p = histogram{}
	m.histogramBytes = m.histogramBytes - freed
	return valueCountBytes*int64(cap(b.entries)+cap(m.scratch)-before) - freed
}

// bytesToFlush returns what flushHistograms needs for a moment: a copy of the longest list of outliers, and as much again to sort it.
func (m *distributions) bytesToFlush() int64 {
	m.endLog()
	longest := 0
	for i := range m.histograms {
		longest = max(longest, len(m.histograms[i].outliers))
	}
	return 2 * valueCountBytes * int64(longest)
}

// flushHistograms flushes and frees all histograms.
func (m *distributions) flushHistograms() (growth int64) {
	for slot := range int32(len(m.histograms)) {
		growth += m.flushHistogram(slot)
	}
	growth -= m.histogramBytes + valueCountBytes*int64(cap(m.scratch))
	m.histograms = nil
	m.histogramBytes = 0
	m.scratch = nil
	return growth
}
