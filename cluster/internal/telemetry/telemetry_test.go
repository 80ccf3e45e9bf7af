package telemetry

import (
	"log/slog"
	"strings"
	"testing"
	"time"

	"github.com/musterdb/muster/query/diag"
)

func TestRepeatedFailuresAreThinned(t *testing.T) {
	var out strings.Builder
	var level slog.LevelVar
	l, now := NewFailureLog(slog.New(slog.NewTextHandler(&out, &slog.HandlerOptions{Level: &level}))), time.Now()
	l.now = func() time.Time { return now }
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
	now = now.Add(pause)
	expect(noLeader, 5, 1, "omitted=990")
	level.Set(slog.LevelDebug)
	expect(noLeader, 100, 100, "omitted=4")
	level.Set(slog.LevelInfo)
	now = now.Add(time.Hour)
	expect(noLeader, 1000, burst, "group=d07")
}
