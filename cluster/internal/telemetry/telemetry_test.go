package telemetry

import (
	"log/slog"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/musterdb/muster/query/diag"
)

func TestRepeatedFailuresAreThinned(t *testing.T) { synctest.Test(t, thinRepeatedFailures) }

func thinRepeatedFailures(t *testing.T) {
	const burst, pause = 10, 5 * time.Second
	var out strings.Builder
	var level slog.LevelVar
	l := NewFailureLog(slog.New(slog.NewTextHandler(&out, &slog.HandlerOptions{Level: &level})))
	ctx := WithBlame(t.Context())
	Blame(ctx, "d07")
	expect := func(f Failure, times, lines int, ending string) {
		t.Helper()
		out.Reset()
		for range times {
			l.Log(ctx, "failed", f)
		}
		if first, _, _ := strings.Cut(out.String(), "\n"); strings.Count(out.String(), "\n") != lines || !strings.HasSuffix(first, ending) {
			t.Errorf("want %d lines, the first ending in %q:\n%s", lines, ending, &out)
		}
	}
	noLeader := Failure{diag.Unavailable, diag.NoLeader}
	expect(noLeader, 1000, burst, "level=WARN msg=failed code=UNAVAILABLE reason=NO_LEADER group=d07")
	expect(Failure{diag.Unavailable, diag.DiskFull}, 1, 1, "reason=DISK_FULL group=d07")
	expect(Failure{Code: diag.Syntax}, 1, 1, "level=INFO msg=failed code=SYNTAX")
	time.Sleep(pause)
	expect(noLeader, 5, 1, "omitted=990")
	level.Set(slog.LevelDebug)
	expect(noLeader, 100, 100, "omitted=4")
	level.Set(slog.LevelInfo)
	time.Sleep(time.Hour)
	expect(noLeader, 1000, burst, "group=d07")
}
