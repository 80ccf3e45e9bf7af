package scenario_test

import (
	"fmt"
	"io"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/musterdb/muster/cluster/clustertest/fixture"
	"github.com/musterdb/muster/cluster/webhook"
	"github.com/musterdb/muster/storage/testseed"
)

const memberForm = "method = 'PUT', path = '/members/{contact}', body = '{contact}', left_method = 'DELETE', left_body = ''"

// judged is a base whose trigger posts to a receiver that a test controls.
type judged struct {
	*clocked
	mended   atomic.Bool // the receiver accepts all
	requests atomic.Int64
}

// newJudged makes the trigger and so many members. The receiver fails the requests whose body has a text.
func newJudged(t *testing.T, options string, members int, failing string, status int) *judged {
	t.Parallel()
	f := &judged{clocked: newClocked(t)}
	receiver := fixture.NewReceiver(t, func(w http.ResponseWriter, r *http.Request) {
		f.requests.Add(1)
		body, _ := io.ReadAll(r.Body)
		if !f.mended.Load() && strings.Contains(string(body), failing) {
			w.WriteHeader(status)
			fmt.Fprintf(w, `{"type": "x", "detail": "%s (ann@x.example) may not use token", "title": "Refused"}`, failing)
		}
	})
	f.cfg.TriggerGuard, _ = webhook.NewGuard([]string{receiver.Address})
	f.restart()
	f.do("CREATE TRIGGER t ON SEGMENT adult POST '" + receiver.URL + "/token' WITH (paused = TRUE, " + options + ")")
	for i := range members {
		f.set(20, fmt.Sprint("member", i))
	}
	f.do("RESUME TRIGGER t")
	return f
}

func TestBadMemberDoesNotStopTheOthers(t *testing.T) {
	for _, status := range testseed.Sample(t, []int{http.StatusForbidden, http.StatusGone, http.StatusInternalServerError}) {
		for _, guards := range []string{"", ", after = 0s"} {
			t.Run(fmt.Sprint(status, guards), func(t *testing.T) {
				f := newJudged(t, memberForm+guards, 10, "member3", status)
				f.set(20, "last")
				f.shows("active | 10 | 1 |")
				f.answers("SHOW PARKED OF TRIGGER t", http.StatusText(status)+": Refused; … (…) may not use …")
				f.mended.Store(true)
				if status != http.StatusGone { // which may be final by now
					f.shows("active | 11 | 0 |")
				}
			})
		}
	}
}

func TestBadMemberDoesNotStopItsBatch(t *testing.T) {
	testseed.SkipIfQuick(t)
	for _, options := range []string{"batch = 100", "after = 0s", "body = '[{contact}, ...]'"} {
		t.Run(options, func(t *testing.T) {
			f := newJudged(t, options, 10, "member3", http.StatusInternalServerError)
			f.set(20, "last")
			f.shows("| 10 | 1 |")
			f.mended.Store(true)
			f.shows("active | 11 | 0 |")
		})
	}
}

func TestBadReceiverCostsNoMember(t *testing.T) {
	testseed.SkipIfQuick(t)
	for options, status := range map[string]int{
		"body = '[{contact}, ...]'": http.StatusBadRequest, "after = 0s": http.StatusUnprocessableEntity, memberForm: http.StatusInternalServerError,
	} {
		t.Run(fmt.Sprint(status), func(t *testing.T) {
			f := newJudged(t, options, 30, "", status)
			if !fixture.Eventually(func() bool { return f.requests.Load() >= 18 }) {
				t.Fatal("the trigger does not go on to other contacts")
			}
			f.mended.Store(true)
			f.shows("active | 30 | 0 |")
		})
	}
}

func TestBadReceiverThatIsGoneForAllPauses(t *testing.T) {
	testseed.SkipIfQuick(t)
	newJudged(t, memberForm, 10, "", http.StatusGone).shows("paused | 0 | 3 |")
}

func TestBadMemberIsStillRemoved(t *testing.T) {
	for _, guards := range []string{"", ", expires = 1d"} {
		t.Run(guards, func(t *testing.T) {
			f := newJudged(t, memberForm+guards, 1, "member0", http.StatusBadRequest)
			f.shows("active | 0 | 1 |")
			f.set(1, "member0")
			f.shows("active | 1 | 0 |")
		})
	}
}
