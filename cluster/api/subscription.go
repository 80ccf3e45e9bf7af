package api

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/array"

	"github.com/musterdb/muster/cluster/api/internal/describe"
	"github.com/musterdb/muster/cluster/auth"
	"github.com/musterdb/muster/cluster/catalog/tables"
	"github.com/musterdb/muster/cluster/marketing/consent"
	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/cluster/protocol"
	"github.com/musterdb/muster/engine/incremental/transition"
	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/query/write"
	"github.com/musterdb/muster/storage/schema"
)

// subscription runs UNSUBSCRIBE and SUBSCRIBE. Its answer has no address, since the caller may not be allowed to see one.
func (x *execution) subscription(ctx context.Context, stmt *ast.Subscription) error {
	if stmt.File != nil {
		return diag.New(diag.Invalid, stmt.File.At, "the server reads no files").
			WithHint("run the statement in the shell or with muster query, or send the addresses: ADDRESS 'a', 'b', …")
	}
	sch, err := x.schema()
	if err != nil {
		return err
	}
	if texts, _ := write.ListValues(stmt.Addresses, x.bindOptions(sch)); len(texts) > 0 && consent.IsDumped(texts[0]) && len(stmt.Options) == 0 {
		err := consent.Of(x.node, sch).Import(ctx, stmt.Channel.Name, texts)
		return x.confirm(err, "%s of refusals imported", phrase.Counted(uint64(len(texts)), "row"))
	}
	s, err := write.Subscription(stmt, sch, x.bindOptions(sch))
	if err != nil {
		return err
	}
	if err := x.checkSilence(sch, s.Effects.Silent, anyChoices); err != nil {
		return err
	}
	switch {
	case s.Effects.DryRun && !stmt.Subscribe:
		return x.dryRunOfUnsubscribe(ctx, stmt, s, sch)
	case s.Effects.DryRun:
		return x.dryRunOfSubscribe(s, sch)
	case stmt.RefusalsOf != nil:
		return x.copyRefusals(ctx, strings.ToLower(stmt.RefusalsOf.Name), s.Channel.Name, sch)
	case s.Channel == nil:
		return x.unsubscribeFromAll(ctx, stmt, s, sch)
	}
	batch := newChoiceBatch(stmt, s)
	switch {
	case stmt.Contact != nil:
		err = x.addAddressOfContact(ctx, batch, stmt, s, sch)
	case stmt.Where != nil:
		err = x.addAddressesWhere(ctx, batch, stmt.Where, bind.ChannelAddress(s.Channel), s, sch)
	default:
		err = cmp.Or(x.addWrittenAddresses(batch, s, sch), x.addFormerHolders(ctx, batch, s, sch))
	}
	if err != nil {
		return err
	}
	outcome, err := batch.store(silencedIf(ctx, s.Effects.Silent, transition.Write), consent.Of(x.node, sch))
	if err != nil {
		return err
	}
	x.warnOfOutcome(outcome, []schema.Segment{*s.Channel}, sch)
	return x.to.Message(batch.counts(stmt, outcome.Overruled).Answer(stmt.Subscribe, s.Channel.Name))
}

// dryRunOfSubscribe names the triggers that a SUBSCRIBE may start. A choice takes effect at once, so their transitions cannot be counted.
func (x *execution) dryRunOfSubscribe(s *write.BoundSubscription, sch *schema.Schema) error {
	seen := node.Foreseen{Uncounted: map[schema.SegmentID]bool{}}
	for _, dependent := range s.Dependents {
		seen.Uncounted[dependent.ID] = true
	}
	x.told.Triggers = x.triggered(sch, seen, transition.Write, s.Effects.Silent)
	if x.told.Triggers == nil {
		return x.to.Message("dry run: nothing was changed; no trigger's segment reads the channel")
	}
	var names []string
	for _, t := range *x.told.Triggers {
		names = append(names, t.Trigger)
	}
	return x.to.Message("dry run: nothing was changed; the segments of these triggers read the channel, so they may send: " + phrase.List(names))
}

// copyRefusals runs UNSUBSCRIBE REFUSALS OF CHANNEL.
func (x *execution) copyRefusals(ctx context.Context, from, to string, sch *schema.Schema) error {
	err := x.policy(sch).PermitCopyOfRefusals(from, to)
	if err == nil {
		err = consent.Of(x.node, sch).CarryOver(ctx, from, to)
	}
	return x.confirm(err, "the refusals of %s now stand on %s too; later ones do only if they name no channel, or both", from, to)
}

