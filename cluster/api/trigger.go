package api

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"strings"

	"github.com/musterdb/muster/cluster/api/internal/describe"
	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/catalog/guardrules"
	"github.com/musterdb/muster/cluster/live/guard"
	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/cluster/protocol"
	"github.com/musterdb/muster/cluster/webhook"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/calendar"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/query/write"
	"github.com/musterdb/muster/storage/schema"
)

// boundTrigger binds CREATE TRIGGER. It returns the change of the catalog, and the trigger that it replaces or nil.
func (x *execution) boundTrigger(stmt *ast.CreateTrigger, sch *schema.Schema) (*catalog.TriggerChange, *catalog.Trigger, error) {
	return x.boundTriggerOf(nil, stmt, sch)
}

// boundTriggerOf is boundTrigger for a trigger that a campaign owns, unless that is nil.
func (x *execution) boundTriggerOf(owner *catalog.OfCampaign, stmt *ast.CreateTrigger, sch *schema.Schema) (*catalog.TriggerChange, *catalog.Trigger, error) {
	sch = withMailProperties(stmt, sch)
	stmt = withFieldsOfForm(stmt, sch, x.bindOptions(sch))
	t, err := write.CreateTrigger(stmt, sch, x.bindOptions(sch))
	if err != nil {
		return nil, nil, err
	}
	ch := &catalog.TriggerChange{Name: stmt.Name.Name, Replace: stmt.Replace, Definition: &catalog.TriggerDefinition{
		Segment: t.Segment, Entered: stmt.Direction != ast.OnlyLeft, Left: stmt.Direction != ast.OnlyEntered && stmt.Event == nil,
		URL: t.URL, Secret: t.Secret, Fields: t.Fields, Batch: t.Batch, Retry: t.Retry,
		ParkErrors: stmt.ParkErrors != nil && strings.EqualFold(stmt.ParkErrors.Text, "TRUE"),
		Campaign:   owner,
	}}
	if err := cmp.Or(x.bindReceiver(stmt, ch.Definition, sch), x.checkSharedReceiver(stmt, sch)); err != nil {
		return nil, nil, err
	}
	if err := bindRequest(stmt, ch.Definition, x.bindOptions(sch)); err != nil {
		return nil, nil, err
	}
	ch.Definition.Guards, err = guard.Bind(stmt, sch)
	if err != nil {
		return nil, nil, err
	}
	if t.Select != "" {
		ch.Definition.Select = catalog.NewSelectList(t.Select, t.Needs, sch)
	}
	if err := cmp.Or(x.bindStepConditions(stmt, ch.Definition, sch), x.checkStepChannels(stmt, sch)); err != nil {
		return nil, nil, err
	}
	if err := x.bindEvents(ch, t.OnEvent, sch); err != nil {
		return nil, nil, err
	}
	// A trigger sends data out of the server, so its creator must be allowed to see all that it sends.
	if err := cmp.Or(x.policy(sch).Mask.CheckTrigger(ch.Definition), checkRecordedHistory(x, ch.Definition, sch)); err != nil {
		return nil, nil, err
	}
	old := x.node.Catalog().Trigger(sch.Base, ch.Name)
	// The same holds for the trigger that is replaced. Otherwise a caller could redirect a hidden one, with its parked transitions.
	if old != nil {
		err = cmp.Or(x.policy(sch).Mask.CheckTrigger(&old.TriggerDefinition), old.Replaceable(ch))
	}
	return ch, old, cmp.Or(err, x.bindStatementOptions(stmt, ch, old, sch))
}

// bindReceiver checks where a trigger or a channel sends to, and puts the headers or the options of the brokers into its definition.
func (x *execution) bindReceiver(stmt *ast.CreateTrigger, d *catalog.TriggerDefinition, sch *schema.Schema) (err error) {
	switch {
	case stmt.URL == nil && (stmt.Secret != nil || len(stmt.Headers)+len(stmt.Settings) > 0):
		return diag.New(diag.Invalid, stmt.Name.At, "a secret, headers and a login belong to a receiver, and the statement has none").
			WithHint("write POST 'url'; a trigger without it has those of its channel")
	case stmt.URL == nil:
		return nil
	case stmt.Produce:
		return x.bindTopic(stmt, d, x.bindOptions(sch))
	}
	if len(stmt.Settings) > 0 {
		option := stmt.Settings[0].Name
		return diag.New(diag.Invalid, option.At, "the option %s is for a trigger that produces to Kafka", option.Name).
			WithHint("a receiver's login goes into the URL or into headers")
	}
	if name, isCopied := strings.CutPrefix(d.URL, receiverOfTrigger); isCopied {
		return x.copyReceiver(stmt, d, sch, name)
	}
	if err := x.node.CheckTriggerURL(d.URL); err != nil {
		return diag.New(diag.Invalid, stmt.URL.Span(), "%v", err)
	}
	d.Headers, err = x.boundHeaders(stmt, sch, d.URL)
	return cmp.Or(checkSecret(d.Secret, stmt.Secret), err)
}

