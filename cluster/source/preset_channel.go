package source

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/array"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/catalog/tables"
	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/cluster/source/preset"
	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/calendar"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/lex"
	"github.com/musterdb/muster/query/parse"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

// What providers say about addresses goes into the refusals of channels. That comes before any contact is looked for, so it cannot be
// parked or lost with the rest of a message.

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

// feeds says whether the words of a source are for a channel.
func feeds(src *catalog.Source, channel string) bool {
	return cmp.Or(src.Options[optionChannel], channel) == channel
}

// storeRefusals comes before the source's WHERE, which chooses the events that are worth keeping.
func (w *presetWrite) storeRefusals(ctx context.Context) error {
	return w.storeWords(ctx, w.those(func(msg *providerMessage) bool { return slices.ContainsFunc(msg.Choices, preset.Choice.Refuses) }))
}

func (w *presetWrite) storeSubscriptions(ctx context.Context) error {
	return w.storeWords(ctx, w.those(func(msg *providerMessage) bool { return len(msg.Choices) > 0 && msg.Notice == "" }))
}

func (w *presetWrite) storeWords(ctx context.Context, messages []*providerMessage) error {
	if len(messages) == 0 {
		return nil
	}
	// A channel may just have been declared through another node.
	if err := w.node.SyncCatalog(ctx); err != nil {
		return err
	}
	sch := cmp.Or(w.node.Catalog().BaseByID(w.sch.Base), w.sch)
	for _, t := range sch.Tables {
		if !t.Refusals || !feeds(w.src, t.Name) {
			continue
		}
		words := newWords{stored: w.node.Tables(sch).Table(t.ID), clock: w.block.Clock}
		for _, msg := range messages {
			for _, choice := range msg.Choices {
				msg.wordIsStored = words.add(choice)
			}
		}
		if err := words.store(ctx, w.node, sch.Base, t.ID); err != nil {
			return err
		}
	}
	return nil
}

// newWords collects the words that a table of refusals lacks. Providers repeat most of theirs.
type newWords struct {
	stored *tables.Table
	clock  int64
	change tables.Change
}

// add returns false if there is no address or no word.
func (n *newWords) add(said preset.Choice) bool {
	key, ok := scalar.AddressKey(said.Address)
	if !ok || said.Reason == "" {
		return false
	}
	word := tables.Word{Refused: said.Refuses(), Reason: said.Reason, Time: min(cmp.Or(said.Time, n.clock), n.clock)}
	old, known := n.stored.WordOfKey(key)
	// Most providers give whole seconds, so a refusal may have followed a subscription in its second.
	if word.Refused && !old.Refused && word.Time == old.Time-old.Time%calendar.Second {
		word.Time = old.Time
	}
	if !known || word.Supersedes(old) {
		n.change.Rows = append(n.change.Rows, word.Row(key))
	}
	return true
}

func (n *newWords) store(ctx context.Context, to *node.Node, base schema.BaseID, table schema.TableID) error {
	if len(n.change.Rows) == 0 {
		return nil
	}
	_, err := to.ChangeRows(ctx, base, table, &n.change)
	return err
}

// AdoptRefusals gives a new channel what mail providers have said before it was declared. Their events have no address, so each counts
// for the one that its contact has now. It returns the event types that no longer have the preset's properties.
func (w *Writer) AdoptRefusals(ctx context.Context, sch *schema.Schema, ch *schema.Segment) (unread []string, _ error) {
	var targets []string
	for _, src := range w.node.Catalog().Sources(sch.Base) {
		if p := preset.Named(src.Options[optionPreset]); p != nil && !p.HasCustomers() && feeds(src, ch.Name) && !slices.Contains(targets, src.Target) {
			targets = append(targets, src.Target)
		}
	}
	table := sch.Refusals(ch.Name)
	words := newWords{stored: w.node.Tables(sch).Table(table), clock: w.node.Clock(sch)}
	for _, target := range targets {
		q, err := w.selectMailWords(target, ch, sch, bind.Options{Clock: words.clock, Tables: w.node.Tables(sch)})
		if err != nil {
			unread = append(unread, target)
			continue
		}
		if err := w.node.Select(ctx, q, sch, words.addMailWords); err != nil {
			return nil, err
		}
	}
	return unread, words.store(ctx, w.node, sch.Base, table)
}

func (w *Writer) selectMailWords(event string, ch *schema.Segment, sch *schema.Schema, opt bind.Options) (*plan.Query, error) {
	stmt, err := parse.Statement(fmt.Sprintf("SELECT concat(contact.%s, ''), concat(kind, ''), concat(reason, ''), coalesce(permanent, FALSE), time FROM %s WHERE kind IN ('%s')",
		lex.Quote(ch.Address, '"'), lex.Quote(event, '"'), strings.Join(preset.KindsWithChoices, "', '")))
	if err != nil {
		return nil, err
	}
	return w.cfg.Bind(stmt, sch, opt)
}

// addMailWords takes rows of selectMailWords.
func (n *newWords) addMailWords(rec arrow.Record) error {
	addresses, kinds, reasons := rec.Column(0).(*array.String), rec.Column(1).(*array.String), rec.Column(2).(*array.String)
	permanent, times := rec.Column(3).(*array.Boolean), rec.Column(4).(*array.Timestamp)
	for i := range addresses.Len() {
		if strings.Contains(addresses.Value(i), "@") { // a bounce says nothing about a phone number
			reason := preset.ReasonOfMail(strings.Clone(kinds.Value(i)), reasons.Value(i), permanent.Value(i))
			n.add(preset.Choice{Address: addresses.Value(i), Reason: reason, Time: int64(times.Value(i))})
		}
	}
	return nil
}
