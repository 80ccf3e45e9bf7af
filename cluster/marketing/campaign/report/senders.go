package report

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	"github.com/musterdb/muster/cluster/marketing/campaign"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/names"
	"github.com/musterdb/muster/storage/schema"
)

// A sender is the mails that agree in all that tells their mailing. This file counts the senders, and joins mails to what a statement
// knows about each. owners.go says whose they are.

const (
	// maxNames bounds the triggers that the mails of one type name, and the campaigns of one type of mails or plans.
	maxNames = 100_000
	// maxSenders bounds those of one type. They exceed the names where a flow copies its campaign from the events that cause it.
	maxSenders = 10 * maxNames
	// maxSoughtValues is how many values a scan looks for itself. With more, the join alone picks the events.
	maxSoughtValues = 8
)

type senderKey struct {
	eventType     int    // in reporter.senderTypes
	trigger, name string // empty for null; name is that of the campaign
	detail        string // the variant, channel or step that BY asks for
}

type sender struct {
	senderKey
	ever, inPeriod span
	mailsInPeriod  int64
	hasName        bool // even an empty one
	hasIDs         bool

	owner     owner
	byTrigger bool  // the trigger tells the owner, and not the name
	until     int64 // ms: later events are no mails of the owner; see findEchoes
}

func (s *sender) hasMails() bool { return s.ever.first <= s.until }

func (s *sender) hasMailsInPeriod() bool { return s.inPeriod.exists && s.inPeriod.first <= s.until }

func (s *sender) isOfFlow() bool { return s.owner.kind == kindFlow }

// census has the senders of all times. A hold-out is recorded like a mail, so it has senders too, which no owner is given.
type census struct {
	senderTypes []campaign.Events // those with the role sent come first
	mailSenders []*sender         // ordered by their keys
	byTrigger   map[string][]*sender
	byName      map[string][]*sender
}

func (c *census) typeOf(s *sender) campaign.Events { return c.senderTypes[s.eventType] }

func (c *census) isHeldOut(s *sender) bool { return c.typeOf(s).Role == schema.RoleHeldOut }

// laterStep matches the name of a trigger that goes on from another one.
var laterStep = regexp.MustCompile(` \(step \d+\)$`)

const noText = "CAST(NULL AS TEXT)"

// campaignOf returns the campaign that some events name, as a TEXT. prefix is empty, or an alias with its dot.
func campaignOf(e campaign.Events, prefix string) string {
	switch e.CampaignBy.Type.Kind {
	case schema.KindText:
		return prefix + campaign.Name(e.CampaignBy.Name)
	case schema.KindInt:
		return "CAST(" + prefix + campaign.Name(e.CampaignBy.Name) + " AS TEXT)"
	}
	return noText
}

func hasTrigger(e campaign.Events) bool { return e.Has(names.MailTrigger, schema.KindText) }

func triggerOf(e campaign.Events) string {
	if hasTrigger(e) {
		return names.MailTrigger
	}
	return noText
}

// detailOf returns the value by which BY cuts some events, as a TEXT.
func (r *reporter) detailOf(e campaign.Events) string {
	switch property := r.splitProperty(); {
	case r.stmt.By == ast.ByStep && e.Has(names.MailStep, schema.KindInt):
		return "CAST(" + names.MailStep + " AS TEXT)"
	case property != "" && e.Has(property, schema.KindText):
		return property
	}
	return noText
}

// orEmpty lets a TEXT be the key of a join, in which a null would match nothing.
func orEmpty(text string) string {
	if text == noText {
		return "''"
	}
	return "coalesce(" + text + ", '')"
}

func errManyValues(e campaign.Events, most int, value string) error {
	return diag.New(diag.Limit, diag.Span{}, "the events %s have more than %d values of %s", campaign.Name(e.Type.Name), most, value).
		WithHint("keep only the names of campaigns and triggers there")
}

func (r *reporter) takeCensus(ctx context.Context) error {
	r.senderTypes = slices.Concat(r.roles.With(schema.RoleSent), r.roles.With(schema.RoleHeldOut))
	r.byTrigger = map[string][]*sender{}
	r.byName = map[string][]*sender{}
	for eventType := range r.senderTypes {
		senders, err := r.countSenders(ctx, eventType)
		if err != nil {
			return err
		}
		for _, s := range senders {
			r.byTrigger[s.trigger] = append(r.byTrigger[s.trigger], s)
			r.byName[s.name] = append(r.byName[s.name], s)
			if r.isHeldOut(s) {
				s.until = r.Options.Clock
			} else {
				r.mailSenders = append(r.mailSenders, s)
			}
		}
	}
	return nil
}

