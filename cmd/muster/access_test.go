package main

import (
	"bytes"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"
)

// TestAccessOutlivesARestart uses the command line with narrow roles, across a crash and a stop.
func TestAccessOutlivesARestart(t *testing.T) {
	if testing.Short() {
		t.Skip("it restarts a server")
	}
	t.Setenv("XDG_CONFIG_HOME", t.TempDir())
	data, file := t.TempDir(), filepath.Join(t.TempDir(), "contacts.csv")
	os.WriteFile(file, []byte("id,email,age\nc1,anna@example.com,35\n"), 0o600)
	p := startProcess(t, data)
	run := func(code int, token, text string) string {
		t.Helper()
		return muster(t, code, "query", "--url", p.URL, "--token="+token, "--base", "shop", "--format", "csv", "-c", text)
	}
	tokens := regexp.MustCompile(`mst_\w+`).FindAllString(run(exitOK, "", `CREATE BASE shop;
		CREATE TOKEN loader ROLES ingest ON shop; CREATE TOKEN reader ROLES read ON shop`), -1)
	mustSay(t, run(exitFailed, "", "CREATE USER u PASSWORD 'correct horse'"), "--login")
	loader, reader := tokens[0], tokens[1]
	mustSay(t, run(exitFailed, reader, "COPY contacts FROM '"+file+"'"), "GRANT ingest ON shop TO reader")
	run(exitOK, loader, "COPY contacts FROM '"+file+"'")
	run(exitOK, "", "ALTER ATTRIBUTE email PERSONAL; DROP TOKEN loader")

	for _, signal := range []os.Signal{os.Kill, syscall.SIGTERM} {
		p.Signal(signal)
		p.Wait()
		p = startProcess(t, data)
		mustSay(t, run(exitOK, reader, "SELECT id, email, age FROM contacts"), "c1,,35")
		mustSay(t, run(exitFailed, loader, "SHOW BASES"), "are wrong")
	}
	mustSay(t, run(exitOK, "", "SHOW AUDIT"), "CREATE TOKEN reader ROLES read ON shop")
	if got := run(exitOK, "", "SHOW AUDIT OF reader"); strings.Count(got, "SELECT,ok") != 2 {
		t.Errorf("a stop lost an entry:\n%s", got)
	}
	mustSay(t, muster(t, exitOK, "admin", "audit", "--dir", filepath.Join(data, auditFolder)), "entries 1 to")
	filepath.WalkDir(data, func(path string, _ fs.DirEntry, _ error) error {
		if text, _ := os.ReadFile(path); bytes.Contains(text, []byte(reader)) || bytes.Contains(text, []byte("horse")) {
			t.Errorf("%s has a secret", path)
		}
		return nil
	})
}
