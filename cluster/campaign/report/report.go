// Package report computes REPORT from the events that have roles. It writes ordinary queries, which are bound as the caller's, and
// stores nothing.
//
// A mailing is a campaign or a flow (mailing.go), and each mail belongs to one (senders.go). BY cuts it into parts (parts.go), each of
// which is credited with reactions (credit.go), measured (measure.go) and compared with its hold-out (lift.go).
package report

import (
	"cmp"
	"context"
	"math/big"
	"slices"
	"strings"

	"github.com/musterdb/muster/cluster/campaign"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/calendar"
	"github.com/musterdb/muster/storage/schema"
)

// Reactions are the roles of what contacts do after a mail, in the order of the report's columns.
var Reactions = []schema.Role{schema.RoleOpened, schema.RoleClicked, schema.RoleBought, schema.RoleUnsubscribed}

// Row is a part of a mailing.
type Row struct {
	Name, Kind, Part string
	Began            int64 // ms; 0 without mails
	Mails            int64
	// Contacts counts those who were sent a mail, and those of them with each reaction that the base has events for.
	Contacts   map[schema.Role]int64
	Conditions map[schema.Role]string // for these contacts
	Revenue    *big.Rat               // nil if no event has an amount
	AllRevenue *big.Rat               // of the period, after a mail or not; only the total has it

	Comparison   Comparison
	AddedRevenue *big.Rat
	Verdict      string
	// AgainstOthers has for a variant of a split the p-value of each reaction against the other variants.
	AgainstOthers map[schema.Role]float64
}

// reporter computes one REPORT.
type reporter struct {
	campaign.Base
	stmt   *ast.Report
	roles  campaign.Roles
	within int64  // ms after a mail in which an event counts that names no campaign
	since  int64  // ms; 0 if the period has no beginning
	period string // the condition for the time of mails, or empty
	warn   func(string)

	bounds        []string // of the period, each a comparison without its left side
	hasConditions bool     // the answer shows them
	lastMailOnly  bool     // mailings compete for a reaction, as the steps of a flow always do

	senders
	duplicates []campaign.Events // the plans of those who share a recipient's address; nil if there are none
	bounces    []campaign.Events // of the types that have any
	currencies map[string]bool   // some of those whose amounts were added
}

// Rows answers a REPORT.
func Rows(ctx context.Context, b campaign.Base, stmt *ast.Report, warn func(string)) (rows []*Row, _ error) {
	r := &reporter{Base: b, stmt: stmt, roles: b.Roles(), warn: warn, currencies: map[string]bool{}}
	defer r.warnOfCurrencies()
	if err := r.readOptions(); err != nil {
		return nil, err
	}
	segments, err := r.segments()
	if err != nil {
		return nil, err
	}
	if err := r.findSenders(ctx); err != nil {
		return nil, err
	}
	if err := r.findDuplicates(ctx); err != nil {
		return nil, err
	}
	if err := r.findBounces(ctx); err != nil {
		return nil, err
	}
	mailings, err := r.mailings(ctx)
	if err != nil {
		return nil, err
	}
	for i := range mailings {
		mailings[i].bounced, err = r.bouncedAddresses(ctx, mailings[i])
		if err != nil {
			return nil, err
		}
		some, err := r.rowsOf(ctx, mailings[i], segments)
		if err != nil {
			return nil, err
		}
		rows = append(rows, some...)
	}
	if len(r.roles.With(schema.RoleBought)) == 0 {
		warn("no event type has the role bought, so there is no revenue and no lift; declare it, as in ALTER EVENT purchase WITH (role = bought)")
	}
	r.warnOfExpiry(mailings, rows)
	if !HasTotal(stmt) {
		return rows, nil
	}
	total, err := r.total(ctx, mailings, rows)
	return append(rows, total), err
}

