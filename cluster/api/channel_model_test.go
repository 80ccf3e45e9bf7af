package api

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
	words    map[int]modelWord // by address
}

type modelContact struct {
	address int // 0 is blank
	consent string
}

type modelWord struct {
	refuses  bool
	hoursAgo int
}

func (m *reachModel) say(address int, word modelWord) {
	old, known := m.words[address]
	if !known || word.hoursAgo < old.hoursAgo || word.hoursAgo == old.hoursAgo && word.refuses {
		m.words[address] = word
	}
}

func (m *reachModel) reachable() (ids []string) {
	for id, c := range m.contacts {
		if c.address != 0 && c.consent == "TRUE" && !m.words[c.address].refuses {
			ids = append(ids, id)
		}
	}
	slices.Sort(ids)
	return ids
}

// spelledAddress writes an address with random capitals and blanks.
func spelledAddress(r *rand.Rand, address int) string {
	blanks := []string{"", "", " ", "\t", "\r\n", "\u00a0"}
	text := fmt.Sprint([]string{"ann", "żółć", "юля"}[address%3], address, "@x.example")
	switch {
	case address == 0:
		text = ""
	case r.IntN(2) == 0:
		text = strings.ToUpper(text)
	}
	return "'" + blanks[r.IntN(len(blanks))] + text + blanks[r.IntN(len(blanks))] + "'"
}

// change makes a random one, and returns its statement. Words are at most a few hours older than hoursAgo.
func (m *reachModel) change(r *rand.Rand, hoursAgo int) string {
	id, address := fmt.Sprint("c", r.IntN(20)), r.IntN(8)
	word := modelWord{refuses: r.IntN(2) == 0, hoursAgo: hoursAgo + r.IntN(3)}
	form := map[bool]string{true: "UNSUBSCRIBE %s FROM", false: "SUBSCRIBE %s TO"}[word.refuses] + " mail AT now() - %dh"
	switch r.IntN(8) {
	case 0:
		delete(m.contacts, id)
		return "DELETE CONTACT '" + id + "'"
	case 1, 2:
		m.say(address, word)
		return fmt.Sprintf(form, "ADDRESS "+spelledAddress(r, address), word.hoursAgo)
	case 3:
		m.say(m.contacts[id].address, word)
		return fmt.Sprintf(form, "CONTACTS WHERE (id = '"+id+"')", word.hoursAgo)
	}
	m.contacts[id] = modelContact{address, []string{"TRUE", "TRUE", "TRUE", "FALSE", "NULL"}[r.IntN(5)]}
	return fmt.Sprintf("UPSERT CONTACT '%s' SET email = %s, ok = %s", id, spelledAddress(r, address), m.contacts[id].consent)
}

func TestReachableAgreesWithAModel(t *testing.T) {
	const steps = 300
	f := newMailing(t)
	f.do("DELETE CONTACT 'old'; CREATE ATTRIBUTE email TEXT; CREATE ATTRIBUTE ok BOOL; CREATE CHANNEL mail ADDRESS email CONSENT (ok)")
	f.do("CREATE LIVE SEGMENT reached AS REACHABLE BY mail")
	r := rand.New(rand.NewPCG(testseed.Draw(t), 0))
	m := &reachModel{contacts: map[string]modelContact{}, words: map[int]modelWord{}}
	for step := range steps {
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
	}
}
