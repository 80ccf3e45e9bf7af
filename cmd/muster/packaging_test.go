package main

import (
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/alecthomas/kong"
)

func TestPackagingNamesTheVersion(t *testing.T) {
	t.Parallel()
	named := regexp.MustCompile(`(?:muster[:_]|main.version=|The version is |muster version |\nversion = "|"version": ")(\d+\.\d+\.\d+)`)
	for _, name := range []string{
		"packaging/Containerfile", "packaging/compose.yaml", "packaging/kubernetes.yaml", "../../docs/how-to/install.md", "../../README.md",
		"../../engine/tabular/internal/parquetout/writer.go", "../../cluster/client/python/pyproject.toml", "../../cluster/client/ts/package.json",
	} {
		found := named.FindAllStringSubmatch(readPage(t, name), -1)
		if len(found) == 0 || slices.ContainsFunc(found, func(m []string) bool { return m[1] != release }) {
			t.Errorf("%s has %q, and the version is %s", name, found, release)
		}
	}
	mustSay(t, readPage(t, "../../docs/CHANGELOG.md"), "\n## "+release)
	if got := shortRevision(strings.Repeat("a", 40) + modified); got != "aaaaaaaaaaaa-modified" {
		t.Errorf("a tree with changes is shown as %s", got)
	}
}

// TestPackagingUsesOptionsThatExist: a variable with a wrong name would be ignored without a word.
func TestPackagingUsesOptionsThatExist(t *testing.T) {
	t.Parallel()
	parser, err := newParser(new(cli))
	if err != nil {
		t.Fatal(err)
	}
	var known []string
	kong.Visit(parser.Model, func(node kong.Visitable, next kong.Next) error {
		if flag, ok := node.(*kong.Flag); ok {
			known = append(append(known, flag.Name), flag.Envs...)
		}
		return next(nil)
	})
	for name, option := range map[string]string{
		"muster.conf": `(?m)^(?:# )?([a-z-]+) = `, "muster.service": ` --([a-z-]+)`, "Containerfile": `(MUSTER_\w+)`,
		"compose.yaml": `(MUSTER_\w+)| --([a-z-]+)`, "kubernetes.yaml": `(MUSTER_\w+)| --([a-z-]+)`,
	} {
		found := regexp.MustCompile(option).FindAllStringSubmatch(readPage(t, "packaging/"+name), -1)
		if len(found) == 0 {
			t.Errorf("%s has no option", name)
		}
		for _, m := range found {
			if used := strings.Join(m[1:], ""); !slices.Contains(known, used) {
				t.Errorf("%s has %s, which is no option", name, used)
			}
		}
	}
	mustSay(t, muster(t, exitOK, "serve", "--check", "--config", "packaging/muster.conf"), "valid")
}
