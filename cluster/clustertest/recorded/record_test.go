package recorded

import (
	"encoding/json"
	"flag"
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/musterdb/muster/cluster/clustertest/served"
)

var (
	program     = flag.String("program", "", "the program of a release, which TestRecord records")
	memberCount = flag.Int("members", 0, "TestRecord records a cluster of so many members instead of a single server")
)

// recorder runs the scripts on a release's program.
type recorder struct {
	t         *testing.T
	format    int
	work      string // for certificates, and the files that the scripts load
	members   []member
	variables variables
	running   []*served.Process
	url       string // of the first that runs
}

// TestRecord adds the recording of -program to testdata.
func TestRecord(t *testing.T) {
	if *program == "" {
		t.Skip("make record-data runs it")
	}
	receiver := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) {}))
	defer receiver.Close()
	r := &recorder{t: t, work: t.TempDir(), variables: variables{"receiver": receiver.URL}}
	r.findFormat()
	name := fmt.Sprintf("format-%02d.tar.zst", r.format)
	if *memberCount > 0 {
		name = fmt.Sprintf("cluster-%02d.tar.zst", r.format)
		r.nameMembers()
	}
	archive := filepath.Join("testdata", name)
	if _, err := os.Stat(archive); err == nil {
		t.Fatalf("%s exists, and a recording is kept for good", archive)
	}

	imaged := readScripts(t, scriptData{Format: r.format, Imaged: true, Cluster: *memberCount > 0})
	logged := readScripts(t, scriptData{Format: r.format, Cluster: *memberCount > 0})
	both := func(section string) []step { return slices.Concat(imaged[section], logged[section]) }
	hasBackup := r.format >= firstBackupFormat && *memberCount == 0

	dir := t.TempDir()
	r.create(dir)
	r.write(slices.Concat(imaged[sectionWrite], imaged[sectionBeforeRestart]))
	r.stop()
	r.start(dir)
	r.write(slices.Concat(logged[sectionWrite], both(sectionLater)))
	if *memberCount > 0 {
		r.stop()
	} else {
		r.kill()
	}
	if hasBackup {
		r.backUp(dir, both(sectionAfterBackup))
	}

	rec := recording{Format: r.format, Written: time.Now().UTC(), Members: r.members}
	rec.Data = r.interview(r.copyOf(dir), both(sectionRead), both(sectionChange))
	if hasBackup {
		rec.Backup = r.interview(r.restore(dir), both(sectionRead), both(sectionChange))
	}
	if t.Failed() {
		return
	}
	answers, err := json.MarshalIndent(rec, "", " ")
	must(t, err)
	must(t, os.WriteFile(filepath.Join(dir, answersFile), answers, 0o600))
	pack(t, dir, archive)
}

// findFormat has the program make a folder.
func (r *recorder) findFormat() {
	dir := r.t.TempDir()
	r.start(dir)
	r.stop()
	r.format = formatOf(r.t, filepath.Join(dir, dataFolder))
}

func (r *recorder) nameMembers() {
	r.run("admin", "certs", "--dir", "certs")
	for i := range *memberCount {
		r.members = append(r.members, member{Name: fmt.Sprint("n", i+1), Address: r.freeAddress()})
	}
}

func (r *recorder) freeAddress() string {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	must(r.t, err)
	defer l.Close()
	return l.Addr().String()
}

func (r *recorder) command(args ...string) *exec.Cmd {
	cmd := exec.Command(*program, args...)
	cmd.Dir = r.work
	// These are no flags, because the first releases lack the second.
	cmd.Env = []string{"HOME=" + r.work, "MUSTER_URL=" + r.url, "MUSTER_TRIGGER_HOSTS=" + strings.TrimPrefix(r.variables["receiver"], "http://")}
	return cmd
}

func (r *recorder) run(args ...string) string {
	r.t.Helper()
	out, err := r.command(args...).CombinedOutput()
	if err != nil {
		r.t.Errorf("muster %q: %v\n%s", args, err, out)
	}
	return string(out)
}

// launch starts a server without waiting for it, and returns its URL.
func (r *recorder) launch(data string, flags ...string) string {
	address := r.freeAddress()
	p, err := served.Launch(r.command(append([]string{"serve", "--data", data, "--http", address}, flags...)...))
	must(r.t, err)
	r.t.Cleanup(p.Kill)
	if r.running = append(r.running, p); len(r.running) == 1 {
		r.url = "http://" + address
	}
	return "http://" + address
}

func (r *recorder) launchMember(dir string, m member, flags ...string) string {
	return r.launch(filepath.Join(dir, m.Name), append(flags, "--name", m.Name, "--peer", m.Address, "--certs", "certs")...)
}

