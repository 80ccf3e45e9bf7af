package membership

import (
	"log/slog"
	"strings"
	"testing"
	"time"

	"github.com/musterdb/muster/cluster/catalog/placement"
	"github.com/musterdb/muster/cluster/transport/certs"
)

// expectLines takes what was logged, and wants a line with each of some texts.
func expectLines(t *testing.T, log *strings.Builder, texts ...string) {
	t.Helper()
	lines := strings.Split(log.String(), "\n")
	if log.Reset(); len(lines)-1 != len(texts) {
		t.Fatalf("want %q, got %q", texts, lines)
	}
	for i, text := range texts {
		if !strings.Contains(lines[i], text) {
			t.Errorf("no %s in %s", text, lines[i])
		}
	}
}

func TestElectionsAndQuorumsAreLoggedOnce(t *testing.T) {
	var out strings.Builder
	l := &leaderLog{logger: slog.New(slog.NewTextHandler(&out, nil)), nameOf: strings.ToUpper, down: func() []string { return []string{"B", "C"} }, grace: 3 * time.Second}
	var leaders [placement.Groups]leadership
	for id := range leaders {
		leaders[id] = leadership{"a", 2}
	}
	now := time.Now()
	l.note(now, leaders)
	out.Reset()
	step := func(after time.Duration, leader leadership, texts ...string) {
		t.Helper()
		now, leaders[3] = now.Add(after), leader
		l.note(now, leaders)
		expectLines(t, &out, texts...)
	}
	step(time.Second, leadership{})
	step(2*time.Second, leadership{"b", 3}, "group=d03 leader=B term=3 before=A leaderless=2s")
	step(time.Second, leadership{"a", 2})
	step(time.Second, leadership{})
	step(4*time.Second, leadership{}, `groups=[d03] down="[B C]"`)
	step(time.Minute, leadership{})
	step(time.Second, leadership{"b", 5}, "leader=B term=5", `msg="the quorum is back" groups=[d03] after=1m5s`)
	step(time.Second, leadership{"b", 5})
}

func TestCertificateIsLoggedDailyUntilItIsRenewed(t *testing.T) {
	var out strings.Builder
	const day = 24 * time.Hour
	end := time.Now()
	w := &certificateWatch{ends: func() []certs.End { return []certs.End{{Name: "peer", At: end}} }, logger: slog.New(slog.NewTextHandler(&out, nil))}
	step := func(left time.Duration, alarms int, texts ...string) {
		t.Helper()
		if w.check(end.Add(-left)); len(w.alarms()) != alarms {
			t.Errorf("%v before the end: %q", left, w.alarms())
		}
		expectLines(t, &out, texts...)
	}
	step(31*day, 0)
	step(30*day, 1, "ends soon")
	step(30*day-time.Hour, 1)
	step(time.Minute, 1, "ends soon")
	step(-time.Minute, 1, `level=ERROR msg="a certificate has ended`)
	step(365*day, 0)
}
