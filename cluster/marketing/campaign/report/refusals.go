package report

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/musterdb/muster/cluster/marketing/campaign"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/query/relational"
	"github.com/musterdb/muster/storage/schema"
)

// A refusal on a channel counts as an unsubscribe without a name, for the mailings that have used the channel.

// noChannel is the number of the channel of a reaction that is an event. Those of a statement's channels begin at 1.
const noChannel = 0

// channelsOf returns the declared channels that a mailing has used, or all where that is not known.
func (r *reporter) channelsOf(m *mailing) []schema.Segment {
	var used []string
	if m.stored != nil {
		used = m.stored.Channels
	} else if t := r.Node.Catalog().Trigger(r.Schema.Base, m.name); t != nil && t.OnDeclaredChannel() {
		used = t.DeclaredChannels()
	}
	return slices.DeleteFunc(slices.Clone(r.Schema.Channels), func(ch schema.Segment) bool { return used != nil && !slices.Contains(used, ch.Name) })
}

// readableChannelsOf returns the names of those whose refusals the caller may read, and warns of the others.
func (r *reporter) readableChannelsOf(m *mailing) (readable []string) {
	for _, ch := range r.channelsOf(m) {
		mayRead, isKnown := r.mayReadChannel[ch.Name]
		if !isKnown {
			_, err := r.Query("COUNT REACHABLE BY " + campaign.Name(ch.Name))
			mayRead = err == nil
			r.mayReadChannel[ch.Name] = mayRead
		}
		if mayRead {
			readable = append(readable, ch.Name)
		} else {
			r.warn("unsubscribed lacks the refusals on the channel " + phrase.Name(ch.Name) + ", which need the role personal")
		}
	}
	return readable
}

// refusals returns the query for those among the reactions, or nothing. One that came with an event counts by that event
// alone, which may name another mail. The language has no words for the time of a refusal, so created_at holds its place in the text.
func (c *crediting) refusals() string {
	isUsed := map[string]bool{}
	for _, m := range c.mailings {
		for _, name := range c.readableChannelsOf(m) {
			isUsed[name] = true
		}
	}
	hasEvent := did(c.roles.With(schema.RoleUnsubscribed), " WITHIN 2s BEFORE (created_at + 1s)")
	wasMailed := did(allWhere(c.roles.With(schema.RoleSent), c.sent.holds("time")), "")
	numbers := c.table("channel_numbers", "channel_number")
	var queries []string
	for _, ch := range c.Schema.Channels {
		if !isUsed[ch.Name] {
			continue
		}
		c.channels = append(c.channels, ch)
		numbers.add(len(c.channels))
		queries = append(queries, fmt.Sprintf("SELECT id AS contact, created_at AS time, %d AS role_number, %d AS channel_number, '' AS label "+
			"FROM contacts WHERE %s AND created_at > %s AND NOT %s AND bucket(%s) >= 0",
			numberOfRole(schema.RoleUnsubscribed), len(c.channels), wasMailed, campaign.Instant(max(c.reach.first, 0)), hasEvent, campaign.Text(markOf(ch))))
	}
	if queries == nil {
		return ""
	}
	// The join drops nothing. It has the planner compute the reactions once for all their readers, as it does not for mere scans.
	return fmt.Sprintf("SELECT r.contact, r.time, r.time + 1ms AS counted_at, r.role_number, r.channel_number, r.label "+
		"FROM (%s) AS r JOIN channel_numbers AS c ON c.channel_number = r.channel_number", unionOf(queries))
}

// markOf returns a text by which the scan of a channel's refusals is found in a plan. It is the name of a bucket, which selects everybody.
func markOf(ch schema.Segment) string { return "the refusals on " + ch.Name }

// placeRefusalTimes puts the time of a refusal in the place of created_at, in the scans of some channels' refusals.
func (r *reporter) placeRefusalTimes(tree *relational.Plan, channels []schema.Segment) error {
	for i := range channels {
		isPlaced := false
		for _, scan := range tree.Pieces {
			if !takeMark(scan.Query, markOf(channels[i])) {
				continue
			}
			isPlaced = true
			if err := r.placeRefusalTime(scan.Query, &channels[i]); err != nil {
				return err
			}
		}
		if !isPlaced {
			return fmt.Errorf("the plan of the report has no scan of the refusals on %s", phrase.Name(channels[i].Name))
		}
	}
	return nil
}

// takeMark says whether a scan of contacts has a mark, and saves it the hashing for that bucket.
func takeMark(q *plan.Query, mark string) (found bool) {
	if q.From != 0 || q.Where == nil {
		return false
	}
	plan.Rewrite(&q.Where, func(x plan.Expr) plan.Expr {
		if bucket, ok := x.(*plan.Call); !ok || !hasText(bucket, mark) {
			return x
		}
		found = true
		return &plan.Const{Value: valueOf(0), T: x.Type()}
	})
	return found
}

func hasText(call *plan.Call, text string) bool {
	return slices.ContainsFunc(call.Args, func(x plan.Expr) bool {
		constant, ok := x.(*plan.Const)
		return ok && constant.Value.S == text
	})
}

func (r *reporter) placeRefusalTime(q *plan.Query, ch *schema.Segment) (err error) {
	replace := func(x plan.Expr) plan.Expr {
		if attr, ok := x.(*plan.Attr); !ok || attr.ID != schema.AttrCreatedAt {
			return x
		}
		at, failed := bind.UnsubscribedAt(ch, r.Schema, r.WithoutParameters())
		err = cmp.Or(err, failed)
		return cmp.Or(at, x)
	}
	plan.Rewrite(&q.Where, replace)
	for i := range q.Items {
		plan.Rewrite(&q.Items[i].X, replace)
	}
	return err
}

// onOwnChannels returns the name of some claims without the refusals on channels that their mailings have not used.
func (c *crediting) onOwnChannels(claims string) string {
	unused := c.table("unused_channels", "mailing", "channel_number")
	for number, m := range c.numbered {
		for i, ch := range c.channels {
			if !slices.Contains(c.readableChannelsOf(m), ch.Name) {
				unused.add(number, i+1)
			}
		}
	}
	if unused.isEmpty() {
		return claims
	}
	c.define("claims_on_own_channels", "SELECT x.* FROM %s AS x LEFT JOIN unused_channels AS u ON u.mailing = x.mailing AND u.channel_number = x.channel_number "+
		"WHERE u.mailing IS NULL", claims)
	return "claims_on_own_channels"
}
