package chaos

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

// The shop's office serves its trade clients, and changes its mind while their mails wait. It corrects invoices by a nightly file, finds
// that a guest is a client, gets article numbers of another type, and cancels invitations or plans them again. Its tills write to Kafka.

const (
	tradeClients  = 12
	invitedInWeek = tradeClients / weeksInAMonth
	tiersTopic    = "tiers"
	scansTopic    = "scans"
)

const officeDefinitions = `CREATE ATTRIBUTE seniority INT
CREATE ATTRIBUTE tier INT
CREATE EVENT invoice (no TEXT, status TEXT, cents INT) ID no
CREATE EVENT parcel
CREATE EVENT invited (campaign TEXT, variant TEXT, season INT) ID event_id
CREATE EVENT invitation_sent (message TEXT, campaign TEXT, variant TEXT) ID message
CREATE EVENT scan (no TEXT) ID no
CREATE SOURCE tiers FROM 'kafka://$BROKER/tiers' INTO contacts (id = client, tier = tier)
CREATE SOURCE scans FROM 'kafka://$BROKER/scans' INTO scan (contact = client, time = at, no = no)`

const invoiceFields = "fields = (no, status, cents)"

var officeTriggers = []ledgerTrigger{
	{name: "reminder", event: "invoice", options: invoiceFields + ", causes = (write, load)", read: readInvoice, pauses: true},
	{name: "confirmation", event: "invoice", clauses: "AFTER 300ms WHERE cents > 0", options: invoiceFields, read: readInvoice},
	{name: "anniversary", event: "invoice", clauses: "AFTER 365d", options: invoiceFields, read: readInvoice, neverDue: true},
	{name: "survey", event: "invoice", options: invoiceFields, read: readInvoice, refuses: clientID(0)},
	{name: "shipped", event: "parcel", options: "batch = 2", read: readParcel, pauses: true},
	{name: "invitation", event: "invited", options: "fields = (email, campaign, variant), record = invitation_sent", read: readInvitation, pauses: true},
	{name: "points", event: "scan", options: "fields = (no)", read: readScan, pauses: true},
}

func readInvoice(contact string, f mailFields) (subject, content string) {
	return f.text("no"), contact + " " + f.text("status", "cents")
}

func readInvitation(contact string, f mailFields) (subject, content string) {
	return f.text("campaign") + " to " + contact, f.text("email", "variant")
}

func readScan(contact string, f mailFields) (subject, content string) { return f.text("no"), contact }

// readParcel knows a line by its article, whose number may have become a decimal or a text.
func readParcel(contact string, f mailFields) (subject, content string) {
	for name, value := range f {
		if !strings.HasPrefix(name, "sku") || value == nil {
			continue
		}
		article := f.text(name)
		if number, err := strconv.ParseFloat(article, 64); err == nil {
			article = fmt.Sprint(number)
		}
		subject += article
	}
	return subject, contact
}

func clientID(number int) string { return fmt.Sprintf("t%02d", number) }

func clientEmail(id string) string { return id + "@trade.example" }

type invoice struct {
	no, contact, status string
	cents               int
	at                  time.Time
}

func (v *invoice) content() string { return fmt.Sprintf("%s %s %d", v.contact, v.status, v.cents) }

// office acts alone, and waits for every answer.
type office struct {
	shop   *shopYear
	ledger *mailLedger
	random *rand.Rand
	tills  *kgo.Client

	invoices []*invoice
	// By clients:
	invited                            map[string]bool // in this month
	tiers, scans, parcels, invitations map[string]int
}

func openOffice(y *shopYear, broker string, seed uint64) *office {
	tills, err := kgo.NewClient(kgo.SeedBrokers(broker), kgo.DisableClientMetrics())
	must(y.t, err)
	y.t.Cleanup(tills.Close)
	for statement := range strings.Lines(strings.ReplaceAll(officeDefinitions, "$BROKER", broker)) {
		y.run(statement)
	}
	for number := range tradeClients {
		id := clientID(number)
		y.run(fmt.Sprintf("UPSERT CONTACT '%s' SET email = '%s', seniority = %d", id, clientEmail(id), tradeClients-number))
	}
	y.ledger.define(officeTriggers)
	return &office{
		shop: y, ledger: y.ledger, random: rand.New(rand.NewPCG(seed, 0)), tills: tills,
		tiers: map[string]int{}, scans: map[string]int{}, parcels: map[string]int{}, invitations: map[string]int{},
	}
}

// week does its tasks in any order, so that a kill meets each of them.
func (o *office) week(number int) {
	o.resumeScans()
	tasks := []func(week int){o.serveClients, o.serveGuest, o.correctInvoices, o.ship, o.invite}
	for _, i := range o.random.Perm(len(tasks)) {
		tasks[i](number)
	}
}

