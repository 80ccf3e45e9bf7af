package chaos

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/musterdb/muster/cluster/client"
)

const (
	regulars = 2000 // contacts that stay
	visitors = 100  // contacts at any time that came and will be deleted
)

// activity is one kind of work that is done again and again.
type activity struct {
	name  string
	pause time.Duration
	step  func(round int) error
	done  atomic.Int64
}

func (a *activity) repeat(ctx context.Context, t *testing.T) {
	for round := 0; rest(ctx, a.pause); round++ {
		if err := a.step(round); err == nil {
			a.done.Add(1)
		} else if ctx.Err() == nil {
			t.Errorf("%s, round %d: %v", a.name, round, err)
		}
	}
}

// shop is the work of the soak. Its data stays level: what it adds, it deletes some time later.
type shop struct {
	*cluster
	ctx  context.Context
	keys atomic.Int64
}

func newShop(ctx context.Context, c *cluster, receiver string) *shop {
	s := &shop{cluster: c, ctx: ctx}
	must(c.t, s.do(base, "CREATE BASE "+base+" WITH (spread = 16)", "CREATE ATTRIBUTE score INT", "CREATE ATTRIBUTE note TEXT",
		"CREATE EVENT hit (amount INT)", "CREATE EVENT view (amount INT) KEEP 2m",
		"CREATE LIVE SEGMENT high AS score > 50", "CREATE LIVE SEGMENT active AS DID hit WITHIN 30s",
		"CREATE LIVE SEGMENT best AS IN TOP 20 BY score REFRESH EVERY 1m",
		"CREATE TRIGGER rises ON SEGMENT high ENTERED POST '"+receiver+"' WITH (fields = (score), batch = 500)"))
	return s
}

func (s *shop) activities() []*activity {
	return []*activity{
		{name: "batches of contacts", pause: 4 * time.Second, step: s.writeContacts},
		{name: "batches of events", pause: 3 * time.Second, step: s.writeEvents},
		{name: "contacts that came and went", pause: 2 * time.Second, step: s.visit},
		{name: "deletes of events", pause: 20 * time.Second, step: func(int) error { return s.do(base, "DELETE FROM hit WHERE time < "+instant(-time.Minute)) }},
		{name: "queries", pause: time.Second, step: s.query},
		{name: "loads", pause: 30 * time.Second, step: s.load},
		{name: "watches", pause: time.Second, step: s.watch},
		{name: "changes of the schema", pause: 30 * time.Second, step: s.changeSchema},
		{name: "bases that came and went", pause: 40 * time.Second, step: s.hostTenant},
	}
}

func instant(fromNow time.Duration) string {
	return time.Now().Add(fromNow).UTC().Format("'2006-01-02T15:04:05Z'")
}

// insist sends a request to one node after the other, for as long as its failure may pass.
func (s *shop) insist(send func(*process) error) error {
	for again := false; ; again = true {
		nodes := s.serving()
		err := send(nodes[rand.N(len(nodes))])
		r, refused := errors.AsType[*refusal](err)
		switch {
		case err == nil, again && refused && (r.status == http.StatusNotFound || r.status == http.StatusConflict): // an earlier attempt has done it
			return nil
		case refused && r.status != http.StatusTooManyRequests && r.status <= http.StatusInternalServerError, !rest(s.ctx, time.Second):
			return err
		}
	}
}

// do runs statements that may be repeated.
func (s *shop) do(base string, statements ...string) error {
	for _, statement := range statements {
		err := s.insist(func(p *process) error {
			_, err := p.request(s.ctx, http.MethodPost, "/v1/query?base="+base, nil, statement)
			return err
		})
		if err != nil {
			return fmt.Errorf("%s: %w", statement, err)
		}
	}
	return nil
}

// post sends rows with a key.
func (s *shop) post(path, rows string) error {
	key := fmt.Sprint("soak-", s.keys.Add(1))
	return s.insist(func(p *process) error { return p.send(s.ctx, path, key, rows) })
}

// randomRows returns CSV with n regular contacts and a number for each.
func randomRows(header string, n int) string {
	var rows strings.Builder
	rows.WriteString(header + "\n")
	for i, first := 0, rand.N(regulars); i < n; i++ {
		fmt.Fprintf(&rows, "c%d,%d\n", (first+i)%regulars, rand.N(100))
	}
	return rows.String()
}

