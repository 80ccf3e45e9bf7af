package broker

import (
	"bytes"
	"encoding/binary"
	"encoding/pem"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"math"
	"net"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/musterdb/muster/cluster/webhook"
)

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

func fakeBrokers(t *testing.T, opts ...kfake.Opt) *kfake.Cluster {
	c := must(kfake.NewCluster(append([]kfake.Opt{kfake.NumBrokers(1), kfake.SeedTopics(1, "t")}, opts...)...))
	t.Cleanup(c.Close)
	return c
}

func wantError(t *testing.T, err error, text string) {
	t.Helper()
	if err == nil || !strings.Contains(err.Error(), text) {
		t.Errorf("got %v, want %q", err, text)
	}
}

func TestWhatATopicMustLookLike(t *testing.T) {
	for _, c := range []struct{ url, options, want string }{
		{"https://b:1/t", "", "not a URL such as kafka://"},
		{"kafka://b:1", "", "not a URL such as kafka://"},
		{"kafka://b/t", "", "broker 1 of the URL"},
		{"kafka://b:1,:2/t", "", "broker 2 of the URL"},
		{"kafka://b:70000/t", "", "broker 1 of the URL"},
		{"kafka://me:hunter2@b:1/t", "", "has no login"},
		{"kafka://b:1/t?password=hunter2", "", "the name of a topic"},
		{"kafka://b:1/t", "tls=maybe", "true or false"},
		{"kafka://b:1/t", "ca=x", "which is off"},
		{"kafka://b:1/t", "tls=true ca=ca.pem", "no certificate"},
		{"kafka://b:1/t", "user=me password=hunter2", "needs the mechanism"},
		{"kafka://b:1/t", "sasl=plain user=me", "a user and a password"},
		{"kafka://b:1/t", "sasl=hunter2 user=me password=hunter2", "not supported"},
	} {
		options := map[string]string{}
		for pair := range strings.FieldsSeq(c.options) {
			name, value, _ := strings.Cut(pair, "=")
			options[name] = value
		}
		_, err := NewTopic(c.url, options, options)
		if wantError(t, err, c.want); strings.Contains(fmt.Sprint(err), "hunter2") {
			t.Errorf("%v repeats a secret", err)
		}
	}
}

// withTLS returns the option that gives fake brokers a certificate, and the authority of that.
func withTLS() (_ kfake.Opt, ca string) {
	web := httptest.NewTLSServer(nil)
	web.Close()
	return kfake.TLS(web.TLS), string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: web.Certificate().Raw}))
}

func TestTLSAndSASL(t *testing.T) {
	secured, ca := withTLS()
	mechanisms := []string{"plain", "scram-sha-256", "scram-sha-512"}
	opts := []kfake.Opt{secured, kfake.EnableSASL()}
	for _, m := range mechanisms {
		opts = append(opts, kfake.Superuser(strings.ToUpper(m), "me", "hunter2"))
	}
	addrs := fakeBrokers(t, opts...).ListenAddrs()
	guard := must(webhook.NewGuard(addrs))
	topic := func(ca, sasl, password string) *Topic {
		options := map[string]string{"tls": "true", "ca": ca, "sasl": sasl, "user": "me"}
		return must(NewTopic(Scheme+addrs[0]+"/t", options, map[string]string{"password": password}))
	}
	produce := func(to *Topic) error {
		p := to.NewProducer(guard)
		defer p.Close()
		return p.Produce(t.Context(), []Record{{Key: []byte("k"), Value: []byte("v")}})
	}
	for _, m := range mechanisms {
		if err := produce(topic(ca, m, "hunter2")); err != nil {
			t.Errorf("%s: %v", m, err)
		}
	}
	r := must(topic(ca, "scram-sha-512", "hunter2").NewReader(guard))
	defer r.Close()
	must(r.Locate(t.Context()))
	if found := must(r.Read(t.Context(), []int64{0}, 0)); len(found[0].Records) != len(mechanisms) {
		t.Errorf("the topic has %+v", found)
	}
}

// refusing has brokers answer the requests of a kind with an error, as Kafka's do. The fake ones only close the connection.
func refusing(c *kfake.Cluster, key kmsg.Key, why *kerr.Error) *kfake.Cluster {
	c.ControlKey(int16(key), func(req kmsg.Request) (kmsg.Response, error, bool) {
		c.KeepControl()
		res := req.ResponseKind()
		switch res := res.(type) {
		case *kmsg.SASLHandshakeResponse:
			res.ErrorCode = why.Code
		case *kmsg.SASLAuthenticateResponse:
			res.ErrorCode, res.ErrorMessage = why.Code, new("Authentication failed")
		}
		return res, nil, true
	})
	return c
}

