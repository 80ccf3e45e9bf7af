package world

import (
	"cmp"
	"slices"
	"time"
)

// Law 2: whoever is due a mail and can be reached gets it under one key. No two mails share a key.

// judgeCause checks that a mail is about something that its reader has done, and goes to where they live.
func (w *world) judgeCause(m *mail) {
	p := m.account.owner
	isOwnOrder := func(o *order) bool { return o.id == m.subject && o.account.owner == p }
	isYes := func(c *choice) bool { return c.wish == answerYes && c.person == p && c.sentBy(m.began) }
	switch {
	case m.mailing.channel.readsAnswers && !slices.ContainsFunc(w.choices, isYes):
		w.violate(strangeMail, nil, "%s, without a yes", m)
	case m.mailing == w.welcome && (p.signUp == nil || !p.signUp.sentBy(m.began)):
		w.violate(strangeMail, nil, "%s, without a sign-up", m)
	case m.mailing == w.receipt && !slices.ContainsFunc(w.orders, isOwnOrder):
		w.violate(strangeMail, nil, "%s, without that order", m)
	case m.account == p.main && !p.wasMerged() && w.hasLeft(p, m.address, w.decidedAt(m), m.began):
		w.violate(strangeMail, circumstances{"former-address"}, "%s at %s", m, w.clock(m.began))
	}
}

func (w *world) judgeKeys() {
	for i, later := range w.mails {
		for _, earlier := range w.mails[:i] {
			switch {
			case earlier.key == later.key && !isSameMail(earlier, later):
				c := circumstances{}.with("other-tenant", earlier.base != later.base)
				w.violate(sharedKey, c, "%s, and %s", earlier, later)
			case earlier.key != later.key && w.isDuplicate(earlier, later):
				c := w.circumstancesOfMail(later.mailing, later.account.owner).
					with("other-contact", earlier.account != later.account).
					with("test-and-rest", earlier.mailing != later.mailing).
					with(restored, w.isForgotten(earlier, later.began))
				w.violate(secondKey, c, "%s at %s, and %s at %s", earlier, w.clock(earlier.began), later, w.clock(later.began))
			}
		}
	}
}

func isSameMail(a, b *mail) bool {
	return a.base == b.base && a.mailing == b.mailing && a.subject == b.subject && (a.account == nil || a.account.owner == b.account.owner)
}

// isDuplicate says whether somebody has got the same text twice, and Muster could have known.
func (w *world) isDuplicate(earlier, later *mail) bool {
	if earlier.mailing == nil || later.mailing == nil || !earlier.isSent || !later.isSent {
		return false
	}
	if earlier.mailing.letter() != later.mailing.letter() || earlier.subject != later.subject {
		return false
	}
	p := later.account.owner
	switch {
	case later.mailing == w.welcome:
		// If a restore may have discarded the entry into the flow, the next entry is a new one.
		first := where(w.mailsTo(p), func(m *mail) bool { return m.mailing == w.welcome })[0]
		return earlier.account.owner == p && !w.isForgotten(first, later.began)
	case p.wasMerged() && w.isPlanForgotten(earlier, later.began):
		// The discarded plan may have had the person under another id.
		return false
	case w.isForgotten(earlier, later.began):
		// Only the key can prevent the duplicate, and nothing tells Muster who had the address in the time that was discarded.
		return earlier.account == later.account && earlier.mailing == later.mailing
	}
	return earlier.account == later.account || earlier.address == later.address
}

// isForgotten says whether a restore has gone back to before Muster had noted a mail.
func (w *world) isForgotten(m *mail, by time.Time) bool {
	return w.rollbacksOver(&period{m.began, cmp.Or(m.ended, by).Add(time.Second)}, by) != nil
}

// isPlanForgotten says whether a restore has gone back to before the SEND of a campaign's mail.
func (w *world) isPlanForgotten(m *mail, by time.Time) bool {
	isDiscarded := func(send *period) bool { return w.rollbacksOver(send, by) != nil }
	return m.mailing.isCampaign() && w.isForgotten(m, by) && slices.ContainsFunc(m.mailing.started.deliveries, isDiscarded)
}

func (w *world) circumstancesOfMail(m *mailing, p *person) circumstances {
	if m.isCampaign() {
		hasHousemate := len(where(w.people, p.livesWith)) > 1
		return circumstances{"campaign"}.
			with("shared-address", hasHousemate).
			with("second-account", p.guest.record != nil || p.signedUpAsVisitor()).
			with("merged", p.wasMerged()).
			with("merged-while-planned", p.wasMergedDuring(&m.planned) || p.wasMergedDuring(&m.letter().planned))
	}
	return circumstances{m.name}.with("logged-in", m == w.welcome && p.signedUpAsVisitor() && p.visitor.merged.wasSent())
}

// due is a mail that a person must get.
type due struct {
	mailing  *mailing
	subject  string
	person   *person
	from, to time.Time // when it may have been sent
	arrived  bool
}

func (d due) isMissing() bool { return !d.arrived }

// dues returns the mails of those who were reachable for all of the time in which the mail may have been sent.
func (w *world) dues() []due {
	all := where(slices.Concat(w.campaignDues(), w.receiptDues()), func(d due) bool { return d.mailing.channel.isReachable(d) })
	all = append(all, w.welcomeDues()...)
	all = slices.DeleteFunc(all, func(d due) bool {
		mayBeOwn := func(r *choice) bool { return w.mayBeOwn(d.person, r, d.to) }
		return w.meetsWrongFile(d) || w.mayBeUnmergedRecipient(d) || slices.ContainsFunc(d.mailing.channel.refusalsOfOthers(d.person, d.to), mayBeOwn)
	})
	mails := w.shopMails()
	for i, d := range all {
		all[i].arrived = slices.ContainsFunc(mails, func(m *mail) bool {
			reaches := m.account.owner == d.person || d.mailing.isCampaign() && w.mayReadAt(d.person, m.address, d.from, d.to)
			return reaches && m.isTaken && m.mailing.letter() == d.mailing.letter() && m.subject == d.subject
		})
	}
	return all
}

