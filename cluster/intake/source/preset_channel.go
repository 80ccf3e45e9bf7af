package source

import (
	"cmp"
	"context"
	"slices"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/catalog/tables"
	"github.com/musterdb/muster/cluster/marketing/consent"
	"github.com/musterdb/muster/cluster/marketing/preset"
	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/storage/schema"
)

// What providers say about addresses and people goes into the record of choices. A refusal is recorded even if the rest of its message
// is skipped, parked or dropped. An opt-in is not recorded while its message is skipped or parked.

// checkChannel validates the option channel.
func checkChannel(stmt *ast.CreateSource, d *catalog.SourceDefinition, sch *schema.Schema) error {
	name, given := d.Options[optionChannel]
	if !given {
		return nil
	}
	if d.Options[optionPreset] == "" {
		return diag.New(diag.Invalid, stmt.Name.At, "only a preset knows which records are refusals for a channel").WithHint("leave the option channel out, or add preset")
	}
	ch, err := bind.Channel(ast.Ident{Name: name, At: stmt.Name.At}, sch)
	if err == nil {
		d.Options[optionChannel] = ch.Name
	}
	return err
}

// collectRefusals comes before the source's WHERE, which chooses the events that are worth keeping.
func (w *presetWrite) collectRefusals(context.Context) error {
	w.choosing = w.those(func(msg *providerMessage) bool { return len(msg.Choices) > 0 })
	return nil
}

// collectSubscriptions comes after it.
func (w *presetWrite) collectSubscriptions(context.Context) error {
	for _, msg := range w.choosing {
		if msg.isDone || msg.Notice != "" {
			msg.Choices = slices.DeleteFunc(msg.Choices, func(c preset.Choice) bool { return !c.Refuses() })
		}
	}
	return nil
}

// storeRefusals comes once the contacts are found, and before any row is written.
func (w *presetWrite) storeRefusals(ctx context.Context) error {
	for _, msg := range w.choosing {
		for _, choice := range msg.Choices {
			choice.Time = cmp.Or(choice.Time, w.block.Clock)
			msg.recorded = append(msg.recorded, w.reportOf(msg, choice))
			msg.choiceIsStored = choice.Address != "" && len(w.sch.Channels) > 0
		}
	}
	return w.storeChoices(ctx, true)
}

// storeOptIns comes once it is known which messages are parked. Their opt-ins count only when they are stored.
func (w *presetWrite) storeOptIns(ctx context.Context) error {
	for _, msg := range w.choosing {
		for i := len(msg.Choices) - 1; i >= 0 && (msg.isParked || msg.Partial); i-- {
			if !msg.Choices[i].Refuses() {
				msg.Choices = slices.Delete(msg.Choices, i, i+1)
				msg.recorded = slices.Delete(msg.recorded, i, i+1)
			}
		}
	}
	return w.storeChoices(ctx, false)
}

// storeChoices stores the refusals or the opt-ins of all messages, and keeps their reports as the record has completed them.
func (w *presetWrite) storeChoices(ctx context.Context, refusals bool) error {
	var places []*consent.Report
	var reports []consent.Report
	for _, msg := range w.choosing {
		for i, choice := range msg.Choices {
			if choice.Refuses() == refusals {
				places = append(places, &msg.recorded[i])
				reports = append(reports, msg.recorded[i])
			}
		}
	}
	_, err := consent.Of(w.node, w.sch).Store(ctx, append(reports, w.forReadersOfConsent(reports)...))
	for i, place := range places {
		*place = reports[i]
	}
	return err
}

// forReadersOfConsent repeats the reports of a shop with the option channel for the other channels that read its consent. Those lose
// the customer by that attribute, and must not mail a duplicate instead. An opt-in ends nothing there but the shop's own opt-out.
func (w *presetWrite) forReadersOfConsent(reports []consent.Report) (repeated []consent.Report) {
	named := w.src.Options[optionChannel]
	if named == "" || !w.HasCustomers() || len(reports) == 0 || w.node.Catalog().StillCopiesOptOuts(w.src, w.sch) {
		return nil
	}
	readers := slices.DeleteFunc(catalog.ChannelsOfOptOuts(w.src, w.sch), func(name string) bool { return name == named })
	for _, report := range reports {
		if len(readers) == 0 || report.Medium != scalar.Email {
			continue
		}
		report.Channels = readers
		if report.IsOptIn() {
			report.Kind = tables.Return
		}
		repeated = append(repeated, report)
	}
	return repeated
}

func (w *presetWrite) reportOf(msg *providerMessage, choice preset.Choice) consent.Report {
	report := consent.Of(w.node, w.sch).FromProvider(w.src, choice)
	switch {
	case w.HasCustomers():
		report.Contact = cmp.Or(msg.Owner, msg.customer.Owner)
		if choice.Refuses() && !choice.IsPhone { // these get the opt-out into their attributes too
			report.Others = msg.alsoRefusing
		}
	case msg.Contact != "", !choice.Refuses():
		report.Contact = cmp.Or(msg.Owner, msg.Contact)
	case msg.Owner != "": // found by the address, which does not say who has refused
		report.Others = append(slices.Clip(msg.alsoRefusing), msg.Owner)
	default:
		report.Others = msg.alsoRefusing
	}
	w.spareLaterHolders(msg, &report)
	return report
}

// spareLaterHolders keeps a repeated refusal from the contacts who got its address after it was recorded.
func (w *presetWrite) spareLaterHolders(msg *providerMessage, report *consent.Report) {
	if len(report.Others) == 0 {
		return
	}
	record := consent.Of(w.node, w.sch)
	report.Others = slices.DeleteFunc(slices.Clone(report.Others), func(id string) bool {
		isCustomer := w.HasCustomers() && id == cmp.Or(msg.firstID, msg.Owner)
		return !isCustomer && record.CameLater(report, id)
	})
	if w.HasCustomers() {
		msg.alsoRefusing = report.Others
	}
}

// liftedAttributes returns those into which a record must not write its opt-out, because a channel that reads them has lifted it. An
// opt-out that is news yields only to the person's own SUBSCRIBE.
func (w *presetWrite) liftedAttributes(r *profileReport, attributes []customerAttribute) (spared []customerAttribute) {
	for i, choice := range r.msg.Choices {
		for _, lifted := range consent.Of(w.node, w.sch).WhereLifted(&r.msg.recorded[i]) {
			read := attributesRead(lifted.Channel, w.sch)
			for _, a := range attributes {
				field, _ := r.fieldOf(a)
				if field.Consent != nil && *field.Consent == choice && slices.Contains(read, a.name) && (lifted.ByName || r.repeats(field)) {
					spared = append(spared, a)
				}
			}
		}
	}
	return spared
}
