package trigger

import (
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/webhook"
)

func TestPausesGrowWhileAllContactsFail(t *testing.T) {
	s := &sender{trigger: &catalog.Trigger{}, timers: &timers{}}
	var paused time.Duration
	// An address in the answer does not show that a member is at fault.
	request := &message{post: webhook.Message{Body: []byte(`{"From": "news@shop.example"}`)}}
	answer := &webhook.StatusError{Status: http.StatusBadRequest, Body: "news@shop.example is not confirmed"}
	for i := range 25 {
		s.noteFailedAlone(&batch{}, fmt.Sprint(i), request.explain(answer, s.trigger))
		paused += s.timers.pause()
	}
	if paused < time.Minute || len(s.timers.suspects) != 25 {
		t.Errorf("25 rejections take %v, and leave %d to be retried; want over a minute, and all", paused, len(s.timers.suspects))
	}
	s.timers.noteAnswer(nil)
	if pause := s.timers.pause(); pause != 0 {
		t.Errorf("the pause after an accepted request is %v", pause)
	}
}

func TestBadMemberOfARequestIsFound(t *testing.T) {
	for _, status := range []int{403, 404, 500} {
		for added, parked := range map[string]string{
			"+x +a +b -a": "+x", "+a +b -a +x": "+x", "+x +a -x +b -a": "+x -x", "+a +x1 +x2 +x3 +b -a": "+x1 +x2 +x3",
		} {
			withFixture(t, func(f *fixture) {
				f.refuse(`"x`, status, 0)
				f.add(added)
				f.expect(20*time.Second, "+a -a +b", parked)
				f.refuse("", 200, 0)
				time.Sleep(2 * time.Minute)
				if tr := f.trigger(); len(tr.Parked) > 0 || int(tr.Delivered) != len(strings.Fields(added)) {
					f.Errorf("of %s, %d are delivered and %d parked", added, tr.Delivered, len(tr.Parked))
				}
			})
		}
	}
}

func TestOutageCostsTheSameWhateverItsStatus(t *testing.T) {
	for _, status := range []int{403, 500, 503} {
		withFixture(t, func(f *fixture) {
			f.refuse("", status, 0)
			f.add("+a +b +c +d -a")
			f.expect(30*time.Minute, "", "")
			f.refuse("", 200, 0)
			time.Sleep(2 * time.Minute)
			f.locked(func() {
				if len(f.accepted) != 5 || f.repeats > 0 || len(f.attempts) > 70 {
					f.Errorf("%d: %d requests have delivered %q, and %d twice", status, len(f.attempts), f.accepted, f.repeats)
				}
			})
		})
	}
}
