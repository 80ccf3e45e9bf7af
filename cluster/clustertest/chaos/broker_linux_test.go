package chaos

import (
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// realKafka is one broker of Apache Kafka, from Maven's jars, on a loopback address of its own.
type realKafka struct {
	t               *testing.T
	dir, jars, host string
}

func (k *realKafka) address() string { return k.host + ":19092" }

func (k *realKafka) url(topic string) string { return "kafka://" + k.address() + "/" + topic }

func startKafka(t *testing.T) *realKafka {
	if os.Getenv("MUSTER_KAFKA") == "" {
		t.Skip("make long TEST=kafka runs it")
	}
	k := &realKafka{t: t, dir: t.TempDir(), host: fmt.Sprintf("127.%d.%d.%d", 1+rand.N(254), rand.N(256), 1+rand.N(254))}
	if k.jars = os.Getenv("MUSTER_KAFKA_JARS"); k.jars == "" {
		k.jars = filepath.Join(k.dir, "jars")
		pom, err := os.ReadFile(filepath.Join("testdata", "kafka", "pom.xml"))
		must(t, err)
		complete(t, exec.Command("mvn", "-q", "-f", k.file("pom.xml", string(pom)), "dependency:copy-dependencies", "-DoutputDirectory="+k.jars))
	}
	config := k.file("server.properties", fmt.Sprintf(`process.roles=broker,controller
node.id=1
controller.quorum.voters=1@%[1]s:19093
listeners=PLAINTEXT://%[1]s:19092,CONTROLLER://%[1]s:19093
advertised.listeners=PLAINTEXT://%[1]s:19092
controller.listener.names=CONTROLLER
log.dirs=%[2]s/data
num.partitions=4
offsets.topic.replication.factor=1
transaction.state.log.replication.factor=1
transaction.state.log.min.isr=1
transaction.state.log.num.partitions=1
`, k.host, k.dir))
	complete(t, k.java("kafka.tools.StorageTool", "format", "-t", "MkU3OEVBNTcwNTJENDM2Qg", "-c", config))
	background(t, k.java("kafka.Kafka", config), syscall.SIGKILL)
	c := k.client()
	eventually(t, "Kafka to answer", func() error { return c.Ping(t.Context()) })
	return k
}

func (k *realKafka) file(name, text string) string {
	path := filepath.Join(k.dir, name)
	must(k.t, os.WriteFile(path, []byte(text), 0o600))
	return path
}

func (k *realKafka) java(args ...string) *exec.Cmd {
	return exec.Command("java", append([]string{"-Xmx500m", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-cp", filepath.Join(k.jars, "*")}, args...)...)
}

func (k *realKafka) client(opts ...kgo.Opt) *kgo.Client {
	c, err := kgo.NewClient(append(opts, kgo.SeedBrokers(k.address()), kgo.DisableClientMetrics())...)
	must(k.t, err)
	k.t.Cleanup(c.Close)
	return c
}

func (k *realKafka) createTopic(name string) {
	req := kmsg.NewPtrCreateTopicsRequest()
	req.Topics = []kmsg.CreateTopicsRequestTopic{{Topic: name, NumPartitions: 4, ReplicationFactor: 1}}
	res, err := req.RequestWith(k.t.Context(), k.client())
	must(k.t, err)
	must(k.t, kerr.ErrorForCode(res.Topics[0].ErrorCode))
}

// complete runs a program that must succeed.
func complete(t *testing.T, cmd *exec.Cmd) {
	t.Helper()
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("%s: %v\n%s", strings.Join(cmd.Args, " "), err, out)
	}
}

// background runs a program until the test ends. If that has failed, it shows the end of what the program wrote.
func background(t *testing.T, cmd *exec.Cmd, stop syscall.Signal) {
	log, err := os.Create(filepath.Join(t.TempDir(), "log"))
	must(t, err)
	if cmd.Stdout, cmd.Stderr = log, log; cmd.SysProcAttr == nil {
		cmd.SysProcAttr = &syscall.SysProcAttr{}
	}
	cmd.SysProcAttr.Pdeathsig = stop
	must(t, cmd.Start())
	t.Cleanup(func() {
		cmd.Process.Signal(stop)
		cmd.Wait()
		if out, _ := os.ReadFile(log.Name()); t.Failed() {
			t.Logf("%s:\n%s", strings.Join(cmd.Args, " "), out[max(0, len(out)-2000):])
		}
		log.Close()
	})
}
