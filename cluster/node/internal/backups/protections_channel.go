package backups

import (
	"context"
	"errors"
	"reflect"
	"slices"
	"strings"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/parse"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/query/write"
	"github.com/musterdb/muster/storage/schema"
)

// keepChannelTable gives a channel its table of refusals, even if it was dropped. Another backup may bring the channel back, and the
// ledger must then have the refusals for all channels under its name too.
func (pr *protector) keepChannelTable(ctx context.Context, sch *schema.Schema, p catalog.Protection) error {
	if sch.Refusals(p.Name) != 0 {
		return nil
	}
	return pr.propose(ctx, catalog.ChangeOfRefusals(p.Name, nil))
}

// keepChannel gives a channel its later definition. If that needs something which the backup lacks or defines in another way, the
// channel is closed: nobody consents until the operator defines it again.
func (pr *protector) keepChannel(ctx context.Context, sch *schema.Schema, p catalog.Protection) error {
	if p.Dropped || p.Channel == nil || pr.closed[p.Name] || pr.hasChannel(sch, p) {
		return nil
	}
	if missing := p.ReadsMissingFrom(sch); len(missing) > 0 {
		return pr.closeChannel(ctx, sch, p, describeReads(missing))
	}
	err := pr.putChannel(ctx, p, p.Definition.Address, p.Definition.Text, *p.Channel)
	if err == nil {
		pr.noteLaterChannel(sch, p.Definition)
		return nil
	}
	misfit, explained := errors.AsType[*diag.Error](err)
	if !explained || misfit.Code == diag.Unavailable {
		return err
	}
	return pr.closeChannel(ctx, sch, p, misfit.Msg)
}

// noteLaterChannel takes the schema from before the channel got its later definition.
func (pr *protector) noteLaterChannel(sch *schema.Schema, later *schema.Segment) {
	name := phrase.Name(later.Name)
	switch old, declared := sch.Channel(later.Name); {
	case later.Text != schema.NobodyConsents:
		pr.note("the channel %s stays as it was defined after the backup", name)
	case declared && old.Text != later.Text:
		pr.note("the channel %s reaches nobody, because it was closed after the backup; load the present consents, and then run %s", name, reopening(old))
	default:
		pr.note("the channel %s reaches nobody, as it was defined after the backup", name)
	}
}

// keepLaterName treats a rename that the restore undoes as one back to the old name, since programs go on writing to the new one.
func (pr *protector) keepLaterName(ctx context.Context, sch *schema.Schema, p catalog.Protection) error {
	if p.Former == nil || p.Dropped || !sch.HasData(p.Former.DataName) || sch.HasData(p.Former.Present()) {
		return nil
	}
	p.Former = &schema.FormerName{DataName: p.Former.Present(), Now: p.Former.Name}
	if slices.Contains(sch.FormerNames, *p.Former) {
		return nil
	}
	return pr.propose(ctx, p)
}

// describeReads quotes the definitions, since a rollback drops the base that has them.
func describeReads(reads []schema.Segment) string {
	var all []string
	for _, d := range reads {
		text := "the segment "
		if d.IsChannel() {
			text = "the channel "
		} else if d.Value {
			text = "the attribute "
		}
		text += phrase.WholeName(d.Name) + " was defined after the backup"
		if d.Text != "" {
			text += " as " + d.Text
		}
		all = append(all, text)
	}
	return strings.Join(all, "; ")
}

// hasChannel says whether the base has the channel as a protection defines it.
func (pr *protector) hasChannel(sch *schema.Schema, p catalog.Protection) bool {
	old, declared := sch.Channel(p.Name)
	settings := pr.cat.Channel(pr.base, p.Name)
	if !declared || settings == nil || len(p.ReadsMissingFrom(sch)) > 0 {
		return false
	}
	if p.Definition.IsRewriteOf(old) {
		return true
	}
	reachesAlike := old.Address == p.Definition.Address && old.Text == p.Definition.Text && old.ConsentOfContact == p.Definition.ConsentOfContact
	return reachesAlike && reflect.DeepEqual(settings.TriggerDefinition, p.Channel.TriggerDefinition)
}

func (pr *protector) closeChannel(ctx context.Context, sch *schema.Schema, p catalog.Protection, why string) error {
	pr.closed[p.Name] = true
	pr.note("the channel %s reaches nobody, because its later definition does not fit the backup (%s); add what it needs, and define it again with its options: ADDRESS %s CONSENT (%s)",
		phrase.Name(p.Name), why, phrase.WholeName(p.Definition.Address), p.Definition.Text)
	old, declared := sch.Channel(p.Name)
	if settings := pr.cat.Channel(pr.base, p.Name); declared && settings != nil {
		return pr.putChannel(ctx, p, old.Address, schema.NobodyConsents, *settings)
	}
	settings := *p.Channel
	settings.Guards = nil // they may read what the backup lacks
	if pr.putChannel(ctx, p, p.Definition.Address, schema.NobodyConsents, settings) == nil {
		return nil
	}
	return pr.putChannel(ctx, p, "id", schema.NobodyConsents, settings) // every base has this one
}

// putChannel binds a channel to the restored base, and stores it.
func (pr *protector) putChannel(ctx context.Context, p catalog.Protection, address, consent string, settings catalog.Channel) error {
	sch := pr.cat.BaseByID(pr.base)
	if sch == nil {
		return catalog.ErrRestoreAborted
	}
	condition, err := parse.Condition(consent)
	if err != nil {
		return err
	}
	stmt := &ast.CreateChannel{Name: ast.Ident{Name: p.Name}, Replace: true, Address: ast.Name{Parts: []ast.Ident{{Name: address, Quoted: true}}}, Consent: condition}
	stmt.Options = &ast.OptionValues{ConsentScope: &ast.Literal{Kind: ast.LitText, Text: p.Definition.ConsentScope()}}
	p.Definition, err = write.CreateChannel(stmt, sch, bind.Options{Clock: pr.catalogHost.Clock(sch), Tables: pr.cat.Tables(sch)})
	if err != nil {
		return err
	}
	settings.Refusals = sch.Refusals(p.Name)
	p.Channel = &settings
	p.Reads = nil // they might not fit into a command
	return pr.propose(ctx, p)
}
