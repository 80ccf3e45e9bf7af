package main

import (
	"bytes"
	"net/http"
	"strings"
	"testing"

	"github.com/musterdb/muster/cluster/api"
	"github.com/musterdb/muster/cluster/clustertest/fixture"
	"github.com/musterdb/muster/cluster/node"
)

func TestDumpRunsOnlyWithItsSecrets(t *testing.T) {
	t.Parallel()
	receiver := fixture.NewReceiver(t, http.NotFound)
	url := configuredServer(t, node.Config{TriggerGuard: receiver.Guard}, func(*api.Service) error { return nil })
	muster := func(want int, args ...string) string {
		t.Helper()
		var out, notes bytes.Buffer
		if code := run(t.Context(), append(args, "--url", url), streams{out: &out, err: &notes}); code != want {
			t.Fatalf("%v ended with %d: %s", args, code, &notes)
		}
		return out.String() + notes.String()
	}
	muster(exitOK, "query", "-c", `CREATE BASE shop; USE shop; CREATE ATTRIBUTE n INT; CREATE LIVE SEGMENT big AS n > 1;
		CREATE TRIGGER welcome ON SEGMENT big POST '`+receiver.URL+`/hush' WITH (headers = ('X-Key' = 'hush')); CREATE BASE outlet`)
	if whole := muster(exitOK, "dump", "--base", "shop"); !strings.Contains(whole, "\nUSE shop;\n") || strings.Contains(whole, "hush") {
		t.Errorf("the dump is\n%s", whole)
	}
	script := muster(exitOK, "dump", "--base", "shop", "--without-base")
	args := []string{"query", "--base", "outlet", "--command=" + script, "--param", "welcome_url=" + receiver.URL}
	if said := muster(exitFailed, args...); !strings.Contains(said, "no value for $welcome_x_key; nothing was run") {
		t.Errorf("without the header: %s", said)
	}
	muster(exitOK, append(args, "--param", "welcome_x_key=other")...)
	if again := muster(exitOK, "dump", "--base", "outlet", "--without-base"); again != script {
		t.Errorf("the script\n%s\nmakes\n%s", script, again)
	}

	muster(exitOK, "query", "-c", "CREATE BASE a; CREATE BASE b; USE a; CREATE ATTRIBUTE n INT; CREATE SEGMENT s AS n / 10 = 3")
	divides := muster(exitOK, "dump", "--base", "a", "--without-base")
	muster(exitOK, "query", "--base", "b", "--command=SET muster.dialect = 'postgresql';"+divides)
	if again := muster(exitOK, "dump", "--base", "b", "--without-base"); again != divides {
		t.Errorf("in the dialect postgresql\n%s\nmakes\n%s", divides, again)
	}
}