// warnOfOutcome tells the numbers only to a caller who may read the addresses of some channels, since they would test a guess of one.
func (x *execution) warnOfOutcome(outcome consent.Outcome, channels []schema.Segment, sch *schema.Schema) {
	p := x.policy(sch)
	readsAddresses := p.Roles.Has(auth.Read) && !slices.ContainsFunc(channels, func(ch schema.Segment) bool { return p.Mask.Segment(ch.ID) })
	if readsAddresses && len(outcome.Lifted) > 0 {
		x.warnOf(protocol.ChoiceCounts{Lifted: outcome.Lifted}.LiftedWarning())
	}
	if readsAddresses && outcome.Unmatched > 0 {
		x.warnOf(protocol.ChoiceCounts{Unmatched: outcome.Unmatched}.Warning())
	}
}

// choiceBatch is one choice for many addresses.
type choiceBatch struct {
	common   consent.Report
	subjects []choiceSubject
	blank    int // contacts or texts without an address
}

type choiceSubject struct {
	contact string // empty if the statement names addresses
	address scalar.Address
	time    int64 // ms
	// isUndated says that the contact's own AT is null. Its choice is then stored as under AT NULL.
	isUndated bool
	// formerHolder is the contact that had the address at that time, if nobody has it now.
	formerHolder string
}

func newChoiceBatch(stmt *ast.Subscription, s *write.BoundSubscription) *choiceBatch {
	choice := tables.Choice{Kind: tables.KindOfRefusal(s.Reason), Reason: s.Reason, IsUndated: s.IsUndated}
	if stmt.Subscribe {
		choice.Kind = tables.Subscribe
	}
	batch := &choiceBatch{common: consent.Report{Choice: choice, IsLatest: stmt.Time == nil || s.IsUndated, IsStatement: true}}
	if s.Channel != nil {
		batch.common.Channels = []string{s.Channel.Name}
	}
	return batch
}

func (b *choiceBatch) add(contact, address string, time int64) {
	b.addSubject(choiceSubject{contact: contact, address: scalar.AddressOf([]byte(address)), time: time})
}

func (b *choiceBatch) addSubject(subject choiceSubject) {
	if subject.address.Key == 0 {
		b.blank++
	}
	if subject.address.Key != 0 || !b.common.IsOfAddress() || b.common.Channels == nil && subject.contact != "" {
		b.subjects = append(b.subjects, subject)
	}
}

func (b *choiceBatch) store(ctx context.Context, record consent.Record) (total consent.Outcome, _ error) {
	// Sorted, the contacts of an address come together, and it is counted once, by its latest time.
	slices.SortFunc(b.subjects, func(x, y choiceSubject) int {
		return cmp.Or(cmp.Compare(x.address.Key, y.address.Key), cmp.Compare(y.time, x.time))
	})
	total.Lifted = map[string]int{}
	for rest := b.subjects; len(rest) > 0; {
		some := firstAddressesOf(rest)
		rest = rest[len(some):]
		reports := make([]consent.Report, len(some))
		for i, subject := range some {
			reports[i] = b.common
			reports[i].Contact = subject.contact
			reports[i].Time = subject.time
			reports[i].At = subject.address
			if subject.formerHolder != "" {
				reports[i].Others = []string{subject.formerHolder}
			}
			if subject.isUndated {
				reports[i].IsUndated = true
				reports[i].IsLatest = true
			}
		}
		outcome, err := record.Store(ctx, reports)
		if err != nil {
			return total, err
		}
		total.Overruled += outcome.Overruled
		total.Unmatched += outcome.Unmatched
		for kind, addresses := range outcome.Lifted {
			total.Lifted[kind] += addresses
		}
	}
	return total, nil
}

// firstAddressesOf returns as many of some sorted subjects as are stored at once. It divides no address that fits.
func firstAddressesOf(subjects []choiceSubject) []choiceSubject {
	if len(subjects) <= consent.ReportsAtOnce {
		return subjects
	}
	next := subjects[consent.ReportsAtOnce].address.Key
	end := slices.IndexFunc(subjects, func(s choiceSubject) bool { return s.address.Key == next })
	return subjects[:cmp.Or(end, consent.ReportsAtOnce)]
}

func (b *choiceBatch) counts(stmt *ast.Subscription, overruled int) protocol.ChoiceCounts {
	addresses := 0
	var last int64
	for _, subject := range b.subjects {
		if subject.address.Key != last {
			addresses++
			last = subject.address.Key
		}
	}
	return protocol.ChoiceCounts{Recorded: addresses - overruled, Overruled: overruled, Blank: b.blank, Kind: b.kindOfRefusal(stmt)}
}

// kindOfRefusal returns nothing for SUBSCRIBE.
func (b *choiceBatch) kindOfRefusal(stmt *ast.Subscription) string {
	switch {
	case stmt.Subscribe:
		return ""
	case b.common.Kind == tables.Block:
		return "a block of the address alone"
	case b.common.Kind == tables.Complaint:
		return "a complaint"
	case stmt.Reason != nil:
		return "an unsubscribe, as is every reason but 'bounced', 'suppressed' and 'complained'"
	}
	return "an unsubscribe"
}

