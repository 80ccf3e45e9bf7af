package backups

import (
	"context"
	"maps"
	"slices"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/internal/channelplan"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/storage/schema"
)

// A restore that has only the ledger to go by closes each channel whose opt-outs the ledger may lack (catalog.Gap). Only the operator
// can say that the restored base has the present consents.

// unloggedGaps returns the gaps that follow from a backup and its later protections, but need not be among these.
func unloggedGaps(cat *catalog.Catalog, sch *schema.Schema, later []catalog.Protection) (gaps []catalog.Protection) {
	isOlder := cat.ClusterVersion() < catalog.VersionOfSafeDefaults
	for _, p := range later {
		if p.Kind != catalog.ChannelSubject || p.Definition == nil {
			continue
		}
		old, isDeclared := sch.Channel(p.Name)
		if p.Dropped || !isDeclared || isOlder && old.Text != p.Definition.Text && !p.Definition.IsRewriteOf(old) {
			gaps = append(gaps, catalog.GapOfDefinition.On(p.Name))
		}
	}
	if isOlder && hasChannels(sch) {
		gaps = append(gaps, catalog.GapOfOlderBackup.On(""))
	}
	for i := range gaps {
		gaps[i].Tenant = cat.Tenant(sch)
	}
	return gaps
}

func (pr *protector) noteGap(_ context.Context, _ *schema.Schema, p catalog.Protection) error {
	pr.gaps[p.Subject] = true
	return nil
}

func (pr *protector) hasGap(g catalog.Gap, channel string) bool {
	return pr.gaps[g.On(channel).Subject]
}

// closeGaps follows keep. wasFrozen says that the backup has the base frozen.
func (pr *protector) closeGaps(ctx context.Context, wasFrozen bool) error {
	sch := pr.cat.BaseByID(pr.base)
	if sch == nil {
		return catalog.ErrRestoreAborted
	}
	// All are judged before any is closed, since a consent may read another channel.
	reasons := map[string]string{}
	for i := range sch.Channels {
		ch := &sch.Channels[i]
		exposure, err := channelplan.BindExposure(ch, sch, bind.Options{Clock: pr.catalogHost.Clock(sch), Tables: pr.cat.Tables(sch)})
		if err != nil {
			return err
		}
		if why := pr.whyIncomplete(ch, exposure, wasFrozen && !pr.hasGap(catalog.GapOfThaw, "")); why != "" {
			reasons[ch.Name] = why
		} else if (exposure.InRows || exposure.InTables) && pr.hasGap(catalog.GapOfOlderBackup, "") {
			// Nothing shows that the base has lived on, and the definitions of an older backup keep their members.
			pr.note("the release that made the backup recorded only the opt-outs in attributes; load the present consents of the channel %s before you send on it",
				phrase.Name(ch.Name))
		}
	}
	present := catalog.BySubject(pr.cat.Protections(pr.base))
	for _, name := range slices.Sorted(maps.Keys(reasons)) {
		p := present[catalog.Subject{Kind: catalog.ChannelSubject, Name: name}]
		pr.closed[name] = true
		pr.note("the channel %s reaches nobody, because %s, so the ledger may lack some of its opt-outs; load the present consents, and then run %s",
			phrase.Name(name), reasons[name], reopening(p.Definition))
		if err := pr.putChannel(ctx, p, p.Definition.Address, schema.NobodyConsents, *p.Channel); err != nil {
			return err
		}
	}
	return pr.keepStops(ctx, nil)
}

// whyIncomplete returns "" if the ledger has all opt-outs of a channel. isLastState says that the base took no write after the backup.
func (pr *protector) whyIncomplete(ch *schema.Segment, e channelplan.Exposure, isLastState bool) string {
	switch {
	case ch.Text == schema.NobodyConsents:
		return ""
	case pr.hasGap(catalog.GapOfErasedSuccessor, ""):
		return "the copy that had taken the place of this base was erased"
	case e == channelplan.Exposure{}:
		return ""
	case pr.hasGap(catalog.GapOfDefinition, ch.Name):
		return "it has not had this consent all the time since the backup"
	case e.InTables && pr.hasGap(catalog.GapOfTable, ch.Name):
		return "a list or a look-up that it reads has changed since the backup"
	case isLastState:
		return ""
	case e.Unwatched:
		return "a term of its consent combines a contact's data with the clock, a list or a look-up"
	case (e.InRows || e.InTables) && pr.hasGap(catalog.GapOfOlderRelease, ""):
		return "the base went on under a release that recorded only the consents in attributes"
	}
	return ""
}

// reopening returns the statement that opens a closed channel. Its contacts are no newcomers, so no trigger may fire for them.
func reopening(ch *schema.Segment) string {
	return "ALTER CHANNEL " + phrase.Name(ch.Name) + " CONSENT (" + ch.Text + ") WITH (triggers = false)"
}