func (r *recorder) awaitReady(url string) {
	eventually(r.t, "the release to serve", func() error {
		for _, p := range r.running {
			if !p.IsRunning() {
				r.t.Fatalf("the release does not start:\n%s", p.Log())
			}
		}
		return readiness(r.t, url)
	})
}

// create is the first start.
func (r *recorder) create(dir string) {
	if r.members == nil {
		r.start(dir)
		return
	}
	r.awaitReady(r.launchMember(dir, r.members[0]))
	r.run("admin", "init")
	for _, m := range r.members[1:] {
		r.awaitReady(r.launchMember(dir, m, "--join", r.members[0].Address))
	}
	r.run("admin", "status", "--wait")
}

// start serves the data folder in dir, or those of the members.
func (r *recorder) start(dir string) {
	var urls []string
	for _, m := range r.members {
		urls = append(urls, r.launchMember(dir, m))
	}
	if r.members == nil {
		urls = append(urls, r.launch(filepath.Join(dir, dataFolder)))
	}
	for _, url := range urls {
		r.awaitReady(url)
	}
}

func (r *recorder) stop() {
	for _, p := range r.running {
		must(r.t, p.Signal(syscall.SIGTERM))
	}
	for _, p := range r.running {
		if err := p.Wait(); err != nil {
			r.t.Fatalf("the release has stopped with %v:\n%s", err, p.Log())
		}
	}
	r.running = nil
}

func (r *recorder) kill() {
	for _, p := range r.running {
		p.Kill()
	}
	r.running = nil
}

func (r *recorder) copyOf(dir string) string {
	copied := r.t.TempDir()
	must(r.t, os.CopyFS(copied, os.DirFS(dir)))
	return copied
}

// backUp adds a backup to dir. It works on copies and in another place: a server remembers its store, and would go on writing to it.
func (r *recorder) backUp(dir string, afterwards []step) {
	copied := r.copyOf(dir)
	backup := filepath.Join(copied, backupFolder)
	r.start(copied)
	if r.format < firstStoreFormat {
		r.run("backup", "--to", backup)
	} else {
		r.run("admin", "backup", "--to", backup)
	}
	r.write(afterwards)
	r.stop()
	must(r.t, os.Rename(backup, filepath.Join(dir, backupFolder)))
}

// restore returns a folder for start.
func (r *recorder) restore(dir string) string {
	restored := r.t.TempDir()
	backup, data := r.copyOf(filepath.Join(dir, backupFolder)), filepath.Join(restored, dataFolder)
	if r.format < firstStoreFormat {
		must(r.t, os.Rename(backup, data))
	} else {
		r.run("admin", "backup", "restore", "--from", backup, "--data", data)
	}
	return restored
}

var secret = regexp.MustCompile(`ms[tk]_[\w-]+`)

// write runs steps that store something.
func (r *recorder) write(steps []step) {
	for _, s := range steps {
		req := s.request(r.variables)
		kept := s.base + "." + s.options["keep"]
		switch {
		case s.has("file"):
			must(r.t, os.WriteFile(filepath.Join(r.work, s.options["file"]), []byte(s.text+"\n"), 0o600))
		case s.has("wait"):
			time.Sleep(time.Duration(number(r.t, s.options["wait"])) * time.Second)
		case strings.HasPrefix(s.text, "WATCH"):
			res := req.post(r.t, r.url)
			_, r.variables[kept] = readWatch(r.t, res.Body)
			res.Body.Close()
		case s.has("shell"), s.has("keep"):
			r.variables[kept] = secret.FindString(r.run("query", "--base", s.base, "-c", req.Body))
		default:
			r.expect(s, req, req.write(r.t, r.url))
		}
		if s.has("keep") && r.variables[kept] == "" {
			r.t.Errorf("%s gave nothing to keep", req)
		}
	}
}

// expect keeps a mistake in a script from being recorded as the release's answer.
func (r *recorder) expect(s step, req request, a answer) exchange {
	if failed := a.Status >= http.StatusBadRequest; failed != s.has("fails") && !s.has("may-fail") {
		r.t.Errorf("%s\nanswers %d %.400s", req, a.Status, a.body)
	}
	return exchange{req, a}
}

// interview records what the release answers about the data in dir, which it changes.
func (r *recorder) interview(dir string, reads, changes []step) (said transcript) {
	ask := func(steps []step, send func(request, *testing.T, string) answer) (all []exchange) {
		for _, s := range steps {
			req := s.request(r.variables)
			all = append(all, r.expect(s, req, send(req, r.t, r.url)))
		}
		return all
	}
	r.start(dir)
	defer r.kill()
	said.Reads = ask(reads, request.read)
	said.Changes = ask(changes, request.write)
	said.ReadsChanged = ask(slices.DeleteFunc(slices.Clone(reads), func(s step) bool { return s.has("once") }), request.read)
	return said
}
