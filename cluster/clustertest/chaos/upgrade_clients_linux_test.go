package chaos

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// COPY runs in the client, which may be upgraded before the server or after it.
func TestCopyBetweenTwoReleases(t *testing.T) {
	if testing.Short() {
		t.Skip("it needs the programs of two releases")
	}
	previous, current := previousBinary(t), currentBinary(t)
	dir := t.TempDir()
	const header, sale = "contact,time,amount\n", "c1,2026-01-01T10:00:00Z,5\n"
	for name, text := range map[string]string{
		"people.csv":      "id,age\nx,1\ny,old\n",
		"a/store=1/x.csv": header + sale + "c9,2026-01-03T10:00:00Z,9\n",
		"b/store=2/x.csv": header + sale + "c2,2026-01-02T10:00:00Z,6\n",
		"b/store=3/x.csv": header + "c3,2026-01-04T10:00:00Z,7\n",
	} {
		path := filepath.Join(dir, name)
		must(t, os.MkdirAll(filepath.Dir(path), 0o700))
		must(t, os.WriteFile(path, []byte(text), 0o600))
	}
	for server, client := range map[string]string{previous: current, current: previous} {
		c := newCluster(t)
		p := c.add()
		p.binary, p.flags = server, nil
		start(p)
		p.ask("CREATE BASE IF NOT EXISTS " + base)
		p.ask("CREATE ATTRIBUTE age INT")
		p.binary = client
		load := func(statement string) (string, error) {
			return p.run("query", "-c", strings.ReplaceAll(statement, "@", dir))
		}
		if out, _ := load("COPY contacts FROM '@/people.csv' ON ERROR SKIP"); p.ask("COUNT age = 1") != "1" {
			t.Errorf("the row beside a rejected one is missing: %s", out)
		}
		_, err := load("COPY sale FROM '@/a/*/*.csv'")
		must(t, err)
		// The second load may ask what the folders mean, but must not drop the equal sale of another store.
		want := "5"
		if _, err := load("COPY sale FROM '@/b/*/*.csv'"); err != nil {
			want = "2"
		}
		if got := p.ask("SELECT count(*) FROM sale"); !strings.HasSuffix(got, want) {
			t.Errorf("there are %s sales, want %s", got, want)
		}
	}
}
