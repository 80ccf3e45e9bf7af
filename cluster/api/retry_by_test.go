package api

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/musterdb/muster/cluster/intake"
	"github.com/musterdb/muster/cluster/marketing/consent"
	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/engine/tabular"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
)

// failureAfterRows fails each write of rows once its groups have stored them.
type failureAfterRows struct{ consent.Observer }

func (failureAfterRows) BeforeWrite(_ context.Context, _ *schema.Schema, parts []change.Part, _ bool) (func() error, error) {
	if len(parts) == 0 {
		return nil, nil
	}
	return func() error { return errors.New("cut off") }, nil
}

func TestRetryOfPartlyStoredBatchDoublesNoRowWhoseAddressHasMoved(t *testing.T) {
	t.Parallel()
	s := openService(t)
	mustDo(t, s, "CREATE BASE wide WITH (spread = 4)")
	other := "b"
	for change.GroupOf([]byte(other), 4) == change.GroupOf([]byte("a"), 4) {
		other += "b"
	}
	ask := func(text string) { must(t, s, "wide", text) }
	ask("CREATE EVENT click")
	ask("UPSERT CONTACT 'a' SET email = 'a@example.com'")
	send := func() (*intake.Result, error) {
		body := strings.NewReader("email,time\na@example.com,2026-01-01\n")
		return s.Local().Ingest(t.Context(), intake.Request{Base: "wide", Target: "click", Event: true, By: "email", BatchKey: "k", Body: body, Options: tabular.Options{Format: tabular.CSV}})
	}
	move := func(from, to string) {
		ask(fmt.Sprintf("UPSERT CONTACT '%s' SET email = NULL", from))
		ask(fmt.Sprintf("UPSERT CONTACT '%s' SET email = 'a@example.com'", to))
	}

	observer := consent.Observer{Node: s.node}
	node.ObserveWrites(s.node, failureAfterRows{observer})
	if _, err := send(); err == nil {
		t.Fatal("the first attempt has not failed")
	}
	node.ObserveWrites(s.node, observer)
	move("a", other)
	if res, err := send(); err == nil || !strings.Contains(err.Error(), "now find other contacts") {
		t.Errorf("the retry gives %+v, %v", res, err)
	}
	// Once an attempt has ended, the address may move.
	for _, holders := range [][2]string{{other, "a"}, {"a", other}} {
		move(holders[0], holders[1])
		if res, err := send(); err != nil || res.Repeated != 1 || res.Events != 0 {
			t.Errorf("with the address at %s the retry gives %+v, %v", holders[1], res, err)
		}
	}
}
