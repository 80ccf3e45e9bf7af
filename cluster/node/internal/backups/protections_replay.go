package backups

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/catalog/tables"
	"github.com/musterdb/muster/engine/incremental/transition"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/storage/schema"
)

// protector gives a restored base the protections that its tenant got after the backup. Every kind of restore uses it, before anybody
// sees the base. It may be run again, and never lifts a mask, takes a role away or ends a pause.
type protector struct {
	*Restorer
	base schema.BaseID
	// catalogHost is all that keep uses of the node, so that it can also run without one.
	catalogHost catalogHost
	// notes tell the operator where the base differs from its backup.
	notes []string
	// closed has the channels whose later definitions do not fit the backup.
	closed map[string]bool
	// gaps has the catalog.Gap of each channel since the backup.
	gaps map[catalog.Subject]bool
	// stopped has the triggers, campaigns and sources that are not to be resumed, each with the reason.
	stopped map[catalog.Subject]string
	// yeses are those in the ledger, which keepRefusals has left out.
	yeses tables.Facts
}

// silentReplay is the operation of the commands that repeat protections. Triggers have fired for these the first time, and would now
// do so under other keys.
func silentReplay() *catalog.Operation {
	return catalog.OperationOf(transition.Operation{Cause: transition.Definition, Silent: true})
}

func (rs *Restorer) newProtector(base schema.BaseID) *protector {
	return &protector{
		Restorer: rs, base: base, catalogHost: rs.host,
		closed: map[string]bool{}, gaps: map[catalog.Subject]bool{}, stopped: map[catalog.Subject]string{},
	}
}

// replayProtections is for the restore of a data folder.
func (rs *Restorer) replayProtections(ctx context.Context, stored storedLedger) error {
	all, err := decodeProtections(stored.Protections...)
	if err != nil {
		return err
	}
	// The database may have finished its upgrade since the backup. Only today's record of choices can follow a restore.
	needsNewer := func(p catalog.Protection) bool {
		return (&catalog.Command{Protection: &p}).NeedsVersion() > rs.cat.ClusterVersion()
	}
	hasOldRecord := rs.cat.ClusterVersion() < catalog.VersionOfSafeDefaults && slices.ContainsFunc(rs.cat.Bases(), hasRefusals)
	if hasOldRecord || slices.ContainsFunc(all, needsNewer) {
		if err := rs.member.Finalize(ctx); err != nil {
			return err
		}
	}
	later := byTenant(all)
	if err := rs.replayRevocations(ctx, later[catalog.ServerTenant]); err != nil {
		return err
	}
	for _, sch := range rs.cat.Bases() {
		own := later[rs.cat.Tenant(sch)]
		if len(own) == 0 && !hasRefusals(sch) || catalog.IsHidden(sch.Name) {
			continue
		}
		// A change that was on its way to the groups in the backup must not become a part of the silent ones.
		if err := rs.host.CatchUpLive(ctx, sch); err != nil {
			return err
		}
		pr := rs.newProtector(sch.Base)
		inBackup := rs.cat.Tables(sch).Facts()
		err := pr.keepInFolder(ctx, sch, own)
		if err == nil {
			err = pr.followRestore(ctx, Restoration{InBackup: inBackup, Yeses: pr.yeses, IsFolder: true})
		}
		if err != nil {
			return fmt.Errorf("repeat the unsubscribes, masks and pauses that base %s got after the backup: %w", sch.Name, err)
		}
		for _, note := range pr.notes {
			rs.cfg.Logger.Warn(note, "base", sch.Name)
		}
		if err := rs.host.CatchUpLive(ctx, rs.cat.BaseByID(sch.Base)); err != nil {
			return err
		}
	}
	return nil
}

func hasChannels(sch *schema.Schema) bool { return sch != nil && len(sch.Channels) > 0 }

// keepInFolder is keep for a restored folder, which has no base to compare its consents with.
func (pr *protector) keepInFolder(ctx context.Context, sch *schema.Schema, later []catalog.Protection) error {
	if err := pr.keep(ctx, later); err != nil {
		return err
	}
	return pr.closeGaps(ctx, sch.Options.Frozen)
}

