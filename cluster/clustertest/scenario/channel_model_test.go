package scenario_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/musterdb/muster/storage/testseed"
)

// reachModel is what docs/reference/channels.md says of REACHABLE BY.
type reachModel struct {
	contacts map[string]modelContact
	choices  []*modelChoice
}

type modelContact struct {
	address int
	consent string
}

type modelChoice struct {
	reason   string
	hoursAgo int
	address  int
	by       string   // empty if it names only the address
	persons  []string // with whom it stays
	isVacant bool     // nobody had the address when it came
}

func (c *modelChoice) subscribes() bool { return c.reason == "subscribed" }

func (m *reachModel) say(c *modelChoice) {
	// A list that comes again concerns only those whom it has concerned before.
	earlier := slices.DeleteFunc(slices.Clone(m.choices), func(old *modelChoice) bool {
		return c.subscribes() || old.address != c.address || old.reason != c.reason || old.hoursAgo != c.hoursAgo
	})
	for id, holder := range m.contacts {
		isNews := len(earlier) == 0 || slices.ContainsFunc(m.choices, func(old *modelChoice) bool {
			return old.reason == c.reason && old.hoursAgo == c.hoursAgo && slices.Contains(old.persons, id)
		})
		isHolder := holder.address == c.address && (c.by == "" && isNews || c.subscribes())
		if (isHolder || id == c.by) && c.reason != "bounced" {
			c.persons = append(c.persons, id)
		}
	}
	c.isVacant = c.persons == nil
	// An address may have subscribed before anybody knew whose it is.
	for _, id := range c.persons {
		refusesElsewhere := slices.ContainsFunc(m.against(id), func(r *modelChoice) bool { return r.address != c.address })
		for _, later := range m.choices {
			if !c.subscribes() && !refusesElsewhere && later.subscribes() && later.isVacant && later.address == c.address && later.hoursAgo < c.hoursAgo {
				later.persons = append(later.persons, id)
			}
		}
	}
	m.choices = append(m.choices, c)
}

func (m *reachModel) isLifted(refusal *modelChoice, counts func(subscription *modelChoice) bool) bool {
	return slices.ContainsFunc(m.choices, func(c *modelChoice) bool { return c.subscribes() && c.hoursAgo < refusal.hoursAgo && counts(c) })
}

func (m *reachModel) against(id string) []*modelChoice {
	return slices.DeleteFunc(slices.Clone(m.choices), func(r *modelChoice) bool {
		return r.subscribes() || !slices.Contains(r.persons, id) || m.isLifted(r, func(c *modelChoice) bool { return slices.Contains(c.persons, id) })
	})
}

func (m *reachModel) isClosed(address int) bool {
	closing := slices.DeleteFunc(slices.Clone(m.choices), func(r *modelChoice) bool {
		hasReturned := len(r.persons) == 1 && m.isLifted(r, func(c *modelChoice) bool { return c.by == r.persons[0] })
		return r.subscribes() || r.address != address || hasReturned
	})
	for id, holder := range m.contacts {
		if holder.address == address {
			closing = append(closing, m.against(id)...)
		}
	}
	return slices.ContainsFunc(closing, func(r *modelChoice) bool {
		return !m.isLifted(r, func(c *modelChoice) bool { return c.address == address })
	})
}

func (m *reachModel) reachable() (ids []string) {
	for id, c := range m.contacts {
		if c.consent == "TRUE" && len(m.against(id)) == 0 && !m.isClosed(c.address) {
			ids = append(ids, id)
		}
	}
	slices.Sort(ids)
	return ids
}

// spelledAddress writes an address with random capitals, blanks and separators.
func spelledAddress(r *rand.Rand, address int) string {
	blanks := []string{"", "", " ", "\t", "\r\n", "\u00a0"}
	text := fmt.Sprint([]string{"ann", "żółć", "юля"}[address%3], address, "@x.example")
	switch {
	case address%4 == 0:
		text = fmt.Sprintf([]string{"+486001002%02d", "+48 600 100 2%02d", "(+48) 600-100-2%02d"}[r.IntN(3)], address)
	case r.IntN(2) == 0:
		text = strings.ToUpper(text)
	}
	return "'" + blanks[r.IntN(len(blanks))] + text + blanks[r.IntN(len(blanks))] + "'"
}

