package consent

import (
	"cmp"
	"slices"

	"github.com/musterdb/muster/cluster/catalog/tables"
	"github.com/musterdb/muster/engine/scalar"
)

// edit collects the changes of one table. Its reads see them.
type edit struct {
	name    string
	stored  *tables.Table
	changed map[int64]tables.Choices
	// lastPerson and lastAddress cache the latest reads of stored.
	lastPerson, lastAddress decodedRow
	// retractions are stored before the changed rows, since those can only add.
	retractions []tables.Row
	clock       int64
	// messageTime is when the message at hand was made, or 0. Its consent is later than the values that it has replaced, and no other choice.
	messageTime int64
	// isUpgrading says that the record may lack what an older release has left: see upgrade.go.
	isUpgrading bool

	hasRow func(key int64) bool // a quick test of stored; only in a dry run
}

func (e *edit) choices(key int64) tables.Choices {
	if choices, ok := e.changed[key]; ok {
		return choices
	}
	return e.storedChoices(key)
}

// decodedRow is a row of the stored table.
type decodedRow struct {
	key     int64
	choices tables.Choices
}

// storedChoices returns a row as it was before the edit. One report asks for its person and its address about ten times.
func (e *edit) storedChoices(key int64) tables.Choices {
	if key == 0 {
		return tables.Choices{}
	}
	last := &e.lastAddress
	if key < 0 {
		last = &e.lastPerson
	}
	if last.key != key {
		*last = decodedRow{key, e.stored.Choices(key)}
	}
	return last.choices
}

func (e *edit) has(key int64) bool { return e.choices(key).All != nil }

func (e *edit) standing(r scalar.Recipient) tables.Standing {
	s := tables.Standing{Person: e.choices(r.Person), Address: e.choices(r.Address.Key), Medium: r.Address.Medium}
	if r.Address.Spelled != r.Address.Key {
		s.Address = s.Address.With(e.choices(r.Address.Spelled).All...)
	}
	return s
}

// add stores choices in one row. The key 0 is that of a blank address, and of no person.
func (e *edit) add(key int64, more ...tables.Choice) {
	old := e.choices(key)
	next := old.With(more...)
	if key == 0 || slices.Equal(next.All, old.All) {
		return
	}
	e.changed[key] = next
	if next.OfPerson {
		e.liftAtAddresses(key, next, more)
	}
}

// retract takes a refusal out of one row.
func (e *edit) retract(key int64, refusal tables.Choice) {
	e.retractions = append(e.retractions, tables.RetractionRow(key, refusal))
	refusal.Kind = tables.Retraction
	e.changed[key] = e.choices(key).With(refusal)
}

// liftAtAddresses ends each refusal that a person has taken back at its address too. The address may be a former one, and its row does
// not know which ids are the same person.
func (e *edit) liftAtAddresses(person int64, ofPerson tables.Choices, added []tables.Choice) {
	// A SUBSCRIBE that does not name the person may be a housemate's, who cannot speak for other addresses.
	ofPerson.All = slices.DeleteFunc(slices.Clone(ofPerson.All), func(c tables.Choice) bool { return c.Kind == tables.Subscribe && c.Person == 0 })
	for _, refusal := range ofPerson.All {
		if !refusal.Refuses() || refusal.Person == 0 {
			continue
		}
		lifter, lifted := ofPerson.Lifter(refusal, refusal.Medium)
		// A SUBSCRIBE from before a merge was not about the address of its source.
		if lifted && (lifter.Kind != tables.Subscribe || refusal.Person == person || slices.Contains(added, lifter)) {
			lifter.Person = refusal.Person
			if lifter.Kind == tables.SignUp && lifter.Address != refusal.Address {
				lifter.Kind = tables.OptIn // it does not show that this address works
			}
			isFromElsewhere := lifter.IsOptIn() && lifter.Address != 0 && lifter.Address != refusal.Address
			if isFromElsewhere && !e.ownsNamelessRefusals(ofPerson, refusal.Address) {
				lifter.Stay = 1
			}
			e.add(refusal.Address, lifter)
		}
	}
}

// ownsNamelessRefusals says whether an address has standing refusals that name nobody, and a person has a copy of each. They then had
// the address when it refused.
func (e *edit) ownsNamelessRefusals(ofPerson tables.Choices, address int64) (owns bool) {
	for _, c := range e.choices(address).StandingAnywhere() {
		if c.Person != 0 || c.IsOfAddress() {
			continue
		}
		if !ofPerson.Knows(c) {
			return false
		}
		owns = true
	}
	return owns
}

// record stores a choice under the address and the person of a recipient. Either may be missing.
func (e *edit) record(c tables.Choice, r scalar.Recipient) {
	if r.Address.Key != 0 {
		c.Address = r.Address.Key
		c.Medium = r.Address.Medium
	}
	e.add(r.Address.Key, c)
	if e.choices(r.Address.Spelled).All != nil {
		e.add(r.Address.Spelled, c)
	}
	// A block waits with the person only until a channel says what their address is.
	if !c.IsOfAddress() || c.Address == 0 {
		e.add(r.Person, c)
	}
}

