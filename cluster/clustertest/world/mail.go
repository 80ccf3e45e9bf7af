package world

import (
	"cmp"
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"time"
)

// mail is one message in a request to the mail provider. A repeated request brings it again.
type mail struct {
	period       // from its arrival to the provider's answer
	base         string
	key, address string
	// subject tells the mails of one trigger to one person apart: the step, or the order.
	subject string
	// isTaken is false if the provider has turned the request down. isConfirmed is true if it has also answered 200.
	isTaken, isConfirmed bool
	// isSent is true if the provider has taken it, and had not taken its key before.
	isSent bool

	// These are nil for the mail of a clone.
	mailing *mailing
	account *account
}

func stepSubject(step int) string { return fmt.Sprint("step ", step) }

func (m *mail) String() string {
	if m.mailing == nil {
		return fmt.Sprintf("%s of %s to <%s>, key %.6s", draft, m.base, m.address, m.key)
	}
	return fmt.Sprintf("%s to %s <%s>, key %.6s", strings.TrimSpace(m.mailing.name+" "+m.subject), m.account.id, m.address, m.key)
}

func (w *world) shopMails() []*mail {
	return where(w.mails, func(m *mail) bool { return m.base == shopBase })
}

// mailsTo returns the mails that a person has got.
func (w *world) mailsTo(p *person) []*mail {
	return where(w.shopMails(), func(m *mail) bool { return m.isTaken && m.account.owner == p })
}

// decidedAt returns the earliest moment at which Muster may have checked a mail for the last time.
func (w *world) decidedAt(m *mail) time.Time { return m.began.Add(-w.deployment.Transit()) }

// mailRequest is what Muster posts.
type mailRequest struct {
	Data struct {
		Base, Trigger string
		Transitions   []struct {
			Key, Contact, Address string
			Step                  int
			Fields                struct {
				Campaign string
				OrderID  string `json:"order_id"`
			}
		}
	}
}

// receiveMail is the mail provider.
func (w *world) receiveMail(response http.ResponseWriter, r *http.Request) {
	var body mailRequest
	if json.NewDecoder(r.Body).Decode(&body) != nil {
		response.WriteHeader(http.StatusServiceUnavailable) // its sender was killed
		return
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	status := http.StatusOK
	if w.has(flakyProvider) && w.random.IntN(5) == 0 {
		status = pick(w.random, []int{http.StatusServiceUnavailable, http.StatusGatewayTimeout})
	}
	mails := w.readMails(&body)
	for _, m := range mails {
		m.isTaken = status != http.StatusServiceUnavailable
		m.isSent = m.isTaken && !slices.ContainsFunc(w.mails, func(earlier *mail) bool { return earlier.isTaken && earlier.key == m.key })
		w.note(fmt.Sprintf("    mail %s, answered %d", m, status))
	}
	w.mails = append(w.mails, mails...)
	if w.has(slowProvider) {
		w.sleep(upTo(w.random, 2*time.Second))
	}
	for _, m := range mails {
		m.end()
		m.isConfirmed = status == http.StatusOK && r.Context().Err() == nil
	}
	response.WriteHeader(status)
}

func (w *world) readMails(body *mailRequest) (mails []*mail) {
	for _, t := range body.Data.Transitions {
		m := &mail{period: *beginPeriod(), base: body.Data.Base, key: t.Key, address: t.Address, subject: t.Fields.OrderID}
		if t.Step > 0 {
			m.subject = stepSubject(t.Step)
		}
		if m.base == shopBase {
			m.mailing = w.mailingNamed(cmp.Or(t.Fields.Campaign, body.Data.Trigger))
			m.account = w.accounts[t.Contact]
			if m.mailing == nil || m.account == nil || !m.account.owner.hasHad(m.address) {
				w.violate(strangeMail, nil, "%s has sent %+v", body.Data.Trigger, t)
				continue
			}
		}
		mails = append(mails, m)
	}
	return mails
}

// opening is a person's reaction to one mail.
type opening struct {
	fact
	mail *mail
	at   time.Time
}

// open reads the person's latest mail.
func (t turn) open() bool {
	mails := t.mailsTo(t.person)
	if len(mails) == 0 {
		return false
	}
	o := &opening{mail: mails[len(mails)-1], at: time.Now()}
	t.opens = append(t.opens, o)
	t.report(t.fromSendGrid("open", "", o.mail, &o.fact))
	return true
}
