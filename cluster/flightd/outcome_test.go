package flightd

import (
	"log/slog"
	"maps"
	"os"
	"path/filepath"
	"testing"

	"github.com/musterdb/muster/cluster/internal/telemetry"
	"github.com/musterdb/muster/query/diag"
)

func TestCallsAreCountedAndFailuresLogged(t *testing.T) {
	t.Parallel()
	log, err := os.Create(filepath.Join(t.TempDir(), "log"))
	if err != nil {
		t.Fatal(err)
	}
	defer log.Close()
	d := newFrontend(t, false, Config{Logger: slog.New(slog.NewTextHandler(log, nil))})
	d.ask("COUNT")
	d.want("…SYNTAX…", d.ask("COUNT id = secret@example.com"))
	requests, failures := maps.Collect(d.svc.Traffic().Requests.All()), maps.Collect(d.svc.Traffic().Failures.All())
	if requests[telemetry.Request{Protocol: "flight", Route: "GetFlightInfo", Status: "OK"}] != 1 ||
		requests[telemetry.Request{Protocol: "flight", Route: "GetFlightInfo", Status: "InvalidArgument"}] != 1 || failures[telemetry.Failure{Code: diag.Syntax}] != 1 {
		t.Error(requests, failures)
	}
	text, err := os.ReadFile(log.Name())
	d.must(err)
	d.want(`…msg="request failed" client=127.0.0.1:… route=GetFlightInfo code=SYNTAX`, string(text))
}
