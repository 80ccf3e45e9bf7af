package describe

import (
	"cmp"
	"context"
	"slices"

	"github.com/musterdb/muster/cluster/catalog/tables"
	"github.com/musterdb/muster/cluster/marketing/consent"
	"github.com/musterdb/muster/engine/exec/eval"
	"github.com/musterdb/muster/query/names"
	"github.com/musterdb/muster/storage/schema"
)

// shownChoice is a row of names.ChoicesTable, as SHOW CONTACT has it.
type shownChoice struct {
	time    int64 // ms
	kind    string
	channel string // empty for the row that later channels inherit
	details []eval.ContactProp
}

// choiceRows returns the contact's rows of names.ChoicesTable that the caller may read, the latest first. LIMIT does not apply to them:
// an export must have them all, and the record bounds their number for each channel.
func (x *Statement) choiceRows(ctx context.Context, sch *schema.Schema, id string) (rows [][]any, _ error) {
	selection := consent.Selection{Contact: id}
	p := x.Policy(sch)
	// The warning does not depend on the contact, or it would reveal who has hidden choices.
	if p.PermitChoices(selection.Tables(sch)) != nil {
		x.Warn("the choices of a channel that may depend on a PERSONAL attribute are left out without the role personal")
	}
	listing, err := consent.Of(x.Node, sch).List(ctx, selection, func(int64) error { return nil })
	if err != nil {
		return nil, err
	}
	var choices []shownChoice
	columns := names.ChoicesColumns()
	for values := range listing.EachRow {
		if c := newShownChoice(columns, values); p.PermitChoices([]string{cmp.Or(c.channel, tables.CommonRefusals)}) == nil {
			choices = append(choices, c)
		}
	}
	slices.SortStableFunc(choices, func(a, b shownChoice) int { return cmp.Compare(b.time, a.time) })
	for _, c := range choices {
		rows = append(rows, []any{instantOrNil(c.time), "choice", c.kind, propsText(c.details)})
	}
	return rows, nil
}

func newShownChoice(columns []string, values []schema.Value) (c shownChoice) {
	for i, column := range columns {
		switch v := values[i]; {
		case v.Null(), column == names.Contact, column == "address": // that is the present address, which the attributes have
		case column == "inherited" && v.I == 0:
		case column == "time":
			c.time = v.I
		case column == "kind":
			c.kind = v.S
		default:
			if column == "channel" {
				c.channel = v.S
			}
			c.details = append(c.details, eval.ContactProp{Name: column, Value: v})
		}
	}
	return c
}
