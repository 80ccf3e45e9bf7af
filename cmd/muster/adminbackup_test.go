package main

import (
	"bytes"
	"context"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/johannesboyne/gofakes3"
	"github.com/johannesboyne/gofakes3/backend/s3mem"

	"github.com/musterdb/muster/cluster/api"
	"github.com/musterdb/muster/cluster/clustertest"
	"github.com/musterdb/muster/cluster/clustertest/fixture"
	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/storage/testseed"
)

// TestBackupToBucket runs the commands against a bucket on loopback.
func TestBackupToBucket(t *testing.T) {
	testseed.SkipIfQuick(t)
	bucket := s3mem.New()
	bucket.CreateBucket("backups")
	s3 := httptest.NewServer(gofakes3.New(bucket).Server())
	defer s3.Close()
	for name, value := range map[string]string{
		"AWS_ENDPOINT_URL": s3.URL, "AWS_ACCESS_KEY_ID": "key", "AWS_SECRET_ACCESS_KEY": "secret", "AWS_SESSION_TOKEN": "", "MUSTER_S3_CREDENTIALS": "",
		"MUSTER_URL": testServer(t),
	} {
		t.Setenv(name, value)
	}
	command := func(code int, says, line string, more ...string) string {
		t.Helper()
		var out bytes.Buffer
		args := append(strings.Fields(strings.ReplaceAll(line, "STORE", "s3://backups/shop")), more...)
		if got := run(context.Background(), args, streams{out: &out, err: &out}); got != code || !strings.Contains(out.String(), says) {
			t.Fatalf("%s ended with %d, want %d and %q:\n%s", line, got, code, says, &out)
		}
		return out.String()
	}
	dir, broken := t.TempDir(), t.TempDir()
	command(exitOK, "", "query -c", "CREATE BASE shop; USE shop; UPSERT CONTACT 'ann' SET n = 1; UPSERT CONTACT 'bob' SET n = 2")
	command(exitFailed, "is no store", "admin backup list --from STORE")
	command(exitOK, "is in s3://backups/shop", "admin backup --to STORE")
	command(exitOK, "", "query --base shop -c", "DELETE CONTACT 'bob' NOW")
	command(exitFailed, `has no backup "monday"`, "admin backup verify --from STORE monday")
	command(exitOK, "is restored", "admin backup restore --from STORE --data", dir)
	command(exitFailed, "is not empty", "admin backup restore --from STORE --data", dir)
	restored := clustertest.Start(t, clustertest.Options{Nodes: 1, OnDisk: true, Configure: func(_ int, cfg *node.Config) { cfg.Dir = dir }})
	if got := restored.Ask(0, "shop", "SELECT id, n FROM contacts"); got != "ann 1" {
		t.Errorf("the restored base has %q", got)
	}

	plan := filepath.Join(t.TempDir(), "plan")
	const nodes = " --node a=a:1@x,b=b:1@y,c=c:1@z"
	command(exitFailed, "need as many nodes", "admin backup plan --from STORE --node a=a:1,b=b:1 --plan", plan)
	command(exitFailed, "of another node", "admin backup plan --from STORE"+nodes+",d=a:1 --plan", plan)
	command(exitUsage, "NAME=HOST:PORT", "admin backup plan --from STORE"+nodes+",d:1 --plan", plan)
	command(exitOK, "d gets 8 of 16 groups", "admin backup plan --from STORE"+nodes+",d=d:1@z --plan", plan)
	command(exitFailed, "exists", "admin backup plan --from STORE"+nodes+" --plan", plan)
	command(exitUsage, "together", "admin backup restore --from STORE --name d --data", broken)
	command(exitUsage, "not for monday", "admin backup restore --from STORE monday --name d --data", broken, "--plan", plan)
	command(exitFailed, "no node", "admin backup restore --from STORE --name e --data", broken, "--plan", plan)
	command(exitOK, "--peer d:1 --zone z", "admin backup restore --from STORE --name d --data", t.TempDir(), "--plan", plan)
	planned, _ := os.ReadFile(plan)
	os.WriteFile(plan, bytes.Replace(planned, []byte(`"d:1"`), []byte(`"e:1"`), 1), 0o600)
	command(exitFailed, "was changed", "admin backup restore --from STORE --name d --data", broken, "--plan", plan)

	blobs, _ := bucket.ListBucket("backups", &gofakes3.Prefix{HasPrefix: true, Prefix: "shop/blobs/"}, gofakes3.ListBucketPage{})
	bucket.DeleteObject("backups", blobs.Contents[0].Key)
	command(exitFailed, "is missing or damaged", "admin backup verify --from STORE")
	command(exitFailed, "is missing or damaged", "admin backup restore --from STORE --data", broken)
	if _, err := node.Open(node.Config{Dir: broken}); err == nil {
		t.Error("a node starts on half a restore")
	}
	command(exitOK, "", "admin backup --full --to STORE")
	command(exitUsage, "at least 1", "admin backup prune --from STORE --keep 0")
	command(exitOK, "dropped 2", "admin backup prune --from STORE --keep 1")
	command(exitOK, "is intact", "admin backup verify --from STORE")

	key := filepath.Join(t.TempDir(), "key")
	public := strings.TrimSpace(command(exitOK, "age1", "admin backup keygen --identity", key))
	command(exitFailed, "exists", "admin backup keygen --identity", key)
	command(exitFailed, "choose a new place", "admin backup --to STORE --recipient", public)
	command(exitOK, "", "admin backup --to STORE-sealed --recipient", public)
	command(exitFailed, "only encrypted", "admin backup --to STORE-sealed")
	command(exitOK, "", "query --base shop -c", "UPSERT CONTACT 'cy' SET n = 3; DELETE CONTACT 'ann' NOW")
	command(exitOK, ", encrypted", "admin backup list --from STORE-sealed")
	command(exitOK, "", "admin backup prune --from STORE-sealed --keep-days 1")
	dir = t.TempDir()
	command(exitFailed, "--identity", "admin backup restore --from STORE-sealed --data", dir)
	command(exitOK, "the base shop of", "admin backup restore --from STORE-sealed --base shop --identity", key, "--data", dir)
	restored = clustertest.Start(t, clustertest.Options{Nodes: 1, OnDisk: true, Configure: func(_ int, cfg *node.Config) { cfg.Dir = dir }})
	if got := restored.Ask(0, "shop", "COUNT"); got != "0" {
		t.Errorf("after the erasure the restored base has %s contacts", got)
	}
	command(exitFailed, "can be reached", "admin backup forget --store STORE-sealed")
	bucket.DeleteObject("backups", "shop-sealed/muster-backups.json")
	for _, erasure := range []string{"DELETE CONTACT 'cy' NOW", "DELETE FROM contacts WHERE id = 'cy' NOW"} {
		command(exitFailed, "has not reached every store", "query --base shop -c", erasure)
	}
	metrics, err := http.Get(os.Getenv("MUSTER_URL") + "/metrics")
	if err != nil {
		t.Fatal(err)
	}
	text, _ := io.ReadAll(metrics.Body)
	metrics.Body.Close()
	for _, line := range []string{`muster_backups_total{outcome="succeeded"} 3`, `muster_backups_total{outcome="failed"} 2`, `muster_backup_missing_erasures{store="s3://backups/shop-sealed"} 1`} {
		if !bytes.Contains(text, []byte(line)) {
			t.Errorf("the metrics lack %s", line)
		}
	}
	command(exitOK, "is forgotten", "admin backup forget --store STORE-sealed")
}

