package api

import (
	"context"
	"fmt"
	"math"
	"strings"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/live/guard"
	"github.com/musterdb/muster/cluster/protocol"
	"github.com/musterdb/muster/query/calendar"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/storage/schema"
)

// guardChange is what a new definition of a trigger does to its guards and to the transitions that wait for them.
type guardChange struct {
	old     *catalog.Trigger // nil for a new trigger
	next    *catalog.TriggerDefinition
	preview guard.Preview
	unread  uint64 // transitions that wait on disk, at most
	clock   int64
}

// previewGuardChange asks the ledgers. At an error the result knows only the definitions.
func (x *execution) previewGuardChange(ctx context.Context, sch *schema.Schema, old *catalog.Trigger, next *catalog.TriggerDefinition) (*guardChange, error) {
	c := &guardChange{old: old, next: next, clock: x.node.Clock(sch)}
	var id uint64
	if old != nil {
		id = old.ID
	}
	preview, err := x.node.PreviewGuards(ctx, sch, id, next)
	if err != nil {
		return c, err
	}
	c.preview = preview
	return c, nil
}

// lost names the guards that go, or is empty.
func (c *guardChange) lost() string {
	if c.old == nil {
		return ""
	}
	return strings.Join(c.old.Guards.Without(c.next.Guards), ", ")
}

// released counts the transitions that the change lets go. Those that wait only for their turn are among them if the rate rises.
func (c *guardChange) released() uint64 {
	perMS := func(rate guard.Quota) float64 {
		if !rate.Given() {
			return math.Inf(1)
		}
		return float64(rate.Count) / float64(rate.Per)
	}
	if c.old != nil && perMS(c.next.Rules().Rate) > perMS(c.old.Rules().Rate) {
		return c.preview.Released + c.preview.Ready
	}
	return c.preview.Released
}

// forgotten says which earlier mails the new guards would count if they were still known. ownLimits names once and every.
func (c *guardChange) forgotten(ownLimits string) (notes []string) {
	rules := c.next.Rules()
	note := func(what string, known int64) {
		notes = append(notes, fmt.Sprintf("%s no mail from before %s", what, calendar.FormatTimestamp(c.clock-known)))
	}
	if c.old != nil && rules.Retention() > c.preview.Retention {
		note(ownLimits+" know", c.preview.Retention)
	}
	if known := c.preview.ChannelRetention; rules.Cap.Per > known && rules.CapOf == "" && (c.old != nil || known > 0) {
		note("the channel "+phrase.Name(rules.Channel)+" knows", known)
	}
	return notes
}

// keptDues says that events which wait are not due anew under another AFTER, or is empty.
func (c *guardChange) keptDues() string {
	if c.old == nil || c.old.OnEvent == nil || c.next.OnEvent == nil || c.old.OnEvent.After == c.next.OnEvent.After {
		return ""
	}
	return "the events that wait stay due as the earlier AFTER had it"
}

// release returns the numbers of a dry run. Its notes are also for people who write no statements.
func (c *guardChange) release() *protocol.Release {
	p := c.preview
	r := &protocol.Release{Released: c.released(), HeldBack: p.HeldBack, Unread: c.unread, Notes: c.forgotten("the trigger's limits")}
	r.Waiting = p.Released + p.Ready + p.Waiting - r.Released
	if c.keptDues() != "" {
		r.Notes = append(r.Notes, "the events that wait stay due at their earlier times")
	}
	return r
}

// dryRunText returns the parts of a dry run's answer, each after a semicolon.
func (c *guardChange) dryRunText() (text string) {
	if lost := c.lost(); lost != "" {
		text = "; it would no longer have " + lost
	}
	if c.old != nil && c.old.Guarding != nil {
		r := c.release()
		text += fmt.Sprintf("; of %s that would release %d, hold back %d and leave %d waiting",
			phrase.Counted(r.Released+r.HeldBack+r.Waiting, "waiting transition"), r.Released, r.HeldBack, r.Waiting)
		if on := c.next.OnEvent; on != nil && on.Where != "" {
			text += ", as far as the guards go, since the condition is evaluated only for sending"
		}
	}
	if kept := c.keptDues(); kept != "" {
		text += "; " + kept
	}
	if c.unread > 0 {
		text += fmt.Sprintf("; up to %d more are unread, and the new guards judge those too", c.unread)
	}
	if c.old != nil && c.old.Paused {
		text += "; it stays paused"
	}
	for _, note := range c.forgotten("once and every") {
		text += "; " + note
	}
	return text
}

// dryRunOfTrigger answers what a definition would change.
func (x *execution) dryRunOfTrigger(ctx context.Context, sch *schema.Schema, ch *catalog.TriggerChange, old *catalog.Trigger, did string) error {
	c, err := x.previewGuardChange(ctx, sch, old, ch.Definition)
	if err == nil {
		c.unread, err = x.unreadTransitions(ctx, sch, old)
	}
	x.told.Release = c.release()
	return x.confirm(err, "trigger %s would be %s%s", ch.Name, did, c.dryRunText())
}

// unreadTransitions counts what a trigger with guards leaves in the feeds because it holds enough. t may be nil.
func (x *execution) unreadTransitions(ctx context.Context, sch *schema.Schema, t *catalog.Trigger) (uint64, error) {
	if t == nil || t.Guarding == nil {
		return 0, nil
	}
	status, err := x.node.TriggerStatus(ctx, sch)
	if err != nil || !status[t.ID].Backlog {
		return 0, err
	}
	return x.node.UnreadTransitions(ctx, t)
}

// warnOfGuardChange says of a change that is made what its dry run would have said, as far as that may surprise. It never fails: a
// group without a leader must not keep a trigger from being repaired.
func (x *execution) warnOfGuardChange(ctx context.Context, sch *schema.Schema, old *catalog.Trigger, next *catalog.TriggerDefinition) {
	c, err := x.previewGuardChange(ctx, sch, old, next)
	var parts []string
	if lost := c.lost(); lost != "" {
		parts = append(parts, "the trigger no longer has "+lost)
	}
	if released := c.released(); released > 0 {
		parts = append(parts, phrase.Counted(released, "transition")+" that waited may go out now, unless PAUSE TRIGGER comes first")
	} else if err != nil && len(parts) > 0 {
		parts = append(parts, "what waited may go out now, unless PAUSE TRIGGER comes first")
	}
	if kept := c.keptDues(); kept != "" {
		parts = append(parts, kept)
	}
	if len(parts) > 0 {
		x.warnOf(strings.Join(parts, "; "))
	}
	if err != nil {
		return
	}
	for _, note := range c.forgotten("once and every") {
		x.warnOf(note)
	}
}
