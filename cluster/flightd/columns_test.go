package flightd

import (
	"testing"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/flight"
	"github.com/apache/arrow/go/v17/arrow/flight/flightsql"
	"github.com/apache/arrow/go/v17/arrow/memory"
	"google.golang.org/grpc/metadata"
)

func TestDecimalsTellDriversTheirScale(t *testing.T) {
	t.Parallel()
	d := newFrontend(t, false, Config{})
	d.local("CREATE ATTRIBUTE price DECIMAL(2)")
	d.local("UPSERT CONTACT 'a' SET price = 19.99")
	const text = "SELECT price FROM contacts WHERE id = 'a'"
	prepared, err := d.Prepare(d.ctx, text)
	d.must(err)
	info, err := d.Execute(d.ctx, text)
	d.want("19.99", d.fetch(info, err))
	r, err := d.DoGet(d.ctx, info.Endpoint[0].Ticket)
	d.must(err)
	for _, columns := range []*arrow.Schema{prepared.DatasetSchema(), r.Schema()} {
		precision, _ := columns.Field(0).Metadata.GetValue(flightsql.PrecisionKey)
		scale, _ := columns.Field(0).Metadata.GetValue(flightsql.ScaleKey)
		d.want("38 2", precision, scale)
	}
}

func TestASelectOfSeveralPiecesHasItsColumnsBeforeItRuns(t *testing.T) {
	t.Parallel()
	d := newFrontend(t, false, Config{})
	d.local("UPSERT CONTACT 'a' SET n = 2")
	const text = "SELECT sum(a.n * b.n) AS square FROM contacts a JOIN contacts b ON a.n = b.n"
	prepared, err := d.Prepare(d.ctx, text)
	d.must(err)
	d.want("square int64", prepared.DatasetSchema().Field(0).Name, prepared.DatasetSchema().Field(0).Type.String())
	d.want("4", d.fetch(prepared.Execute(d.ctx)))
}

func TestAtTimeZoneIsSentAsItsClockReads(t *testing.T) {
	t.Parallel()
	d := newFrontend(t, false, Config{})
	d.local("CREATE BASE berlin WITH (timezone = 'Europe/Berlin')")
	d.ctx = metadata.AppendToOutgoingContext(t.Context(), "base", "berlin")
	d.ask("UPSERT CONTACT 'a' SET seen = TIMESTAMP '2026-01-15 12:00'")
	const text = "SELECT seen, seen AT TIME ZONE 'America/New_York' FROM contacts"
	prepared, err := d.Prepare(d.ctx, text)
	d.must(err)
	info, r := d.open(text)
	planned, err := flight.DeserializeSchema(info.Schema, memory.DefaultAllocator)
	d.must(err)
	for _, columns := range []*arrow.Schema{prepared.DatasetSchema(), planned, r.Schema()} {
		d.want("timestamp[ms, tz=UTC] timestamp[ms]", columns.Field(0).Type.String(), columns.Field(1).Type.String())
	}
	d.want("… 11:00:00…,… 06:00:00…", d.ask(text))
}
