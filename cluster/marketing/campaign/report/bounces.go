package report

import (
	"context"
	"fmt"
	"slices"

	"github.com/musterdb/muster/cluster/marketing/campaign"
	"github.com/musterdb/muster/storage/schema"
)

// A mail that has bounced for good counts as sent, but earns nothing. The lift still has its contact, as the hold-out has such contacts too.

// Bounced stands for hard bounces among the roles of a Row. No event type can declare it.
const Bounced schema.Role = "bounced"

// findBounces takes the event types in which mail providers report, whatever roles they have.
func (r *reporter) findBounces(ctx context.Context) error {
	seen := map[schema.EventID]bool{}
	for _, e := range r.Roles() {
		if seen[e.Type.ID] || !e.Has("kind", schema.KindText) || !e.Has("permanent", schema.KindBool) {
			continue
		}
		seen[e.Type.ID] = true
		e.Role = Bounced
		e.Filter = "kind = 'bounced' AND permanent"
		r.roles = append(r.roles, e)
		count, err := r.Row(ctx, "COUNT DID "+e.String())
		if err != nil {
			return err
		}
		if count[0].I > 0 {
			r.bounces = append(r.bounces, e)
		}
	}
	return nil
}

// findBouncedAddresses notes the shared addresses at which each campaign has bounced, and at which somebody has bought.
func (r *reporter) findBouncedAddresses(ctx context.Context, mailings []*mailing) error {
	sharing := r.batchOf(slices.DeleteFunc(slices.Clone(mailings), func(m *mailing) bool { return !r.knowsAddressesOf(m) })...)
	if len(sharing.mailings) == 0 {
		return nil
	}
	bounced := map[mailedAddress]bool{}
	err := sharing.eachCredit(ctx, r.hardBounces(), "", func(c credit) {
		// A duplicate that has got its own mail had another address by then.
		if c.sharer != nil && (c.sharer.isPlanned || !c.sharer.isMailed) {
			bounced[mailedAddress{c.mailing, c.sharer.address}] = true
		}
	})
	if err != nil || len(bounced) == 0 {
		return err
	}
	withPurchases := map[mailedAddress]bool{}
	err = sharing.eachCredit(ctx, r.purchases(), "", func(c credit) {
		if c.sharer != nil && bounced[mailedAddress{c.mailing, c.sharer.address}] {
			withPurchases[mailedAddress{c.mailing, c.sharer.address}] = true
		}
	})
	for at := range withPurchases {
		m := sharing.mailings[at.mailing-1]
		m.bounced = append(m.bounced, at.address)
	}
	return err
}

// hasArrivedAtAddress returns the condition that the mail to a duplicate e of the mailing c has not bounced, and the join that it needs.
// Both are empty unless that decides anything.
func (c *crediting) hasArrivedAtAddress() (condition, join string) {
	if !c.arePurchases {
		return "", ""
	}
	bounced := c.table("bounced_addresses", "mailing", "address")
	for number, m := range c.numbered {
		for _, address := range slices.Compact(slices.Sorted(slices.Values(m.bounced))) {
			bounced.add(number, address)
		}
	}
	if bounced.isEmpty() {
		return "", ""
	}
	return "b.address IS NULL", " LEFT JOIN bounced_addresses AS b ON b.mailing = c.mailing AND b.address = e.address"
}

// withoutBounced returns the name of some claims without the purchases before which the last message of their mailing has bounced.
func (c *crediting) withoutBounced(claims string) string {
	if c.bounces == nil || !c.defineLastMessages(claims) {
		return claims
	}
	// A campaign's name means one mail. Any other bounce is placed by its time.
	var named []string
	for _, e := range c.bounces {
		if e.CampaignBy.Name != "" {
			named = append(named, fmt.Sprintf("SELECT contact, %s AS label %s", campaignOf(e, ""), from(e)))
		}
	}
	const lastMessages = "SELECT l.contact, l.time, l.mailing FROM last_messages AS l "
	var lost []string
	if c.defineBouncedByTime() {
		lost = append(lost, lastMessages+"JOIN bounced_by_time AS b ON b.contact = l.contact AND b.time = l.mail_time")
	}
	if named != nil {
		lost = append(lost, lastMessages+"JOIN ("+unionOf(named)+") AS b ON b.contact = l.contact AND b.label = l.label WHERE l.names_campaign")
	}
	if lost == nil {
		return claims
	}
	c.define("lost_purchases", "%s", unionOf(lost))
	c.define("claims_after_arrival", "SELECT x.* FROM %s AS x "+
		"LEFT JOIN lost_purchases AS l ON l.contact = x.contact AND l.time = x.time AND l.mailing = x.mailing WHERE l.contact IS NULL", claims)
	return "claims_after_arrival"
}

