package kafka

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// startPro is start with the live segment pro. It removes the topic, so that tests make one with a single partition and one order.
func startPro(t *testing.T) *fixture {
	f := start(t, alone)
	f.ask("CREATE ATTRIBUTE plan TEXT")
	f.ask("CREATE LIVE SEGMENT pro AS plan = 'pro'")
	f.must(f.brokers.DeleteTopic("t"))
	return f
}

func (f *fixture) awaitPart(statement, part string) {
	f.Helper()
	f.until(func() (string, bool) {
		got := f.ask(statement)
		return fmt.Sprintf("%s; want %q", got, part), strings.Contains(got, part)
	})
}

// wantProduced compares the first transitions in the topic, as a consumer sees them that skips the keys it has had.
func (f *fixture) wantProduced(want ...string) {
	f.Helper()
	var got []string
	seen, consumer := map[string]bool{}, f.client(kgo.ConsumeTopics("t"))
	ctx, cancel := context.WithTimeout(f.Context(), 90*time.Second)
	defer cancel()
	for len(got) < len(want) && ctx.Err() == nil {
		consumer.PollFetches(ctx).EachRecord(func(r *kgo.Record) {
			var v struct {
				Key, Base, Trigger, Segment, Contact, Transition string
				Fields                                           struct{ Plan string }
			}
			if f.must(json.Unmarshal(r.Value, &v)); !seen[v.Key] {
				line := strings.Join([]string{string(r.Key), v.Base, v.Trigger, v.Segment, v.Contact, v.Transition, v.Fields.Plan}, " ")
				seen[v.Key], got = true, append(got, strings.TrimSpace(line))
			}
		})
	}
	if fmt.Sprintf("%q", got) != fmt.Sprintf("%q", want) {
		f.Errorf("the topic has %q, want %q", got, want)
	}
}

func TestATriggerProduces(t *testing.T) {
	f := startPro(t)
	f.ask("CREATE TRIGGER out ON SEGMENT pro PRODUCE URL WITH (fields = (plan), retry = 1ms)")
	f.ask("UPSERT CONTACT 'c1' SET plan = 'pro'")
	f.awaitPart("SHOW PARKED OF TRIGGER out", "the brokers have no topic t")
	f.ask("UPSERT CONTACT 'c1' SET plan = 'free'")
	f.must(f.brokers.CreateTopic("t", 1, nil))
	f.ask("RESEND PARKED OF TRIGGER out")
	f.wantProduced("c1 shop out pro c1 entered free", "c1 shop out pro c1 left free")
}

// TestGuardsOfATriggerWhoseBrokersAreAway lets a contact leave and another be erased while nothing can be produced.
func TestGuardsOfATriggerWhoseBrokersAreAway(t *testing.T) {
	f := startPro(t)
	f.must(f.brokers.CreateTopic("t", 1, nil))
	var away atomic.Bool
	away.Store(true)
	f.brokers.Control(func(kmsg.Request) (kmsg.Response, error, bool) {
		f.brokers.KeepControl()
		return nil, errors.New("the connection is closed"), away.Load()
	})
	f.ask("CREATE TRIGGER out ON SEGMENT pro ENTERED PRODUCE URL WITH (once = TRUE, after = 0s)")
	set := func(contact, plan string) { f.ask(fmt.Sprintf("UPSERT CONTACT '%s' SET plan = '%s'", contact, plan)) }
	set("leaves", "pro")
	f.awaitPart("SHOW TRIGGERS", "retrying")
	set("leaves", "free")
	f.awaitPart("SHOW HELD OF TRIGGER out", "overtaken") // first, since an attempt that the erasure cuts off would count as a mail
	set("erased", "pro")
	f.awaitPart("SHOW HELD OF TRIGGER out", "erased")
	f.ask("DELETE CONTACT 'erased' NOW")
	away.Store(false)

	set("leaves", "pro") // the attempts that reached no broker were no mails
	f.wantProduced("leaves shop out pro leaves entered")
	set("leaves", "free")
	set("leaves", "pro")
	f.awaitPart("SHOW HELD OF TRIGGER out", "once")
	set("last", "pro")
	f.wantProduced("leaves shop out pro leaves entered", "last shop out pro last entered")
}

func TestATestRecordIsProduced(t *testing.T) {
	f := startPro(t)
	f.must(f.brokers.CreateTopic("t", 1, nil))
	f.ask("UPSERT CONTACT 'a' SET plan = 'free'")
	f.ask("CREATE TRIGGER out ON SEGMENT pro PRODUCE URL")
	f.ask("ALTER TRIGGER out ADD (fields = (plan))")
	if got := f.ask("TEST TRIGGER out FOR 'a'"); !strings.Contains(got, "accepted") || !strings.Contains(got, `"test":true`) {
		t.Errorf("the answer is %s", got)
	}
	f.wantProduced("a shop out pro a entered free")
}

func TestATriggerOnEventsProduces(t *testing.T) {
	f := startPro(t)
	f.must(f.brokers.CreateTopic("t", 1, nil))
	f.ask("CREATE EVENT upgraded (plan TEXT)")
	f.ask("CREATE EVENT produced (plan TEXT)")
	f.ask("CREATE TRIGGER out ON EVENT upgraded WHERE plan != 'free' PRODUCE URL WITH (record = produced)")
	f.ask("TRACK upgraded FOR 'c1' (plan = 'free')")
	f.ask("TRACK upgraded FOR 'c1' (plan = 'pro')")
	f.wantProduced("c1 shop out  c1 event pro")
	f.awaitPart("SELECT plan FROM produced", "pro")
}
