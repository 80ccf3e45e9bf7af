package world

import (
	"slices"
	"time"
)

// judgeRefusals is law 1: no request begins for a person or an address that has refused, until that is taken back.
func (w *world) judgeRefusals(m *mail) {
	for _, r := range m.mailing.channel.refusalsAgainst(m.account, m.address, w.decidedAt(m), m.began) {
		w.violate(mailAfterRefusal, w.circumstancesOfRefusal(r, m), "%s at %s, after the %s of %s", m, w.clock(m.began), r.wish, w.clock(r.at))
	}
	w.Judged[lawOfRefusals]++
	if len(w.rollbacks) > 0 && w.rollbacks[0].endedBy(m.began) {
		w.Judged[lawOfRestores]++
	}
}

// refusalsAgainst returns the refusals that forbid a mail to an account at an address, for all of some time.
func (ch *channel) refusalsAgainst(a *account, address string, from, to time.Time) []*choice {
	choices := ch.ownChoices()
	return where(choices, func(r *choice) bool {
		if !r.isRefusal() || !ch.mustCount(r) || !r.acknowledgedBy(from) && !ch.foundNoRoom(r, from, to) {
			return false
		}
		if r.wish == answerNo {
			return r.acknowledgedBy(from) && ch.answerForbids(r, a, address, from, to)
		}
		if ch.isPlainValue(r) && ch.restoredOver(&r.fact, to) != nil && !ch.rollbacksKeep(r, a) {
			return false
		}
		// An erasure takes the person's own refusals with it, and data from before it is ignored.
		isOfPerson := r.wish != bounce && r.account != nil && (ch.knowsAsOne(r.account, a, from) || ch.refusedAsOne(r, a)) && !r.person.main.erased.sentBy(to)
		hasLeft := ch.isPlainValue(r) && r.person.hasMoved()
		isOfAddress := r.address == address && !hasLeft && (r.way == byStatement || r.way == byProvider || !r.person.main.erased.sentBy(to))
		if ch.isOfAccountAlone(r) {
			isOfPerson = isOfPerson && (r.account == a || ch.withdrawsForTarget(r))
			isOfAddress = false
		}
		return (isOfPerson || isOfAddress) && !slices.ContainsFunc(choices, func(c *choice) bool {
			// Somebody else's dated opt-in opens the address, and does not free the person who has refused.
			opensAddress := !isOfPerson && (c.way == byShop || c.wish == rejoin)
			isEntitled := c.person == r.person || c.address == address && (r.account == nil || r.person.isErased() || c.wish == subscribe || opensAddress)
			// A SUBSCRIBE is for all who have its address when it arrives, wherever they have refused.
			isEntitled = isEntitled || c.wish == subscribe && r.address != address && ch.hadOnArrival(r.person, c.address, c)
			return isEntitled && c.sentBy(to) && c.takesBack(r) && ch.mayOverrule(c, r)
		})
	})
}

// withdrawsForTarget says whether the channel has seen the consent of a merged account turn false.
func (ch *channel) withdrawsForTarget(r *choice) bool {
	return !ch.isPlainValue(r) && r.account.merged.wasSent() && ch.declared.acknowledgedBy(r.account.merged.firstSent())
}

// rollbacksKeep says whether each restore has brought back the yes of an account, and could still read its no in the base that it replaced.
func (ch *channel) rollbacksKeep(r *choice, a *account) bool {
	return r.account == a && !r.person.wasMerged() && !slices.ContainsFunc(ch.rollbacks, func(back *rollback) bool {
		hasYes := slices.ContainsFunc(ch.ownChoices(), func(c *choice) bool {
			return c.account == a && c.wish == optIn && ch.knows(&c.fact, back.backup.began, back.backup.began)
		})
		canReadNo := back.kind == rolledBack && ch.declared.acknowledgedBy(back.began)
		return !canReadNo || !hasYes || !r.acknowledgedBy(back.began) || r.sentBy(back.backup.ended)
	})
}

// refusedAsOne says whether a visitor who had signed up was merged under a channel, after all backups that were restored, and before a refusal
// that preceded those restores. They undo the merge, but the refusal holds for both accounts.
func (w *world) refusedAsOne(r *choice, a *account) bool {
	if a != r.person.visitor || !r.person.signedUpAsVisitor() || r.way == asAttribute || !a.merged.wasSent() || !w.knowsAsOne(r.account, a, r.firstSent()) {
		return false
	}
	merged := a.merged.firstSent()
	wasKnown := w.declared.acknowledgedBy(merged) && w.knows(&r.person.signUp.fact, merged, merged)
	return wasKnown && !slices.ContainsFunc(w.rollbacks, func(back *rollback) bool {
		return !back.backup.endedBy(merged) || !r.acknowledgedBy(back.began)
	})
}

