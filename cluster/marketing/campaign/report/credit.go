package report

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/musterdb/muster/cluster/marketing/campaign"
	"github.com/musterdb/muster/query/calendar"
	"github.com/musterdb/muster/storage/schema"
)

// A reaction belongs to the mail that it names by its key, or else to the last mail before it of the mailing that it names, or else to
// the last mail before it. Only in that last case can several mailings claim it, unless the option attribution has them compete.
//
// This file writes that rule as one statement for all mailings of a batch. Each way in which a mail claims a reaction is a join of the
// two, and the union of these claims is grouped by mailing.

// creditedRoles numbers the reactions for the statements.
var creditedRoles = append(slices.Clone(Reactions), Bounced)

func numberOfRole(role schema.Role) int { return slices.Index(creditedRoles, role) }

// second is the precision of a provider's times, ms.
const second = 1000

// reactions is those that one statement credits.
type reactions struct {
	events       []campaign.Events
	hasRefusals  bool
	arePurchases bool
	lastMailOnly bool // mailings compete for a reaction, as the parts of a flow always do
}

func (r *reporter) responses() reactions {
	return reactions{events: r.roles.With(schema.RoleOpened, schema.RoleClicked, schema.RoleUnsubscribed), hasRefusals: true, lastMailOnly: r.lastMailOnly}
}

func (r *reporter) purchases() reactions {
	return reactions{events: r.roles.With(schema.RoleBought), arePurchases: true, lastMailOnly: r.lastMailOnly}
}

// hardBounces go to one mail each, under any attribution.
func (r *reporter) hardBounces() reactions { return reactions{events: r.bounces, lastMailOnly: true} }

// credit is the contacts of a row who have reacted in one way.
type credit struct {
	cell
	role     schema.Role
	contacts int64
	sharer   *sharer        // unless it is nil, the credit is that of this contact alone
	sales    []schema.Value // of purchases: the values of salesTotals
}

// crediting is one statement that credits reactions.
type crediting struct {
	*batch
	statement
	reactions
	scope string // the condition for the contacts, or empty

	sent     span  // the times of the batch's mails
	reach    span  // the times of the reactions that can follow a mail of the batch, and of the mails that compete for them
	earliest int64 // ms: no earlier reaction can name a mailing
	claims   []string

	hasDuplicateMails bool // duplicate_mails is defined
}

// eachCredit calls use with what some reactions add to the rows.
func (b *batch) eachCredit(ctx context.Context, kind reactions, scope string, use func(credit)) error {
	c := &crediting{batch: b, reactions: kind, scope: scope}
	if !c.findReach() || !c.defineReactions() {
		return nil
	}
	claimsByKeys := len(c.claims)
	c.claimByFirstMails()
	c.claimByWindows()
	if len(c.claims) == claimsByKeys { // nothing reads the other reactions, so the plan has no scan of refusals
		c.channels = nil
	}
	if c.claims == nil {
		return nil
	}
	c.define("claims", "%s", unionOf(c.claims))
	credited, totals := c.onOwnChannels("claims"), ""
	if c.arePurchases {
		credited = c.withAmounts(c.withoutBounced(credited))
		totals = b.salesTotals("x", "")
	}
	variant, withVariants := b.variantOf(&c.statement)
	sharer, withSharers := b.sharerOf(&c.statement)
	query := fmt.Sprintf("SELECT x.mailing, %s AS part, x.role_number, %s, count(DISTINCT x.contact)%s FROM %s AS x%s%s GROUP BY 1, 2, 3, 4, 5, 6, 7",
		variant, sharer, totals, credited, withVariants, withSharers)
	return b.run(ctx, &c.statement, query, func(row []schema.Value) {
		use(credit{cell: cellOf(row), role: creditedRoles[row[2].I], sharer: readSharer(row[3:7]), contacts: row[7].I, sales: row[8:]})
	})
}

// findReach bounds the scans, so that a report of recent mails reads no old events. It says whether the batch has any mail.
func (c *crediting) findReach() bool {
	var sent span
	c.earliest = c.Options.Clock
	for _, m := range c.mailings {
		for _, s := range c.inPeriod(m.messageSenders()) {
			sent = sent.with(s.inPeriod)
		}
		for _, name := range m.shared {
			if d, exist := c.duplicates[name]; exist {
				sent = sent.with(d.mailed)
				c.earliest = min(c.earliest, d.firstDue-second)
			}
		}
		if at, isKnown := m.sentAt(); isKnown {
			c.earliest = min(c.earliest, at)
		}
	}
	c.earliest = min(c.earliest, sent.first-second)
	c.sent = sent
	c.reach = span{sent.first - second, min(sent.last+c.within+second, c.Options.Clock), sent.exists}
	return sent.exists
}

