package kafka

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/clustertest"
	"github.com/musterdb/muster/cluster/intake/source"
	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/cluster/webhook"
	"github.com/musterdb/muster/storage/change"
)

const (
	partitions = 3
	spread     = 4
)

// fixture is real nodes with the base shop, and fake brokers with the topic t.
type fixture struct {
	*testing.T
	*clustertest.Cluster
	brokers  *kfake.Cluster
	guard    webhook.Guard
	producer *kgo.Client
	visits   int // that were committed
}

// start lets the nodes reach the brokers, and some further hosts.
func start(t *testing.T, opt clustertest.Options, hosts ...string) *fixture {
	t.Parallel()
	f := &fixture{T: t}
	var err error
	f.brokers, err = kfake.NewCluster(kfake.NumBrokers(2), kfake.SeedTopics(partitions, "t"))
	f.must(err)
	t.Cleanup(f.brokers.Close)
	f.guard, err = webhook.NewGuard(append(hosts, f.brokers.ListenAddrs()...))
	f.must(err)
	f.producer = f.client(kgo.RecordPartitioner(kgo.ManualPartitioner()), kgo.DefaultProduceTopic("t"), kgo.TransactionalID("test"), kgo.ProducerLinger(0))
	opt.Configure = func(_ int, cfg *node.Config) { cfg.TriggerGuard = f.guard }
	f.Cluster = clustertest.Start(t, opt)
	f.Ask(0, "", fmt.Sprintf("CREATE BASE shop WITH (spread = %d)", spread))
	f.ask("CREATE EVENT visit (n INT)")
	return f
}

func (f *fixture) must(err error) {
	f.Helper()
	if err != nil {
		f.Fatal(err)
	}
}

func (f *fixture) client(opts ...kgo.Opt) *kgo.Client {
	c, err := kgo.NewClient(append(opts, kgo.SeedBrokers(f.brokers.ListenAddrs()...), kgo.DisableClientMetrics(), kgo.ProducerBatchMaxBytes(32<<20))...)
	f.must(err)
	f.Cleanup(c.Close)
	return c
}

// withURL puts the URL of the topic t in the place of the word URL.
func (f *fixture) withURL(statement string) string {
	return strings.ReplaceAll(statement, "URL", "'kafka://"+f.brokers.ListenAddrs()[0]+"/t'")
}

func (f *fixture) ask(statement string) string {
	f.Helper()
	return f.Ask(f.Running()[0], "shop", f.withURL(statement))
}

// until waits for a state; try says what is there instead.
func (f *fixture) until(try func() (got string, ok bool)) {
	f.Helper()
	for began := time.Now(); ; time.Sleep(20 * time.Millisecond) {
		got, ok := try()
		if ok {
			return
		}
		if time.Since(began) > 90*time.Second {
			f.Fatalf("got %s\n%s", got, f.ask("SHOW SOURCES"))
		}
	}
}

func (f *fixture) await(statement, want string) {
	f.Helper()
	f.until(func() (string, bool) {
		got, err := f.Try(f.Running()[0], "shop", statement)
		return fmt.Sprintf("%q, %v for %s; want %q", got, err, statement, want), got == want
	})
}

func (f *fixture) source() *catalog.Source {
	i := f.Running()[0]
	return f.Node(i).Catalog().Source(f.Schema(i, "shop").Base, "s")
}

// awaitPause returns when the source has paused itself.
func (f *fixture) awaitPause(reason string) {
	f.Helper()
	f.until(func() (string, bool) {
		got := f.source().Reason
		return got, strings.Contains(got, reason)
	})
}

// awaitEnd returns when the catalog says that the whole topic is stored.
func (f *fixture) awaitEnd() {
	f.Helper()
	f.until(func() (string, bool) {
		var ends []int64
		for i := range int32(len(f.brokers.PartitionInfos("t"))) {
			ends = append(ends, f.brokers.PartitionInfo("t", i).HighWatermark)
		}
		src := f.source()
		p, _ := positionOf(src)
		return fmt.Sprint(p, " of ", ends), src.From == "" && p.Open == nil && fmt.Sprint(p.Stored) == fmt.Sprint(ends)
	})
}