// receiverOfTrigger stands before the name of a trigger in the place of a URL.
const receiverOfTrigger = "trigger:"

// copyReceiver gives a definition the URL, the headers and the secret of a stored trigger. They are copied together, so no header reaches
// another host, and the caller can do nothing that ALTER TRIGGER of the stored one would not allow.
func (x *execution) copyReceiver(stmt *ast.CreateTrigger, d *catalog.TriggerDefinition, sch *schema.Schema, name string) error {
	at := stmt.URL.Span()
	from, err := describe.FindTrigger(x.node.Catalog(), sch, ast.Ident{Name: name, At: at})
	if err != nil {
		return err
	}
	if err := x.policy(sch).Mask.CheckTrigger(&from.TriggerDefinition); err != nil {
		return err
	}
	if from.Produces() {
		return diag.New(diag.Invalid, at, "the trigger %s produces to a topic, so it has no URL to post to", phrase.Name(from.Name)).
			WithHint("write PRODUCE with the topic's URL")
	}
	if len(stmt.Headers) > 0 || stmt.Secret != nil {
		return diag.New(diag.Invalid, at, "the headers and the secret are those of the trigger %s", phrase.Name(from.Name)).
			WithHint("leave them out or UNSET the headers; ALTER TRIGGER can change them afterwards")
	}
	d.URL = from.URL
	d.Headers = maps.Clone(from.Headers)
	d.Secret = from.Secret
	return nil
}

// createTrigger runs CREATE TRIGGER. It only changes the catalog; the catalog's leader then starts or restarts the sender.
func (x *execution) createTrigger(ctx context.Context, stmt *ast.CreateTrigger) error {
	sch, err := x.schema()
	if err != nil {
		return err
	}
	ch, old, err := x.boundTrigger(stmt, sch)
	if err != nil {
		return err
	}
	if old == nil {
		return x.putTrigger(ctx, stmt, sch, ch, nil, "created")
	}
	if err := refuseLostGuards("trigger", stmt.Name, old.Written().Guards, ch.Definition.Guards); err != nil {
		return err
	}
	return x.putTrigger(ctx, stmt, sch, ch, old, "replaced")
}

// putTrigger stores a bound definition, or answers its dry run. old is the trigger that it replaces or nil, and did the answer's verb.
func (x *execution) putTrigger(ctx context.Context, stmt *ast.CreateTrigger, sch *schema.Schema, ch *catalog.TriggerChange, old *catalog.Trigger, did string) (err error) {
	inEffect := x.node.Catalog().Channels(sch.Base).Govern(ch.Definition)
	if err := x.checkChannelIsDeclared(sch, old, ch.Definition); err != nil {
		return err
	}
	if old != nil {
		did += headersLost(old.Written(), ch.Definition)
	}
	// A dry run asks the groups too, so they need the named values first.
	sch, err = x.markGuardValues(ctx, sch, ch.Definition)
	if err != nil {
		return err
	}
	defer x.unmarkGuardValues(ctx, sch)
	x.warnOfLostSteps(old, ch.Definition)
	x.warnOfTwoDelays(ch.Definition)
	if stmt.DryRun {
		x.warnOfUnknownZones(ctx, sch, ch.Definition)
		previewed := *ch
		previewed.Definition = inEffect
		return x.dryRunOfTrigger(ctx, sch, &previewed, old, strings.Replace(did, "no longer sends", "would no longer send", 1))
	}
	// A replacement keeps the old secret, so the receiver goes on accepting the signatures. A new secret is shown only in this answer.
	switch {
	case stmt.Secret != nil, ch.Definition.Secret != "", stmt.Produce, stmt.URL == nil:
	case old != nil && !old.Produces() && !old.SharesReceiver:
		ch.Definition.Secret = old.Secret
	default:
		ch.Definition.Secret = webhook.NewSecret()
		did += "; its secret" + protocol.SecretFollows + ch.Definition.Secret
	}
	sch = addMailProperties(ctx, x, sch, ch.Definition)
	sch, err = noteWriter(ctx, x, sch, schema.WrittenByTrigger, ch.Definition.Rules().Record, ch.Definition.Rules().RecordHoldout)
	if err != nil {
		return err
	}
	sch, err = x.beginEventFeed(ctx, sch, ch.Definition)
	if err != nil {
		return err
	}
	// The position is taken before the trigger is stored, so no transition in between is missed. A replacement keeps its old position.
	ch.Position, err = x.firstPosition(ctx, sch, ch.Definition.Segment, node.SubscribeOptions{})
	if err != nil {
		return err
	}
	// The warnings come before the change, while the ledgers still show what waits under the old guards.
	x.warnOfGuardChange(ctx, sch, old, inEffect)
	x.warnOfUnknownZones(ctx, sch, ch.Definition)
	x.warnOfUncountedMails("this trigger", inEffect)
	err = x.node.ChangeTrigger(ctx, sch, catalog.OpPutTrigger, ch)
	if err != nil || old != nil {
		x.endUnusedEventFeeds(ctx, sch)
	}
	return x.confirm(err, "trigger %s %s", ch.Name, did)
}