// sentAt returns the time before which the name of a stored campaign means an earlier one. For other campaigns that is a second before
// the contact's first mail: a mail is recorded when its last attempt is answered, and providers cut their times to seconds, so a
// reaction may seem to precede its mail.
func (m *mailing) sentAt() (_ int64, isKnown bool) {
	if m.stored == nil || m.stored.SentAt == 0 || m.began == 0 {
		return 0, false
	}
	return m.stored.SentAt / second * second, true
}

// readsLabels says whether the keys and names of reactions count. Those of a purchase are a link's or an advertisement's. A total in
// which mailings do not compete has whatever follows a mail.
func (c *crediting) readsLabels() bool {
	return !c.arePurchases && (c.lastMailOnly || c.mailings[0].kind != kindTotal)
}

func (c *crediting) readsNameOf(e campaign.Events) bool {
	return c.readsLabels() && e.CampaignBy.Name != ""
}

func (c *crediting) readsNames() bool { return slices.ContainsFunc(c.events, c.readsNameOf) }

// reactionColumns are those of the definition reactions. A window ends at counted_at, and label is the name that the reaction has.
const reactionColumns = "r.contact, r.time, r.counted_at, r.role_number, r.channel_number, r.label"

// defineReactions defines those that no key decides, and says whether the base can have any.
func (c *crediting) defineReactions() bool {
	var all []string
	for _, e := range c.events {
		countedAt, label, inReach := "time", "''", c.reach.holds("time")
		if e.Role == Bounced {
			countedAt = endOfSecond("time")
		}
		if c.readsNameOf(e) {
			label, inReach = orEmpty(campaignOf(e, "")), notBefore("time", c.earliest)
		}
		columns := fmt.Sprintf("contact, time, %s AS counted_at, %d AS role_number, %d AS channel_number, %s AS label", countedAt, numberOfRole(e.Role), noChannel, label)
		var withKeyedMails string
		var namesNoMail []string
		for i, key := range c.keysOf(e) {
			columns += fmt.Sprintf(", %s AS key%d", campaign.Name(key.Name), i)
			withKeyedMails += fmt.Sprintf(" LEFT JOIN %s AS k%d ON k%[2]d.contact = r.contact AND k%[2]d.mail_key = r.key%[2]d AND k%[2]d.is_mail", c.claimByKey(e, key), i)
			namesNoMail = append(namesNoMail, fmt.Sprintf("k%d.contact IS NULL", i))
		}
		all = append(all, fmt.Sprintf("SELECT %s FROM (SELECT %s %s) AS r%s%s", reactionColumns, columns, from(e.Where(inReach)), withKeyedMails, where(namesNoMail...)))
	}
	if c.hasRefusals {
		if refusals := c.refusals(); refusals != "" {
			all = append(all, refusals)
		}
	}
	if all != nil {
		c.define("reactions", "%s", unionOf(all))
	}
	return all != nil
}

// mayHaveReacted returns the condition for the contacts whose mails are worth reading.
func (c *crediting) mayHaveReacted() string {
	if c.channels != nil { // finding a refusal costs more than reading a mail
		return c.scope
	}
	return campaign.AllOf(did(allWhere(c.events, notBefore("time", c.earliest)), ""), c.scope)
}

// claim adds the reactions r of a FROM for some mailing.
func (c *crediting) claim(mailing, source string) {
	c.claims = append(c.claims, "SELECT r.contact, r.time, r.role_number, r.channel_number, "+mailing+" AS mailing "+source)
}

// holdsKey says whether a reaction may name a mail of some type by a property, which has the same name and type in both.
func holdsKey(mails, reaction campaign.Events, key schema.Property) bool {
	p, _ := mails.Type.Prop(key.Name)
	isKey := (p.ID == mails.Type.IDProp || p.Name == "key") && (p.Type.Kind == schema.KindText || p.Type.Kind == schema.KindKey)
	return isKey && mails.Type != reaction.Type && p.Type.Kind == key.Type.Kind
}

// keysOf returns the properties by which a reaction may name a mail.
func (c *crediting) keysOf(reaction campaign.Events) (keys []schema.Property) {
	for _, p := range reaction.Type.Props {
		if c.readsLabels() && slices.ContainsFunc(c.mailSenders, func(s *sender) bool { return holdsKey(c.typeOf(s), reaction, p) }) {
			keys = append(keys, p)
		}
	}
	return keys
}