// asLatest dates a choice so that it overrules those of some recipients, whatever the clocks say. A refusal wins at equal times.
func (e *edit) asLatest(c tables.Choice, recipients ...scalar.Recipient) tables.Choice {
	madeAt := min(cmp.Or(e.messageTime, e.clock), e.clock)
	c.Time = madeAt
	for _, r := range recipients {
		s := e.standing(r)
		for _, old := range slices.Concat(s.Address.All, s.Person.All) {
			switch {
			case old.Refuses() == c.Refuses(), e.messageTime != 0 && !old.IsConsentValue():
			case c.Refuses():
				c.Time = max(c.Time, old.Time)
			default:
				c.Time = max(c.Time, old.Time+1)
			}
		}
	}
	if e.messageTime != 0 && c.Refuses() {
		c.Postdated = c.Time - madeAt
	}
	return e.recordedAt(e.clock, c, recipients)
}

// link completes the choices from before the address of a person was known. It gives them no refusal of the address: whoever had that
// when it refused has a copy already, and anybody else may have it by mistake.
func (e *edit) link(r scalar.Recipient) {
	s := e.standing(r)
	for _, c := range s.Person.All {
		if lacksAddress(c) && c.Covers(r.Address.Medium) {
			e.record(c, r)
			s = e.standing(r)
		}
	}
	for _, c := range s.Address.Standing(s.Medium) {
		if c.Person == 0 && !c.IsConsentValue() {
			e.record(c, scalar.Recipient{Address: r.Address}) // it may be stored under only one spelling
		}
	}
	// The address may have subscribed as somebody else's.
	if e.refusesElsewhere(r) {
		return
	}
	hasChoices := slices.ContainsFunc(s.Person.All, func(c tables.Choice) bool { return !c.IsIntent() })
	for _, c := range s.Address.All {
		if c.Kind == tables.Subscribe && c.Person == 0 && hasChoices {
			e.record(c, r)
		}
	}
}

// lacksAddress says whether link completes a choice in the row of a person.
func lacksAddress(c tables.Choice) bool { return c.Address == 0 && !c.IsUnconfirmed() && !c.IsIntent() }

// refusesElsewhere says whether a person has a standing refusal that was made at another address.
func (e *edit) refusesElsewhere(r scalar.Recipient) bool {
	return slices.ContainsFunc(e.choices(r.Person).Standing(r.Address.Medium), func(c tables.Choice) bool {
		return c.Address != 0 && c.Address != r.Address.Key && c.Address != r.Address.Spelled && !c.IsDeclined()
	})
}

// readdress gives a person's standing refusals to the address that they have now, since a mail to any contact there would reach them.
func (e *edit) readdress(r scalar.Recipient) { e.bringRefusals(r, false) }

// bringRefusals is readdress. With untilDeparture, the address keeps them only while the person has it, since it may be a mistake.
func (e *edit) bringRefusals(r scalar.Recipient, untilDeparture bool) {
	standing := e.choices(r.Person).Standing(r.Address.Medium)
	for _, c := range standing {
		var isLasting, wasBrought bool
		for _, other := range standing {
			if other.Address == r.Address.Key && other.Kind == c.Kind && other.Time == c.Time && other.Topic == c.Topic {
				isLasting = isLasting || other.Stay == 0
				wasBrought = wasBrought || other.Stay != 0
			}
		}
		if isLasting || r.Address.Key == 0 || c.IsUnconfirmed() {
			continue
		}
		// The refusal may be that of a former housemate. Under that id, its end would also lift what they have said here themselves.
		if c.Kind != tables.Withdrawal || c.Person == 0 {
			c.Person = r.Person
		}
		c.Stay = 0
		c.IsAdopted = false
		if untilDeparture || wasBrought {
			c.Stay = e.standing(r).Address.CurrentStay(c.Person)
		}
		e.record(c, r)
	}
}

// depart ends the refusals that a person has only brought to the address that they leave. If that is blank, it may have been cleared
// as a mistake, so they leave all earlier ones.
func (e *edit) depart(from scalar.Address, to scalar.Recipient) {
	isBack := slices.ContainsFunc(e.choices(to.Person).All, func(c tables.Choice) bool { return c.Address == to.Address.Key && !c.IsIntent() })
	for _, c := range e.choices(to.Person).All {
		left := scalar.Recipient{Address: from}
		if from.Key == 0 {
			left.Address = addressOf(c)
		}
		if c.Stay != 0 && c.Address == left.Address.Key && c.Address != to.Address.Key {
			e.record(tables.Choice{Kind: tables.Departure, Person: c.Person, Stay: e.standing(left).Address.CurrentStay(c.Person)}, left)
			// At any other address, the id of a deleted contact may be somebody else's by now.
			if isBack {
				e.reclaim(to.Person, c.Address, tables.Choices{})
			}
		}
	}
}

// reclaim frees an address of the refusals that a person had only brought there, and has left behind by a deletion. Those that stand in
// an earlier state of the row stay.
func (e *edit) reclaim(person, address int64, earlier tables.Choices) {
	for _, c := range e.choices(address).All {
		if c.IsAdopted && e.choices(person).Knows(c) && !slices.Contains(earlier.StandingAnywhere(), c) {
			e.retract(address, c)
		}
	}
}