// alerting returns the address of a port that answers everything with an alert of TLS, as Kafka's does. Go's only close the connection.
func alerting(t *testing.T) []string {
	l := must(net.Listen("tcp", "127.0.0.1:0"))
	t.Cleanup(func() { l.Close() })
	go func() {
		for conn, err := l.Accept(); err == nil; conn, err = l.Accept() {
			conn.Write([]byte{21, 3, 3, 0, 2, 2, 80})
			io.Copy(io.Discard, conn)
			conn.Close()
		}
	}()
	return []string{l.Addr().String()}
}

func TestFailedLoginsNameTheOption(t *testing.T) {
	secured, ca := withTLS()
	guarded := func() *kfake.Cluster {
		return fakeBrokers(t, kfake.EnableSASL(), kfake.Superuser("PLAIN", "me", "hunter2"))
	}
	login := map[string]string{"sasl": "plain", "user": "me", "password": "hunter3"}
	for name, c := range map[string]struct {
		addrs   []string
		options map[string]string
		want    string
	}{
		"an unknown authority": {fakeBrokers(t, secured).ListenAddrs(), map[string]string{"tls": "true"}, "give its authority as the option ca"},
		"TLS at a plain port":  {alerting(t), map[string]string{"tls": "true", "ca": ca}, "leave out the option tls"},
		"no TLS":               {alerting(t), nil, "add tls = true"},
		"no TLS, and no alert": {fakeBrokers(t, secured).ListenAddrs(), nil, "tls or sasl"},
		"no login":             {guarded().ListenAddrs(), nil, "tls or sasl"},
		"a silent refusal":     {guarded().ListenAddrs(), login, "refuse the user or the password"},
		"a wrong password":     {refusing(guarded(), kmsg.SASLAuthenticate, kerr.SaslAuthenticationFailed).ListenAddrs(), login, "has refused the user"},
		"another mechanism":    {refusing(guarded(), kmsg.SASLHandshake, kerr.UnsupportedSaslMechanism).ListenAddrs(), login, "another mechanism"},
		"a needless login":     {refusing(guarded(), kmsg.SASLHandshake, kerr.IllegalSaslState).ListenAddrs(), login, "takes no login"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			topic, guard := must(NewTopic(Scheme+c.addrs[0]+"/t", c.options, c.options)), must(webhook.NewGuard(c.addrs))
			r, p := must(topic.NewReader(guard)), topic.NewProducer(guard)
			defer r.Close()
			defer p.Close()
			_, unread := r.Locate(t.Context())
			for _, err := range []error{unread, p.Produce(t.Context(), []Record{{}})} {
				if wantError(t, err, c.want); strings.Contains(fmt.Sprint(err), "hunter") {
					t.Errorf("%v repeats a secret", err)
				}
			}
		})
	}
}

func TestBrokersThatOthersNamePassTheGuard(t *testing.T) {
	c := fakeBrokers(t, kfake.NumBrokers(2))
	if err := c.MoveTopicPartition("t", 0, 1); err != nil {
		t.Fatal(err)
	}
	addrs := c.ListenAddrs()
	topic := must(NewTopic(Scheme+addrs[0]+"/t", nil, nil))
	wantError(t, topic.Check(webhook.Guard{}), "--trigger-hosts "+addrs[0])
	r := must(topic.NewReader(must(webhook.NewGuard(addrs[:1]))))
	defer r.Close()
	must(r.Locate(t.Context()))
	_, err := r.Read(t.Context(), []int64{0}, 0)
	wantError(t, err, "--trigger-hosts "+addrs[1])

	p := topic.NewProducer(must(webhook.NewGuard(addrs[:1])))
	defer p.Close()
	err = p.Produce(t.Context(), []Record{{Value: []byte("v")}})
	wantError(t, err, "--trigger-hosts "+addrs[1])
	if failed, ok := errors.AsType[*ProduceError](err); !ok || !failed.Unsent {
		t.Errorf("%+v", failed)
	}
}

