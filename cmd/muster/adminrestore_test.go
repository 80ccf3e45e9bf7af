package main

import (
	"path/filepath"
	"testing"
)

func TestRestorePrintsItsWarnings(t *testing.T) {
	if testing.Short() {
		t.Skip("SKIPPED: -short: starts a server")
	}
	dir := t.TempDir()
	store := filepath.Join(dir, "store")
	s := shopOn(t, dir, startProcess(t, filepath.Join(dir, "data")))
	s.run(exitOK, `CREATE BASE shop WITH (spread = 1); UPSERT CONTACT 'a' SET email = 'a@example.com'; TRACK answer FOR 'a' (given = TRUE);
		CREATE TOKEN leaked ROLES read ON shop; CREATE SOURCE site TRACKING`)
	muster(t, exitOK, "admin", "backup", "--url", s.url, "--to", store)
	s.run(exitOK, "CREATE CHANNEL newsletter ADDRESS email CONSENT (last(answer).given); DROP TOKEN leaked; ROTATE KEY OF SOURCE site")
	plan := filepath.Join(dir, "plan")
	muster(t, exitOK, "admin", "backup", "plan", "--from", store, "--plan", plan, "--node", "a=a:1,b=b:1,c=c:1")
	for _, way := range [][]string{nil, {"--base", "shop"}, {"--plan", plan, "--name", "a"}} {
		said := muster(t, exitOK, append([]string{"admin", "backup", "restore", "--from", store, "--data", t.TempDir()}, way...)...)
		mustSay(t, said, "ALTER CHANNEL newsletter CONSENT (last(answer).given)", "the channel newsletter stays", "stay dropped (leaked)", "the source site keeps the key")
	}
}
