package consent

import (
	"cmp"
	"context"
	"iter"
	"slices"
	"strconv"
	"strings"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/catalog/tables"
	"github.com/musterdb/muster/query/calendar"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/storage/schema"
)

// A dump has each row of the record as a text, which UNSUBSCRIBE ADDRESS takes in place of an address. It may be the template for a
// base in which other people have the same ids. So it has what an erasure of everybody would leave, and of the persons only those whose
// address no channel knows. The others are blocked by their addresses.

const dumpedMark = "muster-choices:"

// Dump yields the name of each table with the texts of its rows, a part at a time.
func Dump(sch *schema.Schema, rows catalog.Tables) iter.Seq2[string, []string] {
	const bytesAtOnce = 256 << 10
	return func(yield func(string, []string) bool) {
		for _, name := range slices.Sorted(slices.Values(tableNames(sch))) {
			var texts []string
			size := 0
			for key, choices := range rows.Table(sch.Refusals(name)).AllChoices() {
				choices = withoutPersons(choices.WithoutMergers())
				choices.All = slices.DeleteFunc(slices.Clone(choices.All), tables.Choice.IsIntent)
				if key == tables.UpgradedKey || len(choices.All) == 0 || choices.OfPerson && hasAddress(sch, rows, key) {
					continue
				}
				if size > bytesAtOnce {
					if !yield(name, texts) {
						return
					}
					texts, size = nil, 0
				}
				text := dumpedMark + strconv.FormatInt(key, 10) + ":" + choices.Encode()
				texts = append(texts, text)
				size += len(text)
			}
			if texts != nil && !yield(name, texts) {
				return
			}
		}
	}
}

func withoutPersons(choices tables.Choices) tables.Choices {
	for _, c := range choices.All {
		if !choices.OfPerson && c.Person != 0 {
			choices = choices.With(tables.Choice{Kind: tables.Erasure, Person: c.Person})
		}
	}
	return choices
}

func hasAddress(sch *schema.Schema, rows catalog.Tables, person int64) bool {
	return slices.ContainsFunc(tableNames(sch), func(name string) bool {
		return slices.ContainsFunc(rows.Table(sch.Refusals(name)).Choices(person).All, func(c tables.Choice) bool { return c.Address != 0 && !c.IsIntent() })
	})
}

// IsDumped says whether a text is one of Dump, and no address.
func IsDumped(text string) bool { return strings.HasPrefix(text, dumpedMark) }

// Import adds the rows of a dump to a table, whose channel need not be declared.
func (r Record) Import(ctx context.Context, table string, texts []string) error {
	table = cmp.Or(table, commonTable)
	if table != commonTable {
		table = strings.ToLower(table)
	}
	if names := tableNames(r.schema()); len(names) > schema.MaxChannels && !slices.Contains(names, table) {
		return diag.New(diag.Limit, diag.Span{}, "a base takes the refusals of at most %d channels", schema.MaxChannels).WithHint("check the channel's name")
	}
	rows := map[int64][]tables.Choice{}
	for i, text := range texts {
		digits, encoded, _ := strings.Cut(strings.TrimPrefix(text, dumpedMark), ":")
		key, err := strconv.ParseInt(digits, 10, 64)
		choices, ok := tables.DecodeChoices(encoded)
		if err != nil || !ok || slices.ContainsFunc(choices, tables.Choice.Removes) {
			return diag.New(diag.Invalid, diag.Span{}, "value %d is not a row of refusals as SHOW DEFINITIONS writes it", i+1).
				WithHint("dump the base again, and write plain addresses in a statement of their own")
		}
		rows[key] = append(rows[key], choices...)
	}
	if err := cmp.Or(r.open(ctx), r.createTable(ctx, table)); err != nil {
		return err
	}
	return r.editAll(ctx, func(e *edit) error {
		if e.name != table && table != commonTable {
			return nil
		}
		for key, choices := range rows {
			for _, c := range choices {
				// A choice from the future would outlast those that really come later. The clocks of two servers may differ a little.
				c.Time = min(c.Time, e.clock+calendar.Second)
				c.Recorded = min(c.Recorded, e.clock+calendar.Second)
				e.add(key, c)
			}
		}
		return nil
	})
}
