package scenario

import (
	"cmp"
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/musterdb/muster/cluster/clustertest/fixture"
)

// inbox is the mail provider.
type inbox struct {
	receiver *fixture.Receiver

	mu     sync.Mutex
	status int
	path   string // unless it is empty, requests to other paths are accepted
	delay  time.Duration
	keys   map[string]bool
	unread []string
}

func newInbox(t *testing.T) *inbox {
	in := &inbox{status: http.StatusOK, keys: map[string]bool{}}
	in.receiver = fixture.NewReceiver(t, in.serve)
	return in
}

type mailRequest struct {
	Data struct {
		Trigger     string
		Transitions []struct {
			Key, Contact, Address string
			Step                  int
			Fields                struct{ Campaign string }
		}
	}
}

func (in *inbox) serve(w http.ResponseWriter, r *http.Request) {
	var request mailRequest
	if json.NewDecoder(r.Body).Decode(&request) != nil {
		w.WriteHeader(http.StatusBadRequest)
		return
	}
	status, delay := in.take(&request, strings.TrimSuffix(r.URL.Path, "/"))
	select {
	case <-time.After(delay):
	case <-r.Context().Done():
	}
	w.WriteHeader(status)
}

// take notes the mails of a request, and returns how to answer it. It skips keys that it knows, as the manual asks of a receiver.
func (in *inbox) take(request *mailRequest, path string) (status int, delay time.Duration) {
	in.mu.Lock()
	defer in.mu.Unlock()
	status = in.status
	if in.path != "" && in.path != path {
		status = http.StatusOK
	}
	for _, mail := range request.Data.Transitions {
		if status != http.StatusOK || in.keys[mail.Key] {
			continue
		}
		in.keys[mail.Key] = true
		line := cmp.Or(mail.Fields.Campaign, request.Data.Trigger)
		if mail.Step > 0 {
			line += fmt.Sprint(" step ", mail.Step)
		}
		line += fmt.Sprintf(" to %s <%s> %s", mail.Contact, mail.Address, path)
		in.unread = append(in.unread, strings.TrimSpace(line))
	}
	return status, in.delay
}

func (c *call) setReceiver() error {
	c.inbox.mu.Lock()
	defer c.inbox.mu.Unlock()
	c.inbox.status = c.number("status", http.StatusOK)
	c.inbox.path = c.options["path"]
	c.inbox.delay = c.duration(c.options["delay"])
	return nil
}

func (c *call) mails() error {
	time.Sleep(c.duration(cmp.Or(c.options["after"], "10s")))
	c.inbox.mu.Lock()
	defer c.inbox.mu.Unlock()
	slices.Sort(c.inbox.unread)
	c.println(cmp.Or(strings.Join(c.inbox.unread, "\n"), "none"))
	c.inbox.unread = nil
	return nil
}
