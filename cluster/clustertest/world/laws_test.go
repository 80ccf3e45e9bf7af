package world

import (
	"io"
	"net/http"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/musterdb/muster/cluster/clustertest/fixture"
	"github.com/musterdb/muster/storage/testseed"
)

// forgetful is a Muster that acknowledges some requests without carrying them out.
type forgetful struct {
	*virtual
	forgets *regexp.Regexp
}

func (f forgetful) Client() *http.Client { return &http.Client{Transport: f} }

func (f forgetful) RoundTrip(r *http.Request) (*http.Response, error) {
	copied, _ := r.GetBody()
	if body, _ := io.ReadAll(copied); f.forgets.Match(body) {
		return &http.Response{StatusCode: http.StatusOK, Body: http.NoBody}, nil
	}
	return f.client.Transport.RoundTrip(r)
}

// scripted returns a history in which one customer takes some steps, well apart.
func scripted(seed uint64, script string) History {
	h := History{Nodes: 1, Seed: seed}
	for i, name := range strings.Fields(script) {
		h.steps = append(h.steps, step{action: actionNamed(name), person: 1, at: time.Duration(i+1) * 3 * time.Second, seed: seed + uint64(i)})
	}
	return h
}

func TestEveryLawCanFail(t *testing.T) {
	testseed.SkipIfQuick(t)
	for _, c := range []struct {
		want            symptom
		script, forgets string
	}{
		{mailAfterRefusal, "refuse-at-support", "^UNSUBSCRIBE"},
		{missingMail, "sign-up", `"news":true`},
		{mailDuringHold, "pause sign-up buy correct-order mask", "^PAUSE"},
		{erasedIsBack, "erase", "^DELETE CONTACT"},
		{mergedIsBack, "buy-as-guest load merge", "^MERGE"},
		{wrongOrder, "buy correct-order correct-order", `"created_at":"[^"]*:05Z".*"updated_at":"[^"]*:11Z"`},
		{wrongReport, "", "^REPORT"},
		{maskLifted, "mask", "PERSONAL$"},
	} {
		t.Run(c.want.name, func(t *testing.T) {
			h := scripted(testseed.Draw(t), c.script)
			fixture.InVirtualTime(t, func(t *testing.T) {
				outcome := Run(t, forgetful{newVirtual(t, 1), regexp.MustCompile(c.forgets)}, h)
				failures := outcome.Violations
				if !slices.ContainsFunc(failures, func(v Violation) bool { return v.Law == c.want.law && v.Symptom == c.want.name }) {
					t.Errorf("the failures are %q, after\n%s", failures, strings.Join(outcome.Transcript, "\n"))
				}
			})
		})
	}
}

// withoutHistories is a Muster that overlooks the option history.
type withoutHistories struct{ *virtual }

func (w withoutHistories) Client() *http.Client { return &http.Client{Transport: w} }

func (w withoutHistories) RoundTrip(r *http.Request) (*http.Response, error) {
	copied, _ := r.GetBody()
	body, _ := io.ReadAll(copied)
	const option = " WITH (history = 30d)"
	r = r.Clone(r.Context())
	r.Body = io.NopCloser(strings.NewReader(strings.ReplaceAll(string(body), option, strings.Repeat(" ", len(option)))))
	return w.client.Transport.RoundTrip(r)
}

func TestLawOfThePastFailsWithoutHistories(t *testing.T) {
	testseed.SkipIfQuick(t)
	h := scripted(testseed.Draw(t), "sign-up move move move")
	fixture.InVirtualTime(t, func(t *testing.T) {
		outcome := Run(t, withoutHistories{newVirtual(t, 1)}, h)
		if !slices.ContainsFunc(outcome.Violations, func(v Violation) bool { return v.Symptom == wrongPast.name }) {
			t.Errorf("the failures are %q, after\n%s", outcome.Violations, strings.Join(outcome.Transcript, "\n"))
		}
	})
}