// countSenders returns those of one type, ordered by their keys.
func (r *reporter) countSenders(ctx context.Context, eventType int) ([]*sender, error) {
	found := map[senderKey]*sender{}
	const first, last, count, ids = 3, 4, 5, 6
	err := r.groupBySender(ctx, eventType, "", func(key senderKey, row []schema.Value) {
		s := cmp.Or(found[key], &sender{senderKey: key, until: beforeAllEvents})
		found[key] = s
		s.hasName = s.hasName || !row[1].Null()
		s.hasIDs = s.hasIDs || row[ids].I > 0
		s.ever = s.ever.with(spanOf(row[first], row[last]))
		if r.period == "" {
			s.inPeriod = s.ever
			s.mailsInPeriod += row[count].I
		}
	})
	if err == nil && r.period != "" {
		err = r.groupBySender(ctx, eventType, r.period, func(key senderKey, row []schema.Value) {
			if s := found[key]; s != nil { // or else its first mail was recorded during the report
				s.inPeriod = s.inPeriod.with(spanOf(row[first], row[last]))
				s.mailsInPeriod += row[count].I
			}
		})
	}
	return slices.SortedFunc(maps.Values(found), func(a, b *sender) int {
		return cmp.Or(cmp.Compare(a.trigger, b.trigger), cmp.Compare(a.name, b.name), cmp.Compare(a.detail, b.detail))
	}), err
}

// groupBySender may call use several times for a key, as a null and an empty text are different groups.
func (r *reporter) groupBySender(ctx context.Context, eventType int, condition string, use func(senderKey, []schema.Value)) error {
	e := r.senderTypes[eventType]
	ids := "0"
	if hasTrigger(e) {
		ids = "count(event_id)"
	}
	rows, err := r.Rows(ctx, fmt.Sprintf("SELECT %s AS sender_trigger, %s AS sender_name, %s AS sender_detail, min(time), max(time), count(*), %s AS ids %s "+
		"GROUP BY 1, 2, 3 LIMIT %d", triggerOf(e), campaignOf(e, ""), r.detailOf(e), ids, from(e.Where(condition)), maxSenders))
	if len(rows) == maxSenders {
		return errManyValues(e, maxSenders, campaignOf(e, ""))
	}
	for _, row := range rows {
		use(senderKey{eventType, row[0].S, row[1].S, row[2].S}, row)
	}
	return err
}

// senderTable has rows about senders. Its first columns are their keys.
type senderTable struct {
	*table
	senders []*sender
}

var senderColumns = []string{"event_type", "sender_trigger", "sender_name", "sender_detail"}

func (s *statement) senderTable(name string, columns ...string) *senderTable {
	return &senderTable{table: s.table(name, slices.Concat(senderColumns, columns)...)}
}

func (t *senderTable) add(s *sender, values ...any) {
	t.senders = append(t.senders, s)
	t.table.add(append([]any{s.eventType, s.trigger, s.name, s.detail}, values...)...)
}

// eventTypes returns those of the table's senders, in order.
func (t *senderTable) eventTypes() []int {
	types := map[int]bool{}
	for _, s := range t.senders {
		types[s.eventType] = true
	}
	return slices.Sorted(maps.Keys(types))
}

// mailsOf returns a FROM in which m is a mail that meets a condition, and c a row of its sender. m has contact, time, the columns of
// the key, and some more that all of the table's types have.
func (r *reporter) mailsOf(t *senderTable, condition string, moreColumns ...string) string {
	var scans []string
	for _, eventType := range t.eventTypes() {
		e := r.senderTypes[eventType]
		var triggers, campaigns []string
		for _, s := range t.senders {
			if s.eventType == eventType {
				triggers = append(triggers, s.trigger)
				campaigns = append(campaigns, s.name)
			}
		}
		columns := []string{"contact", "time"}
		for i, key := range []string{fmt.Sprint(eventType), orEmpty(triggerOf(e)), orEmpty(campaignOf(e, "")), orEmpty(r.detailOf(e))} {
			columns = append(columns, key+" AS "+senderColumns[i])
		}
		sought := cmp.Or(seek(triggerOf(e), triggers), seek(campaignOf(e, ""), campaigns))
		scans = append(scans, "SELECT "+strings.Join(append(columns, moreColumns...), ", ")+" "+from(e.Where(condition, sought)))
	}
	keys := senderColumns
	if len(scans) == 1 {
		keys = keys[1:]
	}
	if r.stmt.By == ast.NoSplit {
		keys = keys[:len(keys)-1]
	}
	equal := make([]string, len(keys))
	for i, key := range keys {
		equal[i] = "m." + key + " = c." + key
	}
	return fmt.Sprintf("FROM (%s) AS m JOIN %s AS c ON %s", unionOf(scans), t.name, campaign.AllOf(equal...))
}

// seek returns the condition that a value is one of a few texts, or nothing if they are many or one may stand for null. It only saves
// a join the events of other mailings.
func seek(value string, texts []string) string {
	texts = slices.Compact(slices.Sorted(slices.Values(texts)))
	if len(texts) > maxSoughtValues || texts[0] == "" {
		return ""
	}
	return campaign.Among(value, texts...)
}

// firstTimeOf returns the aggregate for the time of the first mail m, of the first of a table's types that has one.
func firstTimeOf(t *senderTable) string {
	types := t.eventTypes()
	if len(types) == 1 {
		return "min(m.time)"
	}
	times := make([]string, len(types))
	for i, eventType := range types {
		times[i] = fmt.Sprintf("min(m.time) FILTER (WHERE m.event_type = %d)", eventType)
	}
	return "coalesce(" + strings.Join(times, ", ") + ")"
}
