package flightd

import (
	"errors"
	"fmt"
	"strconv"
	"testing"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/array"
	"github.com/apache/arrow/go/v17/arrow/flight"
	"github.com/apache/arrow/go/v17/arrow/flight/flightsql"
	"github.com/apache/arrow/go/v17/arrow/ipc"
	"github.com/apache/arrow/go/v17/arrow/memory"

	"github.com/musterdb/muster/engine/tabular"
	"github.com/musterdb/muster/storage/testseed"
)

var appendMode = &flightsql.TableDefinitionOptions{
	IfNotExist: flightsql.TableDefinitionOptionsTableNotExistOptionCreate, IfExists: flightsql.TableDefinitionOptionsTableExistsOptionAppend,
}

func (d *frontend) ingest(table string, mode *flightsql.TableDefinitionOptions, records ...arrow.Record) string {
	rows, err := array.NewRecordReader(records[0].Schema(), records)
	d.must(err)
	n, err := d.ExecuteIngest(d.ctx, rows, &flightsql.ExecuteIngestOpts{Table: table, TableDefinitionOptions: mode})
	if err != nil {
		return err.Error()
	}
	return fmt.Sprint(n)
}

func TestIngest(t *testing.T) {
	d := newFrontend(t, false, Config{})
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

func TestIngestWithoutTriggers(t *testing.T) {
	d := newFrontend(t, true, Config{})
	contacts := d.record("id", textType, `["a"]`)
	loader := d.token("CREATE TOKEN loader ROLES ingest ON shop")
	d.want("…triggers = false is not allowed… …true or false… 1", loader.with("muster-triggers", "false").ingest("contacts", appendMode, contacts),
		loader.with("muster-triggers", "no").ingest("contacts", appendMode, contacts), loader.ingest("contacts", appendMode, contacts))
}

// generation returns one batch of tabular's with the same 500 contacts again and again.
func (d *frontend) generation(value string) arrow.Record {
	ids, values := array.NewStringBuilder(memory.DefaultAllocator), array.NewFloat64Builder(memory.DefaultAllocator)
	for i := range tabular.BatchRows {
		ids.Append("g" + strconv.Itoa(i%500))
		d.must(values.AppendValueFromString(value))
	}
	columns := arrow.NewSchema([]arrow.Field{{Name: "id", Type: textType}, {Name: "n", Type: values.Type()}}, nil)
	return array.NewRecord(columns, []arrow.Array{ids.NewArray(), values.NewArray()}, -1)
}

// Batches are written while the next are read: in their order, across a change of type, and all of them before the answer.
func TestLongIngest(t *testing.T) {
	testseed.SkipIfQuick(t)
	d := newFrontend(t, false, Config{})
	d.want("1", d.ingest("contacts", appendMode, d.record("id", textType, `["a"]`, "n", intType, "[0]")))
	var records []arrow.Record
	for i := range 40 {
		records = append(records, d.generation(fmt.Sprint(float64(i)+float64(i/20)/2)))
	}
	d.want("327680 500", d.ingest("contacts", appendMode, records...), d.local("COUNT n = 39.5"))

	stream, err := d.Client.Client.DoPut(d.ctx)
	d.must(err)
	w := flight.NewRecordWriter(stream, ipc.WithSchema(records[0].Schema()))
	w.SetFlightDescriptor(&flight.FlightDescriptor{Type: flight.DescriptorPATH, Path: []string{"contacts"}})
	d.must(errors.Join(w.Write(records[1]), w.Write(records[2]), stream.Send(&flight.FlightData{DataHeader: []byte("torn")})))
	_, err = stream.Recv()
	d.want("…is damaged…the first 16384 rows are in… 500", err, d.local("COUNT n = 2"))
}
