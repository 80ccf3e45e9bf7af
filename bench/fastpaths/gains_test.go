//go:build unix

package fastpaths

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"math"
	"os"
	"runtime"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/apache/arrow/go/v17/arrow"

	"github.com/musterdb/muster/cluster/api"
	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/query/fastpath"
)

var dataFolder = flag.String("data", "", "the data folder of a stopped server with the bases big and small; without it nothing is measured")

const (
	// asOf is the default clock of muster gen.
	asOf = " AS OF '2026-11-22 00:00:00Z'"
	// warmUps are enough runs to fill the result cache and the node codes.
	warmUps = 3
	turns   = 3
	// leastTurn is the CPU time for which a quick statement is repeated.
	leastTurn = 30 * time.Millisecond
	// maxGain is how many times as long a run without the path may take before it is cancelled.
	maxGain = 10
)

// caches answer a statement that comes again, so each is off unless it is measured itself.
var caches = []fastpath.Path{fastpath.ResultCache, fastpath.PointQuery}

var errTooSlow = errors.New("too slow")

// readStatements returns the statements of each path. In the file they follow a line with the path's name in square brackets.
func readStatements(t *testing.T) map[fastpath.Path][]string {
	text, err := os.ReadFile("testdata/statements.txt")
	if err != nil {
		t.Fatal(err)
	}
	byPath := map[fastpath.Path][]string{}
	var path fastpath.Path
	for _, line := range strings.Split(string(text), "\n") {
		switch {
		case strings.HasPrefix(line, "["):
			path = fastpath.Path(strings.Trim(line, "[]"))
		case line != "" && !strings.HasPrefix(line, "--"):
			byPath[path] = append(byPath[path], line)
		}
	}
	return byPath
}

func TestEveryPathHasStatements(t *testing.T) {
	byPath := readStatements(t)
	for _, path := range fastpath.All {
		if len(byPath[path]) == 0 {
			t.Errorf("testdata/statements.txt has no statement for the fast path %q", path)
		}
		delete(byPath, path)
	}
	for path := range byPath {
		t.Errorf("testdata/statements.txt has statements for %q, which is no fast path", path)
	}
}

// TestGains logs how many times as much CPU time each statement takes without its path.
func TestGains(t *testing.T) {
	if *dataFolder == "" {
		t.Skip("needs -data")
	}
	n, err := node.Open(node.Config{Dir: *dataFolder, Leaves: 256 << 20})
	if err != nil {
		t.Fatal(err)
	}
	defer func() {
		if err := n.Close(context.Background()); err != nil {
			t.Error(err)
		}
	}()
	session := api.New(n, api.Config{}).Local()
	byPath := readStatements(t)
	for _, path := range fastpath.All {
		t.Run(string(path), func(t *testing.T) {
			for _, text := range byPath[path] {
				gain, err := newComparison(session, path, text).measure(t.Context())
				if err != nil {
					t.Errorf("%s: %v", text, err)
					continue
				}
				t.Logf("%s: %s", gain, text)
			}
		})
	}
}

// comparison is one statement, to be run with and without one path.
type comparison struct {
	session *api.Session
	request api.Request
	path    fastpath.Path
	off     []fastpath.Path // in both kinds of runs
}

func newComparison(session *api.Session, path fastpath.Path, text string) comparison {
	c := comparison{session: session, request: api.Request{Base: "big", Text: text + asOf}, path: path}
	c.off = slices.DeleteFunc(slices.Clone(caches), func(cache fastpath.Path) bool { return cache == path })
	switch path {
	case fastpath.PointQuery: // it takes no clock
		c.request.Text = text
	case fastpath.SharedProgram: // it saves a fixed time for each shard, which only a small base shows
		c.request.Base = "small"
	}
	return c
}

// measure returns the ratio of the least times of some turns, in words.
func (c comparison) measure(ctx context.Context) (string, error) {
	var err error
	asked := fastpath.Without(c.off, func() {
		for i := 0; i < warmUps && err == nil; i++ {
			_, err = c.session.Query(ctx, c.request, discard{})
		}
	})
	if err != nil {
		return "", err
	}
	if !slices.Contains(asked, c.path) {
		return "", fmt.Errorf("it does not ask for the path, only for %q", asked)
	}
	with, without := time.Duration(math.MaxInt64), time.Duration(math.MaxInt64)
	for range turns {
		took, err := c.turn(ctx, c.off)
		if err != nil {
			return "", err
		}
		with = min(with, took)
		bounded, cancel := withCPULimit(ctx, max(time.Second, maxGain*with))
		took, err = c.turn(bounded, append(slices.Clone(c.off), c.path))
		cancel()
		switch {
		case errors.Is(context.Cause(bounded), errTooSlow):
			return fmt.Sprintf("more than %d times %v", maxGain, with.Round(time.Microsecond)), nil
		case err != nil:
			return fmt.Sprintf("%v, and without the path it fails (%v)", with.Round(time.Microsecond), err), nil
		}
		without = min(without, took)
	}
	return fmt.Sprintf("%.2f times %v", float64(without)/float64(with), with.Round(time.Microsecond)), nil
}

// turn returns the mean CPU time of a run.
func (c comparison) turn(ctx context.Context, off []fastpath.Path) (mean time.Duration, err error) {
	fastpath.Without(off, func() {
		began := cpuTime()
		for runs, took := 1, time.Duration(0); took < leastTurn && err == nil; runs++ {
			_, err = c.session.Query(ctx, c.request, discard{})
			took = cpuTime() - began
			mean = took / time.Duration(runs)
		}
	})
	return mean, err
}

// withCPULimit returns a context that ends with errTooSlow once the process has used so much more CPU time.
func withCPULimit(parent context.Context, limit time.Duration) (context.Context, func()) {
	ctx, cancel := context.WithCancelCause(parent)
	end := cpuTime() + limit
	go func() {
		for left := limit; left > 0; left = end - cpuTime() {
			select {
			case <-ctx.Done():
				return
			case <-time.After(max(left/time.Duration(runtime.GOMAXPROCS(0)), leastTurn)):
			}
		}
		cancel(errTooSlow)
	}()
	return ctx, func() { cancel(nil) }
}

// cpuTime is that of the whole process. Unlike the elapsed time, it hardly depends on what else the machine does.
func cpuTime() time.Duration {
	var usage syscall.Rusage
	_ = syscall.Getrusage(syscall.RUSAGE_SELF, &usage) // fails only for other arguments
	return time.Duration(usage.Utime.Nano() + usage.Stime.Nano())
}

// discard is an api.Sink.
type discard struct{}

func (discard) Begin(*arrow.Schema) error { return nil }
func (discard) Record(arrow.Record) error { return nil }
func (discard) Message(string) error      { return nil }
