package main

import (
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/alecthomas/kong"
)

// TestOptions: an option comes from the command line, else the environment, else the file. Each round the server refuses
// the address that counts.
func TestOptions(t *testing.T) {
	dir := t.TempDir()
	s := &shopBase{t, "", dir}
	path := s.file("muster.conf", "# the frontend\n\nhttp = 10.0.0.3:1\nslow=5s\n")
	serve := func(args ...string) string {
		t.Helper()
		return muster(t, exitBadOptions, append([]string{"serve", "--ephemeral"}, args...)...)
	}
	mustSay(t, serve("--config", path), "10.0.0.3:1 can be reached")
	t.Setenv("MUSTER_HTTP", "10.0.0.2:1")
	mustSay(t, serve("--config", path), "10.0.0.2:1 can be reached")
	mustSay(t, serve("--config", path, "--http", "10.0.0.1:1"), "10.0.0.1:1 can be reached")
	for text, want := range map[string]string{
		"htp = 1": `"htp", which is none`, "config = a": `"config", which is none`, "http": "line 1 is not one of name = value",
		"slow = 1s\nslow = 2s": "line 2", "slow = soon": "slow",
	} {
		mustSay(t, serve("--config", s.file("bad.conf", text)), want)
	}
	mustSay(t, serve("--config", filepath.Join(dir, "none")), "none", "no such file")
}

// TestCacheOption: the size of the result cache is read wherever it stands.
func TestCacheOption(t *testing.T) {
	s := &shopBase{t, "", t.TempDir()}
	read := func(args ...string) (c cli) {
		t.Helper()
		parser := kong.Must(&c, kong.Configuration(optionsFile), kong.Vars{"leaves": "256"})
		if _, err := parser.Parse(args); err != nil {
			t.Fatal(err)
		}
		return c
	}
	got := []int{read("serve", "--cache", "1").Serve.Leaves, read("bench", "--cache", "2").Bench.Leaves,
		read("serve", "--config", s.file("muster.conf", "cache = 3")).Serve.Leaves}
	t.Setenv("MUSTER_CACHE", "4")
	if got = append(got, read("serve").Serve.Leaves); !slices.Equal(got, []int{1, 2, 3, 4}) {
		t.Errorf("the flags of serve and bench, the file and the environment give %v", got)
	}
	if _, err := optionsFile(strings.NewReader("cache = 1\ncache = 2")); err == nil {
		t.Error("a file may give an option twice")
	}
}

// TestEphemeralInAnEnvironment: a server that is to keep nothing leaves the folder alone that the environment names.
func TestEphemeralInAnEnvironment(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "data")
	t.Setenv("MUSTER_DATA", dir)
	out := muster(t, exitBadOptions, "serve", "--ephemeral", "--http", "10.0.0.1:1")
	if strings.Contains(out, "together") {
		t.Errorf("the environment stands in the way: %s", out)
	}
	mustSay(t, muster(t, exitBadOptions, "serve", "--ephemeral", "--data", dir+"2"), "together")
}