// claimByKey gives reactions to the mails whose key they have, at any time. It returns the name of all mails that have such a key.
func (c *crediting) claimByKey(reaction campaign.Events, key schema.Property) string {
	name := fmt.Sprintf("keyed_%d_%d", reaction.Type.ID, key.ID)
	isDefined := slices.ContainsFunc(c.tables, func(t *table) bool { return t.name == name+"_senders" }) // for another role of the type
	if !isDefined {
		c.defineKeyed(name, reaction, key)
	}
	c.claim("k.mailing", fmt.Sprintf("FROM (SELECT contact, time, %d AS role_number, %d AS channel_number, %s AS mail_key %s) AS r "+
		"JOIN %s AS k ON k.contact = r.contact AND k.mail_key = r.mail_key WHERE k.is_own",
		numberOfRole(reaction.Role), noChannel, campaign.Name(key.Name), from(reaction), name))
	return name
}

func (c *crediting) defineKeyed(name string, reaction campaign.Events, key schema.Property) {
	numbers := map[*sender]int{}
	for number, m := range c.numbered {
		for _, s := range m.messageSenders() {
			numbers[s] = number
		}
	}
	senders := c.senderTable(name+"_senders", "mailing", "own_until", "mail_until")
	for _, s := range c.mailSenders {
		ownUntil := c.ownUntil(s)
		if numbers[s] == noMailing {
			ownUntil = beforeAllEvents
		}
		if holdsKey(c.typeOf(s), reaction, key) {
			senders.add(s, numbers[s], instant(ownUntil), instant(s.until))
		}
	}
	hasKeys := campaign.Events{Type: reaction.Type}.Where(campaign.Name(key.Name) + " IS NOT NULL")
	c.define(name, "SELECT m.contact, m.mail_key, c.mailing, %s AS is_own, m.time <= c.mail_until AS is_mail %s",
		c.isOwnMail(), c.mailsOf(senders, campaign.AllOf("DID "+hasKeys.String(), c.scope), campaign.Name(key.Name)+" AS mail_key"))
}

// claimByFirstMails gives a campaign the reactions that name it at any time after it was sent. Unless mailings compete, it also gets
// those without a name that follow the contact's first mail.
func (c *crediting) claimByFirstMails() {
	readsNames := c.readsNames()
	if c.lastMailOnly && !readsNames {
		return
	}
	senders := c.senderTable("campaign_senders", "mailing", "own_until", "label", "sent_at", "knows_sent_at")
	for number, m := range c.numbered {
		switch {
		case m.kind == kindCampaign:
			at, isKnown := m.sentAt()
			c.addOwn(senders, number, m.senders, m.name, instant(at), isKnown)
		case m.kind == kindTotal && readsNames:
			for _, s := range m.senders {
				if !s.isOfFlow() && s.name != "" {
					c.addOwn(senders, number, []*sender{s}, s.name, instant(0), false)
				}
			}
		}
	}
	if senders.isEmpty() {
		return
	}
	firstTime := firstTimeOf(senders)
	if c.mailings[0].kind == kindTotal {
		firstTime = "min(m.time)"
	}
	mails := c.ownMailsOf(senders, c.mayHaveReacted())
	if c.channels != nil { // the scan has then left out nobody, and grouping costs more than this test
		mails += " AND m.contact IN (SELECT contact FROM reactions)"
	}
	c.define("first_mails", "SELECT m.contact, c.mailing, c.label, %s AS time, min(CASE WHEN c.knows_sent_at THEN c.sent_at END) AS sent_at %s GROUP BY 1, 2, 3",
		firstTime, mails)
	const pairs = "FROM reactions AS r JOIN first_mails AS t ON t.contact = r.contact AND "
	if readsNames {
		c.claim("t.mailing", pairs+"t.label = r.label AND r.time >= coalesce(t.sent_at, t.time - 1s) WHERE r.label != ''")
	}
	if !c.lastMailOnly {
		c.claim("t.mailing", pairs+c.isInWindow()+" WHERE r.label = ''")
	}
}

// isInWindow returns the condition that a reaction r follows a mail t in time.
func (c *crediting) isInWindow() string {
	return "t.time < r.counted_at AND t.time >= r.counted_at - " + calendar.FormatDuration(c.within)
}

