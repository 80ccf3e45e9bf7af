// Package report computes REPORT from the events that have roles. It writes ordinary queries, which are bound as the caller's, and
// stores nothing.
//
// A report is a fixed number of grouped queries, however many campaigns it has:
//
//  1. A census counts the mails by their senders (senders.go), and the plans by their campaigns (plans.go).
//  2. Each sender gets its owner (owners.go), which gives the mailings: campaigns and flows (mailing.go). BY cuts them (parts.go).
//  3. A few statements join the events to tables of these findings (statement.go), and group by mailing. They count the mails
//     (measure.go), credit the reactions (credit.go) and compare with the hold-outs (holdout.go). The total repeats them once.
//
// Only BY SEGMENT repeats the third step for each row, because each reads its segment as of another instant.
package report

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"github.com/musterdb/muster/cluster/marketing/campaign"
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
	Conditions map[schema.Role]string // for these contacts; nil without the option conditions
	Revenue    Revenue
	AllRevenue Revenue // of the period, after a mail or not; only the total has it

	Comparison   Comparison
	AddedRevenue Revenue
	Verdict      string
	// AgainstOthers has for a variant of a split the p-value of each reaction against the other variants.
	AgainstOthers map[schema.Role]float64
	// WonOn has for a variant of a split the reactions in which it is clearly ahead of each other variant.
	WonOn []schema.Role
}

// reporter computes one REPORT.
type reporter struct {
	campaign.Base
	operators Operators
	stmt      *ast.Report
	roles     campaign.Roles
	within    int64  // ms after a mail in which an event counts that names no campaign
	since     int64  // ms; 0 if the period has no beginning
	period    string // the condition for the time of mails, or empty
	warn      func(string)

	bounds        []string // of the period, each a comparison without its left side
	hasConditions bool     // the answer shows them
	lastMailOnly  bool     // mailings compete for a reaction, as the steps of a flow always do

	census
	ownership
	mailTypes []mailType // nil until writeSelectors

	plans               map[string]*campaignPlan // by campaign, as the next two
	plansWithDuplicates map[string]span          // the times of their events
	duplicates          map[string]duplicates
	duplicateEvents     campaign.Events // of all campaigns

	mayReadChannel map[string]bool
	bounces        []campaign.Events // of the types that have any
	tills          []till
	currencies     map[string]bool // those whose amounts were added
}

// Rows answers a REPORT.
func Rows(ctx context.Context, b campaign.Base, operators Operators, stmt *ast.Report, warn func(string)) ([]*Row, error) {
	r := &reporter{
		Base: b, operators: operators, stmt: stmt, roles: b.Roles(), warn: warn,
		plansWithDuplicates: map[string]span{}, duplicates: map[string]duplicates{}, mayReadChannel: map[string]bool{}, currencies: map[string]bool{},
	}
	if err := r.readOptions(); err != nil {
		return nil, err
	}
	segments, err := r.segments()
	if err != nil {
		return nil, err
	}
	for _, find := range []func(context.Context) error{r.takeCensus, r.findOwners, r.findPlans, r.findDuplicates, r.findBounces} {
		if err := find(ctx); err != nil {
			return nil, err
		}
	}
	mailings, err := r.mailings()
	if err != nil {
		return nil, err
	}
	if r.hasConditions || segments != nil {
		r.writeSelectors(mailings)
	}
	if err := r.findBouncedAddresses(ctx, mailings); err != nil {
		return nil, err
	}
	if err := r.findTills(ctx, mailings); err != nil {
		return nil, err
	}
	var rows []*Row
	if segments != nil {
		rows, err = r.rowsBySegments(ctx, mailings, segments)
	} else {
		rows, err = r.rowsOf(ctx, mailings)
	}
	if err != nil {
		return nil, err
	}
	if len(r.roles.With(schema.RoleBought)) == 0 {
		warn("no event type has the role bought, so there is no revenue and no lift; declare it, as in ALTER EVENT purchase WITH (role = bought)")
	}
	r.warnOfExpiry(mailings, rows)
	if HasTotal(stmt) {
		total, err := r.total(ctx, mailings, rows)
		if err != nil {
			return nil, err
		}
		rows = append(rows, total)
	}
	r.totalMoney(rows)
	return rows, nil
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

// rowsOf measures all parts of some mailings together.
func (r *reporter) rowsOf(ctx context.Context, mailings []*mailing) ([]*Row, error) {
	var parts []*mailing
	for _, m := range mailings {
		some, err := r.partsOf(m)
		if err != nil {
			return nil, err
		}
		parts = append(parts, some...)
	}
	if parts == nil {
		return nil, nil
	}
	rows, err := r.batchOf(parts...).measure(ctx)
	if err != nil {
		return nil, err
	}
	for i, m := range parts {
		// Only variants that were drawn can be compared.
		if r.stmt.By == ast.ByVariant && m.stored != nil && m.stored.Options["split"] != "" {
			compareVariants(rows[i])
			findWinners(rows[i], !m.stored.Ended() || m.stored.Counts.LastDue+r.within > r.Options.Clock)
		}
	}
	return slices.Concat(rows...), nil
}

func (r *reporter) rowsBySegments(ctx context.Context, mailings []*mailing, segments []segment) (all []*Row, _ error) {
	for _, m := range mailings {
		parts, err := r.bySegments(ctx, m, segments)
		if err != nil {
			return nil, err
		}
		for _, part := range parts {
			rows, err := r.batchOf(part).measure(ctx)
			if err != nil {
				return nil, err
			}
			all = append(all, rows[0]...)
		}
	}
	return all, nil
}

// findWinners sets Row.WonOn. running says that reactions are still being counted.
func findWinners(rows []*Row, running bool) {
	for _, row := range rows {
		for _, role := range []schema.Role{schema.RoleOpened, schema.RoleClicked, schema.RoleBought} {
			beaten, rivals := 0, 0
			for _, other := range rows {
				c := Comparison{row.Contacts[schema.RoleSent], row.Contacts[role], other.Contacts[schema.RoleSent], other.Contacts[role]}
				if other == row || !c.Possible() {
					continue
				}
				rivals++
				if c.isClear(running) && c.Lift() > 0 {
					beaten++
				}
			}
			if rivals > 0 && beaten == rivals {
				row.WonOn = append(row.WonOn, role)
			}
		}
	}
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

func (r *reporter) total(ctx context.Context, mailings []*mailing, rows []*Row) (*Row, error) {
	all := r.whole(mailings)
	all.mails = allWhere(r.allMails(), r.period)
	measured, err := r.batchOf(all).measure(ctx)
	if err != nil {
		return nil, err
	}
	total := measured[0][0]
	// A campaign counts only a contact's first message.
	total.Mails = 0
	for _, row := range rows {
		total.Mails += row.Mails
	}
	total.AllRevenue.ByCurrency, err = r.revenueOfPeriod(ctx)
	return total, err
}
