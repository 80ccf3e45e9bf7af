package describe

import (
	"cmp"
	"context"
	"encoding/hex"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/apache/arrow/go/v17/arrow"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/live/guard"
	"github.com/musterdb/muster/cluster/live/trigger"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/write"
	"github.com/musterdb/muster/storage/schema"
)

// guardColumns are those of SHOW TRIGGERS that guardValues fills.
var guardColumns = []column{{"waiting", intColumn}, {"waiting_for", textColumn}, {"held_back", intColumn}, {"held_back_by", textColumn}}

// guardValues returns the cells of guardColumns. They are null unless all groups have answered.
func guardValues(s guard.Summary, known bool) (values []any) {
	if !known {
		return make([]any, len(guardColumns))
	}
	for _, waits := range []bool{true, false} {
		var total uint64
		var parts []string
		for reason, n := range s.All {
			if n > 0 && reason.Waits() == waits {
				total += n
				parts = append(parts, fmt.Sprintf("%s %d", reason, n))
			}
		}
		values = append(values, int64(total), orNil(strings.Join(parts, ", ")))
	}
	return values
}

func triggerGuards(t *catalog.Trigger) string {
	if t.Guards.String() == "" {
		return ""
	}
	return ", " + t.Guards.String()
}

var heldColumns = []column{
	{"contact", textColumn}, {"transition", textColumn}, {"state", textColumn}, {"reason", textColumn}, {"until", timeColumn}, {"held_at", timeColumn},
	{"due", timeColumn}, {"cause", textColumn}, {"key", textColumn}, {"step", intColumn}, {"channel", textColumn},
}

// heldRow returns the cells of heldColumns.
func heldRow(t *catalog.Trigger, h *guard.Held) []any {
	state := "held back"
	if h.Reason.Waits() {
		state = "waiting"
	}
	return []any{
		h.Contact, trigger.KindOf(t, h.Entered), state, h.Reason.String(), instantOrNil(h.Until), instantOrNil(h.Since),
		arrow.Timestamp(h.Due), orNil(h.Cause.String()), hex.EncodeToString(h.Key[:]), int64(h.Step) + 1, orNil(t.DeclaredChannelAt(h.Step)),
	}
}

// showHeld runs SHOW HELD: the transitions that a trigger's guards have delayed, or have lately held back for good.
func (x *Statement) showHeld(ctx context.Context, stmt *ast.ShowHeld) error {
	sch, err := x.Schema()
	if err != nil {
		return err
	}
	if stmt.Contact != nil {
		return x.showHeldOfContact(ctx, stmt, sch)
	}
	t, err := x.Trigger(stmt, stmt.Trigger, sch)
	if err != nil {
		return err
	}
	list, err := x.Node.HeldTransitions(ctx, sch, t)
	if err != nil {
		return err
	}
	var rows [][]any
	for i := range list {
		rows = append(rows, heldRow(t, &list[i]))
	}
	return x.table(heldColumns, rows...)
}

// showHeldOfContact lists the same, and what is parked, for one contact and for all triggers and campaigns that the caller may see.
func (x *Statement) showHeldOfContact(ctx context.Context, stmt *ast.ShowHeld, sch *schema.Schema) error {
	id, err := write.ContactID(stmt.Contact, x.options(sch))
	if err != nil {
		return err
	}
	id, err = CurrentContact(ctx, x.Node, sch, id, stmt.Contact.Span())
	if err != nil {
		return err
	}
	held, err := x.Node.HeldOfContact(ctx, sch, id)
	if err != nil {
		return err
	}
	names := x.namesOfLedgers(sch)
	var rows [][]any
	for _, ledger := range slices.Sorted(maps.Keys(names)) {
		sender := names[ledger]
		if len(held[ledger]) == 0 && !sender.mayHaveParked {
			continue
		}
		t, hidden := x.Trigger(stmt, ast.Ident{Name: sender.trigger}, sch)
		if hidden != nil {
			continue
		}
		owner := []any{cellIf(sender.campaign == "", t.Name), orNil(sender.campaign)}
		for _, h := range guard.Join([][]guard.Held{held[ledger]}) {
			rows = append(rows, append(heldRow(t, &h), owner...))
		}
		for _, tr := range t.Parked {
			if tr.Contact == id {
				rows = append(rows, slices.Concat([]any{
					id, trigger.KindOf(t, tr.Entered), "parked", nil, nil, nil,
					arrow.Timestamp(cmp.Or(tr.Due, tr.At)), orNil(tr.Cause.String()), tr.Key, int64(tr.Step) + 1, orNil(t.DeclaredChannelAt(tr.Step)),
				}, owner))
			}
		}
	}
	return x.table(slices.Concat(heldColumns, columnsOf(textColumn, "trigger", "campaign")), rows...)
}

// ledgerName says whose transitions a ledger has.
type ledgerName struct {
	trigger, campaign string
	mayHaveParked     bool
}

// namesOfLedgers returns those of a base by their ids, including the ledgers that campaigns keep after their end.
func (x *Statement) namesOfLedgers(sch *schema.Schema) map[uint64]ledgerName {
	names := map[uint64]ledgerName{}
	for _, c := range x.Node.Catalog().Campaigns(sch.Base) {
		for name, id := range c.Ledgers {
			names[id] = ledgerName{trigger: name, campaign: c.Name}
		}
	}
	for _, t := range x.Node.Catalog().Triggers(sch.Base) {
		name := ledgerName{trigger: t.Name, mayHaveParked: len(t.Parked) > 0}
		if t.Campaign != nil {
			name.campaign = t.Campaign.Name
		}
		names[t.ID] = name
	}
	return names
}

func instantOrNil(ms int64) any {
	if ms == 0 {
		return nil
	}
	return arrow.Timestamp(ms)
}
