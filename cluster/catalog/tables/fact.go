package tables

import (
	"cmp"
	"encoding/base64"
	"slices"

	"github.com/musterdb/muster/engine/scalar"
)

// The record of a base is a set of facts. A fact is never changed: it is only added, taken back or erased. So facts may arrive twice and
// in any order, and two records are joined by their union. cluster/catalog/reach says what follows from them.
//
// The table is the index of the set: the row of an address or a person has the facts about it.

// FactsTable names the table of facts. No channel has a capital in its name.
const FactsTable = "Choices"

// The kinds that only facts have. They keep the record's own books, and no listing shows them. The values are stored.
const (
	Arrival     ChoiceKind = endOfKinds + iota // its person has come to its address, or has begun to say no there
	Deletion                                   // its person was deleted at its address
	Recreation                                 // the id of a deleted person is in use again
	Lapse                                      // the consent of its person was true, and is now without an answer
	Release                                    // the consent from which its person has withdrawn is no longer the channel's
	Opening                                    // its channel was created beside the one in Topic, or while the source Origin named another
	Completion                                 // the record has all that an older release had stored
	Expectation                                // a dump knows its address as one of its person's
	Recognition                                // the contact with the id of its person has come to an address of their Awaited facts
	endOfFactKinds
)

// Traits qualify a fact. The values are stored.
type Traits uint32

// The traits.
const (
	TakesBack        Traits = 1 << iota // it is the tombstone of the fact with its other fields
	OnlyPerson                          // it binds its person to a fact of its address, and is not in the row of that
	OnlyAddress                         // it is not in the row of its person
	Guessed                             // it named no contact, and its person had its address when it arrived
	OfDeleted                           // it is Guessed, and only deleted contacts had its address
	Undated                             // it comes from a list without dates, so it was made at some time before Time
	Repeat                              // it has no date of its own, and another refusal stood already
	MadeNow                             // it was given no time, and so overrules all earlier choices
	Consenting                          // of a SUBSCRIBE: the attributes of its person's consent said yes
	OfRows                              // of a consent value: it is in events, objects or static segments, and not in attributes
	Dated                               // of a consent value: its Time is that of an event
	Dropped                             // of a withdrawal: a merge has discarded the value, so the target's yes is no answer to it
	Lifting                             // of a yes: it has ended a withdrawal
	Lasting                             // of a yes: it is from an older release, whose restores have kept it
	Inherited                           // data format 16 gave it to its person, who came to an address that was already refused
	ConsentingInRows                    // of a SUBSCRIBE: the other terms of that consent did not say no
	Awaited                             // it is from a dump, and counts only after the Recognition of its person
	OfOptOuts                           // of a value OfRows: it is that of terms such as NOT DID optout
	OfLastEvents                        // of a value OfRows: it is that of terms such as last(consent).given
)

// PartOfConsent has the traits that say which terms of a consent a value is of. Only a yes of the same terms answers a withdrawal.
const PartOfConsent = OfRows | OfOptOuts | OfLastEvents

// SerialsPerMs is the resolution of Fact.Serial.
const SerialsPerMs = 1000

// Fact is a dated choice, a link between two ids, or a note about a contact.
type Fact struct {
	Kind   ChoiceKind
	Medium scalar.Medium // of Address, or of the provider that has reported it
	Traits Traits
	Time   int64 // when it was made, ms
	// Serial orders the facts as they were recorded, and is about the time of that in µs. It is 0 for some of older releases.
	Serial int64
	// FoldedSince is set if it stands for several repetitions, and is the Serial of their first.
	FoldedSince int64

	Person  int64 // a scalar.PersonKey, or 0
	Address int64 // the Key of a scalar.Address, or 0
	// Other is the target of a Merger or a Separation. A Guessed refusal has the Serial of its person's Arrival, if they came to an address
	// that was refused. A choice from an older release has the former id under which it was made.
	Other int64

	Channel string // empty for all, including later ones
	Reason  string
	Origin  string // the source that has reported it, if any
	// Topic is the provider's group or audience; empty for all. That of a withdrawal identifies the consent's definition, and is empty
	// if the consent was never seen true.
	Topic string
}

// Is says whether the fact has one of some traits.
func (f *Fact) Is(traits Traits) bool { return f.Traits&traits != 0 }

// Part returns the fact's traits among PartOfConsent. It is 0 for a value in attributes.
func (f *Fact) Part() Traits { return f.Traits & PartOfConsent }

// Refuses says whether the fact is a refusal.
func (f *Fact) Refuses() bool { return f.Kind >= Unsubscribe && f.Kind <= Withdrawal }

// IsOptIn says whether the fact is a person's own yes, with a date.
func (f *Fact) IsOptIn() bool { return f.Kind == OptIn || f.Kind == SignUp || f.Kind == Return }

// Lifts says whether the fact is of a kind that ends refusals by its date.
func (f *Fact) Lifts() bool { return f.IsOptIn() || f.Kind == Subscribe || f.Kind == Unblock }

// IsLink says whether the fact joins or separates two ids.
func (f *Fact) IsLink() bool { return f.Kind == Merger || f.Kind == Separation }

// IsData says whether the fact only repeats what was written to a contact. A restore undoes it with that write.
func (f *Fact) IsData() bool {
	return f.Kind == Consent && !f.Is(Lasting) || f.Kind == Arrival || f.Kind == Deletion || f.Kind == Recreation || f.Kind == Lapse
}

// IsFromProvider says whether Origin names a source.
func (f *Fact) IsFromProvider() bool { return f.Origin != "" && f.Origin != UnknownOrigin }

