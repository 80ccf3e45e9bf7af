package chaos

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kfake"

	"github.com/musterdb/muster/cluster/clustertest/fixture"
	"github.com/musterdb/muster/query/phrase"
)

// A shop's year is one test of the whole product: people with several devices browse, buy, log in, change their minds and ask to be
// erased. Their messages come repeated, late and from wrong clocks, beside live segments and triggers, through kills, a restore and a move.
// In the end the marketer's numbers must be those of the truth (shopper), no mail may have gone out that it forbids, and none may be
// missing. A week lasts as long as its requests take. A feature that writes or mails should join it.
//
// The same base has the trade clients of an office, and buyers who come through providers. Their events change while mails wait (mailLedger).

const (
	shoppers     = 24
	actsInAWeek  = 3
	killEveryNth = 5 // week
)

const shopDefinitions = `CREATE ATTRIBUTE email TEXT PERSONAL
CREATE ATTRIBUTE opt_in BOOL
CREATE EVENT product_viewed ID event_id
CREATE EVENT product_added ID event_id
CREATE EVENT order_completed (order_id TEXT, revenue DECIMAL(2)) ID order_id
CREATE EVENT order_completed_products ID event_id
CREATE EVENT refund (cents INT) ID event_id
CREATE LIVE SEGMENT left_cart AS DID SEQUENCE (product_added THEN NOT order_completed) WITHIN 1d
CREATE LIVE SEGMENT mailable AS email IS NOT NULL AND opt_in
CREATE LIVE SEGMENT subscribers AS opt_in AND id STARTS WITH 'u'
CREATE LIVE SEGMENT orderless AS email IS NOT NULL AND id STARTS WITH 'u' AND NEVER DID order_completed
CREATE TRIGGER welcome ON SEGMENT mailable ENTERED POST '$HOOK' WITH (once = TRUE)
CREATE TRIGGER subscribed ON SEGMENT subscribers ENTERED POST '$HOOK'
CREATE TRIGGER coupon ON SEGMENT orderless ENTERED POST '$HOOK'`

var shopSources = map[string]string{
	"web":         "TRACKING",
	"mails":       "WEBHOOK INTO mail (contact = user, time = at, event_id = id, kind = kind)",
	"refunds":     "WEBHOOK INTO refund (contact = user, time = at, event_id = id, cents = cents)",
	"preferences": "WEBHOOK INTO contacts (id = user, opt_in = opt_in) WITH (time = at)",
}

type shopYear struct {
	t      *testing.T
	c      *cluster
	front  atomic.Pointer[cluster] // c, for those who send requests while the shop moves
	keys   map[string]string       // of the sources
	box    *mailbox
	people []*shopper
	kills  atomic.Int64 // rises before nodes are killed, and again when they are dead; likewise around a move
	// knowsOrder is false for a release without SUPPRESS and the option time. The rest of the year shows what that gets wrong.
	knowsOrder bool

	// These are nil for a release without triggers on events.
	sends      *shopSends
	ledger     *mailLedger
	office     *office
	households []*household
	club       *club // nil for a release without campaigns
}

// untilTaken sends a request to any node, and again while none serves or the answer says so.
func (y *shopYear) untilTaken(what string, send func(*process) error) {
	for began := time.Now(); !y.t.Failed(); time.Sleep(50 * time.Millisecond) {
		err := errors.New("no node serves")
		c := y.front.Load()
		if nodes := c.serving(); len(nodes) > 0 {
			err = send(nodes[rand.N(len(nodes))])
		}
		if err == nil {
			return
		}
		r, refused := errors.AsType[*refusal](err)
		moved := c != y.front.Load()
		if refused && r.status < http.StatusConflict && !moved || time.Since(began) > 2*time.Minute {
			y.t.Errorf("%s: %v", what, err)
		}
	}
}

func (y *shopYear) post(path, source string, body func() string) {
	y.untilTaken(path, func(p *process) error {
		_, err := p.request(y.t.Context(), http.MethodPost, path, http.Header{"Authorization": {"Bearer " + y.keys[source]}}, body())
		return err
	})
}