// HasTotal says whether a report ends with the row of the total.
func HasTotal(stmt *ast.Report) bool {
	return stmt.Campaign == nil && stmt.Trigger == nil && stmt.By == ast.NoSplit && len(stmt.Segments) == 0 && stmt.Waterfall == nil
}

func (r *reporter) readOptions() error {
	o := campaign.ReadOptions(r.stmt.Options, r.Options.Params)
	r.within = cmp.Or(o.Duration("within"), 7*calendar.Day)
	if o.Has("since") {
		r.since = o.Instant("since", r.Base)
		r.bounds = append(r.bounds, " >= "+campaign.Instant(r.since))
	}
	if o.Has("before") {
		r.bounds = append(r.bounds, " < "+campaign.Instant(o.Instant("before", r.Base)))
	}
	r.hasConditions = o.Switch("conditions")
	r.period = r.periodOf("time")
	attribution := strings.ToLower(o.Word("attribution"))
	r.lastMailOnly = attribution == "last_mail"
	if o.Has("attribution") && !r.lastMailOnly && attribution != "any_mail" {
		o.Refuse("attribution", "is any_mail or last_mail", "write attribution = last_mail to count each purchase for one mail alone")
	}
	if !o.Has("goal") {
		return o.Err
	}
	i := slices.IndexFunc(r.roles, func(e campaign.Events) bool { return e.Type.Name == o.Word("goal") })
	if i < 0 {
		o.Refuse("goal", "names no event type", "SHOW EVENTS lists those there are")
		return o.Err
	}
	goal := r.roles[i]
	goal.Role = schema.RoleBought
	r.roles = append(slices.DeleteFunc(r.roles, func(e campaign.Events) bool { return e.Role == schema.RoleBought }), goal)
	return o.Err
}

// periodOf returns the condition that a time is in the period, or nothing.
func (r *reporter) periodOf(time string) (condition string) {
	for _, bound := range r.bounds {
		condition = campaign.AllOf(condition, time+bound)
	}
	return condition
}

func (r *reporter) rowsOf(ctx context.Context, m mailing, segments []segment) (rows []*Row, _ error) {
	parts, err := r.partsOf(ctx, m, segments)
	if err != nil {
		return nil, err
	}
	for _, part := range parts {
		row, err := r.measure(ctx, part)
		if err == nil {
			err = r.compare(ctx, part, row)
		}
		if err != nil {
			return nil, err
		}
		rows = append(rows, row)
	}
	// Only variants that were drawn can be compared.
	if r.stmt.By == ast.ByVariant && m.stored != nil && m.stored.Options["split"] != "" {
		compareVariants(rows)
	}
	return rows, nil
}

func compareVariants(rows []*Row) {
	all := map[schema.Role]int64{}
	for _, row := range rows {
		for role, n := range row.Contacts {
			all[role] += n
		}
	}
	for _, row := range rows {
		row.AgainstOthers = map[schema.Role]float64{}
		sent := row.Contacts[schema.RoleSent]
		for role, n := range row.Contacts {
			if c := (Comparison{sent, n, all[schema.RoleSent] - sent, all[role] - n}); c.Possible() {
				row.AgainstOthers[role] = c.P()
			}
		}
	}
}

// total measures all mails of the period together, so that each contact and each purchase counts once.
func (r *reporter) total(ctx context.Context, mailings []mailing, rows []*Row) (*Row, error) {
	all := mailing{owner: owner{kind: kindTotal}, mails: allWhere(r.allMails(), r.period)}
	for _, m := range mailings {
		all.shared = append(all.shared, m.shared...)
		all.bounced = append(all.bounced, m.bounced...)
	}
	total, err := r.measure(ctx, all)
	if err != nil {
		return nil, err
	}
	// A campaign counts only a contact's first message.
	total.Mails = 0
	for _, row := range rows {
		total.Mails += row.Mails
	}
	total.AllRevenue, err = r.revenue(ctx, r.period)
	return total, err
}