// defineLastMessages defines for each claim of a contact with a bounce the last messages of its mailing, at most one of each type. It
// says whether the batch has any messages.
func (c *crediting) defineLastMessages(claims string) bool {
	namesNoCampaign := map[string]bool{}
	for _, name := range c.namesOfNoCampaign() {
		namesNoCampaign[name] = true
	}
	senders := c.senderTable("message_senders", "mailing", "own_until", "names_campaign", "standing")
	// Of two mails of one instant, a total must take the same for the last as the rows do.
	var standings map[owner]int
	if c.mailings[0].kind == kindTotal {
		standings = c.standingsOfOwners()
	}
	for number, m := range c.numbered {
		for _, s := range m.messageSenders() {
			c.addOwn(senders, number, []*sender{s}, !namesNoCampaign[s.name], standings[s.owner])
		}
	}
	if senders.isEmpty() {
		return false
	}
	c.define("messages", "SELECT m.contact, m.time, m.event_type, m.sender_name AS label, c.mailing, c.names_campaign, c.standing, "+
		"row_number() OVER (PARTITION BY m.contact ORDER BY m.time, c.standing) AS arrival %s", c.ownMailsOf(senders, campaign.AllOf(did(c.bounces, ""), c.mayHaveReacted())))
	const ofClaim = "PARTITION BY r.contact, r.time, r.mailing"
	isLast := fmt.Sprintf("rank() OVER (%s ORDER BY t.time DESC, t.standing DESC) = 1 AND t.arrival = max(t.arrival) OVER (%[1]s, t.event_type)", ofClaim)
	if c.mailings[0].kind == kindTotal && !c.lastMailOnly { // an earlier mail has the purchase too
		isLast = "count(*) OVER (" + ofClaim + ") = 1"
	}
	last := fmt.Sprintf("SELECT r.contact, r.time, r.counted_at, r.mailing, t.time AS mail_time, t.label, t.names_campaign, t.standing "+
		"FROM (SELECT DISTINCT contact, time, time AS counted_at, mailing FROM %s) AS r "+
		"JOIN messages AS t ON t.contact = r.contact AND t.mailing = r.mailing AND %s QUALIFY %s", claims, c.isInWindow(), isLast)
	if c.mailings[0].kind == kindTotal && c.hasDuplicateMails {
		last = c.withoutSharedMails(last)
	}
	c.define("last_messages", "%s", last)
	return true
}

// withoutSharedMails takes from a total's query of last messages the purchases that another campaign has by a mail to the same address.
func (c *crediting) withoutSharedMails(lastMessages string) string {
	c.define("last_own_messages", "%s", lastMessages)
	hasIt := "t.plan_name != r.label"
	if c.lastMailOnly {
		hasIt += " AND (t.time > r.mail_time OR (t.time = r.mail_time AND t.owner_standing > r.standing))"
	}
	c.define("shared_purchases", "SELECT r.contact, r.time FROM last_own_messages AS r "+
		"JOIN duplicate_mails AS t ON t.contact = r.contact AND t.mailing = r.mailing AND %s WHERE %s", c.isInWindow(), hasIt)
	return "SELECT r.* FROM last_own_messages AS r LEFT JOIN shared_purchases AS s ON s.contact = r.contact AND s.time = r.time WHERE s.contact IS NULL"
}

// defineBouncedByTime defines the time of the last mail before a contact's last bounce that names no campaign, for each type of
// bounces. It says whether there can be such a mail.
func (c *crediting) defineBouncedByTime() bool {
	senders := c.senderTable("bouncing_senders", "mail_until")
	for _, s := range c.mailSenders {
		if s.hasMails() && s.ever.overlaps(c.reach) {
			senders.add(s, instant(s.until))
		}
	}
	if senders.isEmpty() {
		return false
	}
	labels := c.table("labels_of_no_campaign", "label")
	for _, name := range c.namesOfNoCampaign() {
		labels.add(name)
	}
	var bounces []string
	for i, e := range c.bounces {
		bounces = append(bounces, fmt.Sprintf("SELECT contact, time, %d AS bounce_type, %s AS label %s", i, orEmpty(campaignOf(e, "")), from(e.Where(notBefore("time", c.reach.first)))))
	}
	c.define("last_bounces", "SELECT b.contact, b.bounce_type, %s AS counted_at FROM (%s) AS b JOIN labels_of_no_campaign AS l ON l.label = b.label GROUP BY 1, 2",
		endOfSecond("max(b.time)"), unionOf(bounces))
	mails := c.mailsOf(senders, campaign.AllOf(c.reach.holds("time"), did(c.bounces, ""), c.mayHaveReacted()))
	c.define("bounced_by_time", "SELECT r.contact, r.bounce_type, max(t.time) AS time FROM last_bounces AS r "+
		"JOIN (SELECT m.contact, m.time %s WHERE m.time <= c.mail_until) AS t ON t.contact = r.contact AND %s GROUP BY 1, 2", mails, c.isInWindow())
	return true
}

// endOfSecond returns the latest that a provider's time may mean. A bounce often comes in the second of its mail.
func endOfSecond(time string) string { return "(" + time + " + 1s)" }
