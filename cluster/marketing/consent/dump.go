package consent

import (
	"cmp"
	"context"
	"iter"
	"slices"
	"strconv"
	"strings"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/catalog/reach"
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
		facts := factsIn(sch, rows)
		for _, name := range slices.Sorted(slices.Values(tableNames(sch))) {
			var texts []string
			size := 0
			rules, cache := facts.On(channelOf(name)), rows.Table(sch.Refusals(name))
			keys := slices.AppendSeq(slices.Collect(facts.keys), cache.RowKeys())
			slices.Sort(keys)
			for _, key := range slices.Compact(keys) {
				choices := dumpedChoices(facts, rules, key, cache.Choices(key))
				if len(choices.All) == 0 {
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

// dumpedChoices names nobody in the row of an address. cached has what the present holders add to its refusals.
func dumpedChoices(facts storedFacts, rules *reach.Rules, key int64, cached tables.Choices) tables.Choices {
	row := tables.Choices{OfPerson: key < 0}
	if key < 0 && slices.ContainsFunc(facts.Record(key), func(f tables.Fact) bool { return f.Address != 0 }) {
		return row
	}
	for f := range rules.Facts(key) {
		isStanding := f.Refuses() && (f.Person == 0 && f.Kind != tables.Withdrawal || key > 0 && rules.StandsAtAddress(f, nil))
		if key < 0 && f.Refuses() {
			isStanding = f.Kind != tables.Withdrawal || slices.Contains(rules.AgainstAnywhere(key), *f)
		}
		if f.Lifts() || isStanding {
			c := f.Choice(key)
			c.Recorded, c.Person = f.Recorded(), min(key, 0)
			row = row.With(c)
		}
	}
	for _, c := range cached.StandingAnywhere() {
		if key > 0 && !c.IsDeclined() && !row.Knows(c) {
			c.Person, c.Stay = 0, 0
			row = row.With(c)
		}
	}
	return row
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
	err := r.node.NeedVersion(catalog.VersionOfSafeDefaults)
	if err == nil {
		_, err = r.call(ctx, importRequest{channelOf(table), rows})
	}
	return err
}

type importRequest struct {
	Channel string
	Rows    map[int64][]tables.Choice
}

func (q importRequest) apply(d *draft, _ *reply) error {
	if q.Channel != "" {
		if err := d.createTable(d.ctx, q.Channel); err != nil {
			return err
		}
	}
	for key, choices := range q.Rows {
		row := tables.Choices{OfPerson: key < 0}
		for _, c := range choices {
			// A choice from the future would outlast those that really come later. The clocks of two servers may differ a little.
			c.Time = min(c.Time, d.clock+calendar.Second)
			c.Recorded = min(c.Recorded, d.clock+calendar.Second)
			row = row.With(c)
		}
		for _, f := range factsOfChoices(key, row.WithoutMergers(), func(int64) tables.Choices { return tables.Choices{} }) {
			if !slices.Contains(d.row(key), f) { // each channel's rows repeat the choices for all
				f.Channel = q.Channel
				d.add(f)
			}
		}
		if err := d.flushIfFull(); err != nil {
			return err
		}
	}
	return nil
}