const modelContacts, modelAddresses = 20, 12

// change makes a random one, and returns its statement. Choices are at most a few hours older than hoursAgo.
func (m *reachModel) change(r *rand.Rand, hoursAgo int) string {
	id := fmt.Sprint("c", r.IntN(modelContacts))
	if r.IntN(2) == 0 {
		return m.upsert(r, id)
	}
	reasons := []string{"unsubscribed", "complained", "bounced", "subscribed", "subscribed", "subscribed", "subscribed"}
	c := &modelChoice{reason: reasons[r.IntN(len(reasons))], hoursAgo: hoursAgo + r.IntN(3), address: 1 + r.IntN(modelAddresses)}
	whom := "ADDRESS " + spelledAddress(r, c.address)
	if r.IntN(2) == 0 {
		whom = fmt.Sprintf([]string{"CONTACT '%s'", "CONTACTS WHERE (id = '%s')"}[r.IntN(2)], id)
		c.address = m.contacts[id].address
		if c.reason != "bounced" {
			c.by = id
		}
	}
	m.say(c)
	form := map[bool]string{false: "UNSUBSCRIBE %s FROM", true: "SUBSCRIBE %s TO"}[c.reason == "subscribed"]
	return fmt.Sprintf(form+" mail AT now() - %dh REASON '%s'", whom, c.hoursAgo, c.reason)
}

func (m *reachModel) upsert(r *rand.Rand, id string) string {
	c := modelContact{1 + r.IntN(modelAddresses), []string{"TRUE", "TRUE", "TRUE", "NULL"}[r.IntN(4)]}
	m.contacts[id] = c
	return fmt.Sprintf("UPSERT CONTACT '%s' SET email = %s, ok = %s", id, spelledAddress(r, c.address), c.consent)
}

// transitionsTo returns those from one list of members to another.
func transitionsTo(is, was []string) (all []string) {
	for _, id := range slices.Concat(is, was) {
		if !slices.Contains(was, id) {
			all = append(all, id+":entered")
		} else if !slices.Contains(is, id) {
			all = append(all, id+":left")
		}
	}
	return all
}

func TestReachableAgreesWithAModel(t *testing.T) {
	testseed.SkipIfQuick(t)
	const steps = 300
	f := newMailing(t)
	f.do("DELETE CONTACT 'old'; CREATE ATTRIBUTE email TEXT; CREATE ATTRIBUTE ok BOOL; CREATE ATTRIBUTE small AS lower(email)")
	r := rand.New(rand.NewPCG(testseed.Draw(t), 0))
	m := &reachModel{contacts: map[string]modelContact{}}
	for i := range modelContacts {
		f.do(m.upsert(r, fmt.Sprint("c", i)))
	}
	f.do("CREATE CHANNEL mail ADDRESS " + []string{"email", "small"}[r.IntN(2)] + " CONSENT (ok)")
	f.do("CREATE LIVE SEGMENT reached AS REACHABLE BY mail; CREATE TRIGGER t ON SEGMENT reached" + f.to + "; PAUSE TRIGGER t")
	var transitions []string
	for step := range steps {
		before := m.reachable()
		statement := m.change(r, (steps-step)/20)
		f.do(statement)
		if step == steps/2 {
			f.restart()
		}
		want := m.reachable()
		for _, condition := range []string{"REACHABLE BY mail", "IN SEGMENT reached"} {
			if got := strings.Fields(f.do("SELECT id FROM contacts WHERE " + condition + " ORDER BY id")); !slices.Equal(got, want) {
				t.Fatalf("after %q, %s has %q; want %q", statement, condition, got, want)
			}
		}
		f.answers("COUNT NOT REACHABLE BY mail", fmt.Sprint(len(m.contacts)-len(want)))
		transitions = append(transitions, transitionsTo(want, before)...)
	}
	slices.Sort(transitions)
	f.do("RESUME TRIGGER t")
	f.gets(len(transitions), transitions...)
}