func TestRestoreTellsOfTriggers(t *testing.T) {
	receiver := fixture.NewReceiver(t, http.NotFound)
	t.Setenv("MUSTER_URL", configuredServer(t, node.Config{TriggerGuard: receiver.Guard}, func(*api.Service) error { return nil }))
	store, plan := filepath.Join(t.TempDir(), "store"), filepath.Join(t.TempDir(), "plan")
	command := func(args ...string) string {
		t.Helper()
		var out bytes.Buffer
		if code := run(t.Context(), args, streams{out: &out, err: &out}); code != exitOK {
			t.Fatalf("%q ended with %d:\n%s", args, code, &out)
		}
		return out.String()
	}
	command("query", "-c", "CREATE BASE quiet; CREATE BASE shop; USE shop; CREATE ATTRIBUTE n INT; CREATE LIVE SEGMENT s AS n = 1; "+
		"CREATE TRIGGER t ON SEGMENT s POST '"+receiver.URL+"'")
	command("admin", "backup", "--to", store)
	command("admin", "backup", "plan", "--from", store, "--node", "a=a:1,b=b:1,c=c:1", "--plan", plan)
	for _, c := range []struct {
		options []string
		warns   bool
	}{{nil, true}, {[]string{"--base", "shop"}, true}, {[]string{"--base", "quiet"}, false}, {[]string{"--plan", plan, "--name", "a"}, true}} {
		said := command(append([]string{"admin", "backup", "restore", "--from", store, "--data", t.TempDir()}, c.options...)...)
		if strings.Contains(said, "\nit has 1 trigger, and starts with them paused") != c.warns {
			t.Errorf("restore %q says %q; want a word of its trigger: %t", c.options, said, c.warns)
		}
	}
}
