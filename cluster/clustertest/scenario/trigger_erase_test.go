package scenario_test

import (
	"net/http"
	"strings"
	"sync"
	"testing"
)

func TestErasureRepeatsNoOtherMail(t *testing.T) {
	if testing.Short() {
		t.Skip("an erasure waits two seconds for the triggers")
	}
	for name, options := range map[string]string{
		"plain":                   "batch = 100",
		"guarded":                 "expires = 1d",
		"a batch of two requests": "body = '[{contact}, ...]', left_method = 'DELETE'",
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			f := newClocked(t)
			arrived, erased := make(chan struct{}), make(chan struct{})
			var first sync.Once
			receiver := f.withNotingReceiver(func(http.ResponseWriter, *http.Request) {
				first.Do(func() { close(arrived) })
				<-erased
			})
			f.do("CREATE TRIGGER t ON SEGMENT adult POST '" + receiver.URL + "' WITH (" + options + "); PAUSE TRIGGER t")
			f.set(20, "ann")
			f.set(1, "ann", "other")
			f.do("RESUME TRIGGER t")
			<-arrived
			f.do("DELETE CONTACT 'other' NOW")
			close(erased)
			f.shows("active | 2 | 0 |")
			if requests := receiver.take(); strings.Count(requests, `"ann"`) != 2 {
				t.Errorf("want ann to enter once and leave once:\n%s", requests)
			}
		})
	}
}
