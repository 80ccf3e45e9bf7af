package house

import (
	"go/ast"
	"go/token"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// upgradePage, and the pages whose names begin with stepsPrefix, are the only pages for users besides the changelog that may speak of
// old releases.
const (
	upgradePage = "docs/how-to/upgrade.md"
	stepsPrefix = "docs/how-to/upgrade-from-"
)

// releaseRow is a row of upgradePage's table of releases, with the number, which may be empty, and the commit.
var releaseRow = regexp.MustCompile(`(?m)^\|( [0-9.]+)? \| ([0-9a-f]{8}) \|`)

// oldReleasePattern matches the ways in which a text speaks of an old release.
func oldReleasePattern(t *testing.T, root string) *regexp.Regexp {
	ways := []string{
		`\bformats? \d+\b`,
		`\bcluster versions? \d`,
		`\bversion \d+ of the cluster`,
		`\b(release|console of|since|before|until) \d+\.\d+\.\d+([^.]|\.\D|\.?$)`,
		`\brelease \d+\.\d`,
		`\b(earlier|older|old) (releases?|consoles?|versions? of Muster)\b`,
	}
	releases := releaseRow.FindAllStringSubmatch(readText(t, filepath.Join(root, upgradePage)), -1)
	if len(releases) < 16 {
		t.Fatalf("only %d releases were found in %s", len(releases), upgradePage)
	}
	for _, release := range releases[1:] { // the newest is the program's own version
		ways = append(ways, release[2][:7])
		if number := strings.TrimSpace(release[1]); number != "" {
			ways = append(ways, `(^|[^\w.])`+regexp.QuoteMeta(number)+`\b`)
		}
	}
	return regexp.MustCompile("(?i)" + strings.Join(ways, "|"))
}

// TestManualDescribesToday holds that the pages for users, and the help, leave old releases to the page on upgrading.
func TestManualDescribesToday(t *testing.T) {
	root := filepath.Join("..", "..", "..")
	oldRelease := oldReleasePattern(t, root)
	check := func(place, text string) {
		for _, words := range oldRelease.FindAllString(text, -1) {
			t.Errorf("%s says %q; describe what holds today, and move the rest to %s", place, words, upgradePage)
		}
	}
	for _, pattern := range []string{"README.md", "docs/README.md", "docs/tutorial/*.md", "docs/how-to/*.md", "docs/reference/*.md", "docs/explanation/*.md"} {
		pages, err := fs.Glob(os.DirFS(root), pattern)
		if err != nil || len(pages) == 0 {
			t.Fatalf("no page matches %s: %v", pattern, err)
		}
		for _, page := range pages {
			if page != upgradePage && !strings.HasPrefix(page, stepsPrefix) {
				check(page, readText(t, filepath.Join(root, page)))
			}
		}
	}
	for _, f := range sources(t) {
		hasHelp := f.dir == "cmd/muster" || f.dir == "cmd/internal/shell" || f.dir == "query/manual"
		if f.test || !hasHelp {
			continue
		}
		ast.Inspect(f.syntax, func(n ast.Node) bool {
			if literal, ok := n.(*ast.BasicLit); ok && literal.Kind == token.STRING {
				check(f.path, literal.Value)
			}
			return true
		})
	}
}
