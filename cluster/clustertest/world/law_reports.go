package world

import (
	"cmp"
	"slices"
	"time"
)

// judgeReports is law 6: REPORT's mails are those that were posted, and one reaction counts once.
func (w *world) judgeReports() {
	recorded := w.ask("SELECT contact, message, campaign, trigger FROM sent")
	for _, r := range recorded {
		w.judgeRecord(r)
	}
	for _, m := range w.shopMails() {
		isRecorded := slices.ContainsFunc(recorded, func(r row) bool { return r["message"] == m.key })
		if !isRecorded && w.mustBeRecorded(m) {
			c := w.circumstancesOfMail(m.mailing, m.account.owner).with("cancelled", m.mailing.isCancelled())
			w.violate(postedUnrecorded, c, "%s at %s", m, w.clock(m.began))
		}
	}
	w.judgeTotal()
	reports := w.ask("REPORT CAMPAIGNS")
	for _, m := range w.mailings() {
		report := row{}
		if i := slices.IndexFunc(reports, func(r row) bool { return r["name"] == m.name }); i >= 0 {
			report = reports[i]
		}
		w.judgeReport(m, report, where(recorded, func(r row) bool { return w.mailingOf(r) == m }))
	}
}

func (w *world) mailingOf(record row) *mailing {
	return w.mailingNamed(cmp.Or(record["campaign"], record["trigger"]))
}

func (w *world) mustBeRecorded(m *mail) bool {
	return m.isConfirmed && !m.account.owner.isErased() && !w.isForgotten(m, time.Now())
}

// judgeRecord looks for the mail behind a record. Muster cannot know whether a request that was cut off has arrived, so it may
// record one, but not for somebody who had refused before the mail was due.
func (w *world) judgeRecord(r row) {
	w.Judged[lawOfReports]++
	if slices.ContainsFunc(w.mails, func(m *mail) bool { return m.key == r["message"] && m.isTaken }) {
		return
	}
	m, a := w.mailingOf(r), w.accounts[r["contact"]]
	if m == nil || a == nil {
		w.violate(recordedUnposted, nil, "%v", r)
		return
	}
	due, now := m.started.firstSent().Add(m.delay), time.Now()
	wasInterrupted := len(m.holds) > 0 || a.owner.wasMerged() || anyOverlaps(w.interruptions, due, now)
	// The request may have been for an address that the person has left since.
	hadRefused := !slices.ContainsFunc(a.owner.addresses, func(address string) bool { return len(m.channel.refusalsAgainst(a, address, due, now)) == 0 })
	if hadRefused || !wasInterrupted {
		c := circumstances{}.with("had-refused", hadRefused).with("interrupted", wasInterrupted)
		w.violate(recordedUnposted, c, "%s to %s is recorded under the key %.6s", m.name, a.id, r["message"])
	}
}

func (w *world) judgeReport(m *mailing, report row, recorded []row) {
	contacts := map[string]bool{}
	for _, r := range recorded {
		contacts[r["contact"]] = true
	}
	// Two accounts that were mailed and then merged may count as one mail of a campaign.
	isRight := report.number("mails") == len(recorded) || m.isCampaign() && report.number("mails") == len(contacts)
	if !isRight || report.number("sent") != len(contacts) {
		w.violate(wrongReport, nil, "%s has %d mails to %d contacts, and reports %q to %q", m.name, len(recorded), len(contacts), report["mails"], report["sent"])
	}
	if m.isCampaign() {
		w.judgeRevenue(m, report.number("revenue"), contacts)
	}
	least, most := w.opensOf(m)
	if opened := report.number("opened"); opened < least || opened > most {
		w.violate(wrongReport, circumstances{"opens"}, "%s reports %d opens, and not %d to %d", m.name, opened, least, most)
	}
	if m == w.welcome && len(recorded) > 0 {
		w.judgeSteps(most, report.number("revenue"))
	}
}

// judgeRevenue demands the purchases that clearly followed a campaign's mail, and allows all of its recorded recipients and of those who
// share their addresses.
func (w *world) judgeRevenue(campaign *mailing, revenue int, recipients map[string]bool) {
	sharers := map[string]bool{}
	if len(recipients) > 0 {
		for _, r := range w.ask("SELECT * FROM campaign_plan WHERE campaign = '" + campaign.name + "'") {
			sharers[r["contact"]] = sharers[r["contact"]] || r["duplicate"] == "true"
		}
	}
	var least, most int
	for _, o := range w.orders {
		if !recipients[o.account.id] && !sharers[o.account.id] {
			continue
		}
		certain, possible := w.totalsOf(o, purchases)
		most += possible
		if !recipients[o.account.id] || w.mayHaveBounced(campaign, o.account.owner) {
			continue
		}
		mails := where(w.mailsTo(o.account.owner), func(m *mail) bool { return m.mailing == campaign })
		mayBeLater := func(m *mail) bool { return !m.endedBy(o.placed.Add(-clockResolution - w.deployment.Transit())) }
		if slices.ContainsFunc(mails, w.mustBeRecorded) && !slices.ContainsFunc(mails, mayBeLater) && !anyOverlaps(w.interruptions, mails[0].began, o.placed) {
			least += certain
		}
	}
	if revenue < least || revenue > most {
		w.violate(wrongReport, circumstances{"revenue"}, "%s reports a revenue of %d, and not %d to %d", campaign.name, revenue, least, most)
	}
}

// mayHaveBounced says whether a person's mail of a campaign may count as bounced, and so earn no revenue. A bounce that names no
// campaign belongs to the last mail.
func (w *world) mayHaveBounced(campaign *mailing, p *person) bool {
	return slices.ContainsFunc(w.choices, func(c *choice) bool {
		return c.wish == bounce && c.person == p && c.about != nil && (c.about == campaign || !c.about.isCampaign())
	})
}

// opensOf returns how many opens a mailing's report must count, and may. Only the open of a campaign names its mail.
func (w *world) opensOf(m *mailing) (least, most int) {
	now := time.Now()
	readers := map[*person]bool{}
	for _, o := range w.opens {
		isNamed := o.mail.mailing.isCampaign()
		if o.mail.mailing == m || !isNamed {
			most++
		}
		if o.mail.mailing == m && isNamed && w.mustBeRecorded(o.mail) && w.knows(&o.fact, now, now) {
			readers[o.mail.account.owner] = true
		}
	}
	return len(readers), most
}

// judgeSteps checks that the steps of the flow share its reactions.
func (w *world) judgeSteps(opens, revenue int) {
	var opensOfSteps, revenueOfSteps int
	for _, r := range w.ask("REPORT " + w.welcome.String() + " BY STEP") {
		opensOfSteps += r.number("opened")
		revenueOfSteps += r.number("revenue")
	}
	if opensOfSteps > opens || revenueOfSteps != revenue {
		w.violate(countedTwice, circumstances{"by-step"}, "the steps have %d of %d opens, and %d of a revenue of %d", opensOfSteps, opens, revenueOfSteps, revenue)
	}
}

// judgeTotal checks that the mailings share the revenue when each purchase goes to the last mail.
func (w *world) judgeTotal() {
	var ofRows int
	for _, r := range w.ask("REPORT CAMPAIGNS WITH (attribution = last_mail)") {
		switch revenue := r.number("revenue"); {
		case r["kind"] != "total":
			ofRows += revenue
		case revenue != ofRows || revenue > r.number("all_revenue"):
			w.violate(countedTwice, circumstances{"by-mailing"}, "the rows have a revenue of %d, the total of %d, and the shop of %s", ofRows, revenue, r["all_revenue"])
		}
	}
}
