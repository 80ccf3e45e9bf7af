package main

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kfake"

	"github.com/musterdb/muster/cluster/clustertest/served"
)

// scenarioTimeout ends a scenario whose server hangs.
const scenarioTimeout = 3 * time.Minute

// instance is the server of one program for one scenario, with a folder for the files of its clients.
type instance struct {
	ctx      context.Context
	cancel   context.CancelFunc
	scenario scenario
	program  string
	dir      string
	server   *served.Process
	address  string // on loopback

	endpoint *httptest.Server // of received
	received receiver

	broker    *kfake.Cluster
	produced  int    // records
	sourceKey string // of the source that was created last
}

func start(program string, s scenario) (*instance, error) {
	dir, err := os.MkdirTemp("", "muster-previous-")
	if err != nil {
		return nil, err
	}
	in := &instance{scenario: s, program: program, dir: dir}
	in.ctx, in.cancel = context.WithTimeout(context.Background(), scenarioTimeout)
	if err := in.serve(); err != nil {
		in.stop()
		return nil, err
	}
	return in, nil
}

func (in *instance) serve() (err error) {
	for name, content := range in.scenario.files {
		if err := in.writeFile(name, content); err != nil {
			return err
		}
	}
	args := []string{"serve", "--ephemeral", "--log", "error"}
	if in.scenario.demo {
		args = []string{"demo", "--serve", "--rate", "0", "--contacts", "2000"}
	}
	if in.scenario.kafka {
		in.broker, err = kfake.NewCluster(kfake.NumBrokers(1), kfake.SeedTopics(partitions, topic))
		if err != nil {
			return err
		}
		args = append(args, "--trigger-hosts", in.broker.ListenAddrs()[0])
	}
	if in.scenario.posts {
		in.received.mails = map[string]string{}
		in.endpoint = httptest.NewServer(&in.received)
		args = append(args, "--trigger-hosts", in.endpoint.Listener.Addr().String())
	}
	in.server, err = served.Serve(in.command(append(args, "--http", "127.0.0.1:0")...))
	if err != nil {
		return err
	}
	in.address = strings.TrimPrefix(in.server.URL, "http://")
	return nil
}

func (in *instance) stop() {
	in.cancel()
	if in.server != nil {
		in.server.Kill()
	}
	if in.broker != nil {
		in.broker.Close()
	}
	if in.endpoint != nil {
		in.endpoint.Close()
	}
	_ = os.RemoveAll(in.dir)
}

// command runs the program without the user's profiles and variables, which could name another server.
func (in *instance) command(args ...string) *exec.Cmd {
	cmd := exec.CommandContext(in.ctx, in.program, args...)
	cmd.Dir = in.dir
	cmd.Env = []string{"HOME=" + in.dir, "TMPDIR=" + in.dir}
	return cmd
}

func (in *instance) writeFile(name, content string) error {
	if !filepath.IsLocal(name) {
		return fmt.Errorf("the file %s lies outside the scenario's folder", name)
	}
	path := filepath.Join(in.dir, name)
	if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
		return err
	}
	return os.WriteFile(path, []byte(content), 0o600)
}

// request sends a request to the server. The target begins with a slash.
func (in *instance) request(method, target string, header http.Header, body string) (outcome, error) {
	req, err := http.NewRequestWithContext(in.ctx, method, "http://"+in.address+target, strings.NewReader(body))
	if err != nil {
		return outcome{}, err
	}
	if header != nil {
		req.Header = header
	}
	res, err := http.DefaultTransport.RoundTrip(req) // it follows no redirect
	if err != nil {
		return outcome{}, err
	}
	defer res.Body.Close()
	answer, err := io.ReadAll(res.Body)
	if res.StatusCode != http.StatusOK {
		return outcome{status: res.Status, message: string(answer)}, err
	}
	return outcome{status: succeeded, answer: string(answer)}, err
}
