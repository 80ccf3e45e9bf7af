package chaos

import (
	"encoding/json"
	"fmt"
	"math"
	"math/rand/v2"
	"net/http"
	"os"
	"slices"
	"strings"
	"time"
)

// The shop's sends. Each week it plans a letter for its subscribers, and an offer for those who have bought. Who does not open a letter
// gets an SMS. One cap counts all mails of the year, and holds back letters and offers. Muster records most mails itself, and the mail
// provider reports those of the trigger subscribed.

const sendDefinitions = `CREATE EVENT planned (campaign TEXT, offer BOOL, slot INT) ID event_id
CREATE EVENT sent (message TEXT, campaign TEXT, trigger TEXT) ID message
CREATE EVENT opened (message TEXT) ID message
CREATE TRIGGER letter ON EVENT planned AFTER slot * 10ms POST '$HOOK' WITH (record = sent, cap = $CAP PER 365d OF sent)
CREATE TRIGGER offer ON EVENT planned AFTER 20ms WHERE offer POST '$HOOK' WITH (record = sent, cap = $CAP PER 365d OF sent)
CREATE TRIGGER sms ON EVENT sent AS s AFTER 100ms WHERE s.trigger = 'letter' AND NOT DID opened[message = s.message] POST '$HOOK'
ALTER TRIGGER welcome SET (record = sent)
ALTER TRIGGER coupon SET (record = sent)`

var sendSources = map[string]string{
	"opens":   "WEBHOOK INTO opened (contact = user, time = at, message = id)",
	"reports": "WEBHOOK INTO sent (contact = user, time = at, message = id, trigger = trigger)",
}

var (
	cappedTriggers = []string{"letter", "offer"}
	mailTriggers   = []string{"letter", "offer", "welcome", "subscribed", "coupon"}
)

// Who gets an offer with the letter.
const (
	withOffers    = "DID order_completed"
	withoutOffers = "FALSE"
)

type shopSends struct {
	cap   int
	owed  []owedMail           // in the order of their planning
	began map[string]time.Time // by campaign: when it was first planned
	// delayed has the contacts whose mails waited for a login when the backup was made. The cap of the copy may not know those mails.
	delayed map[string]bool
}

// owedMail is a mail that only the cap may hold back.
type owedMail struct {
	trigger, contact, campaign string
}

func owedFor(m mail) owedMail { return owedMail{m.trigger, m.contact, m.campaign} }

func (y *shopYear) defineSends(p *process, hook string, weeks int) {
	if _, err := p.query(y.t.Context(), "ALTER TRIGGER coupon SET (batch = 100)"); err != nil && os.Getenv("MUSTER_BINARY") != "" {
		return
	}
	y.sends = &shopSends{cap: min(weeks, 100), began: map[string]time.Time{}}
	for statement := range strings.Lines(strings.NewReplacer("$HOOK", hook, "$CAP", fmt.Sprint(y.sends.cap)).Replace(sendDefinitions)) {
		p.ask(statement)
	}
	for name, definition := range sendSources {
		y.createSource(p, name, definition)
	}
}

// opens says whether a letter is one of those that are opened.
func opens(key string) bool { return key[0] < '8' }

// receive is the mail provider. It reports before it answers, so an open is always there before its SMS is due.
func (y *shopYear) receive(w http.ResponseWriter, r *http.Request) {
	var body triggerRequest
	if json.NewDecoder(r.Body).Decode(&body) != nil {
		w.WriteHeader(http.StatusServiceUnavailable)
		return
	}
	for _, t := range body.Data.Transitions {
		// With the transition's instant, a report about somebody who was erased since brings nobody back.
		record := fmt.Sprintf(`{"user":%q,"id":%q,"at":%q,"trigger":%q}`, t.Contact, t.Key, iso(t.At), body.Data.Trigger)
		taken := true
		switch {
		case y.sends == nil:
		case body.Data.Trigger == "letter" && opens(t.Key):
			taken = y.report("opens", record)
		case body.Data.Trigger == "subscribed":
			taken = y.report("reports", record)
		}
		if !taken {
			w.WriteHeader(http.StatusServiceUnavailable)
			return
		}
	}
	y.box.take(&body)
}

