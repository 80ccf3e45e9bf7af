package tables

import (
	"slices"
)

// A row must stay small, however often a list is repeated and however many contacts have a placeholder as their address. Making room
// never frees anybody.

const (
	// maxFactsOnChannel does not count links, openings and what recognises a person of a dump.
	maxFactsOnChannel = 64
	// maxFactsBytes keeps an encoded row within schema.MaxTableRow.
	maxFactsBytes = 40 << 10
)

func (f *Fact) isStructure() bool {
	return f.IsLink() || f.Kind == Opening || f.Kind == Completion || f.Kind == Expectation || f.Kind == Recognition
}

// folded bounds the repetitions of a fact, such as those of a nightly file. It keeps the first and the last two, and makes those between
// them one, which refuses or lifts all that any of them did. It may overwrite fs.
func (fs Facts) folded(added Fact) Facts {
	const keptLatest = 2
	const kept = 1 + 1 + keptLatest
	if len(fs) <= kept || added.isStructure() || added.Is(TakesBack) {
		return fs
	}
	var repetitions []int
	for i := range fs {
		if fs[i].Serial != 0 && fs[i].withoutTimes() == added.withoutTimes() {
			repetitions = append(repetitions, i)
		}
	}
	for ; len(repetitions) > kept; repetitions = repetitions[1:] {
		fs[repetitions[2]] = fs[repetitions[2]].joined(fs[repetitions[1]])
		fs[repetitions[1]].Kind = 0
		repetitions[1] = repetitions[0]
	}
	return slices.DeleteFunc(fs, func(f Fact) bool { return f.Kind == 0 })
}

// joined returns one fact that stands for an earlier one too.
func (f Fact) joined(earlier Fact) Fact {
	f.FoldedSince = min(f.firstSerial(), earlier.firstSerial())
	f.Time = max(f.Time, earlier.Time)
	f.Traits &^= Repeat &^ earlier.Traits
	return f
}

// bounded makes room in the row of a key that has just got a fact on a channel. It may overwrite fs.
func (fs Facts) bounded(key int64, channel string) Facts {
	if len(fs) <= maxFactsOnChannel/2 { // so many of the longest facts fit
		return fs
	}
	isOnChannel := func(f *Fact) bool { return f.Channel == channel && !f.isStructure() }
	for fs.count(isOnChannel) > maxFactsOnChannel {
		fs = fs.withoutOne(key, isOnChannel)
	}
	for len(fs.appendEncoded(nil, key)) > maxFactsBytes {
		fs = fs.withoutOne(key, func(*Fact) bool { return true })
	}
	return fs
}

func (fs Facts) count(counts func(*Fact) bool) (n int) {
	for i := range fs {
		if counts(&fs[i]) {
			n++
		}
	}
	return n
}

// withoutOne has one fact fewer among some, of which there are at least two. It takes the step that loses least.
func (fs Facts) withoutOne(key int64, among func(*Fact) bool) Facts {
	oldest := func(test func(*Fact) bool) int {
		return slices.IndexFunc(fs, func(f Fact) bool { return among(&f) && test(&f) })
	}
	if i := oldest(func(f *Fact) bool { return f.Is(TakesBack) && f.Refuses() || f.Kind == Arrival }); i >= 0 {
		return slices.Delete(fs, i, i+1)
	}
	// The first of its like stays. The next two get a reason of their own, so that taking back one list does not take the other along.
	alike := map[Fact][]int{}
	for i := range fs {
		if !among(&fs[i]) || fs[i].isStructure() {
			continue
		}
		common := fs[i].vaguely(key).withoutTimes()
		alike[common] = append(alike[common], i)
		if some := alike[common]; len(some) == 3 {
			fs[i] = fs[i].vaguely(key).joined(fs[some[1]])
			return slices.Delete(fs, some[1], some[1]+1)
		}
	}
	for _, isTombstone := range []bool{false, true} {
		if i := oldest(func(f *Fact) bool { return !f.Refuses() && !f.isStructure() && f.Is(TakesBack) == isTombstone }); i >= 0 {
			lost := fs[i]
			return slices.DeleteFunc(fs, func(f Fact) bool { return f == lost || lost.Hides(&f) })
		}
	}
	first := oldest((*Fact).Refuses)
	second := oldest(func(f *Fact) bool { return f.Refuses() && first >= 0 && *f != fs[first] })
	if second < 0 {
		i := oldest(func(*Fact) bool { return true })
		return slices.Delete(fs, i, i+1)
	}
	// Only SUBSCRIBE lifts a complaint, so it stands for any two refusals.
	one := Fact{Kind: Complaint, Time: max(fs[first].Time, fs[second].Time), Serial: fs[second].Serial, Reason: reasonSeveral}
	one.Person, one.Address = min(key, 0), max(key, 0)
	if fs[first].Channel == fs[second].Channel {
		one.Channel = fs[first].Channel
	}
	fs[second] = one
	return slices.Delete(fs, first, first+1)
}

// vaguely returns a fact without its reason, and without what it says of other rows than that of a key.
func (f Fact) vaguely(key int64) Fact {
	hasMeaningfulReason := f.Kind == Withdrawal || f.Reason == ReasonKeptByRestore || f.Reason == ReasonRejectedRow
	if !hasMeaningfulReason {
		f.Reason = reasonSeveral
	}
	if key > 0 {
		f.Person, f.Other = 0, 0
		f.Traits &^= Guessed | OfDeleted | OnlyAddress
	}
	return f
}
