package flightd

import (
	"fmt"
	"testing"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/array"
	"github.com/apache/arrow/go/v17/arrow/flight/flightsql"
)

var appendMode = &flightsql.TableDefinitionOptions{
	IfNotExist: flightsql.TableDefinitionOptionsTableNotExistOptionCreate, IfExists: flightsql.TableDefinitionOptionsTableExistsOptionAppend,
}

func (d *door) ingest(table string, mode *flightsql.TableDefinitionOptions, records ...arrow.Record) string {
	rows, err := array.NewRecordReader(records[0].Schema(), records)
	d.must(err)
	n, err := d.ExecuteIngest(d.ctx, rows, &flightsql.ExecuteIngestOpts{Table: table, TableDefinitionOptions: mode})
	if err != nil {
		return err.Error()
	}
	return fmt.Sprint(n)
}

func TestIngest(t *testing.T) {
	d := newDoor(t, false, Config{})
	contacts := d.record("id", textType, `["a", "c"]`, "score", intType, "[1, 2]")
	d.want("2 3", d.ingest("contacts", appendMode, contacts), d.ask("SELECT sum(score) FROM contacts"))
	events := d.record("contact", textType, `["a", "c"]`, "time", arrow.FixedWidthTypes.Timestamp_s, "[1000, 2000]")
	once := d.with("muster-batch", "k")
	d.want("4 4 4", once.ingest("visit", appendMode, events, events), once.ingest("visit", appendMode, events, events), d.ask("SELECT count(*) FROM visit"))
	d.local("CREATE OBJECT pet (n INT)")
	d.local("CREATE LOOKUP store (n INT) KEY k")
	d.want("1 1", d.ingest("pet", appendMode, d.record("contact", textType, `["a"]`, "id", textType, `["p"]`)), d.ask("COUNT HAS pet"))
	d.want("1", d.ingest("store", appendMode, d.record("k", textType, `["s"]`, "n", intType, "[1]")))

	bad := d.record("id", textType, `["d", null]`)
	d.want("…1 of 2 rows were rejected, and the others are in; row 2: …", d.ingest("contacts", appendMode, bad))
	d.want("1", d.with("muster-on-error", "skip").ingest("contacts", appendMode, bad))
	mode := &flightsql.TableDefinitionOptions{IfNotExist: flightsql.TableDefinitionOptionsTableNotExistOptionFail, IfExists: flightsql.TableDefinitionOptionsTableExistsOptionFail}
	d.want("…EXISTS… …no table visti…", d.ingest("visit", mode, events), d.ingest("visti", mode, events))
	mode.IfExists = flightsql.TableDefinitionOptionsTableExistsOptionReplace
	d.want("…does not delete… 4", d.ingest("visit", mode, events), d.ask("SELECT count(*) FROM visit"))
}