// firstPosition returns where a subscription to a segment would begin.
func (x *execution) firstPosition(ctx context.Context, sch *schema.Schema, segment schema.SegmentID, opt node.SubscribeOptions) (string, error) {
	opt.Segments = []schema.SegmentID{segment}
	sub, err := x.node.Subscribe(ctx, sch, opt)
	if err != nil {
		return "", err
	}
	defer sub.Close()
	return sub.Position().String(), nil
}

// boundControl returns the trigger that a statement is about, and the position after FROM or nil. It refuses a trigger that the caller's
// mask hides.
func (x *execution) boundControl(stmt *ast.ControlTrigger, sch *schema.Schema) (*catalog.Trigger, *node.Position, error) {
	t, err := describe.FindTrigger(x.node.Catalog(), sch, stmt.Name)
	if err == nil {
		err = x.policy(sch).Mask.CheckTrigger(&t.TriggerDefinition)
	}
	if err != nil {
		return nil, nil, err
	}
	if stmt.Action == ast.RotateSecret && t.SharesReceiver {
		return nil, nil, diag.New(diag.Invalid, stmt.Name.At, "the trigger %s signs with the secret of its channel", phrase.Name(t.Name)).
			WithHint("write ALTER CHANNEL %s SET (secret = 'whsec_…')", phrase.Name(t.Guards.Channel))
	}
	if stmt.Action == ast.RotateSecret && t.Produces() {
		return nil, nil, diag.New(diag.Invalid, stmt.Name.At, "the trigger %s produces to a topic, so it has no secret", phrase.Name(t.Name)).
			WithHint("CREATE OR REPLACE TRIGGER gives it another password")
	}
	if stmt.Start && t.OnEvent != nil {
		return nil, nil, diag.New(diag.Invalid, stmt.Name.At, "the trigger %s is on events, so it has no members to send FROM START", phrase.Name(t.Name)).
			WithHint("RESUME TRIGGER … FROM 'position' sends earlier events again")
	}
	text, err := write.ResumePosition(stmt, x.bindOptions(sch))
	if err != nil || stmt.From == nil {
		return t, nil, err
	}
	from, err := node.ParsePosition(text)
	if err != nil {
		return nil, nil, diag.New(diag.Invalid, stmt.From.Span(), "the text is not a position, or not all of one").
			WithHint("take one from SHOW TRIGGERS, from WATCH, or from data.from of a request")
	}
	return t, &from, nil
}

