package tables

import (
	"cmp"
	"slices"

	"github.com/musterdb/muster/engine/scalar"
)

// The rules of refusals. A row of a channel's table has the dated choices about one address, or of one person. Which refusals stand
// follows from that set alone, so choices may arrive twice and in any order, and two records are joined by their union.

// ChoiceKind is what a choice says. The values are stored.
type ChoiceKind uint8

// The kinds of choices. The first four are refusals.
const (
	Unsubscribe ChoiceKind = iota + 1
	Complaint
	Block      // a bounce, or a provider's block
	Withdrawal // the attributes of the consent say no
	Subscribe  // the statement
	OptIn      // the person's own, as a provider reports it
	Unblock
	Consent    // the attributes of the consent say yes
	Erasure    // is not stored, but takes its person out of a row
	Departure  // its person has left the address, and takes the refusals along that they had brought
	SignUp     // an opt-in to a topic that is a whole mailing list, which also ends the blocks of its origin
	Return     // an opt-in from loaded history, which lifts only the unsubscribes of its own origin and topic
	Merger     // the person of the row was merged into Person. Only a restore reads it
	Separation // a restore has undone the earlier Merger with the same Person
	Retraction // is not stored, but takes the refusal with its other fields out of a row
	endOfKinds
)

// The reasons that have a meaning.
const (
	ReasonBounced    = "bounced"
	ReasonSuppressed = "suppressed"
	ReasonComplained = "complained"
	ReasonWithdrawn  = "withdrawn"
	ReasonDeclined   = "declined" // a false consent at a shared address, which was never seen true
	ReasonMerged     = "merged"   // a withdrawal under a former id, which the contact's own attributes do not show
	// ReasonUnconfirmed is that of a consent which only a new address has made false. It stays with the person, and with no address.
	ReasonUnconfirmed = "unconfirmed"
	// ReasonKeptByRestore is that of a no in events, objects or lists that a restore has discarded. Its time is that of the restore.
	ReasonKeptByRestore = "kept by restore"
	// ReasonRejectedRow is that of a no in an event that a consent reads, and that was not stored.
	ReasonRejectedRow = "rejected row"
	// reasonSeveral is that of choices with different reasons which a full row has folded.
	reasonSeveral = "several"
)

// KindOfRefusal returns the kind that a reason stands for.
func KindOfRefusal(reason string) ChoiceKind {
	switch reason {
	case ReasonBounced, ReasonSuppressed:
		return Block
	case ReasonComplained:
		return Complaint
	}
	return Unsubscribe
}

// UnknownOrigin is that of a choice from before data format 16.
const UnknownOrigin = "?"

// Choice is a dated refusal, or the end of one.
type Choice struct {
	Kind   ChoiceKind
	Time   int64 // ms
	Reason string
	Origin string // the source that has reported it, if any
	// Topic is the provider's group or audience; empty for all. That of a withdrawal identifies the consent's definition.
	Topic string
	// Person is the scalar.PersonKey of the id under which it was made; 0 if only the address is known.
	Person int64
	// Stay is set if the person has only brought the refusal from another address. It numbers their stays at this one, from 1.
	// An opt-in has 1 if it was made at another address. It then lifts only the refusals in its person's name.
	Stay int64
	// IsRepeat says that it has no date of its own, and that another refusal stood already. Reports keep the time of that one.
	IsRepeat bool
	// IsAdopted says that the row has a refusal only by a write of contacts. An address has it from a deleted contact that had brought it
	// there. A person has it from data format 16, which copied the refusals of their first address.
	IsAdopted bool
	// Postdated is by how many ms the Time of a message's no was moved, so that it follows the true consent that it has replaced.
	Postdated int64
	// Recorded is when the server got it, in ms; 0 before data format 17. All copies of a choice have the same.
	Recorded int64
	// FoldedSince is set if it stands for several repetitions, and is the Recorded of their first.
	FoldedSince int64
	// IsUndated says that it comes from a list without dates, so it was made at some time before Time.
	IsUndated bool
	// IsTombstone says that it was taken back.
	IsTombstone bool

	// These are kept only in the row of a person. Address is 0 while none is known.
	Address int64
	Medium  scalar.Medium
}

// MadeAt returns the time that counts against dated choices.
func (c Choice) MadeAt() int64 { return c.Time - c.Postdated }