func (f *fixture) transact(commit bool, records ...*kgo.Record) {
	f.must(f.producer.BeginTransaction())
	f.must(f.producer.ProduceSync(f.Context(), records...).FirstErr())
	f.must(f.producer.EndTransaction(f.Context(), kgo.TransactionEndTry(commit)))
}

// produce commits values to the first partition.
func (f *fixture) produce(values ...string) {
	var records []*kgo.Record
	for _, v := range values {
		records = append(records, kgo.StringRecord(v))
	}
	f.transact(true, records...)
}

// produceBatch appends values to the first partition as one batch, so that one read finds them all.
func (f *fixture) produceBatch(codec kgo.CompressionCodec, values ...string) {
	c := f.client(kgo.RecordPartitioner(kgo.ManualPartitioner()), kgo.DefaultProduceTopic("t"), kgo.ProducerBatchCompression(codec), kgo.ManualFlushing())
	for _, v := range values {
		c.Produce(f.Context(), kgo.StringRecord(v), func(_ *kgo.Record, err error) {
			if err != nil {
				f.Error(err)
			}
		})
	}
	f.must(c.Flush(f.Context()))
}

func visit(n int) string {
	return fmt.Sprintf(`{"contact":"c%d","time":"2026-01-01T00:00:00Z","n":%d}`, n%50, n)
}

// produceVisits commits so many more visits, after the same were aborted.
func (f *fixture) produceVisits(more int) {
	for _, commit := range []bool{false, true} {
		var records []*kgo.Record
		for n := f.visits; n < f.visits+more; n++ {
			records = append(records, &kgo.Record{Partition: int32(n % partitions), Value: []byte(visit(n))})
		}
		f.transact(commit, records...)
	}
	f.visits += more
}

func (f *fixture) wantVisitsOnce() {
	f.Helper()
	f.awaitEnd()
	if got, want := f.ask("SELECT count(*), count(DISTINCT n) FROM visit"), fmt.Sprint(f.visits, f.visits); got != want {
		f.Errorf("stored and different visits are %s, want %s", got, want)
	}
}

// read has node i read topics whenever it leads the catalog.
func (f *fixture) read(i int) (stop func()) {
	d, n := f.dispatcher(i, f.Service(i).Sources()), f.Node(i)
	return f.background(func(ctx context.Context) { n.WhileLeadingCatalog(ctx, d.run) })
}

func (f *fixture) dispatcher(i int, w Writer) *dispatcher {
	return &dispatcher{node: f.Node(i), writer: w, log: slog.New(slog.DiscardHandler), locateEvery: 100 * time.Millisecond}
}

func (f *fixture) background(run func(context.Context)) (stop func()) {
	ctx, cancel := context.WithCancel(context.Background())
	var running sync.WaitGroup
	running.Go(func() { run(ctx) })
	stop = func() { cancel(); running.Wait() }
	f.Cleanup(stop)
	return stop
}

// dying is a writer that brings the records to some groups only, and then fails as if its node had died.
type dying struct {
	*source.Writer
	groups int // so many of the first get their part
	died   chan struct{}
	once   sync.Once
}

func (d *dying) WriteRecords(ctx context.Context, src *catalog.Source, b source.Block) error {
	var reached [][]byte
	for _, r := range b.Records {
		if contact := strings.Split(string(r), `"`)[3]; change.GroupOf([]byte(contact), spread) < d.groups {
			reached = append(reached, r)
		}
	}
	b.Records = reached
	if err := d.Writer.WriteRecords(ctx, src, b); err != nil {
		return err
	}
	d.once.Do(func() { close(d.died) })
	return errors.New("died")
}

// die lets node i announce a block and write it to so many groups.
func (f *fixture) die(i, groups int) {
	w := &dying{Writer: f.Service(i).Sources(), groups: groups, died: make(chan struct{})}
	stop := f.background(f.dispatcher(i, w).run)
	f.until(func() (string, bool) {
		select {
		case <-w.died:
			return "", true
		default:
			return "no write", false
		}
	})
	stop()
}
