package flightd

import (
	"fmt"
	"strings"
	"testing"

	"github.com/apache/arrow/go/v17/arrow/flight"

	"github.com/musterdb/muster/cluster/clustertest/fixture"
	"github.com/musterdb/muster/query/diag"
)

func TestARefusalForTheRateMeansThatNothingHappened(t *testing.T) {
	t.Parallel()
	d := newFrontend(t, true, Config{})
	_, secret, _ := strings.Cut(d.local("CREATE TOKEN app ROLES ingest, count ON shop WITH (rate = 3)"), "now: ")
	app := d.with("authorization", "Bearer "+secret)
	prepared, err := app.Prepare(app.ctx, "COUNT")
	d.must(err)
	query, err := app.Execute(app.ctx, "COUNT")
	d.must(err)

	stored := 1
	fixture.Await(t, "a write is refused", func() bool {
		info, err := app.Execute(app.ctx, "TRACK buy FOR 'a'")
		if err != nil {
			d.want("…RATE_LIMITED…", err)
			return true
		}
		for stored++; !strings.Contains(app.fetch(query, nil), "RATE_LIMITED"); { // other tickets count, and use the rate up
		}
		d.want("1 event stored", app.fetch(info, nil))
		return false
	})
	d.must(prepared.Close(app.ctx))
	_, err = app.CloseSession(app.ctx, &flight.CloseSessionRequest{})
	d.must(err)
	d.want(fmt.Sprint(stored), d.local("SELECT count(*) FROM buy"))
	fixture.Await(t, "preparing counts", func() bool {
		_, err := app.Prepare(app.ctx, "COUNT")
		return err != nil && strings.Contains(err.Error(), "RATE_LIMITED")
	})
}

func TestRefusalsAfterAWriteDoNotSayTryAgain(t *testing.T) {
	t.Parallel()
	for _, err := range []error{afterRows(busy("uploads").(*diag.Error), 3), (&call{method: doGet}).refuse(busy("calls"))} { //nolint:errorlint // not wrapped
		if text := err.(*diag.Error).Render(); strings.Contains(text, "try again") { //nolint:errorlint // likewise
			t.Error(text)
		}
	}
}
