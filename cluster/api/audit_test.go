package api

import (
	"fmt"
	"io"
	"slices"
	"strings"
	"testing"
	"testing/iotest"

	"github.com/musterdb/muster/cluster/api/audit"
	"github.com/musterdb/muster/cluster/api/internal/policy"
	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/intake"
	"github.com/musterdb/muster/engine/tabular"
	"github.com/musterdb/muster/query/ast"
)

func TestTheAuditLogSaysWhatWasWritten(t *testing.T) {
	t.Parallel()
	root := openService(t)
	converse(t, root, strings.Repeat("TRACK visit FOR 'old'\n", 3)+"UPSERT CONTACT 'new' SET city = 'Ulm'\nCREATE LIVE SEGMENT everyone AS TRUE")
	s := withToken(t, root, "app ROLES admin ON shop")
	want := func(line string) {
		t.Helper()
		entries, _ := root.audit.Read(t.Context(), audit.Filter{Who: "app", Limit: 20})
		var lines []string
		for _, e := range entries {
			lines = append(lines, fmt.Sprintf("%s|%s|%s|%s|%d", e.Client, e.Action, e.Statement, e.Outcome, e.Written))
		}
		if !slices.ContainsFunc(lines, func(l string) bool { return strings.HasPrefix(l, line) }) {
			t.Errorf("no %s among\n%s", line, strings.Join(lines, "\n"))
		}
	}

	body := io.MultiReader(strings.NewReader("contact,time\n"+strings.Repeat("c,2020-01-01T00:00:00Z\n", 70_000)), iotest.ErrReader(io.ErrClosedPipe))
	_, err := s.Ingest(t.Context(), intake.Request{Base: "shop", Target: "buy", Event: true, Body: body, Options: tabular.Options{Format: tabular.CSV}})
	stored := mustDo(t, root, "SELECT count(*) FROM buy")
	if err == nil || stored == "0" {
		t.Fatalf("%s rows are in: %v", stored, err)
	}
	want("127.0.0.1|ingest|rows of buy|INVALID|" + stored)

	s.Merge(t.Context(), "shop", "old", "new")
	want("127.0.0.1|merge||ok|4")
	converse(t, s, "CREATE STATIC SEGMENT few ('new', 'c')\nCREATE LIST l ('a', 'b', 'c')")
	want("127.0.0.1|CREATE SEGMENT|CREATE STATIC SEGMENT few ( ? , ? )|ok|2")
	want("127.0.0.1|CREATE|CREATE LIST l ( ? , ? , ? )|ok|3")
	const begun = "COUNT city = '"
	s.Complete(t.Context(), "shop", begun, len(begun))
	want("127.0.0.1|SELECT|")

	resume := &ast.ControlTrigger{Action: ast.ResumeTrigger, Start: true}
	sch, _ := root.Schema("shop")
	everyone, _ := sch.Segment("everyone")
	x := &execution{Session: s}
	x.countResent(t.Context(), resume, sch, &catalog.Trigger{TriggerDefinition: catalog.TriggerDefinition{Segment: everyone.ID}})
	if x.resent != 2 || !policy.OfControlTrigger(resume).AuditFirst || policy.OfControlTrigger(&ast.ControlTrigger{Action: ast.PauseTrigger}).AuditFirst {
		t.Errorf("RESUME FROM START sends %d", x.resent)
	}
}