// isPlainValue says whether a no came as an attribute, without withdrawing a consent that a channel knew. A restore may discard such a
// value as it does any other, and it does not stay with an address.
func (ch *channel) isPlainValue(r *choice) bool {
	if r.way != asAttribute {
		return false
	}
	first := r.firstSent()
	for _, c := range ch.ownChoices() {
		if c.account == r.account && c.isRefusal() && c.sentBy(first) {
			first = c.firstSent()
		}
	}
	return !ch.declared.acknowledgedBy(first) || !slices.ContainsFunc(ch.ownChoices(), func(c *choice) bool {
		return c.account == r.account && c.wish == optIn && ch.knows(&c.fact, first, first)
	})
}

// mayOverrule says whether Muster may take a choice for later than a refusal. A stale row of a file looks like a new consent
// only if the refusal was a value of that same attribute, perhaps through a merge.
func (w *world) mayOverrule(c, refusal *choice) bool {
	isValue := refusal.way == asAttribute || refusal.way == byShop && refusal.address == ""
	if isValue && (c.account == refusal.account || c.person == refusal.person && w.mayMeetInMerge(c, refusal)) {
		return c.mayFollow(refusal.at)
	}
	return c.at.After(refusal.at.Add(-clockResolution))
}

// mayMeetInMerge says whether a merge may have made the choices of two accounts the values of one attribute. It has not if the channel
// knew both before the support merged the guest: that merge is no new consent.
func (w *world) mayMeetInMerge(c, refusal *choice) bool {
	guest := c.person.guest
	if refusal.account != guest || !guest.merged.wasSent() {
		return c.person.wasMerged()
	}
	merged := guest.merged.firstSent()
	knewBoth := w.declared.acknowledgedBy(merged) && w.knows(&refusal.fact, merged, time.Now()) && !anyOverlaps(c.deliveries, merged, time.Now())
	return !knewBoth
}

// foundNoRoom says whether Muster was turning a refusal down for want of space. A base that cannot store a no must not send.
func (w *world) foundNoRoom(r *choice, from, to time.Time) bool {
	const noticed = time.Second
	return slices.ContainsFunc(w.shortages, func(s *period) bool {
		return !s.endedBy(to) && r.sentBy(from.Add(-noticed)) && !r.sentBy(s.began) && r.acknowledgedBy(time.Now())
	})
}

func (w *world) cameBeforeChannel(c *choice) bool { return !w.declared.acknowledgedBy(c.firstSent()) }

func (w *world) circumstancesOfRefusal(r *choice, m *mail) circumstances {
	isFollowedBy := func(wish wish) bool {
		return slices.ContainsFunc(w.choices, func(c *choice) bool {
			return c.wish == wish && c.address == m.address && c.sentBy(m.began) && c.way != asAttribute && c.mayFollow(r.at)
		})
	}
	return append(w.restoredOver(&r.fact, m.began), r.way, string(r.wish)).
		with("topic", r.topic != "").
		with(secondChannel, m.mailing.channel != w.channels[0]).
		with("other-address", r.address != m.address && r.person.hasMoved() && r.person.firstMove.Before(m.began)).
		with("other-contact", r.account != nil && r.account != m.account).
		with("then-unblocked", isFollowedBy(unblock)).
		with("then-opt-in", isFollowedBy(optIn)).
		with("before-channel", w.cameBeforeChannel(r)).
		with("no-room", !r.acknowledgedBy(w.decidedAt(m))).
		with(ownConsent, w.has(ownConsent) && r.way == byShop)
}

// judgeHolds is law 3: what was paused or cancelled sends nothing. Neither does a frozen base.
func (w *world) judgeHolds(m *mail) {
	decided := w.decidedAt(m)
	for _, h := range m.mailing.holds {
		w.Judged[lawOfHolds]++
		if h.acknowledgedBy(decided) && !h.resumed.sentBy(m.began) {
			sent := h.deliveries[0]
			c := w.restoredOver(&h.fact, m.began).
				with("cancelled", h.isFinal).
				with("paused-while-frozen", !h.isFinal && anyOverlaps(w.freezing, sent.began, sent.ended))
			w.violate(mailDuringHold, c, "%s at %s, though it was stopped at %s", m, w.clock(m.began), w.clock(sent.ended))
		}
	}
	for _, f := range w.freezes {
		if f.began.Before(decided) && !f.endedBy(m.began) {
			w.violate(mailDuringHold, circumstances{"frozen"}, "%s at %s, though the base was frozen at %s", m, w.clock(m.began), w.clock(f.began))
		}
	}
}

// auditMask is law 7 for readers. For mail, that law is laws 1 and 3 across a restore.
func (w *world) auditMask() {
	began := time.Now()
	if !w.masked.acknowledgedBy(began) {
		return
	}
	for _, r := range w.glance(w.analystsQuestion()) {
		if a := w.accounts[r["id"]]; a != nil && a.owner.hasHad(r["email"]) {
			c := w.restoredOver(&w.masked, time.Now())
			w.violate(maskLifted, c, "the analyst reads %s at %s", r["email"], w.clock(began))
			return
		}
	}
}

func (w *world) analystsQuestion() request {
	question := statementIn(shopBase, "SELECT id, email FROM contacts")
	question.header = map[string]string{"Authorization": "Bearer " + w.secrets[analyst]}
	question.shown = ""
	return question
}
