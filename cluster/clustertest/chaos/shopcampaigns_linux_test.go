package chaos

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"net/http"
	"slices"
	"strings"
	"sync"
	"time"
)

// The shop's club gets a campaign each week, over declared channels. Its members share addresses in pairs, with other capitals. They
// refuse, come back and swap addresses, also while their mails wait. Each address must get each campaign under one key, unless it has
// refused or the campaign was cancelled.

const (
	clubAddresses = 8
	clubMembers   = 12
)

const clubDefinitions = `CREATE ATTRIBUTE mobile TEXT
CREATE ATTRIBUTE in_club BOOL
CREATE CHANNEL club_mail ADDRESS email CONSENT (in_club) POST '$HOOK'
CREATE CHANNEL club_sms ADDRESS mobile CONSENT (in_club) POST '$HOOK'`

// clubMail is a campaign at an address.
type clubMail struct{ campaign, address string }

// club acts alone, and waits for every answer.
type club struct {
	shop    *shopYear
	random  *rand.Rand
	refused [clubAddresses]bool
	// owed is true for the mails that must come, and false for those that a refusal has raced with.
	owed map[clubMail]bool

	mu   sync.Mutex
	keys map[clubMail][]string // the different ones that have come
}

func clubEmail(address int) string { return fmt.Sprintf("home%d@club.example", address) }

// clubMobile is shared by two mail addresses.
func clubMobile(address int) string { return fmt.Sprint("mobile-", address/2) }

func openClub(y *shopYear, hook string, seed uint64) *club {
	for statement := range strings.Lines(strings.ReplaceAll(clubDefinitions, "$HOOK", hook)) {
		y.run(statement)
	}
	return &club{shop: y, random: rand.New(rand.NewPCG(seed, 0)), owed: map[clubMail]bool{}, keys: map[clubMail][]string{}}
}

func (c *club) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	var body struct {
		Data struct {
			Transitions []struct {
				Key, Address string
				Fields       struct{ Campaign string }
			}
		}
	}
	if json.NewDecoder(r.Body).Decode(&body) != nil {
		w.WriteHeader(http.StatusServiceUnavailable)
		return
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, t := range body.Data.Transitions {
		m := clubMail{t.Fields.Campaign, strings.ToLower(t.Address)}
		if !slices.Contains(c.keys[m], t.Key) {
			c.keys[m] = append(c.keys[m], t.Key)
		}
	}
}

// load is the club's own file, which gives the members other addresses each week, and says that all have consented.
func (c *club) load(week int) {
	rows := "id,email,mobile,in_club,week\n"
	for i, member := range c.random.Perm(clubMembers) {
		email := clubEmail(i % clubAddresses)
		if i >= clubAddresses {
			email = strings.Replace(email, "home", "HOME", 1)
		}
		rows += fmt.Sprintf("m%d,%s,%s,true,%d\n", member, email, clubMobile(i%clubAddresses), week)
	}
	c.shop.upload("/contacts", rows)
}

func (c *club) choose(address int, refuses bool) {
	form := map[bool]string{true: "UNSUBSCRIBE ADDRESS '%s' FROM club_mail", false: "SUBSCRIBE ADDRESS '%s' TO club_mail"}[refuses]
	c.shop.run(fmt.Sprintf(form, strings.ToUpper(clubEmail(address))))
	c.refused[address] = refuses
}

// plan sends a campaign, and returns the mails that it owes.
func (c *club) plan(name, at string) (mails []clubMail) {
	for address, refused := range c.refused {
		m := clubMail{name, clubEmail(address)}
		if refused {
			m.address = clubMobile(address)
		}
		c.owed[m] = true
		mails = append(mails, m)
	}
	c.shop.run(fmt.Sprintf("CREATE CAMPAIGN %s FOR in_club WITH (channel = club_mail, fallback = club_sms, at = %s, record = club_sent, batch = 2)", name, at))
	c.shop.run("SEND CAMPAIGN " + name)
	return mails
}

// week schedules a campaign, and brings it forward after a refusal. Another refusal comes while it goes out.
func (c *club) week(number int) {
	c.settle()
	// A refusal follows its members to their next addresses, so it is lifted while they swap.
	refused := c.refused
	chooseForRefused := func(refuses bool) {
		for address, was := range refused {
			if was {
				c.choose(address, refuses)
			}
		}
	}
	chooseForRefused(false)
	c.load(number)
	chooseForRefused(true)
	for range 4 {
		c.choose(c.random.IntN(clubAddresses), false)
	}
	name := fmt.Sprint("club", number)
	mails := c.plan(name, "now() + 1d")
	early, late := c.random.IntN(clubAddresses), c.random.IntN(clubAddresses)
	c.shop.run("PAUSE CAMPAIGN " + name)
	c.shop.run("ALTER CAMPAIGN " + name + " UNSET (at)")
	c.choose(early, true)
	delete(c.owed, clubMail{name, clubEmail(early)})
	if c.random.IntN(5) == 0 {
		c.shop.run("CANCEL CAMPAIGN " + name)
		for _, m := range mails {
			delete(c.owed, m)
		}
		return
	}
	c.shop.run("RESUME CAMPAIGN " + name)
	c.choose(late, true)
	if m := (clubMail{name, clubEmail(late)}); c.owed[m] {
		c.owed[m] = false
	}
}

// sendAtOnce is for the campaign that a restore loses. c may be nil.
func (c *club) sendAtOnce(name string) {
	if c != nil {
		c.plan(name, "now()")
		c.settle()
	}
}

// settle returns when all campaigns have ended. Until then, a member who gets another address may still be mailed. c may be nil.
func (c *club) settle() {
	for began := time.Now(); c != nil && !c.shop.t.Failed(); time.Sleep(20 * time.Millisecond) {
		open := slices.DeleteFunc(c.shop.rows("SHOW CAMPAIGNS"), func(row []string) bool { return row[1] == "done" || row[1] == "cancelled" })
		if len(open) == 0 {
			return
		}
		if time.Since(began) > 100*time.Second {
			c.shop.t.Errorf("campaigns do not end: %q", open)
		}
	}
}

// faults compares the mails with the truth. c may be nil.
func (c *club) faults() (faults []string) {
	if c == nil {
		return nil
	}
	for _, row := range c.shop.rows("SHOW CAMPAIGNS") {
		if row[1] != "done" && row[1] != "cancelled" {
			faults = append(faults, fmt.Sprintf("a campaign has not ended: %q", row))
		}
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	for m, keys := range c.keys {
		if _, allowed := c.owed[m]; !allowed || len(keys) > 1 {
			faults = append(faults, fmt.Sprintf("%v has come under %d keys; allowed: %t", m, len(keys), allowed))
		}
	}
	for m, must := range c.owed {
		if must && c.keys[m] == nil {
			faults = append(faults, fmt.Sprintf("%v is missing", m))
		}
	}
	return firstFaults(faults)
}
