package describe

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"net/http"
	"slices"
	"strings"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/live/trigger"
	"github.com/musterdb/muster/cluster/webhook"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/query/write"
	"github.com/musterdb/muster/storage/schema"
)

// maxShownAnswer bounds what TEST TRIGGER shows of a receiver's answer, in bytes.
const maxShownAnswer = 4 << 10

var testColumns = []column{
	{"outcome", textColumn}, {"status", intColumn}, {"answer", textColumn}, {"error", textColumn}, {"seconds", floatColumn},
	{"method", textColumn}, {"url", textColumn}, {"headers", textColumn}, {"body", textColumn},
}

// testTrigger runs TEST TRIGGER. A request that fails is an answer like any other, so that the caller sees what was sent.
func (x *Statement) testTrigger(ctx context.Context, stmt *ast.TestTrigger) error {
	sch, err := x.Schema()
	if err != nil {
		return err
	}
	t, err := x.Trigger(stmt, stmt.Name, sch)
	if err != nil {
		return err
	}
	m, err := x.testMessage(ctx, stmt, sch, t)
	if err != nil {
		return err
	}
	if stmt.DryRun {
		return x.table(testColumns, append([]any{"not sent", nil, nil, nil, nil}, shownRequest(t, m)...))
	}
	result := x.Node.SendTriggerTest(ctx, t, m)
	if ctx.Err() != nil {
		return ctx.Err()
	}
	outcome := "accepted"
	var status, failure any
	if result.Answer.Status != 0 {
		status = int64(result.Answer.Status)
	}
	if result.Failure != nil {
		outcome = "failed"
		failure = result.Failure.Error()
	}
	// The answer is cut after its secrets are gone, or the beginning of one might stay.
	answer := webhook.Redact(string(result.Answer.Body), t.URL, t.Headers)
	answer = strings.ToValidUTF8(answer[:min(len(answer), maxShownAnswer)], "\uFFFD")
	row := []any{outcome, status, orNil(answer), failure, float64(result.Took.Milliseconds()) / 1000}
	return x.table(testColumns, append(row, shownRequest(t, m)...))
}

func (x *Statement) testMessage(ctx context.Context, stmt *ast.TestTrigger, sch *schema.Schema, t *catalog.Trigger) (*trigger.TestMessage, error) {
	if stmt.Direction == ast.OnlyEntered && (!t.Entered || t.OnEvent != nil) || stmt.Direction == ast.OnlyLeft && !t.Left {
		return nil, diag.New(diag.Invalid, stmt.Name.At, "the trigger %s does not send %s", phrase.Name(t.Name), stmt.Direction).WithHint("leave the word out")
	}
	contact, err := x.testedContact(ctx, stmt, sch)
	if err != nil {
		return nil, err
	}
	m, err := x.Node.TriggerTestMessage(ctx, sch, t, contact, t.Entered && stmt.Direction != ast.OnlyLeft)
	if _, unfit := errors.AsType[trigger.UnfitError](err); unfit {
		return nil, diag.New(diag.Invalid, stmt.Name.At, "the trigger would send nothing: %v", err).WithHint("name a contact who has such a value: FOR 'id'")
	}
	return m, err
}

// testedContact returns the id after FOR, or "" if there is none.
func (x *Statement) testedContact(ctx context.Context, stmt *ast.TestTrigger, sch *schema.Schema) (string, error) {
	if stmt.Contact == nil {
		return "", nil
	}
	opt := x.options(sch)
	id, err := write.ContactID(stmt.Contact, opt)
	if err != nil {
		return "", err
	}
	_, exists, err := x.Node.Contact(ctx, sch, id, opt.Clock, 0)
	if err == nil && !exists {
		err = diag.New(diag.Name, stmt.Contact.Span(), "there is no contact %s", phrase.Text(id)).WithHint("without FOR the test is about a made-up contact")
	}
	return id, err
}

// shownRequest returns the last four cells of testColumns. They have no more of the trigger's secrets than SHOW TRIGGERS.
func shownRequest(t *catalog.Trigger, m *trigger.TestMessage) []any {
	if t.Produces() {
		return []any{"PRODUCE", t.URL, nil, string(m.Records[0].Value)}
	}
	url := webhook.Origin(t.URL)
	if strings.TrimSuffix(t.URL, "/") != url {
		url += "/…"
	}
	headers := []string{webhook.TestHeader + ": true", "Webhook-Id: " + m.Post.ID, "Webhook-Timestamp: …", "Webhook-Signature: …"}
	for _, name := range slices.Sorted(maps.Keys(t.Headers)) {
		headers = append(headers, name+": …")
	}
	return []any{cmp.Or(m.Post.Method, http.MethodPost), url + m.Path, strings.Join(headers, ", "), orNil(string(m.Post.Body))}
}
