package node

import (
	"os"
	"path/filepath"
	"testing"
)

// TestNewVolume: the root of a new ext file system can be the data folder, and a folder with anything else in it cannot.
func TestNewVolume(t *testing.T) {
	for entry, opens := range map[string]bool{"lost+found": true, "photos": false} {
		dir := t.TempDir()
		if err := os.Mkdir(filepath.Join(dir, entry), 0o700); err != nil {
			t.Fatal(err)
		}
		n, err := Open(Config{Dir: dir})
		if err == nil {
			err = n.Close(t.Context())
		}
		if (err == nil) != opens {
			t.Errorf("a folder with %s: %v", entry, err)
		}
	}
}