// claimByWindows gives each reaction to the last mail before it that has its label, once in each contest. Mails compete by their time,
// then by the standing of their owners, and then by their mailings, so that the later part of a flow wins and a rival loses a tie.
func (c *crediting) claimByWindows() {
	standings := c.standings()
	var contestants []string
	if mails := c.contestingMails(standings); mails != "" {
		contestants = append(contestants, mails)
	}
	if shared := c.contestingDuplicates(standings); shared != "" {
		contestants = append(contestants, shared)
	}
	if contestants == nil {
		return
	}
	c.define("contestants", "%s", unionOf(contestants))
	pairs := fmt.Sprintf("FROM reactions AS r JOIN contestants AS t ON t.contact = r.contact AND t.label = r.label AND %s AND (NOT t.is_duplicate OR %s)",
		c.isInWindow(), countsForDuplicates())
	if !c.lastMailOnly && !c.hasPartsOfFlows() {
		c.claim("t.mailing", pairs)
		return
	}
	c.define("winners", "SELECT r.contact, r.time, r.role_number, r.channel_number, t.mailing %s QUALIFY rank() OVER "+
		"(PARTITION BY r.contact, r.counted_at, r.role_number, r.label, t.contest ORDER BY t.time DESC, t.standing DESC, t.mailing DESC) = 1", pairs)
	c.claim("r.mailing", fmt.Sprintf("FROM winners AS r WHERE r.mailing != %d", noMailing))
}

// countsForDuplicates returns the condition that a reaction r may follow the mail to another contact of its address. The refusal of an
// address counts for its recipient.
func countsForDuplicates() string {
	return fmt.Sprintf("r.role_number != %d", numberOfRole(schema.RoleUnsubscribed))
}

func (b *batch) hasPartsOfFlows() bool {
	for i := 1; i < len(b.mailings); i++ {
		if b.mailings[i].owner == b.mailings[i-1].owner {
			return true
		}
	}
	return false
}

// standings numbers the owners in the order in which they win a tie. In a total all have the same, so that its own mails win each tie.
func (c *crediting) standings() map[owner]int {
	if c.mailings[0].kind == kindTotal {
		return nil
	}
	return c.standingsOfOwners()
}

func (c *crediting) standingsOfOwners() map[owner]int {
	standings := map[owner]int{}
	for _, m := range c.mailings {
		standings[m.owner] = 0
	}
	for _, s := range c.mailSenders {
		standings[s.owner] = 0
	}
	for i, o := range slices.SortedFunc(maps.Keys(standings), compareOwners) {
		standings[o] = i + 1
	}
	return standings
}

// openContest is the one in which all mailings compete. Each other contest is that of one owner, and has the number of its standing.
const openContest = 0

// contestingMails returns the query for the mails among the contestants, or nothing. Those of the open contest compete in any period,
// so that the reports of two months add up.
func (c *crediting) contestingMails(standings map[owner]int) string {
	senders := c.senderTable("contesting_senders", "mailing", "own_until", "rival_until", "label", "contest", "standing")
	readsNames := c.readsNames()
	isEntered := map[*sender]bool{} // in the open contest, with the standing of a mailing
	for number, m := range c.numbered {
		if m.kind == kindCampaign && !c.lastMailOnly {
			continue
		}
		standing := standings[m.owner]
		for _, s := range c.inPeriod(m.messageSenders()) {
			ownUntil := instant(c.ownUntil(s))
			contest, rivalUntil := standing, instant(beforeAllEvents)
			if c.lastMailOnly {
				contest = openContest
			}
			// The mails that REPORT TRIGGER takes from another owner compete for that one too.
			if c.lastMailOnly && (m.kind != kindFlow || !s.byTrigger || s.owner == m.owner) {
				rivalUntil = instant(s.until)
				isEntered[s] = true
			}
			for _, label := range c.openLabelsOf(s, readsNames && m.kind != kindCampaign) {
				senders.add(s, number, ownUntil, rivalUntil, label, contest, standing)
			}
			for _, label := range m.flowLabelsOf(s) {
				if readsNames {
					senders.add(s, number, ownUntil, instant(beforeAllEvents), label, standing, standing)
				}
			}
		}
	}
	for _, s := range c.mailSenders {
		if c.lastMailOnly && !isEntered[s] && s.hasMails() && s.ever.overlaps(c.reach) {
			for _, label := range c.openLabelsOf(s, readsNames) {
				senders.add(s, noMailing, instant(beforeAllEvents), instant(s.until), label, openContest, standings[s.owner])
			}
		}
	}
	// A campaign gets no reaction by a copied name, but its mails compete for them.
	for _, m := range c.mailings {
		for _, s := range m.messageSenders() {
			if m.kind == kindCampaign && readsNames && isEntered[s] && c.copied[s.name] {
				senders.add(s, noMailing, instant(beforeAllEvents), instant(s.until), s.name, openContest, standings[s.owner])
			}
		}
	}
	if senders.isEmpty() {
		return ""
	}
	return fmt.Sprintf("SELECT m.contact, m.time, c.label, c.contest, c.standing, CASE WHEN %s THEN c.mailing ELSE %d END AS mailing, FALSE AS is_duplicate "+
		"%s WHERE (%[1]s) OR m.time <= c.rival_until", c.isOwnMail(), noMailing, c.mailsOf(senders, campaign.AllOf(c.reach.holds("time"), c.mayHaveReacted())))
}

