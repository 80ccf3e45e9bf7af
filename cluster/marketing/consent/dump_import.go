package consent

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/catalog/tables"
	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/query/calendar"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/storage/schema"
)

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
	rows := map[int64][]tables.Fact{}
	for i, text := range texts {
		key, row, ok := parseDumped(text)
		if !ok {
			return diag.New(diag.Invalid, diag.Span{}, "value %d is not a row of refusals as SHOW DEFINITIONS writes it", i+1).
				WithHint("dump the base again, and write plain addresses in a statement of their own")
		}
		rows[key] = append(rows[key], row...)
	}
	err := r.node.NeedVersion(catalog.VersionOfSafeDefaults)
	if err == nil {
		_, err = r.call(ctx, importRequest{channelOf(table), rows})
	}
	return err
}

func parseDumped(text string) (key int64, row []tables.Fact, ok bool) {
	digits, encoded, _ := strings.Cut(strings.TrimPrefix(text, dumpedMark), ":")
	key, err := strconv.ParseInt(digits, 10, 64)
	if err != nil {
		return 0, nil, false
	}
	encoded, hasFacts := strings.CutPrefix(encoded, dumpedFactsMark)
	if !hasFacts {
		row, ok = factsOfOldDump(key, encoded)
		return key, row, ok
	}
	row, err = tables.DecodeFacts(key, encoded)
	return key, row, err == nil && !slices.ContainsFunc(row, func(f tables.Fact) bool { return !mayBeDumped(&f, key) })
}

// mayBeDumped says whether Dump could have written a fact in the row of a key.
func mayBeDumped(f *tables.Fact, key int64) bool {
	isOfKey := key > 0 && f.Address == key && f.Person == 0 && !f.Is(tables.OnlyPerson|tables.Awaited) ||
		key < tables.CompletionKey && f.Person == key && f.Address >= 0 && !f.Is(tables.OnlyAddress)
	isChoice := f.Refuses() || f.Lifts() || f.Kind == tables.Expectation && !f.Is(tables.TakesBack)
	return isOfKey && isChoice && f.Channel == "" && f.Medium <= scalar.Phone && min(f.Serial, f.FoldedSince) >= 0
}

type importRequest struct {
	Channel string
	Rows    map[int64][]tables.Fact
}

func (q importRequest) apply(d *draft, _ *reply) error {
	if q.Channel != "" {
		if err := d.createTable(d.ctx, q.Channel); err != nil {
			return err
		}
	}
	keys := slices.Sorted(maps.Keys(q.Rows))
	for _, v := range d.views {
		if err := v.loadPersons(d.ctx, personsAmong(keys)); err != nil {
			return err
		}
	}
	for _, key := range keys {
		for _, f := range q.Rows[key] {
			d.addDumped(q.Channel, key, f)
		}
		for _, v := range d.views {
			d.recognise(v.byPerson[key].Recipient)
		}
		if err := d.flushIfFull(); err != nil {
			return err
		}
	}
	return nil
}

func (d *draft) addDumped(channel string, key int64, f tables.Fact) {
	// A choice from the future would outlast those that really come later. The clocks of two servers may differ a little.
	latest := d.clock + calendar.Second
	f.Time = min(f.Time, latest)
	f.Serial, f.FoldedSince = min(f.Serial, latest*tables.SerialsPerMs), min(f.FoldedSince, latest*tables.SerialsPerMs)
	if slices.Contains(d.row(key), f) { // a dump of 0.3.0 repeats the general choices in each table
		return
	}
	if f.Kind != tables.Expectation {
		f.Channel = channel
	}
	d.add(f)
}

// recognise lets the dumped choices under an id count, if its contact has an address that the dump has known for it.
func (d *draft) recognise(r scalar.Recipient) {
	row := d.row(r.Person)
	isExpected := func(f tables.Fact) bool { return f.Is(tables.Awaited) && f.Address == r.Address.Key }
	if r.Address.Key != 0 && row.IsAwaiting() && slices.ContainsFunc(row, isExpected) {
		d.add(tables.Fact{Kind: tables.Recognition, Person: r.Person, Time: d.clock, Serial: d.nextSerial()})
	}
}