// hasNumbers says whether the addresses of a channel are of the type INT.
func (x *execution) hasNumbers(ch *schema.Segment, sch *schema.Schema) (bool, error) {
	opt := x.bindOptions(sch)
	opt.Params = nil
	stored, err := bind.Fields([]ast.Item{{X: &ast.Name{Parts: []ast.Ident{{Name: ch.Address, Quoted: true}}}}}, sch, opt)
	return err == nil && stored.Items[0].X.Type().Kind == schema.KindInt, err
}

// asNumber returns an address as an INT has it, which has lost the + and the zeros before a telephone number.
func asNumber(address string) (_ string, fits bool) {
	n, err := strconv.ParseInt(strings.TrimSpace(address), 10, 64)
	if err != nil {
		return address, false
	}
	return strconv.FormatInt(n, 10), true
}

// addWrittenAddresses reads each address as the channel's attribute would.
func (x *execution) addWrittenAddresses(batch *choiceBatch, s *write.BoundSubscription, sch *schema.Schema) error {
	areNumbers, err := x.hasNumbers(s.Channel, sch)
	if err != nil {
		return err
	}
	var unfit uint64
	for i, address := range s.Addresses {
		switch number, fits := asNumber(address); {
		case !areNumbers:
		case fits:
			address = number
		case strings.TrimSpace(address) != "":
			unfit++
		}
		batch.add("", address, s.Times[i])
	}
	if unfit > 0 {
		x.warnOf(fmt.Sprintf("the addresses of the channel are whole numbers, so %s can match no contact; write only the digits", phrase.Counted(unfit, "text")))
	}
	return nil
}

func (x *execution) addAddressOfContact(ctx context.Context, batch *choiceBatch, stmt *ast.Subscription, s *write.BoundSubscription, sch *schema.Schema) error {
	id, err := describe.CurrentContact(ctx, x.node, sch, s.Contact, stmt.Contact.Span())
	if err != nil {
		return err
	}
	address, consents, err := describe.AddressAndConsent(ctx, x.node, sch, s.Channel, id)
	if err != nil {
		return err
	}
	if address == "" {
		return diag.New(diag.Invalid, stmt.Contact.Span(), "the contact has no %s", phrase.Name(s.Channel.Address)).
			WithHint("name the address instead: ADDRESS 'address'; or for the person alone, CONTACTS WHERE (id = %s)", phrase.Text(s.Contact))
	}
	p := x.policy(sch)
	if stmt.Subscribe && !consents && p.Roles.Has(auth.Read) && !p.Mask.Segment(s.Channel.ID) {
		x.warnOf("the contact is still not reachable, because the channel's consent does not hold: " + s.Channel.Text)
	}
	batch.add(id, address, s.Time)
	return nil
}

// addAddressesWhere reads all contacts before any choice is stored, so an AT that fails for one of them changes nothing.
func (x *execution) addAddressesWhere(ctx context.Context, batch *choiceBatch, where, address ast.Expr, s *write.BoundSubscription, sch *schema.Schema) error {
	opt := x.bindOptions(sch)
	opt.FollowsViews = true
	where, err := bind.Inline(where, sch, opt)
	if err != nil {
		return err
	}
	opt.Params = nil
	items := []ast.Item{{X: &ast.Name{Parts: []ast.Ident{{Name: "id"}}}}, {X: address}}
	if s.TimeOfContact != nil {
		if err := x.refusePersonalTime(s.TimeOfContact, sch, opt); err != nil {
			return err
		}
		items = append(items, ast.Item{X: s.TimeOfContact})
	}
	q, err := x.plan(&ast.Select{Items: items, From: ast.Ident{Name: bind.ContactsTable}, Where: where}, sch, opt)
	if err != nil {
		return err
	}
	var undated uint64
	err = x.node.Select(ctx, q, sch, func(rec arrow.Record) error {
		ids, addresses := rec.Column(0).(*array.String), rec.Column(1).(*array.String)
		for i := range addresses.Len() {
			subject := choiceSubject{contact: strings.Clone(ids.Value(i)), address: scalar.AddressOf([]byte(addresses.Value(i))), time: s.Time}
			switch {
			case s.TimeOfContact == nil:
			case rec.Column(2).IsNull(i):
				subject.isUndated = true
				undated++
			default: // s.Time is the clock, and a future time counts as now
				subject.time = min(int64(rec.Column(2).(*array.Timestamp).Value(i)), s.Time)
			}
			batch.addSubject(subject)
		}
		return nil
	})
	if err == nil && undated > 0 {
		x.warnOf(fmt.Sprintf("AT is null for %s, whose refusal therefore counts as made now, and overrides all earlier choices", phrase.Counted(undated, "contact")))
	}
	return err
}
