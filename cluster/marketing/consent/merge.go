package consent

import (
	"cmp"
	"context"
	"slices"

	"github.com/musterdb/muster/cluster/catalog/tables"
	"github.com/musterdb/muster/cluster/internal/channelplan"
	"github.com/musterdb/muster/cluster/marketing/identity"
	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

// overrules says whether the target consents only because the merge drops the source's no.
func (ch *channel) overrules(ctx context.Context, source, target string, dropped channelplan.Dropped) (bool, error) {
	if len(dropped.Attrs)+len(dropped.Objects) == 0 {
		return false, nil
	}
	ofDropped := &channel{Record: ch.Record, definition: ch.definition, dropped: &dropped}
	if err := ofDropped.bind(); err != nil {
		return false, err
	}
	both, err := ofDropped.read(ctx, []string{source, target})
	return both[0].answer == no && both[1].answer == yes, err
}

// followMerges links those contacts that were merged while their choices were stored.
func (r Record) followMerges(ctx context.Context, ids []string) error {
	if len(ids) == 0 {
		return nil
	}
	slices.Sort(ids)
	ids = slices.Compact(ids)
	current, err := identity.Of(r.node, r.schema()).Current(linearizable(ctx), ids)
	for i := range current {
		if current[i] != ids[i] {
			err = cmp.Or(err, r.EndMerge(ctx, ids[i], current[i]))
		}
	}
	return err
}

// Merge links a contact to its merge target, while both exist. It returns on how many channels the target refuses by that.
func (r Record) Merge(ctx context.Context, source, target string, dropped channelplan.Dropped) (refusing uint64, err error) {
	if isDone, err := r.tryOldWriter(func() error { refusing, err = r.mergeOld(ctx, source, target, dropped); return err }); isDone {
		return refusing, err
	}
	if tableNames(r.schema()) == nil {
		return 0, nil
	}
	channels, err := r.channels()
	if err != nil {
		return 0, err
	}
	q := mergeRequest{Source: source, Target: target, Dropped: map[string]droppedNo{}}
	for _, ch := range channels {
		var no droppedNo
		if no.Exists, err = ch.overrules(ctx, source, target, dropped); no.Exists && err == nil {
			no.IsUnseen, err = ch.overrules(ctx, source, target, ch.withoutAnswer(dropped))
		}
		if err != nil {
			return 0, err
		}
		q.Dropped[ch.definition.Name] = no
	}
	a, err := r.call(ctx, q)
	return a.Refusing, err
}

type mergeRequest struct {
	Source, Target string
	Dropped        map[string]droppedNo // by channel
}

// droppedNo says whether the target consents only because the merge drops a no of the source.
type droppedNo struct {
	Exists   bool
	IsUnseen bool // it is not only in the attributes whose answer the record follows
}

func (q mergeRequest) apply(d *draft, a *reply) error {
	source, target := personKey(q.Source), personKey(q.Target)
	// Most sources are visitors. They leave no address behind, and nobody could mail them if a restore brought them back.
	needsLink := d.row(source) != nil
	hasBackups := d.node.Catalog().Backups().Salt != ""
	hasRefused := make([]bool, len(d.views))
	for i, v := range d.views {
		if err := v.loadIDs(d.ctx, []string{q.Source, q.Target}); err != nil {
			return err
		}
		address := v.byPerson[source].Address.Key
		needsLink = needsLink || address != 0 && (hasBackups || address != v.byPerson[target].Address.Key)
		hasRefused[i] = d.holdsBack(v, v.byPerson[target])
	}
	if needsLink {
		d.link(source, target)
	}
	for i, v := range d.views {
		d.mergeAnswers(v, v.byPerson[source], v.byPerson[target], q.Dropped[v.name()])
		if !hasRefused[i] && d.holdsBack(v, v.byPerson[target]) {
			a.Refusing++
		}
	}
	return nil
}

func (d *draft) link(source, target int64) {
	if !slices.Contains(d.record().Targets(source), target) && source != 0 && target != 0 {
		d.add(tables.Fact{Kind: tables.Merger, Person: source, Other: target, Time: d.clock, Serial: d.nextSerial()})
	}
}

// holdsBack says whether a refusal stands against the target of a merge that its own consent does not show.
func (d *draft) holdsBack(v *view, target holder) bool {
	return slices.ContainsFunc(d.on(v).Refusals(target.Recipient, nil, v.definition.ConsentOfContact), func(f tables.Fact) bool {
		return !f.Choice(0).IsConsentValue() || target.answer == yes
	})
}

// mergeAnswers records what becomes of the source's answer, since its data is about to go.
func (d *draft) mergeAnswers(v *view, source, target holder, dropped droppedNo) {
	last := d.lastValue(v, source.Person, 0)
	no := v.withdrawal(scalar.Recipient{Person: source.Person, Address: cmp.Or(source.Address, target.Address)})
	no.Topic = ""
	if v.rows.Listed != nil && source.rowsDecline && !target.rowsDecline { // a list may have the source's id
		dropped = droppedNo{Exists: true, IsUnseen: true}
	}
	isKnownThere := source.Address.Key == target.Address.Key && !dropped.IsUnseen
	switch {
	case !source.exists() || !target.exists():
	case dropped.Exists && isKnownThere && last.Reason == tables.ReasonUnconfirmed: // the target has confirmed that address
	case dropped.Exists:
		d.link(source.Person, target.Person)
		no.Reason, no.Traits = tables.ReasonMerged, tables.Dropped
		// What has overruled this no at their common address goes on doing so.
		if since, isNoted := d.on(v).DeclinedSince(source.Person, no.Address); isNoted && isKnownThere {
			no.Time, no.Serial = since, d.nextSerial()
			d.add(no)
		} else {
			d.addAsLatest(no, target.Person)
		}
	case source.answer == yes:
		d.noteFormerConsent(v, source.Person, target.Person)
	case source.answer == neverAsked:
	case target.answer == yes: // at a login, the later message has decided
		if last.Kind == tables.Withdrawal {
			d.add(tables.Fact{Kind: tables.Consent, Channel: v.name(), Person: source.Person, Time: d.clock, Serial: d.nextSerial()})
		}
	case last.Kind != tables.Withdrawal: // later rows under the source's id then only repeat it
		d.link(source.Person, target.Person)
		d.addAsLatest(no, target.Person)
	}
	// The target has the source's events by now, and one of its own may be later.
	event := d.lastValue(v, source.Person, traitsOfPart[channelplan.LastEvents])
	if event.Kind == tables.Withdrawal && event.Is(tables.Dated) && !target.saysNo && target.answeredAt > event.Time {
		d.add(tables.Fact{Kind: tables.Consent, Traits: event.Traits, Channel: v.name(), Person: source.Person, Time: target.answeredAt, Serial: d.nextSerial()})
	}
}

// EndMerge links the source of a merge if it has made its first choice since Merge, or if it no longer existed then.
func (r Record) EndMerge(ctx context.Context, source, target string) error {
	if isDone, err := r.tryOldWriter(func() error { return r.endOldMerge(ctx, source, target) }); isDone {
		return err
	}
	if tableNames(r.schema()) == nil {
		return nil
	}
	_, err := r.call(ctx, linksRequest{Source: personKey(source), Target: personKey(target)})
	return err
}

// Link makes two contacts one person ahead of their merge, which has failed and will be tried again.
func (r Record) Link(ctx context.Context, source, target string) error {
	if r.hasOldWriter() || len(r.schema().Channels) == 0 {
		return nil
	}
	_, err := r.call(ctx, linksRequest{Source: personKey(source), Target: personKey(target), IsNeeded: true})
	return err
}

type linksRequest struct {
	Source, Target int64
	IsNeeded       bool // even if the source has made no choice
}

func (q linksRequest) apply(d *draft, _ *reply) error {
	if q.IsNeeded || d.row(q.Source) != nil {
		d.link(q.Source, q.Target)
	}
	return nil
}

// withoutAnswer leaves out the attributes whose no the record follows. The other dropped data may hold a no that it has never seen.
func (ch *channel) withoutAnswer(dropped channelplan.Dropped) channelplan.Dropped {
	answer := channelplan.Attributes(ch.consent.No)
	dropped.Attrs = slices.DeleteFunc(slices.Clone(dropped.Attrs), func(id schema.AttrID) bool {
		return slices.ContainsFunc(answer, func(a plan.Attr) bool { return a.ID == id })
	})
	return dropped
}