func (y *shopYear) run(statement string) (answer string) {
	y.untilTaken(statement, func(p *process) (err error) {
		answer, err = p.query(y.t.Context(), statement)
		return err
	})
	return answer
}

func (y *shopYear) upload(path, rows string) {
	y.untilTaken(path, func(p *process) error { return p.send(y.t.Context(), base+path, "", rows) })
}

func (y *shopYear) everybody(do func(*shopper)) {
	var wg sync.WaitGroup
	for _, s := range y.people {
		wg.Go(func() { do(s) })
	}
	wg.Wait()
}

func openShop(t *testing.T, nodes, weeks int) *shopYear {
	y := &shopYear{t: t, keys: map[string]string{}, box: &mailbox{keys: map[string]bool{}}}
	routes := http.NewServeMux()
	routes.HandleFunc("/", y.receive)
	receiver := fixture.NewReceiver(t, routes.ServeHTTP)
	kafka, err := kfake.NewCluster(kfake.NumBrokers(1), kfake.SeedTopics(2, tiersTopic, scansTopic))
	must(t, err)
	t.Cleanup(kafka.Close)
	broker := kafka.ListenAddrs()[0]
	y.c = startServers(t, nodes, "--trigger-hosts", receiver.Address+","+broker)
	y.front.Store(y.c)
	first := y.c.nodes[0]
	first.ask("CREATE BASE " + base + " WITH (spread = 4)")
	_, err = first.query(t.Context(), "UNSUPPRESS (id = 'nobody')")
	y.knowsOrder = err == nil || os.Getenv("MUSTER_BINARY") == ""
	for statement := range strings.Lines(strings.ReplaceAll(shopDefinitions, "$HOOK", receiver.URL)) {
		first.ask(statement)
	}
	for name, definition := range shopSources {
		if name != "preferences" || y.knowsOrder {
			y.createSource(first, name, definition)
		}
	}
	y.defineSends(first, receiver.URL, weeks)
	seed := y.c.random.Uint64()
	for number := range shoppers {
		y.people = append(y.people, newShopper(y, number, seed))
	}
	if y.sends != nil {
		y.ledger = &mailLedger{shop: y, url: receiver.URL + "/ledger", accounts: map[string]*account{}}
		routes.Handle("/ledger", y.ledger)
		y.office = openOffice(y, broker, y.c.random.Uint64())
		y.openProviders(first)
	}
	if _, err := first.query(t.Context(), "SHOW CAMPAIGNS"); err == nil || os.Getenv("MUSTER_BINARY") == "" {
		y.club = openClub(y, receiver.URL+"/club", y.c.random.Uint64())
		routes.Handle("/club", y.club)
	}
	return y
}

func (y *shopYear) createSource(p *process, name, definition string) {
	answer, err := p.request(y.t.Context(), http.MethodPost, "/v1/query?base="+base, nil, "CREATE SOURCE "+name+" "+definition)
	must(y.t, err)
	y.keys[name] = sourceKey.FindString(answer)
}

// week plans the newsletter, and lets everybody act while it goes out. In some weeks a node is killed meanwhile, or all are.
func (y *shopYear) week(number int) {
	var acting sync.WaitGroup
	y.beginTrade(number, &acting)
	planned := make(chan struct{})
	acting.Go(func() {
		y.send(fmt.Sprint("w", number), withOffers)
		close(planned)
		y.everybody(func(s *shopper) {
			for range actsInAWeek {
				s.act()
			}
		})
	})
	if number%killEveryNth == 2 {
		victims := y.c.nodes
		if y.c.random.IntN(3) > 0 {
			victims = victims[y.c.random.IntN(len(victims)):][:1]
		}
		if y.c.random.IntN(3) > 0 { // else the kill may meet the planning
			<-planned
		}
		time.Sleep(time.Duration(y.c.random.IntN(60)) * time.Millisecond)
		y.kills.Add(1)
		for _, p := range victims {
			p.kill()
		}
		y.kills.Add(1)
		start(victims...)
	}
	acting.Wait()
	y.loadCustomers(number)
}