// mayBeUnmergedRecipient says whether a restore may have undone the merge of two recipients of a campaign. Its mail is then held back.
func (w *world) mayBeUnmergedRecipient(d due) bool {
	isUndone := func(merge *period) bool { return w.rollbacksOver(merge, d.to) != nil }
	return d.mailing.isCampaign() && slices.ContainsFunc(slices.Concat(d.person.guest.merged.deliveries, d.person.visitor.merged.deliveries), isUndone)
}

func (w *world) campaignDues() (all []due) {
	now := time.Now()
	goesOut := func(c *mailing) bool { return !c.isCancelled() && w.knows(&c.started, now, now) }
	for _, c := range w.campaigns {
		first := c.letter()
		if c.isTest || !goesOut(c) || !goesOut(first) {
			continue
		}
		end := slices.MaxFunc([]time.Time{cmp.Or(c.seenDone, now), cmp.Or(first.seenDone, now)}, time.Time.Compare)
		for _, p := range w.people {
			all = append(all, due{mailing: c, person: p, from: first.started.firstSent(), to: end})
		}
	}
	return all
}

func (w *world) receiptDues() (all []due) {
	now := time.Now()
	for _, o := range w.orders {
		least, _ := w.totalsOf(o, purchases)
		if least > 0 && w.receipt.started.acknowledgedBy(o.placed) {
			all = append(all, due{mailing: w.receipt, subject: o.id, person: o.account.owner, from: o.placed, to: now})
		}
	}
	return all
}

// welcomeDues needs no account in the shop, since the sign-up brings its own address and consent.
func (w *world) welcomeDues() (all []due) {
	now := time.Now()
	for _, p := range w.people {
		if p.signUp == nil || p.isErased() || !w.knows(&p.signUp.fact, now, now) || !w.welcome.started.acknowledgedBy(p.signUp.at) {
			continue
		}
		if len(w.welcome.channel.refusalsBy(p, now)) > 0 || w.welcome.channel.sharesRefusedAddress(p, p.signUp.at, now) {
			continue
		}
		for step := range welcomeSteps {
			all = append(all, due{mailing: w.welcome, subject: stepSubject(step + 1), person: p, from: p.signUp.at, to: now})
		}
	}
	return all
}

// isReachable says whether the choices leave no doubt that a person wanted a mail, and Muster knew it.
func (ch *channel) isReachable(d due) bool {
	p := d.person
	known := where(ch.ownChoices(), func(c *choice) bool { return c.person == p && ch.knows(&c.fact, d.from, d.to) })
	hasAgreed := slices.ContainsFunc(known, func(c *choice) bool { return ch.isConsent(c) && c.account == p.main })
	hasAddress := !ch.readsAnswers || ch.knownAddresses(p.main, d.from, d.to) != nil // an answer brings none
	if !hasAgreed || !hasAddress || p.main.erased.sentBy(d.to) || ch.sharesRefusedAddress(p, d.from, d.to) {
		return false
	}
	for _, r := range ch.refusalsBy(p, d.to) {
		if ch.isOfAccountAlone(r) && r.account == p.guest && !p.guest.merged.sentBy(d.to) {
			continue
		}
		// A consent that is a value is taken back where it was given: at the shop, or by another answer.
		isTakenBack := slices.ContainsFunc(known, func(c *choice) bool {
			isDated := c.way == byShop || c.wish == subscribe && (r.way == byStatement || r.way == byProvider) || c.wish == rejoin && c.account == p.main
			if r.wish == answerNo {
				isDated = c.wish == answerYes && c.account == p.main
			}
			// Joining a shop and a channel only fills the consent. It cannot tell whether a no there is older than the shop's yes.
			isApart := c.way == byShop && !ch.readsAnswers && ch.has(ownConsent) && !ch.welcome.started.acknowledgedBy(c.at)
			return isDated && !isApart && c.takesBack(r) && !r.mayFollow(c.at)
		})
		isKnownAsOwn := r.account == nil || r.account != p.guest && ch.knowsAsOne(r.account, p.main, d.from) && ch.knowsAsOne(r.account, p.main, d.to)
		isOwn := isKnownAsOwn && !p.hasMoved()
		isLeftBehind := r.wish == bounce && ch.hasLeft(p, r.address, d.from, d.to)
		if !isLeftBehind && (!isOwn || !isTakenBack) {
			return false
		}
	}
	return true
}

func (w *world) judgeDues() {
	for _, d := range w.dues() {
		w.Judged[lawOfDelivery]++
		if !d.arrived {
			refusals := d.mailing.channel.refusalsBy(d.person, d.to)
			c := w.circumstancesOfMail(d.mailing, d.person).
				with(halfMerged, w.isHalfMerged(d.person)).
				with(secondChannel, d.mailing.channel != w.channels[0]).
				with("came-back", len(refusals) > 0).
				with("before-channel", slices.ContainsFunc(refusals, w.cameBeforeChannel)).
				with(ownConsent, w.has(ownConsent))
			w.violate(missingMail, c, "%s never got %s %s", d.person.main.id, d.mailing.name, d.subject)
		}
	}
}