// Refuses says whether the choice is a refusal.
func (c Choice) Refuses() bool { return c.Kind >= Unsubscribe && c.Kind <= Withdrawal }

// Removes says whether the choice only takes others out of a row.
func (c Choice) Removes() bool { return c.Kind == Erasure || c.Kind == Retraction || c.IsTombstone }

// IsOptIn says whether the choice is a person's own yes, with a date.
func (c Choice) IsOptIn() bool { return c.Kind == OptIn || c.Kind == SignUp || c.Kind == Return }

// IsOfAddress says whether the choice tells nothing about anybody's wish.
func (c Choice) IsOfAddress() bool { return c.Kind == Block || c.Kind == Unblock }

// IsConsentValue says whether the choice only repeats the attributes of some contact.
func (c Choice) IsConsentValue() bool {
	return c.Kind == Consent || c.Kind == Withdrawal && c.Reason != ReasonMerged
}

// IsDeclined says whether the choice lasts only while its contact has that address and that consent.
func (c Choice) IsDeclined() bool { return c.Kind == Withdrawal && c.Reason == ReasonDeclined }

// IsUnconfirmed says whether the choice has ReasonUnconfirmed.
func (c Choice) IsUnconfirmed() bool { return c.Kind == Withdrawal && c.Reason == ReasonUnconfirmed }

// IsIntent says whether the choice only notes what a write of its person was about to do. It is stored as a Departure that ends no stay,
// because a kind has four bits. Only the rows of persons have intents.
func (c Choice) IsIntent() bool { return c.Kind == Departure && c.Stay == 0 }

// IsReaction says whether reports count the choice as an unsubscribe.
func (c Choice) IsReaction() bool {
	if c.IsUndated {
		return false
	}
	return c.Kind == Unsubscribe && c.Reason != ReasonMerged && c.Reason != ReasonKeptByRestore || c.Kind == Complaint
}

// IsFromProvider says whether Origin names a source.
func (c Choice) IsFromProvider() bool { return c.Origin != "" && c.Origin != UnknownOrigin }

// Covers says whether a person's choice applies to an address. A mail provider knows nothing about text messages.
func (c Choice) Covers(medium scalar.Medium) bool { return !c.IsFromProvider() || c.Medium == medium }

// lifts says whether a choice ends a refusal in the same row. In the row of a person, all ids are that person's.
func (c Choice) lifts(refusal Choice, inRowOfPerson bool) bool {
	if c.Kind == Departure {
		return c.Person == refusal.Person && refusal.Stay != 0 && refusal.Stay <= c.Stay
	}
	// The values of a consent follow each other as they were written, and all other choices as they were made.
	if c.Time <= refusal.MadeAt() || c.Kind == Consent && c.Time <= refusal.Time {
		return false
	}
	isOwn := c.Person == refusal.Person || inRowOfPerson && c.Person != 0
	isSameTopic := c.Origin == refusal.Origin && c.Topic == refusal.Topic
	switch {
	case c.Kind == Subscribe:
		return c.Person == 0 || isOwn
	case c.Kind == Consent:
		isUnderItsID := c.Person != 0 && c.Topic == ""
		return refusal.Kind == Withdrawal && c.Person == refusal.Person && (isUnderItsID || refusal.IsConsentValue())
	case (c.Kind == Unblock || c.Kind == SignUp) && refusal.Kind == Block:
		return isSameTopic || refusal.Topic == "" && (refusal.Origin == c.Origin || refusal.Origin == UnknownOrigin)
	case !c.IsOptIn(), refusal.Kind == Complaint, c.Kind == Return && (refusal.Kind != Unsubscribe || !isSameTopic):
		return false
	case refusal.Kind == Block:
		return isSameTopic
	case !isOwn && (refusal.Person != 0 || c.Stay != 0):
		return false
	}
	return c.Topic == "" || isSameTopic || refusal.Topic == SomeTopic && c.Origin == refusal.Origin
}

// replaces says whether a choice makes another needless.
func (c Choice) replaces(other Choice) bool {
	// An adoption may be undone, so nothing else must depend on it.
	if c.IsAdopted {
		return c == other
	}
	if c.endsBefore(other) || c.IsRepeat && !other.IsRepeat {
		return false
	}
	// The upgrade finds the event of which an older release has kept only the time.
	if other.Origin == UnknownOrigin && c.IsFromProvider() {
		return c.Time == other.Time && c.Refuses() == other.Refuses()
	}
	if c.Recorded != 0 || other.Recorded != 0 {
		return c.includes(other)
	}
	return c.subsumes(other) // as the nodes and the logs of data format 16 have it
}

