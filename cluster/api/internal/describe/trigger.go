package describe

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/apache/arrow/go/v17/arrow"

	"github.com/musterdb/muster/cluster/api/internal/policy"
	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/intake/source"
	"github.com/musterdb/muster/cluster/internal/plain"
	"github.com/musterdb/muster/cluster/live/trigger"
	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/cluster/webhook"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/calendar"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/storage/schema"
)

// TriggerNames returns the names of a base's triggers that a mask does not hide.
func TriggerNames(c *catalog.Catalog, sch *schema.Schema, mask *policy.Mask) (names []string) {
	for _, t := range c.Triggers(sch.Base) {
		if mask.CheckTrigger(&t.TriggerDefinition) == nil {
			names = append(names, t.Name)
		}
	}
	return names
}

// FindTrigger returns the trigger that a statement names.
func FindTrigger(c *catalog.Catalog, sch *schema.Schema, n ast.Ident) (*catalog.Trigger, error) {
	if t := c.Trigger(sch.Base, n.Name); t != nil {
		return t, nil
	}
	// The caller is not known here, so the suggestion never names a trigger that a mask could hide.
	err := phrase.Unknown(n.At, "trigger", n.Name, TriggerNames(c, sch, policy.MaskOf(sch)))
	err.Hint = cmp.Or(err.Hint, "SHOW TRIGGERS lists those there are")
	return nil, err
}

// showTriggers runs SHOW TRIGGERS. It joins the catalog's definitions, the senders' status and the counts of the guards.
func (x *Statement) showTriggers(ctx context.Context, sch *schema.Schema) error {
	status, err := x.Node.TriggerStatus(ctx, sch)
	if err != nil {
		return err
	}
	liveLag, _ := x.Node.LiveLag(ctx, sch) // a group without a leader shows as the triggers' last error
	guards, guardsErr := x.Node.GuardSummaries(ctx, sch)
	var rows [][]any
	clock := x.Node.Clock(sch)
	stalls := x.Node.Stalls(sch)
	for _, t := range x.Node.Catalog().Triggers(sch.Base) {
		// A trigger that sends hidden data is left out altogether. SHOW CAMPAIGNS has those of campaigns.
		if t.Campaign != nil || x.Policy(sch).Mask.CheckTrigger(&t.TriggerDefinition) != nil {
			continue
		}
		st := status[t.ID]
		h := node.HealthOf(t, st, liveLag, stalls[t.Segment], clock)
		if st.Reason != "" && h.Error == st.Error {
			h.Error += ": " + st.Reason
		}
		var errorAt any
		if !h.ErrorAt.IsZero() {
			errorAt = arrow.Timestamp(h.ErrorAt.UnixMilli())
		}
		var fired any
		if guardsErr == nil {
			fired = int64(guards[t.ID].Fired + firedOutsideLedgers(t, st.Delivered))
		}
		rows = append(rows, slices.Concat([]any{
			t.Name, orNil(t.SegmentName(sch)), h.State, int64(st.Delivered), int64(len(t.Parked)), float64(h.Lag.Milliseconds()) / 1000,
			orNil(h.Error), errorAt, int64(t.Skipped + guards[t.ID].Erased), triggerSends(t), triggerReceiver(t), triggerOptions(t) + triggerGuards(t.Written()) + triggerSecrets(t.Written()) + triggerSkip(t), t.Position,
		}, guardValues(guards[t.ID], guardsErr == nil), []any{fired, orNil(t.StepsText()), t.Version(), plainOrNil(h.Error)}))
	}
	return x.table(slices.Concat([]column{
		{"trigger", textColumn}, {"segment", textColumn}, {"state", textColumn}, {"delivered", intColumn}, {"parked", intColumn}, {"lag_seconds", floatColumn},
		{"last_error", textColumn}, {"error_at", timeColumn}, {"skipped", intColumn},
		{"sends", textColumn}, {"receiver", textColumn}, {"options", textColumn}, {"position", textColumn},
	}, guardColumns, []column{{"fired", intColumn}, {"steps", textColumn}, {"version", textColumn}, {"plain_error", textColumn}}), rows...)
}