// resumeScans is the operator's part. A topic of events pauses itself if a kill and a merge meet in one block, since events without ids
// could then count twice. These have ids.
func (o *office) resumeScans() {
	for _, row := range o.shop.rows("SHOW SOURCES") {
		if row[0] == scansTopic && slices.Contains(row, "stopped") {
			o.shop.run("RESUME SOURCE " + scansTopic)
		}
	}
}

func (o *office) anyClient() string { return clientID(o.random.IntN(tradeClients)) }

func (o *office) bill(contact string) *invoice {
	v := &invoice{no: fmt.Sprint("i", len(o.invoices)), contact: contact, status: "open", cents: 1 + o.random.IntN(9999), at: time.Now()}
	o.invoices = append(o.invoices, v)
	o.ledger.fire("invoice", v.no, v.content())
	o.shop.run(fmt.Sprintf("TRACK invoice FOR '%s' AT '%s' (no = '%s', status = '%s', cents = %d)", contact, iso(v.at), v.no, v.status, v.cents))
	return v
}

func (o *office) produce(topic, key string, at time.Time, value string) {
	record := &kgo.Record{Topic: topic, Key: []byte(key), Timestamp: at, Value: []byte(value)}
	if err := o.tills.ProduceSync(o.shop.t.Context(), record).FirstErr(); err != nil {
		o.shop.t.Errorf("producing to %s: %v", topic, err)
	}
}

// serveClients bills two clients. Two tills then set a client's tier, of which the second has a clock that is behind.
func (o *office) serveClients(week int) {
	o.bill(clientID(week % tradeClients))
	client := o.bill(o.anyClient()).contact
	now := time.Now()
	for _, at := range []time.Time{now, now.Add(-5 * time.Millisecond)} {
		o.tiers[client]++
		o.produce(tiersTopic, client, at, fmt.Sprintf(`{"client":%q,"tier":%d}`, client, o.tiers[client]))
	}
}

// serveGuest bills somebody who turns out to be a client. The till's record of the guest is read before, during or after the merge.
func (o *office) serveGuest(week int) {
	guest, scan := fmt.Sprint("guest", week), fmt.Sprint("s", week)
	scanned := time.Now()
	v := o.bill(guest)
	o.ledger.fire("scan", scan, guest)
	o.produce(scansTopic, guest, scanned, fmt.Sprintf(`{"client":%q,"at":%q,"no":%q}`, guest, iso(scanned), scan))
	v.contact = clientID(1 + o.random.IntN(tradeClients-1)) // not the one whose surveys are refused
	o.shop.run(fmt.Sprintf("MERGE CONTACT '%s' INTO '%s'", guest, v.contact))
	o.ledger.revise("invoice", v.no, v.content())
	o.ledger.revise("scan", scan, v.contact)
	o.scans[v.contact]++
}

// scanCard is a till's record of any client.
func (o *office) scanCard(scan string) {
	client, now := o.anyClient(), time.Now()
	o.ledger.fire("scan", scan, client)
	o.produce(scansTopic, client, now, fmt.Sprintf(`{"client":%q,"at":%q,"no":%q}`, client, iso(now), scan))
	o.scans[client]++
}

// awaitScans returns when the source of the scans is past any block at which it might pause itself.
func (o *office) awaitScans() {
	o.scanCard("probe")
	eventually(o.shop.t, "a scan to be read", func() error {
		o.resumeScans()
		if o.shop.run("COUNT DID scan[no = 'probe']") != "1" {
			return errors.New(o.shop.run("SHOW SOURCES"))
		}
		return nil
	})
}

// correctInvoices loads the latest invoices, of which some have changed.
func (o *office) correctInvoices(week int) {
	const inFile = 8
	if len(o.invoices) == 0 {
		return
	}
	rows := "contact,time,no,status,cents\n"
	for _, v := range o.invoices[max(0, len(o.invoices)-inFile):] {
		if o.random.IntN(2) == 0 {
			v.status = fmt.Sprint("checked", week)
			v.cents += o.random.IntN(100)
			v.at = v.at.Add(-time.Duration(o.random.IntN(2)) * time.Hour)
			o.ledger.revise("invoice", v.no, v.content())
		}
		rows += fmt.Sprintf("%s,%s,%s,%s,%d\n", v.contact, iso(v.at), v.no, v.status, v.cents)
	}
	o.shop.upload("/copy?statement="+url.QueryEscape("COPY invoice FROM 'invoices.csv' WITH (replace_by_id)"), rows)
}