// writeContacts needs no key: its rows do no harm if they come twice. A key is kept for 30 days, which is growth that no run sees end.
func (s *shop) writeContacts(int) error {
	rows := randomRows("id,score", 400)
	return s.insist(func(p *process) error { return p.send(s.ctx, base+"/contacts", "", rows) })
}

func (s *shop) writeEvents(round int) error {
	var rows strings.Builder
	rows.WriteString("contact,time,amount\n")
	for i := range 20 { // of two contacts, so that the key is kept in few groups
		fmt.Fprintf(&rows, "c%d,%s,%d\n", (2*round+i%2)%regulars, strings.Trim(instant(0), "'"), i)
	}
	return s.post(base+"/events/"+[]string{"hit", "view"}[round%2], rows.String())
}

// visit adds a contact and deletes an earlier one. Some are erased, which also cuts the log of their group: at this pace a log
// would take days to reach the size at which it is cut by itself.
func (s *shop) visit(round int) error {
	leave := fmt.Sprintf("DELETE CONTACT 'v%d'", round-visitors)
	if round%4 == 0 {
		leave += " NOW"
	}
	return s.do(base, fmt.Sprintf("UPSERT CONTACT 'v%d' SET score = 99, note = 'visitor %[1]d'", round), leave)
}

func (s *shop) query(round int) error {
	questions := []string{
		"COUNT DID hit[amount > 5] WITHIN 1m",
		fmt.Sprintf("COUNT score > %d AND NOT DID view WITHIN %ds", rand.N(100), 1+rand.N(100)),
		"SELECT score, count(*) FROM contacts GROUP BY score",
		"SELECT id, sum(hit.amount) AS spent FROM contacts ORDER BY spent DESC LIMIT 10",
		fmt.Sprintf("SELECT * FROM contacts WHERE id = 'c%d'", rand.N(regulars)),
		"SELECT id, score FROM contacts WHERE IN SEGMENT high",
		"SHOW SEGMENTS", "SHOW TRIGGERS",
	}
	return s.do(base, questions[round%len(questions)])
}

// load runs COPY, which goes on where an earlier attempt has stopped.
func (s *shop) load(int) error {
	file := filepath.Join(s.dir, "contacts.csv")
	if err := os.WriteFile(file, []byte(randomRows("id,score", regulars)), 0o600); err != nil {
		return err
	}
	return s.insist(func(p *process) error {
		_, err := p.run("query", "-c", "COPY contacts FROM '"+file+"'")
		return err
	})
}

// watch follows the live segments for a while, and hangs up.
func (s *shop) watch(int) error {
	return s.insist(func(p *process) error {
		ctx, cancel := context.WithTimeout(s.ctx, 20*time.Second)
		defer cancel()
		c, err := client.New(p.url())
		if err != nil {
			return err
		}
		w, err := c.Watch(ctx, base, "WATCH SEGMENT active, best FROM START WITH (fields = (score))")
		if err != nil {
			return err
		}
		defer w.Close()
		for err == nil {
			_, err = w.Next()
		}
		if ctx.Err() != nil {
			return nil
		}
		return err
	})
}

func (s *shop) changeSchema(round int) error {
	name := fmt.Sprint("extra", round)
	return s.do(base, "CREATE ATTRIBUTE IF NOT EXISTS "+name+" INT", "UPDATE contacts SET "+name+" = score WHERE score > 90",
		"CREATE LIVE SEGMENT IF NOT EXISTS with_"+name+" AS "+name+" > 95", "DROP SEGMENT with_"+name, "DROP ATTRIBUTE "+name)
}

func (s *shop) hostTenant(round int) error {
	name := fmt.Sprint("tenant", round)
	return errors.Join(s.do(name, "CREATE BASE IF NOT EXISTS "+name+" WITH (spread = 4)"), s.post(name+"/contacts", randomRows("id,score", 500)),
		s.do(name, "CREATE LIVE SEGMENT IF NOT EXISTS high AS score > 50", "COUNT IN SEGMENT high", "DROP BASE "+name))
}