// Recorded returns when the server got the fact, in ms.
func (f *Fact) Recorded() int64 { return f.Serial / SerialsPerMs }

// SpansRecordings says whether the fact was folded from some that were recorded at different times.
func (f *Fact) SpansRecordings() bool { return f.firstSerial() != f.Serial }

func (f *Fact) firstSerial() int64 { return cmp.Or(f.FoldedSince, f.Serial) }

// Repeats says whether two facts say the same, of whomever and whenever they were recorded.
func (f *Fact) Repeats(other *Fact) bool {
	isSameKind := f.Kind == other.Kind || f.IsOptIn() && other.IsOptIn()
	return isSameKind && f.Time == other.Time && f.Reason == other.Reason && f.Origin == other.Origin && f.Topic == other.Topic
}

// IsOfSameReport says whether two facts come from one report, which may have concerned several persons, addresses and channels.
func (f *Fact) IsOfSameReport(other *Fact) bool { return f.Serial == other.Serial && f.Repeats(other) }

// Keys returns those of the rows that have the fact. Either may be 0.
func (f *Fact) Keys() [2]int64 {
	switch {
	case f.IsLink():
		return [2]int64{f.Person, f.Other}
	case f.Is(OnlyPerson):
		return [2]int64{0, f.Person}
	case f.Is(OnlyAddress):
		return [2]int64{f.Address, 0}
	}
	return [2]int64{f.Address, f.Person}
}

// TakenBackOn returns the tombstone of a fact for one channel, or with its own Channel for all that it is on.
func (f Fact) TakenBackOn(channel string) Fact {
	f.Traits |= TakesBack
	f.Channel = channel
	return f
}

// Hides says whether the fact is a tombstone of another, on its own channel.
func (f *Fact) Hides(other *Fact) bool {
	if !f.Is(TakesBack) || other.Is(TakesBack) || f.Channel != other.Channel && other.Channel != "" {
		return false
	}
	target := *f
	target.Traits &^= TakesBack
	target.Channel = other.Channel
	return target.includes(other)
}

// withoutTimes returns what all repetitions of a fact have in common.
func (f Fact) withoutTimes() Fact {
	f.Time, f.Serial, f.FoldedSince = 0, 0, 0
	f.Traits &^= Repeat | Lifting
	return f
}

// includes says whether a fact is another, or was folded from it.
func (f *Fact) includes(other *Fact) bool {
	if f.FoldedSince == 0 {
		return *f == *other
	}
	return f.FoldedSince <= other.firstSerial() && other.Serial <= f.Serial && other.Time <= f.Time && f.withoutTimes() == other.withoutTimes()
}

func compareFacts(a, b Fact) int {
	if a.Serial != b.Serial {
		return cmp.Compare(a.Serial, b.Serial)
	}
	return cmp.Or(cmp.Compare(a.Time, b.Time), cmp.Compare(a.Kind, b.Kind), cmp.Compare(a.Person, b.Person), cmp.Compare(a.Address, b.Address),
		cmp.Compare(a.Channel, b.Channel), cmp.Compare(a.Traits, b.Traits), cmp.Compare(a.Medium, b.Medium), cmp.Compare(a.Other, b.Other),
		cmp.Compare(a.FoldedSince, b.FoldedSince), cmp.Compare(a.Origin, b.Origin), cmp.Compare(a.Topic, b.Topic), cmp.Compare(a.Reason, b.Reason))
}

// Facts is the content of a row, in the order of recording. It is never changed in place.
type Facts []Fact

// With returns the row of a key with one more fact. That is fs itself if it changes nothing.
func (fs Facts) With(key int64, f Fact) (_ Facts, isChanged bool) {
	if f.Kind == Erasure {
		return fs.without(f.Person)
	}
	for i := range fs {
		if old := &fs[i]; old.includes(&f) || old.Channel == f.Channel && old.Hides(&f) {
			return fs, false
		}
	}
	next := make(Facts, 0, len(fs)+1)
	for i := range fs {
		if old := &fs[i]; !f.includes(old) && (old.Channel != f.Channel || !f.Hides(old)) {
			next = append(next, *old)
		}
	}
	at, _ := slices.BinarySearchFunc(next, f, compareFacts)
	return slices.Insert(next, at, f).folded(f).bounded(key, f.Channel), true
}

// IsAwaiting says whether the row of a person has Awaited facts that do not count yet.
func (fs Facts) IsAwaiting() bool {
	return slices.ContainsFunc(fs, func(f Fact) bool { return f.Is(Awaited) }) && !slices.ContainsFunc(fs, func(f Fact) bool { return f.Kind == Recognition })
}

// Encode returns some facts in the row of a key as a text of letters, digits, - and _. Their order and duplicates do not change it.
func (fs Facts) Encode(key int64) string {
	sorted := Facts(slices.Compact(slices.SortedFunc(slices.Values(fs), compareFacts)))
	return base64.RawURLEncoding.EncodeToString(sorted.appendEncoded(nil, key))
}

// DecodeFacts reads what Encode has written.
func DecodeFacts(key int64, encoded string) (Facts, error) { return decodeFacts(key, encoded) }

// erasedID stands for a former id that was erased, while its merge target was not.
const erasedID = CompletionKey

func (fs Facts) without(person int64) (_ Facts, isChanged bool) {
	if !slices.ContainsFunc(fs, func(f Fact) bool { return f.Person == person || f.Other == person }) {
		return fs, false
	}
	left := slices.DeleteFunc(slices.Clone(fs), func(f Fact) bool { return f.Person == person || f.IsLink() && f.Other == person })
	for i := range left {
		if left[i].Other == person {
			left[i].Other = erasedID
		}
	}
	return left, true
}
