package replica

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"

	"golang.org/x/sys/unix"
)

// withoutCapabilities calls f on a thread for which permissions count even if it is root's.
func withoutCapabilities(f func() error) error {
	done := make(chan error)
	go func() {
		runtime.LockOSThread() // it is never unlocked, so the thread ends with the goroutine
		var none [2]unix.CapUserData
		err := unix.Capset(&unix.CapUserHeader{Version: unix.LINUX_CAPABILITY_VERSION_3}, &none[0])
		if err == nil {
			err = f()
		}
		done <- err
	}()
	return <-done
}

func TestAWrongPermissionIsNoDamage(t *testing.T) {
	dir := t.TempDir()
	g, _ := start(t, partedConfig(dir))
	addN(t, g, 0, 6)
	snapshot(t, g)
	g.Close()
	parts, _ := filepath.Glob(filepath.Join(dir, partsDir, "*"))
	for path, mode := range map[string]fs.FileMode{parts[0]: 0, filepath.Join(dir, "snap"): 0o500} {
		if err := os.Chmod(path, mode); err != nil {
			t.Fatal(err)
		}
		err := withoutCapabilities(func() error {
			_, _, err := try(t, partedConfig(dir))
			return err
		})
		if !errors.Is(err, fs.ErrPermission) || errors.Is(err, ErrDamaged) || !strings.Contains(err.Error(), "chown") {
			t.Errorf("with the mode %v of %s the start ends with %v", mode, path, err)
		}
		if err := os.Chmod(path, 0o700); err != nil {
			t.Fatal(err)
		}
	}
}
