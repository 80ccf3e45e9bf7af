package scenario_test

import (
	"context"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/musterdb/muster/cluster/api"
	"github.com/musterdb/muster/cluster/backup"
	"github.com/musterdb/muster/cluster/clustertest/fixture"
	"github.com/musterdb/muster/cluster/node"
)

func TestRecoveredServerWaitsForAManualBackup(t *testing.T) {
	t.Parallel()
	fixture.InVirtualTime(t, func(t *testing.T) {
		const every = 2 * time.Second
		f := &restoring{mailing: &mailing{clocked: &clocked{triggered: &triggered{T: t}}}, store: t.TempDir()}
		f.cfg = node.Config{Dir: t.TempDir()}
		open := func() {
			n, err := node.Open(f.cfg)
			f.check(err)
			f.node, f.s = n, api.New(n, api.Config{}).Local()
		}
		open()
		defer func() { f.check(f.node.Close(context.Background())) }()
		f.do("CREATE BASE shop WITH (spread = 1); CREATE BASE gone WITH (spread = 16); UPSERT CONTACT 'a' SET age = 1")
		whole := f.backUpBase("")
		f.do("DROP BASE gone NOW") // it leaves each group one image, and no log before it
		f.close()
		files, _ := filepath.Glob(filepath.Join(f.cfg.Dir, "d00/parts/shard-1.*"))
		for _, file := range files {
			f.check(os.Truncate(file, 20))
		}

		waits := func(when string, wantsRestore bool) {
			t.Helper()
			before := f.node.BackupStats().Succeeded
			time.Sleep(2 * every)
			if f.node.BackupStats().Succeeded > before {
				t.Fatalf("%s, the schedule has made a backup", when)
			}
			alarms := strings.Join(f.node.Status().Alarms, "\n")
			restore := "muster admin backup restore --from " + f.store + " --base shop --replace " + whole
			if !strings.Contains(alarms, "the last whole backup is "+whole) || strings.Contains(alarms, restore) != wantsRestore {
				t.Fatalf("%s, the alarms are %q", when, alarms)
			}
		}
		f.cfg.BackupSchedule = node.BackupSchedule{Location: f.store, Every: every, Keep: backup.Retention{Newest: 1}}
		f.cfg.Recover = true
		open()
		f.answers("COUNT TRUE", "0")
		waits("after the recovery", true)

		f.backUpBase("shop")
		_, err := f.node.BackupToStore(t.Context(), t.TempDir(), false)
		f.check(err)
		f.close()
		f.cfg.Recover = false
		open()
		waits("after a backup of one base, one to another store, and a restart", true)

		f.restore(node.OnlineRestore{Backup: whole, Replace: true})
		f.answers("COUNT TRUE", "1")
		waits("after the restore", false)

		f.backUpBase("")
		f.close()
		open()
		time.Sleep(2 * every)
		if made, notes := f.node.BackupStats().Succeeded, f.node.Notes(); made == 0 || len(notes) > 0 {
			t.Errorf("after a manual backup, the schedule has made %d, and the notes are %q", made, notes)
		}
	})
}

// A new catalog begins below the version under which the groups have written their schemas.
func TestRecoveryWithoutCatalogAdoptsTheNewestRules(t *testing.T) {
	t.Parallel()
	f := &restoring{mailing: &mailing{clocked: &clocked{triggered: &triggered{T: t}}}}
	cfg := node.Config{Dir: t.TempDir()}
	open := func() {
		n, err := node.Open(cfg)
		f.check(err)
		f.node, f.s = n, api.New(n, api.Config{}).Local()
	}
	open()
	f.do("CREATE BASE shop WITH (spread = 1); CREATE ATTRIBUTE plan TEXT; ALTER ATTRIBUTE plan WITH (history = 30d); UPSERT CONTACT 'a' SET plan = 'pro'")
	f.check(f.node.Close(t.Context()))
	f.check(os.RemoveAll(filepath.Join(cfg.Dir, "meta")))
	cfg.Recover = true
	open()
	defer func() { f.check(f.node.Close(context.Background())) }()
	f.answers("COUNT plan = 'pro'", "1")
}
