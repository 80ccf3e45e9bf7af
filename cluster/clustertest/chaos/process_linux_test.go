package chaos

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"strconv"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/musterdb/muster/cluster/clustertest/served"
)

// Each node has a loopback address of its own, so nobody takes its ports while it is down.
const (
	httpPort  = ":17070"
	peerPort  = ":17071"
	proxyPort = ":17072"
)

const (
	base           = "chaos"
	requestTimeout = 30 * time.Second
)

// process is one node, running or not.
type process struct {
	t                  *testing.T
	name, host, binary string
	data, log          string
	flags              []string

	// A node on another machine has these, and no command.
	remote string // its URL
	client *http.Client

	*served.Process // of its last start
	pid             atomic.Int64
	serving         atomic.Bool // clients go to it, as behind a load balancer that asks /readyz
}

func (p *process) url() string { return cmp.Or(p.remote, "http://"+p.host+httpPort) }

func (p *process) command(ctx context.Context, args ...string) *exec.Cmd {
	cmd := exec.CommandContext(ctx, p.binary, args...)
	cmd.Env = append(os.Environ(), "MUSTER_URL="+p.url(), "MUSTER_BASE="+base)
	cmd.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	return cmd
}

// run runs a command of muster against this node.
func (p *process) run(args ...string) (string, error) {
	ctx, cancel := context.WithTimeout(p.t.Context(), 3*time.Minute)
	defer cancel()
	out, err := p.command(ctx, args...).CombinedOutput()
	if err != nil {
		err = fmt.Errorf("muster %s at %s: %w\n%s", strings.Join(args, " "), p.name, err, out)
	}
	return string(out), err
}

func (p *process) admin(args ...string) string {
	p.t.Helper()
	out, err := p.run(append([]string{"admin"}, args...)...)
	must(p.t, err)
	return out
}

// launch starts the process without waiting for it.
func (p *process) launch() {
	log, err := os.OpenFile(p.log, os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o600)
	must(p.t, err)
	cmd := p.command(context.Background(), append([]string{"serve", "--data", p.data, "--http", p.host + httpPort}, p.flags...)...)
	cmd.Stdout, cmd.Stderr = log, log
	started, err := served.Launch(cmd)
	must(p.t, err)
	go func() {
		<-started.Exited()
		log.Close()
	}()
	p.Process = started
	p.pid.Store(int64(started.PID()))
}

// start starts nodes side by side and waits until they are ready.
func start(nodes ...*process) {
	for _, p := range nodes {
		p.launch()
	}
	awaitReady(nodes...)
}

func awaitReady(nodes ...*process) {
	for _, p := range nodes {
		eventually(p.t, p.name+" to be ready", func() error {
			if !p.alive() {
				p.t.Fatalf("%s does not start", p.name)
			}
			_, err := p.get("/readyz")
			return err
		})
		p.serving.Store(true)
	}
}

func (p *process) alive() bool { return p.Process != nil && p.IsRunning() }

func (p *process) kill() {
	if p.serving.Swap(false) && !p.alive() {
		p.t.Errorf("%s has ended by itself: %v", p.name, p.Wait())
	}
	if p.alive() {
		p.Kill()
	}
}

// stop ends the process as a service manager does. Clients are not warned.
func (p *process) stop() {
	p.Signal(syscall.SIGTERM)
	select {
	case <-p.Exited():
	case <-time.After(90 * time.Second):
		p.Signal(syscall.SIGQUIT) // for the stacks in its log
		<-p.Exited()
	}
	p.serving.Store(false)
	if p.Wait() != nil {
		p.t.Fatalf("%s stopped with %v", p.name, p.Wait())
	}
}

// mebibytes returns a line of /proc/PID/status, such as VmRSS.
func (p *process) mebibytes(field string) int {
	mebibytes, err := mebibytesOf(int(p.pid.Load()), field)
	must(p.t, err)
	return mebibytes
}

func mebibytesOf(pid int, field string) (int, error) {
	status, err := os.ReadFile(fmt.Sprintf("/proc/%d/status", pid))
	if err != nil {
		return 0, err
	}
	_, rest, _ := strings.Cut(string(status), field+":")
	var kB int
	_, err = fmt.Sscan(rest, &kB)
	return kB >> 10, err
}

var httpClient = &http.Client{Timeout: slack(requestTimeout), Transport: &http.Transport{MaxIdleConnsPerHost: 1024}}

// refusal is an answer other than 200.
type refusal struct {
	status           int
	retryAfter, body string
}

func (r *refusal) Error() string { return fmt.Sprintf("%d %.400s", r.status, r.body) }

func hasStatus(err error, status int) bool {
	r, ok := errors.AsType[*refusal](err)
	return ok && r.status == status && (status != http.StatusTooManyRequests || r.retryAfter != "")
}

func (p *process) request(ctx context.Context, method, path string, header http.Header, body string) (string, error) {
	req, err := http.NewRequestWithContext(ctx, method, p.url()+path, strings.NewReader(body))
	if err != nil {
		return "", err
	}
	req.Header = header
	resp, err := cmp.Or(p.client, httpClient).Do(req)
	if err != nil {
		return "", err
	}
	defer resp.Body.Close()
	answer, err := io.ReadAll(resp.Body)
	// No caller may take a fault of Muster for an unknown outcome.
	if resp.StatusCode == http.StatusInternalServerError {
		p.t.Errorf("%s answers %.200q with %.400s", p.name, body, answer)
	}
	if resp.StatusCode != http.StatusOK {
		err = fmt.Errorf("%s: %w", p.name, &refusal{resp.StatusCode, resp.Header.Get("Retry-After"), string(answer)})
	}
	return string(answer), err
}

func (p *process) get(path string) (string, error) {
	return p.request(p.t.Context(), http.MethodGet, path, nil, "")
}

// query returns an answer as CSV without its header. parameters are those of the URL.
func (p *process) query(ctx context.Context, statement string, parameters ...string) (string, error) {
	answer, err := p.request(ctx, http.MethodPost, "/v1/query?"+strings.Join(append(parameters, "format=csv", "base="+base), "&"), nil, statement)
	_, rows, _ := strings.Cut(answer, "\n")
	return strings.TrimSpace(rows), err
}

func (p *process) number(ctx context.Context, statement string, parameters ...string) (int, error) {
	answer, err := p.query(ctx, statement, parameters...)
	if err != nil {
		return 0, err
	}
	n, err := strconv.Atoi(answer)
	if err != nil {
		p.t.Errorf("%s answers %q to %s", p.name, answer, statement)
	}
	return n, err
}

// ask is query for a statement that must succeed.
func (p *process) ask(statement string, parameters ...string) string {
	p.t.Helper()
	answer, err := p.query(p.t.Context(), statement, parameters...)
	if err != nil {
		p.t.Fatalf("%s: %v", statement, err)
	}
	return answer
}

// send posts CSV to a path below /v1/bases/. The key may be empty.
func (p *process) send(ctx context.Context, path, key, rows string) error {
	_, err := p.request(ctx, http.MethodPost, "/v1/bases/"+path, http.Header{"Content-Type": {"text/csv"}, "Muster-Batch": {key}}, rows)
	return err
}
