package chaos

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/musterdb/muster/cluster/clustertest/fixture"
)

// At its rate, the campaign would go out for a quarter of an hour, which outlasts any upgrade.
const (
	newsletterReaders = 4500
	newsletterRate    = "5 PER 1s"
	optOutEvery       = 10 // each tenth reader opts out while it goes out
)

// newsletter is a campaign that goes out during a whole rolling upgrade.
type newsletter struct {
	t        *testing.T
	box      *mailbox
	receiver *fixture.Receiver
	// No request that was under way during the opt-outs arrives after this time.
	optOutsSettled time.Time
}

func newNewsletter(t *testing.T) *newsletter {
	box := &mailbox{keys: map[string]bool{}}
	return &newsletter{t: t, box: box, receiver: fixture.NewReceiver(t, box.ServeHTTP)}
}

func (n *newsletter) mails() []mail { return n.box.of("campaign newsletter") }

func (n *newsletter) send(p *process) {
	p.ask("CREATE ATTRIBUTE reader INT")
	p.ask(fmt.Sprintf("INSERT INTO contacts (id, reader) SELECT concat('reader', i), i FROM generate_series(1, %d) g (i)", newsletterReaders))
	p.ask("CREATE CHANNEL mail ADDRESS id CONSENT (TRUE) POST '" + n.receiver.URL + "'")
	p.ask("CREATE CAMPAIGN newsletter FOR reader > 0 WITH (channel = mail, record = newsletter_sent, batch = 2, rate = " + newsletterRate + ")")
	p.ask("SEND CAMPAIGN newsletter")
	n.awaitMore()
}

// awaitMore fails the test if the campaign has stopped.
func (n *newsletter) awaitMore() {
	n.t.Helper()
	before := len(n.mails())
	eventually(n.t, "the campaign to go on", func() error {
		if len(n.mails()) == before {
			return fmt.Errorf("it stays at %d mails", before)
		}
		return nil
	})
}

// optOut unsubscribes some readers, and then waits for longer than a request takes.
func (n *newsletter) optOut(p *process, wait time.Duration) {
	p.ask(fmt.Sprintf("UNSUBSCRIBE CONTACTS WHERE (reader %% %d = 0) FROM mail", optOutEvery))
	time.Sleep(wait)
	n.optOutsSettled = time.Now()
}

// finish sends the rest at once. Each reader must then have one mail, under one key and with one record.
func (n *newsletter) finish(p *process) {
	p.ask("ALTER CAMPAIGN newsletter SET (rate = 100000 PER 1s, batch = 500)")
	eventually(n.t, "the end of the campaign", func() error {
		shown, err := p.query(n.t.Context(), "SHOW CAMPAIGNS")
		if err == nil && !strings.Contains(shown, "newsletter,done") {
			return errors.New(shown)
		}
		return err
	})
	received := map[string][]time.Time{}
	for _, m := range n.mails() {
		received[m.contact] = append(received[m.contact], m.received)
	}
	for reader := 1; reader <= newsletterReaders; reader++ {
		times, optedOut := received[fmt.Sprint("reader", reader)], reader%optOutEvery == 0
		switch {
		case len(times) > 1, len(times) == 0 && !optedOut:
			n.t.Fatalf("reader %d has %d mails", reader, len(times))
		case len(times) == 1 && optedOut && times[0].After(n.optOutsSettled):
			n.t.Fatalf("reader %d was mailed after the opt-out", reader)
		}
	}
	want := fmt.Sprintf("%d,%[1]d", len(received))
	if got := p.ask("SELECT count(*), count(DISTINCT contact) FROM newsletter_sent"); got != want {
		n.t.Errorf("the recorded mails and their readers are %s; want %s", got, want)
	}
}