// endsBefore says whether a departure can end a choice, and leave another.
func (c Choice) endsBefore(other Choice) bool {
	return c.Stay != 0 && (other.Stay == 0 || other.Stay > c.Stay)
}

// subsumes says whether a choice says the same as another, no earlier.
func (c Choice) subsumes(other Choice) bool {
	isSameAddress := c.Address == other.Address && c.Medium == other.Medium
	addsAddress := other.Address == 0 && c.Address != 0 && other.Covers(c.Medium)
	return c.Kind == other.Kind && c.Person == other.Person && c.Origin == other.Origin && c.Topic == other.Topic &&
		(isSameAddress || addsAddress) && c.Time >= other.Time && c.MadeAt() >= other.MadeAt() && !c.endsBefore(other)
}

// retracts says whether a Retraction removes a choice.
func (c Choice) retracts(other Choice) bool {
	c.Kind = other.Kind
	return c == other && other.Refuses()
}

// Choices is the content of a row. It is never changed in place.
type Choices struct {
	OfPerson  bool
	All       []Choice // the latest first
	TakenBack []Choice // tombstones, in the same order
}

// Lifter returns the choice that has ended a refusal for the addresses of a medium.
func (cs Choices) Lifter(refusal Choice, medium scalar.Medium) (Choice, bool) {
	for i := range cs.All {
		c := &cs.All[i]
		if !c.Refuses() && (!cs.OfPerson || c.Covers(medium)) && c.lifts(refusal, cs.OfPerson) {
			return *c, true
		}
	}
	return Choice{}, false
}

// Standing returns the refusals that nothing has lifted for the addresses of a medium.
func (cs Choices) Standing(medium scalar.Medium) (standing []Choice) {
	for i := range cs.All {
		if cs.stands(&cs.All[i], medium) {
			standing = append(slices.Grow(standing, len(cs.All)-i), cs.All[i])
		}
	}
	return standing
}

func (cs Choices) stands(c *Choice, medium scalar.Medium) bool {
	if !c.Refuses() || cs.OfPerson && (c.IsOfAddress() || !c.Covers(medium)) {
		return false
	}
	_, lifted := cs.Lifter(*c, medium)
	return !lifted
}

// refusesAnywhere says whether StandingAnywhere has a refusal.
func (cs Choices) refusesAnywhere() bool {
	for i := range cs.All {
		c := &cs.All[i]
		if cs.stands(c, scalar.OtherMedium) || cs.stands(c, scalar.Email) || cs.stands(c, scalar.Phone) {
			return true
		}
	}
	return false
}

// CurrentStay returns the number of a person's stay at the address of a row.
func (cs Choices) CurrentStay(person int64) int64 {
	for _, c := range cs.All {
		if c.Kind == Departure && c.Person == person {
			return c.Stay + 1
		}
	}
	return 1
}

// StandingAnywhere is Standing for all media. It may have a refusal more than once.
func (cs Choices) StandingAnywhere() []Choice {
	if !cs.OfPerson {
		return cs.Standing(scalar.OtherMedium)
	}
	return slices.Concat(cs.Standing(scalar.OtherMedium), cs.Standing(scalar.Email), cs.Standing(scalar.Phone))
}

// With returns the choices with some more.
func (cs Choices) With(more ...Choice) Choices {
	for _, c := range more {
		if !cs.OfPerson {
			c.Address = 0
			c.Medium = scalar.OtherMedium
		}
		switch {
		case c.IsTombstone:
			cs = cs.withTombstone(c).bounded()
		case cs.hasTakenBack(c), c.IsIntent() && !cs.OfPerson:
		case c.Kind == Erasure:
			cs = cs.without(c.Person)
		case c.Kind == Retraction:
			cs.All = slices.DeleteFunc(slices.Clone(cs.All), c.retracts)
		case !slices.ContainsFunc(cs.All, func(stored Choice) bool { return stored.replaces(c) }):
			withRoom := append(make([]Choice, 0, len(cs.All)+1), cs.All...)
			cs.All = append(slices.DeleteFunc(withRoom, c.replaces), c)
			slices.SortFunc(cs.All, latestFirst)
			cs = cs.folded(c).bounded()
		}
	}
	return cs
}