// plainOrNil returns the cell with an error's words for people who write no statements.
func plainOrNil(message string) any {
	if message == "" {
		return nil
	}
	return plain.Message(message)
}

// firedOutsideLedgers counts the transitions of a trigger that guard.Summary.Fired lacks. delivered is the sender's count.
func firedOutsideLedgers(t *catalog.Trigger, delivered uint64) uint64 {
	if t.Guarding != nil {
		delivered = t.Delivered - t.Guarding.Sent
	}
	fired := delivered + t.Skipped + t.Dropped
	for i := range t.Parked {
		if !t.Parked[i].Guarded {
			fired++
		}
	}
	return fired
}

func triggerSends(t *catalog.Trigger) string {
	if t.OnEvent != nil {
		return t.OnEvent.String()
	}
	if t.Entered && t.Left {
		return "both"
	}
	return trigger.Direction(t.Entered)
}

func triggerReceiver(t *catalog.Trigger) string {
	if t.SharesReceiver {
		return "channel " + t.Guards.Channel
	}
	return shownReceiver(&t.TriggerDefinition)
}

// shownReceiver returns where mails go. The path of a webhook's URL may be a secret, so only its origin is shown. A topic's URL
// has none.
func shownReceiver(t *catalog.TriggerDefinition) string {
	if t.Produces() {
		return t.URL
	}
	return webhook.Origin(t.URL)
}

// triggerOptions leaves out the secret.
func triggerOptions(t *catalog.Trigger) string {
	text := fmt.Sprintf("batch = %d, retry = %s", t.Batch, calendar.FormatDuration(t.Retry)) + triggerRequest(t)
	if t.ParkErrors {
		text += ", park_errors = TRUE"
	}
	if t.Select != nil {
		return "fields = (" + t.Select.Text + "), " + text
	}
	if len(t.Fields) == 0 {
		return text
	}
	fields := make([]string, len(t.Fields))
	for i, name := range t.Fields {
		fields[i] = phrase.WholeName(name)
	}
	return "fields = (" + strings.Join(fields, ", ") + "), " + text
}

// triggerSecrets names the headers and a broker's password without their values, and the end of a rotation.
func triggerSecrets(t *catalog.Trigger) (text string) {
	if len(t.Options) > 0 {
		return ", " + source.ShownOptions(&catalog.Source{SourceDefinition: catalog.SourceDefinition{Options: t.Options, Secrets: t.Secrets}})
	}
	if names := slices.Sorted(maps.Keys(t.Headers)); len(names) > 0 {
		text = ", headers = ('" + strings.Join(names, "' = '…', '") + "' = '…')"
	}
	if ends := slices.Sorted(maps.Values(t.OldSecrets)); len(ends) > 0 && ends[len(ends)-1] > time.Now().UnixMilli() {
		text += ", an old secret signs until " + calendar.FormatTimestamp(ends[len(ends)-1])
	}
	return text
}

// triggerSkip names the instant of a RESUME … SKIP BEFORE that still holds.
func triggerSkip(t *catalog.Trigger) string {
	if t.Skip.Before == 0 {
		return ""
	}
	return ", skips what was to be sent before " + calendar.FormatTimestamp(t.Skip.Before)
}

func (x *Statement) showParked(stmt *ast.ShowParked) error {
	sch, err := x.Schema()
	if err != nil {
		return err
	}
	t, err := x.Trigger(stmt, stmt.Trigger, sch)
	if err != nil {
		return err
	}
	var rows [][]any
	for _, tr := range t.Parked {
		rows = append(rows, []any{tr.Contact, trigger.KindOf(t, tr.Entered), arrow.Timestamp(tr.At), tr.Error, tr.Key, int64(tr.Step) + 1, orNil(t.DeclaredChannelAt(tr.Step))})
	}
	return x.table([]column{
		{"contact", textColumn}, {"transition", textColumn}, {"at", timeColumn}, {"error", textColumn}, {"key", textColumn},
		{"step", intColumn}, {"channel", textColumn},
	}, rows...)
}
