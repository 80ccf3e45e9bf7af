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
	reason    string
	hoursAgo  int
	address   int
	by        string   // empty if it names only the address
	persons   []string // with whom it stays
	isBrought bool     // from another address
}

func (m *reachModel) say(c *modelChoice) {
	if c.reason != "subscribed" && (m.isLifted(c, c.address, "") || m.isRepeated(c)) {
		return
	}
	for id, holder := range m.contacts {
		isHolder := holder.address == c.address && (c.by == "" || c.reason == "subscribed")
		if (isHolder || id == c.by) && c.reason != "bounced" {
			c.persons = append(c.persons, id)
		}
	}
	m.choices = append(m.choices, c)
}

// isRepeated says whether a refusal names only an address, and is the latest of its kind there already.
func (m *reachModel) isRepeated(c *modelChoice) bool {
	var ages []int
	for _, old := range m.choices {
		if old.by == "" && old.address == c.address && old.reason == c.reason {
			ages = append(ages, old.hoursAgo)
		}
	}
	return c.by == "" && ages != nil && slices.Min(ages) == c.hoursAgo
}

// readdress gives the refusals of a person to their address, and takes them from the one that they had brought them to.
func (m *reachModel) readdress(id string) {
	address := m.contacts[id].address
	m.choices = slices.DeleteFunc(m.choices, func(c *modelChoice) bool { return c.isBrought && c.by == id && c.address != address })
	for _, r := range m.choices {
		if r.reason != "subscribed" && r.address != address && slices.Contains(r.persons, id) && !m.isLifted(r, 0, id) {
			m.choices = append(m.choices, &modelChoice{reason: r.reason, hoursAgo: r.hoursAgo, address: address, by: id, isBrought: true})
		}
	}
}

func (m *reachModel) isLifted(refusal *modelChoice, address int, person string) bool {
	return slices.ContainsFunc(m.choices, func(c *modelChoice) bool {
		isForPerson := slices.Contains(c.persons, person) && (address == 0 || c.by == person)
		return c.reason == "subscribed" && c.hoursAgo < refusal.hoursAgo && (c.address == address || isForPerson)
	})
}

func (m *reachModel) reachable() (ids []string) {
	for id, c := range m.contacts {
		refuses := slices.ContainsFunc(m.choices, func(r *modelChoice) bool {
			ofPerson := slices.Contains(r.persons, id) && !m.isLifted(r, 0, id)
			ofAddress := r.address == c.address && !m.isLifted(r, r.address, r.by)
			return r.reason != "subscribed" && (ofPerson || ofAddress)
		})
		if c.consent == "TRUE" && !refuses {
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
	m.readdress(id)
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
