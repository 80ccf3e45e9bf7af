package catalog

import (
	"bytes"
	"reflect"
	"slices"
	"testing"

	"github.com/musterdb/muster/cluster/catalog/tables"
	"github.com/musterdb/muster/storage/schema"
)

func TestCompactedRowsBringEveryBackupUpToDate(t *testing.T) {
	const erased, returned, address = -1, -2, 3
	row := func(key int64, c tables.Choice) tables.Row {
		return tables.Choices{OfPerson: key < 0, All: []tables.Choice{c}}.Row(key)
	}
	history := []tables.Row{
		row(erased, tables.Choice{Kind: tables.Unsubscribe, Person: erased, Time: 1, Reason: "secret"}),
		row(returned, tables.Choice{Kind: tables.Complaint, Person: returned, Time: 2}),
		row(address, tables.Choice{Kind: tables.Unsubscribe, Time: 3}),
		row(erased, tables.Choice{Kind: tables.Erasure, Person: erased}),
		row(returned, tables.Choice{Kind: tables.Erasure, Person: returned}),
		row(returned, tables.Choice{Kind: tables.Unsubscribe, Person: returned, Time: 4}),
		row(address, tables.Choice{Kind: tables.Subscribe, Time: 5}),
	}
	check := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	tableOf := func(rows []tables.Row) *tables.Table {
		table, _, err := tables.New(schema.NewRefusals(1, "mail", 0).Columns, 0).ApplyWords(&tables.Change{Rows: rows}, 1)
		check(err)
		return table
	}
	compacted := Protection{Rows: encodeRows(slices.Values(history))}
	check(compacted.CompactRows())
	if bytes.Contains(slices.Concat(compacted.Rows...), []byte("secret")) {
		t.Error("the row of an erased person is kept")
	}
	for backedUp := range len(history) + 1 {
		later := compacted
		check(later.OmitStoredRows(tableOf(history[:backedUp])))
		rows, err := decodeRows(later.Rows)
		check(err)
		if got, want := tableOf(slices.Concat(history[:backedUp], rows)).Words(), tableOf(history).Words(); !reflect.DeepEqual(got, want) {
			t.Errorf("a backup after %d changes becomes %v; want %v", backedUp, got, want)
		}
	}
}
