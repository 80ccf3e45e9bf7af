package tables

import (
	"cmp"
	"slices"
)

// Any choice may be taken back, and the earlier ones must then count again. So one with a time of recording replaces no other, and one
// that is taken back leaves a tombstone, which keeps a union with an older row from restoring it.

// String returns the name of a kind in answers. It is empty for those that only keep the record's own books.
func (k ChoiceKind) String() string {
	return [endOfKinds]string{
		Unsubscribe: "unsubscribe", Complaint: "complaint", Block: "block", Withdrawal: "withdrawal", Subscribe: "subscribe",
		OptIn: "opt_in", SignUp: "opt_in", Return: "opt_in", Unblock: "unblock", Consent: "consent",
	}[k]
}

// IsCopyOf says whether two stored choices come from one report, under whatever person or address.
func (c Choice) IsCopyOf(other Choice) bool {
	return c.Recorded == other.Recorded && c.FoldedSince == other.FoldedSince && c.Repeats(other)
}

// Repeats is IsCopyOf, whenever the two were recorded.
func (c Choice) Repeats(other Choice) bool {
	isSameKind := c.Kind == other.Kind || c.IsOptIn() && other.IsOptIn()
	return isSameKind && c.Time == other.Time && c.Reason == other.Reason && c.Origin == other.Origin && c.Topic == other.Topic
}

// withoutTimes returns what all repetitions of a choice have in common.
func (c Choice) withoutTimes() Choice {
	c.Time = 0
	c.Postdated = 0
	c.Recorded = 0
	c.FoldedSince = 0
	c.IsRepeat = false
	return c
}

// SpansRecordings says whether a choice was folded from some that were recorded at different times.
func (c Choice) SpansRecordings() bool { return c.firstRecorded() != c.Recorded }

func (c Choice) firstRecorded() int64 { return cmp.Or(c.FoldedSince, c.Recorded) }

// includes says whether a choice is another, or was folded from it.
func (c Choice) includes(other Choice) bool {
	if !c.subsumes(other) || c.Reason != other.Reason {
		return false
	}
	if c.FoldedSince == 0 {
		return c.IsCopyOf(other)
	}
	return c.IsUndated == other.IsUndated && c.FoldedSince <= other.firstRecorded() && other.Recorded <= c.Recorded
}

// folded bounds the repetitions of a choice, such as those of a nightly file. It keeps the first and the last two, and makes those
// between them one, which refuses or lifts all that any of them did.
func (cs Choices) folded(added Choice) Choices {
	const keptLatest = 2
	const kept = 1 + 1 + keptLatest
	if len(cs.All) <= kept {
		return cs
	}
	repetitions := slices.DeleteFunc(slices.Clone(cs.All), func(c Choice) bool { return c.Recorded == 0 || c.withoutTimes() != added.withoutTimes() })
	if len(repetitions) <= kept {
		return cs
	}
	slices.SortFunc(repetitions, firstRecordedFirst)
	return cs.asOne(repetitions[1:len(repetitions)-keptLatest], added.Reason)
}

func firstRecordedFirst(a, b Choice) int {
	return cmp.Or(cmp.Compare(a.Recorded, b.Recorded), latestFirst(b, a))
}

// foldedAcrossReasons frees one place of a full row, if three choices differ only in their times and reasons, as those of daily lists do.
// The first stays. The next two get a reason of their own, so that taking back one list does not take the other along.
func (cs Choices) foldedAcrossReasons() Choices {
	alike := map[Choice][]Choice{}
	for _, c := range slices.SortedFunc(slices.Values(cs.All), firstRecordedFirst) {
		hasMeaningfulReason := c.IsConsentValue() || c.Reason == ReasonMerged || c.Reason == ReasonKeptByRestore
		if c.Recorded == 0 || hasMeaningfulReason {
			continue
		}
		common := c.withoutTimes()
		common.Reason = ""
		alike[common] = append(alike[common], c)
		if len(alike[common]) == 3 {
			return cs.asOne(alike[common][1:], reasonSeveral)
		}
	}
	return cs
}

// asOne replaces some choices, in the order of their recording, by one.
func (cs Choices) asOne(between []Choice, reason string) Choices {
	one := between[0]
	one.Reason = reason
	for _, c := range between[1:] {
		madeAt := max(one.MadeAt(), c.MadeAt())
		one.FoldedSince = min(one.firstRecorded(), c.firstRecorded())
		one.Recorded = c.Recorded
		one.Time = max(one.Time, c.Time)
		one.Postdated = one.Time - madeAt
		one.IsRepeat = one.IsRepeat && c.IsRepeat
	}
	cs.All = slices.DeleteFunc(cs.All, func(c Choice) bool { return slices.Contains(between, c) })
	cs.All = append(cs.All, one)
	slices.SortFunc(cs.All, latestFirst)
	return cs
}

// Tombstone returns what takes a choice back when it is added to its row.
func (c Choice) Tombstone() Choice {
	c.IsTombstone = true
	return c
}

// Stored returns the choices and the tombstones of a row.
func (cs Choices) Stored() []Choice { return append(slices.Clip(cs.All), cs.TakenBack...) }

func (cs Choices) hasTakenBack(c Choice) bool {
	return slices.ContainsFunc(cs.TakenBack, func(tombstone Choice) bool { return tombstone.includes(c) })
}

func (cs Choices) withTombstone(tombstone Choice) Choices {
	cs.All = slices.DeleteFunc(slices.Clone(cs.All), tombstone.includes)
	if !slices.Contains(cs.TakenBack, tombstone) {
		cs.TakenBack = append(slices.Clone(cs.TakenBack), tombstone)
		slices.SortFunc(cs.TakenBack, latestFirst)
	}
	return cs
}

// withTombstonesAfterErasure takes a person out of some tombstones, and adds them. It drops those that could then hit somebody else's
// copy of the same report.
func (cs Choices) withTombstonesAfterErasure(tombstones []Choice, person int64) Choices {
	for _, tombstone := range tombstones {
		if tombstone.Person == person {
			tombstone.Person = 0
			tombstone.Stay = 0
		}
		if tombstone.Person != 0 || !slices.ContainsFunc(cs.All, tombstone.IsCopyOf) {
			cs = cs.With(tombstone)
		}
	}
	return cs
}

// Earliest returns the first of the refusals from which Deciding chooses, or the zero Choice.
func (s Standing) Earliest(consents bool) Choice {
	refusals := s.telling(consents)
	if len(refusals) == 0 {
		return Choice{}
	}
	return slices.MaxFunc(refusals, latestFirst)
}