// beginTrade starts the week of the club, the office and the buyers.
func (y *shopYear) beginTrade(week int, acting *sync.WaitGroup) {
	if y.ledger == nil {
		return
	}
	y.ledger.pause(week%weeksInAMonth < weeksInAMonth-1)
	if week%13 == 6 {
		y.households[week-2].erase()
	}
	if y.club != nil {
		acting.Go(func() { y.club.week(week) })
	}
	acting.Go(func() { y.office.week(week) })
	y.beginBuying(acting)
}

func (y *shopYear) beginBuying(acting *sync.WaitGroup) {
	for _, h := range y.activeHouseholds() {
		acting.Go(func() {
			for range actsInAWeek {
				h.act()
			}
		})
	}
}

// loadCustomers is the nightly file. The shop's own database still has those who are suppressed.
func (y *shopYear) loadCustomers(week int) {
	rows := "id,email,week\n"
	for _, s := range y.people {
		if s.known && (!s.erased || s.suppressed) {
			rows += fmt.Sprintf("%s,%s,%d\n", s.id, s.email(), week)
		}
		if s.suppressed {
			rows += fmt.Sprintf("%s-again,%s,%d\n", s.id, strings.ToUpper(s.email()), week)
		}
	}
	if strings.Count(rows, "\n") > 1 {
		y.upload("/copy?statement="+url.QueryEscape("COPY contacts FROM 'customers.csv'"), rows)
	}
}

func (y *shopYear) eraseSomebody() {
	if s := y.people[y.c.random.IntN(len(y.people))]; !s.erased {
		s.erase()
	}
}

// ownStore is the only store of the present servers. Restored ones would need a backup by hand in each further one.
func (y *shopYear) ownStore() string { return filepath.Join(y.c.dir, "backups") }

// loseEverything makes a backup, erases two people, sends a letter, and restores that backup in the place of all nodes. The shop then
// plans that letter again.
func (y *shopYear) loseEverything() {
	doomed := y.people[:2]
	for _, s := range doomed {
		s.logInEverywhere()
	}
	y.awaitMails()
	y.noteDelayed()
	y.club.settle()
	store := y.ownStore()
	backUp := func(p *process) error {
		_, err := p.run("admin", "backup", "--to", store)
		return err
	}
	y.untilTaken("the backup", backUp)
	for _, s := range doomed {
		if !s.erased {
			s.erase()
		}
	}
	y.send("lost", withoutOffers)
	y.club.sendAtOnce("club_lost")
	y.awaitMails()
	y.c.restoreFolders(store)
	start(y.c.nodes...)
	y.untilTaken("the backup after the restore", backUp) // without it, no erasure would reach the store
	y.resumeRestored()
	y.send("lost", withoutOffers)
	y.club.sendAtOnce("club_lost")
	y.awaitMails() // the cap of the copy knows those letters only when they have gone out again
}

// resumeRestored resumes the triggers and campaigns that the restore has paused. Those that the shop had paused stay so.
func (y *shopYear) resumeRestored() {
	for _, kind := range []string{"TRIGGER", "CAMPAIGN"} {
		for _, row := range y.rows("SHOW " + kind + "S") {
			if strings.Contains(strings.Join(row, ","), "restored from a backup") {
				y.run("RESUME " + kind + " " + phrase.WholeName(row[0]))
			}
		}
	}
}

// mailFaults compares the mails that were received with the truth.
func (y *shopYear) mailFaults() (missing, forbidden []string) {
	for _, trigger := range []string{"welcome", "subscribed", "coupon"} {
		got := map[string]int{}
		for _, m := range y.box.of(trigger) {
			person, _, _ := strings.Cut(strings.TrimPrefix(m.contact, "anon:"), "-")
			got[person]++
		}
		for _, s := range y.people {
			fault := fmt.Sprintf("%s got %s %d times, and not %d", s.id, trigger, got[s.id], s.mails[trigger])
			switch {
			case got[s.id] > s.mails[trigger]:
				forbidden = append(forbidden, fault)
			case got[s.id] < s.leastMails(trigger):
				missing = append(missing, fault)
			}
		}
	}
	return missing, forbidden
}

