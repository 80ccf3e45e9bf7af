package kafka

import (
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

func (f *fixture) configure(name, value string) {
	f.Helper()
	req := kmsg.NewPtrIncrementalAlterConfigsRequest()
	req.Resources = []kmsg.IncrementalAlterConfigsRequestResource{{
		ResourceType: kmsg.ConfigResourceTypeTopic, ResourceName: "t",
		Configs: []kmsg.IncrementalAlterConfigsRequestResourceConfig{{Name: name, Value: &value}},
	}}
	_, err := req.RequestWith(f.Context(), f.producer)
	f.must(err)
}

// backdate makes a source that nobody reads look as if it had stopped some time ago.
func (f *fixture) backdate(by time.Duration) {
	f.Helper()
	src := f.source()
	p, err := positionOf(src)
	f.must(err)
	if p.CaughtUp == 0 {
		f.Fatal("the source has not saved when it was caught up")
	}
	p.CaughtUp -= by.Milliseconds()
	c := &consumer{dispatcher: f.dispatcher(0, nil), source: src, positionVersion: src.Moves}
	f.must(c.save(f.Context(), p))
}

func TestASourcePausesIfTombstonesMayBeGone(t *testing.T) {
	for name, c := range map[string]struct {
		policy    string
		away      time.Duration
		isBehind  bool
		isRefused bool
		pause     string
	}{
		"behind for too long": {policy: "compact,delete", away: 2 * time.Hour, isBehind: true, pause: "keeps tombstones for 1h"},
		"back in time":        {policy: "compact", away: 30 * time.Minute, isBehind: true},
		"nothing was written": {policy: "compact", away: 2 * time.Hour},
		"not compacted":       {policy: "delete", away: 100 * time.Hour, isBehind: true},
		"the brokers refuse":  {policy: "delete", away: 100 * time.Hour, isBehind: true, isRefused: true, pause: "do not say"},
	} {
		t.Run(name, func(t *testing.T) {
			f := start(t, alone)
			f.configure("cleanup.policy", c.policy)
			f.configure("delete.retention.ms", "3600000")
			f.ask("CREATE SOURCE s FROM URL INTO contacts (id = id) WITH (on_delete = delete)")
			put := func(id string) { f.transact(true, kgo.KeyStringRecord(id, `{"id":"`+id+`"}`)) }
			put("a")
			stop := f.read(0)
			f.awaitEnd()
			stop()
			f.backdate(c.away)
			if c.isRefused {
				f.brokers.ControlKey(kmsg.DescribeConfigs.Int16(), func(req kmsg.Request) (kmsg.Response, error, bool) {
					f.brokers.KeepControl()
					return req.ResponseKind(), nil, true
				})
			}
			if c.isBehind {
				put("b")
			}
			f.read(0)
			if c.pause != "" {
				f.awaitPause(c.pause)
				f.await("SELECT id FROM contacts", "a")
				f.ask("RESUME SOURCE s")
			}
			f.until(func() (string, bool) {
				p, _ := positionOf(f.source())
				keepsAll := c.policy == "delete" && !c.isRefused // the time is then saved only with records
				return "an old time of catching up", keepsAll || time.Since(time.UnixMilli(p.CaughtUp)) < 20*time.Minute
			})
			put("c")
			f.await("COUNT id = 'c'", "1")
		})
	}
}

func TestATombstoneWithoutItsDeleteEventIsParked(t *testing.T) {
	f := start(t, alone)
	f.configure("cleanup.policy", "compact")
	f.ask("CREATE SOURCE s FROM URL INTO contacts (id = no) WITH (envelope = debezium)")
	deletion := changeOf("d", 1, "")
	f.transact(true, changeOf("c", 2, ""), deletion, tombstone(string(deletion.Key)))
	f.transact(true, changeOf("c", 3, ""))
	f.brokers.Compact()
	f.read(0)
	f.awaitEnd()
	f.wantAll(f.ask("SHOW PARKED OF SOURCE s"), "compaction has removed the delete event")
}