func latestFirst(a, b Choice) int {
	return cmp.Or(cmp.Compare(b.Time, a.Time), cmp.Compare(a.Kind, b.Kind), cmp.Compare(a.Person, b.Person), cmp.Compare(a.Address, b.Address),
		cmp.Compare(a.Medium, b.Medium), cmp.Compare(a.Origin, b.Origin), cmp.Compare(a.Topic, b.Topic), cmp.Compare(a.Stay, b.Stay),
		cmp.Compare(a.flags(), b.flags()), cmp.Compare(a.Postdated, b.Postdated), cmp.Compare(b.Recorded, a.Recorded),
		cmp.Compare(a.FoldedSince, b.FoldedSince), cmp.Compare(a.Reason, b.Reason))
}

// without returns what the erasure of a person leaves: their standing refusals and opt-ins, as those of the address.
func (cs Choices) without(person int64) Choices {
	left := Choices{OfPerson: cs.OfPerson}
	if cs.OfPerson {
		return left
	}
	standing := cs.StandingAnywhere()
	for _, c := range cs.All {
		switch {
		case c.Person != person:
			left = left.With(c)
		case c.IsOptIn() && c.Stay == 0, slices.Contains(standing, c) && !c.IsDeclined():
			c.IsAdopted = c.Stay != 0
			c.Person = 0
			c.Stay = 0
			left = left.With(c)
		}
	}
	return left.withTombstonesAfterErasure(cs.TakenBack, person)
}

// maxChoices bounds a row, such as that of a placeholder which thousands of contacts have as their address.
const maxChoices = 64

// bounded makes room in a full row, and lifts nothing by that. It first folds, or else forgets all that does not stand. If that is not
// enough, the oldest refusals become one that only SUBSCRIBE lifts.
func (cs Choices) bounded() Choices {
	room := max(0, maxChoices-len(cs.All))
	cs.TakenBack = cs.TakenBack[:min(room, len(cs.TakenBack))]
	if len(cs.All) > maxChoices {
		cs = cs.foldedAcrossReasons()
	}
	if len(cs.All) <= maxChoices {
		return cs
	}
	standing := cs.StandingAnywhere()
	cs.All = slices.DeleteFunc(cs.All, func(c Choice) bool { return !slices.Contains(standing, c) })
	if len(cs.All) > maxChoices {
		latestOfOldest := cs.All[maxChoices-1]
		cs.All = append(cs.All[:maxChoices-1], Choice{Kind: Complaint, Time: latestOfOldest.Time, Reason: latestOfOldest.Reason})
	}
	return cs
}

// Standing is all that a channel has recorded about a recipient.
type Standing struct {
	Person, Address Choices
	Medium          scalar.Medium
}

// Refusals returns those that stand.
func (s Standing) Refusals() []Choice {
	return append(s.Address.Standing(s.Medium), s.Person.Standing(s.Medium)...)
}

// telling is Refusals. For a contact without consent, withdrawals are left out, since they would only say so again.
func (s Standing) telling(consents bool) []Choice {
	return slices.DeleteFunc(s.Refusals(), func(c Choice) bool { return !consents && c.IsConsentValue() })
}

// Deciding returns the telling refusal that is the hardest to lift, or else the latest choice that lifts any, or the zero Choice.
func (s Standing) Deciding(consents bool) Choice {
	refusals := s.telling(consents)
	if len(refusals) > 0 {
		rank := func(c Choice) int {
			return slices.Index([]ChoiceKind{Complaint, Unsubscribe, Block, Withdrawal}, c.Kind)
		}
		return slices.MinFunc(refusals, func(a, b Choice) int { return cmp.Or(rank(a)-rank(b), latestFirst(a, b)) })
	}
	var latest Choice
	for i, c := range slices.Concat(s.Address.All, s.Person.All) {
		applies := i < len(s.Address.All) || c.Covers(s.Medium)
		if applies && !c.Refuses() && !c.IsConsentValue() && !c.IsIntent() && c.Time > latest.Time {
			latest = c
		}
	}
	return latest
}

// SomeTopic is the Topic of a refusal that a provider infers from an earlier one, without saying which topic was left. The person's opt-in
// to any topic of that provider lifts it. It is stored.
const SomeTopic = "*"