// ship posts the lines of a parcel, which have no ids and differ only in their articles. Each month has its own property for these,
// which is an INT in the first week, widens in the second, and is made a TEXT in the third.
func (o *office) ship(week int) {
	client, at := o.anyClient(), iso(time.Now())
	form := [weeksInAMonth]string{"%d", "%d.5", "A-%d", "%d"}[week%weeksInAMonth]
	if strings.HasPrefix(form, "A") {
		o.shop.run(fmt.Sprintf("ALTER EVENT parcel sku%d TYPE TEXT", week/weeksInAMonth))
	}
	rows := fmt.Sprintf("contact,time,sku%d\n", week/weeksInAMonth)
	for line := range 3 {
		article := fmt.Sprintf(form, 10*(week+1)+line)
		rows += fmt.Sprintf("%s,%s,%s\n", client, at, article)
		o.ledger.fire("parcel", article, client)
		o.parcels[client]++
	}
	o.shop.untilTaken("a parcel", func(p *process) error {
		return p.send(o.shop.t.Context(), base+"/events/parcel", fmt.Sprint("parcel", week), rows)
	})
}

// invite plans a campaign for the most senior clients who have no invitation of this month. Several clerks do so at once.
func (o *office) invite(week int) {
	if week%weeksInAMonth == 0 {
		o.invited = map[string]bool{}
	}
	var audience []string
	for number := 0; len(audience) < invitedInWeek; number++ {
		if !o.invited[clientID(number)] {
			audience = append(audience, clientID(number))
		}
	}
	campaign, season := fmt.Sprint("c", week), week/weeksInAMonth
	plan := func(condition, variant string) string {
		for _, client := range audience {
			o.ledger.fire("invited", campaign+" to "+client, clientEmail(client)+" "+variant)
			o.invited[client] = true
			o.invitations[client]++
		}
		return fmt.Sprintf("TRACK invited FOR contacts WHERE %s ID '%s' (campaign = '%[2]s', variant = '%s', season = %d)", condition, campaign, variant, season)
	}
	send := plan(fmt.Sprintf("IN TOP %d BY coalesce(seniority, 0) AMONG DID NOT invited[season = %d]", invitedInWeek, season), "a")
	var clerks sync.WaitGroup
	for range 3 {
		clerks.Go(func() { o.shop.run(send) })
		time.Sleep(time.Duration(o.random.IntN(4)) * time.Millisecond)
	}
	clerks.Wait()
	cancels, plansAgain := o.random.IntN(3) > 0, o.random.IntN(3) > 0
	if !cancels {
		return
	}
	o.shop.run("DELETE FROM invited WHERE campaign = '" + campaign + "'")
	for _, client := range audience {
		o.ledger.cancel("invited", campaign+" to "+client)
		o.invited[client] = false
		o.invitations[client]--
	}
	// A mail that has gone out has used its key up, so only a campaign that still waits is planned again.
	if plansAgain && o.ledger.paused {
		o.shop.run(plan("id IN ('"+strings.Join(audience, "', '")+"')", "b") + " AGAIN")
	}
}

// faults compares what is stored of the clients with the truth.
func (o *office) faults() []string {
	var clients, invoices []string
	for number := range tradeClients {
		id := clientID(number)
		clients = append(clients, fmt.Sprintf("%s,%d,%d,%d,%d", id, o.tiers[id], o.scans[id], o.parcels[id], o.invitations[id]))
	}
	for _, v := range o.invoices {
		invoices = append(invoices, fmt.Sprintf("%s,%s,%s,%d", v.no, v.contact, v.status, v.cents))
	}
	return slices.Concat(
		o.shop.differences("SELECT id, coalesce(tier, 0), count(scan), count(parcel), count(invited) FROM contacts WHERE email ENDS WITH '@trade.example'", clients),
		o.shop.differences("SELECT no, contact, status, cents FROM invoice", invoices),
		firstFaults(o.recordFaults()),
	)
}

// recordFaults checks that each invitation is recorded with what it said. One that was cut off and then cancelled may be recorded too.
func (o *office) recordFaults() (faults []string) {
	recorded := map[string]arrival{}
	for _, row := range o.shop.rows("SELECT campaign, contact, message, variant FROM invitation_sent") {
		recorded[row[0]+" to "+row[1]] = arrival{key: row[2], content: clientEmail(row[1]) + " " + row[3]}
	}
	o.ledger.eachAccount("invited", func(a *account) {
		for subject, arrivals := range a.arrivals {
			if recorded[subject] != arrivals[0] {
				faults = append(faults, fmt.Sprintf("the invitation %s was %q, and is recorded as %q", subject, arrivals[0], recorded[subject]))
			}
		}
		for subject := range recorded {
			if d := a.debts[subject]; d == nil || d.cancelled {
				faults = append(faults, fmt.Sprintf("the invitation %s is recorded, and was not to be sent", subject))
			}
		}
	})
	return faults
}
