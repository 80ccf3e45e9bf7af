package main

import (
	"bufio"
	"context"
	"io"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/musterdb/muster/cluster/client"
	"github.com/musterdb/muster/storage/testseed"
)

// TestDemoHasLiveSegments runs the WATCH that the demo suggests: somebody enters within half a minute.
func TestDemoHasLiveSegments(t *testing.T) {
	testseed.SkipIfQuick(t)
	banner, notes := io.Pipe()
	go func() {
		run(t.Context(), []string{"demo", "--serve", "--contacts", "2000", "--http", "127.0.0.1:0"}, streams{out: io.Discard, err: notes})
		notes.Close()
	}()
	t.Cleanup(func() { io.Copy(io.Discard, banner) })
	said, _ := bufio.NewReader(banner).ReadString(';')
	found := regexp.MustCompile(`(?s)served at (\S+).*(WATCH .*)`).FindStringSubmatch(said)
	if found == nil {
		t.Fatalf("the demo says %s", said)
	}
	if got := muster(t, exitOK, "query", "--url", found[1], "--base", demoBase, "--format", "csv", "-c", "SHOW SEGMENTS"); strings.Count(got, ",live,") != 5 {
		t.Errorf("the segments are\n%s", got)
	}
	ctx, cancel := context.WithTimeout(t.Context(), 30*time.Second)
	defer cancel()
	c, _ := client.New(found[1])
	watch, err := c.Watch(ctx, demoBase, found[2])
	if err != nil {
		t.Fatal(err)
	}
	defer watch.Close()
	for line := new(client.WatchLine); !line.Entered(); {
		if line, err = watch.Next(); err != nil {
			t.Fatalf("nobody enters: %v", err)
		}
	}
}
