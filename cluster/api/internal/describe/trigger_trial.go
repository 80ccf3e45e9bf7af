package describe

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"net/http"
	"slices"
	"strconv"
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
		return x.table(testColumns, append([]any{"not sent", nil, nil, nil, nil}, shownRequest(m)...))
	}
	result := x.Node.SendTriggerTest(ctx, m)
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
	answer := webhook.Redact(string(result.Answer.Body), m.To.URL, m.To.Headers)
	answer = strings.ToValidUTF8(answer[:min(len(answer), maxShownAnswer)], "\uFFFD")
	row := []any{outcome, status, orNil(answer), failure, float64(result.Took.Milliseconds()) / 1000}
	return x.table(testColumns, append(row, shownRequest(m)...))
}

func (x *Statement) testMessage(ctx context.Context, stmt *ast.TestTrigger, sch *schema.Schema, t *catalog.Trigger) (*trigger.TestMessage, error) {
	if stmt.Direction == ast.OnlyEntered && (!t.Entered || t.OnEvent != nil) || stmt.Direction == ast.OnlyLeft && !t.Left {
		return nil, diag.New(diag.Invalid, stmt.Name.At, "the trigger %s does not send %s", phrase.Name(t.Name), stmt.Direction).WithHint("leave the word out")
	}
	test, err := x.testOf(stmt, sch, t)
	if err != nil {
		return nil, err
	}
	test.Contact, err = x.testedContact(ctx, stmt, sch)
	if err != nil {
		return nil, err
	}
	m, err := x.Node.TriggerTestMessage(ctx, sch, t, test)
	if _, unfit := errors.AsType[trigger.UnfitError](err); unfit {
		return nil, diag.New(diag.Invalid, stmt.Name.At, "the trigger would send nothing: %v", err).WithHint("name a contact who has such a value: FOR 'id'")
	}
	if err == nil && test.Address != "" && !m.To.SharesReceiver {
		return nil, diag.New(diag.Invalid, stmt.Name.At, "the trigger %s has a receiver of its own, so its requests have no address", phrase.Name(t.Name)).
			WithHint("name a contact who has the address: FOR 'id'")
	}
	return m, err
}

// testOf binds the direction and the options of a test.
func (x *Statement) testOf(stmt *ast.TestTrigger, sch *schema.Schema, t *catalog.Trigger) (trigger.Test, error) {
	test := trigger.Test{Entered: t.Entered && stmt.Direction != ast.OnlyLeft}
	settings, err := write.Settings(stmt, stmt.Settings, ast.TestOptions, nil, x.options(sch))
	for _, s := range settings {
		value := strings.TrimSpace(strings.Join(s.Values, ""))
		switch {
		case value == "":
			return test, diag.New(diag.Invalid, s.At, "the option %s is empty", s.Name).WithHint("leave it out")
		case s.Name == "address":
			test.Address = value
		case s.Name == "variant" && t.Campaign == nil:
			return test, diag.New(diag.Invalid, s.At, "only the mails of a campaign have a variant").WithHint("leave the option out")
		case s.Name == "variant":
			test.Variant = value
		default:
			steps := len(t.Rules().Steps) + 1
			step, _ := strconv.Atoi(value)
			if step < 1 || step > steps {
				return test, diag.New(diag.Invalid, s.At, "the trigger %s has %s", phrase.Name(t.Name), phrase.Counted(uint64(steps), "step")).
					WithHint("the first is step = 1")
			}
			test.Step = uint8(step - 1)
		}
	}
	return test, err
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
func shownRequest(m *trigger.TestMessage) []any {
	t := m.To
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
