package transport

import (
	"flag"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

var rewrite = flag.Bool("rewrite", false, "copy this package into the module of the small client")

const (
	copyDir    = "../../go/internal/transport"
	copyHeader = "// Code generated from cluster/client/internal/transport by go test -rewrite. DO NOT EDIT.\n\n"
)

func sourcesIn(dir string) []string {
	names, _ := fs.Glob(os.DirFS(dir), "*.go") // the pattern is valid
	return slices.DeleteFunc(names, func(name string) bool { return strings.HasSuffix(name, "_test.go") })
}

func TestSmallClientHasThisTransport(t *testing.T) {
	for _, name := range sourcesIn(".") {
		source, err := os.ReadFile(name)
		if err != nil {
			t.Fatal(err)
		}
		path, want := filepath.Join(copyDir, name), copyHeader+string(source)
		if *rewrite {
			if err := os.WriteFile(path, []byte(want), 0o644); err != nil {
				t.Fatal(err)
			}
		}
		if got, _ := os.ReadFile(path); string(got) != want {
			t.Errorf("%s is out of date; run go test ./cluster/client/internal/transport -rewrite", path)
		}
	}
	if copies, sources := sourcesIn(copyDir), sourcesIn("."); !slices.Equal(copies, sources) {
		t.Errorf("the copy has %v, want %v", copies, sources)
	}
}