// awaitMails returns when none is missing. A request that a kill has cut off holds its transitions back for a minute.
func (y *shopYear) awaitMails() {
	for began := time.Now(); ; time.Sleep(50 * time.Millisecond) {
		missing, _ := y.mailFaults()
		missing = append(missing, y.missingOfSends()...)
		if len(missing) == 0 || y.t.Failed() {
			return
		}
		if time.Since(began) > 100*time.Second {
			y.t.Errorf("mails are missing:\n%s", strings.Join(missing, "\n"))
			return
		}
	}
}

// differences compares the rows of an answer with the truth, in any order.
func (y *shopYear) differences(question string, want []string) []string {
	surplus := map[string]int{}
	for row := range strings.FieldsSeq(y.run(question)) {
		surplus[row]++
	}
	for _, row := range want {
		surplus[row]--
	}
	var faults []string
	for row, n := range surplus {
		if n > 0 {
			faults = append(faults, row+" is wrong")
		} else if n < 0 {
			faults = append(faults, row+" is missing")
		}
	}
	if faults == nil {
		return nil
	}
	return append([]string{question}, firstFaults(faults)...)
}

func (y *shopYear) tradeFaults() []string {
	if y.ledger == nil {
		return nil
	}
	y.office.resumeScans()
	return slices.Concat(y.office.faults(), y.buyerFaults(), y.ledger.faults(), y.club.faults())
}

// checkNumbers waits until all is as the truth has it. A load or a merge that a kill has cut off holds its mails back for a minute.
func (y *shopYear) checkNumbers() {
	var want []string
	for _, s := range y.people {
		if !s.erased {
			want = append(want, s.row())
		}
	}
	for began := time.Now(); !y.t.Failed(); time.Sleep(300 * time.Millisecond) {
		faults := append(y.differences(shopperQuestion, want), y.tradeFaults()...)
		if len(faults) == 0 {
			return
		}
		if time.Since(began) > 100*time.Second {
			y.t.Errorf("the year has not ended as its truth:\n%s", strings.Join(faults, "\n"))
		}
	}
}

// midyear has the restore and the move in any order, so that each meets what the other has left.
func (y *shopYear) midyear() {
	upheavals := []func(){y.loseEverything, y.move}
	for _, i := range y.c.random.Perm(len(upheavals)) {
		if !y.t.Failed() {
			upheavals[i]()
		}
	}
}

func shopsYear(t *testing.T, nodes, weeks int) {
	y := openShop(t, nodes, weeks)
	for week := 0; week < weeks && !t.Failed(); week++ {
		y.week(week)
		if week%7 == 4 {
			y.eraseSomebody()
		}
		if week == weeks/2 {
			y.midyear()
		}
	}
	y.everybody((*shopper).finish)
	if y.ledger != nil {
		y.ledger.pause(false)
	}
	y.checkNumbers()
	y.awaitMails()
	time.Sleep(500 * time.Millisecond) // for mails that should not come
	_, forbidden := y.mailFaults()
	forbidden = append(forbidden, y.forbiddenOfSends()...)
	forbidden = append(forbidden, y.tradeFaults()...)
	if len(forbidden) > 0 && !t.Failed() { // after a failure no question is answered
		t.Errorf("mails went out that the truth forbids:\n%s", strings.Join(forbidden, "\n"))
	}
	t.Logf("%d mails, %d fall-backs, and %d that came again under their keys", len(y.box.of(mailTriggers...)), len(y.box.of("sms")), y.box.repeats)
}

func isShopInGate() bool { return os.Getenv("MUSTER_SHOP_WEEKS") == "" && !full }

// TestShopsYearOnOneNode has ten weeks in the gate.
func TestShopsYearOnOneNode(t *testing.T) {
	shopsYear(t, 1, int(setting("MUSTER_SHOP_WEEKS", 52, 10)))
}

func TestShopsYearOnThreeNodes(t *testing.T) {
	if isShopInGate() {
		t.Skip("make long TEST=shops-year runs it")
	}
	shopsYear(t, 3, int(setting("MUSTER_SHOP_WEEKS", 52, 10)))
}
