package main

import (
	"cmp"
	"encoding/json"
	"fmt"
	"runtime"
	"runtime/debug"
	"strings"

	"github.com/musterdb/muster/query/calendar"
	"github.com/musterdb/muster/storage/kernel"
)

// release is the version of the packages. The Makefile reads it from this line, and docs/CHANGELOG.md has a heading for it.
const release = "0.4.0"

// version is what the program calls itself. `make packages` and the Containerfile set it to release at link time.
var version = release + "-dev"

// commit is set at link time by the Makefile and the Containerfile, which also build where Go notes none.
var commit string

// modified follows the commit of a tree that had changes.
const modified = "-modified"

// versionCmd prints the version.
type versionCmd struct {
	JSON bool `help:"Print as JSON, with build and kernels."`
}

// Help is the example that --help shows.
func (versionCmd) Help() string { return "Example:\n  muster version --json" }

// Run prints the version.
func (c *versionCmd) Run(io streams) error {
	if !c.JSON {
		_, err := fmt.Fprintf(io.out, "muster %s (commit %s, %s %s/%s)\n", version, shortRevision(revision()), runtime.Version(), runtime.GOOS, runtime.GOARCH)
		return err
	}
	enc := json.NewEncoder(io.out)
	enc.SetIndent("", "  ")
	return enc.Encode(map[string]string{
		"version": version, "go": runtime.Version(), "os": runtime.GOOS, "arch": runtime.GOARCH,
		"revision": revision(), "kernels": kernel.Implementation(), "timezones": calendar.Tables(),
	})
}

// revision returns the commit that the program was built from. Go notes it where it builds in a clone.
func revision() string {
	noted := map[string]string{}
	if info, ok := debug.ReadBuildInfo(); ok {
		for _, s := range info.Settings {
			noted[s.Key] = s.Value
		}
	}
	if commit == "" && noted["vcs.modified"] == "true" {
		return noted["vcs.revision"] + modified
	}
	return cmp.Or(commit, noted["vcs.revision"], "unknown")
}

func shortRevision(full string) string {
	hash := strings.TrimSuffix(full, modified)
	return fmt.Sprintf("%.12s%s", hash, full[len(hash):])
}