// controlTrigger runs the statements about a trigger that exists: PAUSE, RESUME, DROP, ROTATE SECRET, and those about parked
// transitions, which are the ones that could not be delivered.
func (x *execution) controlTrigger(ctx context.Context, stmt *ast.ControlTrigger) error {
	sch, err := x.schema()
	if err != nil {
		return err
	}
	t, from, err := x.boundControl(stmt, sch)
	if err != nil {
		return err
	}
	x.countResent(ctx, stmt, sch, t)
	ch := &catalog.TriggerChange{Name: t.Name}
	change := func(op catalog.Op) error { return x.node.ChangeTrigger(ctx, sch, op, ch) }
	switch stmt.Action {
	case ast.PauseTrigger:
		return x.confirm(change(catalog.OpPauseTrigger), "trigger %s paused", t.Name)
	case ast.DropTrigger:
		err = change(catalog.OpDropTrigger)
		// The catalog comes first: the sweep frees the ledgers of the triggers that the catalog no longer has.
		if err == nil && t.Guarding != nil {
			_ = x.node.SweepGuards(ctx, sch) // if this fails, the catalog's leader sweeps later
		}
		x.endUnusedEventFeeds(ctx, sch)
		x.unmarkGuardValues(ctx, sch)
		return x.confirm(err, "trigger %s dropped", t.Name)
	case ast.ResendParked:
		return x.confirm(change(catalog.OpResendParked), "trigger %s resends %d parked", t.Name, len(t.Parked))
	case ast.DropParked:
		return x.confirm(change(catalog.OpDropParked), "trigger %s dropped %d parked", t.Name, len(t.Parked))
	case ast.RotateSecret:
		return x.rotateSecret(ctx, stmt, sch, t)
	}
	// What is left is RESUME.
	ch.SkipBefore, err = write.ResumeSkip(stmt, sch, x.bindOptions(sch))
	if err != nil {
		return err
	}
	if ch.SkipBefore != 0 {
		ch.SkipEnds, err = x.skipEnds(ctx, sch, t)
		if err != nil {
			return err
		}
	}
	if stmt.Now {
		return x.resumeFromNow(ctx, sch, t, ch)
	}
	ch.Position, err = x.resumePosition(ctx, sch, t, node.SubscribeOptions{From: from, Start: stmt.Start})
	if err != nil {
		return err
	}
	skips := ""
	if ch.SkipBefore != 0 {
		skips = "; it skips what was to be sent before " + calendar.FormatTimestamp(ch.SkipBefore)
	}
	return x.confirm(change(catalog.OpResumeTrigger), "trigger %s resumed%s", t.Name, skips)
}

// skipEnds returns where the feeds of a trigger end now.
func (x *execution) skipEnds(ctx context.Context, sch *schema.Schema, t *catalog.Trigger) (ends []guardrules.SkipEnd, _ error) {
	text, err := x.firstPosition(ctx, sch, t.Segment, node.SubscribeOptions{})
	if err != nil {
		return nil, err
	}
	now, err := node.ParsePosition(text)
	for shard := range sch.Options.Spread {
		next, _ := now.NumberIn(shard)
		ends = append(ends, guardrules.SkipEnd(next+1))
	}
	return ends, err
}

// resumeFromNow runs RESUME TRIGGER … FROM NOW.
func (x *execution) resumeFromNow(ctx context.Context, sch *schema.Schema, t *catalog.Trigger, ch *catalog.TriggerChange) (err error) {
	// After a start the feeds may still lack what time and refreshes have caused meanwhile. It must lie before the position.
	if err := x.node.CatchUpLive(ctx, sch); err != nil {
		return err
	}
	// The refresh that fails may be that of any segment of the base, which must not keep this trigger paused.
	if x.node.RefreshLive(ctx, sch) != nil {
		x.warnOf("a live segment of the base could not be refreshed; if it is the trigger's, what its next refresh finds is sent")
	}
	ch.Position, err = x.firstPosition(ctx, sch, t.Segment, node.SubscribeOptions{})
	dropped := ""
	// Parked transitions are dropped first. Once it is resumed, the trigger would send them by itself as soon as the receiver accepts a
	// batch.
	if err == nil && len(t.Parked) > 0 {
		dropped = fmt.Sprintf(", and dropped %d parked", len(t.Parked))
		err = x.node.ChangeTrigger(ctx, sch, catalog.OpDropParked, &catalog.TriggerChange{Name: t.Name})
	}
	if err == nil {
		err = x.node.ChangeTrigger(ctx, sch, catalog.OpResumeTrigger, ch)
	}
	return x.confirm(err, "trigger %s resumed from now%s", t.Name, dropped)
}

// resumePosition returns the position that RESUME sets, or "" if the trigger goes on where it was.
func (x *execution) resumePosition(ctx context.Context, sch *schema.Schema, t *catalog.Trigger, opt node.SubscribeOptions) (string, error) {
	stays := opt.From == nil && !opt.Start
	// The saved position is tried too. If it has expired, the user should hear it now, not when the trigger pauses itself again.
	if stays {
		saved, err := node.ParsePosition(t.Position)
		if err != nil {
			return "", err
		}
		opt.From = &saved
	}
	position, err := x.firstPosition(ctx, sch, t.Segment, opt)
	if known := (*diag.Error)(nil); errors.As(err, &known) && known.Code == diag.PositionExpired {
		hint := "RESUME TRIGGER " + phrase.Name(t.Name) + " FROM NOW sends nothing twice, and nothing of what happened until now"
		if t.OnEvent == nil {
			hint += "; FROM START sends every member as entered, also those that were sent before, and nobody who has left"
		}
		return "", diag.New(known.Code, known.Span, "%s", known.Msg).WithHint("%s", hint)
	}
	// Setting a position gives up what waits in the guards, so the saved one is not set again.
	if stays {
		return "", err
	}
	return position, err
}