// keep takes protections in their order.
func (pr *protector) keep(ctx context.Context, later []catalog.Protection) error {
	later = catalog.MergeProtections(later)
	// Channels need tables and attributes. Roles come after them: a consent such as NOT DID optout must close its channel if the backup
	// lacks that type, and not be true of everybody because keepRole has added it without events.
	steps := []struct {
		kind catalog.SubjectKind
		keep func(context.Context, *schema.Schema, catalog.Protection) error
	}{
		{catalog.RefusalsSubject, pr.keepRefusals},
		{catalog.SuccessorSubject, pr.noteCopy},
		{catalog.SurvivorSubject, pr.noteCopy},
		{catalog.GapSubject, pr.noteGap},
		{catalog.AttributeSubject, pr.keepMask},
		{catalog.ChannelSubject, pr.keepChannelTable},
		{catalog.ChannelSubject, pr.keepChannel},
		{catalog.EventSubject, pr.keepRole},
		{catalog.FormerNameSubject, pr.keepLaterName},
		{catalog.SourceSubject, pr.keepKeys},
	}
	// A channel that reads another has more Reads than that one, and so comes after it.
	slices.SortStableFunc(later, func(a, b catalog.Protection) int {
		return cmp.Or(cmp.Compare(len(a.Reads), len(b.Reads)), cmp.Compare(creationOrder(a), creationOrder(b)))
	})
	for _, step := range steps {
		for _, p := range later {
			if p.Kind != step.kind {
				continue
			}
			sch := pr.cat.BaseByID(pr.base)
			if sch == nil {
				return catalog.ErrRestoreAborted
			}
			if err := step.keep(ctx, sch, p); err != nil {
				return err
			}
		}
	}
	if err := pr.maskLaterNames(ctx, later); err != nil {
		return err
	}
	return pr.keepStops(ctx, catalog.BySubject(later))
}

func creationOrder(p catalog.Protection) uint64 {
	if p.Definition != nil {
		return uint64(p.Definition.ID)
	}
	return p.ID
}

func (pr *protector) propose(ctx context.Context, p catalog.Protection) error {
	return pr.catalogHost.ProposeCatalog(ctx, &catalog.Command{Op: catalog.OpKeepProtection, Base: pr.base, Protection: &p, Operation: silentReplay()})
}

func (pr *protector) note(format string, args ...any) {
	if text := fmt.Sprintf(format, args...); !slices.Contains(pr.notes, text) {
		pr.notes = append(pr.notes, text)
	}
}

// keepMask masks the same attribute under its old name, and whatever has its present name. If nothing has, it adds the attribute, or
// the next write would add it without a mask.
func (pr *protector) keepMask(ctx context.Context, sch *schema.Schema, p catalog.Protection) error {
	if p.Mask == nil {
		return nil
	}
	var unmasked []schema.Attribute
	isMissing := !p.Dropped && !sch.Readable(p.Mask.Name)
	for _, a := range sch.Attrs {
		isSame := catalog.SubjectOfAttribute(sch, a.ID) == p.Subject
		isMissing = isMissing && !isSame
		if !a.Personal && (isSame || a.Name == p.Mask.Name && !p.Dropped) {
			unmasked = append(unmasked, a)
		}
	}
	if isMissing {
		unmasked = append(unmasked, *p.Mask)
	}
	for _, a := range unmasked {
		p.Name = a.Name
		p.Mask = &a
		if err := pr.propose(ctx, p); err != nil {
			return err
		}
		pr.note("the attribute %s stays PERSONAL, which it became after the backup", phrase.Name(a.Name))
	}
	return nil
}

