package flightd

import (
	"testing"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/flight/flightsql"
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