// report makes one attempt to post a record to a source.
func (y *shopYear) report(source, record string) (taken bool) {
	nodes := y.front.Load().serving()
	if len(nodes) == 0 {
		return false
	}
	_, err := nodes[rand.N(len(nodes))].request(y.t.Context(), http.MethodPost, "/v1/sources/"+source, http.Header{"Authorization": {"Bearer " + y.keys[source]}}, record)
	return err == nil
}

// rows returns the cells of an answer.
func (y *shopYear) rows(statement string) (all [][]string) {
	for line := range strings.Lines(y.run(statement)) {
		all = append(all, strings.Split(strings.TrimSpace(line), ","))
	}
	return all
}

// send plans a campaign while nobody acts, and checks its audience. offer is a condition.
func (y *shopYear) send(campaign, offer string) {
	if y.sends == nil {
		return
	}
	if _, again := y.sends.began[campaign]; !again {
		y.sends.began[campaign] = time.Now()
	}
	y.run(fmt.Sprintf("TRACK planned FOR contacts WHERE IN SEGMENT mailable AND id STARTS WITH 'u' ID '%s' (campaign = '%[1]s', offer = %s, slot = bucket('%[1]s') %% 5)", campaign, offer))
	got := map[string][]string{}
	for _, row := range y.rows("SELECT contact, offer FROM planned WHERE campaign = '" + campaign + "'") {
		got[row[0]] = append(got[row[0]], "letter")
		if row[1] == "true" {
			got[row[0]] = append(got[row[0]], "offer")
		}
	}
	for _, s := range y.people {
		var want []string
		if s.user.hasEmail && s.user.optIn && !s.erased {
			want = append(want, "letter")
		}
		if want != nil && offer == withOffers && s.user.orders > 0 {
			want = append(want, "offer")
		}
		// The merge of a login that a kill has cut off may not have ended yet.
		if !slices.Equal(got[s.id], want) && !s.loginCut && !y.t.Failed() {
			y.t.Errorf("%s plans %q for %s, and not %q", campaign, got[s.id], s.id, want)
		}
		for _, trigger := range got[s.id] {
			y.sends.owed = append(y.sends.owed, owedMail{trigger, s.id, campaign})
		}
	}
}

// heldList is the rows of SHOW HELD.
type heldList [][]string

// held returns those of the triggers on events, by their names.
func (y *shopYear) held() map[string]heldList {
	all := map[string]heldList{}
	for _, trigger := range []string{"letter", "offer", "sms"} {
		all[trigger] = y.rows("SHOW HELD OF TRIGGER " + trigger)
	}
	return all
}

// capped returns how many mails of a contact the cap has held back, at most.
func (l heldList) capped(contact string) (n int) {
	const listed = 1000
	if len(l) >= listed {
		return math.MaxInt
	}
	for _, row := range l {
		if row[0] == contact && row[3] == "cap" {
			n++
		}
	}
	return n
}

// waitingForLogins returns the contacts of whom something waits for a load or a login. If a kill has cut that off, it takes a minute.
func waitingForLogins(held map[string]heldList) map[string]bool {
	contacts := map[string]bool{}
	for _, list := range held {
		for _, row := range list {
			if row[3] == "operation" {
				contacts[row[0]] = true
			}
		}
	}
	return contacts
}

func (y *shopYear) noteDelayed() {
	if y.sends != nil {
		y.sends.delayed = waitingForLogins(y.held())
	}
}

// mailsOf returns the mails of some triggers that a person has got, on any device.
func (y *shopYear) mailsOf(s *shopper, triggers ...string) []mail {
	return slices.DeleteFunc(y.box.of(triggers...), func(m mail) bool { return !strings.HasPrefix(strings.TrimPrefix(m.contact, "anon:"), s.id) })
}

// recordedMails returns the triggers of each person's events sent, by their keys.
func (y *shopYear) recordedMails() map[string]map[string]string {
	all := map[string]map[string]string{}
	for _, s := range y.people {
		all[s.id] = map[string]string{}
	}
	for _, row := range y.rows("SELECT contact, message, trigger FROM sent") {
		person, _, _ := strings.Cut(strings.TrimPrefix(row[0], "anon:"), "-")
		all[person][row[1]] = row[2]
	}
	return all
}

