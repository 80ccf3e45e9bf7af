package scenario

import (
	"cmp"
	"flag"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/musterdb/muster/cluster/clustertest/fixture"
	"github.com/musterdb/muster/storage/testseed"
)

var rewrite = flag.Bool("rewrite", false, "write the answers into the scripts, except those marked as right")

const defaultBase = "shop"

func TestScripts(t *testing.T) {
	files, err := filepath.Glob("testdata/*/*.txt")
	if err != nil || len(files) == 0 {
		t.Fatal("no scripts", err)
	}
	prepareParquet(t)
	for _, file := range testseed.Sample(t, files) {
		name := strings.TrimSuffix(strings.TrimPrefix(filepath.ToSlash(file), "testdata/"), ".txt")
		path, err := filepath.Abs(file)
		if err != nil {
			t.Fatal(err)
		}
		t.Run(name, func(t *testing.T) { playFile(t, path, strings.HasPrefix(name, "open/")) })
	}
}

func playFile(t *testing.T, path string, isOpen bool) {
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	blocks, err := parseScript(string(text))
	if err != nil {
		t.Fatal(err)
	}
	if isOpen != slices.ContainsFunc(blocks, func(b *block) bool { return b.isOpen }) {
		t.Fatalf("a script belongs in open/ exactly if it has a block with %q and %q", rightMark, todayMark)
	}
	if isOpen {
		testseed.SkipIfQuick(t)
	}
	t.Chdir(t.TempDir()) // so that statements name their files as users do
	fixture.InVirtualTime(t, func(t *testing.T) { play(t, filepath.Base(path), blocks) })
	if *rewrite {
		if err := os.WriteFile(path, []byte(formatScript(blocks)), 0o600); err != nil {
			t.Fatal(err)
		}
	}
}

func play(t *testing.T, name string, blocks []*block) {
	blocks = slices.DeleteFunc(slices.Clone(blocks), func(b *block) bool { return b.command == "" })
	r := &runner{t: t, jobs: map[string]*job{}, backups: map[string]string{}}
	for _, b := range blocks {
		if err := checkUsage(b); err != nil {
			t.Fatalf("%s:%d: %v", name, b.line, err)
		}
		r.needsDisk = r.needsDisk || commands[b.command].needsDisk
	}
	if blocks[0].command != "start" {
		blocks = slices.Insert(blocks, 0, &block{command: "start"})
	}
	for _, b := range blocks {
		got := r.execute(b)
		if *rewrite {
			b.expected = got
		}
		if err := b.judge(got); err != nil {
			t.Errorf("%s:%d: %s: %v", name, b.line, b.command, err)
		}
	}
	for jobName := range r.jobs {
		t.Errorf("%s: the job %s has no finish", name, jobName)
	}
}

// command is what a block can do. An error that run returns is part of the answer.
type command struct {
	run       func(*call) error
	words     int
	options   string // separated by blanks; every command also has find
	needsDisk bool
}

const clientOptions = "node base token job hold "

var commands = map[string]command{
	"start":    {run: (*call).start, options: "nodes spread timezone"},
	"sql":      {run: (*call).sql, options: clientOptions + "show columns"},
	"cut":      {run: (*call).cutOff, options: "node base"},
	"psql":     {run: (*call).psql, options: "node base token job dialect"},
	"http":     {run: (*call).request, words: 2, options: clientOptions + "type key"},
	"webhook":  {run: (*call).webhook, words: 1, options: clientOptions + "topic at path"},
	"file":     {run: (*call).writeFile, words: 1},
	"pipe":     {run: (*call).writePipe, words: 1},
	"wait":     {run: (*call).wait, words: 1},
	"finish":   {run: (*call).finish, words: 1},
	"receiver": {run: (*call).setReceiver, options: "status delay path"},
	"mails":    {run: (*call).mails, options: "after"},
	"restart":  {run: (*call).restart, options: "folder", needsDisk: true},
	"kill":     {run: (*call).kill, needsDisk: true},
	"disk":     {run: (*call).searchDisks, needsDisk: true},
	"backup":   {run: (*call).backUp, options: "name node job", needsDisk: true},
	"rollback": {run: (*call).rollBack, options: "backup as show node base job", needsDisk: true},
	"restore":  {run: (*call).restore, needsDisk: true},
}

