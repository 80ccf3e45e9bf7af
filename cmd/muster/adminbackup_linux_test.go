package main

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"syscall"
	"testing"
)

func TestFullStoreIsPruned(t *testing.T) {
	if testing.Short() {
		t.Skip("SKIPPED: -short: fills a volume")
	}
	volume := t.TempDir()
	if out, err := exec.Command("mount", "-t", "tmpfs", "-o", "size=4m", "tmpfs", volume).CombinedOutput(); err != nil {
		t.Skipf("SKIPPED: a small volume cannot be mounted here (it takes root): %v %s", err, out)
	}
	t.Cleanup(func() {
		if out, err := exec.Command("umount", "-l", volume).CombinedOutput(); err != nil {
			t.Errorf("umount: %v %s", err, out)
		}
	})
	s := shopOn(t, t.TempDir(), startProcess(t, t.TempDir()))
	s.run(exitOK, "CREATE BASE shop")
	store := filepath.Join(volume, "store")
	for n := range 2 {
		s.run(exitOK, fmt.Sprint("UPSERT CONTACT 'a' SET n = ", n))
		muster(t, exitOK, "admin", "backup", "--url", s.url, "--to", store)
	}
	filler := filepath.Join(volume, "filler")
	if err := os.WriteFile(filler, make([]byte, 4<<20), 0o600); !errors.Is(err, syscall.ENOSPC) {
		t.Fatalf("the volume is not full: %v", err)
	}
	mustSay(t, muster(t, exitOK, "admin", "backup", "prune", "--from", store, "--keep", "1"), "dropped")
	muster(t, exitOK, "admin", "backup", "verify", "--from", store)
}