func TestProducerSaysWhatBecameOfTheRecords(t *testing.T) {
	addrs := fakeBrokers(t).ListenAddrs()
	for _, c := range []struct {
		topic    string
		bytes    int
		want     string
		rejected bool
	}{{"t", maxProducedBytes + 1, "a record has more than", true}, {"other", 1, "no topic other", false}} {
		p := must(NewTopic(Scheme+addrs[0]+"/"+c.topic, nil, nil)).NewProducer(must(webhook.NewGuard(addrs)))
		err := p.Produce(t.Context(), []Record{{Value: make([]byte, c.bytes)}})
		wantError(t, err, c.want)
		if failed, ok := errors.AsType[*ProduceError](err); !ok || !failed.Unsent || failed.Rejected != c.rejected {
			t.Errorf("%+v", failed)
		}
		p.Close()
	}
}

// batchOf returns a batch of one record that claims to have some number of them.
func batchOf(offset int64, claimed int32, value []byte, codec kgo.CompressionCodec) []byte {
	r := kmsg.Record{Value: value}
	r.Length = int32(len(r.AppendTo(nil)) - 1)
	b := kmsg.RecordBatch{FirstOffset: offset, Magic: 2, NumRecords: claimed, ProducerID: -1, Records: r.AppendTo(nil)}
	if c := must(kgo.DefaultCompressor(codec)); c != nil {
		var used kgo.CompressionCodecType
		b.Records, used = c.Compress(new(bytes.Buffer), b.Records)
		b.Attributes = int16(used)
	}
	return sealed(b.AppendTo(nil))
}

// sealed sets the length and the checksum of a batch.
func sealed(batch []byte) []byte {
	binary.BigEndian.PutUint32(batch[lengthAt:], uint32(len(batch)-lengthFrom))
	binary.BigEndian.PutUint32(batch[magicAt+1:], crc32.Checksum(batch[magicAt+5:], crc32.MakeTable(crc32.Castagnoli)))
	return batch
}

func unpack(from int64, batches ...[]byte) (Fetched, error) {
	return newUnpacker().records(&kmsg.FetchResponseTopicPartition{RecordBatches: bytes.Join(batches, nil)}, from)
}

var codecs = []kgo.CompressionCodec{kgo.GzipCompression(), kgo.SnappyCompression(), kgo.Lz4Compression(), kgo.ZstdCompression()}

func TestLimitsOfBatches(t *testing.T) {
	huge, good := make([]byte, MaxBatchBytes), batchOf(0, 1, []byte("v"), kgo.NoCompression())
	old := batchOf(1, 1, nil, kgo.NoCompression())
	old[magicAt] = 1
	bad := [][]byte{old, batchOf(1, MaxBatchRecords+1, nil, kgo.NoCompression())}
	for _, codec := range codecs {
		bad = append(bad, batchOf(1, 1, huge, codec))
	}
	for i, batch := range bad {
		if got, err := unpack(0, good, batch); err != nil || got.Next != 1 {
			t.Errorf("%d: the batch before it gives %d, %v", i, got.Next, err)
		}
		_, err := unpack(1, batch)
		if got, ok := errors.AsType[*UnreadableBatch](err); !ok || got.From != 1 || got.Next != 2 {
			t.Errorf("%d: %v", i, err)
		}
	}
	var many [][]byte
	for offset := range int64(4) {
		many = append(many, batchOf(offset, 1, huge[:MaxBatchBytes/2], kgo.SnappyCompression()))
	}
	if got, err := unpack(0, many...); err != nil || got.Next != 2 || len(got.Records) != 2 {
		t.Errorf("one read unpacks %d batches, each half of the limit: %v", got.Next, err)
	}
}

func FuzzBatches(f *testing.F) {
	for _, codec := range append(codecs, kgo.NoCompression()) {
		f.Add(batchOf(0, 1, []byte(`{"contact":"c1"}`), codec), true)
	}
	f.Add(batchOf(math.MaxInt64, 1, nil, kgo.NoCompression()), true)
	f.Fuzz(func(t *testing.T, batch []byte, seal bool) {
		if seal && len(batch) >= headerBytes {
			batch = sealed(bytes.Clone(batch))
		}
		got, _ := unpack(0, batch)
		if len(got.Records) > 2*MaxBatchRecords || got.Next < 0 {
			t.Fatalf("%d records before offset %d", len(got.Records), got.Next)
		}
		for i, r := range got.Records {
			if r.Offset < 0 || i > 0 && r.Offset <= got.Records[i-1].Offset {
				t.Fatalf("record %d has offset %d", i, r.Offset)
			}
		}
	})
}
