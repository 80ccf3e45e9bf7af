package catalog

import (
	"io/fs"
	"os"
	"path"
	"strings"
	"testing"

	"github.com/musterdb/muster/cluster/replica"
)

func TestEveryVersionHasItsRow(t *testing.T) {
	if got, want := uint64(len(clusterVersions)), replica.NewestVersion(); got != want {
		t.Errorf("there are %d rows for %d versions", got, want)
	}
	for i, v := range clusterVersions {
		if v.version != uint64(i+1) || v.format != clusterVersions[0].format+i || v.changes == "" {
			t.Errorf("row %d has version %d and format %d, and says %q", i+1, v.version, v.format, v.changes)
		}
		if v.release == "" && v.version <= FloorVersion {
			t.Errorf("version %d is not above the floor, and names no release", v.version)
		}
	}
}

func TestEveryMigrationIsListed(t *testing.T) {
	repository := os.DirFS("../..")
	listed := map[string]bool{"cluster/catalog/upgrade.go": true}
	for _, v := range clusterVersions {
		for _, file := range v.code {
			listed[file] = true
			if _, err := fs.Stat(repository, file); err != nil {
				t.Errorf("version %d: %v", v.version, err)
			}
		}
	}
	for _, folder := range []string{"cluster", "engine", "query", "storage"} {
		err := fs.WalkDir(repository, folder, func(file string, _ fs.DirEntry, err error) error {
			isUpgrade, _ := path.Match("upgrade*.go", path.Base(file))
			if isUpgrade && !strings.HasSuffix(file, "_test.go") && !listed[file] {
				t.Errorf("clusterVersions does not list %s", file)
			}
			return err
		})
		if err != nil {
			t.Fatal(err)
		}
	}
}

// A folder may jump over all versions. The catalog must end as if it had passed through each.
func TestOneRaiseMigratesAsAllStepsDo(t *testing.T) {
	raised := func(first uint64) string {
		c := filled(t)
		c.st.Triggers[shop(t, c).Base] = []*Trigger{{Paused: true, Reason: PausedByFreeze}}
		for version := first; version <= replica.NewestVersion(); version++ {
			mustApply(t, c, &Command{Op: OpRaiseCluster, Cluster: version})
		}
		sch := shop(t, c)
		if c.Triggers(sch.Base)[0].Paused {
			t.Errorf("from version %d: a freeze still pauses the trigger", first)
		}
		return string(written(t, c))
	}
	if raised(2) != raised(replica.NewestVersion()) {
		t.Error("the images differ")
	}
}