func checkUsage(b *block) error {
	cmd, exists := commands[b.command]
	if !exists {
		return fmt.Errorf("there is no command %q; see docs/contributing/scripts.md", b.command)
	}
	if len(b.words) != cmd.words {
		return fmt.Errorf("%s takes %d words besides its options, and has %q", b.command, cmd.words, b.words)
	}
	known := strings.Fields(cmd.options + " find")
	for name := range b.options {
		if !slices.Contains(known, name) {
			return fmt.Errorf("%s has no option %s, only %q", b.command, name, known)
		}
	}
	if b.options["hold"] != "" && b.options["job"] == "" {
		return fmt.Errorf("%s can be held only as a job; add job=NAME", b.command)
	}
	return nil
}

// runner is the state of one script.
type runner struct {
	t         *testing.T
	needsDisk bool
	servers   *servers
	inbox     *inbox
	jobs      map[string]*job
	backups   map[string]string // ids, by the names that the script gave them
	secrets   sync.Map          // of sources and tokens, by name; jobs use them too
}

// call is a block while it runs.
type call struct {
	*runner
	*block
	transport http.RoundTripper
	out       strings.Builder
}

func (r *runner) execute(b *block) string {
	c := &call{runner: r, block: b}
	if r.servers != nil {
		c.transport = r.servers.transport
	}
	if b.options["job"] != "" {
		return c.startJob()
	}
	return c.answer()
}

func (c *call) answer() string {
	if err := commands[c.command].run(c); err != nil {
		c.printError(err)
	}
	answer := withoutEmptyLines(c.out.String())
	pattern := c.options["find"]
	if pattern == "" {
		return answer
	}
	// An error stays visible, or a statement that fails would pass for one that lacks the text.
	found := regexp.MustCompile(pattern+`|(?m:^error:)`).FindAllString(answer, -1)
	return cmp.Or(strings.Join(slices.Compact(found), "\n"), "not found")
}

func (c *call) println(values ...any) { fmt.Fprintln(&c.out, values...) }

func (c *call) base() string { return cmp.Or(c.options["base"], defaultBase) }

func (c *call) check(err error) {
	if err != nil {
		c.t.Fatalf("line %d: %v", c.line, err)
	}
}

func (c *call) number(option string, otherwise int) int {
	n, err := strconv.Atoi(cmp.Or(c.options[option], strconv.Itoa(otherwise)))
	c.check(err)
	return n
}

func (c *call) duration(text string) time.Duration {
	d, err := time.ParseDuration(cmp.Or(text, "0"))
	c.check(err)
	return d
}

var variable = regexp.MustCompile(`\$\{(receiver|now|unix)([+-]\w+)?\}`)

func (c *call) expand(text string) string {
	return variable.ReplaceAllStringFunc(text, func(use string) string {
		parts := variable.FindStringSubmatch(use)
		instant := time.Now().Add(c.duration(parts[2])).UTC()
		switch parts[1] {
		case "now":
			return instant.Format("2006-01-02T15:04:05.000Z")
		case "unix":
			return strconv.FormatInt(instant.Unix(), 10)
		}
		return c.inbox.receiver.URL
	})
}

func (c *call) wait() error {
	time.Sleep(c.duration(c.words[0]))
	return nil
}

func (c *call) writeFile() error {
	c.check(os.MkdirAll(filepath.Dir(c.words[0]), 0o700))
	return os.WriteFile(c.words[0], []byte(c.expand(c.input)+"\n"), 0o600)
}

// writePipe makes a name lead to a new pipe, as /dev/stdin does in each process. The input must fit the pipe's buffer.
func (c *call) writePipe() error {
	reader, writer, err := os.Pipe()
	c.check(err)
	c.t.Cleanup(func() { reader.Close() })
	defer writer.Close()
	_, err = io.WriteString(writer, c.expand(c.input)+"\n")
	c.check(err)
	c.check(os.RemoveAll(c.words[0]))
	return os.Symlink(fmt.Sprint("/dev/fd/", reader.Fd()), c.words[0])
}