// maskLaterNames adds the names that masked attributes got after the backup, since clients go on writing to these.
func (pr *protector) maskLaterNames(ctx context.Context, later []catalog.Protection) error {
	var unusedID schema.AttrID
	for _, p := range later {
		if p.Kind == catalog.AttributeSubject {
			unusedID = max(unusedID, schema.AttrID(p.ID)+1)
		}
	}
	for _, p := range later {
		sch := pr.cat.BaseByID(pr.base)
		if sch == nil {
			return catalog.ErrRestoreAborted
		}
		if p.Mask == nil || p.Dropped || sch.Readable(p.Mask.Name) {
			continue
		}
		p.Name = p.Mask.Name
		p.Mask = &schema.Attribute{ID: unusedID, Name: p.Name, Type: p.Mask.Type, Personal: true}
		if err := pr.propose(ctx, p); err != nil {
			return err
		}
		pr.note("a PERSONAL attribute was renamed to %s after the backup, so that name stays PERSONAL, without values; drop it before you rename again", phrase.Name(p.Name))
	}
	return nil
}

// keepStops keeps the pauses and cancellations, and pauses what could mail people whom it no longer did.
func (pr *protector) keepStops(ctx context.Context, later map[catalog.Subject]catalog.Protection) error {
	for _, t := range pr.cat.Triggers(pr.base) {
		subject := senderOf(pr.cat, t)
		channel := t.Rules().Channel
		used := append([]string{channel}, t.Rules().ChannelsOfSteps()...)
		closed := slices.IndexFunc(used, func(name string) bool { return pr.closed[name] })
		why := whyStopped(later[subject])
		if checkedBy := later[subject].CheckedBy; checkedBy != "" && checkedBy != channel {
			why = "was put on the channel " + phrase.Name(checkedBy) + " after the backup"
		} else if closed >= 0 {
			why = "is on the channel " + phrase.Name(used[closed])
		} else if why == "" && pr.wasRescheduled(later[subject]) {
			why = "was rescheduled after the backup, and has its old time again"
		}
		if err := pr.pause(ctx, subject, t.IsStopped(), why); err != nil {
			return err
		}
	}
	for _, s := range pr.cat.Sources(pr.base) {
		if err := pr.pause(ctx, s.Subject(), s.IsStopped(), whyStopped(later[s.Subject()])); err != nil {
			return err
		}
	}
	for _, c := range pr.cat.Campaigns(pr.base) {
		switch p := later[c.Subject()]; p.Ended {
		case "", c.State:
		case catalog.CampaignDone: // a server that is restored finishes it again, under the same keys
			pr.stopped[p.Subject] = "has ended since the backup"
		default:
			if err := pr.propose(ctx, p); err != nil {
				return err
			}
			if kept, _ := pr.cat.Campaign(pr.base, c.Name); kept != nil && kept.State == catalog.CampaignDone {
				continue // it was done in the backup too
			}
			pr.stopped[p.Subject] = whyStopped(p)
			pr.noteStopped(p.Subject)
		}
	}
	return nil
}

func (pr *protector) wasRescheduled(p catalog.Protection) bool {
	c, _ := pr.cat.Campaign(pr.base, p.Name)
	return c != nil && !c.Ended() && p.RescheduledAt > c.PlanClock
}

// senderOf returns a trigger's campaign, or else the trigger.
func senderOf(cat *catalog.Catalog, t *catalog.Trigger) catalog.Subject {
	if t.Campaign != nil {
		if c, _ := cat.Campaign(t.Base, t.Campaign.Name); c != nil {
			return c.Subject()
		}
	}
	return t.Subject()
}

func whyStopped(p catalog.Protection) string {
	switch {
	case p.Ended == catalog.CampaignCancelled:
		return "was cancelled after the backup"
	case p.Dropped:
		return "was dropped after the backup"
	case p.Paused:
		return "was paused after the backup"
	}
	return ""
}

// pause does nothing without a reason.
func (pr *protector) pause(ctx context.Context, subject catalog.Subject, isPaused bool, why string) error {
	if why == "" {
		return nil
	}
	pr.stopped[subject] = why
	if isPaused {
		return nil
	}
	pr.noteStopped(subject)
	return pr.propose(ctx, catalog.Protection{Subject: subject, Paused: true})
}

func (pr *protector) noteStopped(subject catalog.Subject) {
	pr.note("the %s %s is not resumed, because it %s", subject.Kind, phrase.Name(subject.Name), pr.stopped[subject])
}