// missingOfSends lists the letters, offers and fall-backs that have yet to come, and the mails that have yet to be recorded.
func (y *shopYear) missingOfSends() (missing []string) {
	if y.sends == nil {
		return nil
	}
	held := y.held()
	waiting := waitingForLogins(held)
	recorded := y.recordedMails()
	for _, s := range y.people {
		excused := waiting[s.id] && s.loginCut && !full // the gate has no minute to spare
		if !s.erased && !excused {
			missing = append(missing, y.missingOf(s, recorded[s.id], held)...)
		}
	}
	return missing
}

func (y *shopYear) missingOf(s *shopper, recorded map[string]string, held map[string]heldList) (missing []string) {
	got := map[owedMail]bool{}
	for _, m := range y.mailsOf(s, "letter", "offer", "sms") {
		got[owedFor(m)] = true
	}
	for _, m := range y.mailsOf(s, mailTriggers...) {
		if recorded[m.key] != m.trigger && !y.sends.delayed[s.id] {
			missing = append(missing, fmt.Sprintf("%s has no event for %s %s", s.id, m.trigger, m.campaign))
		}
		if m.trigger == "letter" && !opens(m.key) && !got[owedMail{"sms", s.id, m.campaign}] {
			missing = append(missing, fmt.Sprintf("%s got no SMS after %s", s.id, m.campaign))
		}
	}
	for _, trigger := range cappedTriggers {
		var gaps []string
		for _, owed := range y.sends.owed {
			if owed.contact == s.id && owed.trigger == trigger && !got[owed] && !slices.Contains(gaps, owed.campaign) {
				gaps = append(gaps, owed.campaign)
			}
		}
		// The cap lasts the year, so it explains a gap only for who has all the mails that it allows.
		if n := held[trigger].capped(s.id); len(gaps) > n || len(gaps) > 0 && len(recorded) < y.sends.cap {
			missing = append(missing, fmt.Sprintf("%s got no %s of %q, with %d mails in all and %d held back by the cap", s.id, trigger, gaps, len(recorded), n))
		}
	}
	return missing
}

// forbiddenOfSends lists what has come unplanned, under a second key or beyond the cap, and the events for which no mail has come.
func (y *shopYear) forbiddenOfSends() (forbidden []string) {
	if y.sends == nil {
		return nil
	}
	recorded := y.recordedMails()
	for _, s := range y.people {
		all := y.mailsOf(s, mailTriggers...)
		for key, trigger := range recorded[s.id] {
			// A welcome to a device that a kill has cut off counts, and is not sent again after a login.
			if trigger != "welcome" && !slices.ContainsFunc(all, func(m mail) bool { return m.key == key }) {
				forbidden = append(forbidden, fmt.Sprintf("%s has an event of %s without a mail", s.id, trigger))
			}
		}
		forbidden = append(forbidden, y.unplannedOf(s)...)
		if !y.sends.delayed[s.id] {
			forbidden = append(forbidden, y.beyondCap(all)...)
		}
	}
	y.t.Logf("the cap of %d has held back %d of %d planned mails", y.sends.cap, len(y.sends.owed)-len(y.box.of(cappedTriggers...)), len(y.sends.owed))
	return forbidden
}

func (y *shopYear) unplannedOf(s *shopper) (forbidden []string) {
	allowed := map[owedMail]bool{}
	for _, owed := range y.sends.owed {
		allowed[owed] = true
	}
	for _, m := range y.mailsOf(s, "letter", "offer", "sms") {
		if !allowed[owedFor(m)] {
			forbidden = append(forbidden, fmt.Sprintf("%s got %s %s unplanned, or under a second key", m.contact, m.trigger, m.campaign))
		}
		allowed[owedFor(m)] = false
		if m.trigger == "letter" {
			allowed[owedMail{"sms", m.contact, m.campaign}] = !opens(m.key)
		}
	}
	return forbidden
}

// beyondCap judges the mails of one person, in the order of their arrival. Muster must have known of every earlier letter and offer, and
// of the user's other mails from before the campaign.
func (y *shopYear) beyondCap(all []mail) (forbidden []string) {
	for i, m := range all {
		known := 0
		for _, earlier := range all[:i] {
			if slices.Contains(cappedTriggers, earlier.trigger) || earlier.contact == m.contact && earlier.received.Before(y.sends.began[m.campaign]) {
				known++
			}
		}
		if slices.Contains(cappedTriggers, m.trigger) && known >= y.sends.cap {
			forbidden = append(forbidden, fmt.Sprintf("%s got %s %s after %d mails", m.contact, m.trigger, m.campaign, known))
		}
	}
	return forbidden
}