// openLabelsOf returns the labels under which a sender's mails meet those of other mailings: none, and perhaps a copied name.
func (c *crediting) openLabelsOf(s *sender, withCopied bool) []string {
	if withCopied && c.copied[s.name] {
		return []string{"", s.name}
	}
	return []string{""}
}

// flowLabelsOf returns the names of a flow that may mean a sender's mails. They are also those of other periods, so the window applies.
func (m *mailing) flowLabelsOf(s *sender) []string {
	switch {
	case m.kind == kindFlow && s.trigger != m.name && slices.Contains(m.names, m.name):
		return []string{s.trigger, m.name}
	case m.kind == kindFlow, m.kind == kindTotal && s.isOfFlow():
		return []string{s.trigger}
	}
	return nil
}

// contestingDuplicates returns the query for the duplicates among the contestants, or nothing. It also gives a campaign the reactions
// of its duplicates that name it.
func (c *crediting) contestingDuplicates(standings map[owner]int) string {
	numbers := map[string]int{}
	for number, m := range c.numbered {
		for _, name := range m.shared {
			numbers[name] = number
		}
	}
	campaigns := c.table("sharing_campaigns", "plan_name", "mailing", "contest", "standing", "owner_standing", "is_on_time", "is_stored")
	ofOwners := c.standingsOfOwners() // also in a total
	var stored span
	for _, name := range slices.Sorted(maps.Keys(c.duplicates)) {
		d, number := c.duplicates[name], numbers[name]
		if number == noMailing && (!c.lastMailOnly || !d.mailed.overlaps(c.reach)) {
			continue
		}
		standing := standings[owner{name, kindCampaign}]
		contest := standing
		if c.lastMailOnly {
			contest = openContest
		}
		campaigns.add(name, number, contest, standing, ofOwners[owner{name, kindCampaign}], d.isOnTime, number != noMailing && c.mailings[number-1].stored != nil)
		stored = stored.with(d.stored)
	}
	if campaigns.isEmpty() {
		return ""
	}
	plans := c.duplicateEvents.Where(stored.holds("time"), c.mayHaveReacted())
	entries := strings.Join([]string{
		"contact", "campaign AS plan_name", "due", mailTimeOf(plans) + " AS mail_time",
		propertyOrNull(plans, campaign.MailedAt, schema.KindTimestamp) + " IS NOT NULL AS is_noted",
		propertyOrNull(plans, campaign.AddressGroup, schema.KindInt) + " AS address",
	}, ", ")
	hasArrived, withBounces := c.hasArrivedAtAddress()
	isOwn := campaign.AllOf(fmt.Sprintf("c.mailing != %d", noMailing), c.periodOf("e.mail_time"), hasArrived)
	c.hasDuplicateMails = true
	c.define("duplicate_mails", "SELECT e.contact, e.mail_time AS time, c.plan_name, c.contest, c.standing, c.owner_standing, "+
		"CASE WHEN %s THEN c.mailing ELSE %d END AS mailing, "+
		"CASE WHEN c.is_stored THEN e.due ELSE e.mail_time END AS sent_at FROM (SELECT %s %s) AS e JOIN sharing_campaigns AS c ON c.plan_name = e.plan_name%s "+
		"WHERE c.is_on_time OR e.is_noted", isOwn, noMailing, entries, from(plans), withBounces)
	isOfBatch := fmt.Sprintf("t.mailing != %d", noMailing)
	if c.readsNames() {
		c.claim("t.mailing", "FROM reactions AS r JOIN duplicate_mails AS t ON t.contact = r.contact AND t.plan_name = r.label AND r.time >= t.sent_at - 1s"+
			where(isOfBatch, countsForDuplicates()))
	}
	if c.lastMailOnly { // the others compete too
		isOfBatch = ""
	}
	return "SELECT t.contact, t.time, '' AS label, t.contest, t.standing, t.mailing, TRUE AS is_duplicate FROM duplicate_mails AS t" + where(isOfBatch)
}
